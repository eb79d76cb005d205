"""A guest beside the tools of its owner: libvirt's jobs, backups, restores and snapshots."""
import concurrent.futures
import contextlib
import fcntl
import os
import re
import shutil
import subprocess
import time

import pytest
from disks import shared_disk, why_no_disks
from guests import GUEST_UID, LIBVIRT, SHARED, give_libvirt, why_no_guests
from hosts import DATA, cluster, wait_for
from paths import TOP
from vms import (is_refused_for_a_lock, libvirt_waits, runs_on_with_its_memory, vm_maker,
                 wait_for_lock)

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]
needs_disks = pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())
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


def format_as_qcow2(vm, path):
    vm.n1.sh(f"""printf tick >/tmp/raw; truncate -s 1M /tmp/raw
                 qemu-img convert -O qcow2 /tmp/raw {path}""")


@pytest.fixture
def vm(new_vm):
    """A guest with a qcow2 image, which can have checkpoints and internal snapshots."""
    made = new_vm(disk="", changes={"<serial": """<disk type='file'><driver type='qcow2'/>
        <source file='@DIR@/@NAME@.img'/><target dev='hda'/></disk><serial"""})
    format_as_qcow2(made, made.image)
    return made


@pytest.fixture
def vm_on_lun(nodes, new_vm):
    """Likewise on a shared block device, with which libvirt allows a live migration."""
    with shared_disk([node.machine for node in nodes], megabytes=16, mkfs=None) as disk:
        made = new_vm(disk="", changes={"<serial": f"""<disk type='block'>
            <driver type='qcow2' cache='none'/><source dev='{disk.path}'/><target dev='hda'/>
            </disk><serial"""})
        made.image = disk.path
        format_as_qcow2(made, disk.path)
        yield made
        made.call("offline", "--ignore-locked", "--wait", instruction="turn-off")


def define(vm):
    for node in vm.hosts:
        vm.virsh(f"define {vm.xml}", node)
    vm.set(f"Domain={vm.name}")


def shown(vm):
    return vm.n1.ask("resource", "show", vm.name)


def status(vm):
    return " ".join(vm.n1.machine.try_run("holdfast", "cluster", "status").stdout.split())


def wait_until_adopted(vm):
    wait_for(lambda: [shown(vm)["pid"]] == vm.pids(vm.n1), "the new process is adopted", 60)
    wait_for_lock(vm, None)
    vm.wait_until_it_counts()
    assert shown(vm)["state"] == "Online" and vm.places() == ["n1"]  # A failure would stay.


def lock(vm):
    def locks_seen():
        return vm.n1.sh(f"cat {DATA}/monitor.log").count(f"{vm.name}: a client has locked it")

    before = locks_seen()
    vm.n1.holdfast("resource", "lock", vm.name, "--reason", "backup", "--for", "1h")
    wait_for(lambda: locks_seen() > before, "the monitor knows of the lock")


@contextlib.contextmanager
def operators_lock(vm):
    lock(vm)
    yield
    vm.n1.holdfast("resource", "unlock", vm.name)


