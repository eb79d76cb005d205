"""What services write, read from any node."""

import json
import os
import subprocess

from harness import BIN, Cluster, wait_for


def make(cluster, name, command, *properties):
    cluster.cli("n1", "group", "create", name)
    cluster.cli("n1", "resource", "create", f"{name}/{name}-r", "--type", "process",
                f"CommandLine={command}", *properties)


def says(cluster, command):
    """Command line and properties of a service that is Online once `command` has ended."""
    said = f"{cluster.dir}/$HOLDFAST_RESOURCE.$HOLDFAST_NODE.said"
    return (f"{command}; touch {said}; exec sleep 1000", f"ReadyCommand=rm {said} 2>/dev/null",
            "ReadyInterval=20")


def other_than(cluster, node):
    return next(n for n in cluster.names if n != node)


def test_the_last_lines_come_from_where_it_runs_or_ran():
    with Cluster(count=2) as c:
        make(c, "web", *says(c, "for i in 1 2 3; do echo line $i on $HOLDFAST_NODE; done"))
        c.cli("n1", "group", "online", "web", "--node", "n2", "--wait")
        for node in c.names:
            text = c.cli(node, "resource", "logs", "web/web-r", "--lines", "2").stdout
            assert text == "line 2 on n2\nline 3 on n2\n"
        c.cli("n1", "group", "offline", "web", "--wait")
        c.cli("n1", "group", "move", "web", "--to", "n1", "--wait")
        assert c.json("n1", "resource", "show", "web-r")["owner"] == "n1"
        assert c.json("n1", "resource", "logs", "web-r")["node"] == "n2", "there it ran last"
        assert c.cli("n1", "resource", "logs", "web-r", "--node", "n1").stdout == ""


def test_following_goes_with_the_service():
    with Cluster(count=2) as c:
        make(c, "web", "echo begun on $HOLDFAST_NODE; while read line < "
             f"{c.dir}/fifo; do echo $line; done")
        os.mkfifo(c.dir / "fifo")
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        follower = subprocess.Popen(
            [BIN / "holdfast", "--socket", c.socket("n1"), "resource", "logs", "web-r", "--follow"],
            stdout=subprocess.PIPE, text=True)
        try:
            assert follower.stdout.readline() == "begun on n1\n"
            (c.dir / "fifo").write_text("more\n")
            assert follower.stdout.readline() == "more\n"
            c.cli("n1", "group", "move", "web", "--to", "n2")
            assert follower.stdout.readline() == "begun on n2\n"
        finally:
            follower.kill()
            follower.wait()


def test_why_shows_what_a_failed_service_said_last():
    with Cluster(count=1) as c:
        make(c, "db", "echo no space in the pond >&2; exit 1", "RestartAction=0")
        c.cli("n1", "group", "online", "db")
        wait_for(lambda: c.json("n1", "group", "show", "db")["state"] == "Failed")
        assert "no space in the pond" in c.cli("n1", "why", "db").stdout
        done = c.cli("n1", "resource", "logs", "bd-r", check=False)
        assert done.returncode == 1 and "did you mean `db-r`" in done.stderr
        assert json.loads(c.cli("n1", "--json", "resource", "logs", "db-r").stdout)["next"] > 0


def test_why_tells_what_a_start_waits_for_and_how_it_had_failed():
    with Cluster(count=1) as c:
        make(c, "db", f"echo reading the journal; [ -e {c.dir}/failed ] || "
             f"{{ touch {c.dir}/failed; exit 3; }}; exec sleep 1000",
             f"ReadyCommand=[ -e {c.dir}/up ]")
        c.cli("n1", "group", "online", "db")
        wait_for(lambda: c.json("n1", "resource", "show", "db-r")["restarts"] == 1 and
                 c.json("n1", "resource", "show", "db-r")["state"] == "OnlinePending")
        text = wait_for(lambda: "journal" in (t := c.cli("n1", "why", "db").stdout) and t)
        assert f"once its ReadyCommand exits with 0: [ -e {c.dir}/up ]" in text, text
        (c.dir / "up").touch()
        wait_for(lambda: c.json("n1", "group", "show", "db")["state"] == "Online")
        text = c.cli("n1", "why", "db").stdout
        assert "resource failed before, on n1: " in text and "status 3" in text, text
        assert "group is Online because it started successfully" in text, text


def test_a_log_is_rotated_and_goes_with_its_resource():
    with Cluster(count=1) as c:
        c.script("stop")
        with (c.dir / "n1" / "holdfast.conf").open("a", encoding="utf-8") as f:
            f.write("\n[node]\nservice_log = 1\n")
        c.script("start")
        make(c, "loud", *says(c, "yes 'one line of many' | head -c 1500000"))
        make(c, "calm", *says(c, "head -c 1 /dev/zero; echo here"))
        for group in ("loud", "calm"):
            c.cli("n1", "group", "online", group, "--wait")
        logs = c.dir / "n1" / "resources"
        old = wait_for(lambda: (f := logs / "loud-r.log.1").exists() and f)
        assert wait_for(lambda: (logs / "loud-r.log").stat().st_size == 0)
        assert old.stat().st_size == 1 << 20
        assert "of many" in c.cli("n1", "resource", "logs", "loud-r").stdout
        c.cli("n1", "group", "offline", "loud", "--wait")
        c.cli("n1", "resource", "delete", "loud-r")
        wait_for(lambda: not [f for f in logs.iterdir() if "loud" in f.name])
        assert c.cli("n1", "resource", "logs", "calm-r").stdout == "\ufffdhere\n"


