"""The cluster knows that a guest is saved, shows it, and refuses what would lose its memory."""
import pytest
from guests import LIBVIRT, despite_the_cluster, give_libvirt, start_libvirt, why_no_guests
from hosts import cluster, wait_for
from vms import libvirt_waits, runs_on_with_its_memory, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
long = pytest.mark.long


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        yield hosts


@pytest.fixture
def vm(nodes):
    """A held guest that runs on n1."""
    with vm_maker(nodes) as make:
        made = make()
        made.virsh(f"define {made.xml}")
        made.set(f"Domain={made.name}")
        made.n1.holdfast("guest", "adopt", made.name, "--node", "n1")
        made.online()
        yield made


def is_saved(vm):
    return vm.n1.ask("resource", "show", vm.name)["saved"]


def refusal(vm, *words):
    done = vm.n1.machine.try_run("holdfast", *words)
    assert done.returncode != 0, done.stdout
    return " ".join(done.stderr.split())


def test_a_saved_guest_is_shown_as_saved_and_keeps_its_memory(nodes, vm):
    n1, n2 = nodes
    assert "--discard-state" in refusal(vm, "group", "delete", vm.group, "--with-resources",
                                        "--yes")
    assert n1.ask("group", "show", vm.group)["state"] == "Online"
    assert "Offline (saved) on n1" in vm.call("offline", "--wait").stdout
    for words in ("status", "group list", "resource list", "guest list", "watch --once",
                  f"group show {vm.group}", f"why {vm.group}"):
        assert "Offline (saved)" in n2.holdfast(*words.split()), words
    shown = n1.ask("group", "show", vm.group)
    assert (shown["state"], shown["state_code"], shown["saved"]) == ("Offline", 1, True)

    assert "--discard-state" in refusal(vm, "resource", "delete", vm.name)
    assert "--discard-state" in refusal(vm, "group", "delete", vm.group, "--with-resources",
                                        "--yes")
    assert "is saved" in refusal(vm, "group", "offline", vm.group, "--set", "vm=shut-down")
    vm.offline("save")
    vm.must("online", "--node", "n2")
    runs_on_with_its_memory(vm, n2)
    vm.offline("turn-off")
    assert not is_saved(vm)
    for kind, name in ("group", vm.group), ("resource", vm.name):
        assert "no memory to save" in refusal(vm, kind, "offline", name, "--set", "vm=save")
    vm.move(n1, "save")


@long
def test_a_group_is_deleted_with_a_running_guest_that_its_stop_does_not_save(vm):
    vm.set("OfflineAction=turn-off")
    vm.n1.holdfast("group", "delete", vm.group, "--with-resources", "--yes")
    assert vm.n1.ask("group", "show", vm.group) is None


@long
def test_a_group_is_deleted_with_its_saved_guest_on_request(vm):
    vm.offline()
    vm.n1.holdfast("group", "delete", vm.group, "--with-resources", "--yes", "--discard-state")
    assert vm.n1.ask("group", "show", vm.group) is None


@long
@pytest.mark.safety
def test_the_rename_of_a_saved_guest_is_refused_and_undone(vm):
    vm.offline()
    vm.virsh(f"domrename {vm.name} renamed")
    wait_for(lambda: "which a rename would lose" in
             " ".join(item["text"] for item in vm.n1.ask("cluster", "status")["warnings"]),
             "the refusal is shown", 60)
    vm.must("online")
    runs_on_with_its_memory(vm, vm.n1)
    assert "renamed" not in vm.virsh("list --all --name")


@long
@pytest.mark.safety
def test_a_saved_guest_is_not_resumed_with_a_disk_that_its_definition_has_given_up(vm):
    vm.offline()
    vm.virsh(f"dumpxml {vm.name} >/tmp/whole.xml")
    vm.virsh(f"detach-disk {vm.name} {vm.image} --config")
    wait_for(lambda: vm.image not in vm.n1.holdfast("guest", "show", vm.name), "it is gone", 60)
    assert "replaced or removed" in " ".join(vm.refuses("online").split())
    vm.n1.holdfast("guest", "apply", vm.name, "/tmp/whole.xml")
    vm.must("online")
    runs_on_with_its_memory(vm, vm.n1)


@long
def test_a_guest_stays_saved_through_a_refused_start_but_not_through_its_resumption(vm):
    vm.offline()
    vm.n1.sh(f"mv {vm.image} {vm.image}.away")
    vm.refuses("online")
    assert is_saved(vm)
    vm.offline()
    vm.n1.sh(f"mv {vm.image}.away {vm.image}")
    vm.set("ReadyTcp=127.0.0.1:9")  # It resumes, but never comes Online.
    vm.call("online")
    vm.wait_until_it_counts()
    vm.n1.holdfast("resource", "fail", vm.name)
    vm.wait("Failed")
    assert not is_saved(vm)


