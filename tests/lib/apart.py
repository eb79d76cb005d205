"""Gives one node of a test cluster a processor to itself, as it would have on its own machine.

Where all nodes share the processors, a daemon's loop also waits for the other nodes' monitors,
which have real-time priority. That wait says nothing about the daemon. The node that is set apart
still shares its processor with its own threads, its monitor and the child that writes a snapshot.
"""

import contextlib
import os
import pathlib


def pin(pid, processors):
    """Threads and children that the process makes later inherit this."""
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread.name), processors)


def set_apart(cluster, node, processors):
    """Puts `node` on the first of `processors`, and all other nodes and the caller on the rest.
    Call it again after a node was started."""
    own, *rest = sorted(processors)
    pin(os.getpid(), rest)
    for name in cluster.names:
        for file in ("supervisor.pid", "pid", "monitor.pid"):
            pin(int((cluster.dir / name / file).read_text()), [own] if name == node else rest)
