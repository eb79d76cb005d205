"""Nodes join and leave while the cluster works, and whoever votes is seen to."""

import itertools
import json
import os
import re
import select
import shutil
import socket

import pytest
from harness import MODE, ROOMY_LEASE_MS, SLOW, Client, Cluster, in_thread, wait_for, wait_for_log
from members import empty, nodes_of, prepare, start, voters_of
from ports import free_port


def join(cluster, *names):
    for name in names:
        prepare(cluster, name)
    start(cluster, *names)
    for name in names:
        cluster.wait_daemon(name)
    cluster.names += names


def call_all_the_while(stop, cluster):
    """Changes and reads through every node there was at the start; none may fail."""
    client = Client(cluster, "n1")
    count = 0
    while not stop.is_set():
        count += 1
        assert client.change("group.create", name=f"g{count}") == 0
        assert client.group(f"g{count}")["name"] == f"g{count}"
        assert client.change("group.delete", name=f"g{count}") == 0
    client.close()
    assert count > 0


def evict(cluster, name):
    """It ends by itself, says why, and does not come back."""
    # Others make groups all the while, and the node is to own none when it goes.
    cluster.cli("n1", "node", "pause", name, "--drain", "--wait")
    cluster.cli("n1", "node", "evict", name)
    cluster.names.remove(name)
    supervisor = cluster.joined.pop(name)
    assert supervisor.wait(30 * SLOW) == 71
    wait_for_log(cluster.dir / name / "log", "was evicted")
    assert name not in nodes_of(cluster)


def come_and_go(cluster, names, at_once):
    """They join and all have a vote that may; then they are evicted, and the first is alone."""
    for some in ([names] if at_once else [[n] for n in names]):
        join(cluster, *some)
    wait_for(lambda: len(voters_of(cluster)) == 5, describe=lambda: nodes_of(cluster))
    assert sorted(nodes_of(cluster)) == sorted(cluster.names)
    for name in names:
        evict(cluster, name)
    wait_for(lambda: voters_of(cluster) == ["n1"], describe=lambda: nodes_of(cluster))


def test_two_of_three_are_evicted_at_once():
    """The leader counts on those that vote, also when the state does not know them any more."""
    with Cluster(3) as c:
        leader = c.leader()
        gone = [n for n in c.names if n != leader]
        for name in gone:
            c.cli(leader, "node", "evict", name)
        for name in gone:
            wait_for(lambda n=name: (c.dir / n / "diverged").exists(),
                     describe=lambda n=name: f"{n} does not learn that it was evicted")
            c.names.remove(name)
        assert c.cli(leader, "group", "create", "alone").returncode == 0


@pytest.mark.safety
@pytest.mark.long
def test_five_join_one_and_are_evicted_while_calls_run():
    """One after another and all at once; no call fails."""
    with Cluster(1, profile="fast", lease_ms=ROOMY_LEASE_MS) as c:
        c.joined = {}
        assert voters_of(c) == ["n1"]
        with in_thread(call_all_the_while, c):
            come_and_go(c, [f"n{i}" for i in range(2, 7)], at_once=False)
            come_and_go(c, [f"n{i}" for i in range(7, 12)], at_once=True)
        assert [n["id"] for n in nodes_of(c).values()] == [1]


def test_an_id_is_never_given_twice_and_a_name_only_when_it_is_free():
    with Cluster(1, profile="fast") as c:
        c.joined = {}
        join(c, "n2", "n3")
        wait_for(lambda: voters_of(c) == ["n1", "n2", "n3"])
        assert sorted(n["id"] for n in nodes_of(c).values()) == [1, 2, 3]
        # One that is down when it is evicted finds out when it comes back.
        c.script("kill", "n2")
        assert c.cli("n1", "node", "evict", "n9", check=False).returncode == 1
        wait_for(lambda: nodes_of(c)["n2"]["state"] == "Down")
        c.cli("n1", "node", "evict", "n2")
        c.names.remove("n2")
        start(c, "n2")
        assert c.joined["n2"].wait(30 * SLOW) == 71
        wait_for_log(c.dir / "n2" / "log", "was evicted")
        join(c, "n4")
        assert nodes_of(c)["n4"]["id"] == 4


