"""Live migration through Holdfast's tunnels: no libvirtd has a port, and no machine has SSH."""
import contextlib
import re
import struct

import pytest
from capture import Capture
from guests import LIBVIRT, SHARED, give_libvirt, why_no_guests, with_used_memory
from hosts import cluster, wait_for
from vms import libvirt_waits, runs_on_with_its_memory, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts, listens=False)
        yield hosts


def tunnels(host):
    """The processes and directories of its tunnels."""
    return [*host.pids("^/proc/self/exe --tunnel"),
            *host.path(f"{LIBVIRT}/run/libvirt/qemu").glob("holdfast.*")]


@pytest.fixture
def new_vm(nodes):
    """Gives a function that starts a guest on n1. No tunnel may be left at the end."""
    with vm_maker(nodes) as make:
        def start(*properties, disk="hidden", **details):
            vm = make("MigrationUri=", *properties, disk=disk, **details)
            vm.online()
            return vm
        yield start
    wait_for(lambda: not any(map(tunnels, nodes)), "all tunnels are closed", 60)


def log_of(vm, node):
    return node.holdfast("resource", "logs", vm.name, "--node", node.name)


def read_all(capture):
    frames = []
    with contextlib.suppress(BlockingIOError):
        while True:
            frames.append(capture.socket.recv(1 << 17))
    return frames


def test_a_guest_migrates_without_settings_and_none_of_its_memory_is_on_the_wire(nodes, new_vm):
    vm = new_vm(changes=with_used_memory(nodes[0], 2))
    samples = [struct.pack("<8I", *range(at, at + 32, 4))
               for at in range(1 << 20, 3 << 20, 1 << 16)]
    capture = Capture(nodes[0])
    with contextlib.closing(capture.socket):
        vm.move(nodes[1], "live-migrate")
        frames = read_all(capture)
    runs_on_with_its_memory(vm, nodes[1])
    assert "migrated live to n2" in log_of(vm, nodes[0])
    tcp = [frame for frame in frames if frame[12:14] == b"\x08\x00" and frame[23] == 6]
    assert all(7400 in struct.unpack(">HH", frame[34:38]) for frame in tcp)
    wire = b"".join(frames)
    assert len(wire) > 2 << 20 and not any(text in wire for text in (*samples, b"<domain"))
    vm.offline("save")
    saved = vm.file("*.saved").read_bytes()
    assert all(sample in saved for sample in samples), "the guest's memory has the samples"


@pytest.mark.safety
def test_a_migration_outlives_both_daemons_and_its_driver(nodes, new_vm):
    vm = new_vm()
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        vm.crash_driver()
        for node in nodes:
            node.sh("systemctl kill --kill-whom=main --signal=KILL holdfastd")
    wait_for(lambda: (vm.n1.ask("group", "show", vm.group) or {}).get("owner") == "n2",
             "it has moved", 60)
    runs_on_with_its_memory(vm, nodes[1])
    assert "migrated live to n2" in log_of(vm, nodes[0]) and "saved" not in log_of(vm, nodes[0])


def test_a_cancelled_migration_leaves_the_guest_running(nodes, new_vm):
    vm = new_vm(changes=with_used_memory(nodes[0], 64))
    pids = vm.pids(vm.n1)
    vm.virsh(f"migrate-setspeed {vm.name} 1")
    vm.call("move", "--to=n2", instruction="live-migrate")
    wait_for(lambda: "Data processed" in vm.virsh(f"domjobinfo {vm.name}"), "data is sent", 60)
    vm.n1.holdfast("group", "cancel", vm.group)
    wait_for(lambda: not vm.pids(nodes[1]), "libvirt has removed the copy", 60)
    runs_on_with_its_memory(vm, vm.n1)
    assert vm.pids(vm.n1) == pids


@pytest.mark.safety
def test_a_guest_is_fetched_back_if_the_cancel_comes_too_late(nodes, new_vm):
    vm = new_vm()
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        (driver,) = vm.drivers()
        vm.n1.sh(f"kill -STOP {driver}")
    wait_for(lambda: vm.places() == ["n2"], "libvirt has migrated the guest", 60)
    vm.n1.holdfast("group", "cancel", vm.group)
    vm.n1.sh(f"kill -CONT {driver} || true")  # The monitor replaces a driver that is silent.
    runs_on_with_its_memory(vm, vm.n1)
    assert "saved the paused guest at node n2" in log_of(vm, nodes[0])


