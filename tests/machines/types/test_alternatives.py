"""Addresses for two subnets, joined by OR. The rules are in tests/scenarios/alternatives-*.txt."""
from hosts import cluster, wait_for

DEFINITION = """[group.app]
state = "online"
preferred = ["n1"]
[group.app.resource.east]
type = "address"
Address = "10.97.1.80"
[group.app.resource.server]
type = "dummy"
needs = "[east]"
"""
WEST = """[group.app.resource.west]
type = "address"
Address = "10.97.2.80"
"""


def test_a_second_site_is_added_to_a_running_group_and_takes_it() -> None:
    with cluster(3) as (n1, n2, _):  # n3 is in neither subnet.
        n1.machine.site.add_network()
        for number, node in enumerate((n1, n2), 1):
            node.sh(f"ip address flush dev eth1; ip address add 10.97.{number}.1/24 dev eth1")
        wait_for(lambda: {"10.97.1.0/24", "10.97.2.0/24"}
                 <= {n["name"] for n in n1.ask("network", "list")}, "the subnets are reported")
        for text in DEFINITION, DEFINITION.replace("[east]", "[east] or [west]") + WEST:
            n1.write("/tmp/app.toml", text)
            n1.holdfast("apply", "/tmp/app.toml", "--yes", "--wait")
        assert "nothing to do" in n1.holdfast("apply", "/tmp/app.toml", "--yes", "--wait")
        assert "not used on n1, which is not in its subnet" in n1.holdfast("why", "west")
        events = n1.holdfast("events", "--since", "-1h").splitlines()
        # An interface may be Failed for a moment while the test sets its link up.
        assert [e for e in events if "Failed" in e and " interface " not in e] == []
        assert "found no problems" in n1.holdfast("cluster", "validate")

        n1.holdfast("group", "move", "app", "--to", "n2", "--wait")
        group = n1.ask("group", "show", "app")
        assert group["state"] == "Online"
        assert {r["name"] for r in group["resources"] if r["unused"]} == {"east"}
        assert "10.97.2.80" in n2.sh("ip address show dev eth1")
        assert "could not start" not in n1.holdfast("cluster", "status")
