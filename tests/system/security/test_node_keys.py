"""The keys of nodes: a cluster moves over, keys change, nodes are evicted and find back."""

import contextlib
import os
import shutil
import subprocess
import time

import pytest

from keyed import (Keyed, Tls, call_without_retry, client_of, lives, long, nodes_on, wait_for_tls)
from harness import Broken, Refused, bound, in_thread, wait_for, wait_for_log


def other_than(cluster, *names):
    return [n for n in cluster.names if n not in names]


def is_closed(rpc):
    try:
        rpc.call("peer.keys")
    except Broken:
        return True
    return False


def test_secure_rekey_evict_and_open_again_under_calls():
    with Keyed() as c:
        c.start()
        before = lives(c)
        with in_thread(call_without_retry, c):
            wait_for_tls(c)
            c.cli("n1", "cluster", "secure")
            wait_for(lambda: all(c.refuses_plain(n) for n in c.names))
            leader = c.leader()
            a, b = other_than(c, leader)
            old = Tls.of_key(c.dir / leader / "keys")
            with contextlib.closing(c.as_node(leader, a, old)) as held:
                new = c.json(a, "node", "rekey", leader)["key"]
                wait_for(lambda: is_closed(held))
            assert c.refuses(a, leader, old) and not c.refuses(a, leader)
            shown = c.cli(a, "node", "show", leader).stdout
            assert new in shown and "TLS" in shown
        assert lives(c) == before and not c.lost_leases()

        leader = c.leader()
        a, b = other_than(c, leader)
        with client_of(c, a) as client:
            for group in client.ask("group.list"):
                assert client.change("group.delete", name=group["name"]) == 0
        with contextlib.closing(c.as_node(leader, a)) as held:
            c.cli(a, "node", "evict", leader)
            c.cli(a, "node", "list")  # A read: this node has applied the eviction.
            with pytest.raises((Refused, Broken)):
                held.call("peer.log")
            wait_for(lambda: is_closed(held))
        c.wait_for_end(leader, "this node was evicted")
        assert c.refuses(a, leader) and c.refuses(b, leader)
        c.cli(a, "cluster", "secure", "--off")
        wait_for(lambda: not c.refuses_plain(a) and not c.refuses_plain(b))
        wait_for(lambda: not (c.dir / a / "secured").exists())
        assert lives(c, a) == {n: before[n] for n in (a, b)}


def test_a_founder_that_comes_late_is_secured_and_stays_so_without_its_keys():
    with Keyed(secret=True) as c:
        c.script("start", "n1", "--no-wait")
        wait_for(c.socket("n1").exists)
        wait_for_log(c.dir / "n1/log", "is running")
        assert c.refuses_plain("n1"), "before there is a state"
        c.start("n1", "n2")
        assert c.json("n1", "cluster", "status")["secured"]
        c.start("n3")
        wait_for_tls(c)
        c.script("kill", "n3")
        shutil.move(c.dir / "n3/keys", c.dir / "saved")
        c.script("start", "n3", "--no-wait")
        c.wait_for_end("n3", "cannot take part without its keys")
        assert not (c.dir / "n3/keys").exists()


@pytest.mark.quiet
@long
def test_a_node_that_is_down_is_refused_within_a_second_of_its_eviction():
    with Keyed(5) as c:
        c.start_secured()
        gone = other_than(c, c.leader())[0]
        live = other_than(c, gone)
        c.script("kill", gone)
        wait_for(lambda: c.json(live[0], "node", "show", gone)["state"] == "Down")
        c.cli(live[0], "node", "evict", gone, "--force")
        began = time.monotonic()
        wait_for(lambda: all(c.refuses(n, gone) for n in live))
        assert time.monotonic() - began < bound(1)
        c.script("start", gone, "--no-wait")
        c.wait_for_end(gone, "this node was evicted")


@long
def test_an_evicted_voter_that_is_needed_only_votes():
    with Keyed() as c:
        c.start_secured()
        leader = c.leader()
        down, evicted = other_than(c, leader)
        c.script("kill", down)
        wait_for(lambda: c.json(leader, "node", "show", down)["state"] == "Down")
        c.cli(leader, "node", "evict", evicted)
        c.cli(leader, "group", "create", "still-works")
        with pytest.raises((Refused, Broken)):
            with contextlib.closing(c.as_node(evicted, leader)) as rpc:
                rpc.call("peer.barrier")
        c.start(down)
        c.wait_for_end(evicted, "this node was evicted")
        c.cli(down, "group", "create", "and-now")


