"""Virtual Machine, with real guests that count (tests/machines/guests/)."""
import contextlib
import fcntl
import json
import os
import re
import shutil
import socketserver
import struct
import threading
import time

import msgpack
import pytest
from disks import shared_disk, why_no_disks
from guests import (GUEST_UID, LIBVIRT, SHARED, Guest, give_libvirt, give_swtpm, signal_libvirt,
                    start_libvirt, why_no_guests)
from hosts import DATA, cluster, wait_for
from paths import TOP
from vms import (Vm, is_refused_for_a_lock, libvirt_hangs, libvirt_waits, runs_on_with_its_memory,
                 vm_maker, wait_for_lock)

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
long = pytest.mark.long


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        yield hosts


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


@pytest.fixture
def vm(new_vm):
    return new_vm()


# ------------------------------------------------------------------ going offline

def test_the_example_of_its_page_runs(nodes):
    guest = Guest(nodes, "mail")
    nodes[0].sh(f"cp {guest.xml} /shared/mail.xml")
    example = re.search(r"\n\n((    .*\n)+)", (TOP / "docs/types/vm.md").read_text())[1]
    for command in example.splitlines():
        nodes[0].sh(command)
        if " online " in command:
            guest.wait_until_it_counts()
    assert guest.boots() == 1 and guest.console()[-1] == "goodbye"


@pytest.mark.safety
def test_a_saved_guest_goes_on_elsewhere_but_never_from_an_old_state(nodes, vm):
    vm.online()
    vm.offline("save")
    saved = vm.file("*.saved")
    old = saved.read_bytes()
    vm.move(nodes[1])
    vm.online()
    assert vm.places() == ["n2"] and vm.boots() == 1 and vm.states() == []
    wait_for(lambda: "resumed" in vm.n1.holdfast("resource", "logs", vm.name), "its log tells")
    wait_for(lambda: "clock has stood still" in vm.n1.holdfast("resource", "logs", vm.name),
             "the driver has tried to set its clock", 60)
    vm.offline("turn-off")
    saved.write_bytes(old)  # As a former owner would that was frozen just before its rename.
    vm.file("*.ran").with_suffix(".saving").write_bytes(old)  # Whole, but never committed.
    assert "saving the guest was interrupted" in vm.loses_its_memory()
    assert vm.boots() == 2 and vm.states() == []


def test_a_guest_keeps_the_uuid_and_mac_addresses_that_libvirt_has_invented(nodes, new_vm):
    def identity(node):
        return re.findall(r"(?:<uuid>|<mac address=')([-:\w]+)",
                          vm.virsh(f"dumpxml {vm.name}", node))

    card = "<interface type='user'>{}<model type='virtio'/><rom enabled='no'/></interface>"
    mac = "<mac address='02:00:00:00:00:07'/>"
    vm = new_vm(changes={"<uuid>@UUID@</uuid>": "",
                         "<panic": card.format("") * 2 + card.format(mac) + "<panic"})
    vm.online()
    first = identity(nodes[0])
    vm.move(nodes[1], "turn-off")
    assert identity(nodes[1]) == first and len(set(first)) == 4
    vm.edit(mac, "")
    vm.move(nodes[0], "turn-off")
    *kept, new = identity(nodes[0])
    assert kept == first[:3] and new not in first


def test_a_control_sets_the_action_of_the_next_offline_only(new_vm):
    def set_next(action):
        return vm.n1.control(vm.name, 0x01600014, action.to_bytes(4, "little"))

    vm = new_vm()
    vm.online()
    assert set_next(4) == 87 and vm.n1.control(vm.name, 0x01600004) == 1
    assert set_next(0) == b""
    vm.crash_driver()
    vm.offline()
    assert vm.states() == []
    vm.online()
    vm.n1.holdfast("resource", "set", vm.name, "StatePath=")
    assert set_next(0) == b""
    assert "without StatePath" in vm.refuses("offline", instruction="save")
    vm.set(f"StatePath={vm.state_path}")
    vm.offline()
    assert vm.file("*.saved")


def test_a_state_from_before_a_restore_is_resumed_once_it_is_renamed(vm):
    vm.online()
    vm.offline("save")
    saved = vm.file("*.saved")
    later = saved.rename(saved.with_name("guest.999999.saved"))
    assert "before a restore" in vm.call("online", "--wait").stderr
    for other in set(later.parent.glob("guest.*.*")) - {later}:
        other.unlink()
    later.rename(later.with_name("guest.1.saved"))
    vm.online()
    assert vm.boots() == 1


def test_a_guest_that_cannot_be_stopped_as_asked_runs_on(nodes, new_vm):
    vm = new_vm("StopTimeout=300")
    vm.n1.sh(f"mkdir {vm.directory()}; mount -t tmpfs -o size=64k tmpfs {vm.state_path}")
    vm.n1.sh("nsenter -m -t $(systemctl show -P MainPID guests) sh -ec "
             f"'mount -n -t tmpfs -o size=64k tmpfs {vm.state_path}; mkdir {vm.directory()}'")
    vm.online()
    assert "KiB free; the guest keeps running: free disk space" in vm.refuses("offline")
    vm.wait_until_it_counts()
    assert "applies only to a move" in vm.refuses("offline", instruction="live-migrate")
    vm.set("MigrationUri=qemu+unix:///system?socket=/tmp/nobody")
    said = vm.refuses("move", "--to=n2", instruction="live-migrate")
    assert "cannot migrate the guest to n2" in said
    vm.press(vm.n1, "i")
    wait_for(lambda: "ignoring" in vm.console(), "it ignores the power button")
    said = vm.refuses("offline", instruction="shut-down")
    assert "has not shut down within 300 ms, its StopTimeout" in said
    assert vm.states() == []
    vm.set("StatePath=")
    assert "without StatePath" in vm.refuses("offline", instruction="save")
    vm.wait_until_it_counts()
    assert vm.boots() == 1 and vm.places() == ["n1"]
    vm.refuses("offline")
    assert "the guest was turned off" in vm.n1.holdfast("events") and vm.places() == []


