"""The cluster registry through real nodes: calls, notifications, the command, restarts."""
import contextlib
import os
import signal
import struct

import pytest
from harness import Client, Cluster, Refused, in_thread
from replicas import put


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3) as c:
        yield c


def number(n):
    return struct.pack("<I", n)


def refusal(rpc, method, **params):
    with pytest.raises(Refused) as caught:
        rpc.call(method, **params)
    return caught.value


def next_change(rpc):
    while True:
        method, params = rpc.notifications.pop(0) if rpc.notifications else rpc.read()[1:]
        if method == "registry":
            return params


def test_what_one_node_writes_another_reads(cluster):
    with contextlib.closing(cluster.rpc("n1")) as a, contextlib.closing(cluster.rpc("n2")) as b:
        a.call("registry.write", steps=[put("Seen\\Jobs", "b", b"22"), put("seen\\jobs", "A", b"")])
        key = b.call("registry.get", key="SEEN\\JOBS")
        assert key["key"] == "Seen\\Jobs" and key["written_ms"] > 0
        assert key["values"] == [{"name": "A", "type": 3, "size": 0, "data": b""},
                                 {"name": "b", "type": 3, "size": 2, "data": b"22"}]
        assert b.call("registry.get", key="Seen\\Jobs", data=False)["values"][1]["data"] is None
        assert [k["name"] for k in b.call("registry.get", key="Seen")["subkeys"]] == ["Jobs"]
        reads = [{"key": "Seen\\Jobs", "value": "B"}, {"key": "Seen", "value": "b"}]
        assert b.call("registry.read", reads=reads) == [{"type": 3, "data": b"22"}, None]
        assert refusal(b, "registry.get", key="Seen\\None").code == 2


def test_wrong_steps_are_named(cluster):
    with contextlib.closing(cluster.rpc("n2")) as rpc:
        for step, code in [({"do": "frob", "key": ""}, 87), ({"do": "set"}, 87), (7, 87),
                           ({"do": "set", "key": "", "data": "text"}, 87),
                           ({"do": "set", "key": "", "name": "x"}, 87),
                           ({"do": "key-absent", "key": "Wrong"}, 5986),
                           ({"do": "create-key", "key": "Nodes\\9"}, 1018)]:
            e = refusal(rpc, "registry.write", steps=[put("Wrong", "v", b"1"), step])
            assert (e.code, e.message[:7]) == (code, "step 1:")
        assert refusal(rpc, "registry.get", key="Wrong").code == 2


def test_answers_are_bounded(cluster):
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        rpc.call("registry.write", steps=[put("Large", "v", bytes(256 << 10))])
        read = {"key": "Large", "value": "v"}
        assert len(rpc.call("registry.read", reads=[read] * 16)) == 16
        assert refusal(rpc, "registry.read", reads=[read] * 17).code == 234
        assert refusal(rpc, "registry.read", reads=[{"key": "x"}] * 1025).code == 87


def test_a_follower_gets_changes_and_no_events(cluster):
    with contextlib.closing(cluster.rpc("n1")) as a, contextlib.closing(cluster.rpc("n3")) as b:
        group = a.call("group.create", name="holder")["index"]
        key = f"Groups\\00000003-0000-0000-0000-{group:012x}"
        b.call("registry.get", key="")
        first = b.call("events.follow", registry=True)["registry_number"]
        a.call("registry.write", steps=[put(key, "v", b"1")])
        a.call("group.delete", name="holder")
        written, deleted = next_change(b), next_change(b)
        assert (written["number"], deleted["number"]) == (first + 1, first + 2)
        assert [(c["do"], c["key"]) for c in written["changes"] + deleted["changes"]] == [
            ("create-key", "Groups"), ("create-key", key), ("set", key), ("delete-key", key)]
        assert written["changes"][2] == put(key, "v", b"1")
        assert not [e for e in a.call("events.list") if e["command"] == "registry-write"]


