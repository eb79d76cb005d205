"""The standby check of a guest: what libvirt and QEMU on a node make of its XML."""
import json
import re
import shutil

import msgpack
import pytest
from faults.rpc import Refused, Rpc
from guests import Guest, give_libvirt, give_swtpm, why_no_guests
from hosts import SOCKET, cluster, wait_for
from vms import OLDER_CPU_EMULATOR, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())

TOPOLOGY = "<vcpu>2</vcpu><cpu><topology sockets='1' cores='1' threads='1'/></cpu><features>"
SLOT = "<address type='pci' bus='0' slot='9' function='0'/>"


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        yield hosts


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


@pytest.fixture(scope="module")
def spare(nodes):
    """A guest that has no resource, and never runs."""
    return Guest(nodes, "spare")


def ask(host, guest, **fields):
    host.path("/tmp/question").write_bytes(msgpack.packb({
        "type": "vm", "dir": "/tmp", "node": host.name,
        "properties": {"Domain": guest.xml, "StatePath": guest.state_path}, **fields}))
    return host.sh("/usr/local/lib/holdfast/drivers/vm could-start </tmp/question")


def answer_with(text, host, guest, **fields):
    """The check finds nothing while libvirtd or QEMU is slow."""
    return wait_for(lambda: ask(host, guest, **fields), f"the check names {text}", 60,
                    until=lambda answer: text in answer)


def edited(guest, old, new):
    return guest.hosts[0].path(guest.xml).read_text().replace(old, new)


def with_device(guest, device):
    return edited(guest, "</devices>", f"{device}</devices>")


@pytest.mark.parametrize("old, new, said", [
    ("<features>", TOPOLOGY, "topology"),
    ("'pc'", "'pc-i440fx-99.0'", "pc-i440fx-99.0"),
    ("<features>", "<cpu><model>Nonesuch</model></cpu><features>", "Nonesuch"),
    ("<boot", "<loader type='pflash' readonly='yes'>/no.fd</loader><boot", "firmware /no.fd"),
    ("</name>", "</nam>", "line 4")])
def test_a_definition_that_would_not_boot_is_named(nodes, spare, old, new, said):
    answer_with(said, nodes[1], spare, thorough=True, definition=edited(spare, old, new))


@pytest.mark.parametrize("device, said", [
    ("<disk type='volume'><source pool='p7' volume='v'/><target dev='vdb'/></disk>", "pool p7"),
    ("<disk type='network'><auth username='u'><secret type='ceph' usage='s7'/></auth>"
     "<source protocol='rbd' name='a/b'/><target dev='vdb'/></disk>", "secret"),
    ("<filesystem><source dir='/d7'/><target dir='d'/></filesystem>", "shared directory /d7"),
    ("<interface type='network'><source network='n7'/></interface>", "network n7"),
    ("<interface type='user'><mac address='01:00:00:00:00:01'/></interface>", "multicast"),
    (2 * f"<interface type='user'>{SLOT}</interface>", "double use of PCI Address"),
    ("<hostdev type='pci'><source><address domain='0x77' bus='0' slot='1' function='0'/></source>"
     "</hostdev>", "PCI device 0077:00:01.0"),
    ("<graphics type='vnc' passwd='hunter2' sharePolicy='hunter2'/>", "'*******'")])
def test_a_device_that_the_node_could_not_provide_is_named(nodes, spare, device, said):
    answer_with(said, nodes[1], spare, thorough=True, definition=with_device(spare, device))


def test_what_only_a_start_can_prepare_is_no_fault_and_is_left_alone(nodes, spare):
    nodes[1].write("/tmp/plug", "#!/bin/sh\n: >/tmp/plugged\n", 0o755)
    definition = with_device(spare, """
        <interface type='ethernet'><script path='/tmp/plug'/></interface>
        <disk type='volume'><source pool='p7' volume='v'/><target dev='vdb'/></disk>
        <hostdev type='usb'><source><vendor id='0x1'/><product id='0x1'/></source></hostdev>""")
    definition = definition.replace("<controller type='usb' model='none'/>", "").replace(
        "<features>", "<vcpu placement='auto'>1</vcpu><features>")
    # The schema is checked last, so this finding shows that libvirt has accepted the rest.
    answer_with("<misspelt>", nodes[1], spare, has_maker=True, proposed=True,
                definition=definition.replace("<features>", "<misspelt/><features>"))
    assert not nodes[1].path("/tmp/plugged").exists()


