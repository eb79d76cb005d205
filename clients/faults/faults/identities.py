"""Secrets, invitations and users of a secured cluster, made by the commands that an operator types.

A `cluster` here is anything with names, socket(), door() and holdfast(), as Backend has them.
"""

import contextlib
import os
import pathlib
import re
import secrets
import time
from collections.abc import Callable
from typing import Any

from .door import Door
from .errors import FaultError
from .processes import run
from .rpc import Broken, Refused, ask
from .tls import Tls

PATIENCE_SECONDS = 60
TRY_SECONDS = 5


def make_secret(path: pathlib.Path) -> pathlib.Path:
    """Writes a new founders' secret."""
    with open(path, "w", encoding="ascii", opener=lambda p, f: os.open(p, f, 0o600)) as file:
        print(secrets.token_hex(32), file=file)
    return path


def token_in(text: str) -> str:
    found = re.search(r'hf1-[^\s"]+', text)
    if not found:
        raise FaultError(f"there is no token in the output of `invite`: {text}")
    return found[0]


def at_any(nodes: list[str], attempt: Callable[[str], str]) -> str:
    """What `attempt` gives at the first node where it succeeds; some may be down or starting."""
    end = time.monotonic() + PATIENCE_SECONDS
    while True:
        for node in nodes:
            try:
                return attempt(node)
            except FaultError:
                if time.monotonic() > end:
                    raise
        time.sleep(0.1)


def invite(cluster: Any, nodes: list[str], kind: str, name: str, *options: str) -> str:
    """A token for a "node" or a "user", from one of `nodes`."""
    return token_in(at_any(nodes, lambda node: run(
        cluster.holdfast(), "--socket", cluster.socket(node), "--timeout", TRY_SECONDS, kind,
        "invite", name, *options)))


def rekey(cluster: Any, node: str) -> None:
    """Returns when the node shows a new key; the old one goes later."""
    try:
        ask(cluster.socket(node), "node.rekey", TRY_SECONDS, name=node,
            timeout_ms=TRY_SECONDS * 500)
    except (Broken, Refused) as e:
        raise FaultError(f"{node} has not changed its key in time: {e}") from e


class NodeKeys:
    """The keys that the cluster lists or has listed for its nodes, as their Unix sockets tell."""

    def __init__(self, cluster: Any) -> None:
        self.cluster = cluster
        self.known: set[str] = set()

    def __contains__(self, key: object) -> bool:
        for node in self.cluster.names:
            if key in self.known:
                break
            with contextlib.suppress(Broken, Refused):
                told = ask(self.cluster.socket(node), "identity.get", 0.5)
                self.known.update(k for n in told.get("nodes", ()) for k in n["keys"])
        return key in self.known


class User:
    """A new user with full access. Its login is below `folder`."""

    def __init__(self, cluster: Any, name: str, folder: pathlib.Path) -> None:
        self.cluster, self.name = cluster, name
        self.logins = folder / name
        at_any(cluster.names, self.log_in)
        keys = NodeKeys(cluster)
        self.tls = Tls.of_key(next(self.logins.iterdir()), lambda: keys)

    def log_in(self, node: str) -> str:
        """The token's own addresses may be names that only the nodes can look up."""
        token = invite(self.cluster, self.cluster.names, "user", self.name, "--full")
        network, (host, port), _ = self.cluster.door(node)
        return str(run(*(["nsenter", f"--net={network}"] if network else []),
                       self.cluster.holdfast(), "--timeout", PATIENCE_SECONDS // 3, "login",
                       f"{token.partition('@')[0]}@{host}:{port}",
                       env={**os.environ, "HOLDFAST_LOGINS": str(self.logins)}))

    def door(self, node: str) -> Door:
        """Where this user calls the node: for Rpc."""
        door: Door = self.cluster.door(node)
        return door._replace(tls=self.tls)
