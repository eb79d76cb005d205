"""Forks the Raft log of a cluster of three, by restoring two nodes from images."""

import os
import signal

import pytest
from dir_copies import folder_of, set_back_image
from harness import Client, wait_for
from recovery import stale
from replicas import write

PAIR = ("n1", "n2")


def images_of_pair(c):
    """Taken at one moment: otherwise the later image would know that the other one is old."""
    daemons = [c.pid(n) for n in PAIR]
    for daemon in daemons:
        os.kill(daemon, signal.SIGSTOP)
    try:
        return {n: folder_of(c, n) for n in PAIR}
    finally:
        for daemon in daemons:
            os.kill(daemon, signal.SIGCONT)


def term(c, node="n1"):
    return c.json(node, "cluster", "status")["term"]


def elect(c):
    leader, before = c.leader(), term(c)
    other = next(n for n in c.names if n != leader)
    os.kill(c.pid(leader), signal.SIGSTOP)
    try:
        wait_for(lambda: (s := stale(c, other, "cluster.status"))["leader"] and s["term"] > before)
    finally:
        os.kill(c.pid(leader), signal.SIGCONT)
    for n in c.names:
        c.wait_daemon(n)


def fill(c, entries, size=8):
    client = Client(c)
    for _ in range(entries):
        write(client, "filler", size)
    client.close()


def boot(c, *nodes):
    for n in nodes:
        c.script("start", n, "--no-wait")
    for n in nodes:
        c.wait_daemon(n)


def fork(c, meanwhile=elect):
    """n3 keeps a history with the group `before`. n1 and n2 go back to images from before it, use
    one of its terms again, and acknowledge the group `after`. n3 is left off."""
    images = images_of_pair(c)
    meanwhile(c)
    reused = term(c)
    c.cli("n3", "group", "create", "before")
    fill(c, 20)
    c.assert_equal_copies()
    for _ in range(10):  # A split vote skips the term.
        c.script("kill")
        for n in PAIR:
            set_back_image(c, n, images[n])
        boot(c, *PAIR)
        if meanwhile is not elect or term(c) == reused:
            break
        while term(c) < reused:
            c.wait_daemon(leader := c.leader(), not_pid=c.kill_daemon(leader))
        if term(c) == reused:
            break
    else:
        pytest.fail(f"the pair never led in term {reused}")
    c.cli("n1", "group", "create", "after")