def test_the_downtime_limit_rises_for_a_guest_that_writes_faster_than_it_is_sent(nodes, new_vm):
    """A pass takes half a second. Throttling the guest alone would take some sixty passes."""
    vm = new_vm(changes=with_used_memory(nodes[0], 4, 4))
    vm.virsh(f"migrate-setspeed {vm.name} 8")
    with libvirt_waits(nodes[1], "prepare") as arrives:
        vm.call("move", "--to=n2", instruction="live-migrate")
        arrives()
        assert vm.virsh(f"migrate-getmaxdowntime {vm.name}") == "30"
    wait_for(lambda: vm.places() == ["n2"], "the guest has migrated", 120)
    runs_on_with_its_memory(vm, nodes[1])
    job = vm.virsh(f"domjobinfo {vm.name} --completed", nodes[1])
    assert int(re.search(r"Iteration: +(\d+)", job)[1]) < 25, job


def test_a_guest_whose_name_fits_no_socket_migrates_too(nodes, new_vm):
    name = "a-guest-whose-name-is-too-long-for-the-path-of-a-socket"
    vm = new_vm(changes={"<name>@NAME@": f"<name>{name}"})
    vm.move(nodes[1], "live-migrate")
    vm.wait_until_it_counts()
    assert vm.boots() == 1 and vm.virsh(f"domstate {name}", nodes[1]) == "running"


def live_migration_of(vm):
    """Its value and origin, as `resource show` has them."""
    return re.search(r"LiveMigration +\d \((\w+)\) +(\w+)",
                     vm.n1.holdfast("resource", "show", vm.name)).groups()


def test_a_held_guest_migrates_by_default_unless_that_is_turned_off(nodes, new_vm):
    vm = new_vm()
    assert live_migration_of(vm) == ("off", "default")
    vm.n1.holdfast("guest", "adopt", vm.name)
    assert live_migration_of(vm) == ("on", "default")
    vm.move(nodes[1])
    runs_on_with_its_memory(vm, nodes[1])
    assert "migrated live to n2" in log_of(vm, nodes[0])
    vm.set("LiveMigration=off")
    vm.move(nodes[0])
    runs_on_with_its_memory(vm, nodes[0])
    assert "saved to" in log_of(vm, nodes[1]) and "to n1" not in log_of(vm, nodes[1])


def test_a_held_guest_that_cannot_migrate_follows_its_offline_action_quietly(nodes, new_vm):
    vm = new_vm("OfflineAction=turn-off", disk="known")
    vm.n1.holdfast("guest", "adopt", vm.name)
    vm.move(nodes[1])
    vm.wait_until_it_counts()
    assert vm.boots() == 2 and vm.losses() == [] and "migrat" not in log_of(vm, nodes[0])


def test_a_held_guest_with_a_device_that_cannot_migrate_moves_without_an_error(nodes, new_vm):
    vm = new_vm("OfflineAction=turn-off", changes={"<panic": """<shmem name='@NAME@' role='peer'>
        <model type='ivshmem-plain'/><size unit='M'>1</size></shmem><panic"""})
    vm.n1.holdfast("guest", "adopt", vm.name)
    vm.move(nodes[1])
    vm.wait_until_it_counts()
    assert vm.boots() == 2 and vm.losses() == [] and "shmem" in log_of(vm, nodes[0])


@pytest.mark.parametrize("instruction", ["live-migrate", "save"])
def test_cd_images_that_the_target_lacks_are_left_out_and_stay_in_the_definition(
        nodes, new_vm, instruction):
    """Only n1 has the first image, nobody has the second any more, and the third is shared."""
    images = [f"/srv/{instruction}.iso", f"{SHARED}/deleted.iso", f"{SHARED}/{instruction}.iso"]
    nodes[0].sh(f"mkdir -p /srv; truncate -s 1M {' '.join(images)}")
    drives = "".join(f"""<disk type='file' device='cdrom'><driver type='raw'/>
        <source file='{image}'/><target dev='hd{letter}'/></disk>"""
                     for image, letter in zip(images, "bcd"))
    vm = new_vm(disk="", changes={"<panic": f"{drives}<panic"})
    vm.n1.holdfast("guest", "adopt", vm.name)
    vm.n1.sh(f"rm {images[1]}")

    def in_definition():
        return re.findall(r"/[^']+\.iso", vm.n1.holdfast("guest", "show", vm.name))

    vm.move(nodes[1], instruction)
    runs_on_with_its_memory(vm, nodes[1])
    assert re.findall(r"/\S+\.iso", vm.virsh(f"domblklist {vm.name}", nodes[1])) == images[2:]
    vm.wait_for_notice(f"CD drive hdb is empty, because this node lacks {images[0]}")
    vm.virsh(f"change-media {vm.name} hdd --eject", nodes[1])
    wait_for(lambda: images[2] not in in_definition(), "a real eject counts", 60)
    assert in_definition() == images[:2]
