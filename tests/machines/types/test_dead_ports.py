"""Switch ports that forward nothing and keep their link, as a client sees them. The networks have
no gateway, and the standby has never had a client."""
import contextlib
import os
import re
import time

import pytest
from hosts import cluster, wait_for
from scsi_disks import scsi_disk, why_no_scsi_disks
from typed_pages import Page, machine_shell

pytestmark = pytest.mark.long
PATIENCE = 120
ADDRESS = "10.99.0.80"


def start_web(node, client, address=ADDRESS):
    node.sh(f"""holdfast cluster set QuarantineThreshold=0
                holdfast group create web
                holdfast resource create web/ip --type address Address={address}
                holdfast group online web --node {node.name} --wait""")
    wait_until_served(node, client, address)


def wait_until_served(node, client, address=ADDRESS):
    wait_for(lambda: client.succeeds(f"ping -c1 -W1 {address}") and
             f" {address}/" in node.sh("ip -o address"), f"{node.name} serves", PATIENCE)


def is_reported(node):
    return "cannot reach group web" in node.machine.try_run("holdfast", "cluster", "status").stdout


def dead_ports(nodes, network=1):
    return nodes[0].machine.site.cut(network, [node.machine for node in nodes])


@contextlib.contextmanager
def pulled_cables(nodes):
    nodes[0].machine.site.run("\n".join(f"ip link set {node.name} down" for node in nodes))
    yield
    nodes[0].machine.site.run("\n".join(f"ip link set {node.name} up" for node in nodes))


@pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
def test_the_witness_disk_goes_to_the_node_that_clients_reach():
    def settle(host):
        wait_for(lambda: all((s := node.ask("cluster", "status")) and s["voters_up"] == 3 and
                             s["witness"]["host"] == disk.holder() == host.name
                             for node in (n1, n2)), f"the witness votes on {host.name}", PATIENCE)

    def declarations(node):
        return node.sh("journalctl -u holdfastd").count("this node was declared down")

    # The lease is over before the disk changes hands.
    with cluster(2, lease_ms=4000, clients=1) as (n1, n2, client), \
            scsi_disk([n1.machine, n2.machine]) as disk:
        start_web(n1, client)
        n1.holdfast("cluster", "witness", "--disk", disk.path)
        for fault, victim, survivor in (dead_ports, n1, n2), (pulled_cables, n2, n1):
            settle(victim)
            before = declarations(survivor)
            with fault([victim]):
                wait_until_served(survivor, client)
                assert disk.holder() == survivor.name
                # Behind a dead port, the contest is open until the client happens to broadcast.
                assert fault is dead_ports or declarations(survivor) == before
        settle(n1)
        started = n1.ask("resource", "show", "ip")["operation"]
        with dead_ports([n1, n2]):
            wait_for(lambda: is_reported(n1), "the status names the outage", PATIENCE)
            time.sleep(8)  # A takeover would have begun by now.
            assert disk.holder() == "n1"
        wait_for(lambda: not is_reported(n1), "the status is well again", PATIENCE)
        assert n1.ask("resource", "show", "ip")["operation"] == started


def test_two_nodes_whose_clients_are_in_a_network_of_their_own():
    """That network does not carry the cluster, and the two nodes miss each other alike."""
    address = "10.98.0.80"
    with cluster(2, clients=1) as (n1, n2, client):
        n1.machine.site.add_network()
        wait_for(lambda: all(len(node["interfaces"]) == 2 for node in n1.ask("node", "list")),
                 "both nodes have reported the network")
        start_web(n1, client, address)
        with dead_ports([n1], 2):
            wait_until_served(n2, client, address)
            assert "could not reach" in n2.holdfast("why", "web")
            n2.holdfast("wait", "group", "web", "online")  # It serves before its failover ends.
            wait_for(lambda: not is_reported(n2), "the status is well again", PATIENCE)
            assert "switch port" in n2.machine.try_run("holdfast", "group", "move", "web",
                                                       "--to", "n1").stderr
            before = n2.holdfast("events").count("Unreachable -> Up")
            n1.sh("systemctl kill --kill-whom=main --signal=KILL holdfastd")
            wait_for(lambda: "restarted" in n2.holdfast("events"), "the daemon is back", PATIENCE)
            time.sleep(6)  # It has probed the port by now, and kept the old finding until then.
            assert n2.holdfast("events").count("Unreachable -> Up") == before
        wait_for(lambda: all(network["state"] == "Up" for network in n1.ask("network", "list")),
                 "the port works again", PATIENCE)
        with dead_ports([n1, n2], 2):
            wait_for(lambda: is_reported(n1), "the status names the outage", PATIENCE)
            time.sleep(8)  # LinkTimeout is over by now.
            assert n1.ask("group", "show", "web")["owner"] == "n2"
        wait_until_served(n2, client, address)


