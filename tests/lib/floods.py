"""One flood of tests/bench/flood.c on one node of a harness.Cluster, and what came of it."""

import dataclasses
import json
import pathlib
import re
import subprocess
import time
from typing import Any

CONNECTIONS = {"silent": 10000, "deaf": 1000, "garbage": 100, "reconnect": 1000}
SLOWER_MOST = 2.0
MEMORY_MORE_MB_MOST = 4.0
LOG_ENTRIES_MOST = 2 * 8192  # consensus/storage/retention.h
RELIEF_S = 15  # The node closes the connections first, and gives their memory back then.


@dataclasses.dataclass
class Stage:
    """The cluster, the folder of the built programs, and the logins of two users."""
    cluster: Any
    build: pathlib.Path
    polite: pathlib.Path
    rude: pathlib.Path
    # A real flood comes from another machine, so it leaves the processors to the nodes. On a busy
    # machine it would then hardly run.
    flood_gives_way: bool = False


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


def start_flood(stage: Stage, node: str, kind: str, count: int,
                seconds: float) -> "subprocess.Popen[str]":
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
