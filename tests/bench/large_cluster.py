"""A cluster on loopback with thousands of groups, for bench-sizes and bench-growth.

In each group, the third resource depends on the first two, and the others on the third. Most
resources are dummies. One group in `real_every` begins with a floating IP, and has a process as its
third resource. The group after it depends on it.
"""

import collections
import contextlib
import ipaddress
import os
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import harness
from apart import set_apart

WINDOW = 128  # Calls under way.
TOLD = 3  # Nodes.
PROCESSORS = os.sched_getaffinity(0)
IN_NAMESPACE = "HOLDFAST_BENCH_NAMESPACE"
INTERFACE = "floating"
SUBNET = ipaddress.ip_network("198.18.0.0/15")  # RFC 2544 reserves it for benchmarks.


def enter_network_namespace() -> None:
    """Runs this program again in a network namespace, so that no floating IP leaves it."""
    if IN_NAMESPACE not in os.environ:
        if os.geteuid() != 0:
            sys.exit("floating IPs need root: use sudo, or leave them out with --real-every 0")
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv],
                   {**os.environ, IN_NAMESPACE: "1"})
    subprocess.run(["ip", "-batch", "-"], check=True, text=True, input=f"""
        link set lo up
        link add {INTERFACE} type veth peer name switch
        link set {INTERFACE} up
        link set switch up
""")


class Wrong(Exception):
    """Something that must not be; the text says what."""


