"""Runs a C program that prints the notifications of a cluster, and reads its output."""

import collections
import contextlib
import os
import subprocess
import threading
from pathlib import Path

from harness import wait_for
from paths import BIN

EVENTS_KEPT = 2048  # As many as a follower is sent when it comes back.
Line = collections.namedtuple("Line", "ns word name number")


class Subscriber:
    def __init__(self, cluster, process):
        self.cluster, self.process, self.lines = cluster, process, []

    def read(self):
        for text in self.process.stdout:
            ns, word, name, number = text.split()
            self.lines.append(Line(int(ns), word, name, int(number)))

    def told(self, *words):
        return [line for line in self.lines if line.word in words]

    def wait(self, word, name=None, count=1):
        def found():
            assert self.process.poll() is None, "the subscriber has ended"
            return [line for line in self.told(word) if name in (None, line.name)][count - 1:]
        return wait_for(found, describe=lambda: (word, name, self.lines[-10:]))[0]

    def node(self):
        """The node that it follows: over TCP, or else on the socket of n1."""
        sockets = {os.readlink(fd) for fd in Path(f"/proc/{self.process.pid}/fd").iterdir()}
        rows = [row.split() for row in Path("/proc/net/tcp").read_text().splitlines()[1:]]
        ports = {int(row[2].split(":")[1], 16) for row in rows
                 if row[3] == "01" and f"socket:[{row[9]}]" in sockets}
        (name,) = [n for n in self.cluster.names if self.cluster.port(n) in ports] or ["n1"]
        return name


@contextlib.contextmanager
def subscriber(program, cluster, node, version, **environment):
    env = dict(os.environ, HOLDFAST_SOCKET=str(cluster.socket(node)), LD_LIBRARY_PATH=str(BIN),
               **environment)
    with subprocess.Popen([program, str(version)], env=env, text=True,
                          stdout=subprocess.PIPE) as process:
        s = Subscriber(cluster, process)
        reader = threading.Thread(target=s.read)
        reader.start()
        try:
            s.wait("ready")
            yield s
        finally:
            process.kill()
            reader.join()


def come_and_go(client, name):
    assert client.change("group.create", name=name) == 0
    assert client.change("group.delete", name=name) == 0
    return [("added", name), ("deleted", name)]
