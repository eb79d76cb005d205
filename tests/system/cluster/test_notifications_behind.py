"""Notification ports whose picture of the cluster is older or newer than the event at hand."""

import contextlib
import signal

import pytest
from harness import IO_PENDING, Client, Cluster, in_thread, wait_for
from replicas import put
from subscribers import EVENTS_KEPT, come_and_go, subscriber

PAGE_ITEMS = 1000
EVICT_REPLACE = 0x2


def words(s, *wanted):
    return [(line.word, line.name) for line in s.told(*wanted)]


@contextlib.contextmanager
def stopped(s):
    s.process.send_signal(signal.SIGSTOP)
    yield
    s.process.send_signal(signal.SIGCONT)


def push_events_out(client):
    for i in range(EVENTS_KEPT):
        assert client.change("cluster.set", properties={"Description": str(i)}) == 0


def compact_log(client):
    for _ in range(200):  # 50 MiB: more than a log keeps.
        assert client.change("registry.write", steps=[put("Large", "v", bytes(256 << 10))]) == 0


@pytest.mark.parametrize("has_gap", [False, True])
@pytest.mark.long
def test_a_followed_node_installs_a_snapshot(listener, has_gap):
    with Cluster() as c:
        leader = c.leader()
        client, behind = Client(c, first=leader), next(n for n in c.names if n != leader)
        with subscriber(listener, c, behind, 1) as s, contextlib.closing(c.rpc(behind)) as rpc:
            numbers = [rpc.call("events.follow")["number"]]
            with stopped(s):  # Or it would leave the frozen node at once.
                c.script("freeze", behind)
                compact_log(client)
                assert client.change("group.create", name="stays") == 0
                made = [("added", "stays")] + come_and_go(client, "brief")
                if has_gap:
                    push_events_out(client)
                compact_log(client)
                c.script("thaw", behind)
                c.cli(behind, "group", "show", "stays")
            s.wait("added", "stays")
            last = come_and_go(client, "last")
            s.wait("deleted", "last")
            assert words(s, "added", "deleted") == (made[:1] if has_gap else made) + last
            assert s.told("reconnect") or not has_gap
            rpc.call("group.list")
            numbers += [p["number"] for m, p in rpc.notifications if m == "event"]
            assert sum(b != a + 1 for a, b in zip(numbers, numbers[1:])) == has_gap


def test_a_name_that_is_used_again_in_a_gap_is_told_as_added_last(listener):
    with Cluster() as c:
        client = Client(c, first="n2")
        assert client.change("group.create", name="db") == 0
        with subscriber(listener, c, "n1", 1) as s:
            with stopped(s):
                c.script("kill", "n1")
                assert client.change("group.delete", name="db") == 0
                push_events_out(client)
                come_and_go(client, "db")
                assert client.change("group.create", name="db") == 0
            s.wait("added", "db")
            last = come_and_go(client, "last")
            s.wait("deleted", "last")
            assert words(s, "added", "deleted") == [("deleted", "db"), ("added", "db")] + last


def test_a_resource_that_changes_its_group_while_a_port_opens_is_followed(listener):
    def move(stop, client):
        while not stop.is_set():
            for group in ("first", "last"):
                assert client.change("resource.move", name="r", group=group) == 0

    with Cluster(1) as c, contextlib.ExitStack() as stack:
        client = Client(c)
        for name in ("first", "many", "last"):
            assert client.change("group.create", name=name) == 0
        for i in range(PAGE_ITEMS):
            assert client.change("resource.create", name=f"r{i}", group="many", type="dummy") == 0
        assert client.change("resource.create", name="r", group="last", type="dummy") == 0
        with in_thread(move, client):
            ports = [stack.enter_context(subscriber(listener, c, "n1", 2)) for _ in range(20)]
        assert client.change("resource.online", name="r") == IO_PENDING
        for s in ports:
            s.wait("resource-state", "r")


def test_moves_of_a_resource_are_told_after_a_reconnection(listener):
    with Cluster() as c:
        client = Client(c, first="n2")
        for name in ("a", "b"):
            assert client.change("group.create", name=name, preferred=["n2"]) == 0
        assert client.change("resource.create", name="r", group="a", type="dummy") == 0
        with subscriber(listener, c, "n1", 5) as s:
            with stopped(s):
                c.script("kill", "n1")
                for group in ("b", "a"):
                    assert client.change("resource.move", name="r", group=group) == 0
            s.wait("changed", "r", count=2)


def test_the_deletion_of_a_key_is_told_to_ports_below_it(listener):
    with Cluster(1) as c:
        client = Client(c)
        assert client.change("group.create", name="db") == 0
        own = f"Groups\\00000003-0000-0000-0000-{client.group('db')['id']:012x}"
        steps = [put("A\\B", "v", b"1"), put(own + "\\Parameters", "v", b"1")]
        assert client.change("registry.write", steps=steps) == 0
        with subscriber(listener, c, "n1", 3) as values, \
                subscriber(listener, c, "n1", 5) as properties:
            steps = [{"do": "delete-key", "key": key} for key in ("a", own)]
            assert client.change("registry.write", steps=steps) == 0
            values.wait("changed")
            properties.wait("changed", "db")


def test_a_recovery_is_a_loss_for_batches_even_at_the_same_number(listener):
    with Cluster() as c:
        client = Client(c)
        assert client.change("registry.write", steps=[put("A\\B", "v", b"")]) == 0
        c.cli("n3", "registry", "get", "A")
        with subscriber(listener, c, "n1", 4) as s:
            c.script("kill", "n3")
            assert client.change("registry.write", steps=[put("A\\B", "undone", b"")]) == 0
            s.wait("changed", "undone")
            with stopped(s):
                c.script("kill")
                c.script("start", "--no-wait", "n3")
                wait_for(lambda: c.cli("n3", "cluster", "recover", "--yes",
                                       check=False).returncode == 0)
                c.cli("n3", "registry", "set", "A\\B", "unseen", "1")
            s.wait("lost")


def test_a_node_that_is_replaced_is_deleted_and_added(listener):
    with Cluster() as c, subscriber(listener, c, "n1", 1) as s:
        client = Client(c)
        c.script("kill", "n3")
        wait_for(lambda: client.ask("node.get", name="n3")["state"] == "Down")
        assert client.change("node.evict", name="n3", flags=EVICT_REPLACE) == 0
        last = come_and_go(client, "last")
        s.wait("deleted", "last")
        c.script("join", "n3", "--replace")
        s.wait("added", "n3")
        assert words(s, "added", "deleted") == last + [("deleted", "n3"), ("added", "n3")]


def test_the_deletion_of_a_key_is_told_to_batch_ports_below_it(listener):
    with Cluster(1) as c:
        client = Client(c)
        assert client.change("registry.write", steps=[put("A\\B", "v", b"1")]) == 0
        with subscriber(listener, c, "n1", 4) as s:
            assert client.change("registry.write", steps=[{"do": "delete-key", "key": "a"}]) == 0
            s.wait("deleted")
