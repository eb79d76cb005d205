"""A secured cluster, and all kinds of callers to it."""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import signal
from collections.abc import Iterator, Sequence
from typing import Any

import pytest
from harness import TOP, Broken, Refused, Rpc, wait_for
from machines_here import Site

from faults.tls import Tls

MEMBERS = ["n1", "n2", "n3"]


@dataclasses.dataclass(frozen=True)
class Row:
    """A row of the table of calls."""
    method: str
    right: str
    does: str
    has_name: bool


def table() -> list[Row]:
    """The calls that are served. raft.connect comes last: its refusal ends the connection."""
    source = (TOP / "api/calls.def").read_text()
    rows = [Row(method, right, does, bool(re.search(r"\b(NAME|OPERATION)\b", rest)))
            for method, right, does, rest
            in re.findall(r'CALL\("([^"]+)",\s+(\w+),\s+(\w+),(.*?)\)\n(?=\s*(?:CALL|/\*|#))',
                          source, re.DOTALL)]
    assert len(rows) == source.count('CALL("')
    return sorted((row for row in rows if not re.search(rf'"{row.method}".*, BUILD', source)),
                  key=lambda row: row.method == "raft.connect")


class Secured(Site):
    """Three members. The keys `evicted` and `foreign` are those of a former member and of a node
    of another cluster."""

    def begin(self) -> None:
        self.dir.chmod(0o755)
        secret, founders = self.secret(), [*MEMBERS, "n4"]
        for name in founders:
            self.found(name, founders, secret)
        self.found("x1", ["x1"], self.secret("the secret of quite another cluster"))
        self.wait_until_up(*founders, "x1")
        for name, key in (("n4", "evicted"), ("x1", "foreign")):
            shutil.copytree(self.dir / name / "keys", self.dir / key)
            self.kill(name)
        wait_for(lambda: self.root("n1", "node.get", name="n4")["state"] == "Down")
        self.root("n1", "node.evict", name="n4")
        # Tests freeze a member, and then the other two must be a quorum.
        wait_for(lambda: {n["role"] for n in self.root("n1", "node.list")} == {"voter"})
        for name in MEMBERS:
            (self.dir / name).chmod(0o755)

    def root(self, node: str, method: str, **params: Any) -> Any:
        with contextlib.closing(Rpc(self.dir / node / "api.sock")) as rpc:
            return rpc.call(method, **params)

    def leader(self) -> str:
        return str(wait_for(lambda: self.root("n1", "cluster.status", stale=True)["leader"]))

    def follower(self) -> str:
        leader = self.leader()
        return next(name for name in MEMBERS if name != leader)

    def catch_up(self) -> None:
        for name in MEMBERS:
            self.root(name, "cluster.get")

    def user(self, name: str, *level: str) -> Tls:
        self.run("login", self.token("n1", "user", name, *level), user=name)
        return Tls.of_login(next((self.dir / f"logins-{name}").iterdir()))

    def key(self, folder: str) -> Tls:
        return Tls.of_key(self.dir / folder)

    def tcp(self, node: str, tls: Tls | None) -> contextlib.closing[Rpc]:
        return contextlib.closing(Rpc(("127.0.0.1", self.ports[node]), tls=tls))

    def local(self, node: str, uid: int, gids: Sequence[int] = (4000,)) -> contextlib.closing[Rpc]:
        with as_user(uid, gids):
            return contextlib.closing(Rpc(self.dir / node / "api.sock"))

    def refusals(self, node: str) -> int:
        """How many refusals the journal has told of, in lines and in counts."""
        told = re.findall(r" access: refused(?::| (\d+) more)", self.log(node))
        return sum(int(count or 1) for count in told)


@contextlib.contextmanager
def as_user(uid: int, gids: Sequence[int]) -> Iterator[None]:
    """A socket keeps the user and groups that its process had when it connected."""
    if os.geteuid() != 0:
        pytest.skip("needs root to become somebody else")
    groups, gid = os.getgroups(), os.getegid()
    os.setgroups(gids[1:])
    os.setegid(gids[0])
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(gid)
        os.setgroups(groups)


def refusal(rpc: Rpc, method: str, **params: Any) -> Refused:
    with pytest.raises(Refused) as caught:
        rpc.call(method, **params)
    return caught.value


def answers(rpc: Rpc, numbers: Sequence[int]) -> list[Any]:
    """The results of requests that were sent at once; a refusal is a Refused."""
    found: dict[int, Any] = {}
    while len(found) < len(numbers):
        message = rpc.read()
        if message[0] == 2:
            rpc.notifications.append(message[1:])
        else:
            error = message[2]
            found[message[1]] = Refused(error["code"], error["message"]) if error else message[3]
    return [found[number] for number in numbers]


def last_words(rpc: Rpc) -> list[Any]:
    """All notifications until the node closes the connection."""
    with pytest.raises(Broken) as caught:
        while True:
            rpc.notifications.append(rpc.read()[1:])
    assert "time" not in str(caught.value), "the connection has stayed open"
    return list(rpc.notifications)


def daemon_of(folder: pathlib.Path) -> int:
    return int((folder / "pid").read_text())


@contextlib.contextmanager
def frozen(s: Secured, node: str) -> Iterator[None]:
    pid = daemon_of(s.dir / node)
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)
