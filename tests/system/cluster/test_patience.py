"""Nobody waits for long: reads and orderly stops on every role, with a leader and without one.

HOLDFAST_TEST_ROUNDS=20 does each so many times."""

import contextlib
import os
import signal
import time

import pytest
from faults.processes import is_alive
from harness import Client, Cluster, bound, log_of, wait_for
from members import voters_of

pytestmark = pytest.mark.quiet

ROUNDS = int(os.environ.get("HOLDFAST_TEST_ROUNDS", "1"))
SERVICE_S = 0.5
READ_S = bound(5 + 0.5)  # The command's own start counts, too.
STOP_S = bound(3 + SERVICE_S)  # node/stop.c gives up its longest waits after 10 and 15 s.
NODES = ["n1", "n2", "n3", "n4"]


def service(cluster, node):
    """It takes SERVICE_S to stop. A node that waits for its StopTimeout fails the test."""
    ready = cluster.dir / "ready"
    stop = f"trap 'sleep {SERVICE_S}; exit 0' TERM; touch {ready}; while :; do sleep 0.05; done"
    with contextlib.closing(Client(cluster)) as client:
        client.change("group.create", name="g")
        client.change("resource.create", name="r", group="g", type="process",
                      properties={"CommandLine": stop, "StopTimeout": 3600000})
        client.change("group.online", name="g", node=node)
        client.wait_group("g", "Online")
    wait_for(ready.exists)


def node_with(cluster, role):
    """That role now, and the other voters."""
    voters = wait_for(lambda: len(v := voters_of(cluster)) == 3 and v)
    leader = cluster.leader()
    found = {"leader": leader, "voter": next(n for n in voters if n != leader),
             "standby": next(n for n in NODES if n not in voters)}[role]
    return found, [n for n in voters if n != found]


def lose(cluster, nodes):
    for n in nodes:
        cluster.script("kill", n)


def read_seconds(cluster, node, led):
    start = time.monotonic()
    done = cluster.cli(node, "--timeout", "3600", "group", "list", check=led)  # Outlasts cli().
    assert done.returncode == 0 or "no quorum" in done.stderr, done.stderr
    return time.monotonic() - start


def stop_seconds(cluster, nodes):
    """As systemd stops them: a signal, until the last process has ended."""
    parents = [int((cluster.dir / n / "supervisor.pid").read_text()) for n in nodes]
    start = time.monotonic()
    for pid in parents:
        os.kill(pid, signal.SIGTERM)
    wait_for(lambda: not any(is_alive(pid) for pid in parents))
    seconds = time.monotonic() - start
    for n in nodes:
        assert "did not exit in time" not in log_of(cluster, n)
    return seconds


@pytest.mark.parametrize("led", [True, False], ids=["led", "leaderless"])
@pytest.mark.parametrize("role", ["leader", "voter", "standby"])
def test_reads_and_stops_are_not_waited_for(role, led):
    took = []
    for _ in range(ROUNDS):
        with Cluster(len(NODES)) as c:
            node, others = node_with(c, role)
            service(c, node)
            if not led:
                lose(c, others)
            took.append((read_seconds(c, node, led), stop_seconds(c, [node])))
    print(f"{role}, {'led' if led else 'leaderless'}: reads {max(r for r, _ in took):.1f} s, "
          f"stops {max(s for _, s in took):.1f} s at most")
    assert max(r for r, _ in took) < READ_S, took
    assert max(s for _, s in took) < STOP_S, took


def test_all_nodes_stop_at_once():
    took = []
    for _ in range(ROUNDS):
        with Cluster(len(NODES)) as c:
            service(c, node_with(c, "standby")[0])
            took.append(stop_seconds(c, NODES))
    print(f"all: {max(took):.1f} s at most")
    assert max(took) < STOP_S, took