@long
def test_a_node_finds_back_after_all_others_have_changed_their_keys_and_the_cluster_was_secured():
    with Keyed() as c:
        c.start()
        wait_for_tls(c)
        c.script("stop", "n3")
        c.cli("n1", "cluster", "secure")
        c.cli("n1", "node", "rekey", "n2")
        c.start("n3")
        assert c.refuses_plain("n3")
        c.script("stop", "n3")
        for n in ("n1", "n2", "n1"):
            c.cli("n1", "node", "rekey", n)
        c.script("kill", "n2")  # Now n3 is needed for a majority, and has no state to go by.
        c.start("n3")


@long
def test_a_node_finds_back_to_a_node_that_joined_while_it_was_down():
    with Keyed(secret=True) as c:
        c.start()
        c.script("stop", "n3")
        c.script("join", "n4")
        key = c.json("n4", "node", "rekey", "n4")["key"]
        c.script("kill", "n1")
        c.script("kill", "n2")
        c.script("start", "n3", "--no-wait")
        wait_for(lambda: key in (c.dir / "n3/keys/list").read_text())
        c.start("n1", "n2", "n3")


@long
def test_a_daemon_that_is_killed_during_a_change_of_key_keeps_its_lease():
    with Keyed() as c:
        c.start_secured()
        before = lives(c)
        for pause in (0, 0.01, 0.3):
            old = nodes_on(c, "n1")[1]["keys"][0]
            with contextlib.closing(c.rpc("n2")) as rpc:
                rpc.send("node.rekey", name="n2", replaces=old)
                time.sleep(pause)  # Picks the step; each one must do.
                c.wait_daemon("n2", not_pid=c.kill_daemon("n2"))
            wait_for_tls(c)
            assert not c.refuses("n1", "n2")
        assert lives(c) == before and not c.lost_leases()


@long
def test_a_backup_from_before_a_change_of_key_ends_with_the_reason():
    with Keyed() as c:
        c.start_secured()
        shutil.copytree(c.dir / "n3/keys", c.dir / "saved")
        c.cli("n1", "node", "rekey", "n3")
        c.script("kill", "n3")
        shutil.copytree(c.dir / "saved", c.dir / "n3/keys", dirs_exist_ok=True)
        c.script("start", "n3", "--no-wait")
        c.wait_for_end("n3", "knows this node by another key")


@long
def test_a_recovered_cluster_stays_secured_and_tells_the_lost_nodes():
    with Keyed(secret=True) as c:
        c.start()
        wait_for_tls(c)
        c.script("kill", "n2")
        c.script("kill", "n3")
        pid = c.pid("n1")
        wait_for(lambda: not c.json("n1", "cluster", "status", "--stale")["quorum"])
        c.cli("n1", "cluster", "recover", "--yes")
        c.wait_daemon("n1", not_pid=pid)
        c.cli("n1", "node", "rekey", "n1")
        assert c.refuses_plain("n1")
        c.script("start", "n2", "--no-wait")
        c.wait_for_end("n2", "the cluster was recovered")
        c.script("join", "n2", "--replace")
        assert c.refuses_plain("n2")


@long
def test_the_only_node_goes_on_with_a_new_key():
    with Keyed(1, secret=True) as c:
        c.start()
        c.script("stop", "n1")
        shutil.rmtree(c.dir / "n1/keys")
        (c.dir / "n1/secured").unlink()
        c.start()
        assert c.refuses_plain("n1")
        wait_for(lambda: nodes_on(c, "n1")[0]["keys"][0] in (c.dir / "n1/keys/list").read_text()
                 .split("vouchers")[0])


@long
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_node_whose_disk_hangs_refuses_an_old_key_too():
    with Keyed(freezable=True) as c:
        c.start_secured()
        leader = c.leader()
        hung, changed = other_than(c, leader)
        old = Tls.of_key(c.dir / changed / "keys")
        before = lives(c)
        assert not c.refuses(hung, changed, old)
        subprocess.run(["fsfreeze", "--freeze", c.dir / hung], check=True)
        try:
            c.cli(leader, "node", "rekey", changed)
            wait_for(lambda: c.refuses(hung, changed, old), 5)
            assert not c.refuses(hung, changed)
        finally:
            subprocess.run(["fsfreeze", "--unfreeze", c.dir / hung], check=True)
        assert lives(c) == before
