"""A planned move checks its target before it stops a guest, and returns one that cannot start."""
import pytest
from guests import give_libvirt, why_no_guests
from hosts import cluster, wait_for
from vms import OLDER_CPU_EMULATOR, vm_maker

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())

DRIVER = "/usr/local/lib/holdfast/drivers/vm"
HOST_CPU = {"/usr/bin/qemu-system-x86_64": "/usr/local/bin/qemu",
            "<features>": "<cpu mode='host-model'/><features>"}


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        for host in hosts:
            host.write("/usr/local/bin/qemu", OLDER_CPU_EMULATOR, 0o755)
        hosts[1].sh("touch /tmp/older-cpu")
        yield hosts


@pytest.fixture
def new_vm(nodes):
    with vm_maker(nodes) as make:
        yield make


def said(host, *words):
    done = host.machine.try_run("holdfast", *words)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def test_a_drain_to_an_older_cpu_never_stops_the_guest(nodes, new_vm):
    n1, n2 = nodes
    vm = new_vm(changes=HOST_CPU)
    vm.online()
    n1.holdfast("guest", "adopt", vm.name)
    process, reason = vm.pids(n1), f"{vm.name} does not fit on n2"
    wait_for(lambda: "could not keep its memory" in said(n1, "status")[1], "it is known", 90)
    assert "avx2" in said(n1, "cluster", "validate")[1]
    assert reason in said(n1, "what-if", "pause", "n1", "--drain")[1]
    for words in (("group", "move", vm.group), ("node", "pause", "n1", "--drain")):
        status, text = said(n1, *words, "--wait")
        assert status == 1 and reason in text and "avx2" in text, text
    assert vm.pids(n1) == process and "OfflinePending" not in n1.holdfast("events")
    assert "n2 has failed the check" in said(n1, "why", vm.group)[1]

    # Unchecked, the guest cannot migrate, is saved, fails on n2, and resumes on n1.
    status, text = said(n1, "node", "pause", "n1", "--drain", "--skip-check", "--wait")
    assert status == 1 and "came back" in text, text
    vm.wait_until_it_counts()
    assert vm.places() == ["n1"] and vm.boots() == 1 and vm.pids(n1) != process

    n1.holdfast("node", "resume", "n1")
    vm.move(n2, "turn-off")  # A guest that boots gets the CPU of its new node.


def test_a_move_is_checked_afresh_but_does_not_need_an_answer(nodes, new_vm):
    n1, n2 = nodes
    for host in nodes:
        host.sh("mkdir /tmp/export; truncate -s 1M /tmp/export/disk")
    vm = new_vm(changes={"<serial": "<disk type='file'><source file='/tmp/export/disk'/>"
                                    "<target dev='vdb'/><readonly/></disk><serial"})
    vm.online()
    n2.sh("mv /tmp/export /tmp/away")
    status, text = said(n1, "group", "move", vm.group, "--to=n2", "--wait")
    assert status == 1 and "keeps running on n1" in text and "/tmp/export/disk" in text, text
    n2.sh("mv /tmp/away /tmp/export")
    vm.move(n2)

    n1.write("/tmp/mute", '#!/bin/sh\n[ "$1" != could-start ] && exec /tmp/vm "$@"\n', 0o755)
    n1.sh(f"cp {DRIVER} /tmp/vm; mount --bind /tmp/mute {DRIVER}")
    try:
        vm.move(n1)
    finally:
        n1.sh(f"umount --lazy {DRIVER}")
    assert vm.boots() == 1
