"""`--wait` tells how it ends, not how it looks on the way there."""

from harness import Cluster, wait_for


def make(cluster, name, command, *properties):
    cluster.cli("n1", "group", "create", name)
    cluster.cli("n1", "resource", "create", f"{name}/{name}-r", "--type", "process",
                f"CommandLine={command}", *properties)


def fails_first(mark, then="exec sleep 1000"):
    """A command line that ends badly the first time it runs on a machine."""
    return f"[ -e {mark} ] || {{ touch {mark}; exit 1; }}; {then}"


def test_a_restart_and_a_failover_are_waited_for(shared_cluster):
    c = shared_cluster(2)
    make(c, "again", fails_first(c.dir / "again"))
    done = c.cli("n1", "group", "online", "again", "--wait")
    assert "Online on" in done.stdout

    make(c, "away", fails_first(c.dir / "away"), "RestartThreshold=0")
    owner = c.json("n1", "group", "show", "away")["owner"]
    c.cli("n1", "resource", "online", "away-r", "--wait")
    group = c.json("n1", "group", "show", "away")
    assert group["state"] == "Online" and group["owner"] != owner, group


def test_one_that_ends_at_once_each_time_has_failed(shared_cluster):
    c = shared_cluster(1)
    make(c, "brief", "sleep 0.4; exit 3", "RetryPeriodOnFailure=never")
    done = c.cli("n1", "group", "online", "brief", "--wait", check=False)
    assert done.returncode == 1, done.stdout
    assert "exited with status 3" in done.stderr
    resource = c.json("n1", "resource", "show", "brief-r")
    assert resource["restarts"] == 1 and resource["recovery"] is None, resource


def test_one_that_ends_a_moment_after_its_start_has_failed(shared_cluster):
    c = shared_cluster(1)
    make(c, "crash", "echo port in use; sleep 1.5; exit 3", "RestartAction=0")
    make(c, "fork", "exec sleep 1000 &", "RestartAction=0")
    for kind, name in (("group", "crash"), ("resource", "crash-r"), ("group", "fork")):
        done = c.cli("n1", kind, "online", name, "--wait", check=False)
        assert done.returncode == 1, done.stdout
        assert f"holdfast why {name}; holdfast resource logs " in done.stderr
    assert "CommandLine must stay in the foreground" in done.stderr


def test_a_restart_that_is_to_come_is_told(shared_cluster):
    c = shared_cluster(1)
    make(c, "later", "exit 1", "RestartDelay=3600000", "RestartThreshold=3")
    c.cli("n1", "group", "online", "later")
    recovery = wait_for(lambda: c.json("n1", "resource", "show", "later-r")["recovery"])
    assert recovery["step"] == "restart" and (recovery["try"], recovery["tries"]) == (1, 3)
    assert 0 < recovery["in_ms"] <= 3600000
    assert c.json("n1", "group", "show", "later")["recovers"] is True
    for words in (("resource", "show", "later-r"), ("why", "later")):
        text = c.cli("n1", *words).stdout
        assert "starts again" in text and "try 1 of 3" in text, text


def test_a_drain_lasts_until_the_groups_have_started_elsewhere():
    with Cluster(count=2) as c:
        make(c, "slow", "exec sleep 1000", f"ReadyCommand=[ -e {c.dir}/ready-$HOLDFAST_NODE ]")
        (c.dir / "ready-n1").touch()
        c.cli("n1", "group", "online", "slow", "--node", "n1", "--wait")
        late = c.cli("n1", "node", "pause", "n1", "--drain", "--wait", "--timeout", "4",
                     check=False)
        assert late.returncode == 4 and "still Pending on n2" in late.stderr, late
        (c.dir / "ready-n2").touch()
        c.cli("n1", "node", "pause", "n1", "--drain", "--wait")
        assert c.json("n1", "group", "show", "slow")["state"] == "Online"


def test_the_next_command_is_not_refused(shared_cluster):
    c = shared_cluster(1)
    make(c, "web", "exec sleep 1000", "ReadyCommand=true")
    c.cli("n1", "resource", "create", "web/top", "--type", "process",
          "CommandLine=exec sleep 1000", "ReadyCommand=sleep 1")
    c.cli("n1", "resource", "depend", "top", "--on", "web-r")
    c.cli("n1", "group", "online", "web", "--wait")
    for _ in range(2):
        c.cli("n1", "resource", "restart", "web-r", "--wait")
        assert c.json("n1", "group", "show", "web")["state"] == "Online"


def test_an_operation_that_has_ended_is_told_of(shared_cluster):
    c = shared_cluster(2)
    make(c, "well", "exec sleep 1000")
    make(c, "badly", "exec sleep 1000", "User=nobody-there", "RestartAction=0")
    for name, status, state in (("well", 0, "Online"), ("badly", 1, "Failed")):
        begun = c.json("n1", "group", "online", name)["index"]
        assert c.cli("n1", "operation", "wait", str(begun), check=False).returncode == status
        for verb in ("wait", "show"):
            done = c.cli("n1", "operation", verb, str(begun), check=False)
            assert done.returncode == status, done
            assert f"has finished: group {name}: {state}" in done.stdout, done
    assert "or never existed" in c.cli("n1", "operation", "show", "9999", check=False).stderr