def test_nobody_calls_the_address_of_a_node_that_was_evicted():
    """Another node may live there by now, and would have to refuse them for ever."""
    with Cluster(3, profile="fast") as c:
        c.script("kill", "n3")
        c.cli("n1", "node", "evict", "n3", "--force")
        c.names.remove("n3")
        with socket.create_server(("127.0.0.1", c.port("n3"))) as successor:
            def is_left_alone():
                """For ten times as long as anybody pauses between two attempts."""
                called = select.select([successor], [], [], 3)[0]
                if called:
                    successor.accept()[0].close()
                return not called

            wait_for(is_left_alone)


def test_who_joined_goes_on_without_whoever_let_it_join():
    """Also when it starts anew, knowing by its log alone who joined after it."""
    with Cluster(1, profile="fast") as c:
        c.joined = {}
        join(c, "n2")
        wait_for(lambda: nodes_of(c)["n2"]["state"] == "Up")
        join(c, "n3")
        wait_for(lambda: voters_of(c) == ["n1", "n2", "n3"], describe=lambda: nodes_of(c))
        c.script("kill", "n1")
        pid = c.kill_daemon("n2")
        c.wait_daemon("n2", not_pid=pid)
        client = Client(c, "n2")
        client.nodes = iter(["n2"] * 1000)
        assert client.change("group.create", name="g") == 0
        client.close()


def all_up(client, names):
    return all(client.ask("node.get", name=n)["state"] == "Up" for n in names)


# The leader is one of the two, then it is not; HOLDFAST_TEST_PAIRS=all: all pairs of seven.
PAIRS = list(itertools.combinations(range(7), 2))
if os.environ.get("HOLDFAST_TEST_PAIRS") != "all":
    PAIRS = [(0, 1), (3, 5)]


@pytest.mark.parametrize("pair", PAIRS, ids=lambda p: f"{p[0]}-{p[1]}")
def test_any_two_of_seven_may_go(pair):
    """Counted from the leader on."""
    with Cluster(7, profile="fast", lease_ms=ROOMY_LEASE_MS) as c:
        leader = c.names.index(c.leader())
        gone = [c.names[(leader + i) % 7] for i in pair]
        left = [n for n in c.names if n not in gone]
        client = Client(c, left[0])
        with in_thread(call_all_the_while, c):
            for name in gone:
                c.script("kill", name)
            wait_for(lambda: all(client.ask("node.get", name=n)["state"] == "Down"
                                 for n in gone))
            # Sanitizers and seven nodes may make one of them late, which then comes back.
            assert all_up(client, left) if MODE == "release" else \
                wait_for(lambda: all_up(client, left))
        client.close()


def test_a_node_moves_to_another_address():
    with Cluster(3, profile="fast") as c:
        c.script("stop", "n3")
        conf = c.dir / "n3" / "holdfast.conf"
        old, new = c.port("n3"), free_port()
        conf.write_text(conf.read_text().replace(f"n3=127.0.0.1:{old}", f"n3=127.0.0.1:{new}"))
        c.script("start", "n3")
        c.wait_daemon("n3")
        assert nodes_of(c)["n3"]["address"] == f"127.0.0.1:{new}"
        c.assert_equal_copies()


def edit(cluster, name, *changes):
    """Its file, while it is stopped."""
    conf = cluster.dir / name / "holdfast.conf"
    text = conf.read_text()
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    conf.write_text(text)


