"""The package while nodes die or are cut off."""

import pathlib
import shutil
import tempfile

import harness
import pytest

import faults
import holdfast


def names_until(events, last):
    """Returns the names of the groups created up to `last`. No number may be missing or twice."""
    names, number = [], events.position[0]
    while last not in names:
        event = events.poll(60)
        assert event["number"] == number + 1
        number += 1
        if event["command"] == "group-create":
            names.append(event["name"])
    return names


def test_calls_and_events_go_on_at_another_node():
    with harness.Cluster(3) as nodes, holdfast.Cluster(nodes.socket("n1")) as cluster:
        with cluster.follow() as events, cluster.follow(registry=True) as changes:
            cluster.group.create("before")
            cluster.resource.create("r", "before", "dummy", properties={"OfflineDelay": 200})
            cluster.wait(cluster.group.online("before", node="n2"))
            assert cluster.wait(cluster.group.move("before", node="n1"))["owner"] == "n1"
            cluster.resource.set("r", properties={"OnlineDelay": 500})
            assert cluster.wait(cluster.node.pause("n1", drain=True))["drain"] == "completed"
            assert cluster.group.get("before")["state"] == "Online"
            assert names_until(events, "before") == ["before"]
            nodes.script("kill", "n1")
            cluster.group.create("after")
            assert cluster.status()["node"] != "n1"
            assert names_until(events, "after") == ["after"]
            cluster.registry.write([{"do": "create-key", "key": "Missed"}])
            while isinstance(item := changes.poll(60), dict):
                pass
            assert item == holdfast.Gap(1, registry=True)

        nodes.script("kill")
        with pytest.raises(holdfast.Unavailable):
            holdfast.Cluster(nodes.socket("n2")).status()


def test_a_follower_leaves_a_node_that_is_cut_off():
    folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-test-"))
    nodes = faults.make("loopback", folder, mode=harness.MODE, secured=False)
    try:
        with holdfast.Cluster(nodes.socket("n1")) as near, near.follow() as events:
            nodes.partition(["n1"])
            with holdfast.Cluster(nodes.socket("n2")) as far:
                far.group.create("unseen")
            assert names_until(events, "unseen") == ["unseen"]
    finally:
        nodes.down(now=True)
        shutil.rmtree(folder, ignore_errors=True)
