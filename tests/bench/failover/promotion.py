"""From the last commit of a replicated PostgreSQL to the next: the case "promotion" of
tests/bench/bench-failover. The type `postgresql` and Patroni both replicate synchronously, keep
their databases on a real disk, and serve the client of committer.py. An acknowledged commit that is
lost ends the run."""

import contextlib
import pathlib
import random
import time
from collections.abc import Iterator
from statistics import median
from typing import NamedTuple

from machines import NETWORK
from paths import TOP

from . import report
from .cluster import NAMES
from .committer import SCHEMA, Committer
from .consumer import slow_consumer
from .holdfast_cluster import OFTEN, Holdfast
from .patroni_cluster import DATABASES, Patroni

SWITCH_S = 15
WATCH_S = 8  # After an event; by then Holdfast has reacted to it in full.
STEADY_S, HICCUP_S = 3, 0.5  # A round ends after so long without such a gap.
SETTINGS = ["wal_level=logical"]  # For the slow consumer; Patroni has it too.
STREAMING = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
# Each history, with its title and the target for Holdfast's median in ms.
HISTORIES = {"primary": ("the primary loses power", 2500),
             "switchover": ("switchover", 1000),
             "consumer": ("switchover, slow logical consumer", 3000),
             "standby": ("a synchronous standby loses power", 1000),
             "switch": (f"the switch is away for {SWITCH_S} s", 1000 * SWITCH_S + 1000)}


class Round(NamedTuple):
    gap_ms: float
    kept_primary: bool


Results = dict[str, dict[str, list[Round]]]  # By contender and history.


class HoldfastDatabase(Holdfast):
    """The example of the how-to."""
    more_data = [DATABASES]
    period_s = 0.5  # Of its lease renewals.

    def __init__(self, profile: str, parent: pathlib.Path):
        super().__init__(profile, parent, 1)

    def configure(self) -> None:
        super().configure()
        example = (TOP / "packaging/examples/postgresql.toml").read_text()
        self.hosts["n1"].write("/tmp/db.toml", example.replace("FLOATING_IP", *self.addresses())
                               .replace("scram-sha-256", "trust")
                               .replace("\nAccess =", f"\nSettings = {SETTINGS}\nAccess ="))
        self.hosts["n1"].sh("holdfast apply /tmp/db.toml --wait; "
                            f"holdfast group set db FailoverThreshold={OFTEN}")
        self.groups = ["db"]

    def is_whole(self) -> bool:
        if not super().is_whole():
            return False
        scores = self.call("attribute.list", name="master-server")["attributes"]
        return not self.groups or sorted(a["value"] for a in scores) == ["1000", "1000", "2000"]

    def addresses(self) -> list[str]:
        return [f"{NETWORK}.80"]

    def synchronous_standby(self, primary: str) -> str:
        return random.choice([name for name in NAMES if name != primary])

    def switch_over(self, primary: str, standby: str) -> None:
        self.hosts[primary].holdfast("group", "move", "db", "--to", standby, "--wait")


Contender = HoldfastDatabase | Patroni


def wait_until_steady(cluster: Contender, client: Committer) -> None:
    def is_steady() -> bool:
        gaps = client.gaps(time.monotonic() - STEADY_S)
        return len(gaps) > 1 and all(end - start < HICCUP_S for start, end in gaps)
    cluster.wait(is_steady, "commits go on", 0.5)


def one_round(cluster: Contender, client: Committer, history: str) -> Round:
    cluster.wait(lambda: cluster.is_whole() and client.ask(STREAMING) == [len(NAMES) - 1],
                 "both standbys stream", 1)
    wait_until_steady(cluster, client)
    time.sleep(random.uniform(0, cluster.period_s))  # An event hits any phase of its loop.
    primary = client.commits[-1].node
    standby = cluster.synchronous_standby(primary)
    with contextlib.ExitStack() as faults:
        if history == "consumer":
            faults.enter_context(slow_consumer(client))
        began = time.monotonic()
        if history in ("switchover", "consumer"):
            cluster.switch_over(primary, standby)
        elif history == "switch":
            with cluster.unplugged(NAMES):
                time.sleep(SWITCH_S)
        else:
            faults.enter_context(cluster.without_power(primary if history == "primary"
                                                       else standby))
        time.sleep(WATCH_S)
        wait_until_steady(cluster, client)
        result = Round(1000 * max(end - start for start, end in client.gaps(began)),
                       client.commits[-1].node == primary)
        acknowledged = {commit.number for commit in list(client.commits)}
        lost = acknowledged - set(cluster.wait(lambda: client.ask("SELECT n FROM t"), "a read"))
        assert not lost, f"{cluster.title} has lost {len(lost)} acknowledged commits"
    return result


def measure(cluster: Contender, rounds: int) -> dict[str, list[Round]]:
    results: dict[str, list[Round]] = {history: [] for history in HISTORIES}
    with contextlib.closing(Committer(cluster.site, cluster.addresses())) as client:
        cluster.wait(lambda: client.ask(SCHEMA), "the table is made", 1)
        client.start()
        for history, own in results.items():
            for number in range(1, rounds + 1):
                own.append(one_round(cluster, client, history))
                which = "the same" if own[-1].kept_primary else "another"
                print(f"  {time.strftime('%T')} {cluster.title:20s}{history:12s}{number:3d}  "
                      f"{own[-1].gap_ms:.0f} ms, {which} primary")
    return results


def targets(results: Results) -> Iterator[tuple[str, bool]]:
    def gap(who: str, history: str) -> float:
        return median(r.gap_ms for r in results[who][history])

    for history, (title, limit) in HISTORIES.items():
        yield f"{title}: {limit} ms", gap("default", history) <= limit
    yield "the same primary after the switch", all(
        r.kept_primary for r in results["default"]["switch"])
    if "patroni" in results:
        yield ("a failover in a tenth of Patroni's default",
               10 * gap("default", "primary") <= gap("patroni", "primary"))


def show(results: Results) -> None:
    print("\nPostgreSQL, from the last commit to the next, ms: minimum / median / maximum")
    report.row("", (report.TITLES[who] for who in results))
    for history, (title, _) in HISTORIES.items():
        report.row(title, (report.triple(r.gap_ms for r in own[history])
                           for own in results.values()))
    report.row("  rounds with the same primary", (
        f"{sum(r.kept_primary for r in own['switch'])} of {len(own['switch'])}"
        for own in results.values()))
    if "default" in results:
        print("\nHoldfast's targets: medians for the gaps")
        for words, reached in targets(results):
            print(f"  {words:50s}{'PASS' if reached else 'FAIL'}")
