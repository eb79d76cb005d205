"""A large snapshot on a slow link delays no renewal of a lease."""

import contextlib
import os
import pathlib
import re
import shutil
import sys
import time

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

from harness import Client, Cluster, wait_for  # noqa: E402
from test_faults import cluster_of  # noqa: E402
from test_large_state import PER_MEGABYTE, TEXT, change_until, snapshots  # noqa: E402

MEGABYTES = 100
BYTES_A_SECOND = 100e6 / 8
SHAPE = ("root", "tbf", "rate", "100mbit", "burst", "32k", "latency", "400ms")

pytestmark = [
    pytest.mark.skipif(not os.environ.get("HOLDFAST_TEST_LONG"), reason="make test-security"),
    pytest.mark.skipif(os.geteuid() != 0 or not all(map(shutil.which, ("ip", "nft", "tc"))),
                       reason="network namespaces need root, ip, nft and tc")]


def fill(client):
    assert client.change("group.create", name="large") == 0
    for i in range(MEGABYTES * PER_MEGABYTE):
        assert client.change("resource.create", name=f"r{i}", group="large", type="process",
                             properties={"CommandLine": "a" * TEXT,
                                         "Environment": ["A=" + "a" * TEXT]}) == 0


def slow_down(network):
    """Each node's cable, in both directions."""
    for node in network.names:
        network.command(node, "tc", "qdisc", "add", "dev", "eth0", *SHAPE)
        network.command("lan", "tc", "qdisc", "add", "dev", node, *SHAPE)


def received_bytes(network, node):
    shown = network.command("lan", "tc", "-s", "qdisc", "show", "dev", node)
    return int(re.search(r"Sent (\d+) bytes", shown)[1])


def snapshot_bytes(cluster, node):
    text = (cluster.dir / node / "log").read_text(errors="replace")
    return int(re.findall(r"snapshot at position \d+, (\d+) bytes", text)[-1])


def test_a_snapshot_of_100_mb_on_100_mbit_costs_no_lease():
    with cluster_of("netns") as network:
        c = Cluster(directory=network.dir)
        client = Client(c)
        assert client.ask("identity.get")["secured"]
        fill(client)
        behind = next(n for n in c.names if n != c.leader())
        others = [n for n in c.names if n != behind]
        network.stop([behind])
        before = {n: snapshots(c, n) for n in others}
        # After a snapshot 16 MiB of the log are kept: after the second it is too far behind.
        change_until(client, lambda: all(snapshots(c, n) > before[n] + 1 for n in others))
        size = snapshot_bytes(c, c.leader())
        assert size >= MEGABYTES * 1e6

        slow_down(network)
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
