"""What only a failover needs is checked all the time, and another node tries a failed fencing."""

import contextlib

import pytest
from fault_clusters import SETTINGS, ask, cluster_of
from fence_devices import make_devices
from harness import ROOMY_LEASE_MS, Client, Cluster
from machines import why_not
from waiting import wait_for

SAFE = "Any single node can fail safely."


@pytest.fixture(name="cluster")
def three_nodes():
    with Cluster(3, lease_ms=ROOMY_LEASE_MS) as made:
        yield made


@pytest.fixture(name="client")
def client_of(cluster):
    with contextlib.closing(Client(cluster)) as made:
        yield made


def items(client, kind):
    return [item for item in client.ask("cluster.attention")["items"] if item["kind"] == kind]


def wait_for_risk(client, words):
    return wait_for(lambda: client.ask("cluster.risk"), f"the risk says '{words}'", 90,
                    until=lambda risk: words in risk["text"])


def run_behind_fencing(client, owner, device):
    assert client.change("fence.level", name=owner, level=1, devices=[f"{device}:{owner}"]) == 0
    assert client.change("node.set", name=owner, properties={"FencingRequired": 1}) == 0
    assert client.change("group.create", name="g", preferred=[owner]) == 0
    assert client.change("resource.create", name="r", group="g", type="dummy") == 0
    client.change("group.online", name="g", node=owner)
    client.wait_group("g", "Online")


def test_the_last_fence_test_decides_whether_a_node_can_fail_safely(cluster, client):
    def test_from_all():
        for node in ("n1", "n3"):
            cluster.cli(node, "fence", "test", "n2", check=False)

    make_devices(cluster, client, bmc={})
    run_behind_fencing(client, "n2", "bmc")
    test_from_all()
    wait_for_risk(client, SAFE)

    (cluster.dir / "bmc" / "mode").write_text("echo\n")
    test_from_all()
    wait_for_risk(client, "If n2 fails now, its groups wait until you confirm that it is off")
    (item,) = items(client, "fence-device-fails")
    assert item["severity"] == "warning" and "no node could fence node n2" in item["text"], item
    predicted = cluster.cli("n3", "what-if", "node-down", "n2").stdout
    assert "No node could fence n2 at the last test" in predicted, predicted

    (cluster.dir / "bmc" / "mode").unlink()
    test_from_all()
    wait_for_risk(client, SAFE)
    wait_for(lambda: items(client, "fence-device-fails"), "all nodes have told of the repair",
             until=lambda found: found == [])


def test_two_nodes_on_one_outlet_cannot_fail_safely(cluster, client):
    make_devices(cluster, client, pdu={})
    run_behind_fencing(client, "n2", "pdu")
    assert "node n2 has the same outlet" in cluster.cli("n1", "fence", "level", "n3", "1",
                                                        "pdu:n2").stderr
    found = wait_for(lambda: items(client, "fence-device-fails"), "both nodes are reported",
                     until=lambda found: len(found) == 2)
    assert all("would switch the same machine" in item["text"] for item in found), found
    wait_for_risk(client, "If n2 fails now")

    assert cluster.cli("n1", "fence", "level", "n3", "1", "pdu:n3").stderr == ""
    wait_for(lambda: items(client, "fence-device-fails"), "the repair is noticed",
             until=lambda found: found == [])


@pytest.mark.long
def test_fence_devices_are_asked_for_their_status_unbidden(cluster, client):
    make_devices(cluster, client, bmc={"mode": "echo"})
    run_behind_fencing(client, "n2", "bmc")
    wait_for(lambda: client.ask("cluster.risk")["text"], "the risk names the device", 90,
             until=lambda text: "check the fence devices" in text or "that it is off" in text)
    wait_for(lambda: items(client, "fence-device-fails"), "the device is reported", 180)
    asked = (cluster.dir / "bmc" / "log").read_text().splitlines()
    assert {line.split()[0] for line in asked} == {"status"} and len(asked) <= 4, asked


@pytest.mark.long
def test_a_configuration_file_with_errors_is_reported(cluster, client):
    with (cluster.dir / "n2" / "holdfast.conf").open("a") as file:
        file.write("[timing]\nlease = soon\n")
    (item,) = wait_for(lambda: items(client, "node-unfit"), "the file is reported", 240)
    assert item["names"] == ["n2"] and "has errors" in item["text"], item


@pytest.mark.long
@pytest.mark.skipif(bool(why_not()), reason=why_not())
def test_a_firewall_that_passes_only_established_connections_is_reported():
    def risk():
        return ask(made, "n1", "cluster.risk")["text"]

    with cluster_of("netns", settings=SETTINGS) as made:
        wait_for(risk, "all checks have passed", 120, until=lambda text: SAFE in text)
        for node in made.names:
            made.command(node, "nft", "table inet wall { chain in { type filter hook input "
                         "priority 0; iif != lo tcp flags & (syn|ack) == syn drop; }; }")
        wait_for(risk, "the firewall is found", 240,
                 until=lambda text: "new connections between the other nodes are blocked" in text)
        assert "connections-blocked" in {
            item["kind"] for item in ask(made, "n1", "cluster.attention")["items"]}
        for node in made.names:
            made.command(node, "nft", "delete table inet wall")
        wait_for(risk, "the repair is found", 120, until=lambda text: SAFE in text)


@pytest.mark.safety
def test_a_port_that_was_closed_for_a_fencing_stays_closed(cluster):
    agent = cluster.dir / "fence_port"
    agent.write_text("""#!/bin/sh
[ $# -gt 0 ] && asked="action=$2" || asked=$(cat)
case $asked in
*action=metadata*) echo '<resource-agent><action name="on" automatic="1"/></resource-agent>' ;;
*action=off*) touch "$0.closed" ;;
*action=on*) rm -f "$0.closed" ;;
*action=status*) [ ! -e "$0.closed" ] || exit 2 ;;
esac
""")
    agent.chmod(0o755)
    with contextlib.closing(Client(cluster, first="n1")) as client:
        assert client.change("fence.create", name="switch", properties={"agent": str(agent)}) == 0
        run_behind_fencing(client, "n2", "switch")
        cluster.script("kill", "n2")
        wait_for(lambda: cluster.cli("n1", "events", check=False).stdout, "the event says why", 90,
                 until=lambda events: "open the port manually" in events)
        assert (cluster.dir / "fence_port.closed").exists()


@pytest.mark.safety
def test_another_voter_fences_if_the_leader_cannot(cluster):
    """The agent fails only when the first leader runs it."""
    leader = cluster.leader()
    owner, other = [node for node in cluster.names if node != leader]
    agent = cluster.dir / "fence_far"
    agent.write_text(f"""#!/bin/sh
asked=$(cat)
if grep -q /{leader}/ /proc/$PPID/cmdline; then echo "no route to the BMC" >&2; exit 1; fi
case $asked in
*action=off*) touch "$0.off" ;;
*action=on*) rm -f "$0.off" ;;
*action=status*) [ ! -e "$0.off" ] || exit 2 ;;
esac
""")
    agent.chmod(0o755)
    with contextlib.closing(Client(cluster, first=other)) as client:
        assert client.change("fence.create", name="bmc",
                             properties={"agent": str(agent), "FenceRetries": "0"}) == 0
        run_behind_fencing(client, owner, "bmc")
        cluster.script("kill", owner)
        wait_for(lambda: client.group("g"), "the group has failed over", 90,
                 until=lambda group: group["owner"] != owner and group["state"] == "Online")
        assert client.ask("node.get", name=owner)["fencing_by"] == other