@contextlib.contextmanager
def in_background(vm, words):
    """Gives the future of a virsh command's success."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield pool.submit(vm.n1.succeeds, f"virsh -c qemu:///system {words}")


# ------------------------------------------------------------------ libvirt's jobs

def test_each_job_locks_the_guest_and_runs_to_its_end(vm):
    vm.online()
    (qemu,) = vm.pids(vm.n1)
    vm.n1.write("/tmp/push.xml", f"""<domainbackup><disks><disk name='hda' type='file'>
        <target file='{vm.image}.pushed'/></disk></disks></domainbackup>""")
    external = "--disk-only --no-metadata --diskspec fda,snapshot=no"
    for job, words in (
            ("a backup", f"backup-begin {vm.name} /tmp/push.xml"),
            ("a snapshot", f"snapshot-create-as {vm.name} internal"),
            ("a snapshot", f"snapshot-delete {vm.name} internal"),
            ("a dump", f"dump {vm.name} {vm.image}.dump --memory-only"),
            *(("a snapshot", f"snapshot-create-as {vm.name} {name} {external}")
              for name in ("low", "middle", "top"))):
        vm.n1.sh(f"kill -STOP {qemu}")  # The job cannot finish without QEMU.
        with in_background(vm, words) as job_result:
            try:
                wait_for_lock(vm, job)
            finally:
                vm.n1.sh(f"kill -CONT {qemu}")
        assert job_result.result(), words
        wait_for_lock(vm, None)
    for words in (f"blockcommit {vm.name} hda --top {SHARED}/{vm.name}.middle --shallow --wait",
                  f"blockcommit {vm.name} hda --active --shallow --wait --pivot",
                  f"blockpull {vm.name} hda --wait",
                  f"blockcopy {vm.name} hda {vm.image}.copy --transient-job --wait --pivot"):
        vm.virsh(words)
        wait_for_lock(vm, None)
    assert vm.pids(vm.n1) == [qemu] and vm.n1.path(f"{vm.image}.dump").stat().st_size > 2 << 20
    vm.n1.sh(f"qemu-img convert -O raw {vm.image}.pushed /tmp/pushed; grep -q ^tick /tmp/pushed")
    vm.move(vm.hosts[1])
    runs_on_with_its_memory(vm, vm.hosts[1])
    assert f"{vm.image}.copy" in vm.virsh(f"domblklist {vm.name}", vm.hosts[1])


@pytest.mark.safety
def test_a_guest_is_followed_through_reverts_even_by_a_new_driver(nodes, vm):
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} before")
    vm.virsh(f"snapshot-revert {vm.name} before")
    wait_until_adopted(vm)
    with contextlib.ExitStack() as stack:
        with libvirt_waits(vm.n1, "prepare") as arrives:
            revert = stack.enter_context(in_background(vm, f"snapshot-revert {vm.name} before"))
            arrives()
            assert vm.places() == []
            wait_for_lock(vm, "a snapshot revert")
            vm.crash_driver()
            assert is_refused_for_a_lock(vm.call("move", "--to=n2", "--wait"))
    assert revert.result()
    wait_until_adopted(vm)
    vm.move(nodes[1])
    vm.wait_until_it_counts()
    assert vm.console().count("1") == 1 and vm.places() == ["n2"]


@pytest.mark.safety
@pytest.mark.parametrize("words, state", [("resource fail {name}", "Failed"),
                                          ("group offline {group} --ignore-locked", "Offline")])
def test_a_resource_does_not_stop_before_a_revert_is_over(vm, words, state):
    vm.online()
    take_snapshot(vm, "before")
    with contextlib.ExitStack() as stack:
        with libvirt_waits(vm.n1, "prepare") as arrives:
            stack.enter_context(in_background(vm, f"snapshot-revert {vm.name} before"))
            arrives()
            wait_for_lock(vm, "a snapshot revert")
            vm.n1.holdfast(*words.format(name=vm.name, group=vm.group).split())
            time.sleep(3)  # A stop that did not wait would be over by now.
            assert shown(vm)["state"] != state
            if state == "Offline":  # The stop itself replaces a driver that is in a call.
                vm.crash_driver()
                permit = f"/run/libvirt/qemu/{vm.name}.permit"
                wait_for(lambda: not vm.n1.succeeds(f"flock -ns {permit} true"),
                         "the next driver permits the revert", 60)
        vm.wait(state)
    assert vm.places() == [] and vm.name not in vm.virsh("list --name").split()
    assert ("saved" in vm.states()) == (state == "Offline")
    vm.online()
    assert snapshots(vm) == ["before"]


def test_a_guest_that_another_program_has_saved_is_awaited(vm):
    vm.online()
    vm.virsh(f"checkpoint-create-as {vm.name} monday")
    wait_until_recorded(vm, "monday")
    vm.virsh(f"save {vm.name} {vm.image}.state")
    vm.wait_for_notice("was saved through libvirt, and is not running")
    assert "is not running" in status(vm)
    vm.crash_driver()
    assert is_refused_for_a_lock(vm.call("move", "--to=n2", "--wait"))
    vm.virsh(f"restore {vm.image}.state")
    wait_until_adopted(vm)
    wait_for(lambda: checkpoints(vm) == ["monday"], "the checkpoint is listed again", 60)
    assert vm.boots() == 1 and vm.notice() == ""
    vm.virsh(f"save {vm.name} {vm.image}.state")
    vm.wait_for_notice("was saved through libvirt")
    done = vm.call("offline", "--ignore-locked", "--wait")
    assert done.returncode != 0 and "another program has saved" in " ".join(done.stderr.split())


def test_a_saved_guest_that_does_not_come_back_fails(vm):
    vm.virsh(f"create {vm.xml}")  # Its start must not be subject to the short timeout.
    vm.set("TransferTimeout=1000")
    vm.online()
    vm.virsh(f"save {vm.name} {vm.image}.state")
    assert "was saved through libvirt, not by the cluster" in vm.wait("Failed")


def test_a_guest_is_awaited_after_a_revert_to_a_time_when_it_was_off(vm):
    define(vm)
    vm.virsh(f"snapshot-create-as {vm.name} installed")
    vm.online()
    vm.virsh(f"snapshot-revert {vm.name} installed")
    vm.wait_for_notice("was stopped for a snapshot")
    vm.virsh(f"start {vm.name}")
    wait_until_adopted(vm)


@pytest.mark.safety
def test_a_guest_that_another_program_migrates_away_is_not_started_again(nodes, new_vm):
    vm = new_vm("RestartAction=2", disk="hidden")
    vm.online()
    with contextlib.ExitStack() as stack:
        fcntl.flock(stack.enter_context(  # The target would refuse the guest.
            nodes[1].path(f"{LIBVIRT}/run/libvirt/qemu/{vm.name}.permit").open("w")), fcntl.LOCK_EX)
        with libvirt_waits(nodes[1], "prepare") as arrives:
            migration = stack.enter_context(in_background(
                vm, f"migrate --live --p2p {vm.name} qemu+tcp://{nodes[1].address}/system "
                    f"tcp://{nodes[1].address}"))
            arrives()
            wait_for_lock(vm, "a migration")
    assert migration.result() and "migrated through libvirt" in vm.wait("Offline")
    vm.must("online", "--node", "n2")
    runs_on_with_its_memory(vm, nodes[1])


# ------------------------------------------------------------------ work under a lock

def test_a_cold_backup_under_a_lock_leaves_the_guest_in_the_cluster(nodes, vm):
    define(vm)
    vm.online()
    for stop, boots in (("shutdown", 2), ("managedsave", 2), ("destroy", 3)):
        with operators_lock(vm):
            vm.virsh(f"{stop} {vm.name}")
            vm.wait_for_notice("under a lock, and is not running")
            assert "is not running" in status(vm)
            if stop == "shutdown":
                vm.crash_driver()
            vm.virsh(f"start {vm.name}")
        wait_until_adopted(vm)
        assert vm.boots() == boots
    vm.move(nodes[1])
    vm.wait_until_it_counts()
    assert vm.boots() == 3 and vm.places() == ["n2"]


def test_a_guest_that_is_left_off_or_crashes_under_a_lock_is_restarted(new_vm):
    vm = new_vm("RestartAction=2")  # A second failure would move it.
    vm.online()
    with operators_lock(vm):
        vm.virsh(f"shutdown {vm.name}")
        vm.wait_for_notice("under a lock")
    wait_for(lambda: vm.boots() == 2, "it has booted", 60)
    vm.wait("Online")
    lock(vm)
    vm.n1.sh(f"kill -KILL {vm.pids(vm.n1)[0]}")
    wait_for(lambda: vm.boots() == 3, "it has booted", 60)
    assert vm.places() == ["n1"]


def test_a_shutdown_that_outlasts_the_lock_of_its_script_does_not_leave_the_guest_off(vm):
    vm.online()
    with operators_lock(vm):
        pass  # The script has asked for a shutdown, and has given up.
    wait_for(lambda: f"{vm.name}: no client locks it" in vm.n1.sh(f"cat {DATA}/monitor.log"),
             "the monitor knows that the lock has ended")
    vm.press(vm.n1, "o")
    wait_for(lambda: vm.boots() == 2, "it has booted", 60)
    vm.wait("Online")
    with operators_lock(vm):
        assert back_up(vm, "monday")
    wait_for(lambda: vm.n1.sh(f"cat {DATA}/monitor.log").count(f"{vm.name}: no client") == 2,
             "the monitor knows that the lock has ended")
    vm.press(vm.n1, "o")
    assert "has shut itself down" in vm.wait("Offline")


def test_a_shutdown_that_is_obeyed_late_does_not_leave_the_guest_off(new_vm):
    vm = new_vm("OfflineAction=shut-down", "StopTimeout=300")
    vm.online()
    vm.press(vm.n1, "i")
    wait_for(lambda: "ignoring" in vm.console(), "it ignores the power button")
    assert "is restarted if it shuts down later" in vm.refuses("move", "--to=n2")
    vm.crash_driver()
    vm.wait_until_it_counts()
    vm.press(vm.n1, "o")
    wait_for(lambda: vm.boots() == 2, "it has booted", 60)
    vm.wait("Online")
    vm.press(vm.n1, "o")  # Nobody has asked for this one.
    assert "has shut itself down" in vm.wait("Offline")


# ------------------------------------------------------------------ saved memory and its disks

def refusal_of_start(vm):
    done = vm.call("online", "--wait")
    assert done.returncode != 0 and vm.places() == [] and "saved" in vm.states()
    return " ".join(done.stderr.split())


def discard_state(vm):
    vm.n1.holdfast("resource", "online", vm.name, "--set", "vm=discard-state", "--wait")
    vm.wait_until_it_counts()
    assert vm.states() == [] and vm.losses() == []


@pytest.mark.safety
def test_saved_memory_does_not_resume_on_a_restored_image(nodes, vm):
    image = vm.n1.path(vm.image)
    backup = shutil.copy2(image, f"{image}.backup")
    vm.online()
    vm.offline()
    assert "applies only to an online" in vm.call("offline", instruction="discard-state").stderr
    image.rename(f"{image}.lost")
    assert "cannot read the guest's disk" in refusal_of_start(vm)
    vm.offline()
    shutil.copy2(backup, image)
    for node in reversed(nodes):
        vm.move(node)
        said = refusal_of_start(vm)
        assert f"{vm.image} has changed since the guest was saved" in said
        assert f"holdfast resource online --set vm=discard-state {vm.name}" in said
        assert vm.n1.ask("group", "show", vm.group)["owner"] == node.name
        if node is not vm.n1:
            vm.offline()
    discard_state(vm)
    assert vm.boots() == 2


@needs_disks
@pytest.mark.safety
def test_saved_memory_does_not_resume_on_a_rewritten_block_device(nodes, vm_on_lun):
    vm = vm_on_lun
    vm.online()
    vm.move(nodes[1])
    runs_on_with_its_memory(vm, nodes[1])
    vm.offline("save")
    wait_for(lambda: nodes[1].holdfast("resource", "logs", vm.name), "the log warns",
             until=lambda log: "a change of its disk hda may go unnoticed" in log)
    format_as_qcow2(vm, vm.image)
    assert "has changed since the guest was saved" in refusal_of_start(vm)
    discard_state(vm)


@needs_disks
@pytest.mark.safety
def test_a_guest_on_a_block_device_is_saved_only_on_request(vm_on_lun):
    vm = vm_on_lun
    vm.online()
    vm.offline()
    assert "goodbye" in vm.console() and "saved" not in vm.states()
    vm.set("OfflineAction=save")
    vm.online()
    assert vm.boots() == 2
    vm.offline()
    vm.online()
    assert vm.boots() == 2


def test_saved_memory_resumes_on_images_whose_contents_are_the_same(vm):
    image = vm.n1.path(vm.image)
    vm.online()
    vm.offline()
    os.chown(image, 0, 0)
    subprocess.run(f"tar -cf {image}.tar {image.name} && rm {image.name} && tar -xf {image}.tar",
                   shell=True, check=True, cwd=image.parent)
    vm.online()
    vm.offline()
    stamps = vm.file("*.disks")
    outdated = stamps.read_bytes()
    image.touch()
    assert f"remove {vm.directory()}/{stamps.name} to resume" in refusal_of_start(vm)
    stamps.unlink()
    vm.online()
    vm.offline()
    vm.file("*.disks").write_bytes(outdated)  # 0.3.0 has resumed and saved the guest.
    vm.online()
    assert vm.boots() == 1


@pytest.mark.safety
def test_an_interrupted_resume_neither_raises_an_alarm_nor_ends_the_check(vm):
    def interrupt_resume():
        with libvirt_waits(vm.n1, "started") as arrives:
            vm.call("online")
            arrives()
            vm.n1.sh(f"kill -STOP {vm.drivers()[0]}")
        wait_for(lambda: "starting" not in vm.virsh(f"domstate --reason {vm.name}"), "it is paused")
        image.touch()  # Only older versions of QEMU write to the header before the guest runs.
        vm.n1.holdfast("resource", "fail", vm.name)
        vm.wait("Failed")
        vm.offline()

    image = vm.n1.path(vm.image)
    vm.online()
    vm.virsh(f"checkpoint-create-as {vm.name} monday")  # QEMU flags its bitmap as in use.
    vm.offline()
    interrupt_resume()
    interrupt_resume()
    image.touch()
    assert "has changed since the guest was saved" in refusal_of_start(vm)


def test_a_disk_that_is_moved_while_its_guest_is_saved_is_warned_of(vm):
    vm.online()
    vm.offline()
    vm.n1.sh(f"cp {vm.image} {vm.image}.moved")
    vm.edit(vm.image, f"{vm.image}.moved")
    vm.online()
    vm.wait_for_notice(f"the guest writes to {vm.image}, but its next boot would use the other")
    assert "its next boot would use" in status(vm)


@pytest.mark.safety
def test_a_snapshot_of_a_guest_that_is_off_follows_it_to_another_definition(nodes, vm):
    define(vm)
    vm.online()
    vm.offline("shut-down")
    vm.virsh(f"snapshot-create-as {vm.name} overlay --disk-only --diskspec fda,snapshot=no")
    vm.online()
    vm.move(nodes[1], "turn-off")
    assert f"{vm.name}.overlay" in vm.virsh(f"domblklist {vm.name}", nodes[1])


def test_a_deleted_cd_image_keeps_no_guest_from_resuming_or_booting(nodes, new_vm):
    vm = new_vm(changes={"<panic": """<disk type='file' device='cdrom'><driver type='raw'/>
        <source file='@DIR@/@NAME@.iso'/><target dev='hdc'/></disk><panic"""})
    vm.n1.sh(f"truncate -s 1M {SHARED}/{vm.name}.iso")
    vm.online()
    vm.n1.sh(f"rm {SHARED}/{vm.name}.iso")
    vm.move(nodes[1])
    runs_on_with_its_memory(vm, nodes[1])
    vm.move(nodes[0], "turn-off")
    vm.wait_until_it_counts()


@pytest.mark.safety
def test_a_renamed_guest_keeps_its_overlay(vm):
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} overlay --disk-only --no-metadata "
             "--diskspec fda,snapshot=no")
    wait_for_lock(vm, None)
    vm.offline("shut-down")
    vm.edit(f"<name>{vm.name}<", "<name>renamed<")
    vm.online()
    assert f"{vm.name}.overlay" in vm.virsh("domblklist renamed")


def test_a_restore_over_the_defined_image_is_not_ignored_after_a_block_copy(vm):
    vm.online()
    page = (TOP / "docs/types/vm.md").read_text()
    (commands,) = re.findall(r"```sh\n(  qemu-img create.*?)```", page, re.DOTALL)
    vm.n1.sh(commands.replace("/shared/new.qcow2", f"{vm.image}.copy").replace("20G", "1M")
             .replace("mail vda", f"{vm.name} hda").replace("libvirt-qemu", str(GUEST_UID)))
    wait_for_lock(vm, None)
    vm.offline()
    vm.n1.path(vm.image).touch()
    assert f"{vm.image} has changed, but the guest would start" in refusal_of_start(vm)
    vm.file("*.kept-*/bases.xml").unlink()
    vm.online()
    assert vm.boots() == 1 and f"{vm.image}.copy" in vm.virsh(f"domblklist {vm.name}")


@pytest.mark.safety
def test_an_overlay_does_not_boot_on_a_restored_image(vm):
    image = vm.n1.path(vm.image)
    backup = shutil.copy2(image, f"{image}.backup")
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} overlay --disk-only --no-metadata "
             "--diskspec fda,snapshot=no")
    wait_for_lock(vm, None)
    vm.wait_until_it_counts()
    vm.virsh(f"blockcommit {vm.name} hda --active --wait")  # It keeps writing to the base image.
    wait_for(lambda: any("seconds" not in found.read_text()
                         for found in vm.n1.path(vm.state_path).glob("*/*.kept-*/bases.xml")),
             "the job is recorded", 60)
    vm.wait_until_it_counts()
    power_cut(vm)
    vm.online()
    vm.offline("turn-off")
    shutil.copy2(backup, image)
    said = " ".join(vm.call("online", "--wait").stderr.split())
    assert f"{vm.image} has changed, but the guest would start" in said and vm.places() == []
    vm.file("*.kept-*/devices.xml").unlink()
    vm.online()
    assert vm.image in vm.virsh(f"domblklist {vm.name}")


# ------------------------------------------------------------------ checkpoints and snapshots

def owner(vm):
    (name,) = vm.places()
    return next(host for host in vm.hosts if host.name == name)


def checkpoints(vm):
    return vm.virsh(f"checkpoint-list {vm.name} --name --topological", owner(vm)).split()


def snapshots(vm):
    return vm.virsh(f"snapshot-list {vm.name} --name --topological", owner(vm)).split()


def back_up(vm, checkpoint, since=None):
    """Returns whether the backup begins. It ends at once."""
    host = owner(vm)
    host.write("/tmp/backup.xml", f"""<domainbackup mode='pull'>
        {f"<incremental>{since}</incremental>" if since else ""}
        <server transport='unix' socket='/run/{vm.name}.nbd'/><disks><disk name='hda' type='file'>
        <scratch file='{SHARED}/{vm.name}.scratch'/></disk></disks></domainbackup>""")
    host.write("/tmp/checkpoint.xml",
               f"<domaincheckpoint><name>{checkpoint}</name></domaincheckpoint>")
    if not host.succeeds(f"virsh -c qemu:///system backup-begin {vm.name} /tmp/backup.xml "
                         "/tmp/checkpoint.xml"):
        return False
    wait_for_lock(vm, "a backup")
    vm.virsh(f"domjobabort {vm.name}", host)
    wait_for_lock(vm, None)
    return True


def take_snapshot(vm, name):
    vm.virsh(f"snapshot-create-as {vm.name} {name} --description 'a <b> & c'", owner(vm))
    wait_until_recorded(vm, name)


def wait_until_recorded(vm, name):
    """The driver polls libvirt's lists, so it misses an entry if QEMU exits right afterwards."""
    wait_for(lambda: f">{name}<" in vm.file("*.kept-*/metadata.xml").read_text(),
             f"{name} is recorded", 60)
    wait_for_lock(vm, None)