def test_the_line_of_an_evicted_node_is_taken_out():
    """The ids of the others do not move up: neither one by one nor after a stop of all."""
    with Cluster(3, profile="fast") as c:
        line = f"peers = n1=127.0.0.1:{c.port('n1')}\n"
        c.script("stop", "n1")
        c.cli("n2", "node", "evict", "n1", "--force")
        c.names.remove("n1")
        shutil.rmtree(c.dir / "n1")
        for name in c.names:
            c.script("stop", name)
            edit(c, name, (line, ""))
            c.script("start", name)
        c.script("stop")
        c.script("start")
        assert {n: v["id"] for n, v in nodes_of_any(c).items()} == {"n2": 2, "n3": 3}
        c.assert_equal_copies()


def nodes_of_any(cluster):
    return {n["name"]: n for n in cluster.json(cluster.names[0], "node", "list")}


def test_a_node_takes_another_name():
    """Wherever that stands in the alphabet, and whatever name the others' files have for it."""
    with Cluster(3, profile="fast") as c:
        c.script("stop", "n3")
        edit(c, "n3", ("name = n3", "name = a"), ("peers = n3=", "peers = a="))
        c.script("start", "--no-wait", "n3")
        wait_for(lambda: nodes_of(c).get("a", {}).get("state") == "Up",
                 describe=lambda: nodes_of(c))
        c.script("stop", "n1")
        c.script("start", "n1")
        edit(c, "n2", ("peers = n3=", "peers = a="))
        c.script("stop", "n2")
        c.script("start", "n2")
        assert {n: v["id"] for n, v in nodes_of(c).items()} == {"n1": 1, "n2": 2, "a": 3}


def test_a_cluster_takes_another_name():
    """One node alone with it is refused, and told why; all together have it."""
    with Cluster(3, profile="fast") as c:
        c.script("stop", "n3")
        edit(c, "n3", ("name = local", "name = other"))
        c.script("start", "--no-wait", "n3")
        wait_for(lambda: "this is cluster local, and the caller's file says other" in
                 (c.dir / "n3" / "log").read_text())
        c.script("stop")
        for name in ("n1", "n2"):
            edit(c, name, ("name = local", "name = other"))
        c.script("start")
        wait_for(lambda: c.json("n1", "cluster", "status")["name"] == "other")
        c.assert_equal_copies()


def test_a_name_that_another_node_has_is_told_by_the_others():
    with Cluster(3, profile="fast") as c:
        c.script("stop", "n3")
        edit(c, "n3", ("name = n3", "name = n1"), ("n1=", "other="), ("n3=", "n1="))
        c.script("start", "--no-wait", "n3")
        wait_for(lambda: "it cannot join: the node exists already"
                 in c.cli("n2", "cluster", "status").stdout,
                 describe=lambda: (c.dir / "n3" / "log").read_text()[-2000:])


def test_a_wrong_name_of_the_cluster_is_told_on_both_sides():
    cause = "this is cluster local, and the caller's file says other: `[cluster] name` must be"

    def told(node, *words):
        def said():
            done = c.cli(node, *words, check=False)
            return done.stdout + done.stderr
        return wait_for(lambda: cause in (text := said()) and text, describe=said)

    with Cluster(3, profile="fast") as c:
        c.script("stop", "n3")
        edit(c, "n3", ("name = local", "name = other"))
        c.script("start", "--no-wait", "n3")
        wait_for(lambda: (d := c.cli("n3", "--json", "cluster", "status", "--stale", check=False))
                 .returncode == 0 and len(json.loads(d.stdout).get("refused_by", ())) == 2)
        for words in (["cluster", "status", "--stale"], ["cluster", "status", "--timeout", "2"],
                      ["group", "create", "g"]):
            text = told("n3", *words)
            assert "refuses this node" in text and "restart holdfastd there" in text, text
            assert "network" not in text, text
        text = told("n1", "cluster", "status")
        assert "node n3 has been Down" in text and "network" not in text, text

        c.script("stop", "n3")
        edit(c, "n3", ("name = other", "name = local"))
        c.script("start", "n3")
        for node in c.names:
            assert "refuse" not in c.cli(node, "cluster", "status").stdout


