"""The cluster's time is that of its leader's clock, and right again when that is."""

import time

from fault_clusters import ask, cluster_of
from harness import wait_for, wait_for_rest

AHEAD_S = 7200


def off_s(cluster):
    """By how much the cluster's time is ahead of this machine's."""
    return ask(cluster, "n1", "cluster.time")["now_ms"] / 1000 - time.time()


def test_a_lock_keeps_its_time_in_a_step_forward():
    with cluster_of("loopback") as c:
        leader = wait_for(lambda: ask(c, "n1", "cluster.status")["leader"])
        ask(c, "n1", "group.create", name="shop")
        ask(c, "n1", "resource.create", name="db", group="shop", type="dummy")
        ask(c, "n1", "resource.lock", name="db", reason="restore", keep="stopped", for_ms=3600_000)
        wait_for_rest(c)
        c.clock([leader], AHEAD_S)
        wait_for(lambda: off_s(c) > AHEAD_S - 60, describe=lambda: off_s(c))
        ask(c, "n1", "group.create", name="after")
        [lock] = ask(c, "n1", "resource.get", name="db")["locks"]
        assert 3000 < lock["until_ms"] / 1000 - time.time() - AHEAD_S <= 3600


def test_the_time_comes_right_again_after_a_leaders_clock_was_ahead():
    with cluster_of("loopback") as c:
        leader = wait_for(lambda: ask(c, "n1", "cluster.status")["leader"])
        c.clock([leader], AHEAD_S)
        wait_for(lambda: off_s(c) > AHEAD_S - 60, describe=lambda: off_s(c))
        wait_for_rest(c)
        c.clock([leader], 0)
        wait_for(lambda: abs(off_s(c)) < 60, describe=lambda: off_s(c))
        ask(c, "n1", "group.create", name="after", client=1, seq=1)
        event = ask(c, "n1", "events.list")[-1]
        assert abs(event["stamp_ms"] / 1000 - time.time()) < 60
        past = ask(c, "n1", "history.get", time_ms=event["stamp_ms"])
        assert "after" in [g["name"] for g in past["groups"]]