def power_cut(vm):
    owner(vm).sh(f"kill -KILL {vm.pids(owner(vm))[0]}")
    vm.wait("Failed")
    vm.offline()


@needs_disks
@pytest.mark.parametrize("is_defined", [False, pytest.param(True, marks=long)])
def test_checkpoints_and_snapshots_follow_the_guest(nodes, vm_on_lun, is_defined):
    vm = vm_on_lun
    if is_defined:
        define(vm)
    vm.online()
    take_snapshot(vm, "first")
    take_snapshot(vm, "second")
    assert back_up(vm, "day0")
    steps = [lambda: (vm.offline("save"), vm.online()), lambda: vm.move(nodes[1], "shut-down"),
             lambda: vm.move(nodes[0], "live-migrate"), lambda: vm.move(nodes[1], "save")]
    for day, step in enumerate(steps, 1):
        step()
        vm.wait_until_it_counts()
        assert snapshots(vm) == ["first", "second"] and vm.notice() == ""
        assert back_up(vm, f"day{day}", since=f"day{day - 1}")
    assert checkpoints(vm) == [f"day{day}" for day in range(5)]
    assert vm.virsh(f"snapshot-current {vm.name} --name", nodes[1]) == "second"
    assert "a &lt;b&gt; &amp; c" in vm.virsh(f"snapshot-dumpxml {vm.name} first", nodes[1])
    vm.set("MigrationUri=qemu+unix:///system?socket=/tmp/nobody")
    vm.refuses("move", "--to=n1", instruction="live-migrate")
    wait_for(lambda: snapshots(vm) == ["first", "second"], "the snapshots are listed again", 60)


