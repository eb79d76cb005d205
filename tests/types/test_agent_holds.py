"""After the end of the lease, Holdfast itself ends what VirtualDomain and IPaddr2 fail to stop."""
import os
import sys

import pytest
from hosts import TOP, cluster, wait_for
from ocf_site import Resource

sys.path.insert(0, str(TOP / "tests/guests"))

from guests import Guest, give_libvirt, signal_libvirt, why_no_guests  # noqa: E402

BUDGET_S, LEASE_S = 8, 3
HEARTBEAT = "/usr/lib/ocf/resource.d/heartbeat"
pytestmark = [
    pytest.mark.skipif(not os.environ.get("HOLDFAST_TEST_LONG"), reason="long: make test-types"),
    pytest.mark.skipif(not os.path.exists(HEARTBEAT), reason="not installed: resource-agents")]
needs_guests = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())


def started_on(node, agent, *properties):
    resource = Resource(node, f"heartbeat:{agent}", f"StopTimeout={BUDGET_S}s", *properties)
    node.holdfast("group", "move", resource.group, "--to", node.name, "--wait")
    node.holdfast("group", "online", resource.group, "--wait")
    return resource


def deaf_guest(nodes):
    give_libvirt(nodes)
    guest = Guest(nodes, "deaf")
    resource = started_on(nodes[0], "VirtualDomain", f"config={guest.xml}",
                          "hypervisor=qemu:///system")
    guest.wait_until_it_counts()
    guest.press(nodes[0], "i")
    return guest, resource


def has_left(resource, other):
    shown = other.ask("group", "show", resource.group)
    return shown is not None and shown["owner"] != resource.node.name


@needs_guests
@pytest.mark.parametrize("fault", ["hangs", "is away", "hangs in an earlier stop", "has no config"])
def test_a_guest_is_gone_before_its_group_leaves_although_libvirt(fault):
    with cluster(3, lease_ms=LEASE_S * 1000) as nodes:
        n1, n2, _ = nodes
        guest, resource = deaf_guest(nodes)
        if fault == "is away":
            n1.sh("systemctl stop guests")
        elif fault == "has no config":  # As on a file system that the lease's end has unmounted.
            n1.path(guest.xml).unlink()
        else:
            signal_libvirt(n1, "STOP")
        if fault == "hangs in an earlier stop":
            n1.holdfast("resource", "offline", resource.name)
            wait_for(lambda: "stop did not end" in n1.holdfast("resource", "logs", resource.name),
                     "the stop has timed out", 30)
        assert guest.pids(n1), "a node that has its lease kills no guest"
        n1.cut()
        wait_for(lambda: not guest.pids(n1) or has_left(resource, n2), "one is over", 60)
        assert not guest.pids(n1)


@needs_guests
def test_a_guest_that_obeys_still_shuts_down_in_order():
    with cluster(1, lease_ms=LEASE_S * 1000) as nodes:
        give_libvirt(nodes)
        guest = Guest(nodes, "obedient")
        started_on(nodes[0], "VirtualDomain", f"config={guest.xml}", "TerminateBudget=30s")
        guest.wait_until_it_counts()
        nodes[0].sh("systemctl kill --kill-whom=main --signal=STOP holdfastd")
        wait_for(lambda: not guest.pids(nodes[0]), "it has ended", 30)
        assert guest.console()[-1] == "goodbye"


@needs_guests
def test_a_guest_whose_config_is_unreadable_is_not_taken_for_stopped():
    with cluster(1) as nodes:
        guest, resource = deaf_guest(nodes)
        nodes[0].sh(f"mv {guest.xml} /tmp/away")
        nodes[0].holdfast("resource", "offline", resource.name)
        wait_for(lambda: resource.state() in ("Offline", "Failed") or
                 nodes[0].holdfast("resource", "logs", resource.name).count("still runs") > 1,
                 "the stop is believed or repeated", 30)
        assert resource.state() not in ("Offline", "Failed") and guest.pids(nodes[0])
        nodes[0].sh(f"mv /tmp/away {guest.xml}")
        wait_for(lambda: resource.state() in ("Offline", "Failed"), "it has ended", 60)
        assert not guest.pids(nodes[0])


def test_an_address_is_gone_before_its_group_leaves_although_the_agent_hangs():
    with cluster(3, lease_ms=LEASE_S * 1000) as (n1, n2, _):
        n1.write("/tmp/ip", '#!/bin/sh\ntest -e /tmp/hang && sleep 1000\nexec ip "$@"\n', 0o755)
        resource = started_on(n1, "IPaddr2", "ip=10.99.0.70", "Environment=IP2UTIL=/tmp/ip")
        n1.sh("touch /tmp/hang")
        n1.cut()
        wait_for(lambda: has_left(resource, n2), "the group has left", 60)
        assert "10.99.0.70/" not in n1.sh("ip address")
        assert f"{n1.address}/" in n1.sh("ip address")
