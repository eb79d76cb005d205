"""Types in the how-to pages for a guest's backup and restore, with libvirt and virtnbdbackup."""
import contextlib
import re
import shutil
import subprocess
from collections.abc import Iterator

import pytest
from guests import FILES, LIBVIRT, Guest, give_libvirt, why_no_guests
from hosts import Host, cluster, wait_for
from linux_guest import LinuxGuest, count_records, qcow2_disk
from pages import step
from typed_pages import Page, Shell, machine_shell

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests()),
              pytest.mark.skipif(not shutil.which("virtnbdbackup"),
                                 reason="needs virtnbdbackup: make deps FOR=test-all")]

IMAGE, RESTORED = "/shared/mail.qcow2", "/shared/restored/mail.qcow2"
CHAIN = "/backup/mail/current"
WARNING = "must be a full one"


def shell(host: Host) -> Shell:
    """The backup tools can report an error, and yet exit with 0. Newer ones print colours."""
    def run(script: str) -> tuple[int, str]:
        exit_status, output = machine_shell(host.machine.try_run)(script)
        return exit_status or int("ERROR" in output), re.sub(r"\x1b\[\d+m", "", output)
    return run


def status(host: Host) -> str:
    return " ".join(host.machine.try_run("holdfast", "cluster", "status").stdout.split())


def wait_for_warning(host: Host, present: bool = True) -> None:
    wait_for(lambda: (WARNING in status(host)) == present, f"the warning is shown: {present}", 60)


def wait_until_unlocked(host: Host) -> None:
    """The driver's lock outlasts a backup, on a slow machine by more than a stop waits for."""
    wait_for(lambda: not host.ask("resource", "show", "guest")["locks"], "the lock has ended", 60)


def assert_the_chain_is_closed(owner: Host) -> None:
    """Without the page's script, the tool defines the lost checkpoints again, and then fails."""
    refused = owner.machine.try_run("virtnbdbackup", "-d", "mail", "-l", "inc", "-o", CHAIN)
    assert refused.returncode != 0, refused.stderr
    wait_for(lambda: not owner.sh("virsh checkpoint-list mail --name"),
             "the checkpoints without bitmaps are deleted again", 60)
    assert WARNING in status(owner)


def data_files(host: Host) -> list[str]:
    return host.sh(f"cd {CHAIN}; ls *.data").split()


@contextlib.contextmanager
def hypervisors(count: int) -> Iterator[list[Host]]:
    """Nodes with libvirt, /backup and the page's script."""
    with cluster(count) as nodes:
        subprocess.run(["cc", "-shared", "-fPIC", "-o", nodes[0].path("/shared/as_nfs.so"),
                        FILES / "as_nfs.c"], check=True)
        for node in nodes:
            node.write(f"{LIBVIRT}/etc/ld.so.preload", "/shared/as_nfs.so\n")
            node.sh("mkdir -p /shared/backup; ln -s /shared/backup /backup")
            node.sh("mkdir -p /var/lib/libvirt; rm -rf /var/lib/libvirt/qemu; "
                    f"ln -s {LIBVIRT}/lib/libvirt/qemu /var/lib/libvirt/qemu")
            node.sh(step("back-up-a-guest.md", "cat >/usr/local/sbin/back-up-mail"))
        give_libvirt(nodes)
        yield nodes


def bring_online(guest: Guest) -> None:
    n1 = guest.hosts[0]
    n1.holdfast("group", "create", "mail")
    n1.holdfast("resource", "create", "mail/guest", "--type", "vm", *guest.properties)
    n1.holdfast("group", "online", "mail", "--node", "n1", "--wait")


def ticks(host: Host, image: str) -> int:
    """The count that the counting guest has written to this image."""
    host.sh(f"qemu-img convert --force-share -O raw {image} /tmp/raw")
    sector = host.path("/tmp/raw").read_bytes()
    assert sector[:4] == b"tick"
    return int.from_bytes(sector[4:8], "little")


