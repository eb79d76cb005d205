"""What an idle node costs: the case "idle" of tests/bench/bench-failover. All contenders idle at
the same time. A node's cost is that of its whole machine, so it includes the agents that a manager
starts for its checks."""

import contextlib
import pathlib
import re
import time
from collections.abc import Iterator
from statistics import mean, median
from typing import NamedTuple

from hosts import Host

from . import report
from .cluster import NAMES, Cluster, side_by_side
from .scale import set_all

SERVICES = 3  # On each node.
TARGETS = {0: 0.6, SERVICES: 1.0}  # Of Pacemaker's CPU time, by the number of services.
SETTLE_S = 20
ROUND_S = 10  # Pacemaker checks each service once in that time.
# Real machines do not share a clock. If they did, their timers would fire together, and one wakeup
# would serve for several messages.
CLOCK_STEP_MS = 83


class Cost(NamedTuple):
    percent: float  # Of one core.
    wakeups: float  # Per second.


Results = dict[tuple[int, str], list[list[Cost]]]  # By services and contender: rounds of nodes.


def prepared(cluster: Cluster) -> Cluster:
    cluster.clock_step_ms = CLOCK_STEP_MS
    cluster.has_disk_faults = False
    return cluster


def counters(host: Host) -> tuple[float, float, dict[str, int]]:
    """The time, the CPU seconds, and each thread's wakeups."""
    cgroup = host.machine.site.cgroup / host.name
    stat = dict(line.split() for line in (cgroup / "cpu.stat").read_text().splitlines())
    wakeups = {}
    for thread in (t for file in cgroup.rglob("cgroup.threads") for t in file.read_text().split()):
        with contextlib.suppress(OSError):  # The thread has exited.
            status = pathlib.Path(f"/proc/{thread}/status").read_text()
            wakeups[thread] = int(re.findall(r"^voluntary_ctxt_switches:\s*(\d+)", status, re.M)[0])
    return time.monotonic(), int(stat["usage_usec"]) / 1e6, wakeups


def play_round(cluster: Cluster) -> list[Cost]:
    before = [counters(host) for host in cluster.hosts.values()]
    time.sleep(ROUND_S)
    costs = []
    for host, (began, cpu_before, wakeups_before) in zip(cluster.hosts.values(), before):
        now, cpu, wakeups = counters(host)
        woken = sum(count - wakeups_before.get(thread, 0) for thread, count in wakeups.items())
        costs.append(Cost(100 * (cpu - cpu_before) / (now - began), woken / (now - began)))
    return costs


def start_services(cluster: Cluster) -> None:
    count = SERVICES * len(NAMES)
    cluster.create(count, 1, 0)
    set_all(cluster, True, count)
    for host in cluster.hosts.values():
        assert int(host.sh("pgrep -cx beat")) == SERVICES, f"{cluster.title} has not spread them"


def measure(clusters: dict[str, Cluster], rounds: int, results: Results) -> None:
    for services in TARGETS:
        if services:
            side_by_side(start_services, clusters.values())
        time.sleep(SETTLE_S)
        for _ in range(rounds):
            for who, costs in zip(clusters, side_by_side(play_round, clusters.values())):
                results.setdefault((services, who), []).append(costs)


def ratios(results: Results, services: int) -> Iterator[float]:
    for own, rival in zip(results[services, "default"], results[services, "pacemaker"]):
        yield mean(cost.percent for cost in own) / mean(cost.percent for cost in rival)


def show(results: Results) -> None:
    print("\nAn idle node: medians of the rounds")
    report.row("", ("of a core, mean", "of a core, busiest", "wakeups/s, mean"))
    for (services, who), rounds in results.items():
        report.row(f"{report.TITLES[who]}, {services} services", (
            f"{median(mean(cost.percent for cost in nodes) for nodes in rounds):.2f} %",
            f"{median(max(cost.percent for cost in nodes) for nodes in rounds):.2f} %",
            f"{median(mean(cost.wakeups for cost in nodes) for nodes in rounds):.0f}"))
    for services, target in TARGETS.items():
        if (services, "default") in results and (services, "pacemaker") in results:
            ratio = median(ratios(results, services))
            print(f"  With {services} services each: {ratio:.2f} of Pacemaker's CPU time, at most "
                  f"{target}  {'PASS' if ratio <= target else 'FAIL'}")
