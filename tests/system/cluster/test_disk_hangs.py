"""A file system that is frozen, as for a backup of a virtual machine: who writes there waits."""

import contextlib
import itertools
import os
import signal
import subprocess
import time

import pytest
from fault_clusters import SETTINGS, ask, cluster_of
from harness import ROOMY_LEASE_MS, Cluster, wait_for, wait_for_log, wait_for_rest

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root to freeze a file system")
LEASES = 2
LOOK_S = 10  # node/services/executor/service_logs.c


@contextlib.contextmanager
def frozen(folder):
    subprocess.run(["fsfreeze", "--freeze", folder], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", folder], check=True)


def leave_log(folder):
    """As of a service whose resource was deleted."""
    folder.mkdir(exist_ok=True)
    (folder / "gone.log").touch()
    (folder / ".gone.log").symlink_to("gone")
    return folder / "gone.log"


@pytest.mark.parametrize("leads", [False, True], ids=["follower", "leader"])
def test_what_runs_there_runs_on(leads):
    """Everything of the node lies on it, its logs as well."""
    with Cluster(freezable=True, lease_ms=ROOMY_LEASE_MS) as c:
        node = c.leader() if leads else c.followers()[0]
        other = next(n for n in c.names if n != node)
        c.cli(other, "group", "create", "db")
        c.cli(other, "resource", "create", "db/app", "--type", "dummy")
        c.cli(other, "group", "move", "db", "--to", node, "--wait")
        c.cli(other, "group", "online", "db", "--wait")
        before = c.json(other, "node", "show", node)["incarnation"]
        lease_s = c.json(other, "node", "show", node)["lease_ms"] / 1000
        daemon = c.pid(node)
        stray = leave_log(c.dir / node / "resources")
        for log in ("log", "monitor.log"):
            (c.dir / node / log).rename(c.dir / node / f"{log}.1")
        with frozen(c.dir / node):
            # Nothing may happen to it meanwhile. A leader also looks for logs to remove.
            end = time.monotonic() + max(LEASES * lease_s, LOOK_S + 2 if leads else 0)
            os.kill(daemon, signal.SIGHUP)
            for i in itertools.count():
                c.cli(other, "group", "create", f"meanwhile-{i}")
                if time.monotonic() > end:
                    break
                time.sleep(lease_s / 4)
            wait_for(lambda: c.json(other, "node", "show", node)["log"] == "behind", 20)
            wait_for(lambda: ask(c, node, "node.metrics")["quorum"])
        wait_for(lambda: c.json(other, "node", "show", node)["log"] == "current", 30)
        group = c.json(other, "group", "show", "db")
        assert (group["owner"], group["state"]) == (node, "Online")
        assert c.json(other, "node", "show", node)["incarnation"] == before
        assert not c.lost_leases()
        assert c.pid(node) == daemon
        wait_for_log(c.dir / node / "log", "reopened the log files")
        wait_for((c.dir / node / "monitor.log").exists)
        wait_for(lambda: not stray.exists(), 2 * LOOK_S + 5)
        c.assert_equal_copies()


def test_a_leader_reports_no_quorum_while_the_disks_of_a_majority_hang():
    def keys():
        return [item["key"] for item in ask(c, leader, "cluster.attention", stale=True)["items"]]

    with Cluster(freezable=True) as c:
        wait_for_rest(c)
        leader = c.leader()
        first, second = (n for n in c.names if n != leader)
        with frozen(c.dir / first), frozen(c.dir / second):
            wait_for(lambda: "no-quorum" in keys())
            assert not ask(c, leader, "node.metrics")["quorum"]
            assert not ask(c, leader, "cluster.status", stale=True)["quorum"]
        wait_for(lambda: "no-quorum" not in keys())


LOGGED_BYTES = 24 << 20  # A snapshot is due after 16 MiB (consensus/storage/retention.h).
TEXT = "x" * 30000


@pytest.mark.long
def test_a_leader_looks_at_no_folder_whose_server_is_gone():
    """As on NFS, whoever asks for room or names waits there, and a snapshot needs both."""
    with cluster_of("loopback", settings=SETTINGS) as c:
        leader = next(n for n in c.names if ask(c, n, "cluster.status")["leader"] == n)
        other = next(n for n in c.names if n != leader)
        before = ask(c, other, "node.get", name=leader)
        lease_s = before["lease_ms"] / 1000
        c.disk([leader], "hang")
        end = time.monotonic() + LEASES * lease_s
        for i in itertools.count():
            ask(c, other, "group.create", name=f"g{i}", client=i + 1, seq=1,
                properties={"Description": TEXT})
            if time.monotonic() > end and i * len(TEXT) > LOGGED_BYTES:
                break
        after = ask(c, other, "node.get", name=leader)
        assert (after["state"], after["incarnation"]) == ("Up", before["incarnation"])
        c.heal()
        wait_for(lambda: ask(c, other, "node.get", name=leader)["log"] == "current", 30)