# Abridged from what virt-install makes for a recent Linux, without the firmware.
DESKTOP = """<domain type='qemu'><name>desktop</name><memory unit='MiB'>64</memory><vcpu>2</vcpu>
  <metadata><libosinfo:libosinfo xmlns:libosinfo='http://libosinfo.org/xmlns/libvirt/domain/1.0'>
    <libosinfo:os id='http://debian.org/debian/12'/></libosinfo:libosinfo></metadata>
  <memoryBacking><source type='memfd'/><access mode='shared'/></memoryBacking>
  <os><type arch='x86_64' machine='q35'>hvm</type></os><cpu mode='host-model'/>
  <features><acpi/><apic/><vmport state='off'/><smm state='on'/></features>
  <devices><emulator>/usr/bin/qemu-system-x86_64</emulator>
    <disk type='file'><driver type='raw' discard='unmap'/>
      <source file='/shared/guests/counter.img'/><target dev='vda' bus='virtio'/>
      <boot order='1'/></disk>
    <disk type='file' device='cdrom'><target dev='sda' bus='sata'/><readonly/></disk>
    <controller type='usb' model='qemu-xhci' ports='15'/>
    <filesystem accessmode='passthrough'><driver type='virtiofs'/>
      <binary path='/shared/virtiofsd'/><source dir='/shared'/><target dir='shared'/></filesystem>
    <interface type='user'><mac address='52:54:00:00:00:07'/><model type='virtio'/><boot order='2'/>
      <address type='pci' bus='1' slot='0' function='0'/></interface>
    <console type='pty'/><input type='tablet' bus='usb'/><vsock model='virtio'/>
    <channel type='unix'><source mode='bind'/><target type='virtio' name='org.qemu.guest_agent.0'/>
    </channel>
    <tpm model='tpm-crb'><backend type='emulator'/></tpm>
    <graphics type='vnc' port='-1' passwd='secret'/><video><model type='vga'/></video>
    <sound model='ich9'/><memballoon model='virtio'/>
    <rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
  </devices></domain>"""


@pytest.mark.skipif(not shutil.which("swtpm_setup"), reason="needs swtpm: make deps FOR=test-all")
def test_a_guest_as_virt_install_makes_it_raises_no_alarm(nodes, spare):
    give_swtpm(nodes[1])
    nodes[1].write("/shared/virtiofsd", """#!/bin/sh\necho '{"type": "fs"}'\n""", 0o755)
    assert ask(nodes[1], spare, definition=DESKTOP, proposed=True) == ""


def test_a_misspelt_element_refuses_an_edit_but_no_start(nodes, spare):
    definition = edited(spare, "<readonly/>", "<redonly/>")
    assert answer_with("line 13", nodes[1], spare, definition=definition,
                       proposed=True).startswith("<redonly>")
    answer_with("risk=<redonly>", nodes[1], spare, definition=definition, thorough=True)
    assert ask(nodes[1], spare, definition=definition) == ""


def test_another_domain_with_its_name_or_uuid_is_named(nodes, spare):
    n2 = nodes[1]
    n2.sh(f"virsh define {spare.xml}")
    try:
        assert ask(n2, spare) == ""
        answer_with("domain spare on this node has the same UUID", n2, spare,
                    definition=edited(spare, ">spare<", ">clone<"))
        answer_with("spare with another UUID", n2, spare,
                    definition=edited(spare, spare.uuid, 32 * "7"))
    finally:
        n2.sh("virsh undefine spare")


def test_a_running_or_saved_guest_needs_what_it_has_now(nodes, new_vm):
    n1, n2 = nodes
    for host in nodes:
        host.write("/usr/local/bin/qemu", OLDER_CPU_EMULATOR, 0o755)
    vm = new_vm(changes={"/usr/bin/qemu-system-x86_64": "/usr/local/bin/qemu",
                         "<features>": "<cpu mode='host-model'/><features>"})
    assert ask(n1, vm, task="running-xml") == ""
    vm.online()
    n1.sh("truncate -s 1M /tmp/local.img")
    running = answer_with("avx2", n1, vm, task="running-xml")
    assert ask(n2, vm, running_xml=running) == ""
    answer_with("needs 9000000 MiB of memory", n2, vm,
                running_xml=running.replace(">2048<", f">{9000000 << 10}<"))
    answer_with("pc-i440fx-99.0", n2, vm, thorough=True,
                running_xml=re.sub(r"pc-i440fx-[\d.]+", "pc-i440fx-99.0", running))
    n2.write("/tmp/older-cpu", "")
    lack = answer_with("CPU lacks", n2, vm, running_xml=running, before_move=True)
    assert lack.strip().endswith(": avx2")
    assert ask(n2, vm) == ""  # It would boot there.
    n2.path("/tmp/older-cpu").unlink()
    assert ask(n2, vm, running_xml=running) == lack  # A routine check starts no QEMU.
    assert ask(n2, vm, running_xml=running, before_move=True) == ""

    vm.virsh(f"attach-disk {vm.name} /tmp/local.img vdb")
    answer_with("disk /tmp/local.img", n2, vm,
                running_xml=answer_with("local.img", n1, vm, task="running-xml"))
    vm.offline("save")
    for record in n1.path(vm.state_path).glob("*/*.kept-*/devices.xml"):
        record.unlink()  # Now only the saved state knows of the disk.
    paths = [n1.ask("resource", "show", vm.name)["state_directory"]]  # As the daemon asks.
    answer_with("disk /tmp/local.img", n2, vm, state_paths=paths)
    assert ask(n1, vm, state_paths=paths) == ""


