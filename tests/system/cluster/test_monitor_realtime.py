"""The monitor is there when its lease ends, and if not, its guardians are."""

import os
import pathlib
import shutil
import signal
import subprocess

import pytest
from faults import tracer
from faults.processes import NodeProcesses, is_alive
from harness import BIN, MODE, Client, Cluster, wait_for, wait_for_log
from workloads import beats, make_beating, strays

RESET_ON_FORK = 0x40000000


def locked_kb(pid):
    text = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(next(l for l in text.splitlines() if l.startswith("VmLck")).split()[1])


@pytest.mark.safety
def test_a_frozen_monitor_does_not_keep_its_services_past_the_lease(tmp_path):
    """Daemon, supervisor and monitor are stopped; the guardian and its service are not."""
    journal = pathlib.Path(tmp_path / "journal")
    with Cluster() as c:
        client = Client(c)
        make_beating(client, journal)
        owner = client.group("g")["owner"]
        c.cli(owner, "resource", "set", client.group("g")["resources"][0]["name"],
              "LeaseLossAction=stop")
        c.cli(owner, "group", "offline", "g", "--wait")  # The next guardian surely knows it.
        c.cli(owner, "group", "online", "g", "--node", owner, "--wait")
        client.close()
        folder = c.dir / owner
        stopped = [c.pid(owner), int((folder / "supervisor.pid").read_text())]
        monitor = int((folder / "monitor.pid").read_text())
        tracer.hold(monitor)
        for pid in stopped:
            os.kill(pid, signal.SIGSTOP)
        try:
            wait_for(lambda: beats(journal)[-1][1] != owner)
            assert not strays(beats(journal), owner)
        finally:
            tracer.release(monitor)
            for pid in stopped:
                os.kill(pid, signal.SIGCONT)
        c.wait_daemon(owner)
        assert not strays(beats(journal), owner)
        wait_for_log(folder / "monitor.log", "the monitor did not react")
        c.assert_equal_copies()


@pytest.mark.safety
def test_services_stop_in_time_although_all_of_holdfast_has_sigstop(tmp_path):
    journal = tmp_path / "journal"
    with Cluster() as c:
        client = Client(c)
        make_beating(client, journal)
        owner = client.group("g")["owner"]
        client.close()
        service = beats(journal)[-1][2]
        NodeProcesses(c.dir / owner).freeze("programs")
        wait_for(lambda: beats(journal)[-1][1] != owner and not is_alive(service))
        assert not strays(beats(journal), owner)


def test_a_node_that_the_script_has_frozen_stays_frozen_past_its_lease(tmp_path):
    journal = tmp_path / "journal"
    with Cluster() as c:
        client = Client(c)
        make_beating(client, journal)
        owner = client.group("g")["owner"]
        client.close()
        service = beats(journal)[-1][2]
        c.script("freeze", owner)
        wait_for(lambda: beats(journal)[-1][1] != owner)
        assert NodeProcesses(c.dir / owner).frozen() == ["daemon", "monitor"]
        c.script("thaw", owner)
        wait_for(lambda: not is_alive(service))
        c.wait_daemon(owner)


def test_locks_and_priority_are_not_for_services(tmp_path):
    journal = pathlib.Path(tmp_path / "journal")
    with Cluster(count=1) as c:
        client = Client(c)
        make_beating(client, journal)
        monitor = int((c.dir / "n1" / "monitor.pid").read_text())
        service = beats(journal)[-1][2]
        guardian = int(pathlib.Path(f"/proc/{service}/stat").read_text().rpartition(")")[2].split()[1])
        log = (c.dir / "n1" / "monitor.log").read_text()
        if os.geteuid() == 0 and "memory locked, real-time priority" in log:
            for pid in (monitor, guardian):
                assert os.sched_getscheduler(pid) == os.SCHED_RR | RESET_ON_FORK
            # Those who end the service do not wait on one CPU.
            cpus = os.sched_getaffinity(c.pid("n1"))
            both = [os.sched_getaffinity(pid) for pid in (monitor, guardian)]
            assert set.union(*both) == cpus and (len(cpus) < 2 or not set.intersection(*both))
        else:
            assert "grant Limit" in log
        if MODE == "release" and "memory locked" in log:  # Sanitizers do not lock.
            assert locked_kb(monitor) > 0 and locked_kb(c.pid("n1")) > 0
        assert os.sched_getscheduler(service) == os.SCHED_OTHER
        assert os.sched_getaffinity(service) == os.sched_getaffinity(c.pid("n1"))
        for pid in (service, guardian):
            assert locked_kb(pid) == 0
        client.close()


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="needs root, setpriv")
def test_what_is_not_permitted_is_told_in_one_line(tmp_path):
    log = tmp_path / "log"
    with subprocess.Popen(["prlimit", "--memlock=65536", "--rtprio=0", "setpriv",
                           "--bounding-set=-sys_nice,-ipc_lock", BIN / "holdfast-monitor", "--dir",
                           tmp_path, "--node", "n1", "--log", log]) as monitor:
        try:
            wait_for(lambda: log.exists() and " serving " in log.read_text())
        finally:
            monitor.terminate()
    lines = [l for l in log.read_text().splitlines() if "grant" in l]
    assert len(lines) == 1
    assert "LimitMEMLOCK=infinity or CAP_IPC_LOCK, and LimitRTPRIO=1 or CAP_SYS_NICE" in lines[0]
