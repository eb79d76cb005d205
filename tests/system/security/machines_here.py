"""Nodes on loopback that begin and join as on machines of their own: with files written by hand, or
by `holdfast cluster create` and `holdfast node join`."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from typing import Any

from harness import BIN, SLOW, wait_for
from ports import free_port

SECRET = "correct horse battery staple, and some more"


class Site:
    """A temporary directory with a subdirectory for each node. Its processes end with its `with`
    block."""

    profile = "fast"

    def __init__(self) -> None:
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-test-"))
        self.ports: dict[str, int] = {}
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> "Site":
        return self

    def __exit__(self, kind: object, value: object, trace: object) -> None:
        for name in self.ports:
            if kind is not None:
                print(f"---- {name}:", *self.log(name).splitlines()[-30:], sep="\n")
            self.kill(name)
        shutil.rmtree(self.dir, ignore_errors=True)

    def address(self, name: str) -> str:
        if name not in self.ports:
            self.ports[name] = free_port()
        return f"127.0.0.1:{self.ports[name]}"

    def config(self, name: str) -> pathlib.Path:
        return self.dir / f"{name}.conf"

    def log(self, name: str) -> str:
        path = self.dir / name / "log"
        return path.read_text(errors="replace") if path.exists() else ""

    def wait_for_log(self, name: str, words: str) -> None:
        wait_for(lambda: words in self.log(name), 20, describe=lambda: f"{words!r} in {name}'s log")

    def secret(self, text: str = SECRET) -> str:
        """The line of a configuration that names a new file with this secret."""
        fd, path = tempfile.mkstemp(dir=self.dir, prefix="secret-")
        with os.fdopen(fd, "w") as file:
            file.write(text + "\n")
        return f"secret = {path}\n"

    def write(self, name: str, node: str, cluster: str) -> None:
        data = self.dir / name
        # The profile's direct lease of 400 ms needs a quiet machine.
        timing = "[timing]\nlease_ms = 800\n" if self.profile == "fast" else ""
        self.config(name).write_text(
            f"[node]\nname = {name}\ndata = {data}\nsocket = {data}/api.sock\nlog = {data}/log\n"
            f"{node}[fencing]\nself = none\n{timing}"
            f"[cluster]\nname = site\nprofile = {self.profile}\n{cluster}")

    def found(self, name: str, founders: list[str], more: str) -> None:
        peers = " ".join(f"{n}={self.address(n)}" for n in founders)
        self.write(name, "", f"peers = {peers}\n{more}")
        self.start(name)

    def ask_to_join(self, name: str, member: str, more: str) -> None:
        self.write(name, f"address = {self.address(name)}\n",
                   f"join = {self.address(member)}\n{more}")
        self.start(name)

    def start(self, name: str) -> None:
        (self.dir / name).mkdir(exist_ok=True)
        self.daemons[name] = subprocess.Popen(
            [BIN / "holdfastd", "--foreground", "--config", self.config(name)],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def processes(self, name: str) -> list[int]:
        """The holdfastd processes with this node's file, the supervisor first."""
        found = []
        for pid in sorted(map(int, filter(str.isdigit, os.listdir("/proc")))):
            with contextlib.suppress(OSError):
                words = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
                if words[0].endswith(b"holdfastd") and bytes(self.config(name)) in words:
                    found.append(pid)
        return found

    def kill(self, name: str) -> None:
        def is_gone() -> bool:
            pids = self.processes(name)
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not pids

        wait_for(is_gone)
        if name in self.daemons:
            self.daemons.pop(name).wait()
        with contextlib.suppress(OSError, ValueError):
            monitor = int((self.dir / name / "monitor.pid").read_text())
            if bytes(self.dir / name) in pathlib.Path(f"/proc/{monitor}/cmdline").read_bytes():
                os.kill(monitor, signal.SIGKILL)

    def run(self, *words: object, status: int | None = 0, stdin: str = "",
            user: str = "nobody") -> subprocess.CompletedProcess[str]:
        """`holdfast`, with the logins of `user`."""
        env = {k: v for k, v in os.environ.items() if k != "HOLDFAST_SOCKET"}
        done = subprocess.run(
            [str(BIN / "holdfast"), "--timeout", str(30 * SLOW), *map(str, words)], input=stdin,
            env={**env, "HOLDFAST_LOGINS": str(self.dir / f"logins-{user}")}, text=True,
            capture_output=True, timeout=60 * SLOW, check=False)
        assert status in (None, done.returncode), (words, done.stdout, done.stderr)
        return done

    def on(self, name: str, *words: object, status: int | None = 0) -> str:
        """`holdfast` as root on that node; all that it prints."""
        done = self.run("--socket", self.dir / name / "api.sock", *words, status=status)
        return done.stdout + done.stderr

    def ask(self, name: str, *words: object) -> Any:
        return json.loads(self.on(name, "--json", *words))

    def wait_until_up(self, *names: str) -> None:
        def is_up(name: str) -> bool:
            said = self.on(name, "--json", "node", "list", "--stale", status=None)
            return said[0] == "[" and (name, "Up") in [(n["name"], n["state"])
                                                       for n in json.loads(said)]

        wait_for(lambda: all(map(is_up, names)))

    def token(self, member: str, noun: str, name: str, *more: str) -> str:
        return str(self.ask(member, noun, "invite", name, *more)["token"])

    def place(self, name: str) -> list[object]:
        """The options that put a new node into this site."""
        return ["--data", self.dir / name, "--config", self.config(name),
                "--address", self.address(name)]
