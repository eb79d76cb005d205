"""An idle cluster writes nothing, and does all that its pulses did
(node/quorum/lease/idle_log.h)."""

import os
import pathlib
import shutil
import signal
import subprocess
import time

import pytest
from fault_clusters import SETTINGS, ask, cluster_of
from harness import Client, Refused, wait_for, wait_for_rest
from workloads import make_groups, make_service

POLLED = ("cluster.status", "cluster.overview", "cluster.attention", "cluster.risk", "group.list",
          "node.metrics", "cluster.time")


@pytest.fixture(name="c", scope="module")
def idle_cluster(tmp_path_factory):
    with cluster_of("loopback", settings=SETTINGS) as made:
        make_service(Client(made), "web", tmp_path_factory.mktemp("idle") / "journal")
        yield made


def roles(c):
    leader = wait_for(lambda: Client(c).ask("cluster.status")["leader"])
    return leader, *(n for n in c.names if n != leader)


def seen(c, at, node):
    """Does not wake the log."""
    return ask(c, at, "node.get", name=node, stale=True)


def files(c):
    try:
        return {(f, f.lstat().st_mtime_ns) for n in c.names for f in (c.dir / n).rglob("*")}
    except FileNotFoundError:
        return files(c)


def test_nothing_is_written_while_the_status_is_polled_and_the_time_goes_on(c):
    written = []

    def stays_as_it_is():
        before, began = files(c), time.time()
        while time.time() < began + 6 and files(c) == before:
            for node in c.names:
                for method in POLLED:
                    ask(c, node, method)
            time.sleep(0.2)
        written[:] = files(c) - before
        return not written and began

    middle_ms = int(wait_for(stays_as_it_is, 90, lambda: written) * 1000) + 3000
    for node in c.names:
        now = ask(c, node, "cluster.time")
        assert now["now_ms"] > middle_ms and now["until_ms"] - now["for_ms"] > middle_ms
        assert ask(c, node, "cluster.attention", stale=True)["copy"]["as_of_ms"] > middle_ms
        assert ask(c, node, "history.get", time_ms=middle_ms)["quorum"]
    ask(c, "n1", "group.create", name="later", client=1, seq=1, until_ms=now["until_ms"])
    ask(c, "n1", "group.get", name="later")
    assert ask(c, "n1", "history.get", time_ms=middle_ms)["quorum"]


def test_a_wait_sees_that_a_node_is_alive(c):
    first = ask(c, "n1", "node.list")[1]["renewal"]
    wait_for(lambda: ask(c, "n1", "node.list")[1]["renewal"] > first)


def test_a_deadline_passes(c):
    client = Client(c)
    make_groups(client, "timed")
    assert client.change("resource.set", name="timed-r", properties={"RestartDelay": 7000}) == 0
    before = client.ask("resource.get", name="timed-r")["since_ms"]
    client.change("resource.fail", name="timed-r")
    wait_for(lambda: (r := client.ask("resource.get", name="timed-r", stale=True))["state"]
             == "Online" and r["since_ms"] > before, 60)


def test_a_hanging_disk_is_noticed(c):
    wait_for_rest(c)
    leader, node, _ = roles(c)
    c.disk([node], "hang")
    try:
        wait_for(lambda: seen(c, leader, node)["log"] == "behind", 60)
    finally:
        c.heal()
    wait_for(lambda: seen(c, leader, node)["log"] == "current", 60)


def test_a_leader_that_is_cut_off_answers_no_read(c):
    wait_for_rest(c)
    leader, *others = roles(c)
    pids = [int((c.dir / node / "pid").read_text()) for node in others]
    try:
        for pid in pids:  # c.freeze() takes so long that the leader would step down first.
            os.kill(pid, signal.SIGSTOP)
        wait_for(lambda: all(") T " in pathlib.Path(f"/proc/{pid}/stat").read_text()
                             for pid in pids))
        with pytest.raises(Refused):
            ask(c, leader, "group.list", timeout_ms=700)
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft") or not shutil.which("ip"),
                    reason="network namespaces need root, ip and nft")
def test_a_node_that_only_datagrams_reach_keeps_its_groups_until_they_need_action():
    with cluster_of("netns", settings=SETTINGS) as c:
        leader, node, _ = roles(c)
        client = Client(c, first=leader)
        make_groups(client, "db")
        client.change("group.move", name="db", node=node)
        wait_for(lambda: (g := client.group("db"))["owner"] == node and g["state"] == "Online")
        wait_for_rest(c)
        before = seen(c, leader, node)["incarnation"]
        subprocess.run(["ip", "-n", c.namespace(node), "rule", "add", "ipproto", "tcp",
                        "blackhole"], check=True)
        wait_for(lambda: seen(c, leader, node)["log"] == "behind", 60)
        assert seen(c, leader, node)["incarnation"] == before
        assert client.group("db")["owner"] == node
        client.change("group.move", name="db", node=leader)
        wait_for(lambda: (g := client.group("db"))["owner"] != node and g["state"] == "Online", 60)