@contextlib.contextmanager
def web_in_a_network_of_its_own(address):
    with cluster(3, clients=1) as (n1, n2, _, client):
        n1.machine.site.add_network()
        wait_for(lambda: all(len(node["interfaces"]) == 2 for node in n1.ask("node", "list")),
                 "all nodes have reported the network")
        start_web(n1, client, address)
        n1.sh("holdfast resource owners ip set n1 n2")
        yield n1, n2, client


def test_a_port_that_is_mostly_dead_loses_its_address():
    """No outage lasts for LinkTimeout, but they add up."""
    address = "10.98.0.80"
    with web_in_a_network_of_its_own(address) as (n1, n2, client):
        n1.sh("holdfast resource set ip LinkTimeout=12s; holdfast resource restart ip --wait")
        for _ in range(30):
            with dead_ports([n1], 2):
                time.sleep(6)
            time.sleep(2)
            if n2.ask("group", "show", "web")["owner"] == "n2":
                break
        wait_until_served(n2, client, address)


def test_no_failback_goes_to_a_port_that_does_not_forward_yet():
    address = "10.98.0.80"
    with web_in_a_network_of_its_own(address) as (n1, n2, client):
        n1.sh("holdfast group set web --preferred n1,n2 AutoFailbackType=on")
        n1.sh("systemctl stop holdfastd")
        wait_until_served(n2, client, address)
        started = n2.ask("resource", "show", "ip")["operation"]
        with dead_ports([n1], 2):
            n1.sh("ip neighbour flush all")  # As after a boot.
            n1.start()
            wait_for(lambda: any(i["state"] == "Unreachable" for i in
                                 n2.ask("node", "show", "n1")["interfaces"]),
                     "the port of n1 is found dead", PATIENCE)
            assert n2.ask("resource", "show", "ip")["operation"] == started, n2.holdfast("events")
        wait_until_served(n1, client, address)


@contextlib.contextmanager
def web_with_a_second_cluster_network():
    with cluster(3, clients=1) as (*nodes, client):
        nodes[0].machine.site.add_network()
        wait_for(lambda: all(len(node["interfaces"]) == 2 for node in nodes[0].ask("node", "list")),
                 "all nodes have reported the network")
        nodes[0].holdfast("network", "add", "10.98.0.0/24")
        start_web(nodes[0], client)
        yield nodes, client


def test_addresses_alone_leave_a_lost_carrier_only_for_a_better_node():
    with web_with_a_second_cluster_network() as (nodes, client):
        n1, n2, _ = nodes
        n1.sh("holdfast resource owners ip set n1 n2")
        started = n1.ask("resource", "show", "ip")["operation"]
        with pulled_cables([n2]):
            wait_for(lambda: "no link" in n1.sh("holdfast cluster status || :"),
                     "the status names the link", PATIENCE)
            pulled_at = time.monotonic()
            with pulled_cables([n1]):
                time.sleep(13)  # The default LinkTimeout is over by now.
            wait_until_served(n1, client)
            outage_s = time.monotonic() - pulled_at
        assert n1.ask("resource", "show", "ip")["operation"] == started
        wait_for(lambda: all(network["state"] == "Up" for network in n1.ask("network", "list")),
                 "the links work again", PATIENCE)
        time.sleep(outage_s + 2)  # Outages add up, unless the link works for as long between them.
        with pulled_cables([n1]):
            wait_until_served(n2, client)
        assert not re.search("resource ip.* Failed", n1.holdfast("events"))


def test_a_short_probe_interval_probes_more_often_and_still_moves_the_address():
    def probes_per_renewal():
        """Both come from the daemon's timers, so the machine's load slows both."""
        n1.sh("nft 'table netdev count { chain out { type filter hook egress device eth0 "
              "priority 0; arp operation request counter; udp dport 7400 counter; }; }'")

        def counts():
            found = re.findall(r"packets (\d+)", n1.sh("nft list table netdev count"))
            return int(found[1]) >= 40 and [int(count) for count in found]
        probes, renewals = wait_for(counts, "n1 has renewed its lease", PATIENCE)
        n1.sh("nft delete table netdev count")
        return probes / renewals

    with web_with_a_second_cluster_network() as ((n1, n2, _), client):
        n1.sh("holdfast resource owners ip set n1 n2")
        usual = wait_for(probes_per_renewal, "n1 probes its port", PATIENCE)
        with Page("how-to/replace-keepalived.md#move-an-address-in-a-fraction-of-a-second") as page:
            page.type(machine_shell(n1.machine.try_run), "LinkProbeInterval")
        wait_for(lambda: probes_per_renewal() > 4 * usual, "n1 probes more often", PATIENCE)
        with dead_ports([n1]):
            wait_until_served(n2, client)