def test_wait_outlasts_the_death_of_nodes_and_says_how_things_stand():
    with Cluster(3) as c:
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/r", "--type", "dummy")

        def waits(node, *words):
            done = c.cli(node, "wait", *words, check=False)
            return done.returncode, done.stdout + done.stderr

        assert waits("n1", "group", "wbe")[0] == 1, "what does not exist is not waited for"
        status, said = waits("n1", "group", "web", "--timeout", "0.3")
        assert status == 4 and "still Offline on" in said, said
        c.cli("n1", "group", "online", "web")
        assert waits("n1", "group", "web", "--timeout", "20")[0] == 0
        owner = c.json("n1", "group", "show", "web")["owner"]
        other = next(n for n in c.names if n != owner)
        c.script("kill", owner)
        status, said = waits(other, "group", "web", "online", "--not-node", owner,
                             "--timeout", "30")
        assert status == 0 and f"on {owner}" not in said, said
        assert waits(other, "nodes", "--timeout", "0.3")[0] == 4

        # Nobody has a quorum, then the others are back.
        third = next(n for n in c.names if n not in (owner, other))
        c.script("kill", third)
        c.script("start", "--no-wait", owner)
        c.script("start", "--no-wait", third)
        assert waits(other, "nodes", "up", "--timeout", "60")[0] == 0
        assert waits(other, "idle", "--timeout", "30")[0] == 0


def test_a_mistyped_not_node_is_refused(shared_cluster):
    c = shared_cluster(1)
    c.cli("n1", "group", "create", "g")
    done = c.cli("n1", "wait", "group", "g", "offline", "--not-node", "n9", check=False)
    assert done.returncode == 1 and "5042" in done.stderr, done.stderr


def test_a_move_to_the_owner_is_not_told_as_a_move(shared_cluster):
    c = shared_cluster(2)
    c.cli("n1", "group", "create", "g", "--preferred", "n1")
    for to, words in (("n1", "already on n1"), ("n2", "moved to n2"), ("n2", "already on n2")):
        assert c.cli("n1", "group", "move", "g", "--to", to).stdout == f"group g: {words}\n"


def test_a_dead_owner_is_not_taken_for_online_after_a_power_cut():
    with Cluster(count=3) as c:
        make(c, "web", "exec sleep 1000", "ReadyCommand=true")
        c.cli("n1", "cluster", "set", "ClusterGroupWaitDelay=0")
        c.cli("n1", "group", "online", "web", "--node", "n3", "--wait")
        assert c.json("n1", "wait", "group", "web")["owner"] == "n3"
        c.script("kill")
        for node in ("n1", "n2"):
            c.script("start", node, "--no-wait")
        assert c.json("n1", "wait", "group", "web")["owner"] != "n3"


def test_why_names_the_resource_that_was_taken_offline(shared_cluster):
    c = shared_cluster(1)
    c.cli("n1", "group", "create", "g")
    for name in ("ip", "app"):
        c.cli("n1", "resource", "create", f"g/{name}", "--type", "dummy")
    c.cli("n1", "resource", "depend", "app", "--on", "ip")
    c.cli("n1", "group", "online", "g", "--wait")
    c.cli("n1", "resource", "offline", "ip", "--wait")
    for name in ("g", "ip"):
        assert "`holdfast resource online ip` starts it" in c.cli("n1", "why", name).stdout


def test_a_move_that_came_back_names_the_failure_at_its_target(shared_cluster):
    c = shared_cluster(2)
    make(c, "g", "[ $HOLDFAST_NODE = n1 ] || exit 3; exec sleep 1000",
         "ReadyCommand=[ $HOLDFAST_NODE = n1 ]")
    c.cli("n1", "group", "online", "g", "--node", "n1", "--wait")
    move = ("group", "move", "g", "--to", "n2", "--return-on-error", "--wait")
    done = c.cli("n1", *move, check=False)
    assert done.returncode == 1 and "group g: Online on n1" in done.stderr, done
    assert "not on n2: resource g-r failed on n2: " in done.stderr, done
    assert "status 3" in done.stderr and "(5038 " in done.stderr, done
    assert "holdfast resource logs g-r --node n2" in done.stderr, done
    assert "give it a ReadyCommand" not in done.stderr, done


def test_a_move_returns_unless_the_caller_says_otherwise(shared_cluster):
    c = shared_cluster(2)
    make(c, "g", "[ $HOLDFAST_NODE = n1 ] || exit 3; exec sleep 1000",
         "ReadyCommand=[ $HOLDFAST_NODE = n1 ]", "RestartAction=0")
    c.cli("n1", "group", "online", "g", "--node", "n1", "--wait")
    move = ("group", "move", "g", "--to", "n2", "--wait")
    done = c.cli("n1", *move, check=False)
    assert done.returncode == 1 and "group g: Online on n1" in done.stderr, done
    assert "the group was sent back" in done.stderr, done
    done = c.cli("n1", *move, "--no-return", check=False)
    assert done.returncode == 1 and "group g: Failed on n2" in done.stderr, done


def test_return_on_error_warns_of_a_process_that_cannot_tell_when_it_is_ready(shared_cluster):
    c = shared_cluster(2)
    make(c, "g", "exec sleep 1000")
    c.cli("n1", "group", "online", "g", "--node", "n1", "--wait")
    move = ("group", "move", "g", "--wait")
    said = c.cli("n1", *move, "--return-on-error").stderr
    assert "g-r is Online as soon as it is started: give it a ReadyCommand" in said, said
    assert c.cli("n1", *move, "--return-on-error", "--json").stderr == ""
    assert c.cli("n1", *move).stderr == ""
    assert "needs a ReadyCommand" in c.cli("n1", "group", "move", "--help").stdout
