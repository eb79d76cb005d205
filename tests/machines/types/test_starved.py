"""Resources on a node whose CPU another program keeps busy. tests/unit/resources/starved.c has the
limits that the monitor keeps itself."""
import glob
import pathlib
import time

import engines
import pytest
from guests import give_libvirt, why_no_guests, with_used_memory
from hosts import DATA, Host, cluster, wait_for
from replicated import database
from starving import outer_pids, starved
from vms import Vm, libvirt_hangs

NOTICE = "the node is short of CPU time"
VM_PROCESSES = "drivers/vm serve|^/usr/sbin/libvirtd|^/usr/bin/qemu-system"
# Spins after SIGTERM, for $1 seconds or until /shared/go exists. Then notes that it was not killed.
SLOW_STOP = """#!/bin/bash
trap 'SECONDS=0; while ((SECONDS < $1)) && [ ! -e /shared/go ]; do :; done
      : >/shared/stopped; exit' TERM
: >/shared/started
while :; do read -rt 1000 <> <(:); done
"""


def reboot_while_starved(node: Host, pattern: str) -> None:
    (daemon,) = outer_pids(node, [int(node.sh("systemctl show --value -p MainPID holdfastd"))])
    with starved(node, pattern):
        node.machine.try_run("systemctl", "reboot")
        wait_for(lambda: not pathlib.Path(f"/proc/{daemon}").exists(), "holdfastd exits", 240)
    node.machine.ended()
    node.machine.boot()


@pytest.mark.long
@pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
def test_a_reboot_saves_the_guest() -> None:
    """The guest is small, and so is its TransferTimeout. The save needs less than a second of CPU
    time, but the driver, libvirtd and QEMU get only a two-hundredth of a core."""
    with cluster(1, enabled=False) as (n1,):
        give_libvirt([n1])
        n1.sh("ln -s guests.service /etc/systemd/system/libvirtd.service; systemctl daemon-reload")
        vm = Vm([n1], "TransferTimeout=20s", changes=with_used_memory(n1, 96))
        vm.online()
        reboot_while_starved(n1, VM_PROCESSES)
        assert vm.states() == ["saved"]
        log = n1.path(f"{DATA}/monitor.log").read_text()
        assert NOTICE in log and "driver hung" not in log


@pytest.mark.long
@pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
def test_a_save_outlasts_the_keepalive_of_libvirt() -> None:
    """A signal stands in for a wait of libvirtd that is longer than its clients allow."""
    with cluster(1) as (n1,):
        give_libvirt([n1])
        vm = Vm([n1], changes=with_used_memory(n1, 512))
        vm.online()
        log = n1.path(f"{DATA}/resources/{vm.name}.log")
        with starved(n1, VM_PROCESSES):
            vm.call("offline", instruction="save")
            wait_for(lambda: sum(file.stat().st_size for file in
                                 n1.path(vm.state_path).glob("*/*.saving")) > 2 << 20,
                     "QEMU writes the guest's memory", 120)
            with libvirt_hangs(n1):
                wait_for(lambda: "libvirtd has exited or hangs" in log.read_text(),
                         "the connection is dropped", 120)
            time.sleep(55)  # Longer than the driver's wait for QEMU's exit can be extended.
        assert "saved to" in vm.wait("Offline") and vm.states() == ["saved"]


@pytest.mark.long
def test_a_reboot_waits_for_a_stop_that_is_extended() -> None:
    """The daemon's own patience is StopTimeout and half a minute."""
    with cluster(1, enabled=False) as (n1,):
        n1.write("/shared/slow-stop", SLOW_STOP, 0o755)
        n1.sh("""holdfast group create g
                 holdfast resource create g/slow --type process StopTimeout=8s \\
                     'CommandLine=exec /shared/slow-stop 45'
                 holdfast group online g --wait""")
        wait_for(n1.path("/shared/started").exists, "the service runs")
        reboot_while_starved(n1, "^/bin/bash /shared/slow-stop")
        assert n1.path("/shared/stopped").exists()


@pytest.mark.long
@pytest.mark.skipif(not (database.OTHER_BIN or glob.glob("/usr/lib/postgresql/*/bin")),
                    reason="PostgreSQL is not installed")
def test_a_database_outlasts_its_hang_timeout() -> None:
    """The driver suspects the hang between its calls, when the monitor runs no timer."""
    with database.database(2, "HangTimeout=5s") as db:
        primary = db.whole()[0]
        postmaster = primary.sh(f"head -n 1 {database.DATA}/postmaster.pid")
        log = primary.path(f"{DATA}/monitor.log")
        with starved(primary, "^postgres: |/bin/postgres ", loop_weight=500):
            time.sleep(25)
        assert "HangTimeout): check its disk" not in log.read_text()
        assert NOTICE in log.read_text()
        assert primary.sh(f"head -n 1 {database.DATA}/postmaster.pid") == postmaster


@pytest.mark.long
@pytest.mark.skipif(bool(engines.why_not("podman")), reason=engines.why_not("podman"))
def test_a_container_outlasts_its_start_timeout_while_its_engine_waits() -> None:
    with cluster(1) as (n1,):
        engines.Engine(n1, "podman")
        n1.holdfast("group", "create", "g")
        n1.holdfast("resource", "create", "g/box", "--type", "podman", f"Image={engines.IMAGE}",
                    "Command=/bin/sh -c 'sleep 1000'", "Network=none", "StartTimeout=4s",
                    "RestartAction=0")
        log = n1.path(f"{DATA}/monitor.log")
        with starved(n1, "podman .*system service", loop_weight=40):
            n1.holdfast("group", "online", "g")
            wait_for(log.read_text, "the start is extended, or fails", 120,
                     until=lambda text: NOTICE in text or "-> Failed" in text)
        assert NOTICE in log.read_text()
        n1.wait("resource", "box", "Online")


def test_a_unit_outlasts_its_stop_timeout_and_the_status_says_why() -> None:
    """Only the driver's own deadline limits this stop, so the driver must read the clock."""
    with cluster(1) as (n1,):
        n1.write("/shared/slow-stop", SLOW_STOP, 0o755)
        n1.write("/etc/systemd/system/slow.service", "[Service]\nExecStart=/shared/slow-stop 300\n")
        n1.sh("""holdfast group create g
                 holdfast resource create g/slow --type systemd ServiceName=slow StopTimeout=3s
                 holdfast group online g --wait""")
        wait_for(n1.path("/shared/started").exists, "the service runs")
        with starved(n1, "^/bin/bash /shared/slow-stop"):
            n1.holdfast("group", "offline", "g")
            wait_for(lambda: n1.ask("resource", "show", "slow"), "the status says why",
                     until=lambda shown: NOTICE in str(shown["notice"]))
        n1.write("/shared/go", "")
        assert n1.wait("resource", "slow", "Offline")["notice"] is None
        assert n1.path("/shared/stopped").exists()
