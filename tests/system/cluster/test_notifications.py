"""Notification ports while nodes fail: nothing is lost, or the loss is told. And how fast they are.

`make notifications` runs these with 50 kills, and with the limit on the latency."""

import os
import signal
import statistics
import time

import pytest
from harness import IO_PENDING, Client, Cluster, in_thread
from subscribers import EVENTS_KEPT, come_and_go, subscriber

KILLS = int(os.environ.get("HOLDFAST_TEST_KILLS", "4"))
ONLINE, OFFLINE = 2, 3


@pytest.mark.safety
def test_no_change_is_lost_over_kills_of_the_followed_node(listener):
    made = []

    def change(stop, client):
        while not stop.wait(0.005):
            made.extend(come_and_go(client, f"g{len(made)}"))

    with Cluster() as c, subscriber(listener, c, "n1", 1) as s:
        client, leaders = Client(c), 0
        assert client.change("cluster.set", properties={"QuarantineThreshold": 0}) == 0
        with in_thread(change, client):
            for kill in range(KILLS):
                node = s.node()
                leaders += node == c.leader()
                c.script("kill", node)
                s.wait("reconnect", count=kill + 1)
                c.script("start", node)
        made.extend(come_and_go(client, "last"))
        s.wait("deleted", "last")
        assert [(line.word, line.name) for line in s.told("added", "deleted")] == made
        print(f"\n{len(made)} changes, each told once and in order, over {KILLS} kills; "
              f"{leaders} of them of the leader")


def test_a_frozen_node_is_left(listener):
    with Cluster() as c:
        followed, other = c.followers()
        with subscriber(listener, c, followed, 1) as s:
            c.script("freeze", followed)
            made = come_and_go(Client(c, first=other), "meanwhile")
            s.wait("deleted")
            assert [(line.word, line.name) for line in s.told("added", "deleted")] == made


def test_a_gap_is_told_and_the_last_states_are_true(listener):
    with Cluster() as c:
        client = Client(c, first="n2")
        for name in ("stays", "goes"):
            assert client.change("group.create", name=name, preferred=["n2"]) == 0
        assert client.change("resource.create", name="r", group="stays", type="dummy") == 0
        with subscriber(listener, c, "n1", 2) as s:
            s.process.send_signal(signal.SIGSTOP)
            c.script("kill", "n1")
            assert client.change("group.online", name="stays", node="n3") == IO_PENDING
            client.wait_group("stays", "Online")
            assert client.change("group.delete", name="goes") == 0
            for i in range(EVENTS_KEPT):
                assert client.change("cluster.set", properties={"Description": str(i)}) == 0
            s.process.send_signal(signal.SIGCONT)
            s.wait("resource-state")
            assert [(line.word, line.name) for line in s.lines[1:]] == [
                ("reconnect", "local"), ("lost", "local"), ("deleted", "goes"),
                ("owner", "stays"), ("group-state", "stays"), ("resource-state", "r")]
            assert s.wait("resource-state").number == ONLINE


def test_a_port_outlives_the_whole_cluster(listener):
    with Cluster() as c, subscriber(listener, c, "n1", 1, HOLDFAST_TIMEOUT_MS="2000") as s:
        c.script("kill")
        s.wait("unavailable")
        c.script("start")
        made = come_and_go(Client(c), "afterwards")
        s.wait("deleted")
        words = [line.word for line in s.lines]
        assert words[words.index("unavailable") + 1] == "reconnect"
        assert [(line.word, line.name) for line in s.told("added", "deleted")] == made


@pytest.mark.long
@pytest.mark.quiet
@pytest.mark.parametrize("version", [1, 2])
def test_a_change_reaches_a_follower_within_20_ms(listener, version):
    """Counted from before the call is sent to the leader, so the commit is included."""
    with Cluster() as c:
        leader = c.leader()
        client, delays_ms = Client(c, first=leader), []
        with subscriber(listener, c, next(n for n in c.names if n != leader), version) as s:
            for i in range(200):
                assert client.change("group.create", name=f"g{i}") == 0
                time.sleep(0.01)  # The change is to come out of a silence.
                begun_ns = time.monotonic_ns()
                assert client.change("group.delete", name=f"g{i}") == 0
                delays_ms.append((s.wait("deleted", f"g{i}").ns - begun_ns) / 1e6)
        median = statistics.median(delays_ms)
        print(f"\nversion {version}: median {median:.1f} ms, longest {max(delays_ms):.1f} ms")
        assert median <= 20
