"""Guests whose definition the cluster holds, beside libvirt's own tools."""
import contextlib
import json
import re

import pytest
from guests import (LIBVIRT, SHARED, despite_the_cluster, give_libvirt, give_swtpm, start_libvirt,
                    why_no_guests, with_uefi)
from hosts import DATA, cluster, wait_for
from vms import libvirt_hangs, vm_maker, wait_for_lock, while_all_are_stopped

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]
QCOW2_DISK = {"<serial": """<disk type='file'><driver type='qcow2'/>
    <source file='@DIR@/@NAME@.img'/><target dev='hda'/></disk><serial"""}
EXTERNAL = "--disk-only --diskspec fda,snapshot=no"


@pytest.fixture(scope="module")
def all_nodes():
    with cluster(3) as hosts:
        give_libvirt(hosts[:2])
        yield hosts


@pytest.fixture(scope="module")
def nodes(all_nodes):
    return all_nodes[:2]


@pytest.fixture
def new_vm(nodes):
    """Makes a guest that libvirt has on n1. The third node only votes."""
    with vm_maker(nodes) as make:
        def make_defined(changes=None):
            vm = make(disk="", changes={**QCOW2_DISK, **(changes or {})})
            vm.n1.sh(f"""printf tick >/tmp/raw; truncate -s 1M /tmp/raw
                         qemu-img convert -O qcow2 /tmp/raw {vm.image}; chown 64055 {vm.image}""")
            vm.n1.holdfast("resource", "owners", vm.name, "set", "n1", "n2")
            vm.virsh(f"define {vm.xml}")
            vm.set(f"Domain={vm.name}")
            return vm
        yield make_defined


@pytest.fixture
def vm(new_vm):
    made = new_vm()
    adopt(made)
    return made


def adopt(vm):
    vm.n1.holdfast("guest", "adopt", vm.name)
    wait_until_defined_on(vm, vm.n1)


def definition(vm):
    return vm.hosts[1].holdfast("guest", "show", vm.name)


def wait_until_defined_on(vm, node):
    def holders():
        return [host.name for host in vm.hosts
                if vm.name in vm.virsh("list --all --persistent --name", host).split()]
    wait_for(lambda: holders() == [node.name], f"only {node.name} defines {vm.name}", 60)


def disks(vm, node):
    return dict(re.findall(r"^ *(\w+) +(/\S+)", vm.virsh(f"domblklist {vm.name}", node), re.M))


def snapshots(vm, node):
    return vm.virsh(f"snapshot-list {vm.name} --name", node).split()


def virsh_edit(vm, node, old, new):
    node.write("/usr/local/bin/editor", f"#!/bin/sh\nsed -i 's|{old}|{new}|' \"$1\"\n", 0o755)
    node.sh(f"EDITOR=/usr/local/bin/editor virsh edit {vm.name}")


def warnings(vm):
    texts = [item["text"] for item in vm.n1.ask("cluster", "status")["warnings"]]
    return [text for text in texts if re.search(rf"\b{vm.name}\b", text)]


@contextlib.contextmanager
def sync_is_blocked(vm):
    """On n1. Gives the name of the guest's directory below `definitions`."""
    n1 = vm.n1
    (lock,) = [path.parent for path in n1.path(f"{DATA}/definitions").glob("*/base")
               if vm.uuid in path.read_text()]
    n1.sh(f"""flock {DATA}/definitions/{lock.name} sh -c 'touch /tmp/locked
              while [ -e /tmp/locked ]; do sleep 0.05; done' >/dev/null 2>&1 &""")
    wait_for(n1.path("/tmp/locked").exists, "no sync can run on n1")
    try:
        yield lock.name
    finally:
        n1.path("/tmp/locked").unlink()


def test_edits_on_the_owner_count_on_the_next_node_whether_the_guest_runs_or_not(nodes, vm):
    n1, n2 = nodes
    vm.online()
    virsh_edit(vm, n1, ">2048<", ">8192<")
    n1.sh(f"qemu-img create -q -f qcow2 {SHARED}/{vm.name}.data 1M")
    vm.virsh(f"attach-disk {vm.name} {SHARED}/{vm.name}.data vdb --subdriver qcow2 --config")
    vm.wait_for_notice("pending until the next boot")
    vm.move(n2, "turn-off")
    assert ">8192</memory" in vm.virsh(f"dumpxml {vm.name}", n2) and "vdb" in disks(vm, n2)
    wait_until_defined_on(vm, n2)
    vm.wait_for_notice("pending", present=False)

    vm.offline("turn-off")
    virsh_edit(vm, n2, ">8192<", ">4096<")
    vm.must("online", "--node", "n1")
    assert ">4096</memory" in vm.virsh(f"dumpxml {vm.name}") and ">4096<" in definition(vm)
    assert warnings(vm) == []