def test_a_resource_made_anew_begins_its_own_log():
    with Cluster(count=2) as c:
        make(c, "web", *says(c, "echo the old one"))
        for node in c.names:
            c.cli("n1", "group", "online", "web", "--node", node, "--wait")
        c.cli("n1", "group", "offline", "web", "--wait")
        c.cli("n1", "resource", "delete", "web-r")
        line, *ready = says(c, "echo the new one")
        c.cli("n1", "resource", "create", "web/web-r", "--type", "process", f"CommandLine={line}",
              *ready)
        for node in c.names:
            assert c.cli("n1", "resource", "logs", "web-r", "--node", node).stdout == ""
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        assert c.cli("n1", "resource", "logs", "web-r").stdout == "the new one\n"
        # Where the new one never ran the old log goes, too.
        wait_for(lambda: not (c.dir / "n2" / "resources" / "web-r.log").exists())
        assert c.cli("n1", "resource", "logs", "web-r").stdout == "the new one\n"


def test_a_log_follows_its_resource_to_a_new_name():
    def logs(name):
        return c.cli("n1", "resource", "logs", name).stdout.splitlines()

    def run_once(group):
        for verb in "online", "offline":
            c.cli("n1", "group", verb, group, "--wait")

    with Cluster(count=1) as c:
        for group in "a", "b", "gone":
            make(c, group, *says(c, f"echo {group} as $HOLDFAST_RESOURCE"))
            run_once(group)
        c.cli("n1", "resource", "rename", "a-r", "first")
        assert logs("first") == ["a as a-r"]

        # Another resource takes the former name, and with it the file.
        c.cli("n1", "resource", "rename", "b-r", "a-r")
        assert logs("a-r") == ["b as b-r"]
        run_once("b")
        assert logs("a-r") == ["b as b-r", "b as a-r"]

        # The removal of a deleted resource's log spares that of the renamed one.
        files = c.dir / "n1" / "resources"
        c.cli("n1", "resource", "delete", "gone-r")
        wait_for(lambda: not (files / "gone-r.log").exists())
        run_once("a")
        assert logs("first") == ["a as a-r", "a as first"]
        assert sorted(f.name for f in files.glob("[!.]*.log")) == ["a-r.log", "first.log"]


def test_after_a_failover_the_log_of_the_node_before_is_named():
    with Cluster(count=2) as c:
        make(c, "web", "echo on $HOLDFAST_NODE; [ $HOLDFAST_NODE = n2 ] || exit 1; exec sleep 1000",
             "RestartThreshold=0")
        c.cli("n1", "group", "set", "web", "FailoverThreshold=1")
        c.cli("n1", "group", "online", "web", "--node", "n1")
        wait_for(lambda: c.json("n1", "group", "show", "web")["owner"] == "n2" and
                 c.json("n1", "group", "show", "web")["state"] == "Online")
        wait_for(lambda: c.cli("n2", "resource", "logs", "web-r").stdout)
        for node in c.names:
            done = c.cli(node, "resource", "logs", "web/web-r")
            assert done.stdout == "on n2\n"
            assert "the resource failed on n1" in done.stderr
            assert "`holdfast resource logs web-r --node n1`" in done.stderr
        done = c.cli("n2", "resource", "logs", "web-r", "--node", "n1")
        assert (done.stdout, done.stderr) == ("on n1\n", "")
        text = c.cli("n1", "cluster", "status").stdout
        assert "! group web has had 1 failover within " in text, text

        # It fails again, now on n2, where it goes on: the failure on n1 is not the last one.
        c.cli("n1", "resource", "set", "web-r", "RestartThreshold=3")
        c.cli("n1", "resource", "fail", "web-r")
        wait_for(lambda: c.cli("n1", "resource", "logs", "web-r").stdout == "on n2\non n2\n")
        assert c.json("n1", "group", "show", "web")["owner"] == "n2"
        for node in c.names:
            assert c.cli(node, "resource", "logs", "web-r").stderr == ""


def test_logs_need_no_quorum():
    with Cluster(count=3) as c:
        make(c, "web", *says(c, "echo last words"))
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        c.script("kill", "n2")
        c.script("kill", "n3")
        for words in (["web-r"], ["web/web-r", "--stale"], ["web-r", "--node", "n1"]):
            assert c.cli("n1", "resource", "logs", *words).stdout.endswith("last words\n")
        assert "no such resource" in c.cli("n1", "resource", "logs", "db", check=False).stderr

        c.script("kill", "n1")
        c.script("start", "n1", "--no-wait")
        wait_for(lambda: c.cli("n1", "cluster", "status", "--stale", check=False).returncode == 0)
        done = c.cli("n1", "resource", "logs", "web/web-r")
        assert done.stdout.endswith("last words\n") and "no quorum" in done.stderr, done