@long
@pytest.mark.safety
def test_a_managed_save_is_taken_over_by_a_stop(nodes, vm):
    vm.virsh(f"managedsave {vm.name}")
    vm.wait_for_notice("was saved through libvirt")
    vm.must("offline", "--ignore-locked")
    assert is_saved(vm) and "saved" not in vm.virsh("list --all --managed-save")
    vm.must("online", "--node", "n2")
    runs_on_with_its_memory(vm, nodes[1])


@long
@pytest.mark.safety
def test_a_managed_save_is_resumed_when_the_wait_for_its_tool_is_over(vm):
    vm.offline()
    vm.set("RestartAction=1", "TransferTimeout=15000")
    vm.online()
    vm.virsh(f"managedsave {vm.name}")
    wait_for(lambda: vm.pids(vm.n1), "the guest runs again", 120)
    runs_on_with_its_memory(vm, vm.n1)


def leave_an_image_in_libvirt(vm):
    """A turn-off does not ask libvirt, so no driver takes this image over."""
    vm.virsh(f"managedsave {vm.name}")
    vm.must("offline", "--ignore-locked", instruction="turn-off")
    assert "saved" in vm.virsh("list --all --managed-save")


@long
@pytest.mark.safety
def test_an_image_that_no_driver_took_over_is_kept_until_it_is_resumed(vm):
    leave_an_image_in_libvirt(vm)
    vm.move(vm.hosts[1])
    wait_for(lambda: f"{vm.name}: libvirt on the guest's former owner has a managed save image" in
             vm.n1.sh("journalctl -u holdfastd"),
             "the former owner keeps its image", 60)
    vm.move(vm.n1)
    said = " ".join(vm.refuses("online").split())
    assert f"{despite_the_cluster(vm.name)} virsh start {vm.name}" in said and is_saved(vm)
    vm.n1.sh(f"{despite_the_cluster(vm.name)} virsh start {vm.name}")
    vm.must("online")
    runs_on_with_its_memory(vm, vm.n1)


@long
def test_an_image_that_a_run_on_another_node_has_outdated_does_not_block_a_start(nodes):
    with vm_maker(nodes) as make:
        vm = make()
        for node in nodes:
            vm.virsh(f"define {vm.xml}", node)
        vm.set(f"Domain={vm.name}")
        vm.online()
        leave_an_image_in_libvirt(vm)
        vm.must("online", "--node", "n2")
        vm.wait_until_it_counts()
        vm.offline("turn-off")
        vm.move(vm.n1)
        assert "has run on another one since" in vm.loses_its_memory()


@long
@pytest.mark.safety
def test_an_image_is_not_resumed_after_another_program_has_run_the_guest_without_it(nodes):
    with vm_maker(nodes) as make:
        vm = make(disk="hidden")  # No stamp shows that such a disk has changed.
        vm.virsh(f"define {vm.xml}")
        vm.set(f"Domain={vm.name}")
        vm.online()
        vm.virsh(f"managedsave {vm.name}")
        vm.wait_for_notice("was saved through libvirt")
        vm.virsh(f"create {vm.xml}")
        vm.wait_for_notice("was saved through libvirt", present=False)
        vm.n1.holdfast("resource", "lock", vm.name, "--keep", "running", "--reason", "test",
                       "--for", "1h")
        vm.virsh(f"destroy {vm.name}")
        vm.wait_for_notice("under a lock")
        vm.must("offline", "--ignore-locked")
        assert not is_saved(vm) and vm.states() == []


@long
@pytest.mark.safety
def test_a_save_whose_report_is_lost_is_shown_all_the_same(nodes, vm):
    """The daemon does not learn of the save before its machine loses power."""
    n1 = nodes[0]
    with libvirt_waits(n1, "release") as arrives:
        vm.call("offline")
        arrives()
        n1.sh("systemctl kill --kill-whom=main --signal=STOP holdfastd")
    wait_for(lambda: vm.states() == ["saved"], "the guest is saved", 60)
    n1.machine.cut_power()
    n1.machine.boot()
    n1.sh(f"ln -sfT {LIBVIRT}/run/libvirt /run/libvirt")
    start_libvirt(n1)
    n1.wait("node", "n1", "Up")
    wait_for(lambda: is_saved(vm), "the cluster knows of the save", 120)
    assert "--discard-state" in refusal(vm, "resource", "delete", vm.name)
    vm.must("online", "--node", "n2")
    runs_on_with_its_memory(vm, nodes[1])
