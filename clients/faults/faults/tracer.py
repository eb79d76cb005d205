"""Keeps a monitor frozen. SIGSTOP does not: a timer wakes the monitor when its lease expires.

A tracer is a process that holds the monitor with ptrace(2), which needs no root and no cgroup. It
exits, and so lets go, when it gets SIGCONT or the monitor is killed.

    tracer.py hold|release PID
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterable

PTRACE_SEIZE, PTRACE_INTERRUPT, PR_SET_NAME = 0x4206, 0x4207, 15
NAME = "faults-tracer"


def status(pid: int, field: str) -> str:
    with contextlib.suppress(OSError), open(f"/proc/{pid}/status", encoding="latin-1") as lines:
        return next((line.split()[-1] for line in lines if line.startswith(field + ":")), "")
    return ""


def tracers(pids: Iterable[int]) -> list[int]:
    """The tracers of these processes; a debugger is none."""
    found = [int(status(pid, "TracerPid") or 0) for pid in pids]
    return [tracer for tracer in found if tracer and status(tracer, "Name") == NAME]


def hold(pid: int) -> None:
    """Returns when the process is frozen. Where ptrace is forbidden, warns and uses SIGSTOP."""
    sys.stderr.write(subprocess.run([sys.executable, "-IS", __file__, "hold", str(pid)], text=True,
                                    capture_output=True, check=True, start_new_session=True).stderr)


def release(pid: int) -> None:
    """Returns when the process runs again."""
    for one in (pid, *tracers([pid])):
        with contextlib.suppress(ProcessLookupError):
            os.kill(one, signal.SIGCONT)
    while tracers([pid]):
        time.sleep(0.001)


def trace(pid: int, ready: int) -> None:
    """The tracer. It closes `ready` once the process can execute nothing more."""
    libc = ctypes.CDLL(None, use_errno=True)
    events = {signal.SIGCONT, signal.SIGCHLD}
    os.setsid()
    os.chdir("/")
    signal.pthread_sigmask(signal.SIG_BLOCK, events)
    libc.prctl(PR_SET_NAME, NAME.encode())
    if any(libc.ptrace(request, pid, None, None) for request in (PTRACE_SEIZE, PTRACE_INTERRUPT)):
        os.kill(pid, signal.SIGSTOP)
        print(f"warning: cannot trace the monitor {pid}: {os.strerror(ctypes.get_errno())}. It "
              "will wake when its lease expires, and stop its services. To keep it frozen, run "
              "this as root.", file=sys.stderr)
        return
    os.closerange(0, ready + 1)
    # WNOWAIT: otherwise a signal that the process was just taking would be lost.
    while signal.sigwait(events) == signal.SIGCHLD:
        seen = os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        if seen is not None and seen.si_code in (os.CLD_EXITED, os.CLD_KILLED, os.CLD_DUMPED):
            return


def main(verb: str, pid: int) -> None:
    if verb == "release":
        release(pid)
    elif not tracers([pid]):
        waiting, ready = os.pipe()
        if os.fork() == 0:
            with contextlib.suppress(ProcessLookupError):
                trace(pid, ready)
            os._exit(0)
        os.close(ready)
        os.read(waiting, 1)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
