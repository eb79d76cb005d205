"""The trial in which the WAL archive is away until the disks are 80 % full.

Its course depends on how the disks fill, so a seed describes it instead of a line. Nobody gives up
any WAL, so the restore at its end must have every acknowledged commit.
"""

import pathlib
import random
import shutil
import time

from hosts import Host
from paths import TOP

from . import images
from .archive import CATCH_UP_SECONDS, SWITCH_SECONDS
from .budget import budget_for
from .judges import Finding, findings, gaps_text
from .line import Event, Trial, parse, parse_event
from .play import Play
from .results import RESULTS

OUTAGE = parse("postgresql: lost-archive")
DISK, DISK_MEGABYTES = "/var/lib/postgresql", 1000
# PostgreSQL's defaults would fill such a disk without any outage.
SMALL_WAL = ["wal_keep_size=32MB", "max_wal_size=64MB", "min_wal_size=32MB"]
FULL, FREED = 0.8, 0.4
TOO_FULL = 0.88  # The last events need the rest, and a full disk would rightly stop its server.
EVENTS = ("move", "power-cut owner for 5s", "power-cut other for 5s", "power-cut all for 5s")
SEGMENTS_BETWEEN_EVENTS = (2, 12)
SEGMENT_SECONDS = 0.7
ROUNDS_MAX = 25  # Disks that are not full by then have dropped WAL.
WARNING_SECONDS = 30


class Backlog(Play):
    def __init__(self, seed: int, image: pathlib.Path, folder: pathlib.Path):
        super().__init__(OUTAGE, image, folder)
        assert self.workload.archive is not None
        self.archive = self.workload.archive
        self.archive.settings += SMALL_WAL
        self.rng = random.Random(seed)
        self.played = list(OUTAGE.steps)
        self.peaks: dict[str, float] = {}  # How full each node's disk has been.
        self.asked_at = 0.0  # How full the fullest disk was when the status asked for a decision.
        self.findings: list[Finding] = []

    def equip(self, host: Host) -> None:
        host.machine.add_disk(DISK, "postgres", DISK_MEGABYTES)

    def measure(self) -> dict[str, float]:
        usage = {host.name: host.machine.disk_usage(DISK) for host in self.lab.hosts}
        self.peaks = {name: max(now, self.peaks.get(name, 0)) for name, now in usage.items()}
        self.note(f"the disks are full to {percents(usage)}")
        return usage

    def has_asked(self) -> bool:
        if not self.asked_at and (look := self.look()) and any(
                item["severity"] != "notice" and "decide" in item["text"] for item in look.items):
            self.asked_at = max(self.measure().values())
            self.note(f"{look.node} says:\n{look.text}")
        return bool(self.asked_at)

    def checkpoint(self) -> None:
        """Stands for the timed checkpoints, at which the servers remove WAL."""
        for host in sorted(self.lab.hosts, key=lambda host: host != self.scene.owner()):
            self.archive.run(host, f"timeout {SWITCH_SECONDS} psql -Xqc CHECKPOINT")

    def write_segments(self, count: int) -> None:
        """Stops early if a disk is full enough."""
        for _ in range(count):
            usage = self.measure()
            if usage[self.scene.owner().name] >= FULL or max(usage.values()) >= TOO_FULL:
                return
            self.archive.switch_segment(self.scene.owner())
            self.has_asked()
            time.sleep(SEGMENT_SECONDS)

    def play_event(self, text: str) -> None:
        self.played.append((parse_event(text),))
        self.play(self.played[-1])
        self.checkpoint()

    def move_to(self, name: str) -> None:
        self.note(f"== move to {name}")
        self.played.append((Event("move"),))
        self.scene.note_duty()
        self.operator.claim(f"group move {self.workload.group} --to {name} --wait",
                            self.scene.owner())
        self.watch(self.workload.notice_seconds)
        self.checkpoint()

    def expect_question(self) -> None:
        end = self.lab.now() + WARNING_SECONDS
        while not self.has_asked() and self.lab.now() < end:
            time.sleep(1)
        if not self.asked_at:
            self.findings.append(Finding("truthful", "the status asked for no decision, although "
                                         f"the disks had been full to {percents(self.peaks)}"))

    def play_steps(self) -> None:
        super().play_steps()
        for _ in range(ROUNDS_MAX):
            self.write_segments(self.rng.randint(*SEGMENTS_BETWEEN_EVENTS))
            usage = self.measure()
            if min(self.peaks.values()) >= FULL or max(usage.values()) >= TOO_FULL:
                break
            if usage[self.scene.owner().name] >= FULL:
                self.move_to(min(self.peaks, key=self.peaks.__getitem__))
            else:
                self.play_event(self.rng.choice(EVENTS))
        else:
            self.findings.append(Finding("no-loss", "the disks did not fill, as if WAL was "
                                                    f"dropped: {percents(self.peaks)}"))
        self.expect_question()
        # Each seed meets both of these when the choice is hardest.
        for text in self.rng.sample(EVENTS[:2], 2):
            self.play_event(text)
        self.measure()

    def heal(self) -> None:
        """A backlog of this size takes longer than other trials may need to heal."""
        self.note("== the repository returns")
        for _, undo in self.pending:
            undo()
        self.pending.clear()
        end = self.lab.now() + 2 * CATCH_UP_SECONDS
        while max((usage := self.measure()).values()) > FREED or not self.is_sound(self.look()):
            if self.lab.now() > end:
                self.findings.append(Finding("truthful/healed", "the backlog has stayed, and the "
                                                                f"disks are at {percents(usage)}"))
                break
            self.checkpoint()
            time.sleep(5)
        super().heal()


def percents(usage: dict[str, float]) -> str:
    return ", ".join(f"{100 * part:.0f} % on {name}" for name, part in usage.items())


def play_and_judge(seed: int) -> int:
    """Prints the verdict, and returns the exit status."""
    folder = RESULTS / f"backlog-{seed}"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    play = Backlog(seed, images.provide([OUTAGE.workload])[OUTAGE.workload], folder)
    record = play.run()
    trial = Trial(OUTAGE.workload, tuple(play.played))
    budget = budget_for(trial, record, None)
    wrong = [found for found in (*findings(record, budget), *play.findings) if not found.exemption]
    lines = [f"{'FAILED' if wrong else 'passed'}  {trial}",
             f"the disks were full to {percents(play.peaks)}"]
    if play.asked_at:
        lines.append(f"the status asked for a decision at {100 * play.asked_at:.0f} %")
    lines += [f"{len(record.answers)} commits were acknowledged", gaps_text(record, budget),
              *(f"{found.rule}: {found.text}" for found in wrong)]
    print("\n        ".join(lines))
    if wrong:
        print(f"see {folder.relative_to(TOP)}/\nreplay: tests/tools/trials --backlog {seed}")
    return int(bool(wrong))
