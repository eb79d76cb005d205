"""Hundreds of light services in groups of five. This keeps all CPUs busy, so it runs alone."""

import collections

from .cases import member_frozen
from .cluster import NAMES, Cluster
from .journal import Line, now_ms
from .report import TITLES, row

SIZE = 5
BEAT_MS = 100
TARGETS_S = {"start all": 15, "stop all": 5, "fail over those of a killed node": 5}


def wait_for_lines(c: Cluster, what: str, count: int) -> list[Line]:
    found: list[Line] = []

    def has_all() -> bool:
        found.extend(line for line in c.journal.news() if line.what == what)
        return len(found) >= count
    c.wait(has_all, f"{count} services {what}", 0.2)
    return found


def set_all(c: Cluster, online: bool, count: int) -> tuple[float, list[Line]]:
    """Gives the seconds until the last service has started or stopped, and those lines."""
    c.wait(c.is_whole, "nothing is pending")
    c.journal.forget()
    begin = now_ms()
    c.set_online(online)
    lines = wait_for_lines(c, "start" if online else "stop", count)
    c.wait(c.is_whole, "nothing is pending")
    return (max(lines).at - begin) / 1000, lines


def follower(c: Cluster) -> str:
    leader = c.leader()
    return next(name for name in reversed(NAMES) if name != leader)


def measure(c: Cluster, groups: int) -> list[float]:
    """The seconds of each step of TARGETS_S. The first start does not count, because it may include
    probes of the new resources."""
    c.create(groups, SIZE, 0)
    set_all(c, True, groups * SIZE)
    stop_s, _ = set_all(c, False, groups * SIZE)
    start_s, starts = set_all(c, True, groups * SIZE)
    node = follower(c)
    begin = now_ms()
    c.kill(node)
    moved = wait_for_lines(c, "start", collections.Counter(line.node for line in starts)[node])
    return [start_s, stop_s, (max(moved).at - begin) / 1000]


def show(groups: int, seconds: dict[str, list[float]]) -> None:
    print(f"\n{groups * SIZE} services in groups of {SIZE}, seconds in one round")
    row("", [*(TITLES[who] for who in seconds), "Holdfast's target"])
    for step, (title, limit) in enumerate(TARGETS_S.items()):
        verdicts = ["PASS" if took[step] <= limit else "FAIL"
                    for who, took in seconds.items() if who != "pacemaker"]
        row(title, [*(f"{took[step]:.2f}" for took in seconds.values()),
                    " ".join([str(limit), *verdicts])])


def crowd(c: Cluster, groups: int) -> None:
    """One node runs all services and loses its lease. Are they quiet before any starts again?"""
    c.create(groups, SIZE, BEAT_MS)
    set_all(c, True, groups * SIZE)
    node = follower(c)
    for number in range(groups):
        c.move(f"g{number}", node)
    c.journal.forget()
    with member_frozen(c, node):
        first = min(wait_for_lines(c, "start", groups * SIZE))
    c.wait(c.is_whole, "the node rejoins")
    c.journal.news()
    margin = first.at - max(line.at for line in c.journal.lines if line.node == node)
    print(f"\n{c.title}, {groups * SIZE} services on a node whose daemon is frozen: the last line "
          f"came {margin:.0f} ms before the first start elsewhere. "
          f"No overlap {'PASS' if margin > 0 else 'FAIL'}")