def test_nodes_agree_on_their_cluster_however_its_name_is_written():
    with Cluster(3, profile="fast") as c:
        for node, written in (("n1", '"local"'), ("n2", "local  # ours"), ("n3", "'local' ; ours")):
            c.script("stop", node)
            edit(c, node, ("name = local", f"name = {written}"))
            c.script("start", node)
            wait_for(lambda: all(n["state"] == "Up" for n in nodes_of(c).values()))
        assert c.json("n1", "cluster", "status")["name"] == "local"


def groups(cluster, node):
    return [g["name"] for g in cluster.json(node, "group", "list")]


def test_the_same_nodes_found_two_clusters_that_never_mix():
    """n3 has never run when n2 loses its data, and n1 alone knows the first cluster."""
    with Cluster(3, profile="fast", secured=False) as c:
        c.script("kill")
        for folder in c.names:
            empty(c, folder)
        c.script("start", "--no-wait", "n1")
        c.script("start", "n2")
        c.cli("n1", "group", "create", "first")
        c.script("kill")
        empty(c, "n2")
        c.script("start", "--no-wait", "n2")
        c.script("start", "n3")
        c.cli("n3", "group", "create", "second")
        c.script("start", "--no-wait", "n1")
        wait_for(lambda: "have bootstrapped two clusters" in (c.dir / "n1" / "log").read_text())
        wait_for((c.dir / "n2" / "diverged").exists)
        # It has lost its majority with n2.
        assert "first" not in [g["name"] for g in c.json("n3", "group", "list", "--stale")]
        # What the log says helps.
        c.cli("n1", "cluster", "recover", "--yes")
        c.wait_daemon("n1")
        assert groups(c, "n1") == ["first"]


@pytest.mark.parametrize("name, missing", [("n1", ["n3"]), ("n3", ["n1"]), ("n1", ["n2", "n3"])])
def test_who_names_other_founders_is_refused(name, missing):
    """Neither a second cluster of the same nodes nor a wrong id comes of a line that is missing."""
    with Cluster(3, profile="fast") as c:
        c.script("kill")
        for folder in c.names:
            empty(c, folder)
        conf = c.dir / name / "holdfast.conf"
        right = conf.read_text()
        edit(c, name, *((f"peers = {n}=127.0.0.1:{c.port(n)}\n", "") for n in missing))
        c.script("start", "--no-wait")
        rest = [n for n in c.names if n != name]
        for n in rest:
            c.wait_daemon(n)
        wait_for(lambda: "`peers` did not name the same" in (c.dir / name / "log").read_text())
        assert sorted(n["name"] for n in c.json(rest[0], "node", "list")) == rest
        # What the log says helps.
        c.script("stop", name)
        empty(c, name)
        conf.write_text(right)
        c.script("start", name)
        assert sorted(n["name"] for n in c.json(rest[0], "node", "list")) == c.names


def test_a_node_joins_while_the_first_ones_form():
    """Neither of the first two has been up when the third asks the one that does not lead."""
    with Cluster(2) as c:
        c.joined = {}
        c.script("stop")
        for n in c.names:
            shutil.rmtree(c.dir / n / "raft")
            for file in ("member", "peers", "marks", "identity", "found"):
                (c.dir / n / file).unlink(missing_ok=True)
            config = c.dir / n / "holdfast.conf"
            config.write_text(config.read_text().replace(
                "[node]", "[node]\nmonitor = /missing", 1))
        c.script("start", "--no-wait")
        # Its state does not know the leader yet, but its log names it.
        leads = wait_for(lambda: re.search(r"term \d+: node (n\d) is leader",
                                           (c.dir / "n1/log").read_text().rpartition("stopped")[2]))
        other = next(n for n in c.names if n != leads[1])
        prepare(c, "n3")
        config = c.dir / "n3" / "holdfast.conf"
        config.write_text(config.read_text().replace(
            f"join = 127.0.0.1:{c.port('n1')}", f"join = 127.0.0.1:{c.port(other)}"))
        start(c, "n3")
        c.wait_daemon("n3")
