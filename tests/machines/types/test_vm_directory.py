"""Each hand-over of a guest has its own directory in StatePath, and needs to see it."""
import contextlib
import uuid

import hosts
import pytest
from guests import LIBVIRT, give_libvirt, why_no_guests, with_uefi
from held_back import PREVIOUS
from hosts import DATA, cluster, wait_for
from vms import Vm, vm_maker, while_all_are_stopped

pytestmark = [pytest.mark.safety,
              pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]
long = pytest.mark.long


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as made:
        give_libvirt(made)
        yield made


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


@pytest.fixture
def vm(nodes, new_vm):
    """A guest that was handed over on n1 while it was off, with the UEFI variables `first`."""
    made = new_vm("Domain=none", changes=with_uefi(nodes[0]))
    made.virsh(f"'define {made.xml}; start {made.name}; destroy {made.name}'")
    write_variables(made, made.n1, "first")
    made.set(f"Domain={made.name}")
    made.n1.holdfast("guest", "adopt", made.name, "--node", "n1")
    return made


def variables_file(vm, node):
    return node.path(f"{LIBVIRT}/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd")


def write_variables(vm, node, text):
    variables_file(vm, node).write_bytes(text.encode().ljust(4096))


def variables(vm, node):
    return variables_file(vm, node).read_bytes().decode().rstrip()


@contextlib.contextmanager
def unmounted_on(vm, node):
    """The node sees an empty mount point."""
    node.sh(f"mount -t tmpfs -o mode=755 tmpfs {vm.state_path}")
    try:
        yield
    finally:
        node.sh(f"umount --lazy {vm.state_path}")


@pytest.mark.parametrize("has_run", [True, pytest.param(False, marks=long)])
def test_a_node_that_does_not_see_the_directory_does_not_start_the_guest(nodes, vm, has_run):
    n1, n2 = nodes
    if has_run:
        vm.must("online")
        vm.offline("turn-off")
    with unmounted_on(vm, n2):
        vm.call("online", "--node", "n2", "--wait")
        assert "n2" not in vm.places() and not variables_file(vm, n2).exists()
        assert n2.sh(f"ls {vm.state_path}") == ""
        assert "does not see the guest's directory" in " ".join(n1.holdfast("events").split())
        vm.offline("turn-off")
    vm.set(f"StatePath={vm.state_path}/")  # New settings end the refusal of n2.
    vm.must("online", "--node", "n2")
    assert variables(vm, n2) == "first"


def test_variables_that_a_tool_has_removed_from_the_owner_come_back(vm):
    vm.must("online")
    vm.offline("turn-off")
    variables_file(vm, vm.n1).unlink()  # As `virsh undefine --nvram` does.
    vm.must("online")
    assert variables(vm, vm.n1) == "first"


@long
def test_the_directory_follows_a_state_path_that_is_changed_before_the_first_start(nodes, vm):
    wait_for(lambda: list(vm.n1.path(vm.state_path).glob("*/*/nvram")), "they are stored", 60)
    vm.n1.sh(f"mkdir {vm.state_path}.new")
    vm.set(f"StatePath={vm.state_path}.new")
    vm.must("online", "--node", "n2")
    assert variables(vm, nodes[1]) == "first"


@long
def test_a_running_guest_does_not_move_to_a_node_that_does_not_see_its_directory(nodes, vm):
    vm.must("online")
    pids = vm.pids(vm.n1)
    with unmounted_on(vm, nodes[1]):
        done = vm.call("move", "--to=n2", "--wait")
    assert "does not see the guest's directory" in " ".join(done.stderr.split())
    assert vm.pids(vm.n1) == pids


