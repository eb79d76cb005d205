"""An operator who moves groups and takes them offline while the faults go on."""

import contextlib
import random
import subprocess
import threading
from collections.abc import Callable

from .services import LOGINS, SET, Site

USAGE = 2  # An exit status of holdfast.
OFFLINE = {"vm": ("save", "save", "turn-off", "shut-down"), "podman": ("stop", "kill")}
MOVE = {**OFFLINE, "vm": (*OFFLINE["vm"], "live-migrate", "live-migrate")}


class Caller(threading.Thread):
    """Calls over TLS through random nodes until close(), and has `note` keep each call."""

    def __init__(self, site: Site, seed: str, note: Callable[..., None]):
        super().__init__(daemon=True)
        self.site, self.note = site, note
        self.rng = random.Random(f"caller {seed}")
        self.calls = self.accepted = 0
        self.wrong: set[str] = set()
        self.stopping = threading.Event()

    def close(self) -> None:
        self.stopping.set()
        if self.is_alive():
            self.join()

    def call(self, *words: str) -> None:
        host = self.rng.choice(self.site.hosts)
        if host.name in self.site.off:  # One that boots still has the root of this machine.
            return
        with contextlib.suppress(subprocess.TimeoutExpired):
            done = host.machine.try_run("env", f"HOLDFAST_LOGINS={LOGINS}", "holdfast", "--connect",
                                        host.address, "--timeout", "2", "group", *words)
            self.calls += 1
            self.accepted += done.returncode == 0
            if done.returncode == USAGE:
                self.wrong.add(f"the caller's own mistake: {done.stderr.strip()}")
            self.note("call", node=host.name, words=" ".join(words),
                      answer=(done.stdout + done.stderr).strip().partition("\n")[0])

    def instruction(self, group: str, table: dict[str, tuple[str, ...]]) -> list[str]:
        kind = "vm" if group in self.site.guests else "podman"
        word = self.rng.choice(table[kind])
        has_type = kind == "vm" or "box" in self.site.groups[group]
        return ["--set", f"{kind}={word}"] if has_type else []

    def run(self) -> None:
        while not self.stopping.wait(self.rng.uniform(0.3, 2.5)):
            group = self.rng.choice(sorted(self.site.groups))
            if group == SET:
                member = f"{SET}@{self.rng.choice(self.site.names)}"
                self.call("offline", member if self.rng.random() < 0.8 else SET)
                self.stopping.wait(self.rng.uniform(0, 1.5))
            elif self.rng.random() < 0.7:
                self.call("move", group, "--to", self.rng.choice(self.site.names),
                          *self.instruction(group, MOVE))
            else:
                self.call("offline", group, *self.instruction(group, OFFLINE))
                self.stopping.wait(self.rng.uniform(0, 1.5))
            if self.rng.random() < 0.8:
                self.call("online", group)
