"""Networks and interfaces, with real adapters in network namespaces."""
import contextlib
import os
import shutil

import pytest
from fault_clusters import cluster_of
from harness import Client, Cluster, wait_for
from subscribers import subscriber

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not all(map(shutil.which, ("ip", "nft"))),
                                reason="network namespaces need root, ip and nft")


class Site:
    """Three nodes with a second adapter, eth1. Its cable ends at `port-NODE` in the lan."""

    def __init__(self, network):
        self.ip = network.ip
        self.network = network
        self.cluster = Cluster(directory=network.dir)
        self.client = Client(self.cluster)
        for node in network.names:
            self.ip("lan", "link", "add", f"port-{node}", "type", "veth", "peer", "name", "eth1",
                    "netns", network.namespace(node))
            self.ip("lan", "link", "set", f"port-{node}", "up")
            self.ip(node, "link", "set", "eth1", "up")
            self.ip(node, "address", "add", f"10.77.0.{node[1:]}/24", "dev", "eth1")
        for node in network.names:
            self.wait(f"{node} - eth1", "Up")

    def states(self):
        return {i["name"]: i["state"] for n in self.client.ask("network.list")
                for i in n["interfaces"]}

    def wait(self, name, state):
        wait_for(lambda: self.states().get(name) == state)

    def cli(self, *words, check=True):
        return self.cluster.cli("n1", *words, check=check)


@pytest.fixture(scope="module")
def site():
    with cluster_of("netns") as network:
        made = Site(network)
        with contextlib.closing(made.client):
            yield made


def test_nodes_report_their_networks(site):
    networks = {n["name"]: n for n in site.client.ask("network.list")}
    assert {name: n["carries_cluster"] for name, n in networks.items()} == {
        "10.99.0.0/24": True, "10.77.0.0/24": False}
    second = networks["10.77.0.0/24"]
    assert [second[k] for k in ("address", "prefix_length", "state_code")] == ["10.77.0.0", 24, 3]
    one = site.client.ask("interface.get", name="N2 - eth1")
    assert (one["node"], one["address"], one["network_id"]) == ("n2", "10.77.0.2", second["id"])
    assert one["hardware_address"] in site.network.command("n2", "ip", "link", "show", "eth1")
    assert site.client.ask("interface.get", name=f"00000006-0000-0000-0000-{one['id']:012x}") == one
    assert one in site.client.ask("node.get", name="n2")["interfaces"]
    assert "n2 - eth1" in site.cli("node", "show", "n2").stdout
    assert "3 of 3 up" in site.cli("network", "list").stdout


def test_plumbing_and_addresses_of_resources_are_left_out(site):
    site.ip("n1", "link", "add", "docker0", "type", "bridge")
    site.ip("n1", "address", "add", "172.17.0.1/16", "dev", "docker0")
    site.ip("n1", "address", "add", "192.0.2.80/24", "dev", "eth1", "valid_lft", "60",
            "preferred_lft", "60")
    site.ip("n1", "address", "add", "fd77::1/64", "dev", "eth1", "nodad")
    site.wait("n1 - eth1 (2)", "Up")
    assert [n["name"] for n in site.client.ask("network.list")][2:] == ["fd77::/64"]
    site.ip("n1", "address", "del", "fd77::1/64", "dev", "eth1")
    site.wait("n1 - eth1 (2)", None)


def test_an_address_counts_behind_that_of_a_resource(site):
    """The kernel calls the later address of a subnet secondary."""
    site.ip("n1", "address", "add", "10.76.0.80/24", "dev", "eth1", "valid_lft", "60",
            "preferred_lft", "60")
    site.ip("n1", "address", "add", "10.76.0.1/24", "dev", "eth1")
    site.wait("n1 - eth1 (2)", "Up")
    assert site.client.ask("interface.get", name="n1 - eth1 (2)")["address"] == "10.76.0.1"
    site.ip("n1", "address", "flush", "dev", "eth1", "to", "10.76.0.0/24")
    site.wait("n1 - eth1 (2)", None)


def test_addresses_are_checked(site):
    def create(name, *properties):
        return site.cli("resource", "create", f"checked/{name}", "--type", "address", *properties,
                        check=False)

    site.cli("group", "create", "checked")
    site.cli("network", "rename", "10.77.0.0/24", "clients")
    assert "5045" in create("a", "Address=10.77.0.80", "Network=client").stderr
    assert "5894" in create("a", "Address=10.99.0.80", "Network=clients").stderr
    good = create("a", "Address=10.77.0.80", "Network=Clients", "EnableNetBIOS=1", "EnableDhcp=0")
    assert (good.returncode, good.stderr) == (0, "")
    assert "5894" in site.cli("resource", "set", "a", "Address=10.99.0.80", check=False).stderr
    assert "in no network" in create("b", "Address=192.0.2.9").stderr
    assert create("c", "Address=192.0.2.9/24", "Interface=eth1").stderr == ""
    site.cli("network", "set", "clients", "Role=cluster", "Description=second floor")
    assert "5054" in create("d", "Address=10.77.0.81").stderr
    assert "second floor" in site.cli("network", "show", "clients").stdout
    site.cli("network", "set", "clients", "Role=all")


def test_a_node_without_a_link_is_passed_over(site):
    site.cli("group", "create", "web", "--preferred", "n1,n2,n3")
    site.cli("resource", "create", "web/ip", "--type", "address", "Address=10.77.0.90")
    site.ip("lan", "link", "set", "port-n2", "down")
    site.ip("n2", "address", "flush", "dev", "eth1")  # As a network manager would.
    site.wait("n2 - eth1", "Failed")
    site.cli("group", "move", "web", "--wait")
    assert site.client.group("web")["owner"] == "n3"
    assert "has no link on the network of the group's address" in site.cli("why", "web").stdout
    assert "interface n2 - eth1  Up -> Failed" in site.cli("events").stdout
    site.ip("n2", "address", "add", "10.77.0.2/24", "dev", "eth1")
    site.ip("lan", "link", "set", "port-n2", "up")
    site.wait("n2 - eth1", "Up")


def test_a_flapping_link_is_reported_ten_times_in_a_row(site):
    def is_held():
        return "keep changing" in (site.network.dir / "n3" / "log").read_text()

    for turn in range(14):
        site.ip("lan", "link", "set", "port-n3", ("down", "up")[turn % 2])
        state = ("Failed", "Up")[turn % 2]
        wait_for(lambda state=state: is_held() or site.states()["n3 - eth1"] == state)
        if is_held():
            break
    assert is_held() and turn >= 7


def test_interfaces_of_a_lost_node_are_unavailable(site):
    site.network.stop(["n2"])
    site.wait("n2 - eth0", "Unavailable")
    site.network.start(["n2"])
    site.wait("n2 - eth0", "Up")
    site.cluster.assert_equal_copies()


def test_a_port_gets_each_state_of_many_interfaces_once(site, listener):
    for i in range(5):
        site.ip("n2", "address", "add", f"10.78.{i}.2/24", "dev", "eth1")
    site.wait("n2 - eth1 (6)", "Up")
    with subscriber(listener, site.cluster, "n1", 5) as s:
        site.network.stop(["n2"])
        site.wait("n2 - eth0", "Unavailable")
        site.cli("group", "create", "last")
        site.cli("group", "set", "last", "Description=last")
        s.wait("changed", "last")
        told = [line.name for line in s.told("changed") if line.name.startswith("n2")]
        assert len(told) == len(set(told)) == 7