@long
def test_a_state_outlives_a_driver_a_missing_folder_and_a_restore_that_fails(vm):
    vm.online()
    with libvirt_waits(vm.n1, "stopped") as arrives:
        vm.call("offline")
        arrives()
        vm.crash_driver()
    vm.wait("Offline")
    vm.n1.sh(f"mv {vm.state_path} {vm.state_path}.away")
    assert "cannot read StatePath" in vm.refuses("online")
    vm.offline()
    vm.n1.sh(f"mv {vm.state_path}.away {vm.state_path}")
    whole = vm.file("*.saved").read_bytes()
    vm.file("*.saved").write_bytes(whole[:len(whole) // 2])
    assert "its state is kept" in vm.refuses("online")
    vm.offline()
    vm.file("*.saved").write_bytes(whole)
    vm.online()
    assert vm.boots() == 1


@pytest.mark.safety
def test_it_migrates_live_even_if_its_driver_crashes_meanwhile(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.online()
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        vm.crash_driver()
    wait_for(lambda: vm.n1.ask("group", "show", vm.group)["owner"] == "n2", "it has moved", 60)
    vm.wait("Online")
    vm.wait_until_it_counts()
    assert vm.places() == ["n2"] and vm.boots() == 1 and vm.states() == []


def test_a_guest_whose_migration_by_its_property_fails_is_saved_and_moves(nodes, new_vm):
    vm = new_vm("LiveMigration=on", "MigrationUri=qemu+unix:///system?socket=/tmp/nobody")
    vm.online()
    vm.move(nodes[1])
    vm.wait_until_it_counts()
    assert vm.places() == ["n2"] and vm.boots() == 1
    assert "its live migration to n2 has failed" in vm.n1.sh(f"cat {DATA}/monitor.log")


@pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())
def test_a_guest_on_a_guarded_disk_moves_only_by_a_save(nodes, new_vm):
    with shared_disk([node.machine for node in nodes], megabytes=1, mkfs=None) as disk:
        vm = new_vm(disk="", changes={"<serial": f"""<disk type='block'><driver type='raw'/>
            <source dev='{disk.path}'/><target dev='hda'/></disk><serial"""})
        vm.n1.sh(f"""holdfast resource create {vm.group}/lun --type disk Device={disk.path}
                     holdfast resource depend {vm.name} --on lun""")
        vm.online()
        done = vm.call("move", "--to=n2", "--wait", instruction="live-migrate")
        assert "only one node at a time" in " ".join(done.stderr.split())
        vm.move(nodes[1], instruction="save")
        runs_on_with_its_memory(vm, nodes[1])
        vm.offline("turn-off")


@long
def test_a_node_that_stops_saves_the_guest_that_it_cannot_migrate():
    with cluster(3) as hosts:
        give_libvirt(hosts)
        vm = Vm(hosts, "LiveMigration=on", "MigrationUri=qemu+unix:///system?socket=/tmp/nobody")
        vm.online()
        hosts[0].sh("systemctl stop holdfastd")
        hosts[1].wait("resource", vm.name, "Online")
        vm.wait_until_it_counts()
        assert vm.places() in (["n2"], ["n3"]) and vm.boots() == 1


@long
def test_a_defined_guest_migrates_there_and_back_by_its_property(nodes, new_vm):
    vm = new_vm(disk="hidden")
    for node in nodes:
        vm.virsh(f"define {vm.xml}", node)
    vm.set(f"Domain={vm.name}", "LiveMigration=1", "OfflineAction=turn-off")
    vm.online()
    for node in reversed(nodes):
        vm.move(node)
        vm.wait_until_it_counts()
        assert vm.places() == [node.name] and vm.boots() == 1


# ------------------------------------------------------------------ its memory

@long
def test_a_cancel_aborts_a_migration_whose_target_hangs(nodes, new_vm):
    vm = new_vm("LiveMigration=on", "OfflineAction=turn-off", disk="hidden")
    vm.online()
    pids = vm.pids(vm.n1)
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2")
        arrives()
        vm.n1.sh(f"kill -STOP {vm.drivers()[0]}")  # Its successor must hear of the cancel, too.
        vm.n1.holdfast("group", "cancel", vm.group)
        vm.crash_driver()
        runs_on_with_its_memory(vm, vm.n1)
    wait_for(lambda: "None" in vm.virsh(f"domjobinfo {vm.name}"), "libvirt has given up", 60)
    assert vm.pids(vm.n1) == pids
    vm.move(nodes[1])
    runs_on_with_its_memory(vm, nodes[1])


@pytest.fixture
def small_buffers(nodes):
    """A guest that fits into the sockets' buffers is sent whole, and then an abort is too late."""
    def swap(node, name, sizes):
        file = f"/proc/sys/net/ipv4/{name}"
        return node.sh(f"unshare --mount-proc sh -ec 'cat {file}; echo {sizes} >{file}'").strip()

    before = [(node, name, swap(node, name, "4096 16384 16384"))
              for node, name in zip(nodes, ("tcp_wmem", "tcp_rmem"), strict=True)]
    yield
    for setting in before:
        swap(*setting)


@pytest.mark.usefixtures("small_buffers")
def test_a_cancel_aborts_a_migration_whose_data_is_not_taken(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.online()
    with libvirt_waits(nodes[1], "started") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        (target,) = vm.pids(nodes[1])
        nodes[1].sh(f"kill -STOP {target}")
    try:
        wait_for(lambda: "Data processed" in vm.virsh(f"domjobinfo {vm.name}"), "data is sent", 60)
        vm.n1.holdfast("group", "cancel", vm.group)
        vm.wait("Online")
        vm.wait_until_it_counts()
    finally:
        nodes[1].succeeds(f"kill -CONT {target}")
    wait_for(lambda: not vm.pids(nodes[1]), "libvirt has removed the copy", 60)
    runs_on_with_its_memory(vm, vm.n1)


@long
def test_a_migration_that_hangs_is_aborted_when_its_move_is_undone(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.n1.write("/shared/refuses", """#!/bin/sh
        case $1 in
        online) touch /tmp/up ;;
        offline) until [ -e /tmp/refuse ]; do sleep 0.05; done; exit 75 ;;
        terminate) rm -f /tmp/up ;;
        *) [ -e /tmp/up ] ;;
        esac""")
    vm.n1.sh("chmod +x /shared/refuses")
    vm.n1.holdfast("resource", "create", f"{vm.group}/refuses", "--type", "script",
                   "ScriptFilepath=/shared/refuses", "StopTimeout=600000")
    vm.online()
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        vm.n1.sh("touch /tmp/refuse")
        runs_on_with_its_memory(vm, vm.n1)
    assert "the live migration to n2 was aborted" in vm.n1.holdfast("events")
    vm.n1.holdfast("resource", "offline", "refuses", "--force", "--wait")
    wait_for(lambda: "None" in vm.virsh(f"domjobinfo {vm.name}"), "libvirt has given up", 60)


@long
def test_a_guest_comes_back_from_a_migration_that_is_cancelled_or_redirected(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.online()
    for words in (("group", "cancel", vm.group), ("node", "pause", "n2")):
        with libvirt_waits(nodes[1], "prepare") as arrives:
            vm.call("move", "--to=n2", instruction="live-migrate")
            arrives()
            (driver,) = vm.drivers()
            vm.n1.sh(f"kill -STOP {driver}")
        wait_for(lambda: vm.places() == ["n2"], "libvirt has migrated the guest", 60)
        vm.n1.holdfast(*words)
        vm.n1.sh(f"kill -CONT {driver} || true")  # The monitor replaces a driver that is silent.
        try:
            runs_on_with_its_memory(vm, vm.n1)
        finally:
            vm.n1.machine.try_run("holdfast", "node", "resume", "n2")


@long
def test_a_guest_comes_back_when_another_one_of_its_group_cannot_migrate(nodes, new_vm):
    vm = new_vm(disk="hidden")
    other = Guest(nodes, f"{vm.name}b")
    vm.n1.holdfast("resource", "create", f"{vm.group}/{other.name}", "--type", "vm",
                   *other.properties[:2], "MigrationUri=qemu+unix:///system?socket=/tmp/nobody")
    vm.n1.holdfast("resource", "depend", vm.name, "--on", other.name)
    vm.online()
    assert "cannot migrate" in vm.refuses("move", "--to=n2", instruction="live-migrate")
    runs_on_with_its_memory(vm, vm.n1)
    assert other.boots() == 1


@long
def test_a_stop_that_interrupts_a_resumption_saves_the_guest_again(vm):
    vm.online()
    vm.offline("save")
    ran = vm.file("*.ran")
    with libvirt_waits(vm.n1, "started") as arrives:
        vm.call("online")
        arrives()
        ran.unlink()
        os.mkfifo(ran)  # The driver hangs when it opens this file to use up the state.
    wait_for(lambda: "resuming" in vm.states(), "the guest is restored")
    vm.n1.sh(f"kill -STOP {vm.drivers()[0]}")
    ran.unlink()
    vm.file("*.saved").unlink()  # As if the driver had come that far.
    vm.n1.holdfast("group", "cancel", vm.group)
    vm.wait("Offline")
    vm.online()
    assert vm.boots() == 1 and vm.states() == []


@long
def test_a_guest_keeps_its_memory_when_state_path_is_changed(nodes, vm):
    other = f"{vm.state_path}.other"
    vm.n1.sh(f"mkdir {other}")
    vm.online()
    with libvirt_waits(vm.n1, "stopped") as arrives:
        vm.call("move", "--to=n2")
        arrives()
        vm.set(f"StatePath={other}")
    runs_on_with_its_memory(vm, nodes[1])
    vm.offline()
    vm.set(f"StatePath={vm.state_path}")
    vm.n1.sh(f"mv {other} {other}.away")
    assert f"does not see the guest's directory {other}/" in vm.refuses("online")
    vm.offline()
    vm.n1.sh(f"mv {other}.away {other}")
    vm.online()
    assert vm.boots() == 1 and not list(vm.n1.path(other).rglob("*.saved"))


@pytest.mark.safety
@long
def test_a_state_that_a_start_did_not_see_is_reported_and_never_resumed(vm):
    vm.online()
    vm.offline()
    vm.n1.sh(f"mv {vm.state_path} {vm.state_path}.away; mkdir {vm.state_path}")
    assert f"does not see the guest's directory {vm.directory()}" in vm.refuses("online")
    vm.offline()
    vm.n1.sh(f"mkdir {vm.directory()}")
    assert "has no files from the guest's last run" in vm.loses_its_memory()
    vm.offline("turn-off")
    vm.n1.sh(f"rm -r {vm.state_path}; mv {vm.state_path}.away {vm.state_path}")
    assert "has no files from the guest's last run" in vm.loses_its_memory()
    assert vm.states() == []


@long
def test_a_state_in_a_former_state_path_that_is_read_only_is_kept(nodes, vm):
    vm.online()
    vm.offline()
    vm.n1.sh(f"mkdir {vm.state_path}.other")
    vm.set(f"StatePath={vm.state_path}.other")
    vm.move(nodes[1])
    for node in nodes:
        node.sh(f"mount --bind -o ro {vm.state_path} {vm.state_path}")
    assert "make it writable" in vm.refuses("online")
    vm.offline()
    for node in nodes:
        node.sh(f"umount {vm.state_path}")
    vm.online()
    assert vm.boots() == 1


@long
def test_another_domain_neither_resumes_a_saved_state_nor_leaves_it_behind(nodes, vm):
    other = Guest(nodes, f"{vm.name}b")
    vm.online()
    vm.offline()
    vm.set(f"Domain={other.xml}")
    assert f"was saved with the name {vm.name}," in vm.refuses("online")
    assert vm.states() == ["saved"]
    vm.must("online", instruction="discard-state")
    vm.must("offline", instruction="turn-off")
    vm.set(f"Domain={vm.xml}")
    vm.online()
    assert vm.boots() == 2


@long
def test_an_unavoidable_stop_takes_the_gentlest_way_that_works():
    unsavable = {"</devices>": "<shmem name='x'><model type='ivshmem-plain'/>"
                               "<size unit='M'>1</size></shmem></devices>"}
    with cluster(1) as hosts:
        give_libvirt(hosts)
        saved = Vm(hosts, "OfflineAction=shut-down", "StopTimeout=300")
        shut_down = Vm(hosts, changes=unsavable)
        turned_off = Vm(hosts, "StopTimeout=300", changes=unsavable)
        for vm in (saved, shut_down, turned_off):
            vm.online()
        for vm in (saved, turned_off):
            vm.press(vm.n1, "i")
            wait_for(lambda vm=vm: "ignoring" in vm.console(), "it ignores the power button")
        hosts[0].sh("systemctl restart holdfastd")
        for vm in (shut_down, turned_off):
            wait_for(vm.losses, "the loss is reported", 120)
        runs_on_with_its_memory(saved, hosts[0])
        assert "goodbye" in shut_down.console() and "shut down instead" in shut_down.losses()[0]
        assert "turned off instead" in turned_off.losses()[0]


@long
def test_the_stop_after_the_lease_follows_properties_that_were_set_while_the_guest_ran():
    with cluster(3, lease_ms=5000) as hosts:
        give_libvirt(hosts)
        vm = Vm(hosts, "OfflineAction=turn-off", "TerminateBudget=120000")
        vm.online()
        vm.set("OfflineAction=save")
        vm.wait_until_it_counts()
        hosts[0].cut()
        wait_for(lambda: vm.states() == ["saved"], "it is saved", 120)


# ------------------------------------------------------------------ what is found

@pytest.mark.safety
def test_a_running_guest_is_taken_over_and_needs_no_libvirtd_to_live_or_to_end(vm):
    vm.virsh(f"'define {vm.xml}; autostart {vm.name}; start {vm.name}'")
    vm.set(f"Domain={vm.uuid}", "LooksAlivePollInterval=100")
    pids = vm.pids(vm.n1)
    vm.online()
    assert vm.name not in vm.virsh("list --autostart")
    with libvirt_hangs(vm.n1):
        vm.crash_driver()
        vm.wait_until_it_counts()
    signal_libvirt(vm.n1, "KILL")
    wait_for(lambda: not vm.n1.succeeds("systemctl is-active guests"), "libvirtd has ended")
    start_libvirt(vm.n1)
    assert vm.pids(vm.n1) == pids and vm.n1.ask("resource", "show", vm.name)["state"] == "Online"
    assert vm.boots() == 1
    with libvirt_hangs(vm.n1):
        vm.n1.holdfast("resource", "fail", vm.name)
        vm.wait("Failed")
        assert vm.places() == []


@pytest.mark.safety
@long
def test_maintenance_takes_over_a_restarted_guest_and_never_doubles_a_migrated_one(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.online()
    vm.n1.holdfast("resource", "maintenance", vm.name, "on")
    wait_for(lambda: f"{vm.name}: health checks suspended" in vm.n1.sh(f"cat {DATA}/monitor.log"),
             "the monitor knows of the maintenance")
    vm.virsh(f"destroy {vm.name}")
    wait_for(vm.notice, "the failure is shown", 60)
    vm.virsh(f"create {vm.xml}")
    wait_for(lambda: not vm.notice(), "the guest is taken over", 60)
    vm.virsh(f"migrate --live --p2p {vm.name} qemu+tcp://{nodes[1].address}/system "
             f"tcp://{nodes[1].address}")
    vm.wait_for_notice("migrated through libvirt")
    vm.n1.holdfast("resource", "maintenance", vm.name, "off")
    vm.wait("Offline")
    assert vm.places() == ["n2"]
    vm.virsh(f"destroy {vm.name}", nodes[1])


@pytest.mark.parametrize("verb", ["offline", "fail"])
def test_a_guest_started_in_maintenance_does_not_outlive_its_resource(vm, verb):
    vm.online()
    vm.n1.holdfast("resource", "maintenance", vm.name, "on")
    wait_for(lambda: f"{vm.name}: health checks suspended" in vm.n1.sh(f"cat {DATA}/monitor.log"),
             "the monitor knows of the maintenance")
    vm.virsh(f"destroy {vm.name}")
    vm.wait_for_notice("failed in maintenance")
    vm.virsh(f"create {vm.xml}" + (" --paused" if verb == "fail" else ""))
    vm.n1.holdfast("resource", verb, vm.name)
    wait_for(lambda: vm.n1.ask("resource", "show", vm.name)["state"] in ("Offline", "Failed"),
             "it has stopped", 60)
    assert vm.places() == [], vm.said()
    assert verb == "fail" or "saved" in vm.said()


@pytest.mark.safety
def test_a_second_resource_leaves_the_guest_to_the_first(vm, new_vm):
    vm.online()
    twin = new_vm(f"Domain={vm.uuid}", *vm.properties[1:])
    assert "another resource" in twin.refuses("online")
    assert vm.n1.ask("resource", "show", twin.name)["cause"] == "cannot-online-anywhere"
    twin.must("offline")
    vm.wait_until_it_counts()
    assert vm.boots() == 1


def test_its_state_is_resumed_after_a_move_into_an_older_group(new_vm):
    older, vm = new_vm(), new_vm()
    vm.online()
    vm.n1.holdfast("resource", "move", vm.name, "--to", older.group)
    vm.n1.holdfast("resource", "offline", vm.name, "--wait")
    vm.n1.holdfast("resource", "online", vm.name, "--wait")
    vm.wait_until_it_counts()
    assert vm.boots() == 1


@pytest.mark.safety
def test_a_paused_copy_without_the_ticket_is_not_resumed(vm):
    vm.virsh(f"create {vm.xml}")
    vm.wait_until_it_counts()
    vm.virsh(f"suspend {vm.name}")
    vm.n1.write(f"{vm.state_path}/{vm.name}.1.moved-7", "")  # Of another copy, by 0.1.0.
    assert "live migration" in vm.loses_its_memory()


@long
def test_a_state_that_libvirt_saved_before_the_first_start_is_dropped_only_on_request(vm):
    vm.virsh(f"'define {vm.xml}; start {vm.name}'")
    vm.wait_until_it_counts()
    vm.virsh(f"managedsave {vm.name}")
    vm.set(f"Domain={vm.name}")
    assert "managed save image" in vm.refuses("online")
    vm.must("online", instruction="discard-state")
    vm.wait_until_it_counts()
    assert vm.boots() == 2


@long
def test_the_loss_of_a_guest_that_is_found_paused_is_reported(vm):
    vm.virsh(f"create --paused {vm.xml}")
    assert "found paused" in vm.loses_its_memory()


@pytest.mark.parametrize("wrong, said", [
    ("Domain=nonesuch", "has no domain nonesuch"), ("Domain=/etc/hostname", "line 1"),
    ("Domain=/nonesuch.xml", "cannot read /nonesuch.xml")])
def test_a_wrong_property_is_named(new_vm, wrong, said):
    assert said in new_vm(wrong).refuses("online")


# ------------------------------------------------------------------ never on two nodes

@pytest.mark.safety
def test_a_guest_that_is_not_held_does_not_run_and_is_not_forgotten(vm):
    with libvirt_waits(vm.n1, "started") as arrives:
        vm.call("online")
        arrives()
        vm.n1.sh(f"kill -STOP {vm.drivers()[0]}")
    wait_for(lambda: "starting" not in vm.virsh(f"domstate --reason {vm.name}"), "it is started")
    assert vm.virsh(f"domstate {vm.name}") == "paused"
    vm.n1.holdfast("resource", "fail", vm.name)
    vm.wait("Failed")
    assert vm.places() == [] and vm.console() == []


@pytest.mark.safety
@long
def test_a_start_that_libvirtd_finishes_after_the_driver_is_killed_is_undone(vm):
    with libvirt_waits(vm.n1, "prepare") as arrives:
        vm.call("online")
        arrives()
        vm.n1.holdfast("resource", "fail", vm.name)
        wait_for(lambda: not vm.drivers(), "its driver is killed")
    vm.wait("Failed")
    assert vm.name not in vm.virsh("list") and vm.places() == [] and vm.console() == []


@pytest.mark.safety
def test_a_node_that_is_cut_off_ends_its_guest_before_another_starts_it():
    with cluster(3, lease_ms=5000) as hosts:
        give_libvirt(hosts)
        vm = Vm(hosts)
        vm.online()
        with libvirt_hangs(hosts[0]):
            hosts[0].cut()
            wait_for(lambda: vm.pids(hosts[1]) or vm.pids(hosts[2]), "it starts elsewhere", 60)
            assert not vm.pids(hosts[0])
        vm.wait_until_it_counts()
        assert vm.boots() == 2


@long
def test_a_reboot_saves_the_guest_before_libvirtd_is_stopped():
    with cluster(1, enabled=False) as (n1,):
        give_libvirt([n1])
        n1.sh("ln -s guests.service /etc/systemd/system/libvirtd.service; systemctl daemon-reload")
        vm = Vm([n1])
        n1.holdfast("resource", "create", f"{vm.group}/user", "--type", "dummy", "OfflineDelay=500")
        n1.holdfast("resource", "depend", "user", "--on", vm.name)
        vm.online()
        n1.machine.reboot()
        assert vm.states() == ["saved"]


@long
def test_a_save_while_libvirtd_hangs_leaves_the_guest_running(vm):
    vm.online()
    with libvirt_hangs(vm.n1):
        assert "the guest keeps running" in vm.refuses("offline")
    vm.wait_until_it_counts()
    vm.offline()
    vm.online()
    assert vm.boots() == 1


# ------------------------------------------------------------------ how it ends by itself

@pytest.mark.parametrize("how, state, said", [
    ("o", "Offline", "has shut itself down"),
    ("p", "Failed", "has panicked"),
    pytest.param("kill -KILL", "Failed", "was killed", marks=long),
    pytest.param("kill -ABRT", "Failed", "has crashed", marks=long),
    pytest.param("kill -TERM", "Failed", "signal from the host", marks=long),
    pytest.param("destroy", "Failed", "destroyed through libvirt", marks=long)])
def test_its_endings_are_told_apart(vm, how, state, said):
    vm.online()
    if how == "destroy":
        vm.virsh(f"destroy {vm.name}")
    elif how.startswith("kill"):
        vm.n1.sh(f"{how} {vm.pids(vm.n1)[0]}")
    else:
        vm.press(vm.n1, how)
    assert said in vm.wait(state)


@long
@pytest.mark.parametrize("letter, said", [("o", "ShutdownAction is fail"), ("p", "has panicked")])
def test_a_shutdown_can_be_a_failure_and_so_is_a_panic_that_libvirt_keeps(new_vm, letter, said):
    vm = new_vm("ShutdownAction=fail", changes={"<on_crash>destroy": "<on_crash>preserve"})
    vm.online()
    vm.press(vm.n1, letter)
    assert said in vm.wait("Failed") and vm.places() == []


class Agent(socketserver.StreamRequestHandler):
    """Answers as a guest agent does, or not at all."""

    def handle(self):
        for line in self.rfile:
            asked = json.loads(line.lstrip(b"\xff"))
            answer = {"return": asked.get("arguments", {}).get("id", {})}
            if asked["execute"] == "guest-get-time":
                answer = {"return": 0}
            self.server.asked.append(asked["execute"])
            if self.server.answers and asked["execute"] != "guest-shutdown":
                self.wfile.write(json.dumps(answer).encode() + b"\n")


# libvirt talks to an agent only once the guest has opened its port. A console is always open.
CHANNEL = f"""<channel type='unix'><source mode='connect' path='{SHARED}/agent'/>
    <target type='virtio' name='org.qemu.guest_agent.0'/><alias name='ua-agent'/></channel>
  </devices>
  <override xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><device alias='ua-agent'><frontend>
    <property name='driver' type='string' value='virtconsole'/></frontend></device></override>"""


@pytest.fixture
def agent(nodes):
    path = nodes[0].path(f"{SHARED}/agent")
    with socketserver.ThreadingUnixStreamServer(str(path), Agent) as server:
        path.chmod(0o666)
        server.answers, server.asked, server.daemon_threads = True, [], True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()
    path.unlink()


@long
def test_a_silent_guest_agent_is_an_embedded_failure(new_vm, agent):
    vm = new_vm("CheckHeartbeat=1", "HeartbeatTimeout=1000", changes={"</devices>": CHANNEL})

    def is_failed():
        return "embedded-failure" in json.dumps(vm.n1.ask("resource", "show", vm.name))
    vm.online()
    wait_for(lambda: agent.asked.count("guest-ping") > 3, "the agent is asked")
    assert not is_failed()
    agent.answers = False
    wait_for(is_failed, "the silence is told")
    agent.answers = True
    wait_for(lambda: not is_failed(), "the guest is well again")


# ------------------------------------------------------------------ standing still

def test_a_resumed_guest_is_told_the_time_and_its_agent_cannot_hold_up_a_stop(new_vm, agent):
    vm = new_vm("StopTimeout=300", changes={"</devices>": CHANNEL})
    vm.online()
    vm.virsh(f"suspend {vm.name}")  # After a restore, libvirt would not talk to this agent.
    agent.asked.clear()
    vm.virsh(f"resume {vm.name}")
    wait_for(lambda: "guest-set-time" in agent.asked, "its clock is set", 60)
    assert "has not shut down within 300 ms" in vm.refuses("offline", instruction="shut-down")


def test_a_paused_or_sleeping_guest_is_shown_and_is_woken_for_a_save(vm):
    vm.online()
    vm.virsh(f"suspend {vm.name}")
    vm.wait_for_notice("is paused")
    vm.set(f"CheckCommand=virsh domstate {vm.name} | grep running && touch /tmp/{vm.name}.checked",
           "CheckFailures=1", "IsAlivePollInterval=50")
    time.sleep(1)  # A check would destroy the guest.
    vm.virsh(f"resume {vm.name}")
    vm.wait_for_notice("is paused", False)
    wait_for(vm.n1.path(f"/tmp/{vm.name}.checked").exists, "the check runs again")
    vm.set("CheckCommand=")
    vm.virsh(f"qemu-monitor-command {vm.name} --hmp 'o /h 0x604 0x2400'")  # ACPI's S3.
    vm.wait_for_notice("is asleep")
    vm.offline("save")


def lock_like_qemu(image):
    for byte in (100, 101, 201):
        fcntl.fcntl(image, fcntl.F_OFD_SETLK,
                    struct.pack("hhqqi4x", fcntl.F_RDLCK, os.SEEK_SET, byte, 1, 0))


@pytest.mark.safety
def test_a_saved_guest_does_not_resume_on_a_disk_that_another_process_has_locked(vm):
    vm.online()
    vm.offline("save")
    with vm.n1.path(vm.image).open("rb") as image:
        lock_like_qemu(image)
        online = ("holdfast", "group", "online", vm.group, "--wait")
        assert '"write" lock' in vm.n1.machine.try_run(*online).stderr
    vm.online()
    assert vm.boots() == 1


def test_a_boot_waits_for_the_lock_on_its_disk(vm):
    with vm.n1.path(vm.image).open("rb") as image:
        lock_like_qemu(image)
        vm.call("online")
        vm.wait_for_notice("waiting for the lock")
        assert "waiting for the lock" in vm.n1.holdfast("why", vm.group)
    vm.wait("Online")
    vm.wait_for_notice("lock", False)


# ------------------------------------------------------------------ locks

def begin_backup(vm):
    vm.n1.write("/tmp/backup.xml", f"""<domainbackup mode='pull'>
        <server transport='unix' socket='/run/{vm.name}.nbd'/>
        <disks><disk name='hda' type='file'><scratch file='{vm.image}.scratch'/></disk></disks>
        </domainbackup>""")
    vm.virsh(f"backup-begin {vm.name} /tmp/backup.xml")


@long
def test_a_backup_locks_the_guest_until_it_ends_or_the_flag_aborts_it(nodes, vm):
    vm.online()
    begin_backup(vm)
    wait_for_lock(vm, f"a backup of the guest (`virsh domjobabort {vm.name}` ends it)")
    with libvirt_hangs(vm.n1):
        vm.crash_driver()
        assert is_refused_for_a_lock(vm.call("offline", "--wait", instruction="turn-off"))
    vm.n1.sh("systemctl stop guests")
    start_libvirt(vm.n1)
    assert is_refused_for_a_lock(vm.call("move", "--to=n2", "--wait"))
    vm.virsh(f"domjobabort {vm.name}")
    wait_for_lock(vm, None)
    begin_backup(vm)
    vm.must("move", "--to=n2", "--ignore-locked", instruction="save")
    vm.wait_until_it_counts()
    assert vm.places() == ["n2"] and vm.boots() == 1


@long
def test_a_stop_waits_for_the_lock_of_a_backup_that_has_ended(vm):
    vm.online()
    begin_backup(vm)
    wait_for_lock(vm, "a backup")
    (driver,) = vm.drivers()
    vm.n1.sh(f"""kill -STOP {driver}; virsh domjobabort {vm.name}
                 (sleep 0.5; kill -CONT {driver}) >/dev/null 2>&1 &
                 holdfast group offline {vm.group} --set vm=turn-off --wait""")
    assert vm.places() == []


def test_an_adopted_guest_is_locked_and_the_flag_lets_it_shut_down(vm):
    vm.virsh(f"create {vm.xml}")
    begin_backup(vm)
    vm.online()
    wait_for_lock(vm, "a backup")
    vm.must("offline", "--ignore-locked", instruction="shut-down")
    assert vm.console()[-1] == "goodbye"


def test_a_backup_that_was_not_reported_yet_refuses_every_way_to_stop(vm):
    vm.online()
    for way in ("turn-off", "shut-down", "save", "live-migrate"):
        (driver,) = vm.drivers()
        vm.n1.sh(f"kill -STOP {driver}")
        begin_backup(vm)
        vm.call("move", "--to=n2", instruction=way)
        vm.n1.sh(f"kill -CONT {driver} || true")  # The monitor replaces a driver that is busy.
        vm.n1.wait("group", vm.group, "Online")
        assert "a backup" in vm.said() and "Backup" in vm.virsh(f"domjobinfo {vm.name}")
        vm.virsh(f"domjobabort {vm.name}")
        wait_for_lock(vm, None)
    assert vm.places() == ["n1"] and vm.boots() == 1


@long
def test_block_jobs_lock_the_guest_and_the_flag_aborts_them(vm):
    vm.online()
    for name in ("middle", "top"):
        snapshot(vm, name)
        vm.wait_until_it_counts()
    slowly = "--bandwidth 1 --bytes"
    for job, words in (
            ("a block copy", f"blockcopy {vm.name} hda {vm.image}.copy --transient-job --wait"),
            ("an active block commit", f"blockcommit {vm.name} hda --active --shallow --wait"),
            ("a block commit",
             f"blockcommit {vm.name} hda --top {SHARED}/{vm.name}.middle {slowly}"),
            ("a block pull", f"blockpull {vm.name} hda {slowly}")):
        vm.virsh(words)  # With --wait, the job is in its ready phase now.
        wait_for_lock(vm, f"{job} of the guest's disk hda (`virsh blockjob --abort {vm.name} hda`")
        assert is_refused_for_a_lock(vm.call("offline", "--wait"))
        if job != "a block pull":
            vm.virsh(f"blockjob --abort {vm.name} hda")
            wait_for_lock(vm, None)
    vm.must("offline", "--ignore-locked", instruction="save")
    vm.online()
    assert vm.boots() == 1


@long
def test_a_backup_does_not_keep_a_node_that_stops_from_saving_the_guest(vm):
    vm.online()
    begin_backup(vm)
    wait_for_lock(vm, "a backup")
    vm.n1.sh("systemctl stop holdfastd")
    vm.n1.start()
    vm.n1.wait("node", "n1", "Up")
    vm.wait("Online")
    vm.wait_until_it_counts()
    assert vm.boots() == 1


def test_a_lock_holds_in_maintenance_and_ends_with_the_guest(vm):
    vm.online()
    vm.n1.holdfast("resource", "maintenance", vm.name, "on")
    wait_for(lambda: f"{vm.name}: health checks suspended" in vm.n1.sh(f"cat {DATA}/monitor.log"),
             "the monitor knows of the maintenance")
    begin_backup(vm)
    wait_for_lock(vm, "a backup")
    assert is_refused_for_a_lock(vm.call("offline", "--wait"))
    vm.virsh(f"destroy {vm.name}")
    wait_for_lock(vm, None)
    vm.virsh(f"create {vm.xml}")
    begin_backup(vm)
    wait_for_lock(vm, "a backup")


@contextlib.contextmanager
def endless_dump(vm):
    """libvirt cannot abort a dump of the memory alone. Nobody reads this one until the end."""
    pipe = f"{vm.image}.pipe"
    os.mkfifo(vm.n1.path(pipe))
    with open(os.open(vm.n1.path(pipe), os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        dump = threading.Thread(target=vm.n1.succeeds, args=(
            f"virsh -c qemu:///system dump {vm.name} {pipe} --memory-only",))
        dump.start()
        try:
            wait_for(lambda: "Dump" in vm.virsh(f"domjobinfo {vm.name}"), "the dump runs", 60)
            yield
        finally:
            os.set_blocking(reader.fileno(), True)
            reader.read()
            dump.join()


def pretend_job(vm, job):
    """Only the status file has this job, so it outlasts every abort, beside a running guest. A real
    one, such as the deletion of a snapshot, would need a large disk."""
    status = f"{LIBVIRT}/run/libvirt/qemu/{vm.name}.xml"
    vm.n1.sh(f"""sed -i "s|<domstatus.*|&<job type='none' async='{job}'/>|" {status}""")


def test_a_job_that_cannot_be_aborted_does_not_keep_a_guest_from_shutting_down(vm):
    vm.online()
    pretend_job(vm, "snapshot")
    wait_for_lock(vm, "a snapshot")
    vm.must("offline", "--ignore-locked", instruction="shut-down")
    assert vm.console()[-1] == "goodbye"


@long
def test_a_node_that_stops_does_not_wait_to_save_a_guest_during_a_dump(new_vm):
    vm = new_vm("TransferTimeout=3600000", "StopTimeout=300")
    vm.online()
    with endless_dump(vm):
        wait_for_lock(vm, "a dump")
        said = vm.refuses("offline", "--ignore-locked", instruction="shut-down")
        assert "a dump of the guest, and has not aborted that job" in said
        (qemu,) = vm.pids(vm.n1)
        vm.n1.sh("systemctl stop holdfastd")
        assert qemu not in vm.pids(vm.n1)
    vm.n1.start()
    vm.n1.wait("node", "n1", "Up")
    vm.wait("Online")
    assert "turned off instead; cannot save the guest: libvirt is running a dump" in \
        vm.n1.holdfast("events", "--since", "-1h")


@long
def test_a_job_that_cannot_be_aborted_leaves_the_budget_to_a_shutdown():
    with cluster(3, lease_ms=5000) as hosts:
        give_libvirt(hosts)
        vm = Vm(hosts, "TerminateBudget=60000")
        vm.online()
        pretend_job(vm, "snapshot")
        wait_for_lock(vm, "a snapshot")
        hosts[0].cut()
        wait_for(lambda: "goodbye" in vm.console(), "it has shut down", 120)


@long
def test_a_job_that_follows_a_failed_migration_refuses_the_offline_action(nodes, new_vm):
    vm = new_vm("LiveMigration=on", "OfflineAction=turn-off", disk="hidden")
    vm.online()
    (driver,) = vm.drivers()
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2")
        arrives()
        vm.n1.sh(f"kill -STOP {driver}")
        vm.virsh(f"domjobabort {vm.name}")
    with endless_dump(vm):
        vm.n1.sh(f"kill -CONT {driver} || true")  # The monitor replaces a driver that is busy.
        vm.n1.wait("group", vm.group, "Online")
        assert vm.places() == ["n1"] and "a dump" in vm.said()


@long
def test_a_dependent_guest_stops_gently_for_the_live_migration_of_its_provider(nodes, new_vm):
    provider, dependent = new_vm(disk="hidden"), new_vm("OfflineAction=turn-off")
    provider.n1.holdfast("group", "depend", dependent.group, "--on", provider.group, "--same-node")
    provider.online()
    dependent.online()
    provider.move(nodes[1], "live-migrate")
    dependent.wait("Online")
    dependent.wait_until_it_counts()
    assert provider.places() == dependent.places() == ["n2"] and dependent.boots() == 1
    dependent.set("StatePath=")
    provider.refuses("move", "--to=n1", instruction="live-migrate")
    assert "instead of being turned off" in dependent.said()
    dependent.set("OfflineAction=shut-down")
    provider.move(nodes[0], "live-migrate")
    dependent.wait("Online")
    assert "goodbye" in dependent.console() and provider.boots() == 1


# ------------------------------------------------------------------ what the next boot has

def snapshot(vm, name, host=None):
    vm.virsh(f"snapshot-create-as {vm.name} {name} --disk-only --no-metadata "
             "--diskspec fda,snapshot=no", host)
    wait_for(lambda: f"{vm.name}.{name}" in vm.file("*.kept-*/devices.xml").read_text(),
             "the snapshot is recorded", 60)


@pytest.mark.safety
@long
def test_a_snapshot_and_attached_devices_outlive_a_failover_until_they_are_edited(nodes, new_vm):
    vm = new_vm()
    vm.online()
    vm.n1.sh(f"truncate -s 1M {vm.image}.second")
    vm.virsh(f"attach-disk {vm.name} {vm.image}.second vdb")
    vm.n1.write("/tmp/card.xml", """<interface type='user'><mac address='52:54:00:00:00:07'/>
        <model type='virtio'/><rom enabled='no'/></interface>""")
    vm.virsh(f"attach-device {vm.name} /tmp/card.xml")
    snapshot(vm, "overlay")
    ticks = vm.ticks_on_disk()
    vm.crash_and_boot_on(nodes[1])
    vm.wait_until_it_counts()
    running = vm.virsh(f"dumpxml {vm.name}", nodes[1])
    assert "vdb" in running and "52:54:00:00:00:07" in running and vm.ticks_on_disk() == ticks > 0
    vm.wait_for_notice(f"disk hda has {SHARED}/{vm.name}.overlay")
    vm.edit(f"{vm.name}.img", f"{vm.name}.overlay")
    vm.wait_for_notice("disk hda has", False)
    vm.edit(f"{vm.name}.overlay", f"{vm.name}.img")
    vm.wait_for_notice(f"would lose the data in {SHARED}/{vm.name}.overlay")
    vm.offline("turn-off")
    vm.move(nodes[0])
    vm.online()
    assert vm.ticks_on_disk() > ticks


@long
def test_a_defined_guest_boots_from_its_last_snapshot_whatever_the_node_has_defined(nodes, vm):
    for node in nodes:
        vm.virsh(f"define {vm.xml}", node)
    vm.set(f"Domain={vm.name}")
    vm.online()
    for name, here, there in (("first", *nodes), ("second", *reversed(nodes))):
        snapshot(vm, name, here)
        vm.crash_and_boot_on(there)
        assert f"{vm.name}.{name}" in vm.virsh(f"domblklist {vm.name}", there)
    # n2 is left with a definition whose backing file is gone.
    vm.n1.write(vm.xml, vm.virsh(f"dumpxml --migratable {vm.name}"))
    vm.virsh(f"define {vm.xml}", nodes[1])
    vm.virsh(f"blockpull {vm.name} hda --wait")
    vm.offline("turn-off")
    vm.n1.sh(f"rm {SHARED}/{vm.name}.first")
    vm.move(nodes[1])
    vm.online()


@long
def test_without_state_path_a_snapshot_is_kept_on_its_node_and_warned_of(nodes, new_vm):
    vm = new_vm("StatePath=")
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} overlay --disk-only --diskspec fda,snapshot=no")
    vm.offline("turn-off")
    vm.online()
    vm.wait_for_notice("set StatePath")
    vm.set(f"StatePath={vm.state_path}")
    vm.move(nodes[1], "turn-off")
    assert f"{vm.name}.overlay" in vm.virsh(f"domblklist {vm.name}", nodes[1])


@long
def test_a_snapshot_outlives_an_edit_of_its_disks_target(vm):
    vm.online()
    snapshot(vm, "overlay")
    vm.edit("hda", "hdb")
    for _ in range(2):
        vm.offline("turn-off")
        vm.online()
        assert re.search(r"hdb +\S+overlay", vm.virsh(f"domblklist {vm.name}"))


@long
def test_an_edited_definition_is_pending_until_the_next_boot(nodes, vm):
    vm.online()
    vm.edit(">2</memory>", ">4</memory>")
    vm.move(nodes[1])
    vm.wait_for_notice("pending")
    vm.move(nodes[0], "turn-off")
    assert "4096 KiB" in vm.virsh(f"dominfo {vm.name}")
    vm.wait_for_notice("pending", False)


@pytest.mark.skipif(not shutil.which("swtpm_setup"), reason="needs swtpm: make deps FOR=test-all")
@long
def test_tpm_state_and_uefi_variables_follow_the_guest(nodes, new_vm):
    def files(node):
        lib = node.path(f"{LIBVIRT}/lib/libvirt")
        return [*lib.glob("swtpm/*/tpm*/*.permall"), lib / f"qemu/nvram/{vm.name}_VARS.fd"]

    for node in nodes:
        give_swtpm(node)
    nodes[0].path(f"{SHARED}/code.fd").write_bytes(b"\xf4" * 65536)  # Firmware that only halts.
    nodes[0].path(f"{SHARED}/vars.fd").write_bytes(bytes(4096))
    vm = new_vm(changes={
        "<uuid>@UUID@</uuid>": "",
        "</os>": "<loader readonly='yes' type='pflash'>@DIR@/code.fd</loader>"
                 "<nvram template='@DIR@/vars.fd'/></os>",
        "</devices>": "<tpm><backend type='emulator'/></tpm></devices>"})
    vm.must("online")
    for here, there in (nodes, reversed(nodes)):
        tpm, nvram = files(here)
        with nvram.open("r+b") as variables:
            variables.write(here.name.encode())
        wait_for(lambda: [vm.file(f"*.kept-*/{name}").read_bytes() for name in ("tpm", "nvram")] ==
                 [tpm.read_bytes(), nvram.read_bytes()], "both are copied", 60)
        vm.crash_and_boot_on(there)
        assert [f.read_bytes() for f in files(there)] == [tpm.read_bytes(), nvram.read_bytes()]
    vm.offline("turn-off")
    files(vm.n1)[1].write_bytes(b"x" * 4096)  # Newer than its copy.
    vm.must("online")
    vm.move(nodes[1], "save")
    assert files(nodes[1])[1].read_bytes() == b"x" * 4096

    vm.offline("turn-off")
    kept = vm.file("*.kept-*")
    (kept / "nvram").write_bytes(b"y" * 4096)
    kept.rename(re.sub(r"\d+$", "0", str(kept)))  # A monitor of 0.1.0 did not number the runs.
    vm.move(vm.n1)
    vm.must("online")
    assert files(vm.n1)[1].read_bytes() == b"y" * 4096


@long
def test_libvirt_leaves_the_disk_to_the_guest_and_a_disk_that_is_taken_is_given_back(vm):
    image = vm.n1.path(vm.image)
    vm.virsh(f"create {vm.xml}")  # Holdfast adopts it.
    vm.online()
    os.chown(image, 0, 0)
    wait_for(lambda: image.stat().st_uid == GUEST_UID, "the disk is given back", 60)
    vm.offline("save")
    for _ in ("resumed", "booted"):
        vm.online()
        vm.offline("turn-off")
        wait_for(lambda: vm.name not in vm.virsh("list --name").split(), "libvirt has cleaned up")
        assert image.stat().st_uid == GUEST_UID


@long
def test_a_guest_starts_although_only_root_can_read_its_backing_file(vm):
    vm.online()
    snapshot(vm, "overlay")
    vm.offline("turn-off")
    os.chown(vm.n1.path(vm.image), 0, 0)
    vm.online()


def test_a_standby_names_what_it_lacks(new_vm):
    def lack(mounts=(), **properties):
        vm.n1.path("/tmp/question").write_bytes(msgpack.packb({
            "type": "vm", "dir": "/tmp", "node": "n1", "mounts": mounts,
            "properties": {"Domain": vm.xml, "StatePath": vm.state_path, **properties}}))
        return vm.n1.sh("/usr/local/lib/holdfast/drivers/vm could-start </tmp/question")

    def names(text, **properties):  # The check finds nothing while libvirtd is slow.
        wait_for(lambda: text in lack(**properties), f"it names {text}", 60)

    vm = new_vm()
    assert lack() == ""
    names("StatePath /nonesuch", StatePath="/nonesuch")
    names("no domain nonesuch", Domain="nonesuch")
    vm.edit(vm.image, "/srv/disk.img")
    names("disk /srv/disk.img")
    assert lack(mounts=["/srv"]) == ""
    vm.edit("</devices>", "<interface type='bridge'><source bridge='br7'/></interface></devices>")
    names("bridge br7", mounts=["/srv"])
