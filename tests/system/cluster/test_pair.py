"""Two nodes with a share as their witness: either may fail, and no acknowledged change is lost."""

import contextlib
import os
import shutil
import signal
import time

import pytest
from dir_copies import folder_of
from fault_clusters import ask, cluster_of
from harness import ROOMY_LEASE_MS, Client, Cluster, log_of
from joining import add, replace
from members import empty, voters_of
from pairs import (pair_with_share, run_cli, set_witness, share_for, tiebreaker_of, wait_for_phase,
                   wait_together)
from safety import Violation
from waiting import wait_for
from witness_stores import mock_bucket, refusal
from workloads import beats, make_beating, strays

OTHER = {"n1": "n2", "n2": "n1"}


def write(cluster, node, name):
    """Have a change acknowledged by a node."""
    wait_for(lambda: run_cli(cluster, node, "group", "create", name),
             f"{node} to create the group {name}", 90,
             until=lambda done: done.returncode == 0 or "is taken" in done.stderr)


def assert_has(cluster, node, *names):
    listed = wait_for(lambda: run_cli(cluster, node, "group", "list"), f"{node} to answer", 90,
                      until=lambda done: done.returncode == 0).stdout.split()
    if not set(names) <= set(listed):
        raise Violation(f"{node} lacks acknowledged groups: {set(names) - set(listed)}")


def assert_has_no_quorum(cluster, node):
    assert run_cli(cluster, node, "--timeout", "3", "group", "create", "forked").returncode != 0


def start(cluster, node):
    cluster.script("start", node, "--no-wait")
    wait_for(lambda: tiebreaker_of(cluster, node), f"the daemon of {node} to answer")


def wait_for_problem(cluster, node, words):
    wait_for(lambda: tiebreaker_of(cluster, node).get("nodes", []), f"{node} to say {words}", 60,
             until=lambda nodes: any(words in (n["problem"] or "") for n in nodes))


def test_the_service_follows_as_each_node_fails_in_turn(tmp_path):
    journal = tmp_path / "beats"
    with pair_with_share(lease_ms=ROOMY_LEASE_MS) as (c, _):
        with contextlib.closing(Client(c)) as client:
            make_beating(client, journal)
        for turn in range(2):
            owner = beats(journal)[-1][1]
            since = len(beats(journal))
            c.script("kill", owner)
            wait_for(lambda owner=owner: beats(journal)[-1][1] == OTHER[owner], "the failover", 60)
            assert not strays(beats(journal)[since:], owner)
            write(c, OTHER[owner], f"alone{turn}")
            c.script("start", owner)
            wait_together(c)
            assert_has(c, owner, f"alone{turn}")


def test_a_stale_node_waits_and_the_winner_starts_alone_once_it_has_read_the_store():
    with pair_with_share() as (c, share):
        c.script("kill", "n2")
        write(c, "n1", "late")
        c.script("kill", "n1")
        start(c, "n2")
        wait_for_phase(c, "n2", "peer-alone")
        assert_has_no_quorum(c, "n2")
        c.script("kill", "n2")
        hidden = share.rename(share.with_name("away"))
        start(c, "n1")
        wait_for_problem(c, "n1", "not mounted")
        assert_has_no_quorum(c, "n1")
        hidden.rename(share)
        assert_has(c, "n1", "late")


def test_a_winner_starts_alone_with_a_bucket_that_refuses_writes():
    with mock_bucket() as bucket, Cluster(2) as c:
        set_witness(c, *bucket.arguments)
        c.script("kill", "n2")
        write(c, "n1", "late")
        c.script("kill", "n1")
        bucket.intercept = lambda method, _, carry_out: (
            refusal(403, "AccessDenied") if method == "PUT" else carry_out())
        start(c, "n1")
        assert_has(c, "n1", "late")


