"""Plays many trials side by side, and repeats those that a busy machine may have failed."""

import concurrent.futures
import math
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from typing import Optional

from paths import TOP

from . import images
from .line import Trial
from .results import Result, folder_of, may_be_unsafe, read_result, verdict_text

REPEATS_MAX = 2  # More unexpected verdicts are no accident.
# The agent of this workload computes for seconds at each step. Beside the set-ups of other trials,
# a recovery took a minute. So its trials come after the others, and fewer of them run at once.
HEAVY_WORKLOAD = "replicated"
JOBS_PER_HEAVY_TRIAL = 3


class Runner:
    """Each trial is a process of its own. A set-up computes, while the rest of a trial waits. So
    only few set-ups run at once, and the clusters that are being judged keep their leases."""

    def __init__(self, trials: list[Trial], seconds: float):
        """Trials begin for `seconds`, of which the heavy ones get their share at the end."""
        self.trials, self.count, self.done = trials, len(trials), 0
        self.began, self.seconds = time.monotonic(), seconds
        self.deadline = math.inf
        self.images = images.provide({trial.workload for trial in trials})
        # All that a record depends on.
        self.stamp = self.images[trials[0].workload].parent.name + images.digest(
            [*TOP.glob("docs/**/*.md"), *TOP.glob("tests/lib/**/*.py")])
        self.setting_up = threading.Semaphore(len(os.sched_getaffinity(0)))
        self.players: list[subprocess.Popen[bytes]] = []
        self.is_interrupted = False

    def interrupt(self) -> None:
        self.is_interrupted = True
        for player in self.players:
            player.send_signal(signal.SIGINT)

    def is_played(self, trial: Trial) -> bool:
        stamp = folder_of(trial) / "stamp"
        return stamp.exists() and stamp.read_text() == self.stamp

    def start_player(self, trial: Trial) -> "subprocess.Popen[bytes]":
        # In a session of its own, its client gets a share of the processors of its own.
        with open(folder_of(trial) / "errors", "wb") as errors:
            return subprocess.Popen(
                [sys.executable, TOP / "tests/tools/trials", "--with-image",
                 self.images[trial.workload], str(trial)],
                stdout=subprocess.PIPE, stderr=errors, start_new_session=True)

    def play(self, trial: Trial) -> Optional[Result]:
        """None if the time is over."""
        folder = folder_of(trial)
        with self.setting_up:
            if self.is_interrupted:
                raise KeyboardInterrupt
            if time.monotonic() >= self.deadline:
                return None
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            player = self.start_player(trial)
            self.players.append(player)
            assert player.stdout is not None
            player.stdout.readline()
        player.communicate()
        if player.returncode == 0:
            (folder / "stamp").write_text(self.stamp)
        return self.report(read_result(trial))

    def report(self, result: Result) -> Result:
        self.done += 1
        seconds = round(time.monotonic() - self.began)
        print(f"{seconds // 60:3}:{seconds % 60:02} {self.done:4}/{self.count}  "
              f"{verdict_text(result)}", flush=True)
        return result

    def repeat(self, results: list[Result]) -> list[Result]:
        """Plays unexpected trials once more, alone. An overlap or a loss is never excused so."""
        wrong = [result for result in results if not result.is_expected()]
        for result in wrong if len(wrong) <= REPEATS_MAX else []:
            if not may_be_unsafe(result.trial):
                kept = folder_of(result.trial).with_name(f"{folder_of(result.trial).name}.first")
                shutil.rmtree(kept, ignore_errors=True)
                folder_of(result.trial).rename(kept)
                self.count += 1
                if (again := self.play(result.trial)) and again.is_expected():
                    print(f"FLAKY {result.trial}: see {kept.relative_to(TOP)}/", flush=True)
                    results[results.index(result)] = again
        return results

    def play_side_by_side(self, trials: list[Trial], jobs: int) -> list[Result]:
        self.deadline = time.monotonic() + self.seconds * (len(trials) / len(self.trials))
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            try:
                return list(filter(None, pool.map(self.play, trials)))
            except BaseException:
                self.interrupt()  # The pool waits for its trials.
                raise

    def play_all(self, jobs: int, reuses: bool, repeats: bool) -> list[Result]:
        """With `reuses`, a trial that was played with the same inputs is only judged again."""
        results = [self.report(read_result(trial)) for trial in self.trials
                   if reuses and self.is_played(trial)]
        played = {result.trial for result in results}
        left = [trial for trial in self.trials if trial not in played]
        light = [trial for trial in left if trial.workload != HEAVY_WORKLOAD]
        heavy = [trial for trial in left if trial.workload == HEAVY_WORKLOAD]
        try:
            for trials, at_once in ((light, jobs), (heavy, max(1, jobs // JOBS_PER_HEAVY_TRIAL))):
                results += self.play_side_by_side(trials, at_once) if trials else []
            return self.repeat(results) if repeats else results
        finally:
            self.interrupt()