def test_the_lists_of_a_defined_guest_are_merged_across_nodes(nodes, vm):
    define(vm)
    vm.online()
    take_snapshot(vm, "kept")
    take_snapshot(vm, "deleted-on-n2")
    take_snapshot(vm, "deleted-while-off")
    vm.offline("turn-off")
    vm.virsh(f"snapshot-delete {vm.name} deleted-while-off")
    vm.online()
    vm.move(nodes[1])
    assert snapshots(vm) == ["kept", "deleted-on-n2"]
    vm.virsh(f"snapshot-delete {vm.name} deleted-on-n2", nodes[1])
    take_snapshot(vm, "taken-on-n2")
    vm.move(nodes[0])
    assert snapshots(vm) == ["kept", "taken-on-n2"]
    vm.virsh(f"snapshot-revert {vm.name} taken-on-n2")
    wait_until_adopted(vm)


def test_after_a_crash_the_next_backup_is_told_to_be_a_full_one(nodes, vm):
    vm.online()
    take_snapshot(vm, "before")
    assert back_up(vm, "stored")
    vm.offline()
    vm.online()
    assert back_up(vm, "unstored", since="stored")
    tools_copy = vm.virsh(f"checkpoint-dumpxml {vm.name} stored")
    wait_until_recorded(vm, "unstored")
    power_cut(vm)
    vm.move(nodes[1])
    vm.online()
    vm.wait_for_notice("the next backup of the guest must be a full one")
    assert "must be a full one" in status(vm)
    assert checkpoints(vm) == [] and snapshots(vm) == ["before"]
    nodes[1].write("/tmp/stored.xml", tools_copy)
    vm.virsh(f"checkpoint-create {vm.name} /tmp/stored.xml --redefine", nodes[1])
    wait_for(lambda: checkpoints(vm) == [], "the revived checkpoint is deleted", 60)
    assert not back_up(vm, "next", since="stored") and "full one" in vm.notice()
    assert back_up(vm, "stored") and back_up(vm, "unstored", since="stored")
    vm.wait_for_notice("full one", False)


