"""Leaders go one after the other, under load: no healthy node loses its lease.

HOLDFAST_TEST_ELECTIONS=100 HOLDFAST_TEST_MODE=release is the full run (`make elections`).
"""

import itertools
import os
import re
import signal
import time

import pytest
from harness import (IO_PENDING, MODE, ROOMY_LEASE_MS, Broken, Client, Cluster, Refused, Rpc, in_thread,
                     wait_for)

ELECTIONS = int(os.environ.get("HOLDFAST_TEST_ELECTIONS", "12"))
# The lease of `fast` outlasts elections of 150 ms only if each of them succeeds on time.
# Sanitizers are too slow for that, and so is a machine on which other tests run: the full run
# has it to itself.
FULL_RUN = MODE == "release" and ELECTIONS > 12
PROFILES = ("default", "fast") if FULL_RUN else ("default",)
# Only the full run holds the profiles to their own leases, for the same reason.
LEASE_MS = None if FULL_RUN else ROOMY_LEASE_MS or 2500


class Watch:
    """What the logs say from round to round."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.at = {}
        self.least_ms = None

    def news(self, node, name):
        path = self.cluster.dir / node / name
        text = path.read_text(errors="replace")
        new = text[self.at.get(path, 0):]
        self.at[path] = len(text)
        return new.splitlines()

    def round(self, healthy):
        """Asserts for the healthy; forgets what the others said."""
        for n in self.cluster.names:
            lost = [l for l in self.news(n, "monitor.log") if " lease: " in l and " expired " in l]
            left = [int(m[1]) for l in self.news(n, "log")
                    if (m := re.search(r"lease renewed with (\d+) ms left", l))]
            if n in healthy:
                assert not lost, (n, lost)
                self.least_ms = min([*left, *([self.least_ms] if self.least_ms else [])], default=None)


def leader_by(cluster, nodes, other_than=()):
    """Who leads by the word of one of `nodes`."""
    def find():
        for n in nodes:
            try:
                rpc = Rpc(cluster.socket(n), timeout=5)
            except Broken:
                continue
            try:
                leader = rpc.call("cluster.status", stale=True)["leader"]
                if leader and leader not in other_than:
                    return leader
            except (Broken, Refused):
                pass
            finally:
                rpc.close()
        return None

    return wait_for(find)


def kill(c, leader, _others):
    """It is back at once, and may lead again."""
    old = c.kill_daemon(leader)
    c.wait_daemon(leader, not_pid=old)


def stop(c, leader, _others):
    c.script("stop", leader)
    c.script("start", leader)
    c.wait_daemon(leader)


def freeze(c, leader, others):
    pid = c.pid(leader)
    os.kill(pid, signal.SIGSTOP)
    try:
        leader_by(c, others, (leader,))
    finally:
        os.kill(pid, signal.SIGCONT)
    c.wait_daemon(leader)


def freeze_two_in_a_row(c, leader, others):
    """The next leader, within milliseconds of the first one's thaw."""
    first, second = c.pid(leader), None
    os.kill(first, signal.SIGSTOP)
    try:
        next_one = leader_by(c, others, (leader,))
        second = c.pid(next_one)
        os.kill(first, signal.SIGCONT)
        os.kill(second, signal.SIGSTOP)
        leader_by(c, [n for n in c.names if n != next_one], (next_one,))
    finally:
        for pid in filter(None, (first, second)):
            os.kill(pid, signal.SIGCONT)
    c.wait_daemon(leader)
    c.wait_daemon(next_one)
    return next_one


def load(stop_event, cluster, counts):
    client = Client(cluster, first=cluster.names[counts["first"]])
    for i in itertools.count():
        if stop_event.is_set():
            break
        name = f"load-{counts['first']}-{i}"
        assert client.change("group.create", name=name) == 0
        assert client.change("group.delete", name=name) == 0
        counts["calls"] += 2
    client.close()


@pytest.mark.parametrize("profile", PROFILES)
def test_elections_in_a_row_cost_no_healthy_node_its_lease(profile):
    with Cluster(profile=profile, lease_ms=LEASE_MS, times={}) as c:
        client = Client(c)
        assert client.change("group.create", name="g") == 0
        assert client.change("resource.create", name="r", group="g", type="dummy") == 0
        assert client.change("group.online", name="g") == IO_PENDING
        client.wait_group("g", "Online")
        watch = Watch(c)
        watch.round(c.names)
        counts = [{"first": i, "calls": 0} for i in range(3)]
        faults = itertools.cycle((freeze, kill, freeze_two_in_a_row, stop))
        began, slowest = time.monotonic(), 0
        with in_thread(load, c, counts[0]), in_thread(load, c, counts[1]), \
                in_thread(load, c, counts[2]):
            for _ in range(ELECTIONS):
                fault, leader = next(faults), c.leader()
                others = [n for n in c.names if n != leader]
                goal = [k["calls"] + 2 for k in counts]
                at = time.monotonic()
                also = fault(c, leader, others)
                # Each client, whatever node it talks to, goes on soon: none waits five
                # seconds for the answer of a leader that is none any more.
                wait_for(lambda g=goal: all(k["calls"] >= x for k, x in zip(counts, g)), 10)
                slowest = max(slowest, time.monotonic() - at)
                watch.round([n for n in others if n != also])
        print(f"{profile}: {ELECTIONS} elections in {time.monotonic() - began:.0f} s, "
              f"{sum(k['calls'] for k in counts)} calls; least time left of a healthy lease: "
              f"{watch.least_ms} ms; slowest round {slowest:.1f} s")
        client.close()
        c.assert_equal_copies()
