"""Virtual Machine: full storage, dead uplinks, and placement by memory, with real guests."""
import time

import pytest
from guests import GUEST_UID, give_libvirt, why_no_guests
from hosts import cluster, wait_for
from vms import runs_on_with_its_memory, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())

NIC = """<interface type='bridge'><source bridge='{}'/><model type='virtio'/><rom enabled='no'/>
    </interface>"""


@pytest.fixture(scope="module")
def nodes():
    with cluster(3) as hosts:
        # libvirtd sees no later mount.
        hosts[0].sh("mkdir /small; mount -t tmpfs -o size=2M none /small")
        give_libvirt(hosts)
        yield hosts


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


def warnings(host):
    lines = host.machine.try_run("holdfast", "status").stdout.splitlines()
    return "\n".join(line for line in lines if line.startswith("!"))


def attribute(asked, node, name):
    listed = asked.ask("attribute", "list", "--node", node.name)["attributes"]
    return next((item["value"] for item in listed if item["name"] == name), "")


def test_a_guest_waits_for_space_and_continues(nodes, new_vm):
    n1 = nodes[0]
    n1.sh(f"""qemu-img create -q -f qcow2 /small/thin.qcow2 1M; chown {GUEST_UID} /small/thin.qcow2
              printf tick >/tmp/base; truncate -s 1M /tmp/base
              qemu-img rebase -u -F raw -b /tmp/base /small/thin.qcow2
              cat /dev/zero >/small/filler || true""")
    disk = """<disk type='file'><driver type='qcow2'/><source file='/small/thin.qcow2'/>
        <target dev='hda'/></disk><serial"""
    vm = new_vm("RestartAction=2", disk="", changes={"<serial": disk})
    vm.must("online")
    vm.wait_for_notice("the storage of its disk hda is full")
    pids = vm.pids(n1)
    assert "hda is full" in warnings(n1)
    vm.set("CheckCommand=test ! -e /small/filler", "CheckFailures=1", "IsAlivePollInterval=50")
    assert "free some space first" in vm.refuses("offline", instruction="shut-down")
    assert "free some space first" in vm.refuses("offline", instruction="save")
    time.sleep(4)  # Long enough for a resume in vain, during which a check would kill the guest.
    n1.sh("rm /small/filler")
    vm.wait_for_notice("is full", False)
    runs_on_with_its_memory(vm, n1)
    assert vm.pids(n1) == pids
    assert n1.holdfast("resource", "logs", vm.name).count("is full") == 3  # With both refusals.


def test_another_disk_error_fails_the_guest_with_its_reason(nodes, new_vm):
    n1 = nodes[0]
    n1.sh("printf tick >/tmp/broken; truncate -s 1M /tmp/broken; chmod 666 /tmp/broken")
    disk = """<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-drive'/>
        <arg value='if=ide,werror=stop,format=raw,file.driver=blkdebug,file.image.filename=/tmp/broken,file.inject-error.0.event=write_aio,file.inject-error.0.errno=5'/>
        </commandline></domain>"""  # noqa: E501
    vm = new_vm("RestartAction=1", "RestartThreshold=0", "RetryPeriodOnFailure=never", disk="",
                changes={"</domain>": disk})
    vm.call("online")
    assert "after a disk error" in vm.wait("Failed")
    assert "after a disk error" in n1.machine.try_run("holdfast", "why", vm.group).stdout


def test_a_refused_turn_off_names_the_way_past_a_shutdown(nodes, new_vm):
    vm = new_vm()
    vm.online()
    vm.press(nodes[0], "i")
    wait_for(lambda: "ignoring" in vm.console(), "it ignores the power button")
    vm.call("offline", instruction="shut-down")
    refusal = vm.call("offline", instruction="turn-off").stderr
    assert f"holdfast resource offline {vm.name} --force" in refusal
    nodes[0].holdfast("resource", "offline", vm.name, "--force", "--wait")
    assert vm.places() == []


def test_a_guest_leaves_a_dead_uplink_only_for_one_that_works(nodes, new_vm):
    n1, n2, n3 = nodes
    for node in nodes:
        node.sh("""mkdir -p /dev/net; test -e /dev/net/tun || mknod -m 666 /dev/net/tun c 10 200
                   ip link add br0 up type bridge; ip link add private up type bridge""")
    for node in n1, n3:
        node.sh("""ip link add uplink type veth peer name switch
                   ip link set uplink master br0 up; ip link set switch up""")
    vm = new_vm("RestartAction=2", "LinkTimeout=3s",
                changes={"<controller": NIC.format("br0") + NIC.format("private") + "<controller"})
    vm.online()
    wait_for(lambda: attribute(n1, n3, "holdfast-link-br0") == "up", "n3 reports its bridge")
    for node in n3, n1:
        node.sh("ip link set switch down")
        wait_for(lambda: "down" in attribute(n1, node, "holdfast-link-br0"), "the link is down")
    assert "br0 of n1, and its uplink uplink has no carrier" in warnings(n1)
    assert n1.ask("group", "show", vm.group)["dead_port_at_ms"] == 0
    n3.sh("ip link set switch up")
    wait_for(lambda: vm.places() == ["n3"], "the guest has moved", 60)
    runs_on_with_its_memory(vm, n3)
    assert "cannot reach" not in warnings(n1)


def test_placement_knows_the_memory_of_guests_and_nodes(nodes, new_vm):
    n1, n2, n3 = nodes

    def set_memory(node, mib):
        node.sh(f"echo 'MemTotal: {mib * 1024} kB' >/tmp/meminfo")

    def await_offer(node, mib):
        wait_for(lambda: attribute(n1, node, "holdfast-guest-memory-mib") == str(mib),
                 f"{node.name} offers {mib} MiB", 60)

    vm = new_vm(changes={">2</memory>": ">64</memory>"})
    vm.online()
    for node, mib in (n2, 40), (n3, 60):
        set_memory(node, mib)
        node.sh("mount --bind /tmp/meminfo /proc/meminfo")
    try:
        await_offer(n2, 36)
        await_offer(n3, 54)
        assert f"if node n1 fails, the guests of {vm.group} fit into no other" in warnings(n1)
        assert (f"group {vm.group} would not fit on n3: the guests there would exceed its memory "
                "by 10 MiB") in n1.machine.try_run("holdfast", "what-if", "node-down", "n1").stdout
        n1.holdfast("node", "set", "n2", "Capacities=guest-memory-mib=64")
        assert "fit into no other" not in warnings(n1)
    finally:
        for node in n2, n3:
            node.sh("umount /proc/meminfo")