@long
def test_a_renamed_guest_and_the_successor_to_its_name_keep_their_own_variables(nodes, vm):
    n1, n2 = nodes
    vm.must("online")
    vm.offline("turn-off")
    vm.virsh(f"domrename {vm.name} retired")
    wait_for(lambda: "retired" in n1.holdfast("guest", "list"), "the cluster has the name", 60)
    n1.write("/tmp/next.xml", n1.path(vm.xml).read_text()
             .replace(vm.uuid, str(uuid.uuid4())).replace(".keyboard", ".next")
             .replace(vm.image, f"{vm.image}.next")
             .replace("vars.fd'/>", "vars.fd'>/var/lib/libvirt/qemu/nvram/next.fd</nvram>"))
    n1.sh(f"cp {vm.image} {vm.image}.next")
    wait_for(lambda: n1.succeeds("virsh define /tmp/next.xml"), "the name is free", 60)
    n1.sh(f"""holdfast group create successor; holdfast group move successor --to n1
              holdfast resource create successor/successor --type vm Domain={vm.name} \
                  StatePath={vm.state_path}
              holdfast group online successor --wait""")
    vm.must("online", "--node", "n2")
    assert "first" in [file.read_bytes().decode().rstrip()
                       for file in variables_file(vm, n2).parent.glob(f"{vm.name}_VARS.fd")]
    n1.holdfast("group", "offline", "successor", "--set", "vm=turn-off", "--wait")


@long
def test_a_second_hand_over_takes_the_variables_that_the_guest_has_then(nodes, vm):
    n1, n2 = nodes
    vm.must("online")
    vm.offline("turn-off")
    n1.holdfast("guest", "release", vm.name)
    vm.virsh(f"undefine {vm.name} --nvram")
    wait_for(lambda: n2.succeeds(f"virsh define {vm.xml}; virsh start {vm.name}"), "it starts", 60)
    vm.virsh(f"destroy {vm.name}", n2)
    write_variables(vm, n2, "second")
    n2.holdfast("guest", "adopt", vm.name, "--group", vm.group, f"StatePath={vm.state_path}")
    vm.must("online", "--node", "n1")
    assert variables(vm, n1) == "second"


def test_a_new_resource_does_not_resume_the_memory_of_a_deleted_one(new_vm):
    vm = new_vm(disk="hidden")  # No stamp shows that such a disk has changed.
    vm.online()
    vm.offline("save")
    vm.n1.holdfast("resource", "delete", vm.name, "--discard-state")
    vm.n1.holdfast("resource", "create", f"{vm.group}/{vm.name}", "--type", "vm", *vm.properties)
    vm.online()
    assert vm.boots() == 2


@long
def test_a_backup_from_the_previous_level_does_not_give_a_guest_blank_variables(monkeypatch):
    config = hosts.config
    monkeypatch.setattr(hosts, "config", lambda *given: config(*given).replace(
        "[node]\n", f"[node]\nfunctional_level = {PREVIOUS}\n"))
    with cluster(1) as nodes:
        (n1,) = nodes
        give_libvirt(nodes)
        vm = Vm(nodes, changes=with_uefi(n1))
        vm.must("online")
        write_variables(vm, n1, "first")
        vm.offline("turn-off")
        while_all_are_stopped(nodes, f"""tar -C / -cf /var/backup.tar {DATA[1:]}
                                         sed -i /^functional_level/d /etc/holdfast/holdfast.conf""")
        wait_for(lambda: n1.succeeds("holdfast cluster update-level"), "the level rises", 60)
        vm.must("online")
        vm.offline("turn-off")
        while_all_are_stopped(nodes, f"rm -r {DATA}; tar -C / -xpf /var/backup.tar")
        n1.sh(f"rm -f {LIBVIRT}/lib/libvirt/qemu/nvram/*")  # As on a node that never ran the guest.

        assert n1.ask("cluster", "get")["level"] == PREVIOUS
        assert "move it into StatePath" in " ".join(vm.refuses("online").split())
        wait_for(lambda: n1.succeeds("holdfast cluster update-level"), "the level rises", 60)
        assert "move it into StatePath" in " ".join(vm.refuses("online").split())
        n1.sh(f"mv {vm.state_path}/*/*.kept-* {vm.state_path}")
        vm.must("online")
        assert variables(vm, n1) == "first"