@pytest.mark.safety
def test_a_guest_does_not_start_while_another_has_attached_its_disk(nodes, new_vm):
    n1, n2 = nodes
    first, second = new_vm(), new_vm()
    for vm in first, second:
        adopt(vm)
    virsh_edit(second, n1, f"{second.name}.img", f"{first.name}.img")
    wait_for(lambda: any(f"both use {first.image}" in text for text in warnings(second)),
             "the edit is refused", 60)
    second.online()
    assert disks(second, n1)["hda"] == second.image
    n1.sh(f"rm {DATA}/definitions/*/lost-edit.xml")  # Its warning would outlast this test.

    second.virsh(f"attach-disk {second.name} {first.image} vdb --subdriver qcow2 --live")
    wait_for(lambda: first.image in definition(second), "the definition has the disk", 60)
    wait_for(lambda: any(f"both use {first.image}" in text for text in warnings(first)),
             "the status names the disk", 60)
    first.move(n2)
    assert f"and {second.name} both use {first.image}" in " ".join(first.refuses("online").split())
    assert first.places() == []
    second.offline("turn-off")
    first.online()


@pytest.mark.safety
def test_a_disk_that_a_guest_has_open_stays_its_own_without_its_definition(nodes, new_vm):
    n1, n2 = nodes
    first, second = new_vm(), new_vm()
    for vm in first, second:
        adopt(vm)
    first.online()
    first.virsh(f"detach-disk {first.name} hda --config")
    wait_for(lambda: first.image not in definition(first), "the definition lacks it", 60)
    n1.write("/tmp/new.xml", definition(second).replace(second.image, first.image))
    apply = ("holdfast", "guest", "apply", second.name, "/tmp/new.xml")

    def is_refused():
        said = " ".join(n1.machine.try_run(*apply).stderr.split())
        return f"guest {first.name} has {first.image} open" in said
    assert is_refused()
    first.offline("save")
    assert is_refused()
    first.must("online", "--node", "n2")
    assert is_refused() and disks(first, n2)["hda"] == first.image
    first.offline("turn-off")
    n1.machine.run(*apply)
    second.online()
    first.online()


def test_an_edit_in_the_cluster_reaches_libvirt(nodes, vm):
    vm.online()
    vm.n1.write("/tmp/new.xml", definition(vm).replace(">2048<", ">8192<"))
    vm.n1.holdfast("guest", "apply", vm.name, "/tmp/new.xml")
    wait_for(lambda: ">8192<" in vm.virsh(f"dumpxml --inactive {vm.name}"), "libvirt has it", 60)
    vm.virsh(f"undefine {vm.name}")
    wait_until_defined_on(vm, vm.n1)
    assert vm.n1.ask("guest", "show", vm.name)["version"] == 2 and vm.boots() == 1


def test_a_copy_that_the_hand_over_removes_from_another_node_is_kept_in_a_file(nodes, new_vm):
    vm = new_vm()
    vm.edit("</name>", "</name><title>only on n2</title>")
    vm.virsh(f"define {vm.xml}", nodes[1])
    vm.online()
    adopt(vm)
    (kept,) = [path for path in nodes[1].path(f"{DATA}/definitions").glob("*/replaced.xml")
               if vm.uuid in path.read_text()]
    assert "only on n2" in kept.read_text() and "only on n2" not in definition(vm)
    vm.offline("turn-off")
    vm.n1.holdfast("guest", "release", vm.name)
    wait_for(lambda: not kept.exists(), "the file goes with the resource")


def test_a_snapshot_of_a_guest_that_is_off_is_not_overwritten_on_another_node(nodes, vm):
    n1, n2 = nodes
    vm.online()
    vm.offline("turn-off")
    vm.virsh(f"snapshot-create-as {vm.name} before {EXTERNAL}")
    before = n1.path(vm.image).read_bytes()
    vm.must("online", "--node", "n2")
    vm.wait_until_it_counts()
    assert disks(vm, n2)["hda"].endswith(".before") and n1.path(vm.image).read_bytes() == before
    assert snapshots(vm, n2) == ["before"] and warnings(vm) == []


