"""Nothing that grows with the state runs on a daemon's loop in one piece: taking a snapshot,
installing the leader's, and `what-if` leave it free to renew leases."""

import json
import os
import time

import pytest
from harness import MODE, QUIET, ROOMY_LEASE_MS, Client, Cluster, ask_all, cpu_ms, wait_for
from replicas import PER_MEGABYTE, TEXT, change_until, snapshots, write

MEGABYTES = int(os.environ.get("HOLDFAST_TEST_STATE_MB", "30"))
# The goal is 50 ms, on a machine that has nothing else to do.
GAP_MS_MAX = int(os.environ.get("HOLDFAST_TEST_GAP_MS", "400" if MODE == "release" else "2500"))
ERROR_NOT_ENOUGH_QUOTA = 1816
TEXTS = {"CommandLine": "a" * TEXT, "Environment": ["A=" + "a" * TEXT]}


def gap(cluster, node):
    rpc = cluster.rpc(node)
    nodes = rpc.call("node.list", stale=True)
    rpc.close()
    return next(n for n in nodes if n["name"] == node)["loop"]["longest"]


@pytest.mark.quiet
@pytest.mark.long
def test_the_loop_goes_on_while_a_large_state_is_written_and_read():
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        assert client.change("group.create", name="large") == 0
        for i in range(MEGABYTES * PER_MEGABYTE):
            assert client.change("resource.create", name=f"r{i}", group="large", type="process",
                                 properties={"CommandLine": "a" * TEXT,
                                             "Environment": ["A=" + "a" * TEXT]}) == 0
        before = {n: snapshots(c, n) for n in c.names}
        change_until(client, lambda: all(snapshots(c, n) > before[n] for n in c.names))

        behind = c.followers()[0]
        others = [n for n in c.names if n != behind]
        c.script("kill", behind)
        before = {n: snapshots(c, n) for n in others}
        # After a snapshot 16 MiB of the log are kept: after the second it is too far behind.
        change_until(client, lambda: all(snapshots(c, n) > before[n] + 1 for n in others))
        c.script("start", behind)
        c.wait_daemon(behind)
        c.json(others[0], "what-if", "node-down", behind)

        gaps = {n: gap(c, n) for n in c.names}
        print(json.dumps(gaps))
        # The work is 15 ms, and 300 ms if the loop writes the state. Beside other tests, a loop
        # also waits for a processor.
        assert not QUIET or max(g["cpu_ms"] for g in gaps.values()) < GAP_MS_MAX / 2, gaps
        assert not QUIET or max(g["ms"] for g in gaps.values()) < GAP_MS_MAX, gaps
        for n in others:  # On any machine: children have written the snapshots, and not the loop.
            assert gaps[n]["cpu_ms"] < cpu_ms(c.pid(n))[1], gaps
        assert not c.lost_leases()
        # Making a large digest takes longer than a position lasts. Pulses leave `objects` alone,
        # and the nodes themselves compare the whole state after each.
        wait_for(lambda: len({d["objects"] for d in ask_all(c, "cluster.digest").values()}) == 1)
        client.close()


def fill_state(client: Client) -> int:
    """Creates resources until the state is full. Returns their number."""
    assert client.change("group.create", name="large") == 0
    made = 0
    while (code := client.change("resource.create", name=f"r{made}", group="large",
                                 type="process", properties=TEXTS)) == 0:
        made += 1
        assert made < 256 * PER_MEGABYTE
    assert code == ERROR_NOT_ENOUGH_QUOTA and made > 200 * PER_MEGABYTE
    return made


@pytest.mark.explore
@pytest.mark.skipif(MEGABYTES < 256, reason="make bench-snapshots fills the state")
def test_the_largest_state_takes_snapshots_without_losing_a_default_lease():
    with Cluster() as c:
        client = Client(c)
        assert client.change("group.create", name="running") == 0
        assert client.change("resource.create", name="d", group="running", type="dummy") == 0
        client.change("group.online", name="running")
        client.wait_group("running", "Online")
        fill_state(client)
        before = {n: snapshots(c, n) for n in c.names}
        written = 0
        while any(snapshots(c, n) < before[n] + 3 for n in c.names):
            write(client, "churn", TEXT)  # A full state still takes changes of the registry.
            written += TEXT
            assert written < 1 << 30, "no snapshot is taken"
        print(json.dumps({n: gap(c, n) for n in c.names}))
        assert not c.lost_leases()
        client.close()


@pytest.mark.explore
@pytest.mark.skipif(MEGABYTES < 256, reason="make bench-sizes fills the state")
def test_a_state_that_fits_into_no_snapshot_is_refused():
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        made = fill_state(client)
        # Calls that shrink the state, or do not grow it, still work; and then there is room again.
        assert client.change("group.offline", name="large") == 0
        for i in range(made // 2):
            assert client.change("resource.delete", name=f"r{i}") == 0
        until = time.monotonic() + 60
        while client.change("resource.create", name="more", group="large", type="process",
                            properties=TEXTS) != 0:
            assert time.monotonic() < until
            time.sleep(0.5)
        client.close()
