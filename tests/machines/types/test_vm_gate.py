"""libvirt refuses to start, restore or receive a guest where its cluster does not want it."""
import pytest
from faults.rpc import Rpc
from guests import (LIBVIRT, Guest, despite_the_cluster, give_libvirt, signal_libvirt,
                    start_libvirt, why_no_guests)
from hosts import DATA, SOCKET, cluster, wait_for
from vms import Vm, libvirt_waits, runs_on_with_its_memory, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
HOOKS = f"{LIBVIRT}/etc/libvirt/hooks"
DRIVER = "/usr/local/lib/holdfast/drivers/vm"


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        hosts[1].sh(f"rm {HOOKS}/qemu")  # Like a stock libvirtd, this one knows of no hook.
        signal_libvirt(hosts[1], "HUP")
        yield hosts


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


def wait_until_gated(vm, key=None):
    for node in vm.hosts:
        wait_for(lambda node=node: node.succeeds(
            f"cut -f 1 {DATA}/guests | grep -x {key or vm.name}; test -e {HOOKS}/qemu.d/holdfast; "
            f"test ! -e {HOOKS}/holdfast.unannounced"), f"{node.name} knows of {vm.name}", 60)


def refusal(node, words):
    done = node.machine.try_run("sh", "-c", f"virsh -q -c qemu:///system {words}")
    assert done.returncode != 0 and "Holdfast manages this guest" in done.stderr, done.stderr
    return done.stderr


def starts(vm, node, prefix=""):
    node.sh(f"{prefix} virsh -q -c qemu:///system create --paused {vm.xml}")
    node.sh(f"virsh -q -c qemu:///system destroy {vm.name}")


def migrate(vm, to):
    return f"migrate --live --p2p {vm.name} qemu+tcp://{to.address}/system tcp://{to.address}"


@pytest.mark.safety
def test_only_the_cluster_starts_or_moves_its_guest(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm(disk="hidden")
    starts(vm, n2)  # The cluster has never run it.
    vm.online()
    wait_until_gated(vm)
    said = refusal(n2, f"create {vm.xml}")
    assert "is Online on n1" in said and f"`holdfast group move {vm.group} --to n2`" in said
    starts(Guest(nodes, "bystander"), n2)
    assert not n1.succeeds(f"flock --nonblock /run/libvirt/qemu/{vm.name}.permit true")

    vm.move(n2, "live-migrate")
    refusal(n2, migrate(vm, n1))  # The ticket of that migration is used up.
    signal_libvirt(n2, "KILL")
    wait_for(lambda: not n2.succeeds("systemctl is-active guests"), "libvirtd has ended")
    start_libvirt(n2)
    runs_on_with_its_memory(vm, n2)

    vm.offline("save")
    said = refusal(n2, f"restore {vm.directory()}/{vm.file('*.saved').name}")
    assert "is Offline on n2" in said and f"`holdfast group online {vm.group}`" in said
    assert f"`holdfast group online {vm.group} --node n1`" in refusal(n1, f"create {vm.xml}")
    n1.holdfast("resource", "delete", vm.name, "--discard-state")
    starts(vm, n2)


@pytest.mark.long
def test_a_held_guest_is_refused_before_its_first_start_and_under_another_name(nodes, new_vm):
    vm = new_vm(disk="")
    Rpc(str(vm.n1.path(SOCKET))).call("guest.define", name=vm.name,
                                      xml=vm.n1.path(vm.xml).read_text())
    wait_until_gated(vm, vm.uuid)
    vm.edit(f"<name>{vm.name}", "<name>renamed")
    assert "is Offline on n1" in refusal(nodes[1], f"create {vm.xml}")


@pytest.mark.long
def test_a_migration_goes_on_if_the_hook_has_missed_its_first_step(nodes, new_vm):
    vm = new_vm(disk="hidden")
    vm.online()
    wait_until_gated(vm)
    with libvirt_waits(nodes[0], "prepare") as arrives:
        vm.move(nodes[1], "live-migrate")
        vm.call("move", "--to=n1", instruction="live-migrate")
        arrives()
        nodes[0].sh(f"rm /run/libvirt/qemu/{vm.name}.arriving")
    wait_for(lambda: vm.places() == ["n1"], "the guest has migrated", 60)
    runs_on_with_its_memory(vm, nodes[0])


@pytest.mark.long
def test_nothing_is_refused_after_a_release_or_without_the_program(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm(disk="")
    for node in nodes:
        vm.virsh(f"define {vm.xml}", node)
    vm.set(f"Domain={vm.uuid.upper().replace('-', '')}")
    vm.online()
    vm.offline("turn-off")
    wait_until_gated(vm, vm.uuid)
    refusal(n2, f"start {vm.name}")
    starts(vm, n2, despite_the_cluster(vm.name))

    n2.sh(f"mv {DRIVER} {DRIVER}.away")
    try:
        starts(vm, n2)
        n2.write(DRIVER, "#!/bin/sh\nexit 2\n", 0o755)  # It does not know the command.
        starts(vm, n2)
    finally:
        n2.sh(f"mv {DRIVER}.away {DRIVER}")

    n1.holdfast("cluster", "release", "--yes")
    starts(vm, n2)
    n1.holdfast("cluster", "adopt")
    wait_until_gated(vm, vm.uuid)
    refusal(n2, f"start {vm.name}")


@pytest.mark.safety
@pytest.mark.long
def test_a_former_owner_refuses_without_its_daemon_until_it_is_evicted():
    with cluster(3) as hosts:
        n1, n2, _ = hosts
        give_libvirt(hosts)
        vm = Vm(hosts, "LeaseLossAction=stop", disk="")
        vm.online()
        wait_until_gated(vm)
        n1.sh("systemctl kill --kill-whom=main --signal=STOP holdfastd")
        wait_for(lambda: vm.places() in (["n2"], ["n3"]), "the guest has failed over", 120)
        said = refusal(n1, f"create {vm.xml}")
        assert "last known owner is n1" in said and despite_the_cluster(vm.name) in said

        n2.holdfast("node", "evict", "n1")
        n1.sh("systemctl kill --kill-whom=main --signal=CONT holdfastd")
        wait_for(lambda: not n1.path(f"{DATA}/guests").exists(), "n1 knows of its eviction", 60)
        starts(vm, n1)