def test_a_link_that_has_flapped_still_reports_its_dead_port_at_once():
    with web_with_a_second_cluster_network() as ((n1, n2, _), client):
        n1.sh("holdfast resource owners ip set n1 n2")
        while "keep changing" not in n2.sh("journalctl -u holdfastd"):
            with pulled_cables([n2]):
                time.sleep(1)
            time.sleep(1)
        wait_for(lambda: n1.succeeds("holdfast group move web --to n2 --wait"), "n2 takes it",
                 PATIENCE)
        wait_for(lambda: all(network["state"] == "Up" for network in n1.ask("network", "list")),
                 "the link works again", PATIENCE)
        began = time.monotonic()
        with dead_ports([n2]):
            wait_until_served(n1, client)
        assert time.monotonic() - began < 15, "the report has waited for its turn of 30 s"


def test_a_standby_that_loses_power_takes_no_address_along():
    """The owner of two nodes then reaches nobody, as if its own port were dead."""
    with cluster(3, clients=1, lease_ms=8000) as (n1, n2, n3, client):
        n1.machine.site.add_network()
        n3.sh("ip address flush dev eth1")
        wait_for(lambda: sorted(len(n["interfaces"]) for n in n1.ask("node", "list")) == [1, 2, 2],
                 "two nodes have reported the network")
        start_web(n1, client, "10.98.0.80")
        time.sleep(3)  # The probes have been answered by now.
        started = n1.ask("resource", "show", "ip")["operation"]
        with dead_ports([n2], 2):
            n2.machine.cut_power()
            n1.wait("node", "n2", "Down")
        assert n1.ask("resource", "show", "ip")["operation"] == started


def test_packet_loss_on_all_ports_moves_nothing():
    """HOLDFAST_TEST_LOSS_S makes it last longer. Each cable loses 5 % of all frames."""
    with web_with_a_second_cluster_network() as (nodes, client):
        n1 = nodes[0]
        n1.sh("""holdfast group create other
                 holdfast resource create other/ip2 --type address Address=10.98.0.80
                 holdfast group online other --wait""")
        started = [n1.ask("resource", "show", name)["operation"] for name in ("ip", "ip2")]
        for node in nodes:
            node.sh("nft 'table netdev loss { chain in { type filter hook ingress devices = "
                    "{ eth0, eth1 } priority 0; numgen random mod 10000 < 975 drop; }; }'")
        time.sleep(int(os.environ.get("HOLDFAST_TEST_LOSS_S", 30)))
        for node in nodes:
            node.sh("nft delete table netdev loss")
        assert [n1.ask("resource", "show", name)["operation"] for name in ("ip", "ip2")] == started
        wait_until_served(n1, client)


@pytest.mark.parametrize("address, gateway", [("10.98.0.80/24", None), ("fd98::80/64", "fd98::1")])
def test_a_port_without_an_address_of_its_node_is_probed_by_its_gateway(address, gateway):
    def states():
        return [face["state"] for node in n3.ask("node", "list") for face in node["interfaces"]
                if face["unnumbered"]]

    with cluster(3, clients=1) as (n1, n2, n3, router):
        n1.machine.site.add_network()
        for node in n1, n2, n3:
            node.sh("ip -4 address flush dev eth1")
        if gateway:
            router.sh(f"ip address add {gateway}/64 dev eth1 nodad")
        wait_for(lambda: all(len(node["interfaces"]) == 1 for node in n1.ask("node", "list")),
                 "no node has an address there")
        n1.sh("holdfast group create web --preferred n1,n2")
        assert "name a gateway in Routes" in n1.sh(
            f"holdfast resource create web/ip --type address Address={address} Interface=eth1 2>&1")
        n1.holdfast("resource", "set", "ip",
                    f"Routes=default via {gateway or router.machine.second_address}")
        n1.holdfast("group", "online", "web", "--node", "n1", "--wait")
        wait_for(lambda: states() == ["Up"] * 3, "the ports are listed", PATIENCE)
        time.sleep(4)  # The gateway has answered by now.
        with dead_ports([n1], 2):
            wait_until_served(n2, router, address.split("/")[0])
            assert states() == ["Unreachable", "Up", "Up"]
        wait_for(lambda: states() == ["Up"] * 3, "the port works again", PATIENCE)
        with dead_ports([router], 2):
            wait_for(lambda: is_reported(n1), "the status names the outage", PATIENCE)
        n1.holdfast("group", "offline", "web", "--wait")
        wait_for(lambda: not states(), "the ports are no longer listed", PATIENCE)
