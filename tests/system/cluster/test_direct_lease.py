"""A node that a majority of the voters still hears, but that cannot work, loses its groups."""

import pytest
from fault_clusters import SETTINGS, ask, cluster_of
from harness import wait_for


@pytest.mark.parametrize("trouble", ["cut from the leader", "deaf"])
def test_its_lease_expires_and_its_group_moves(trouble):
    with cluster_of("loopback", settings=SETTINGS) as c:
        leader = ask(c, "n1", "cluster.status")["leader"]
        owner, third = (n for n in c.names if n != leader)
        ask(c, leader, "group.create", name="g", preferred=[owner], client=1, seq=1)
        ask(c, leader, "resource.create", name="r", group="g", type="dummy", client=1, seq=2)
        ask(c, leader, "group.online", name="g", client=1, seq=3)

        def place():
            group = ask(c, third, "group.get", name="g", stale=True)
            return group["owner"] if group["state"] == "Online" else None

        ask(c, third, "cluster.status")
        assert wait_for(place) == owner
        if trouble == "deaf":
            c.partition([leader, third], [owner], one_way=True)
        else:
            c.partition([owner], [leader])

        def has_moved():
            # After an election the owner may reach the leader again, and rightly keep its group.
            if ask(c, third, "cluster.status", stale=True)["leader"] not in (leader, None):
                c.partition([owner])
            return place() in (leader, third)

        wait_for(has_moved, 60)
        wait_for(lambda: " expired " in (c.dir / owner / "monitor.log").read_text())