@pytest.mark.safety
def test_a_restored_image_does_not_continue_the_chain_of_backups(vm):
    image = vm.n1.path(vm.image)
    vm.online()
    assert back_up(vm, "full")
    vm.offline("shut-down")
    shutil.copy(image, f"{image}.backup")  # With its bitmap, whose name the next chain uses again.
    vm.online()
    vm.virsh(f"checkpoint-delete {vm.name} full")
    assert back_up(vm, "full")
    vm.offline("turn-off")
    shutil.copy(f"{image}.backup", image)
    vm.online()
    vm.wait_for_notice("must be a full one")
    assert not back_up(vm, "next", since="full") and back_up(vm, "full")


def test_a_snapshot_that_a_restored_image_lacks_is_forgotten(vm):
    vm.online()
    take_snapshot(vm, "before")
    vm.offline("turn-off")
    vm.n1.sh(f"qemu-img convert -O qcow2 {vm.image} /tmp/backup; cp /tmp/backup {vm.image}")
    vm.online()
    wait_for(lambda: "forgetting the snapshot" in vm.n1.holdfast("resource", "logs", vm.name),
             "the log names the snapshot", 60)
    assert snapshots(vm) == []


def test_without_state_path_checkpoints_stay_on_their_node_and_are_warned_of(vm):
    vm.set("StatePath=")
    vm.online()
    assert back_up(vm, "monday")
    vm.wait_for_notice("checkpoints and snapshots cannot be transferred")
    vm.offline("shut-down")
    vm.online()
    assert back_up(vm, "tuesday", since="monday")
