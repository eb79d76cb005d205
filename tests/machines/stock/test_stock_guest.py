"""A guest on one Debian 13 whose libvirt and AppArmor have their defaults.

Each test leaves the guest Online.
"""
import json
import pathlib
import re
from collections.abc import Iterator

import pytest
from machines import why_not
from pages import step
from stock_cluster import create_cluster, install
from stock_guest import (assert_it_runs_confined, boots, denials, qemu_pids,
                         start_guest_without_holdfast, wait_until_it_counts)
from stock_machine import StockMachine, stock_machines, wait_until

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())

BACKUP_SCRIPT = step("back-up-a-guest.md", "cat >/usr/local/sbin/back-up-mail")
(RESOURCE,) = re.findall(r"resource lock (\w+)", BACKUP_SCRIPT)


def hand_over(node: StockMachine) -> None:
    node.sh(f"""holdfast group create mail
                holdfast resource create mail/{RESOURCE} --type vm Domain=mail \\
                    StatePath=/shared/states
                holdfast guest adopt {RESOURCE}
                holdfast group online mail --node n1 --wait""")


class Node:
    """The machine of a one-node cluster, and what was seen there before the hand-over."""

    def __init__(self, machine: StockMachine):
        self.machine = machine
        self.denials = start_guest_without_holdfast(machine)
        self.pids = qemu_pids(machine)


class TestOneMachine:
    @pytest.fixture(scope="class")
    def node(self, files: pathlib.Path) -> Iterator[Node]:
        with stock_machines("guest", 1, files) as (machine,):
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
        n1.sh("holdfast group offline mail --set vm=save --wait; ls /shared/states/*/*.saved")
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

    def test_the_guest_boots_from_a_restored_disk(self, n1: StockMachine) -> None:
        before = boots(n1)
        n1.sh(f"mkdir -p /backup/mail\n{BACKUP_SCRIPT}\nback-up-mail full")
        for words in ("virtnbdrestore", "vm=turn-off", "group online mail --wait"):
            n1.sh(step("back-up-a-guest.md#restore-a-guest", words))
        wait_until_it_counts(n1)
        assert boots(n1) == before + 1
        n1.sh("ls /shared/mail.qcow2~; back-up-mail full")

    def test_the_cold_backup_of_the_manual_has_the_disk(self, n1: StockMachine) -> None:
        n1.sh("mkdir -p /backup\n" + step("back-up-a-guest.md", "cold backup"))
        n1.sh("qemu-img convert -O raw /backup/mail-cold.qcow2 /tmp/raw")
        assert n1.sh("head -c 4 /tmp/raw") == "tick"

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
