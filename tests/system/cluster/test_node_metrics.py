"""node.metrics: what a daemon counts (docs/reference/metrics.md)."""

import contextlib

import pytest

from harness import Client, Cluster, Refused, wait_for

PATIENT_MS = 60000  # No node loses its lease by itself, however busy the machine is.


def metrics(c, node, **params):
    with contextlib.closing(c.rpc(node)) as rpc:
        return rpc.call("node.metrics", **params)


def group(c, node, name):
    return next((g for g in metrics(c, node).get("groups", []) if g["name"] == name), {})


def test_moves_and_restarts_are_counted_once_and_not_again_by_a_new_daemon():
    with Cluster(2, lease_ms=PATIENT_MS) as c:
        def move(to):
            c.cli("n1", "group", "move", "web", "--to", to, "--wait")

        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/server", "--type", "dummy")
        c.cli("n1", "resource", "set", "server", "RestartDelay=0", "RestartThreshold=1")
        c.cli("n1", "group", "online", "web", "--wait")
        first = c.json("n1", "group", "show", "web")["owner"]
        other, = set(c.names) - {first}
        move(other)
        c.cli("n1", "resource", "fail", "server")
        wait_for(lambda: all(metrics(c, n).get("restarts") == {"server": 1} for n in c.names))
        wait_for(lambda: group(c, "n1", "web").get("state_code") == 0)
        c.cli("n1", "resource", "fail", "server")
        for n in c.names:
            wait_for(lambda: group(c, n, "web").get("owner") == first)
            counted = wait_for(lambda: group(c, n, "web"))
            assert counted["moves"] == {"requested-move": 1, "failover": 1}
            assert counted["failovers"] == 1

        wait_for(lambda: group(c, "n1", "web").get("state_code") == 0)
        away = metrics(c, "n1")["away"]
        assert [sum(away[cause]["counts"]) for cause in ("move", "failure", "node")] == [1, 2, 0]
        with contextlib.closing(Client(c, "n1")) as client:
            told = [e["away_ms"] for story in client.ask("stories.list") for e in story["effects"]]
        assert sum(h["sum"] for h in away.values()) == 1000 * sum(ms or 0 for ms in told)

        c.wait_daemon("n2", c.kill_daemon("n2"))
        anew = wait_for(lambda: (m := metrics(c, "n2"))["current"] and m)
        assert anew["restarts"] == {} and not any(anew["lapses"].values())
        assert not any(anew["away"]["move"]["counts"])
        assert [(g["moves"], g["failovers"]) for g in anew["groups"]] == [({}, 0)]
        move(other)
        wait_for(lambda: group(c, "n2", "web").get("moves") == {"requested-move": 1})


def test_requests_are_counted_by_method_and_code_and_groups_come_in_pages():
    with Cluster(1, lease_ms=PATIENT_MS) as c, contextlib.closing(c.rpc("n1")) as rpc:
        for method in ("group.get", "group.get", "no.such", "nor.this"):
            with pytest.raises(Refused):
                rpc.call(method, name="web")
        with contextlib.closing(Client(c)) as client:
            for i in range(1002):
                assert client.change("group.create", name=f"g{i}") == 0
        rpc.call("group.get", name="g0")

        first = rpc.call("node.metrics")
        assert first["requests"]["group.get"] == {"5013": 2, "0": 1}
        assert first["requests"]["unknown"] == {"1": 2}
        assert sum(first["raft"]["write_time"]["counts"]) >= 1002
        assert [g["name"] for g in first["groups"]] == [f"g{i}" for i in range(1000)]
        c.cli("n1", "group", "delete", "g999")
        rest = rpc.call("node.metrics", after=first["next"])
        assert [g["name"] for g in rest["groups"]] == ["g1000", "g1001"] and rest["next"] == 0


def test_a_lease_that_ran_out_has_no_margin_and_a_cause():
    with Cluster(3, profile="fast") as c:
        before = wait_for(lambda: sum((m := metrics(c, "n1"))["lease_margin"]["counts"]) and m)
        assert 0 <= before["lease_margin"]["sum"] <= 800000 * sum(before["lease_margin"]["counts"])
        c.script("kill", "n2")
        c.script("kill", "n3")
        wait_for(lambda: not metrics(c, "n1")["quorum"])
        headless = metrics(c, "n1")
        assert "groups" not in headless and headless["attention"]["no-quorum"] == {"critical": 1}
        wait_for(lambda: c.json("n1", "cluster", "status", "--stale")["copy"]["ended_by_ms"])
        c.script("start", "n2")
        wait_for(lambda: sum(metrics(c, "n1")["lapses"].values()) > sum(before["lapses"].values()))
        wait_for(lambda: metrics(c, "n1")["lease_share"]["counts"][0] >
                 before["lease_share"]["counts"][0])
        wait_for(lambda: metrics(c, "n1")["leader_changes"] > before["leader_changes"])
