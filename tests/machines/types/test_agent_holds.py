"""After the end of the lease, Holdfast itself ends what VirtualDomain, IPaddr2 and Filesystem fail
to stop."""
import os
import shutil
import time

import pytest
from disks import shared_disk, why_no_disks
from guests import Guest, give_libvirt, signal_libvirt, why_no_guests
from hosts import DATA, cluster, wait_for
from ocf_site import Resource

BUDGET_S, LEASE_S = 8, 5
HEARTBEAT = "/usr/lib/ocf/resource.d/heartbeat"
pytestmark = pytest.mark.skipif(not os.path.exists(HEARTBEAT),
                                reason="not installed: resource-agents")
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


@pytest.mark.safety
@needs_guests
@pytest.mark.parametrize("fault", ["hangs", *(pytest.param(f, marks=pytest.mark.long) for f in (
    "is away", "hangs in an earlier stop", "has no config"))])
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
            wait_for(lambda: "stop timed out" in n1.holdfast("resource", "logs", resource.name),
                     "the stop has timed out", 30)
        assert guest.pids(n1), "a node that has its lease kills no guest"
        n1.cut()
        wait_for(lambda: not guest.pids(n1) or has_left(resource, n2), "one is over", 60)
        assert not guest.pids(n1)


@pytest.mark.long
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


@pytest.mark.safety
@pytest.mark.long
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


@pytest.mark.safety
@pytest.mark.long
def test_an_address_is_gone_before_its_group_leaves_although_the_agent_hangs():
    with cluster(3, lease_ms=LEASE_S * 1000) as (n1, n2, _):
        n1.write("/tmp/ip", '#!/bin/sh\ntest -e /tmp/hang && sleep 1000\nexec ip "$@"\n', 0o755)
        resource = started_on(n1, "IPaddr2", "ip=10.99.0.70", "Environment=IP2UTIL=/tmp/ip")
        n1.sh("touch /tmp/hang")
        n1.cut()
        wait_for(lambda: has_left(resource, n2), "the group has left", 60)
        assert "10.99.0.70/" not in n1.sh("ip address")
        assert f"{n1.address}/" in n1.sh("ip address")


# ------------------------------------------------------------------ Filesystem

UMOUNT = '#!/bin/sh\ntest -e /tmp/fault && . /tmp/fault\nexec umount "$@"\n'
# The agent is the driver's child, and leads the process group.
FREEZE = "kill -STOP $(ps -o ppid= -p $(ps -o pgid= -p $$)); exit 1"
FAULTS = {"hangs": "sleep 1000", "fails": "exit 1", "lies": 'exec umount -l "$@"',
          "freezes its driver": FREEZE}
needs_disks = pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())


def mounted_on(node, *properties):
    node.write("/tmp/umount", UMOUNT, 0o755)
    return started_on(node, "Filesystem", "Environment=UMOUNT=/tmp/umount", "force_unmount=false",
                      *properties)


def frozen_user(node, folder):
    node.sh(f"cd {folder}; setsid sleep 4242 </dev/null >held 2>&1 &")
    wait_for(lambda: node.pids("^sleep 4242$"), "the user runs")
    node.sh(f"kill -STOP {node.pid('^sleep 4242$')}")


def lose_lease(node, frozen="holdfastd"):
    """Gives a time by which the budget is over."""
    if frozen == "holdfast-monitor":
        node.freeze_monitor()
    else:
        node.sh(f"kill -STOP $(pgrep -of '^[^ ]*{frozen}( |$)')")
    return time.monotonic() + LEASE_S + BUDGET_S


@pytest.mark.safety
@pytest.mark.long
@needs_disks
@pytest.mark.parametrize("fault, frozen", [
    *((fault, "holdfastd") for fault in FAULTS),
    ("hangs", "holdfast-monitor"), ("freezes its driver", "holdfast-monitor")])
