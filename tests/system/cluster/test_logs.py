"""Logs: who writes where, and what happens when somebody renames them."""

import contextlib
import os
import pathlib
import signal

from harness import Cluster, wait_for, wait_for_log


def writes_to(pid):
    """The files that a process has open as its logs."""
    found = set()
    for fd in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        try:
            to = os.readlink(fd)
        except OSError:
            continue
        if "log" in pathlib.Path(to.removesuffix(" (deleted)")).name:
            found.add(to)
    return found


def writers_in(folder):
    """The processes that write the logs of others there."""
    found = []
    for proc in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if ((proc / "comm").read_text() == "hf-log\n"
                    and os.readlink(proc / "fd/1").startswith(f"{folder}/")):
                found.append(int(proc.name))
    return found


def test_renamed_logs_are_left_by_all_once_the_daemon_or_its_parent_is_told():
    with Cluster(count=1) as c:
        folder = c.dir / "n1"
        daemon, parent, monitor = (
            int((folder / f"{who}pid").read_text()) for who in ("", "supervisor.", "monitor."))
        for turn, told in enumerate((daemon, parent)):
            for name in ("log", "monitor.log"):
                (folder / name).rename(folder / f"{name}.{turn}")
            os.kill(told, signal.SIGHUP)
            new = {str(folder / "log"), str(folder / "monitor.log")}

            def held():
                return {f for pid in (daemon, parent, monitor, *writers_in(folder))
                        for f in writes_to(pid)}
            wait_for(lambda expected=new: held() == expected, describe=held)
        assert c.pid("n1") == daemon, "nothing ended"
        c.cli("n1", "group", "create", "g")
        wait_for_log(folder / "log", "group g")
