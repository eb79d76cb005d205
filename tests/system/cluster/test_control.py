"""resource.control: from any node to the handler on the owner, at most once."""
import contextlib
import itertools
import os
import signal
import struct
import time

import pytest
from harness import Client, Cluster, Refused, bound, in_thread, wait_for

ECHO, FAIL, COUNT = 1, 2, 3  # The functions of a dummy.
numbers = itertools.count(1)


def user_code(function):
    return 0x01200000 | function << 2


@pytest.fixture(scope="module")
def cluster():
    with Cluster(lease_ms=10000) as c:
        yield c


class Resource:
    """A resource in a group of its own, online on `owner`."""

    def __init__(self, cluster, kind="dummy", owner="n1", **properties):
        self.cluster = cluster
        self.name = f"r{next(numbers)}"
        self.group = f"g{self.name}"
        self.change("group.create", name=self.group)
        self.change("resource.create", name=self.name, group=self.group, type=kind,
                    properties=properties)
        self.change("group.online", name=self.group, node=owner)
        self.wait("Online", owner)

    def change(self, method, **params):
        with contextlib.closing(Client(self.cluster)) as client:
            assert client.change(method, **params) in (0, 997)

    def wait(self, state, owner):
        with contextlib.closing(Client(self.cluster)) as client:
            wait_for(lambda: (g := client.group(self.group))["state"] == state and
                     g["owner"] == owner and g["operation"] is None)

    def control(self, at, function, **params):
        params = {"name": self.name, "code": user_code(function), **params}
        with contextlib.closing(self.cluster.rpc(at)) as rpc:
            return rpc.call("resource.control", **params)

    def refusal(self, at, function, **params):
        with pytest.raises(Refused) as refused:
            self.control(at, function, **params)
        return refused.value

    def served(self, at="n1", **params):
        return struct.unpack("<I", self.control(at, COUNT, **params)["data"])[0]


def gated(cluster, tmp_path):
    """A process whose controls note themselves in `runs`, and end once `gate` exists."""
    command = "echo >>runs; until test -e gate; do sleep .02; done; wc -l <runs"
    return Resource(cluster, "process", CommandLine="exec sleep 1000", ControlCommand=command,
                    CurrentDirectory=str(tmp_path))


@pytest.mark.parametrize("at", ["n1", "n2"])
def test_any_node_brings_data_and_errors_of_the_handler(cluster, at):
    r = Resource(cluster)
    data = os.urandom(65536)
    assert r.control(at, ECHO, data=data) == {"node": "n1", "data": data}
    assert r.control(at, ECHO) == {"node": "n1", "data": b""}
    for code in (1, 1460, 0x80070057):  # The way to the owner has errors with such codes, too.
        refused = r.refusal(at, FAIL, data=struct.pack("<I", code))
        assert refused.code == code and "by the control code's data" in str(refused)
    assert r.refusal(at, 4).code == 1
    assert r.served(at) == 5


def test_a_bad_call_reaches_no_handler(cluster):
    r = Resource(cluster)
    assert r.refusal("n2", ECHO, code=3).code == 1  # To a dummy, that would mean: fail.
    assert r.refusal("n2", ECHO, code=1 << 32 | user_code(ECHO)).code == 87
    assert r.refusal("n2", ECHO, data=bytes(65537)).code == 87
    assert r.refusal("n2", ECHO, client=5).code == 87
    assert r.refusal("n2", ECHO, name="nothing").code == 5007
    assert r.refusal("n2", ECHO, client=5, seq=1, until_ms=1).code == 1727
    assert r.served() == 0


def test_it_follows_the_resource_and_needs_it_online(cluster):
    r = Resource(cluster)
    with contextlib.closing(Client(cluster)) as client:
        guid = f"00000001-0000-0000-0000-{client.ask('resource.get', name=r.name)['id']:012x}"
    r.change("group.move", name=r.group, node="n3")
    r.wait("Online", "n3")
    assert r.control("n2", ECHO, name=guid)["node"] == "n3"
    r.change("group.offline", name=r.group)
    r.wait("Offline", "n3")
    assert r.refusal("n2", ECHO, client=6, seq=1).code == 5004
    r.change("group.online", name=r.group, node="n3")
    r.wait("Online", "n3")
    assert r.served("n2", client=6, seq=1) == 0


