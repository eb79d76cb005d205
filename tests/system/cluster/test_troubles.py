"""A trouble after which every machine is well again restarts no service.

Each node runs a service, so each trouble hits an owner that leads and owners that do not. Lengths
are in leases. No test measures a time: `make bench-failover` does."""

import contextlib
import re
import time

import pytest
from fault_clusters import SETTINGS, ask, cluster_of
from harness import ROOMY_LEASE_MS, Client, wait_for
from machines import why_not
from troubles import block, lose_switch

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())
long = pytest.mark.long

LEASE_S = (ROOMY_LEASE_MS or 2000) / 1000
# The leases hold, so the services notice nothing.
UNNOTICED = {
    "one disk hangs": lambda c: c.disk(c.names[-1:], "hang"),
    "the leader's disk hangs": lambda c: c.disk([c.ask_any("cluster.status")["leader"]], "hang"),
    "most disks hang": lambda c: c.disk(c.names[:len(c.names) // 2 + 1], "hang"),
    "all disks hang": lambda c: c.disk(c.names, "hang"),
    "all disks are slow": lambda c: c.disk(c.names, "slow", round(LEASE_S * 600)),
    "some packets are lost": lambda c: c.drop(c.names, 0.05),
    "many packets are lost": lambda c: c.drop(c.names, 0.2),
}
# The leases expire, but no node can take over.
SUSPENDING = {
    "the switch is away": lose_switch,
    "all stand still": lambda c: c.freeze(c.names),
}
TROUBLES = {**UNNOTICED, **SUSPENDING}
# Each count takes five minutes, for which the later steps of the release check would wait.
NODE_COUNTS = [3, *(pytest.param(count, marks=pytest.mark.explore) for count in (1, 2, 5))]


class Services:
    """One on each node. Each notes its starts, and then beats."""

    def __init__(self, cluster, client):
        self.cluster, self.client = cluster, client
        self.files = {node: cluster.dir / f"{node}.beats" for node in cluster.names}
        for node, file in self.files.items():
            file.touch()
            command = f"exec >>{file}; echo start; while :; do echo; sleep 0.1; done"
            assert client.change("group.create", name=f"on-{node}", preferred=[node]) == 0
            assert client.change("resource.create", name=f"beat-{node}", group=f"on-{node}",
                                 type="process", properties={"CommandLine": command}) == 0
            client.change("group.online", name=f"on-{node}", node=node)
            assert client.wait_group(f"on-{node}", "Online")["owner"] == node
        self.at_first = self.incarnations()

    def incarnations(self):
        return [(node["state"], node["incarnation"]) for node in self.client.ask("node.list")]

    def expiries(self):
        return [line for log in sorted(self.cluster.dir.glob("n*/monitor.log"))
                for line in log.read_text().splitlines()
                if re.search(" lease: .* expired ", line)]

    def assert_same_processes(self, after):
        assert self.incarnations() == self.at_first, after
        for node, file in self.files.items():
            size = file.stat().st_size
            wait_for(lambda: file.stat().st_size > size + 2, 60, lambda: f"{node} beats: {after}")
            assert file.read_text().count("start") == 1, f"restarted on {node}: {after}"

    def suffer(self, trouble, leases):
        TROUBLES[trouble](self.cluster)
        time.sleep(leases * LEASE_S)
        self.cluster.heal()
        self.assert_same_processes(f"{trouble} for {leases} leases")


@contextlib.contextmanager
def services(count=3, settings=SETTINGS):
    with cluster_of("netns", count=count, settings=settings) as cluster, \
            contextlib.closing(Client(cluster)) as client:
        made = Services(cluster, client)
        yield made
        time.sleep(1.1 * LEASE_S)  # What the last trouble has set off shows within a lease.
        made.assert_same_processes("a lease after the last trouble")


def test_hanging_disks_and_lost_packets_cost_no_lease():
    with services() as s:
        s.suffer("all disks hang", 1.25)
        s.suffer("many packets are lost", 1.25)
        assert not s.expiries()


@pytest.mark.parametrize("trouble", ["all disks hang",
                                     pytest.param("all disks are slow", marks=long)])
def test_an_election_that_waits_for_the_disks_costs_no_lease(trouble):
    """A node does not campaign while it writes entries, so the leader is lost first."""
    def of_all(key):
        return [ask(s.cluster, node, "cluster.status", stale=True)[key] for node in s.cluster.names]

    def has_begun_election():
        s.cluster.disk(s.cluster.names, "ok")
        block(s.cluster, s.cluster.names, "tcp")
        wait_for(lambda: not any(of_all("leader")))
        term = max(of_all("term"))
        TROUBLES[trouble](s.cluster)
        block(s.cluster, s.cluster.names, "tcp", False)
        time.sleep(LEASE_S / 2)
        return max(of_all("term")) > term

    with services() as s:
        wait_for(has_begun_election, 120)
        s.suffer(trouble, 1.25)
        assert not s.expiries()


@long
def test_a_deposed_leader_that_waits_for_its_disk_keeps_its_lease():
    """Its last entries have reached no other node, so it must discard them."""
    def leader_of(node):
        return ask(s.cluster, node, "cluster.status", stale=True)["leader"]

    with services() as s:
        old = wait_for(lambda: leader_of("n1"))
        others = [node for node in s.cluster.names if node != old]
        ask(s.cluster, old, "node.list")  # Wakes the log.
        block(s.cluster, [*others, old], "tcp")
        wait_for(lambda: leader_of(old) != old)
        time.sleep(LEASE_S)  # TCP gives up the entries.
        block(s.cluster, others, "tcp", False)
        wait_for(lambda: leader_of(others[0]) in others)
        s.cluster.disk([old], "slow", round(LEASE_S * 1100))
        block(s.cluster, [old], "tcp", False)
        wait_for(lambda: leader_of(old) in others, 120)
        time.sleep(2.5 * LEASE_S)
        s.cluster.heal()
        assert not s.expiries()


@pytest.mark.parametrize(("leads", "is_direct"), [
    (True, True), pytest.param(False, True, marks=long), pytest.param(False, False, marks=long)])
def test_a_daemon_whose_restart_outlasts_a_short_lease_keeps_its_services(leads, is_direct):
    lease_ms = round(LEASE_S * 1000)
    timing = ({"lease_ms": 60000, "direct_lease_ms": lease_ms} if is_direct
              else {"lease_ms": lease_ms})
    with services(settings={"timing": timing}) as s:
        leader = wait_for(lambda: s.cluster.ask_any("cluster.status")["leader"])
        node = next(name for name in s.cluster.names if (name == leader) == leads)
        # The restart is announced to the nodes of this file, which a new cluster may still lack.
        peers = s.cluster.dir / node / "peers"
        wait_for(lambda: peers.exists() and len(peers.read_text().splitlines()) == 2)
        s.cluster.disk([node], "slow", lease_ms // 2)
        s.cluster.kill([node], "daemon")
        wait_for(s.expiries, 60)
        time.sleep(LEASE_S / 2)
        s.cluster.heal()
        s.assert_same_processes("a slow restart")


def test_the_same_processes_go_on_after_all_leases_have_expired():
    with services() as s:
        for trouble in SUSPENDING:
            before = len(s.expiries())
            s.suffer(trouble, 1.25)
            wait_for(lambda: len(s.expiries()) >= before + 3, describe=s.expiries)


@long
def test_machines_stand_still_while_their_services_are_suspended():
    with services() as s:
        lose_switch(s.cluster)
        wait_for(lambda: len(s.expiries()) >= 3, describe=s.expiries)
        s.suffer("all stand still", 2)


@long
@pytest.mark.parametrize("count", NODE_COUNTS)
def test_long_troubles_of_disks_and_packets_cost_no_lease(count):
    with services(count) as s:
        for trouble in UNNOTICED:
            s.suffer(trouble, 5)
            assert not s.expiries(), trouble


@long
@pytest.mark.parametrize("count", NODE_COUNTS)
@pytest.mark.parametrize("trouble", SUSPENDING)
def test_a_common_trouble_of_any_length_restarts_nothing(trouble, count):
    """Several lengths end near the moment at which a node is suspected, or declared down. The
    longest stays well below SuspendTimeout, also with the long lease of a busy machine."""
    with services(count) as s:
        for leases in (0.4, 0.7, 0.8, 0.9, 1, 1.1, 2, 4):
            s.suffer(trouble, leases)


@long
def test_troubles_restart_nothing_where_only_tcp_is_open():
    """Heavy loss is left out: TCP alone can then keep one node silent for longer than a lease."""
    with services() as s:
        block(s.cluster, s.cluster.names, "udp")
        for trouble in ("most disks hang", "all disks are slow", "some packets are lost"):
            s.suffer(trouble, 2.5)
            assert not s.expiries(), trouble
        for trouble in SUSPENDING:
            for leases in (1, 2.5, 4):
                s.suffer(trouble, leases)


@long
@pytest.mark.parametrize("network", [1, 2])
def test_troubles_restart_nothing_while_one_of_two_networks_is_lost(network):
    with services() as s:
        s.cluster.add_network()
        for trouble in ("all disks hang", "many packets are lost", *SUSPENDING):
            s.cluster.cut(s.cluster.names, network)
            s.suffer(trouble, 2.5)
            assert trouble in SUSPENDING or not s.expiries(), trouble
