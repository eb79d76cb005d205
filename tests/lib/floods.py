"""One flood of tests/bench/flood.c or udp_flood.py on a harness.Cluster, and its outcome."""

import contextlib
import dataclasses
import json
import pathlib
import re
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

CONNECTIONS = {"silent": 10000, "deaf": 1000, "garbage": 100, "reconnect": 1000, "udp": 0}
SLOWER_MOST = 2.0
MEMORY_MORE_MB_MOST = 4.0
LOG_ENTRIES_MOST = 2 * 8192  # consensus/storage/retention.h
RELIEF_S = 15  # The node closes the connections first, and gives their memory back then.


@dataclasses.dataclass
class Stage:
    """The cluster, the directory of the built programs, and the logins of two users."""
    cluster: Any
    build: pathlib.Path
    polite: pathlib.Path
    rude: pathlib.Path
    # A real flood comes from another machine, so it leaves the processors to the nodes. On a busy
    # machine it would then hardly run.
    flood_gives_way: bool = False
    recorded: dict[str, list[bytes]] = dataclasses.field(default_factory=dict)  # By receiver.


@dataclasses.dataclass
class Outcome:
    calm: dict[str, Any]  # What `load` says before the flood,
    flooded: dict[str, Any]  # and during it.
    flood: dict[str, int]
    memory_mb: tuple[float, float, float]  # Before, at most, and after.
    lost: list[str]
    same_daemon: bool

    @property
    def slower(self) -> float:
        return float(self.flooded["p50_us"] / self.calm["p50_us"])

    def harm(self) -> list[str]:
        """What went wrong, whatever the machine's speed."""
        before, _, after = self.memory_mb
        return [text for wrong, text in (
            (self.lost, f"a lease was lost: {self.lost}"),
            (not self.same_daemon, "the daemon ended"),
            (self.flooded["errors"], f"calls failed: {self.flooded['error']}"),
            (not self.flooded["calls_per_s"], "no call was answered"),
            (after > before + MEMORY_MORE_MB_MOST, f"{after - before:.1f} MB were not given back"),
        ) if wrong]


def stage_of(cluster: Any, build: pathlib.Path) -> Stage:
    """Logs two users in."""
    for user in ("polite", "rude"):
        token = cluster.json("n1", "user", "invite", user, "--full")["token"]
        cluster.cli("n1", "login", token, "--folder", cluster.dir / user)
    return Stage(cluster, build, cluster.dir / "polite", cluster.dir / "rude")


def resident_mb(pid: int) -> float:
    found = re.search(r"^VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.M)
    return int(found[1]) * 1024 / 1e6 if found else 0


def start(stage: Stage, program: str, node: str, *args: object) -> "subprocess.Popen[str]":
    idle = ["chrt", "--idle", "0"] if program == "flood" and stage.flood_gives_way else []
    command = [*idle, stage.build / "tests/bench" / program, "--port", stage.cluster.port(node),
               *args]
    return subprocess.Popen([str(word) for word in command], text=True, stdout=subprocess.PIPE)


def report_of(child: "subprocess.Popen[str]") -> Any:
    out, _ = child.communicate()
    if child.returncode != 0:
        raise RuntimeError(f"{child.args!r} ended with {child.returncode}")
    return json.loads(out)


def start_polite(stage: Stage, node: str, seconds: float) -> "subprocess.Popen[str]":
    """One client that makes linearizable reads, one after another."""
    return start(stage, "load", node, "--key", stage.polite, "--clients", 1, "--call", "get",
                 "--warmup", 0.1, "--seconds", seconds)


def datagrams(cluster: Any, node: str) -> Any:
    """What the node has received, by way."""
    with contextlib.closing(cluster.rpc(node)) as rpc:
        return rpc.call("node.metrics")["datagrams"]


@contextlib.contextmanager
def udp_port_taken(stage: Stage, node: str) -> Iterator[None]:
    """Restarts the node while this process has its UDP port, and records packets for the new
    daemon. Afterwards waits until the daemon has the port."""
    from harness import wait_for  # It reads the mode when it is imported.

    cluster = stage.cluster
    port = cluster.port(node)
    wait_for(lambda: all(datagrams(cluster, n)["udp"] > 20 for n in cluster.names))
    cluster.script("stop", node)
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.settimeout(60)
        s.bind(("127.0.0.1", port))
        former_cookie = s.recv(8)
        cluster.script("start", node)
        stage.recorded[node] = []
        while len(stage.recorded[node]) < 4:
            if not (packet := s.recv(1000)).startswith(former_cookie):
                stage.recorded[node].append(packet)
        yield
    log = cluster.dir / node / "log"
    wait_for(lambda: "listening on UDP" in log.read_text().rpartition("cannot listen")[2], 60)


def start_flood(stage: Stage, node: str, kind: str, count: int,
                seconds: float) -> "subprocess.Popen[str]":
    if kind == "udp":
        return subprocess.Popen(
            [*(["chrt", "--idle", "0"] if stage.flood_gives_way else []), sys.executable,
             pathlib.Path(__file__).with_name("udp_flood.py"), str(stage.cluster.port(node)),
             str(seconds), *(packet.hex() for packet in stage.recorded[node])],
            text=True, stdout=subprocess.PIPE)
    return start(stage, "flood", node, "--key", stage.rude, "--kind", kind, "--connections", count,
                 "--seconds", seconds)


def fill_logs(stage: Stage, node: str) -> None:
    """Reads are entries of the log, which each node keeps in memory up to a limit. Reaches that
    limit, so that the log's growth is not taken for what a flood has left behind."""
    made = 0.0
    while made < LOG_ENTRIES_MOST:
        with start_polite(stage, node, 2) as polite:
            made += 2 * report_of(polite)["calls_per_s"]


def flood(stage: Stage, node: str, kind: str, count: int, seconds: float) -> Outcome:
    pid = stage.cluster.pid(node)
    lost_before = stage.cluster.lost_leases()
    with start_polite(stage, node, min(seconds / 4, 5)) as polite:
        calm = report_of(polite)
    before = most = resident_mb(pid)
    with start_flood(stage, node, kind, count, seconds) as rude, \
            start_polite(stage, node, seconds - 0.2) as polite:
        while rude.poll() is None:
            most = max(most, resident_mb(pid))
            time.sleep(0.1)
        flooded, did = report_of(polite), report_of(rude)
    end = time.monotonic() + RELIEF_S
    while (after := resident_mb(pid)) > before + MEMORY_MORE_MB_MOST and time.monotonic() < end:
        time.sleep(0.1)
    lost = [line for line in stage.cluster.lost_leases() if line not in lost_before]
    return Outcome(calm, flooded, did, (before, most, after), lost, stage.cluster.pid(node) == pid)