def test_a_disk_is_released_within_the_budget_although_the_stop(fault, frozen):
    with cluster(1, lease_ms=LEASE_S * 1000) as (n1,), shared_disk([n1.machine], "sdx", 32) as disk:
        n1.sh("e2label /dev/sdx data; ln -s /srv /link")
        mounted_on(n1, "device=-L data", "directory=/link/new/", "fstype=ext4")
        n1.sh("mkdir /copy; mount --bind /srv/new /copy; echo kept >/copy/file")
        frozen_user(n1, "/srv/new")
        n1.write("/tmp/fault", FAULTS[fault].replace("exec", 'test "$1" = /copy || exec'))
        due = lose_lease(n1, frozen)
        wait_for(lambda: not disk.is_claimed_by(n1.machine), "the disk is free",
                 due - time.monotonic())
        # Holdfast may still be killing the users of any mount of this disk.
        read = "findmnt /copy || mount /dev/sdx /copy; grep -x kept /copy/file"
        wait_for(lambda: n1.succeeds(read), "the file is kept")


@pytest.mark.safety
@needs_disks
def test_a_disk_is_released_before_its_group_leaves_and_never_while_the_lease_lasts():
    with cluster(3, lease_ms=LEASE_S * 1000) as (n1, n2, _), \
            shared_disk([n1.machine], "sdx", 32) as disk:
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/srv/x", "fstype=ext4")
        frozen_user(n1, "/srv/x")
        n1.holdfast("resource", "offline", resource.name)
        wait_for(lambda: "successful stop action" in str(n1.ask("resource", "show", resource.name)),
                 "the stop has failed and is repeated", 60)
        n1.sh("touch /srv/x/still")
        n1.cut()
        wait_for(lambda: has_left(resource, n2) or not disk.is_claimed_by(n1.machine),
                 "one is over", 60)
        assert not disk.is_claimed_by(n1.machine)


@needs_disks
@pytest.mark.parametrize("before, properties", [
    ("mkdir /own/part", ["device=/own/part", "fstype=none", "options=bind"]),
    ("true", ["device=/dev/sdx", "fstype=ext4"]),
    ("umount /own; mount /dev/sdx /srv/x; mount --bind /srv/x /own; "
     "echo /dev/sdx /own ext4 defaults >>/etc/fstab", ["device=/dev/sdx", "fstype=ext4"]),
], ids=["bind", "mounted earlier", "in fstab"])
@pytest.mark.long
def test_a_disk_of_the_machine_loses_only_the_agents_mount(before, properties):
    with cluster(1, lease_ms=LEASE_S * 1000) as (n1,), shared_disk([n1.machine], "sdx", 32):
        n1.sh(f"mkdir -p /own /srv/x; mount /dev/sdx /own; {before}")
        mounted_on(n1, "directory=/srv/x", *properties)
        frozen_user(n1, "/srv/x")
        n1.write("/tmp/fault", FAULTS["hangs"])
        due = lose_lease(n1)
        wait_for(lambda: not n1.succeeds("findmnt /srv/x"), "it is gone", due - time.monotonic())
        n1.sh("findmnt /own && touch /own/still")


@pytest.mark.long
@needs_disks
def test_a_folder_that_the_machine_needs_is_left_to_the_agent():
    with cluster(1, lease_ms=LEASE_S * 1000) as (n1,), shared_disk([n1.machine], "sdx", 32):
        n1.sh("mkdir -p /boot")
        mounted_on(n1, "device=/dev/sdx", "directory=/boot", "fstype=ext4")
        n1.write("/tmp/fault", "echo >>/tmp/tries; sleep 1000")
        lose_lease(n1)
        wait_for(lambda: n1.succeeds("test $(wc -l </tmp/tries) -gt 1"), "a second stop runs", 30)
        n1.sh("findmnt /boot && touch /boot/still")


