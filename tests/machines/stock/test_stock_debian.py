"""A guest on a Debian 13 whose libvirt and AppArmor have their defaults: `make test-stock`.

The guest is that of counter.asm. It begins at 1 whenever it boots, so its console shows whether it
has kept its memory. Each test of one machine leaves the guest Online.
"""
import json
import pathlib
import re
import shutil
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator

import guests
import pytest
from linux_guest import qcow2_disk
from machines import NETWORK, why_not
from pages import step
from stock_image import make_image
from stock_machine import FILES, SLOW_S, StockMachine, stock_machines

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())

BACKUP_SCRIPT = step("back-up-a-guest.md", "cat >/usr/local/sbin/back-up-mail")
(RESOURCE,) = re.findall(r"resource lock (\w+)", BACKUP_SCRIPT)
CONSOLE = "/var/log/libvirt/qemu/mail.console"
TIMING = r"[timing]\nlease_ms = 30000\nelection_ms = 5000\nheartbeat_ms = 1000\npulse_ms = 2000\n"


def wait_until(holds: Callable[[], object], what: str) -> None:
    """Polls slowly, since each look takes the machine's only CPU from what is awaited."""
    end = time.monotonic() + SLOW_S
    while not holds():
        assert time.monotonic() < end, f"not within {SLOW_S} s: {what}"
        time.sleep(5)