def test_a_saved_guest_is_not_resumed_into_a_snapshot_that_was_taken_meanwhile(nodes, vm):
    vm.online()
    vm.offline("save")
    vm.virsh(f"snapshot-create-as {vm.name} before {EXTERNAL}")
    wait_for(lambda: any("saved with the disk" in text for text in warnings(vm)), "it warns", 60)
    assert "which a snapshot or an edit has replaced" in vm.refuses("online", "--node", "n2")
    assert vm.states() == ["saved"]
    vm.must("online", instruction="discard-state")


def test_snapshots_and_hot_plugged_disks_reach_the_definition(nodes, vm):
    n1, n2 = nodes
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    n1.sh(f"qemu-img create -q -f qcow2 {SHARED}/{vm.name}.data 1M")
    vm.virsh(f"attach-disk {vm.name} {SHARED}/{vm.name}.data vdb --subdriver qcow2 --live")
    wait_for(lambda: ".first" in definition(vm) and ".data" in definition(vm), "both are in it", 60)
    written = disks(vm, n1)
    vm.crash_and_boot_on(n2)
    assert disks(vm, n2) == written and warnings(vm) == []
    old = n1.machine.try_run("holdfast", "guest", "apply", vm.name, vm.xml, "--dry-run")
    assert f"will lack the data in {written['hda']}" in " ".join((old.stdout + old.stderr).split())


def revert_to_first_snapshot(vm):
    """libvirt can revert to an external snapshot from 9.9 on. Before, its steps are imitated."""
    if "<externalSnapshot/>" in vm.virsh("capabilities"):
        vm.virsh(f"snapshot-revert {vm.name} first --running")
        return
    vm.n1.write("/tmp/revert", f"""
        overlay={SHARED}/{vm.name}.reverted
        virsh dumpxml --migratable {vm.name} |
            sed "s|{disks(vm, vm.n1)['hda']}|$overlay|; /<backingStore/,/<target/{{/<target/!d}}" \\
            >/tmp/reverted.xml
        virsh destroy {vm.name}
        qemu-img create -q -f qcow2 -F qcow2 -b {vm.image} $overlay
        chown 64055 $overlay
        if virsh dominfo {vm.name}; then virsh define /tmp/reverted.xml; fi
        virsh create /tmp/reverted.xml""")
    vm.n1.sh(f"holdfast resource lock {vm.name} --reason revert -- sh -e /tmp/revert")


@pytest.mark.parametrize("is_held", [True, False], ids=["held", "file"])
def test_the_boot_after_a_revert_uses_the_disk_that_the_guest_has_written_since(nodes, new_vm,
                                                                                is_held):
    n1, n2 = nodes
    vm = new_vm()
    if is_held:
        adopt(vm)
    else:
        vm.virsh(f"undefine {vm.name}")
        vm.set(f"Domain={vm.xml}")
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    if not is_held:
        vm.wait_for_notice("not in its definition")
        vm.edit(f"{vm.name}.img", f"{vm.name}.first")
        vm.wait_for_notice("not in its definition", present=False)
    vm.virsh(f"snapshot-create-as {vm.name} second {EXTERNAL}")
    wait_for(lambda: ".second" in vm.file("*.kept-*/devices.xml").read_text(), "it is recorded", 60)
    revert_to_first_snapshot(vm)
    wait_for(lambda: [n1.ask("resource", "show", vm.name)["pid"]] == vm.pids(n1), "it is adopted")
    written = disks(vm, n1)["hda"]
    wait_for(lambda: n1.ask("resource", "show", vm.name)["locks"] == [], "the revert is over", 60)
    vm.move(n2, "turn-off")
    assert disks(vm, n2)["hda"] == written and not written.endswith((".first", ".second"))