def test_a_winner_needs_no_store_for_a_restart_of_its_daemon_or_beside_its_peer(tmp_path):
    with pair_with_share(lease_ms=ROOMY_LEASE_MS) as (c, share):
        c.script("kill", "n2")
        write(c, "n1", "late")
        with contextlib.closing(Client(c, first="n1")) as client:
            make_beating(client, tmp_path / "beats")
        shutil.rmtree(share)
        os.kill(c.pid("n1"), signal.SIGKILL)
        start(c, "n1")
        write(c, "n1", "later")
        c.script("kill", "n1")
        start(c, "n1")
        start(c, "n2")
        assert_has(c, "n2", "late", "later")


def test_a_winner_that_boots_after_a_recovery_of_its_peer_does_not_go_on():
    with cluster_of("loopback", count=2) as c, share_for(c):
        c.kill(["n2"])
        write(c, "n1", "late")
        c.kill(["n1"])
        c.start(["n2"], wait=False)
        wait_for_phase(c, "n2", "peer-alone")
        done = run_cli(c, "n2", "cluster", "recover", "--yes")
        assert done.returncode == 0 and "the witness was closed" in done.stderr, done.stderr
        c.kill(["n2"])
        c.start(["n1"], wait=False)
        wait_for_problem(c, "n1", "`holdfast cluster recover` has closed it")
        assert_has_no_quorum(c, "n1")
        done = run_cli(c, "n1", "cluster", "recover", "--yes")
        assert done.returncode == 1 and "already recovered on n2" in done.stderr, done.stderr


@pytest.mark.long
def test_a_winner_that_still_runs_stops_when_it_finds_that_its_peer_was_recovered():
    with cluster_of("loopback", count=2) as c, share_for(c):
        c.partition(["n2"])
        winner = wait_for(lambda: tiebreaker_of(c, "n1").get("latest"), "a winner", 60)
        wait_for_phase(c, OTHER[winner], "peer-alone")
        assert run_cli(c, OTHER[winner], "cluster", "recover", "--yes").returncode == 0
        wait_for_phase(c, winner, "claiming")
        assert_has_no_quorum(c, winner)


@pytest.mark.parametrize("first", ["n1", "n2"])
def test_either_node_starts_alone_after_both_have_lost_power(first):
    with pair_with_share(lease_ms=9000, times={"election_ms": 2000}) as (c, _):
        write(c, "n1", "before")
        c.script("kill")
        start(c, first)
        assert_has(c, first, "before")


def test_an_emptied_store_lets_nobody_win():
    with pair_with_share() as (c, share):
        c.script("kill", "n2")
        write(c, "n1", "late")
        c.script("kill", "n1")
        for path in [path for path in share.rglob("*") if path.is_file()]:
            path.unlink()
        start(c, "n2")
        wait_for(lambda: tiebreaker_of(c, "n2"), "n2 to miss the claims",
                 until=lambda seen: any(node["lost_claims"] for node in seen.get("nodes", [])))
        assert_has_no_quorum(c, "n2")


def test_each_node_reboots_in_turn_although_the_store_is_gone():
    with pair_with_share(lease_ms=ROOMY_LEASE_MS) as (c, share):
        shutil.rmtree(share)
        for node in ("n1", "n2"):
            c.script("stop", node)
            write(c, OTHER[node], f"without-{node}")
            c.script("start", node)
            for name in c.names:
                wait_for_phase(c, name, "together")
        assert_has(c, "n1", "without-n1", "without-n2")


def test_a_winner_that_stops_waits_for_a_peer_that_has_just_been_started():
    with pair_with_share(lease_ms=ROOMY_LEASE_MS) as (c, _):
        c.script("stop", "n2")
        write(c, "n1", "late")
        start(c, "n2")
        os.kill(c.pid("n2"), signal.SIGSTOP)
        os.kill(c.pid("n1"), signal.SIGTERM)
        wait_for(lambda: "node-stopped" in log_of(c, "n1").rpartition("SIGTERM")[2], "the goodbye")
        os.kill(c.pid("n2"), signal.SIGCONT)
        wait_for_phase(c, "n2", "alone")
        assert_has(c, "n2", "late")


