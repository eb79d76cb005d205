"""What needs attention, as each node of a real cluster tells it."""

import contextlib

import pytest

from harness import ROOMY_LEASE_MS, Cluster, Refused, wait_for


def attention(cluster, node, **params):
    with contextlib.closing(cluster.rpc(node)) as rpc:
        return rpc.call("cluster.attention", **params)


def keys(cluster, node, **params):
    """Without the one item that depends on the machine of the test."""
    return [item["key"] for item in attention(cluster, node, **params)["items"]
            if item["kind"] != "exposed"]


def test_items_begin_and_end_alike_on_all_nodes():
    with Cluster(3, profile="fast", lease_ms=ROOMY_LEASE_MS) as c:
        c.cli("n1", "group", "create", "db")
        c.cli("n1", "resource", "create", "db/r", "--type", "dummy", "RestartAction=0")
        c.cli("n1", "group", "online", "db", "--node", "n1", "--wait")
        wait_for(lambda: keys(c, "n1") == [], describe=lambda: keys(c, "n1"))

        c.cli("n1", "resource", "fail", "r")
        c.script("kill", "n3")
        group = c.json("n1", "group", "show", "db")["id"]
        expected = [f"group-failed:{group}", "node-down:3", "no-reserve"]
        wait_for(lambda: keys(c, "n1") == expected, describe=lambda: keys(c, "n1"))
        assert keys(c, "n2") == expected
        failed = attention(c, "n2")["items"][0]
        assert (failed["severity"], failed["object"], failed["names"], failed["count"]) == (
            "critical", "group", ["db"], 1)
        assert failed["since_ms"] == c.json("n1", "group", "show", "db")["since_ms"]
        text = c.cli("n2", "cluster", "status").stdout
        assert "and should be Online: `holdfast why db`\n" in text, text

        c.cli("n1", "group", "online", "db", "--wait")
        assert keys(c, "n2") == expected[1:]

        c.script("kill", "n2")
        wait_for(lambda: not attention(c, "n1", stale=True)["quorum"])
        assert keys(c, "n1", stale=True) == ["no-quorum", "node-down:3"]
        with pytest.raises(Refused, match="5925"):
            attention(c, "n1", timeout_ms=200)


def test_an_operation_that_has_ended_is_told_only_on_request():
    with Cluster(1) as c, contextlib.closing(c.rpc("n1")) as rpc:
        rpc.call("group.create", name="db")
        rpc.call("resource.create", name="r", group="db", type="dummy")
        number = rpc.call("group.online", name="db")["index"]
        ended = wait_for(lambda: (o := rpc.call("operation.get", id=number, ended=True))["ended"]
                         and o)
        assert (ended["outcome"], ended["group"], ended["state"]) == ("done", "db", "Online")
        assert ended["by"]["command"] == "group-online"
        with pytest.raises(Refused, match="1168"):
            rpc.call("operation.get", id=number)
