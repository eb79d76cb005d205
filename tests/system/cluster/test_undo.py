"""What a service leaves in the machine is undone by its StopCommand before anything starts
elsewhere. A link in a directory that all nodes see stands for an address: only one can have it."""

import os
import pathlib
import signal
import time

import pytest
from faults import tracer
from harness import IO_PENDING, Client, Cluster, wait_for, wait_for_log

TAKE = "ln -s $HOLDFAST_NODE {0}/address || echo $HOLDFAST_NODE >>{0}/clash; exec sleep 1000"
GIVE_BACK = "sleep 0.5; rm {0}/address"


def holder(folder):
    return os.readlink(folder / "address") if (folder / "address").is_symlink() else None


def take_address(client, folder, **more):
    assert client.change("group.create", name="g") == 0
    assert client.change("resource.create", name="address", group="g", type="process",
                         properties={"CommandLine": TAKE.format(folder), "RestartThreshold": 0,
                                     "StopCommand": GIVE_BACK.format(folder), **more}) == 0
    assert client.change("group.online", name="g") == IO_PENDING
    client.wait_group("g", "Online")
    return wait_for(lambda: holder(folder))


def budget(c, name):
    return c.json("n1", "resource", "show", name)["properties"]["TerminateBudget"]


@pytest.fixture
def folder(tmp_path):
    return pathlib.Path(tmp_path)


def parent_of(pid):
    return int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


@pytest.mark.parametrize("killed, how", [("service", "SIGKILL"), ("guardian", "SIGKILL"),
                                         ("guardian", "SIGTERM"), ("monitor", "SIGTERM")])
@pytest.mark.safety
def test_after_a_failure(folder, killed, how):
    with Cluster() as c:
        client = Client(c)
        first = take_address(client, folder)
        pid = c.json(first, "resource", "show", "address")["pid"]
        pids = {"service": pid, "guardian": parent_of(pid), "monitor": monitor_pid(c, first)}
        os.kill(pids[killed], signal.Signals[how])
        wait_for(lambda: holder(folder) not in (None, first))
        assert "no StopCommand has run" not in (c.dir / first / "log").read_text()
        client.wait_group("g", "Online")
        client.close()
        assert not (folder / "clash").exists(), (folder / "clash").read_text()


@pytest.mark.safety
def test_after_the_lease(folder):
    with Cluster() as c:
        client = Client(c)
        first = take_address(client, folder, StopTimeout=4000)
        client.close()
        assert budget(c, "address") == 4000
        stopped = [c.pid(first), int((c.dir / first / "supervisor.pid").read_text())]
        for pid in stopped:
            os.kill(pid, signal.SIGSTOP)
        try:
            wait_for(lambda: holder(folder) not in (None, first), 60)
            assert not (folder / "clash").exists(), (folder / "clash").read_text()
        finally:
            for pid in stopped:
                os.kill(pid, signal.SIGCONT)
        c.wait_daemon(first)


def monitor_pid(c, node):
    return int((c.dir / node / "monitor.pid").read_text())


@pytest.mark.parametrize("killed", [["monitor.pid"], ["pid", "monitor.pid"]])
@pytest.mark.safety
def test_the_budget_is_waited_for_where_no_stop_command_could_run(folder, killed):
    with Cluster() as c:
        client = Client(c)
        first = take_address(client, folder, TerminateBudget=3000)
        client.close()
        c.cli(first, "node", "pause", first)
        killed_at = time.time()
        for file in killed:
            os.kill(int((c.dir / first / file).read_text()), signal.SIGKILL)
        other = next(n for n in c.names if n != first)
        wait_for(lambda: "the node's monitor was killed, so no StopCommand has run"
                 in c.cli(other, "cluster", "status").stdout)
        wait_for((folder / "clash").exists)  # Nobody has taken the link away.
        assert (folder / "clash").stat().st_mtime - killed_at >= 3
        wait_for(lambda: c.json(other, "node", "show", first)["state"] == "Paused")
        wait_for(lambda: c.json(other, "node", "show", first)["trouble"] is None)
        if "pid" not in killed:  # A new daemon cannot tell what has ended the former life.
            assert "reports that holdfast-monitor was killed" in c.cli(other, "why", first).stdout


