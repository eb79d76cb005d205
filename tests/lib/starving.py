"""Keeps the CPU from some processes of a test machine, without loading the machine below.

    with starved(host, "^/usr/sbin/libvirtd"):
        ...

The processes, and what they start from then on, get a small CPU that a busy loop keeps busy: a
cgroup with a tenth of a core, in which the loop has most of the weight. Needs root.
"""
import contextlib
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

import pytest
from hosts import Host
from machines import emptied
from waiting import wait_for

CONTROLLER = pathlib.Path("/sys/fs/cgroup/cpu")
LEAST_SHARES = 2
LOOP_SECONDS = 300


def outer_pids(host: Host, inner: list[int]) -> list[int]:
    """The numbers that processes of the machine have on the machine below."""
    return [int(entry.name) for entry in pathlib.Path("/proc").iterdir() if entry.name.isdecimal()
            and any(host.machine.is_known_as(entry, pid) for pid in inner)]


@contextlib.contextmanager
def starved(host: Host, pattern: str, loop_weight: int = 20) -> Iterator[None]:
    """The processes whose command line matches get 1 / `loop_weight` of what the loop gets."""
    if not (CONTROLLER / "cpu.shares").exists():
        # Version 2 could not limit them without taking them out of their systemd's cgroups.
        pytest.skip("cgroups of version 1 have no cpu controller here")
    core = {max(os.sched_getaffinity(0))}
    top = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-starved-", dir=CONTROLLER))
    busy, victims = top / "busy", top / "victims"
    loop = None
    try:
        (top / "cpu.shares").write_text("10240")  # The quota decides, not the load of the machine.
        (top / "cpu.cfs_quota_us").write_text("10000")
        for group, shares in (busy, LEAST_SHARES * loop_weight), (victims, LEAST_SHARES):
            group.mkdir()
            (group / "cpu.shares").write_text(str(shares))
        loop = subprocess.Popen(["bash", "-c", f"echo 0 >{busy}/cgroup.procs || exit; "
                                 f"while ((SECONDS < {LOOP_SECONDS})); do :; done"])
        os.sched_setaffinity(loop.pid, core)
        for pid in outer_pids(host, host.pids(pattern)):
            (victims / "cgroup.procs").write_text(str(pid))
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(ProcessLookupError):
                    os.sched_setaffinity(int(thread), core)
        yield
    finally:
        if loop is not None:
            loop.kill()
            loop.wait()
        for group in busy, victims, top:
            wait_for(lambda: not group.exists() or emptied(group), f"{group} is removed")
