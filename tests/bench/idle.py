"""What the nodes of an idle cluster cost: CPU time, wakeups, writes and memory."""

import contextlib
import ctypes
import dataclasses
import pathlib
import re
import time

from contenders import Failed

SETTLE_S = 10  # A new cluster writes for some seconds, until its log comes to rest.
SETTLE_S_PER_NODE = 1  # Its non-voters connect to each other, one at a time.


@dataclasses.dataclass
class Cost:
    percent: float  # Of one core.
    wakeups: float  # Per second.
    written: int  # Bytes, in all.
    pss_mb: float


def number_in(path, key):
    return int(re.search(rf"^{key}:\s*(\d+)", pathlib.Path(path).read_text(), re.M)[1])


def pss_mb(pid):
    return number_in(f"/proc/{pid}/smaps_rollup", "Pss") * 1024 / 1e6


def cpu_s(pid):
    """Of all threads. /proc/PID/stat counts in steps that are too coarse for an idle process."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise Failed(f"process {pid} has exited")
    return time.clock_gettime(clock.value)


def wakeups(pid):
    count = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # The thread has exited.
            count += number_in(task / "status", "voluntary_ctxt_switches")
    return count


def counters(pid):
    return time.monotonic(), cpu_s(pid), wakeups(pid), number_in(f"/proc/{pid}/io", "write_bytes")


def cost_since(pid, before):
    took, cpu, woken, written = (now - then for now, then in zip(counters(pid), before))
    return Cost(100 * cpu / took, woken / took, written, pss_mb(pid))


def measure(cluster, seconds):
    """{node: {daemon, supervisor or monitor: Cost}}"""
    time.sleep(SETTLE_S + SETTLE_S_PER_NODE * len(cluster.nodes))
    pids = cluster.pids()
    before = {pid: counters(pid) for of in pids.values() for pid in of.values()}
    time.sleep(seconds)
    return {node: {what: cost_since(pid, before[pid]) for what, pid in of.items()}
            for node, of in pids.items()}


def total(costs):
    return Cost(*map(sum, zip(*map(dataclasses.astuple, costs))))