@pytest.mark.safety
def test_the_budget_is_waited_for_if_the_second_guardian_is_killed_too(folder):
    with Cluster() as c:
        client = Client(c)
        first = take_address(client, folder, TerminateBudget=2000, StopCommand="kill -9 $PPID")
        client.close()
        killed_at = time.time()
        os.kill(parent_of(c.json(first, "resource", "show", "address")["pid"]), signal.SIGKILL)
        wait_for((folder / "clash").exists)
        assert (folder / "clash").stat().st_mtime - killed_at >= 2


def test_a_node_whose_monitor_hangs_loses_its_groups_and_stays_down_until_that_answers():
    with Cluster() as c:
        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/r", "--type", "process", "CommandLine=sleep 1000")
        c.cli("n1", "group", "online", "g", "--node", "n2", "--wait")
        hung = [monitor_pid(c, "n2"), monitor_pid(c, "n3")]  # One of them runs nothing.
        for pid in hung:
            tracer.hold(pid)
        try:
            wait_for(lambda: [(g["state"], g["owner"]) for g in c.json("n1", "group", "list")]
                     == [("Online", "n1")])
            wait_for(lambda: [n["state"] for n in c.json("n1", "node", "list")]
                     == ["Up", "Down", "Down"])
            wait_for(lambda: c.cli("n1", "cluster", "status").stdout
                     .count("the node's monitor does not answer") == 2)
            assert "check the network" not in c.cli("n1", "cluster", "status").stdout
        finally:
            tracer.release(hung[0])
            os.kill(hung[1], signal.SIGKILL)
        wait_for(lambda: all(n["state"] == "Up" for n in c.json("n1", "node", "list")))
        assert "monitor was frozen" in c.cli("n1", "why", "n2").stdout


def test_the_budget_comes_with_the_first_stop_command():
    with Cluster(1) as c:
        c.cli("n1", "group", "create", "g")
        create = ["resource", "create", "--type", "process", "CommandLine=sleep 1000"]
        for name, words, wanted in (
                ("plain", [], 0), ("text", [], 0), ("stopped", ["StopCommand=true"], 10000),
                ("quick", ["StopCommand=true", "TerminateBudget=0"], 0),
                ("long", ["StopCommand=true", "StopTimeout=2h"], 600000)):
            c.cli("n1", *create[:2], f"g/{name}", *create[2:], *words)
            assert budget(c, name) == wanted, name
        for name, timeout in ("plain", "StopTimeout=20s"), ("text", "StopTimeout:sz=20000"):
            c.cli("n1", "resource", "set", name, timeout)
            c.cli("n1", "resource", "set", name, "StopCommand=true")
            assert budget(c, name) == 20000, name
        c.cli("n1", "resource", "set", "plain", "TerminateBudget=0")
        c.cli("n1", "resource", "set", "plain", "StopCommand=false")
        assert budget(c, "plain") == 0, "it was somebody's wish"


@pytest.mark.parametrize("end", ["by itself", "on request"])
def test_a_stop_timeout_that_was_set_since_counts_after_a_failure(folder, end):
    with Cluster(count=1) as c:
        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/r", "--type", "process", "RestartAction=0",
              f"CommandLine=until [ -e {folder}/end ]; do sleep 0.05; done", "ReadyCommand=true",
              f"StopCommand=sleep 0.5; touch {folder}/undone", "StopTimeout=10ms")
        c.cli("n1", "group", "online", "g", "--wait")
        c.cli("n1", "resource", "set", "r", "StopTimeout=1min")
        if end == "by itself":
            wait_for_log(c.dir / "n1" / "monitor.log", "r: StopTimeout is 60000 ms")
            (folder / "end").touch()
        else:
            c.cli("n1", "resource", "fail", "r")
        c.cli("n1", "wait", "resource", "r", "failed")
        assert (folder / "undone").exists()
