"""A cluster of a release is upgraded with work under way, and keeps the outcomes of calls."""

import contextlib

import pytest
from harness import IO_PENDING, Client, Refused, log_of, wait_for
from mixed import (NEW, NEW_LEVEL, OLD, OLD_LEVEL, Mixed, below_new_level, only_level_2, service,
                   told)
from replicas import wait_for_equal_objects, write

pytestmark = pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it")

INCOMPATIBLE_VERSIONS = 5075


def outcome(c: Mixed, node: str, index: int) -> str:
    with contextlib.closing(Client(c, node)) as client:
        return client.ask("operation.get", id=index, ended=True).get("outcome")


def take_snapshots(c: Mixed, client: Client) -> None:
    def snapshots(node: str) -> set:
        return {*(c.dir / node / "raft").glob("snapshot-*[0-9]")}

    before = {node: snapshots(node) for node in c.names}
    while any(snapshots(node) <= before[node] for node in c.names):
        write(client, "large", 250000)


def upgrade_at_once(c: Mixed) -> None:
    c.of(c.programs["n1"], "stop")
    for name in c.names:
        c.programs[name] = NEW
        c.of(NEW, "start", name, "--no-wait")
    for name in c.names:
        c.wait_daemon(name)


def upgrade_node_by_node(c: Mixed) -> None:
    for name in c.names:
        with pytest.raises(Refused, match="not all nodes"), contextlib.closing(Client(c)) as client:
            client.ask("cluster.update_level", level=NEW_LEVEL)
        c.restart(name, NEW)


@below_new_level
@pytest.mark.parametrize("upgrade", [upgrade_at_once, upgrade_node_by_node])
def test_the_level_is_raised_during_a_start_and_outcomes_are_kept_from_then_on(upgrade) -> None:
    with Mixed() as c, contextlib.closing(Client(c)) as client:
        gate = c.dir / "ready"
        gate.touch()
        service(client, c, "web")
        service(client, c, "slow", ReadyCommand=f"test -e {gate}")
        assert client.change("group.offline", name="slow") == IO_PENDING
        client.wait_group("slow", "Offline")
        gate.unlink()
        upgrade(c)
        token = client.wait_group("web", "Online")["token"]
        assert client.ask("cluster.get")["level"] == OLD_LEVEL

        across = client.ask("group.online", name="slow")["index"]
        c.cli("n1", "cluster", "update-level")
        assert client.ask("cluster.get")["level"] == NEW_LEVEL
        assert not client.ask("operation.get", id=across, ended=True)["ended"]
        gate.touch()
        wait_for(lambda: all(outcome(c, node, across) == "done" for node in c.names))
        assert client.group("web")["token"] == token, "raising the level restarts nothing"

        later = client.ask("group.move", name="slow", risk_running_twice=True)["index"]
        wait_for(lambda: outcome(c, "n1", later) == "done")
        c.assert_equal_copies()
        before = told(client)
        take_snapshots(c, client)
        upgrade_at_once(c)
        for group in ("web", "slow"):
            client.wait_group(group, "Online")
        assert told(client) == before
        assert [outcome(c, node, later) for node in c.names] == ["done"] * 3

        # The release refuses the data, and does not harm it.
        c.of(NEW, "stop", "n3")
        seen = len(log_of(c, "n3"))
        c.of(OLD, "start", "n3", "--no-wait")
        wait_for(lambda: "functional level" in log_of(c, "n3")[seen:],
                 describe=lambda: log_of(c, "n3")[seen:])
        c.of(OLD, "kill", "n3")
        c.start("n3", NEW)
        wait_for_equal_objects(c)
        assert not c.diverged()


@only_level_2
def test_an_old_node_starts_what_a_new_node_has_accepted() -> None:
    with Mixed() as c, contextlib.closing(Client(c, "n1")) as client:
        c.restart("n1", NEW)
        service(client, c, "web", TasksMax="", Limits=[], Secrets="", StopTimeout="",
                TerminateBudget="default")
        assert client.change("resource.set", name="web-svc",
                             properties={"tasksmax": 3}) == INCOMPATIBLE_VERSIONS
        old = "n2" if client.group("web")["owner"] != "n2" else "n3"
        c.cli("n1", "group", "move", "web", "--to", old, "--wait")
        assert client.wait_group("web", "Online")["owner"] == old
