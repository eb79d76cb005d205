"""Finds and ends the processes of a machine from outside. They are found by the machine's cgroup,
which works while it is frozen."""

import contextlib
import os
import pathlib
import re
import signal
import time
from typing import Optional

from disks import Disk
from hosts import Host

DAEMON = r"\S*/holdfastd "
MONITOR = r"\S*/holdfast-monitor "
GUARDIANS = r"hf-guardian"
DRIVERS = r"\S*/drivers/\w+ "
LIBVIRT = r"/usr/sbin/libvirtd"
ENGINE = r"\S*/podman .*system service"
SEARCH_SECONDS = 0.4  # A search reads every command line of a machine.
PF_EXITING, PF_SIGNALED = 0x4, 0x400  # Flags in /proc/PID/stat.


def matches(pid: int, pattern: str) -> bool:
    """Does the process's command line begin so?"""
    try:
        with open(f"/proc/{pid}/cmdline", errors="replace", encoding="utf-8") as file:
            return re.match(pattern, file.read().replace("\0", " ")) is not None
    except OSError:
        return False


def find(host: Host, pattern: str) -> dict[int, str]:
    """The machine's processes whose command line begins so, each with its cgroup's directory."""
    found = {}
    for folder, _, _ in os.walk(host.machine.site.cgroup / host.name):
        with contextlib.suppress(OSError), open(f"{folder}/cgroup.procs", "rb") as pids:
            found.update({pid: folder for pid in map(int, pids) if matches(pid, pattern)})
    return found


def signal_all(host: Host, pattern: str, *numbers: int) -> list[int]:
    """Sends each signal to the processes that find() gives; returns their ids."""
    found = list(find(host, pattern))
    for number in numbers:
        for pid in found:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
    return found


def cut_power(host: Host, disk: Optional[Disk]) -> None:
    """Nothing more reaches the disk, and it works while the machine is frozen."""
    if disk is not None:
        disk.unplug(host.machine)
    signal_all(host, "", signal.SIGSTOP)
    host.freeze(False)
    host.machine.cut_power()
    # Its closed connections would tell their peers once the link is back.
    host.machine.site.run(f"ip netns exec {host.name} ss --tcp --kill >/dev/null 2>&1 || :")


def is_dying(pid: int) -> bool:
    """A frozen process that is killed wakes up to exit, but runs none of its own code."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text("utf-8", "replace")
    if any(int(mask, 16) >> (signal.SIGKILL - 1) & 1
           for mask in re.findall(r"^S..Pnd:\s*(\w+)", status, re.MULTILINE)):
        return True
    stat = pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8", "replace")
    return bool(int(stat.rpartition(")")[2].split()[6]) & (PF_EXITING | PF_SIGNALED))


class Finder:
    """Answers many times a second whether a server runs. It may see a start SEARCH_SECONDS late,
    but never an end."""

    def __init__(self) -> None:
        self.known: dict[tuple[str, str], tuple[float, dict[int, str]]] = {}

    def runs(self, host: Host, pattern: str) -> bool:
        searched, found = self.known.get((host.name, pattern), (0.0, {}))
        found = {pid: folder for pid, folder in found.items() if matches(pid, pattern)}
        if not found and time.monotonic() > searched + SEARCH_SECONDS:
            searched, found = time.monotonic(), find(host, pattern)
        self.known[host.name, pattern] = (searched, found)
        try:
            thawed = [(pid, pathlib.Path(folder, "cgroup.procs")) for pid, folder in found.items()
                      if "frozen 0" in pathlib.Path(folder, "cgroup.events").read_text("ascii")
                      and not is_dying(pid)]
            if not thawed or any(str(pid) in procs.read_text("ascii").split()
                                 for pid, procs in thawed):
                return bool(thawed)
        except OSError:
            pass
        del self.known[host.name, pattern]  # The process has moved to another cgroup.
        return False
