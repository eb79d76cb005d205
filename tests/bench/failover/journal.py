"""What the services wrote (tests/bench/beat.c). Every figure comes from here, never from what a
cluster says about itself. Times are milliseconds of CLOCK_BOOTTIME, which all machines share."""

import itertools
import pathlib
import time
from typing import NamedTuple


class Line(NamedTuple):
    at: float
    what: str  # "start", "beat" or "stop".
    node: str
    resource: str
    pid: int


def now_ms() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME) * 1000


class Journal:
    """Follows one file for each machine."""

    def __init__(self, paths: list[pathlib.Path]):
        self.offsets = dict.fromkeys(paths, 0)
        self.lines: list[Line] = []

    def forget(self) -> None:
        self.lines = []
        for path in self.offsets:
            self.unread(path)

    def unread(self, path: pathlib.Path) -> str:
        with open(path, "rb") as file:
            file.seek(self.offsets[path])
            data = file.read()
        whole = data[:data.rfind(b"\n") + 1]
        self.offsets[path] += len(whole)
        return whole.decode()

    def news(self) -> list[Line]:
        """The lines since the last call. They are also added to `lines`."""
        text = "".join(map(self.unread, self.offsets))
        lines = [Line(int(ns) / 1e6, what, node, resource, int(pid))
                 for ns, what, node, resource, pid, _ in map(str.split, text.splitlines())]
        self.lines += lines
        return lines


def processes(lines: list[Line]) -> list[tuple[float, float]]:
    """When each process wrote its first and its last line. A new PID namespace repeats process IDs,
    so a start always begins another process."""
    spans: list[list[float]] = []
    latest: dict[tuple[str, int], list[float]] = {}
    for line in sorted(lines):
        if line.what == "start" or (line.node, line.pid) not in latest:
            spans.append([line.at, line.at])
            latest[line.node, line.pid] = spans[-1]
        latest[line.node, line.pid][1] = line.at
    return [(first, last) for first, last in spans]


def longest_gap(lines: list[Line]) -> float:
    return max(later.at - earlier.at for earlier, later in itertools.pairwise(sorted(lines)))


def longest_overlap(lines: list[Line], since: float) -> float:
    """How long two processes ran at once after `since`. A silence does not interrupt a process:
    one that is suspended, and resumes after its successor has started, overlaps all that time."""
    return max([0.0, *(min(a[1], b[1]) - max(a[0], b[0], since)
                       for a, b in itertools.combinations(processes(lines), 2))])