@pytest.fixture(scope="module")
def files(package: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The packages, and the guest's floppy and definition."""
    directory = tmp_path_factory.mktemp("files")
    packages = [package, *package.parent.glob("holdfast-libvirt_*.deb")]
    make_image(packages)
    for one in packages:
        shutil.copy(one, directory)
    subprocess.run(["nasm", "-f", "bin", "-o", directory / "counter.img",
                    guests.FILES / "counter.asm"], check=True)
    xml = (guests.FILES / "counter.xml").read_text()
    # The BIOS drives a virtio disk only if it may boot from it.
    changes = {**qcow2_disk("/shared/mail.qcow2"), "</os>": "<boot dev='hd'/></os>",
               "<driver type='qcow2'/>": "<driver type='qcow2' cache='none'/>",
               "<serial type='unix'>": "<serial type='pty'>",
               "<source mode='bind' path='/run/@NAME@.keyboard'/>": "",
               "@DIR@/@NAME@.console": CONSOLE,
               "@NAME@": "mail", "@UUID@": str(uuid.uuid4()), "@DIR@": "/shared"}
    for old, new in changes.items():
        assert old in xml
        xml = xml.replace(old, new)
    (directory / "mail.xml").write_text(xml)
    return directory


# ------------------------------------------------------------------ observations

def console(node: StockMachine) -> list[int]:
    """The numbers that the guest has counted on this machine."""
    lines = node.try_run("cat", CONSOLE).stdout.split("\n")[:-1]
    return [int(line) for line in lines if line.isdecimal()]


def boots(node: StockMachine) -> int:
    """A guest that is killed within a line spoils the 1 of its next boot, but not the 2 and 3."""
    numbers = console(node)
    return list(zip(numbers, numbers[1:])).count((2, 3))


def wait_until_it_counts(node: StockMachine) -> None:
    before = len(console(node))
    wait_until(lambda: len(console(node)) > before + 5, f"the guest counts on {node.name}")


def qemu_pids(node: StockMachine) -> list[str]:
    found = node.try_run("pgrep", "-f", "^/usr/bin/qemu-system-x86_64 -name guest=mail,")
    return found.stdout.split()


def assert_it_runs_confined(node: StockMachine) -> None:
    wait_until_it_counts(node)
    (pid,) = qemu_pids(node)
    assert re.fullmatch(r"libvirt-[-0-9a-f]+ \(enforce\)", node.sh(f"cat /proc/{pid}/attr/current"))


def denials(node: StockMachine) -> set[str]:
    """What AppArmor has refused in all boots, without the numbers of processes and the like."""
    lines = node.sh("journalctl --quiet --no-pager --output=cat _TRANSPORT=kernel _TRANSPORT=audit")
    facts = re.compile(r'\b(?:operation|name|capname|comm)="[^"]*"')
    return {re.sub(r"\d+", "N", " ".join(facts.findall(line)))
            for line in lines.split("\n") if 'apparmor="DENIED"' in line}


# ------------------------------------------------------------------ setting up

def start_guest_without_holdfast(node: StockMachine) -> set[str]:
    """Returns the denials that libvirt causes alone."""
    node.sh(f"""mkdir -p /shared/states
                cp {FILES}/counter.img /shared
                printf tick >/tmp/raw; truncate -s 1M /tmp/raw
                qemu-img convert -O qcow2 /tmp/raw /shared/mail.qcow2
                virsh define {FILES}/mail.xml
                virsh start mail""")
    assert_it_runs_confined(node)
    assert node.sh("cat /proc/$(pidof -s libvirtd)/attr/current") == "libvirtd (enforce)"
    return denials(node)


def install(node: StockMachine) -> None:
    assert node.sh("cat /etc/debian_version").startswith("13.")
    node.sh(f"dpkg --install {FILES}/*.deb; systemctl disable libvirt-guests")


def create_cluster(node: StockMachine) -> None:
    node.sh(f"""holdfast cluster create
                systemctl stop holdfastd
                printf '{TIMING}' >>/etc/holdfast/holdfast.conf
                systemctl start holdfastd
                holdfast wait node n1 up --timeout 10min""")


def hand_over(node: StockMachine) -> None:
    node.sh(f"""holdfast group create mail
                holdfast resource create mail/{RESOURCE} --type vm Domain=mail \\
                    StatePath=/shared/states
                holdfast guest adopt {RESOURCE}
                holdfast group online mail --node n1 --wait""")


# ------------------------------------------------------------------ one machine

class Node:
    """The machine of a one-node cluster, and what was seen there before the hand-over."""

    def __init__(self, machine: StockMachine):
        self.machine = machine
        self.denials = start_guest_without_holdfast(machine)
        self.pids = qemu_pids(machine)


class TestOneMachine:
    @pytest.fixture(scope="class")
    def node(self, files: pathlib.Path) -> Iterator[Node]:
        with stock_machines(1, files) as (machine,):
            node = Node(machine)
            install(machine)
            create_cluster(machine)
            hand_over(machine)
            yield node

    @pytest.fixture
    def n1(self, node: Node) -> Iterator[StockMachine]:
        """After each test the guest runs, and AppArmor has refused nothing new."""
        yield node.machine
        assert_it_runs_confined(node.machine)
        assert denials(node.machine) <= node.denials

    def test_a_running_guest_is_handed_over(self, node: Node, n1: StockMachine) -> None:
        assert qemu_pids(n1) == node.pids and boots(n1) == 1
        assert "<name>mail</name>" in n1.sh(f"holdfast guest show {RESOURCE}")
        assert json.loads(n1.sh("holdfast --json group show mail"))["state"] == "Online"

    def test_a_saved_guest_resumes(self, n1: StockMachine) -> None:
        before = boots(n1)
        n1.sh("holdfast group offline mail --set vm=save --wait; ls /shared/states/*.saved")
        assert qemu_pids(n1) == []
        n1.sh("holdfast group online mail --wait")
        wait_until_it_counts(n1)
        assert boots(n1) == before

    def test_the_backup_of_the_manual_restores(self, n1: StockMachine) -> None:
        n1.sh(f"mkdir -p /backup/mail\n{BACKUP_SCRIPT}")
        for command in ("back-up-mail full", "back-up-mail inc",
                        "virtnbdrestore -i /backup/mail/current -o /tmp/restored"):
            assert "ERROR" not in n1.sh(f"{command} 2>&1")  # The tools may exit with 0 even so.
        assert len(n1.sh("ls /backup/mail/current/*.data").split()) == 2
        n1.sh("qemu-img convert -O raw /tmp/restored/mail.qcow2 /tmp/raw")
        assert n1.sh("head -c 4 /tmp/raw") == "tick"
        assert int(n1.sh("od -An -j4 -N4 -tu4 /tmp/raw")) > 0

    def test_a_manual_start_is_refused(self, n1: StockMachine) -> None:
        n1.sh("holdfast group offline mail --set vm=save --wait")
        wait_until(lambda: n1.sh("virsh domstate mail") == "shut off", "libvirt knows of the stop")
        done = n1.try_run("virsh", "start", "mail")
        assert done.returncode != 0 and "`holdfast group online mail`" in done.stderr, done.stderr
        assert qemu_pids(n1) == []
        n1.sh("holdfast group online mail --wait")

    def test_a_guest_does_not_outlive_its_monitor(self, n1: StockMachine) -> None:
        before, (pid,) = boots(n1), qemu_pids(n1)
        n1.sh("kill -KILL $(cat /var/lib/holdfast/monitor.pid)")

        def was_replaced() -> bool:
            pids = qemu_pids(n1)
            assert pid not in pids or pids == [pid], "the guest runs twice"
            return pid not in pids and boots(n1) == before + 1
        wait_until(was_replaced, "the guest was killed, and has booted")
        n1.sh("holdfast wait group mail online --timeout 10min")

    def test_a_reboot_saves_and_resumes_the_guest(self, n1: StockMachine) -> None:
        before, boot_id = boots(n1), n1.sh("cat /proc/sys/kernel/random/boot_id")
        n1.reboot()
        assert n1.sh("cat /proc/sys/kernel/random/boot_id") != boot_id
        wait_until(lambda: qemu_pids(n1), "the guest is started")
        n1.sh("holdfast wait group mail online --timeout 10min")
        wait_until_it_counts(n1)
        assert boots(n1) == before

    def test_a_denial_would_have_been_seen(self, node: Node) -> None:
        """This comes last, since it leaves a denial. The tool's default socket is not allowed."""
        done = node.machine.try_run(*"virtnbdbackup -d mail -l copy -o /backup/denied".split())
        assert done.returncode != 0
        wait_until(lambda: any("/var/tmp/virtnbdbackup" in one for one in denials(node.machine)),
                   "the denial is logged")


# ------------------------------------------------------------------ two machines

def test_two_machines_migrate_a_guest_without_any_set_up(files: pathlib.Path) -> None:
    with stock_machines(2, files) as machines:
        n1, n2 = machines
        n1.sh(f"""mkdir /srv/shared
                  echo '/srv/shared {NETWORK}.0/24(rw,no_root_squash,no_subtree_check)' \\
                      >>/etc/exports
                  systemctl start nfs-server""")
        for node in machines:
            node.sh(f"mount --mkdir -t nfs4 {n1.address}:/srv/shared /shared")
            install(node)
        n2.sh("virsh domcapabilities")  # The first examination of QEMU outlasts a standby check.
        known = start_guest_without_holdfast(n1) | denials(n2)
        create_cluster(n1)
        token = json.loads(n1.sh("holdfast --json node invite n2"))["token"]
        n2.sh(f"holdfast node join {token} --wait")
        hand_over(n1)

        n1.sh("holdfast group move mail --to n2 --wait")
        assert_it_runs_confined(n2)
        assert "migrated live" in n2.sh(f"holdfast resource logs {RESOURCE}")
        assert qemu_pids(n1) == [] and boots(n2) == 0 and console(n2)[1] > console(n1)[-1]
        n1.sh("ls /run/holdfast-holds/cpu-features-*")  # The check's trial of QEMU has worked.
        refused = n1.try_run("virsh", "create", f"{FILES}/mail.xml")
        assert refused.returncode != 0 and "is Online on n2" in refused.stderr, refused.stderr
        assert denials(n1) | denials(n2) <= known