def test_a_large_write_is_not_copied_for_hundreds_of_followers(cluster):
    with contextlib.ExitStack() as stack:
        writer, *followers = [stack.enter_context(contextlib.closing(cluster.rpc("n1")))
                              for _ in range(100)]
        for follower in followers:
            follower.call("events.follow", registry=True)
        writer.call("registry.write", steps=[put("Wide", v, bytes(250 << 10)) for v in "abcd"])
        whole = [next_change(follower)["changes"] is not None for follower in followers]
        assert whole[0] and sum(whole) <= 16


def test_the_command(cluster):
    cluster.cli("n1", "registry", "set", "Cli\\Jobs", "Target", "/srv/bäckup")
    cluster.cli("n1", "registry", "set", "Cli\\Jobs", "Keep", "14", "--dword")
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        rpc.call("registry.write", steps=[put("Cli\\Jobs", "", "a\0b\0\0".encode("utf-16-le"), 7),
                                          put("Cli\\Jobs", "Odd", b"\x01", 1)])
    values = cluster.json("n2", "registry", "get", "cli\\jobs")["values"]
    assert [v["value"] for v in values] == [["a", "b"], 14, None, "/srv/bäckup"]
    shown = cluster.cli("n2", "registry", "get", "Cli\\Jobs").stdout.splitlines()
    assert shown[2].split() == ["Keep", "dword", "14"]
    assert cluster.cli("n2", "--complete", "registry", "get", "Cli\\").stdout == "Cli\\Jobs\n"
    cluster.cli("n1", "registry", "delete", "Cli\\Jobs", "Keep")
    again = cluster.cli("n1", "registry", "delete", "Cli\\Jobs", "Keep", check=False)
    assert again.returncode == 1 and "no such value: Keep" in again.stderr
    cluster.cli("n1", "registry", "delete", "Cli")
    assert "no such key" in cluster.cli("n1", "registry", "get", "Cli", check=False).stderr


@pytest.mark.long
def test_a_follower_is_told_of_changes_that_a_snapshot_hides(cluster):
    leader = cluster.leader()
    behind = next(node for node in cluster.names if node != leader)
    with contextlib.closing(cluster.rpc(behind)) as follower, \
            contextlib.closing(Client(cluster, leader)) as client:
        client.change("registry.write", steps=[put("Gap", "v", b"")])
        follower.call("registry.get", key="Gap")
        last = follower.call("events.follow", registry=True)["registry_number"]
        os.kill(cluster.pid(behind), signal.SIGSTOP)
        try:
            large = [put("Gap", "v", bytes(256 << 10))]
            for _ in range(400):  # 100 MB: the log is compacted more than once.
                assert client.change("registry.write", steps=large) == 0
        finally:
            os.kill(cluster.pid(behind), signal.SIGCONT)
        while (change := next_change(follower))["changes"] is not None:
            assert change["number"] == last + 1
            last += 1
        assert change["number"] > last
    cluster.cli(leader, "wait", "nodes")


@pytest.mark.safety
def test_compare_and_set_loses_nothing_when_the_leader_dies(cluster):
    def count_up(_, node, kill_at=None):
        with contextlib.closing(Client(cluster, node)) as client:
            done = 0
            while done < 20:
                old = client.ask("registry.read", reads=[{"key": "Count", "value": "n"}])[0]["data"]
                same = {"do": "equal", "key": "Count", "value": "n", "data": old}
                higher = put("Count", "n", number(struct.unpack("<I", old)[0] + 1), 4)
                code = client.change("registry.write", steps=[same, higher])
                assert code in (0, 5986)
                done += code == 0
                if code == 0 and done == kill_at:
                    cluster.kill_daemon(cluster.leader())

    cluster.cli("n1", "registry", "set", "Count", "n", "0", "--dword")
    with in_thread(count_up, "n2"), in_thread(count_up, "n3"):
        count_up(None, "n1", kill_at=3)
    for node in ("n1", "n2", "n3"):
        cluster.wait_daemon(node)
    assert cluster.json("n1", "registry", "get", "Count")["values"][0]["value"] == 60
    cluster.assert_equal_copies()