def test_a_dead_node_is_replaced_and_the_witness_votes_again():
    with pair_with_share() as (c, _):
        c.script("kill", "n2")
        write(c, "n1", "late")
        wait_for(lambda: c.json("n1", "node", "show", "n2")["state"] == "Down", "n2 to be down")
        empty(c, "n2")
        replace(c, "n2", c.invite("node", "n2"))
        wait_together(c)
        c.script("kill", "n1")
        assert_has(c, "n2", "late")


def test_a_restored_winner_does_not_start_alone_and_the_witness_is_seated_anew():
    with pair_with_share() as (c, _):
        c.script("kill", "n2")
        write(c, "n1", "late")
        c.script("stop", "n1")
        copy = folder_of(c, "n1")
        shutil.rmtree(c.dir / "n1")
        copy.rename(c.dir / "n1")
        start(c, "n1")
        assert_has_no_quorum(c, "n1")
        c.script("start", "n2")
        wait_together(c)
        assert log_of(c, "n2").count("round 1 is open") == 2
        c.script("kill", "n1")
        assert_has(c, "n2", "late")


def test_a_pair_grows_to_three_voters_even_while_one_node_is_down():
    with pair_with_share() as (c, _):
        c.script("kill", "n2")
        write(c, "n1", "late")
        add(c, "n3")
        c.script("start", "n2")
        wait_together(c)
        assert "n3" not in voters_of(c)
        c.cli("n1", "cluster", "witness", "--remove")
        wait_for(lambda: len(voters_of(c)) == 3, "three voters", 60)
        wait_for(lambda: not list(c.dir.glob("n?/tiebreaker")), "the records to be removed")


@pytest.mark.parametrize("one_way", [False, True])
def test_a_partition_has_one_winner(one_way):
    with cluster_of("loopback", count=2) as c, share_for(c):
        c.partition(["n1"], one_way=one_way)
        phases = wait_for(lambda: {tiebreaker_of(c, n).get("phase"): n for n in c.names},
                          "a winner and a loser", 60,
                          until=lambda seen: set(seen) == {"alone", "peer-alone"})
        write(c, phases["alone"], "late")
        assert_has_no_quorum(c, phases["peer-alone"])
        c.heal()
        wait_together(c)
        assert_has(c, phases["peer-alone"], "late")


def test_a_node_with_outdated_data_loses_a_partition_although_it_runs_more_groups():
    slow = {"timing": {"lease_ms": 9000, "election_ms": 2000}}  # The head start is one election.
    with cluster_of("loopback", count=2, settings=slow) as c, share_for(c):
        for line in ("group create web", "resource create web/disk --type dummy",
                     "group online web --node n1 --wait",
                     "attribute set outdated-disk=yes --node n1"):
            assert run_cli(c, "n1", *line.split()).returncode == 0, line
        time.sleep(9)  # A daemon claims nothing in its first lease, and then has no head start.
        c.partition(["n1"])
        assert wait_for(lambda: [n for n in c.names if tiebreaker_of(c, n).get("phase") == "alone"],
                        "a winner", 60) == ["n2"]


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_node_whose_disk_hangs_does_not_block_the_other(role):
    with cluster_of("loopback", count=2) as c, share_for(c):
        leader = wait_for(lambda: ask(c, "n1", "cluster.status")["leader"], "a leader")
        hung = leader if role == "leader" else OTHER[leader]
        c.disk([hung], "hang")
        write(c, OTHER[hung], "late")
        c.heal()
        wait_together(c)
        assert_has(c, hung, "late")


@pytest.mark.long
def test_a_node_that_cannot_store_its_defeat_does_not_say_that_it_can_go_on():
    with cluster_of("loopback", count=2) as c, share_for(c):
        c.disk(["n2"], "hang")
        c.partition(["n2"])
        wait_for_phase(c, "n1", "alone")
        seen = wait_for_phase(c, "n2", "peer-alone")  # Its next standing check finds the claim.
        assert [node["can_go_on"] for node in seen["nodes"]] == [True, False]
