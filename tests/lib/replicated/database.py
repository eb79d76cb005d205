"""A cluster with the type `postgresql`, and a client outside that commits without pause."""
import concurrent.futures
import contextlib
import ctypes
import glob
import itertools
import os
import re
import shlex
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import psycopg2
from hosts import ROOMY_LEASE_MS, Host, cluster, wait_for
from machines import NETWORK, Machine, at_once
from safety import assert_safe

ADDRESS = f"{NETWORK}.80"
DATA = "/var/lib/postgresql/server"
PATIENCE_S = 120
# Set it to the directory of another version's programs to test that version.
OTHER_BIN = os.environ.get("HOLDFAST_TEST_POSTGRESQL", "")
PROGRAMS = OTHER_BIN or max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
CLIENT = ("user=postgres connect_timeout=2 tcp_user_timeout=300 keepalives_idle=1 "
          "keepalives_interval=1 sslmode=disable gssencmode=disable")


class Database:
    def __init__(self, nodes: list[Host]):
        self.nodes, self.site = nodes, nodes[0].machine.site
        self.commits: list[tuple[float, int]] = []  # When each number was acknowledged.
        self.closed = threading.Event()
        self.outside = concurrent.futures.ThreadPoolExecutor(8, initializer=self.enter_site)
        self.site.run(f"ip address replace {NETWORK}.250/24 dev site")

    def enter_site(self) -> None:
        with open(f"/proc/{self.site.pid}/ns/net") as network:
            if ctypes.CDLL(None).setns(network.fileno(), 0) != 0:
                raise RuntimeError("the client cannot enter the site's network")

    # ------------------------------------------------------------ setting up

    def define(self, *properties: str) -> None:
        first = self.nodes[0]
        first.holdfast("cluster", "set", "QuarantineThreshold=0")
        first.holdfast("group", "create", "servers", "--copies", "all")
        first.holdfast("resource", "create", "servers/server", "--type", "postgresql",
                       "Access=host all all samenet trust", f"BinDirectory={OTHER_BIN}",
                       *properties)
        first.holdfast("group", "create", "db")
        first.holdfast("resource", "create", "db/address", "--type", "address",
                       f"Address={ADDRESS}")
        first.holdfast("resource", "create", "db/primary", "--type", "promotion", "Of=server")
        first.holdfast("resource", "depend", "primary", "--on", "address")

    def start(self) -> None:
        self.nodes[0].holdfast("group", "online", "servers", "--wait")
        self.nodes[0].holdfast("group", "online", "db", "--wait", "--timeout", PATIENCE_S)
        wait_for(lambda: self.sql("CREATE TABLE IF NOT EXISTS numbers (n int)") is not None,
                 "the table is made", PATIENCE_S)
        self.outside.submit(self.write)

    # ------------------------------------------------------------ the client

    def write(self) -> None:
        numbers = itertools.count(1)
        while not self.closed.wait(0.02):
            with contextlib.suppress(psycopg2.Error), contextlib.closing(psycopg2.connect(
                    f"host={ADDRESS} target_session_attrs=read-write {CLIENT}")) as link:
                link.autocommit = True
                while not self.closed.wait(0.02):
                    number = next(numbers)
                    link.cursor().execute(f"INSERT INTO numbers VALUES ({number})")
                    self.commits.append((time.monotonic(), number))

    def sql(self, query: str, host: str = ADDRESS) -> list[Any] | None:
        """The first column; None if the server does not answer, or refuses."""
        def ask() -> list[Any] | None:
            with contextlib.suppress(psycopg2.Error), contextlib.closing(
                    psycopg2.connect(f"host={host} {CLIENT} tcp_user_timeout=5000")) as link:
                link.autocommit = True
                cursor = link.cursor()
                cursor.execute(query)
                return [row[0] for row in cursor] if cursor.description else []
            return None
        return self.outside.submit(ask).result(PATIENCE_S)

    def local(self, node: Host, query: str) -> str:
        return node.sh(f"cd /; sockets=$(sed -n 5p {DATA}/postmaster.pid) || :; "
                       f'runuser -u postgres -- psql -h "$sockets" -XAtqc {shlex.quote(query)}')

    def goes_on(self) -> None:
        """New commits succeed, and no acknowledged one is lost."""
        count = len(self.commits)
        wait_for(lambda: len(self.commits) > count + 2, "commits go on", PATIENCE_S)
        expected = {number for _, number in list(self.commits)}
        lost = expected - set(wait_for(lambda: self.sql("SELECT n FROM numbers"), "it answers"))
        assert_safe(not lost, f"the acknowledged commits {sorted(lost)} are lost")

    def longest_gap(self, since: float) -> float:
        times = [at for at, _ in self.commits]
        return max(b - a for a, b in itertools.pairwise(times) if b > since)

    # ------------------------------------------------------------ the cluster

    def running(self) -> list[Host]:
        return [node for node in self.nodes if node.machine.pid]

    def attributes(self, name: str) -> dict[str | None, str]:
        listed = (self.running()[0].ask("attribute", "list") or {}).get("attributes", [])
        return {a["node"]: a["value"] for a in listed if a["name"] == f"{name}-server"}

    def record(self) -> dict[str, str]:
        return dict(re.findall(r"(\w+)=(\S*)", self.attributes("postgresql").get(None, "")))

    def primary(self) -> Host:
        name = wait_for(lambda: self.record().get("primary"), "there is a record", PATIENCE_S)
        return next(node for node in self.nodes if node.name == name)

    def whole(self, nodes: list[Host] | None = None) -> list[Host]:
        """Waits until each of the nodes could take over; gives the primary, then the others."""
        nodes = nodes or self.nodes

        def is_whole() -> bool:
            record, scores = self.record(), self.attributes("master")
            named = {record.get("primary"), *record.get("standbys", "").split(",")} - {""}
            return (named == {node.name for node in nodes} and
                    sorted(scores.get(node.name, "") for node in nodes)
                    == ["1000"] * (len(nodes) - 1) + ["2000"])
        wait_for(is_whole, "each copy could take over", PATIENCE_S)
        self.goes_on()
        primary = self.primary()
        return [primary, *(node for node in nodes if node is not primary)]

    def says(self, node: Host, words: str) -> str:
        """Waits until the node's copy has a notice with these words."""
        return wait_for(lambda: self.notice(node), f"the copy on {node.name} says '{words}'",
                        PATIENCE_S, until=lambda notice: words in notice)

    def notice(self, node: Host) -> str:
        shown = self.running()[0].ask("resource", "show", f"server@{node.name}") or {}
        return self.running()[0].with_quotes((shown.get("notice") or {}).get("text", ""))

    def stops_saying(self, node: Host, words: str) -> None:
        wait_for(lambda: words not in self.notice(node),
                 f"the copy on {node.name} no longer says '{words}'", PATIENCE_S)

    def set(self, *properties: str) -> None:
        self.running()[0].holdfast("resource", "set", "server", *properties)

    def switch_over(self, target: Host) -> None:
        target.holdfast("group", "move", "db", "--to", target.name, "--wait", "--timeout",
                        PATIENCE_S)

    def log(self, node: Host) -> str:
        return node.holdfast("resource", "logs", f"server@{node.name}", "--lines", 5000)