def test_a_repeated_call_gets_the_first_answer_from_any_node(cluster):
    r = Resource(cluster)
    assert [r.served(at, client=7, seq=1) for at in cluster.names] == [0, 0, 0]
    assert [r.served(at, client=7, seq=2) for at in reversed(cluster.names)] == [1, 1, 1]
    assert r.refusal("n2", COUNT, client=7, seq=1).code == 87
    assert r.served() == 2
    r.change("group.move", name=r.group, node="n2")
    r.wait("Online", "n2")
    assert r.served("n1", client=7, seq=2) == 1


def test_a_copy_that_comes_while_the_first_runs_does_not_run(cluster, tmp_path):
    r = gated(cluster, tmp_path)
    call = {"name": r.name, "code": user_code(1), "client": 8, "seq": 1}
    with contextlib.closing(cluster.rpc("n2")) as first:
        first.send("resource.control", **call)
        wait_for((tmp_path / "runs").exists)
    with contextlib.closing(cluster.rpc("n1")) as second:
        number = second.send("resource.control", **call)
        second.call("cluster.status", stale=True)  # The copy has arrived.
        (tmp_path / "gate").touch()
        assert second.answer(number)["data"] == b"1\n"


@pytest.mark.quiet
def test_a_handler_that_hangs_is_given_up_before_the_client_gives_up(cluster, tmp_path):
    r = gated(cluster, tmp_path)
    began = time.monotonic()
    assert r.refusal("n2", 1, client=9, seq=1).code == 5910
    assert time.monotonic() - began < bound(5)
    (tmp_path / "gate").touch()
    assert r.refusal("n3", 1, client=9, seq=1).code == 5910
    assert r.control("n3", 1)["data"] == b"2\n"


def codes_of_burst(cluster, at, calls, count, then):
    """Send all calls at once. Get the codes of the first `count` answers, call `then`, and wait for
    the others."""
    with contextlib.closing(cluster.rpc(at)) as rpc:
        for call in calls:
            rpc.send("resource.control", **call)
        errors = [rpc.read()[2] for _ in range(count)]
        then()
        for _ in range(len(calls) - count):
            rpc.read()
    return {(e["code"], e["message"].split(": ")[-1]) for e in errors}


def test_an_owner_runs_only_so_many_at_once(cluster, tmp_path):
    resources = [gated(cluster, tmp_path) for _ in range(5)]
    calls = [{"name": r.name, "code": user_code(1)} for r in resources] * 7
    assert codes_of_burst(cluster, "n2", calls, 3, (tmp_path / "gate").touch) == {
        (1723, "too many control requests are running on the owner")}


def test_a_frozen_owner_costs_a_time_out_and_bounded_room(cluster):
    leader = cluster.leader()
    owner = next(n for n in cluster.names if n != leader)
    r = Resource(cluster, owner=owner)
    r.control(leader, ECHO)
    call = {"name": r.name, "code": user_code(ECHO)}
    os.kill(cluster.pid(owner), signal.SIGSTOP)
    try:
        assert codes_of_burst(cluster, leader, [call] * 65, 65, lambda: None) == {
            (1723, "too many control requests are running on this node"),
            (5910, "the control may have run")}
    finally:
        os.kill(cluster.pid(owner), signal.SIGCONT)


def test_a_flood_costs_no_lease_and_holds_up_no_move(cluster):
    r = Resource(cluster, "process", CommandLine="exec sleep 1000", ControlCommand="cat")
    answered = []

    def flood(stop):
        call = {"name": r.name, "code": user_code(1), "data": bytes(65536)}
        with contextlib.closing(cluster.rpc("n2")) as rpc:
            while not stop.is_set():
                for _ in range(100):
                    rpc.send("resource.control", **call)
                answered.extend(a["node"] for _ in range(100) if (a := rpc.read()[3]))

    with in_thread(flood):
        wait_for(lambda: len(answered) > 50)
        r.change("group.move", name=r.group, node="n3")
        wait_for(lambda: "n3" in answered)
    assert not cluster.lost_leases()


def test_an_owner_that_is_down_is_named():
    with Cluster() as c:
        r = Resource(c, owner="n3")
        r.change("resource.set", name=r.name, possible=["n3"])
        c.script("kill", "n3")
        with contextlib.closing(Client(c)) as client:
            wait_for(lambda: client.ask("node.get", name="n3")["state"] == "Down")
        refused = r.refusal("n1", ECHO)
        assert refused.code == 5005 and "n3, is down" in str(refused)