def test_the_how_tos() -> None:
    with hypervisors(2) as (n1, n2), Page("how-to/back-up-a-guest.md#take-backups") as backup, \
            Page("how-to/back-up-a-guest.md#restore-a-guest") as restore:
        # The BIOS drives a virtio disk only if it may boot from it.
        guest = Guest([n1, n2], "mail", {**qcow2_disk(IMAGE), "</os>": "<boot dev='hd'/></os>"})
        n1.write("/tmp/raw", "tick".ljust(1 << 20, "\0"))
        n1.sh(f"qemu-img convert -O qcow2 /tmp/raw {IMAGE}")
        bring_online(guest)
        guest.wait_until_it_counts()

        backup.type(shell(n1), "back-up-mail full\n")
        wait_until_unlocked(n1)
        n1.holdfast("group", "move", "mail", "--to", "n2", "--wait")
        assert "does not run on this node" in backup.type(shell(n1), "back-up-mail inc", fails=True)
        guest.wait_until_it_counts()
        before = ticks(n1, IMAGE)
        backup.type(shell(n2), "back-up-mail inc")
        wait_until_unlocked(n2)
        backup.type(shell(n2), "ls /backup")
        restore.type(shell(n1), "virtnbdrestore")
        backed_up = ticks(n1, RESTORED)
        assert backed_up >= before > 0

        # The restore turns the guest's count back.
        guest.wait_until_it_counts()
        restore.type(shell(n1), "vm=turn-off")
        restore.type(shell(n1), "group online mail --wait")
        guest.wait_until_it_counts()
        assert guest.boots() == 2
        assert_it_counts_from(guest, backed_up)
        wait_for_warning(n1)
        assert_the_chain_is_closed(n2)
        backup.type(shell(n2), "back-up-mail full\n")
        wait_for_warning(n1, False)

        # A crash loses the bitmaps, as a power cut does.
        n2.sh(f"kill -KILL {guest.pids(n2)[0]}")
        wait_for(lambda: guest.boots() == 3, "the guest is restarted", 120)
        assert n1.wait("group", "mail", "Online")["owner"] == "n2"
        wait_for_warning(n1)
        backup.type(shell(n1), "holdfast status", repeat=True)
        backup.type(shell(n2), "back-up-mail inc")
        wait_until_unlocked(n2)
        assert data_files(n2) == ["vda.full.data"]
        assert len(n2.sh("ls -d /backup/mail/until-*").split()) == 2
        wait_for_warning(n1, False)

        before = ticks(n1, IMAGE)
        backup.type(shell(n1), "cold backup")
        guest.wait_until_it_counts()
        assert guest.boots() == 4
        cold = ticks(n1, "/backup/mail-cold.qcow2")
        assert cold > before and "goodbye" in guest.console()

        # The cold backup replaces the image of a saved guest.
        n1.holdfast("group", "offline", "mail", "--wait")
        n1.sh(f"cp /backup/mail-cold.qcow2 {RESTORED}")
        assert not n1.succeeds("holdfast group offline mail --set vm=turn-off --wait")
        n1.sh(f"mv -b {RESTORED} /shared/mail.qcow2")
        restore.type(shell(n1), "group online mail --wait", fails=True)
        assert guest.states() == ["saved"]
        restore.type(shell(n1), "vm=discard-state")
        guest.wait_until_it_counts()
        assert guest.boots() == 5
        assert_it_counts_from(guest, cold)


def assert_it_counts_from(guest: Guest, first: int) -> None:
    """Its disk had this count when it last booted. It counts there, and then on its console."""
    def since_boot() -> int:
        return int(guest.console()[-1])

    least, on_disk, most = since_boot(), ticks(guest.hosts[0], IMAGE), since_boot() + 1
    assert least <= on_disk - first <= most


@pytest.mark.explore
@pytest.mark.safety
def test_each_backup_of_a_linux_guest_restores_with_all_its_records() -> None:
    # For each backup: its chain's number, its checkpoint, and the least and the most records.
    backups: list[tuple[int, int, int, int]] = []

    def back_up(level: str, chain: int, checkpoint: int) -> None:
        guest.wait_for_records(10)
        least = guest.stored()
        exit_status, output = shell(owner())(f"back-up-mail {level}")
        assert exit_status == 0, output
        backups.append((chain, checkpoint, least, guest.stored() + 1))
        assert len(data_files(n1)) == checkpoint + 1
        wait_until_unlocked(n1)
        guest.wait_for_records(10)  # The next step must not lose track of these.

    def owner() -> Host:
        name = n1.wait("group", "mail", "Online", 300)["owner"]
        return next(node for node in (n1, n2, n3) if node.name == name)

    with hypervisors(3) as (n1, n2, n3):
        guest = LinuxGuest([n1, n2, n3], "mail", IMAGE)
        bring_online(guest)
        back_up("full", 0, 0)
        back_up("inc", 0, 1)

        n1.holdfast("group", "offline", "mail", "--set", "vm=shut-down", "--wait")
        n1.holdfast("group", "online", "mail", "--wait")
        back_up("inc", 0, 2)

        for checkpoint, (node, action) in enumerate([(n2, "save"), (n3, "live-migrate")], 3):
            n1.holdfast("group", "move", "mail", "--to", node.name, "--set", f"vm={action}",
                        "--wait")
            back_up("inc", 0, checkpoint)
        assert guest.boots() == 2 and WARNING not in status(n1)

        n3.machine.cut_power()
        wait_for(lambda: guest.boots() == 3, "the guest boots on another node", 600)
        wait_for_warning(n1)
        assert_the_chain_is_closed(owner())
        back_up("inc", 1, 0)
        wait_for_warning(n1, False)
        back_up("inc", 1, 1)
        n1.holdfast("group", "offline", "mail", "--set", "vm=shut-down", "--wait")

        chains = [n1.sh("ls -d /backup/mail/until-*"), CHAIN]
        restore = step("back-up-a-guest.md#restore-a-guest", "virtnbdrestore").strip()
        for chain, checkpoint, least, most in backups:
            said = n1.sh(f"rm -rf /shared/restored; {restore.replace(CHAIN, chains[chain])} "
                         f"--until virtnbdbackup.{checkpoint} 2>&1")
            count = count_records(n1, RESTORED)
            print(f"chain {chain}, backup {checkpoint}: {count} records, {least} acknowledged")
            assert "ERROR" not in said and least <= count <= most
