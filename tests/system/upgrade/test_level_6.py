"""A cluster of 0.3.0 gets to level 6: its locks last, and the new rules begin only then."""

import contextlib

import pytest
from harness import Client, wait_for
from mixed import NEW, NEW_LEVEL, OLD, Mixed, below_level_6, from_level_5

pytestmark = [pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it"),
              from_level_5]

NOT_ONLINE, LOCKED = 5004, 5960
IGNORE_LOCKED, WAIT_FOR_LOCKS = 1, 0x10000
HOUR_MS = 3_600_000
LEASE_MS = 10000  # A daemon is replaced within one lease.


def create(client: Client, group: str) -> None:
    client.ask("group.create", name=group)
    client.ask("resource.create", name=f"{group}-a", group=group, type="dummy",
               properties={"RetryPeriodOnFailure": HOUR_MS})


def locks(client: Client, group: str) -> list[tuple[int, str]]:
    return [(lock["id"], lock["reason"]) for lock in client.group(group)["locks"]]


def test_a_lock_and_a_waiting_drain_outlast_the_upgrade() -> None:
    with Mixed(lease_ms=LEASE_MS) as c, contextlib.closing(Client(c, "n2")) as client:
        create(client, "vm")
        client.ask("group.online", name="vm", node="n1")
        token = client.wait_group("vm", "Online")["token"]
        lock = client.ask("resource.lock", name="vm-a", reason="backup", for_ms=HOUR_MS)["lock"]
        client.ask("node.pause", name="n1", drain=True, flags=WAIT_FOR_LOCKS)

        c.take_over("n1", NEW)
        for name in ("n2", "n3"):
            client.ask("resource.lock", name="vm-a", lock=lock, for_ms=HOUR_MS)
            assert client.change("group.offline", name="vm") == LOCKED
            c.assert_equal_copies()
            c.restart(name, NEW)
        assert locks(client, "vm") == [(lock, "backup")]
        assert client.group("vm")["token"] == token

        client.ask("resource.unlock", name="vm-a", lock=lock)
        wait_for(lambda: client.group("vm")["owner"] != "n1")
        moved = client.wait_group("vm", "Online")
        c.restart("n1", NEW)  # Only a node that rejoins announces its new level.
        client.ask("node.resume", name="n1")

        lock = client.ask("resource.lock", name="vm-a", reason="restore", for_ms=HOUR_MS)["lock"]
        client.ask("node.pause", name=moved["owner"], drain=True, flags=WAIT_FOR_LOCKS)
        c.cli("n1", "cluster", "update-level")
        assert client.ask("cluster.get")["level"] == NEW_LEVEL
        assert locks(client, "vm") == [(lock, "restore")]
        assert client.change("group.offline", name="vm") == LOCKED
        assert client.group("vm")["token"] == moved["token"]
        properties = client.ask("resource.get", name="vm-a")["properties"]
        assert properties["RetryPeriodOnFailure"] == HOUR_MS, "only level 5 replaces an hour"

        client.ask("resource.unlock", name="vm-a", lock=lock)
        wait_for(lambda: client.group("vm")["owner"] != moved["owner"])
        client.wait_group("vm", "Online")
        c.assert_equal_copies()
        assert not c.diverged()


@below_level_6
def test_a_lock_keeps_a_resource_stopped_only_from_level_6() -> None:
    def lock_through(node: str) -> int:
        with contextlib.closing(Client(c, node)) as other:
            return other.change("resource.lock", name="vm-a", reason="restore", for_ms=HOUR_MS)

    def override_a_lock() -> None:
        client.ask("group.online", name="vm")
        client.wait_group("vm", "Online")
        assert lock_through("n2") == 0
        client.ask("group.offline", name="vm", flags=IGNORE_LOCKED)
        client.wait_group("vm", "Offline")

    with Mixed(lease_ms=LEASE_MS) as c, contextlib.closing(Client(c, "n1")) as client:
        create(client, "vm")
        for name in c.names:
            c.restart(name, NEW)
            override_a_lock()
            assert locks(client, "vm") == []
            assert [lock_through(node) for node in c.names] == [NOT_ONLINE] * 3
            c.assert_equal_copies()

        c.cli("n1", "cluster", "update-level")
        override_a_lock()
        assert lock_through("n3") == 0
        c.restart(client.group("vm")["owner"], NEW)
        assert len(locks(client, "vm")) == 1
        assert client.change("group.online", name="vm") == LOCKED
        c.assert_equal_copies()
        assert not c.diverged()