@pytest.mark.long
@needs_disks
def test_the_log_tells_whether_a_forced_ending_has_succeeded():
    with cluster(1, lease_ms=LEASE_S * 1000) as (n1,), shared_disk([n1.machine], "sdx", 32):
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/srv/x", "fstype=ext4",
                              "TerminateBudget=5min")
        log = n1.path(f"{DATA}/resources/{resource.name}.log")
        n1.write("/tmp/fault", 'exec umount -l "$@"')
        # This process is not one of the machine's, so the node cannot find it.
        with open(n1.path("/srv/x/file"), "w"):
            lose_lease(n1)
            wait_for(lambda: "is not released yet: the kernel uses the file system"
                     in log.read_text(),
                     "it says what it waits for", 30)
            assert "unmounting it by force" in log.read_text()
            assert "was unmounted" not in log.read_text()
        wait_for(lambda: "/srv/x was unmounted by force" in log.read_text(), "it says so", 30)


def private_copy(node):
    node.sh("setsid unshare --mount --propagation private sleep 4343 </dev/null >/dev/null 2>&1 &")
    wait_for(lambda: node.pids("^sleep 4343$"), "the namespace is made")


def says_that_it_is_not_released(resource):
    wait_for(lambda: resource.state() in ("Offline", "Failed") or
             resource.node.holdfast("resource", "logs", resource.name).count("not released") > 1,
             "the stop is believed or repeated", 30)
    return resource.state() not in ("Offline", "Failed")


@pytest.mark.long
@needs_disks
def test_an_offline_unmounts_an_idle_copy_in_another_namespace():
    with cluster(1) as (n1,), shared_disk([n1.machine], "sdx", 32) as disk:
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/srv/x", "fstype=ext4")
        private_copy(n1)
        resource.offline()
        assert not disk.is_claimed_by(n1.machine) and n1.pids("^sleep 4343$")


@pytest.mark.long
@needs_disks
@pytest.mark.skipif(not shutil.which("xfs_io"), reason="not installed: xfsprogs")
def test_an_xfs_that_has_shut_down_behind_a_link_is_not_left_mounted():
    with cluster(1) as (n1,), shared_disk([n1.machine], "sdx", 320, "mkfs.xfs -q") as disk:
        n1.sh("ln -s /srv /link")
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/link/x", "fstype=xfs")
        n1.sh("xfs_io -x -c shutdown /srv/x")
        resource.failure()
        assert not disk.is_claimed_by(n1.machine)


@pytest.mark.safety
@pytest.mark.long
@needs_disks
@pytest.mark.parametrize("then", ["its user ends", "the lease ends"])
def test_a_detached_mount_keeps_its_group_until(then):
    with cluster(1, lease_ms=LEASE_S * 1000) as (n1,), shared_disk([n1.machine], "sdx", 32) as disk:
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/srv/x", "fstype=ext4")
        frozen_user(n1, "/srv/x")
        n1.sh("umount -l /srv/x")
        n1.holdfast("resource", "offline", resource.name)
        assert says_that_it_is_not_released(resource)
        (user,) = n1.pids("^sleep 4242$")
        assert f"process {user} uses it" in n1.holdfast("resource", "logs", resource.name)
        if then == "the lease ends":
            due = lose_lease(n1)
            wait_for(lambda: not disk.is_claimed_by(n1.machine), "the disk is free",
                     due - time.monotonic())
        else:
            n1.sh(f"kill -KILL {user}")
            wait_for(lambda: resource.state() in ("Offline", "Failed"), "it has ended", 30)


@pytest.mark.long
@needs_disks
def test_an_offline_leaves_a_disk_alone_that_was_mounted_elsewhere_first():
    with cluster(1) as (n1,), shared_disk([n1.machine], "sdx", 32):
        n1.sh("mkdir /own; mount /dev/sdx /own")
        resource = mounted_on(n1, "device=/dev/sdx", "directory=/srv/x", "fstype=ext4")
        n1.sh("umount /srv/x")
        resource.offline()
        n1.sh("findmnt /own")
