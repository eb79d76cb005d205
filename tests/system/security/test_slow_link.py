"""A follower that catches up on a slow link delays no renewal of a lease, and deposes no leader."""

import contextlib
import os
import re
import shutil
import time

import pytest
from fault_clusters import cluster_of
from harness import Client, Cluster, wait_for
from replicas import PER_MEGABYTE, TEXT, change_until, snapshots

MEGABYTES = 100
BYTES_A_SECOND = 100e6 / 8
SNAPSHOT_TIMEOUT_S = 5
RESEND_PAUSE_S = 5

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(os.geteuid() != 0 or not all(map(shutil.which, ("ip", "nft", "tc"))),
                       reason="network namespaces need root, ip, nft and tc")]


def fill(client, megabytes):
    assert client.change("group.create", name="large") == 0
    for i in range(megabytes * PER_MEGABYTE):
        assert client.change("resource.create", name=f"r{i}", group="large", type="process",
                             properties={"CommandLine": "a" * TEXT,
                                         "Environment": ["A=" + "a" * TEXT]}) == 0


def slow_down(network, rate):
    """Each node's cable, in both directions."""
    shape = ("root", "tbf", "rate", rate, "burst", "32k", "latency", "400ms")
    for node in network.names:
        network.command(node, "tc", "qdisc", "add", "dev", "eth0", *shape)
        network.command("lan", "tc", "qdisc", "add", "dev", node, *shape)


def received_bytes(network, node):
    shown = network.command("lan", "tc", "-s", "qdisc", "show", "dev", node)
    return int(re.search(r"Sent (\d+) bytes", shown)[1])


def snapshot_bytes(cluster, node):
    text = (cluster.dir / node / "log").read_text(errors="replace")
    return int(re.findall(r"snapshot at position \d+, (\d+) bytes", text)[-1])


def leave_behind(network, c, client, megabytes):
    """Stop a follower until it needs a snapshot. Returns its name, and the snapshot's bytes."""
    fill(client, megabytes)
    behind = c.followers()[0]
    others = [n for n in c.names if n != behind]
    network.stop([behind])
    before = {n: snapshots(c, n) for n in others}
    # After a snapshot 16 MiB of the log are kept: after the second it is too far behind.
    change_until(client, lambda: all(snapshots(c, n) > before[n] + 1 for n in others))
    size = snapshot_bytes(c, c.leader())
    assert size >= megabytes * 1e6
    return behind, size


def test_a_snapshot_of_100_mb_on_100_mbit_costs_no_lease():
    with cluster_of("netns") as network:
        c = Cluster(directory=network.dir)
        client = Client(c)
        assert client.ask("identity.get")["secured"]
        behind, size = leave_behind(network, c, client, MEGABYTES)

        slow_down(network, "100mbit")
        term, lost = client.ask("cluster.status")["term"], c.lost_leases()
        began, slowest = time.monotonic(), 0.0
        network.start([behind], wait=False)

        def has_come():
            nonlocal slowest
            asked = time.monotonic()
            assert client.change("group.set", name="large",
                                 properties={"Description": str(asked)}) == 0
            slowest = max(slowest, time.monotonic() - asked)
            return received_bytes(network, behind) > size

        with contextlib.closing(client):
            wait_for(has_come, 60)
            took = time.monotonic() - began
            c.wait_daemon(behind)
            print(f"{size} bytes in {took:.1f} s; the slowest change took {slowest:.3f} s")
            assert took > size / BYTES_A_SECOND * 0.9, "the link is slow"
            assert received_bytes(network, behind) < 1.5 * size, "the snapshot was sent once"
            assert client.ask("cluster.status")["term"] == term
            assert c.lost_leases() == lost


def catch_up_while_needed(network, c, behind, size):
    """Start `behind` on a slow link, and kill the third node. Nothing is committed meanwhile, so
    leases end; but a new term would begin the transfer again. Returns the seconds for `size`."""
    leader = c.leader()
    slow_down(network, "12mbit")
    with contextlib.closing(c.rpc(leader)) as rpc:
        term = rpc.call("cluster.status")["term"]
        network.start([behind], wait=False)
        wait_for(lambda: received_bytes(network, behind) > 3e5)
        network.kill([n for n in c.names if n not in (leader, behind)])
        began = time.monotonic()
        wait_for(lambda: received_bytes(network, behind) > size, 90)
        took = time.monotonic() - began
        c.wait_daemon(behind)
        print(f"{size} bytes in {took:.1f} s; {received_bytes(network, behind)} were sent")
        assert rpc.call("cluster.status")["term"] == term
    assert received_bytes(network, behind) < 2 * size, "nothing was sent again and again"
    return took


def test_the_leader_stays_while_the_follower_that_it_needs_gets_a_slow_snapshot():
    with cluster_of("netns") as network:
        c = Cluster(directory=network.dir)
        with contextlib.closing(Client(c)) as client:
            behind, size = leave_behind(network, c, client, 25)
        assert catch_up_while_needed(network, c, behind, size) > 2 * SNAPSHOT_TIMEOUT_S


def test_a_follower_that_cannot_answer_yet_is_not_flooded():
    """Its answers need a connection of their own, whose handshake would wait behind the flood."""
    with cluster_of("netns") as network:
        c = Cluster(directory=network.dir)
        behind = c.followers()[0]
        network.stop([behind])
        with contextlib.closing(Client(c)) as client:
            fill(client, 5)
        slow_down(network, "100mbit")
        network.command(behind, "nft", "table inet mute { chain out { "
                        "type filter hook output priority 0; tcp flags == syn drop; }; }")
        network.start([behind], wait=False)
        wait_for(lambda: received_bytes(network, behind) > 1e4)
        time.sleep(RESEND_PAUSE_S + 1)
        assert received_bytes(network, behind) < 5e5
        network.command(behind, "nft", "delete table inet mute")
        c.wait_daemon(behind)
        assert received_bytes(network, behind) > 5e6


def test_entries_on_a_slow_link_do_not_wait_behind_their_own_repetitions():
    with cluster_of("netns") as network:
        c = Cluster(directory=network.dir)
        behind = c.followers()[0]
        network.stop([behind])
        with contextlib.closing(Client(c)) as client:
            fill(client, 10)
        assert snapshots(c, c.leader()) == 0
        catch_up_while_needed(network, c, behind, 10e6)
