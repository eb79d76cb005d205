"""The cluster knows that a guest is saved, shows it, and refuses what would lose its memory."""
import pytest
from guests import give_libvirt, why_no_guests
from hosts import cluster, wait_for
from vms import runs_on_with_its_memory, vm_maker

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
