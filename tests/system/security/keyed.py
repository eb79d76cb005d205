"""Clusters whose files the test writes itself, and what tests ask about the keys of their nodes."""

import contextlib
import pathlib
import secrets
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from faults.tls import Tls
from harness import (MODE, ROOMY_LEASE_MS, TOP, Broken, Client, Cluster, Refused, Rpc, wait_for,
                     wait_for_log, wait_for_reports)

ACCESS_DENIED = 5
long = pytest.mark.long


def runs(pid: int) -> bool:
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    return False


class Keyed(Cluster):
    """Founders that do not run yet. Without the founders' `secret` they make an open cluster."""

    def __init__(self, count: int = 3, secret: bool = False, **options: Any) -> None:
        super().__init__(count, lease_ms=ROOMY_LEASE_MS, **options)
        self.with_secret = secret

    def __enter__(self) -> "Keyed":
        ports = subprocess.run([sys.executable, TOP / "tests/lib/ports.py", str(self.count)],
                               check=True, text=True, capture_output=True).stdout.split()
        peers = "".join(f"peers = {n}=127.0.0.1:{p}\n" for n, p in zip(self.names, ports))
        (self.dir / "mode").write_text(MODE + "\n")
        if self.with_secret:
            (self.dir / "secret").touch(0o600)
            (self.dir / "secret").write_text(secrets.token_hex(32))
            peers += f"secret = {self.dir}/secret\n"
        if self.small_disks or self.freezable:
            self.mount_disks()
        for n in self.names:
            home = self.dir / n
            home.mkdir(exist_ok=True)
            (home / "holdfast.conf").write_text(
                f"[node]\nname = {n}\ndata = {home}\nsocket = {home}/api.sock\nlog = {home}/log\n"
                "[fencing]\nself = none\n"
                f"[cluster]\nname = local\n{peers}{self.timing()}")
        return self

    def start(self, *names: str) -> None:
        for n in names or self.names:
            self.script("start", n, "--no-wait")
        for n in names or self.names:
            self.wait_daemon(n)
        wait_for_reports(self, *names)

    def start_secured(self) -> None:
        self.start()
        wait_for_tls(self)
        self.cli("n1", "cluster", "secure")
        wait_for(lambda: all((self.dir / n / "secured").exists() for n in self.names))

    def wait_for_end(self, name: str, words: str) -> None:
        """Until the daemon has said why it ends permanently, and its parent has gone."""
        wait_for_log(self.dir / name / "log", words)
        wait_for(lambda: not runs(int((self.dir / name / "supervisor.pid").read_text())))

    def as_node(self, name: str, to: str, tls: Tls | None = None) -> Rpc:
        """A connection on which the key of node `name` has said hello, as its supervisor does."""
        tls = tls or Tls.of_key(self.dir / name / "keys")
        rpc = Rpc(("127.0.0.1", self.port(to)), tls=tls)
        try:
            rpc.call("peer.hello", cluster="local", id=int(name[1:]), to=int(to[1:]),
                     disk=(self.dir / name / "identity").read_text().strip())
        except BaseException:
            rpc.close()
            raise
        return rpc

    def refuses(self, node: str, name: str, tls: Tls | None = None) -> bool:
        try:
            self.as_node(name, node, tls).close()
        except Refused:
            return True
        return False

    def refuses_plain(self, node: str) -> bool:
        with contextlib.closing(Rpc(("127.0.0.1", self.port(node)))) as rpc:
            try:
                rpc.call("group.list", stale=True)
            except Refused as e:
                return e.code == ACCESS_DENIED
        return False


def nodes_on(cluster: Cluster, name: str) -> list[dict[str, Any]]:
    with contextlib.closing(cluster.rpc(name)) as rpc:
        return list(rpc.call("node.list"))


def wait_for_tls(cluster: Cluster) -> None:
    """Until each node has one key, and speaks TLS to each other one."""
    def moved() -> bool:
        with contextlib.suppress(Broken, Refused):
            return all(len(n["keys"]) == 1 and n["tls"]
                       for name in cluster.names for n in nodes_on(cluster, name))
        return False
    wait_for(moved, describe=lambda: [(n["keys"], n["tls"]) for n in nodes_on(cluster, "n1")])


def lives(cluster: Cluster, name: str = "n1") -> dict[str, int]:
    return {n["name"]: n["incarnation"] for n in nodes_on(cluster, name)}


def call_without_retry(stop: threading.Event, cluster: Cluster) -> None:
    """Changes and reads through each node, until `stop`. The first failure ends the test."""
    with contextlib.ExitStack() as stack:
        rpcs = [stack.enter_context(contextlib.closing(cluster.rpc(n))) for n in cluster.names]
        group, count = f"load-{secrets.token_hex(4)}", 0
        rpcs[0].call("group.create", name=group)
        while not stop.wait(0.005):
            count += 1
            rpc = rpcs[count % len(rpcs)]
            rpc.call("group.set", name=group, properties={"Description": str(count)})
            assert rpc.call("group.get", name=group)["properties"]["Description"] == str(count)


@contextlib.contextmanager
def client_of(cluster: Cluster, first: str | None = None) -> Iterator[Client]:
    with contextlib.closing(Client(cluster, first)) as client:
        yield client