class Sizes:
    def __init__(self, cluster: Any, resources: int, real_every: int, apart: str | None = None,
                 first_address: int = 1) -> None:
        """`real_every` 0: all resources are dummies. Clusters that run side by side need different
        values of `first_address`, which counts within SUBNET."""
        self.cluster = cluster
        self.real_every = real_every
        self.first_address = first_address
        self.apart = apart
        self.gap_ms = 0  # The longest of the node that is set apart.
        self.resources = resources
        self.made = 0
        *self.others, self.full = cluster.names
        self.slow = harness.SLOW * max(1, cluster.count // 3)  # Each command costs every node.

    def share_processors(self) -> None:
        if self.apart:
            set_apart(self.cluster, self.apart, PROCESSORS)

    def all(self, method: str, calls: list, fine: tuple = ()) -> None:
        """Makes the calls, many at a time. Errors other than those in `fine` end it."""
        with contextlib.closing(self.cluster.rpc("n1")) as rpc:
            sent: set = set()
            for params in calls:
                sent.add(rpc.send(method, **params))
                if len(sent) >= WINDOW:
                    self.take(rpc, sent, fine)
            while sent:
                self.take(rpc, sent, fine)

    @staticmethod
    def take(rpc: Any, sent: set, fine: tuple) -> None:
        """The next answer: they come in any order."""
        _, number, error, _ = rpc.read()
        sent.remove(number)
        if error is not None and error["code"] not in fine:
            raise harness.Refused(error["code"], error["message"])

    def states(self) -> collections.Counter:
        """How many groups are (owner, state)."""
        counted: collections.Counter = collections.Counter()
        page: dict = {"next": None}
        with contextlib.closing(self.cluster.rpc("n1")) as rpc:
            while True:
                after: dict = {"after": page["next"]} if page["next"] else {}
                page = rpc.call("group.list", stale=True, limit=1000, **after)
                counted.update((g["owner"], g["state"]) for g in page["items"])
                if not page["next"]:
                    return counted

    def wait(self, what: str, done: Callable[[collections.Counter], bool], seconds: float) -> float:
        """Until done(states); the seconds that it took."""
        start = time.monotonic()
        while not done(states := self.states()):
            if failed := sum(n for (_, state), n in states.items() if state == "Failed"):
                raise Wrong(f"{what}: {failed} groups are Failed")
            if time.monotonic() - start > seconds * self.slow:
                raise Wrong(f"{what}: did not end: {dict(states)}")
            time.sleep(0.05)
        return time.monotonic() - start

    def is_real(self, group: int) -> bool:
        return self.real_every > 0 and group % self.real_every == 0

    def resource(self, group: int, position: int) -> dict[str, Any]:
        kind: dict[str, Any] = {"type": "dummy"}
        if self.is_real(group) and position == 0:
            address = f"{SUBNET[self.first_address + group]}/{SUBNET.prefixlen}"
            kind = {"type": "address", "properties": {"Address": address, "Interface": INTERFACE}}
        elif self.is_real(group) and position == 2:
            kind = {"type": "process", "properties": {"CommandLine": "exec sleep 86400"}}
        return {"name": f"group-{group}-{position}", "group": f"group-{group}", **kind}

    def grow(self, groups: int) -> None:
        new = range(self.made, groups)
        self.all("group.create", [{"name": f"group-{g}"} for g in new])
        self.all("resource.create", [self.resource(g, r)
                                     for g in new for r in range(self.resources)])
        edges = [(2, 0), (2, 1), *((r, 2) for r in range(3, self.resources))]
        self.all("resource.depend", [{"name": f"group-{g}-{r}", "on": f"group-{g}-{provider}"}
                                     for g in new for r, provider in edges if r < self.resources])
        self.all("group.depend", [{"name": f"group-{g}", "on": f"group-{g - 1}"}
                                  for g in new if self.is_real(g - 1) and not self.is_real(g)])
        self.made = groups

    def call(self, method: str, fine: tuple = (), **params: Any) -> None:
        self.all(method, [params], fine)

    def fill(self) -> float:
        """All groups online on one node."""
        for n in self.others:
            self.call("node.pause", name=n)
        self.all("group.online", [{"name": f"group-{g}"} for g in range(self.made)],
                 (harness.IO_PENDING,))
        took = self.wait("start", lambda s: s[(self.full, "Online")] == self.made, 120)
        for n in self.others:
            self.call("node.resume", name=n, flags=0)
        return took

    def empty(self) -> None:
        """Dependents come first: one that its provider's offline is stopping refuses the call."""
        self.all("group.offline", [{"name": f"group-{g}"} for g in reversed(range(self.made))],
                 (harness.IO_PENDING,))
        self.wait("offline", lambda s: sum(n for (_, state), n in s.items()
                                           if state == "Offline") == self.made, 120)

    def away(self, states: collections.Counter) -> bool:
        return sum(states[(n, "Online")] for n in self.others) == self.made

    def wait_drained(self, seconds: float) -> None:
        """Asks for the node alone: lists of thousands of groups, again and again, would take
        a good part of the time that is to be measured."""
        end = time.monotonic() + seconds * self.slow
        with contextlib.closing(self.cluster.rpc("n1")) as rpc:
            while True:
                node = rpc.call("node.get", name=self.full, stale=True)
                if node["drain"] == "completed":
                    return
                if node["drain"] == "failed" or time.monotonic() > end:
                    raise Wrong(f"drain: {node['drain']}, {node['groups']} groups are left")
                time.sleep(0.05)

    def drain(self) -> float:
        start = time.monotonic()
        self.call("node.pause", (harness.IO_PENDING,), name=self.full, drain=True)
        self.wait_drained(240)
        self.wait("drain", self.away, 20)
        took = time.monotonic() - start
        self.call("node.resume", name=self.full, flags=0)
        return took

    def stop(self) -> float:
        start = time.monotonic()
        self.cluster.script("stop", self.full)
        self.wait("stop", self.away, 60)
        return time.monotonic() - start

    def lose(self) -> float:
        """The node is there again and has all groups; then it is gone without a word."""
        self.cluster.script("start", self.full)
        self.share_processors()
        self.empty()
        self.fill()
        self.tell_gaps()
        self.check_leases()
        start = time.monotonic()
        self.cluster.script("kill", self.full)
        self.wait("loss", self.away, 60)
        return time.monotonic() - start

    def check_leases(self) -> None:
        if lost := self.cluster.lost_leases():
            raise Wrong(f"a lease was lost: {lost[0]}")

    def tell_gaps(self) -> None:
        """For how long daemons did not listen in the last minute: the worst of them, or the one
        that is set apart."""
        gaps = {}
        for name in [self.apart] if self.apart else self.cluster.names:
            with contextlib.suppress(harness.Broken, OSError):  # It was stopped, or killed.
                with contextlib.closing(self.cluster.rpc(name)) as rpc:
                    loop = rpc.call("node.get", name=name, stale=True)["loop"]
                gaps[name] = loop["last_minute"]
                self.gap_ms = max(self.gap_ms, loop["longest"]["ms"])
        for name in sorted(gaps, key=lambda n: -gaps[n]["ms"])[:TOLD]:
            gap = gaps[name]
            print(f"  {name} did not listen for {gap['ms']} ms, {gap['cpu_ms']} of them at work "
                  f"({gap['work']}), {gap['queued_ms']} without a processor", flush=True)
