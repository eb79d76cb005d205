"""Resources that stay online, stop by themselves or cannot be ended, from handler to command."""

import os
import signal

import pytest
from harness import Cluster, wait_for, wait_for_log

ROOMY_LEASE_MS = 10000  # On a busy machine no node may lose its lease by chance.


@pytest.fixture(scope="module")
def c():
    with Cluster(lease_ms=ROOMY_LEASE_MS) as cluster:
        yield cluster


def make(c, name, node, *properties):
    """A group in which app needs vm, and vm needs disk."""
    c.cli("n1", "group", "create", name)
    c.cli("n1", "resource", "create", f"{name}/{name}-disk", "--type", "dummy")
    c.cli("n1", "resource", "create", f"{name}/{name}-vm", "--type", "dummy", *properties)
    c.cli("n1", "resource", "create", f"{name}/{name}-app", "--type", "dummy")
    c.cli("n1", "resource", "depend", f"{name}-vm", "--on", f"{name}-disk")
    c.cli("n1", "resource", "depend", f"{name}-app", "--on", f"{name}-vm")
    c.cli("n1", "group", "online", name, "--node", node, "--wait")


def failure_of(c, *words):
    done = c.cli("n1", *words, check=False)
    assert done.returncode == 1, done
    return done.stderr


def test_calls_fail_with_the_words_of_a_resource_that_stays(c):
    make(c, "a", "n2", "StayOnline=112")
    before = c.json("n1", "group", "show", "a")
    said = failure_of(c, "group", "move", "a", "--to", "n3", "--wait")
    assert "refusal to move to n3 at 127." in said and "ERROR_DISK_FULL" in said
    assert "refusal to move to n3" in failure_of(c, "wait", "group", "a", "--node", "n3")
    assert "refusal to move to" in failure_of(c, "node", "pause", "n2", "--drain", "--wait")
    c.cli("n1", "node", "resume", "n2")
    for words in (["resource", "offline", "a-disk"], ["resource", "restart", "a-vm"],
                  ["group", "offline", "a"]):
        assert "a-vm could not be stopped, and is still running: simulated refusal" in failure_of(
            c, *words, "--wait")
    for words in (["why", "a"], ["group", "show", "a"], ["events"]):
        assert "refusal to stop (StayOnline)" in c.cli("n1", *words).stdout
    after = c.json("n1", "group", "show", "a")
    for key in ("state", "owner", "token", "persistent", "failovers"):
        assert after[key] == before[key]
    assert after["resources"][0]["operation"] == before["resources"][0]["operation"]
    c.cli("n1", "resource", "set", "a-vm", "StayOnline=0")
    c.cli("n1", "group", "offline", "a", "--wait")


def test_the_next_daemon_reports_a_stay_and_its_stop_overrides_one(c):
    make(c, "b", "n3", "StayOnline=112", "OfflineDelay=1000")
    log = c.dir / "n3/monitor.log"
    c.cli("n1", "group", "offline", "b")
    wait_for(lambda: "b-vm: Online -> OfflinePending" in log.read_text())
    c.wait_daemon("n3", not_pid=c.kill_daemon("n3"))
    wait_for(lambda: c.json("n1", "group", "show", "b")["state"] == "Online")
    assert log.read_text().count("b-vm: OnlinePending -> Online") == 1
    c.script("stop", "n3")
    c.cli("n1", "wait", "group", "b", "Online", "--not-node", "n3")
    wait_for_log(log, "b-vm: OfflinePending -> Terminating")


def test_a_resource_that_stops_by_itself_has_not_failed(c):
    make(c, "e", "n1")
    c.cli("n1", "resource", "set", "e-vm", "EndAfter=1")
    c.cli("n1", "resource", "restart", "e-vm")
    wait_for(lambda: c.json("n1", "resource", "show", "e-vm")["cause"] == "ended-itself")
    wait_for(lambda: c.json("n1", "group", "show", "e")["state"] == "PartialOnline")
    vm = c.json("n1", "resource", "show", "e-vm")
    assert (vm["state"], vm["persistent"], vm["verdict"]) == ("Offline", "Offline", None)
    said = c.cli("n1", "why", "e").stdout
    assert "simulated exit (EndAfter)" in said and "holdfast group online e" in said
    c.cli("n1", "resource", "set", "e-vm", "EndAfter=0")
    c.cli("n1", "group", "online", "e", "--wait")


@pytest.mark.long
def test_a_node_that_cannot_end_a_resource_says_why_it_stays_down():
    with Cluster() as c:
        make(c, "g", "n3", "TerminateDelay=600000")
        os.kill(c.pid("n3"), signal.SIGSTOP)
        c.cli("n1", "wait", "node", "n3", "Down")
        os.kill(c.pid("n3"), signal.SIGCONT)
        wait_for(lambda: "stopped resource g-vm" in c.cli("n1", "why", "n3").stdout)
        assert "stopped resource g-vm" in c.cli("n1", "node", "show", "n3").stdout
        assert "stopped resource g-vm" in c.cli("n1", "cluster", "status", check=False).stdout


@pytest.mark.long
def test_a_stop_that_fails_again_and_again_does_not_keep_its_node_from_stopping():
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c:
        stuck, script = c.dir / "stuck", c.dir / "script"
        script.write_text(f"#!/bin/sh\ncase $1 in offline | terminate) ! test -e {stuck}"
                          f" ;; online) touch {stuck} ;; *) test -e {stuck} ;; esac\n")
        script.chmod(0o755)
        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/r", "--type", "script", f"ScriptFilepath={script}",
              "StopTimeout=1s", "PendingTimeout=2s")
        c.cli("n1", "group", "online", "g", "--wait")
        try:
            os.kill(c.pid("n1"), signal.SIGTERM)
            wait_for(lambda: "services may still run here" in (c.dir / "n1/log").read_text(), 90)
        finally:
            stuck.unlink()