def test_an_ignored_edit_raises_a_warning_whose_advice_works_without_a_reboot(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm()
    vm.virsh(f"undefine {vm.name}")
    vm.set(f"Domain={vm.xml}")
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    virsh_edit(vm, n1, ">2048<", ">8192<")
    vm.wait_for_notice(f"holdfast guest adopt {vm.name}")
    adopt(vm)
    wait_for(lambda: warnings(vm) == [], "the warning is gone", 60)
    assert vm.boots() == 1 and ".first" in definition(vm)
    n1.path(vm.xml).unlink()
    vm.move(n2, "save")
    vm.wait_until_it_counts()
    assert vm.boots() == 1 and snapshots(vm, n2) == ["first"]


def test_snapshots_checkpoints_and_firmware_go_to_the_cluster_and_come_back(nodes, new_vm):
    n1, n2 = nodes
    for node in nodes:
        give_swtpm(node)
    vm = new_vm(with_uefi(n1))
    variables = f"{LIBVIRT}/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd"
    vm.set("Domain=none")  # The guest is not the cluster's yet.
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    n1.sh(f"virsh start {vm.name}; virsh checkpoint-create-as {vm.name} monday "
          f"--diskspec fda,checkpoint=no; virsh destroy {vm.name}")
    n1.path(variables).write_bytes(b"1" * 4096)
    vm.set(f"Domain={vm.name}")
    adopt(vm)

    vm.must("online", "--node", "n2")
    assert n2.path(variables).read_bytes() == b"1" * 4096
    assert snapshots(vm, n2) == ["first"]
    assert vm.virsh(f"checkpoint-list {vm.name} --name", n2).split() == ["monday"]
    vm.offline("save")
    assert "saved state" in n1.machine.try_run("holdfast", "guest", "release", vm.name).stderr
    vm.must("online")
    n2.path(variables).write_bytes(b"2" * 4096)
    vm.offline("turn-off")

    vm.move(n1)
    n1.holdfast("guest", "release", vm.name)
    wait_until_defined_on(vm, n1)
    assert n1.path(variables).read_bytes() == b"2" * 4096 and snapshots(vm, n1) == ["first"]
    vm.virsh(f"start {vm.name}")
    assert vm.virsh(f"checkpoint-list {vm.name} --name").split() == ["monday"]
    vm.virsh(f"destroy {vm.name}")


def test_uefi_variables_outlast_a_hand_over_and_a_rename_with_libvirts_firmware(nodes, new_vm):
    """That is what virt-install asks for. The definition in libvirt 9.0 then names no file."""
    n1, n2 = nodes
    n1.path(f"{SHARED}/code.fd").write_bytes(b"\xf4" * 65536)
    n1.path(f"{SHARED}/vars.fd").write_bytes(bytes(4096))
    for node in nodes:
        node.sh(f"mkdir -p {LIBVIRT}/etc/qemu/firmware")
        node.write(f"{LIBVIRT}/etc/qemu/firmware/00-test.json", json.dumps({
            "interface-types": ["uefi"], "features": [],
            "targets": [{"architecture": "x86_64", "machines": ["pc-i440fx-*"]}],
            "mapping": {"device": "flash",
                        "executable": {"filename": f"{SHARED}/code.fd", "format": "raw"},
                        "nvram-template": {"filename": f"{SHARED}/vars.fd", "format": "raw"}}}))
    vm = new_vm({"<os>": "<os firmware='efi'>"})
    variables = f"{LIBVIRT}/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd"
    n1.sh(f"{despite_the_cluster(vm.name)} virsh start {vm.name}; virsh destroy {vm.name}")
    n1.path(variables).write_bytes(b"1" * 4096)
    adopt(vm)
    vm.must("online", "--node", "n2")
    assert n2.path(variables).read_bytes() == b"1" * 4096

    vm.offline("turn-off")
    n1.write("/tmp/new.xml", re.sub(r"<nvram.*", "", definition(vm)).replace(
        f"<name>{vm.name}<", "<name>renamed<"))
    n1.holdfast("guest", "apply", vm.name, "/tmp/new.xml")
    vm.must("online")
    assert n2.path(variables.replace(vm.name, "renamed")).read_bytes() == b"1" * 4096


def test_snapshots_and_checkpoints_outlast_libvirtd_after_a_running_guest_was_defined(new_vm):
    """That happens in a hand-over and after a live migration. libvirt then deletes their files."""
    vm = new_vm()
    vm.virsh(f"undefine {vm.name}")
    vm.set(f"Domain={vm.xml}")
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    vm.virsh(f"snapshot-create-as {vm.name} second {EXTERNAL}")
    vm.virsh(f"checkpoint-create-as {vm.name} monday --diskspec fda,checkpoint=no")
    adopt(vm)
    wait_for(lambda: len(list(vm.n1.path(f"{LIBVIRT}/lib/libvirt/qemu").glob(
        f"[cs]*/{vm.name}/*.xml"))) == 3, "libvirt has their files", 30)
    vm.n1.sh("systemctl stop guests")
    start_libvirt(vm.n1)
    assert snapshots(vm, vm.n1) == ["first", "second"]
    assert vm.virsh(f"snapshot-current {vm.name} --name").strip() == "second"
    assert vm.virsh(f"checkpoint-list {vm.name} --name").split() == ["monday"]


def test_an_edit_that_keeps_the_guest_from_starting_can_be_corrected(vm):
    """libvirt finds this fault only at the very beginning of a start."""
    virsh_edit(vm, vm.n1, "</cpu>", '<feature policy="require" name="nonesuch"/></cpu>')
    wait_for(lambda: "nonesuch" in definition(vm), "the edit counts", 60)
    vm.n1.holdfast("resource", "owners", vm.name, "set", "n1")
    vm.refuses("online")
    virsh_edit(vm, vm.n1, "nonesuch", "sse2")
    vm.online()
    assert "nonesuch" not in definition(vm)


def test_a_new_version_reaches_a_libvirt_in_which_a_manual_start_has_failed_early(vm):
    vm.edit("<features>", "<cpu><model>qemu64</model><feature name='nonesuch'/></cpu><features>")
    assert "nonesuch" in vm.n1.machine.try_run("virsh", "create", vm.xml).stderr
    vm.n1.write("/tmp/new.xml", definition(vm).replace(">2048<", ">8192<"))
    vm.n1.holdfast("guest", "apply", vm.name, "/tmp/new.xml")
    vm.online()
    assert ">8192</memory" in vm.virsh(f"dumpxml {vm.name}")


def test_a_running_guest_is_handed_back_and_over_again_without_a_reboot(nodes, vm):
    n1, n2 = nodes
    vm.online()
    vm.virsh(f"snapshot-create-as {vm.name} internal")
    wait_for_lock(vm, None)
    n1.holdfast("guest", "release", vm.name)
    assert n1.ask("resource", "show", vm.name) is None
    vm.wait_until_it_counts()
    n2.holdfast("guest", "adopt", vm.name, "--group", vm.group, f"StatePath={vm.state_path}",
                "--force")  # n3 has no libvirtd.
    vm.move(n2, "save")
    vm.wait_until_it_counts()
    assert vm.boots() == 1 and snapshots(vm, n2) == ["internal"]
    wait_until_defined_on(vm, n2)


def test_a_start_waits_for_the_edit_on_the_former_owner(nodes, vm):
    """Without the wait, n2 would boot at once, with the old memory."""
    n1, n2 = nodes
    with sync_is_blocked(vm) as resource:
        wait_for(lambda: not n2.path(f"{DATA}/definitions/{resource}").exists(), "n2 is idle")
        virsh_edit(vm, n1, ">2048<", ">8192<")
        vm.call("online", "--node", "n2")
        wait_for(lambda: n2.pids(f"drivers/vm serve {vm.name}$"), "the start has begun")
        wait_for(n2.path(f"{DATA}/definitions/{resource}").exists, "it asks for the definition")
    vm.wait("Online")
    assert ">8192</memory" in vm.virsh(f"dumpxml {vm.name}", n2)


def test_an_edit_without_quorum_counts_later_unless_the_guest_has_left(nodes, vm):
    n1, n2 = nodes
    vm.online()
    n1.cut()
    try:
        vm.virsh(f"snapshot-create-as {vm.name} unnoticed {EXTERNAL} --no-metadata")
        virsh_edit(vm, n1, ">2048<", ">8192<")
        wait_for(lambda: vm.pids(n2) and not vm.pids(n1), "the guest has failed over", 120)
        n2.wait("resource", vm.name, "Online")
    finally:
        n1.heal()
    assert disks(vm, n2)["hda"].endswith(".unnoticed")
    wait_for(lambda: ".unnoticed" in definition(vm), "the overlay is in the definition", 60)
    (warning,) = wait_for(lambda: warnings(vm), "the lost edit is shown", 120)
    wait_until_defined_on(vm, n2)
    kept = n1.path(re.search(r"kept in (\S+):", warning)[1])
    assert ">8192<" in kept.read_text() and ">8192<" not in definition(vm)
    kept.unlink()
    wait_for(lambda: not warnings(vm), "the warning is gone", 60)


def test_a_former_owner_whose_libvirtd_hangs_does_not_keep_the_guest_down(nodes, vm):
    with libvirt_hangs(vm.n1):
        vm.must("online", "--node", "n2")
    wait_until_defined_on(vm, nodes[1])


def test_snapshots_that_state_path_lacks_are_not_removed_with_the_copy(nodes, new_vm):
    """So it is with a StatePath on the group's own file system, which is not mounted."""
    n1, n2 = nodes
    vm = new_vm()
    vm.virsh(f"snapshot-create-as {vm.name} first {EXTERNAL}")
    n1.holdfast("resource", "create", f"{vm.group}/{vm.name}-mount", "--type", "filesystem",
                "Device=none", "Type=tmpfs", f"Directory={vm.state_path}")
    n1.holdfast("resource", "depend", vm.name, "--on", f"{vm.name}-mount")
    vm.set(f"StatePath={vm.state_path}/states")
    n1.holdfast("guest", "adopt", vm.name)
    wait_for(lambda: any("only n1 has" in text for text in warnings(vm)), "it is shown", 60)
    vm.move(n2)
    wait_for(lambda: vm.name in vm.virsh("list --all --name", n2).split(), "n2 defines it", 60)
    wait_for(lambda: vm.name not in vm.virsh("list --all --name").split() or
             any("keeps its copy" in text for text in warnings(vm)), "n1 has let go", 60)
    vm.set(f"StatePath={vm.state_path}")
    vm.must("online", "--node", "n1")
    assert snapshots(vm, n1) == ["first"]
    wait_for(lambda: warnings(vm) == [], "the warning is gone", 60)


def test_a_snapshot_that_a_former_owner_could_not_record_stays_in_its_list(nodes, vm):
    n1, n2 = nodes
    vm.online()
    vm.offline("turn-off")
    with sync_is_blocked(vm):
        vm.virsh(f"snapshot-create-as {vm.name} internal")
        vm.must("online", "--node", "n2")
    wait_for(lambda: any("keeps its copy" in text for text in warnings(vm)), "it is shown", 60)
    vm.move(n1, "turn-off")
    assert snapshots(vm, n1) == ["internal"]


def test_uefi_variables_that_change_after_a_release_outlast_the_next_hand_over(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm(with_uefi(n1))
    variables = f"{LIBVIRT}/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd"
    adopt(vm)
    vm.must("online", "--node", "n2")
    vm.offline("turn-off")
    vm.move(n1)
    n1.holdfast("guest", "release", vm.name)
    wait_until_defined_on(vm, n1)
    n1.path(variables).write_bytes(b"1" * 4096)
    n1.holdfast("guest", "adopt", vm.name, "--group", vm.group, f"StatePath={vm.state_path}",
                "--node", "n1", "--force")  # n3 has no libvirtd.
    vm.must("online", "--node", "n2")
    assert n2.path(variables).read_bytes() == b"1" * 4096


def test_an_edit_right_after_a_live_migration_counts(nodes, new_vm):
    """The former owner is slow to give up. The guest arrives without a definition."""
    n1, n2 = nodes
    vm = new_vm({"<driver type='qcow2'/>": "<driver type='qcow2'/><readonly/>", "hda": "vda"})
    adopt(vm)
    vm.online()
    with sync_is_blocked(vm):
        vm.move(n2, "live-migrate")
        virsh_edit(vm, n2, ">2048<", ">8192<")
    wait_for(lambda: ">8192<" in definition(vm), "the edit counts", 30)


def test_a_restored_cluster_does_not_boot_the_disk_of_its_old_definition(all_nodes, vm):
    n1, n2, _ = all_nodes
    while_all_are_stopped(all_nodes, f"tar -C / -cf /var/backup.tar {DATA[1:]}")
    vm.must("online", "--node", "n2")
    vm.virsh(f"snapshot-create-as {vm.name} later {EXTERNAL}", n2)
    wait_for(lambda: ".later" in definition(vm), "the overlay is in the definition", 60)
    vm.offline("turn-off")
    while_all_are_stopped(all_nodes, f"rm -r {DATA}; tar -C / -xpf /var/backup.tar")
    n1.sh(f"rm {vm.directory()}/*.ran")  # Its token is from after the backup.
    vm.must("online", "--node", "n1")
    assert disks(vm, n1)["hda"].endswith(".later")
    wait_for(lambda: ".later" in definition(vm), "the overlay is in the definition again", 60)