# ------------------------------------------------------------------ copies of definitions

def validation_says(host, reason, subject):
    done = host.machine.try_run("holdfast", "--json", "cluster", "validate")
    return " ".join(f"{f['text']} {f['fix']}" for f in json.loads(done.stdout)["findings"]
                    if (f["reason"], f["subject"]) == (reason, subject))


def validation_finds(host, reason, subject):
    return wait_for(lambda: validation_says(host, reason, subject), f"{reason} is found", 60)


def test_copies_that_differ_are_named_while_the_guest_runs_or_is_off(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm()
    for host in nodes:
        vm.virsh(f"define {vm.xml}", host)
    vm.set(f"Domain={vm.name}")
    vm.virsh(f"desc {vm.name} --config a note", n2)
    vm.online()
    assert validation_says(n2, "definitions-differ", vm.name) == ""
    vm.virsh(f"attach-disk {vm.name} {vm.xml} vdb --config")
    said = validation_finds(n2, "definitions-differ", vm.name)
    assert "on n1 and n2 differ in the disks" in said and f"holdfast guest adopt {vm.name}" in said
    vm.offline("turn-off")
    vm.virsh(f"attach-disk {vm.name} {vm.xml} vdb --config", n2)
    assert validation_says(n2, "definitions-differ", vm.name) == ""

    n1.sh(f"cp {vm.xml} /tmp/own.xml")
    n2.sh(f"sed 's|>destroy<|>restart<|' {vm.xml} >/tmp/own.xml")
    vm.set("Domain=/tmp/own.xml")
    assert "differ in a setting" in validation_finds(n1, "definitions-differ", vm.name)
    balloon = "<memballoon model='none'/>"
    n2.write("/tmp/own.xml", with_device(vm, balloon).replace(balloon, "<!-- moved -->", 1))
    assert validation_says(n1, "definitions-differ", vm.name) == ""


def test_the_status_names_a_bad_edit_a_clone_and_a_copy_that_differs(nodes, new_vm):
    n1, n2 = nodes
    card = "<interface type='user'><mac address='{}'/></interface></devices>".format
    bad = new_vm(changes={"</devices>": card("52:54:00:0a:00:01")})
    twin = new_vm(changes={"</devices>": card("52:54:0:A:0:1")})
    twin.virsh(f"define {twin.xml}")
    twin.edit(">2</memory>", ">4</memory>")
    twin.virsh(f"define {twin.xml}", n2)
    twin.set(f"Domain={twin.name}")
    bad.online()
    bad.edit("<features>", TOPOLOGY)
    expected = [f"guest {bad.name} could not boot on its owner n1: libvirt rejects",
                f"guests {bad.name} and {twin.name} have the same MAC address, 52:54:00:0a:00:01",
                f"definitions of guest {twin.name} on n1 and n2 differ in the memory"]
    wait_for(lambda: " ".join(n2.machine.try_run("holdfast", "cluster", "status").stdout.split()),
             "the status warns", 60, until=lambda said: all(text in said for text in expected))
    assert "topology" not in n2.machine.try_run("holdfast", "cluster", "status").stdout
    found = validation_finds(n2, "cannot-start", bad.name)
    assert "Node n1 could not start" in found and "topology" in found

    bad.edit(bad.uuid, twin.uuid.upper())
    assert "the same UUID" in validation_finds(n1, "guests-collide", twin.name)


def test_a_held_guest_is_checked_when_it_is_edited_and_against_other_guests(nodes, new_vm):
    held, clone = new_vm(), new_vm()
    rpc = Rpc(str(nodes[0].path(SOCKET)))

    def refusal(old, new):
        try:
            rpc.call("guest.define", name=held.name, xml=edited(held, old, new), check_only=True)
        except Refused as refused:
            return refused.message
        return ""

    held.set(f"Domain={held.name}")
    rpc.call("guest.define", name=held.name, xml=nodes[0].path(held.xml).read_text())
    wait_for(lambda: "<redonly>" in refusal("<readonly/>", "<redonly/>"), "the edit is refused", 60)
    held.virsh(f"define {held.xml}")
    assert refusal(f">{held.name}<", ">renamed<") == ""
    clone.edit(clone.uuid, held.uuid)
    assert "UUID" in validation_finds(nodes[1], "guests-collide", held.name)