def postmaster(node: Host) -> str:
    return node.sh(f"head -n 1 {DATA}/postmaster.pid")


def replaced(node: Host) -> list[str]:
    """The data directories that the node has set aside."""
    return node.sh(f"ls -d {DATA}.replaced-* 2>/dev/null || :").split()


def offline(node: Host) -> None:
    node.holdfast("group", "offline", f"servers@{node.name}", "--wait")


def online(node: Host) -> "subprocess.CompletedProcess[str]":
    return node.machine.try_run("holdfast", "group", "online", f"servers@{node.name}", "--wait")


def as_postgres(node: Host, script: str) -> str:
    return node.sh(f"cd /; runuser -u postgres -- env PATH={PROGRAMS}:$PATH sh -ec "
                   f"{shlex.quote(script)}")


def outdate(db: Database, primary: Host, away: Host, *settings: str) -> None:
    """The standby is offline, and the primary no longer has the WAL that it lacks. `settings` are
    the items that Settings has to keep."""
    kept = [f"Settings={one}" for one in settings]
    offline(away)
    needed = db.local(primary, "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 9)")
    db.set(*kept, "Settings=wal_keep_size=0", "Settings=max_slot_wal_keep_size=0")
    wait_for(lambda: db.sql("SHOW wal_keep_size") == ["0"], "it is reloaded")

    def is_gone() -> bool:
        db.local(primary, "SELECT pg_switch_wal()")
        db.local(primary, "CHECKPOINT")
        return not primary.succeeds(f"ls {DATA}/pg_wal/????????{needed}")
    wait_for(is_gone, "the WAL is gone", PATIENCE_S)
    db.set(*kept or ["Settings="])


def power_on(*nodes: Host) -> None:
    def boot(machine: Any) -> None:
        machine.site.run(f"ip -n {machine.name} link set eth0 up")
        machine.boot()
    at_once([node.machine for node in nodes], boot)


@contextlib.contextmanager
def without_wal(*nodes: Host) -> Iterator[None]:
    """The nodes stay in the cluster, but their copies hear nothing from another server."""
    for node in nodes:
        node.sh("nft 'table inet lag { chain in { type filter hook input priority 0; "
                "iifname eth0 tcp sport 5432 drop; }; }'")
    try:
        yield
    finally:
        for node in nodes:
            node.sh("nft delete table inet lag")


@contextlib.contextmanager
def database(count: int = 3, *properties: str, lease_ms: int | None = ROOMY_LEASE_MS,
             started: bool = True,
             equip: Callable[[Machine], None] = lambda machine: None) -> Iterator[Database]:
    with cluster(count, lease_ms=lease_ms, equip=equip) as nodes:
        db = Database(nodes)
        try:
            db.define(*properties)
            if started:
                db.start()
            yield db
        finally:
            db.closed.set()
            db.outside.shutdown(wait=False)
