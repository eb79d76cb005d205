"""`holdfast watch` on a terminal, against real clusters."""

import contextlib
import fcntl
import os
import pathlib
import pty
import re
import select
import signal
import struct
import subprocess
import termios

import pytest

from harness import BIN, Cluster, wait_for

ENTERS, LEAVES = b"\033[?1049h", b"\033[?1049l"


class Watch:
    """The command on a pseudo-terminal, and what that shows. Each row is written as a whole."""

    def __init__(self, *words, **env):
        self.master, self.slave = pty.openpty()
        self.modes = termios.tcgetattr(self.slave)
        self.written = b""
        self.resize(120, 60)
        # A process group of its own: the kernel does not stop one that no shell could continue.
        self.process = subprocess.Popen(
            ["env", "--default-signal", BIN / "holdfast", "watch", *words], stdin=self.slave,
            stdout=self.slave, stderr=self.slave, process_group=0,
            env={**os.environ, "TERM": "xterm", "LC_ALL": "C.UTF-8", "NO_COLOR": "", **env})

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.master)
        os.close(self.slave)

    def resize(self, columns, rows):
        self.rows = rows
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def read(self):
        while select.select([self.master], [], [], 0)[0]:
            self.written += os.read(self.master, 1 << 16)
        return self.written

    def text(self):
        parts = re.split(r"\033\[(\d+);1H", self.read().decode(errors="replace"))
        rows = dict(zip(map(int, parts[1::2]), parts[2::2]))
        return "\n".join(re.sub(r"\033\[[\d;?]*[a-zA-Z]", "", rows.get(i + 1, ""))
                         for i in range(self.rows))

    def shows(self, pattern):
        return wait_for(lambda: re.search(pattern, self.text()), 60, self.text)

    def press(self, keys):
        os.write(self.master, keys.encode())

    def is_restored(self):
        return (self.read().rfind(LEAVES) > self.written.rfind(ENTERS) >= 0
                and termios.tcgetattr(self.slave) == self.modes)

    def ends(self):
        wait_for(lambda: self.read() and self.process.poll() is not None)
        wait_for(self.is_restored)
        return self.process.returncode

    def children(self):
        pid = self.process.pid
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()


def watch(*words, **env):
    return contextlib.closing(Watch(*words, **env))


def start_web(c, node):
    c.cli("n1", "group", "create", "web", "--preferred", ",".join(c.names))
    c.cli("n1", "resource", "create", "web/nginx", "--type", "dummy")
    c.cli("n1", "group", "online", "web", "--node", node, "--wait")


def test_the_page_follows_a_failover_though_its_own_node_is_the_one_killed():
    with Cluster(3, lease_ms=3000, secured=False) as c:
        start_web(c, "n1")
        with watch("--connect", ",".join(f"127.0.0.1:{c.port(n)}" for n in c.names)) as w:
            w.shows(r"as n1 sees it(.|\n)*3 of 3 nodes up · ✓ Any single node can fail safely")
            w.shows(r"If it fails now: web → n2")

            c.script("kill", "n1")
            w.shows(r"as n[23] sees it(.|\n)*▲ If n2 or n3 fails now, everything stops")
            w.shows(r"n1 was lost")
            w.press("/ngi\r")
            w.shows(r"✓ web +on n2: Online")
            w.press("\r")
            w.shows(r"group web: Online on n2(.|\n)*n1 +is down")
            c.cli("n2", "group", "offline", "web", "--wait")
            w.shows(r"group web: Offline on n2")
            w.press("\033")
            w.shows(r"Found: 1")
            w.press("\033")
            c.cli("n2", "group", "online", "web", "--wait")
            w.shows(r"1 of 1 group healthy(.|\n)*✓ web")

            c.script("kill", "n3")
            w.shows(r"as n2 sees it(.|\n)*has no quorum(.|\n)*✖ web +was Online")
            c.script("kill", "n2")
            w.shows(r"not live\n✖ No node answers")
            c.script("start")
            w.shows(r" live\n(.|\n)*3 of 3 nodes up")

            assert b"\033[2J" not in w.written, "clearing flickers"
            w.press("q")
            assert w.ends() == 0


@pytest.fixture(name="c", scope="module")
def one_node():
    with Cluster(1, lease_ms=10000) as c:
        start_web(c, "n1")
        yield c


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_signal_leaves_the_terminal_as_it_was_and_no_process(c, number):
    with watch("--socket", c.socket("n1")) as w:
        w.shows("If n1 fails now")
        children = w.children()
        assert children and not w.is_restored()
        w.process.send_signal(number)
        assert w.ends() == -number
        assert not any(os.path.exists(f"/proc/{pid}") for pid in children)


def test_suspend_and_resize(c):
    with watch("--socket", c.socket("n1")) as w:
        w.shows("✓ web")
        w.process.send_signal(signal.SIGTSTP)
        wait_for(lambda: w.read() and os.waitpid(w.process.pid, os.WUNTRACED | os.WNOHANG)[0])
        wait_for(w.is_restored)
        w.written = b""
        w.process.send_signal(signal.SIGCONT)
        w.shows("✓ web")
        assert ENTERS in w.written and not w.is_restored()

        w.resize(40, 10)
        w.process.send_signal(signal.SIGWINCH)
        w.shows(r"^.{36}live\n(.*\n){8}↑↓ select")


def test_no_colour_and_no_utf8(c):
    colour = re.compile(rb"\033\[[\d;]*3\dm")
    with watch("--socket", c.socket("n1")) as w:
        w.shows("✓ web")
        assert colour.search(w.written)
    with watch("--socket", c.socket("n1"), NO_COLOR="1", LC_ALL="C") as w:
        w.shows(r"! If n1 fails now(.|\n)*\+ web")
        assert w.written.isascii() and not colour.search(w.written)


def test_the_page_is_printed_once_without_a_terminal_on_request_and_for_the_past(c):
    then = c.json("n1", "watch")["overview"]["index"]
    c.cli("n1", "group", "create", "later")
    text = c.cli("n1", "watch").stdout
    assert "2 of 2 groups healthy" in text and "later" in text and "\033" not in text
    assert "If n1 fails now, everything stops." in text

    text = c.cli("n1", "watch", "--at", str(then)).stdout
    assert "as it was at" in text and "web" in text and "later" not in text

    with watch("--socket", c.socket("n1"), "--once") as w:
        wait_for(lambda: b"Recent events" in w.read() and w.process.poll() is not None)
        assert w.process.returncode == 0 and ENTERS not in w.written
