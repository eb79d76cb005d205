"""The search: gives each step a turn in rotation, until the time is up."""

import collections
import dataclasses
import json
import pathlib
import re
import secrets
import string
import time

import results
from paths import TOP

from .commands import PYTEST, Command, Shell, clock
from .inputs import describe_tree
from .table import CannotCheck, Step, Table

DIRECTORY = TOP / "build/explore"
TURN_S = 180  # The most that $TURN can be.
FRESH_SEEDS = range(1_000_000, 1_000_000_000)  # CI and the gate use lower ones.
GRACE_S = 60  # After the end, a turn has this long to finish what it has begun.


class Rotation:
    """Remembers from run to run how much time each step has had, and how many turns each part."""

    def __init__(self) -> None:
        self.path = DIRECTORY / "rotation.json"
        kept = json.loads(self.path.read_text()) if self.path.exists() else {}
        self.seconds: collections.Counter[str] = collections.Counter(kept.get("seconds"))
        self.turns: collections.Counter[str] = collections.Counter(kept.get("turns"))

    def next_step(self, steps: list[Step]) -> Step | None:
        return min(steps, key=lambda step: self.seconds[step.name], default=None)

    def next_part(self, step: Step, parts: list[str]) -> str:
        """Draws among those with the fewest turns, so that fresh clones try different parts."""
        fewest = min(self.turns[f"{step.name} {part}"] for part in parts)
        return secrets.choice([part for part in parts
                               if self.turns[f"{step.name} {part}"] == fewest])

    def count(self, step: Step, part: str, seconds: float) -> None:
        self.seconds[step.name] += max(1, round(seconds))
        self.turns[f"{step.name} {part}"] += 1
        new = self.path.with_suffix(".new")
        new.write_text(json.dumps({"seconds": self.seconds, "turns": self.turns}))
        new.replace(self.path)


@dataclasses.dataclass
class Turn:
    step: Step
    part: str
    text: str  # The command, with the values of this turn.
    directory: pathlib.Path
    seconds: float = 0
    finds: list[str] = dataclasses.field(default_factory=list)  # The commands that replay them.

    def __str__(self) -> str:
        return f"{self.step.name} {self.part}".strip()


class Search:
    def __init__(self, table: Table, steps: list[Step], minutes: float):
        self.table, self.steps, self.shell = table, steps, Shell()
        self.began = time.monotonic()
        self.end = self.began + minutes * 60
        self.turn_s = min(TURN_S, max(1, round(minutes * 60 / 12)))
        self.rotation = Rotation()
        self.directory = DIRECTORY / time.strftime("%Y%m%d-%H%M%S")
        self.parts: dict[str, list[str]] = {}
        self.left_out: dict[str, str] = {}  # Why a step gets no turn on this machine.
        self.running: dict[Command, Turn] = {}
        self.turns: list[Turn] = []

    def say(self, text: str) -> None:
        try:
            print(f"{clock(time.monotonic() - self.began)}  {text}")
        except OSError:  # The terminal is gone, but the steps must not be left without a parent.
            pass

    def next_step(self, in_background: bool) -> Step | None:
        """A step that has found something gets no other turn: it would often find that again."""
        successful = [turn.step for turn in self.turns if turn.finds]
        while step := self.rotation.next_step([
                step for step in self.steps if (step.lane == "background") == in_background
                and step.name not in self.left_out and step not in successful
                and step.takes_minutes * 60 <= self.end - time.monotonic()]):
            if not (obstacle := self.shell.obstacle(step.needs)):
                return step
            self.left_out[step.name] = obstacle
        return None

    def start(self, step: Step) -> None:
        if step.name not in self.parts:
            self.parts[step.name] = self.shell.parts(step)
        part = self.rotation.next_part(step, self.parts[step.name])
        seconds = max(1, min(self.turn_s, round(self.end - time.monotonic())))
        text = string.Template(step.run).safe_substitute(
            PART=part, MARKS=step.marks, PYTEST=PYTEST, TURN=seconds,
            SEED=secrets.choice(FRESH_SEEDS))
        turn = Turn(step, part, text, self.directory / f"{len(self.turns) + 1}-{step.name}")
        self.turns.append(turn)
        self.say(f"{step.name}: {text}")
        variables = {"HOLDFAST_TEST_RESULTS": str(turn.directory)}
        self.running[self.shell.start(text, turn.directory / "log", variables,
                                      step.lane == "background")] = turn

    def start_what_may(self) -> None:
        """One step runs in the foreground, and one beside it, unless the first needs quiet."""
        lanes = {turn.step.lane for turn in self.running.values()}
        if lanes <= {"background"} and (step := self.next_step(in_background=False)):
            if step.lane == "quiet" and lanes:
                return
            self.start(step)
            lanes.add(step.lane)
        if not lanes & {"background", "quiet"} and (step := self.next_step(in_background=True)):
            self.start(step)

    def finish(self, turn: Turn, command: Command) -> None:
        turn.seconds = command.seconds()
        self.rotation.count(turn.step, turn.part, turn.seconds)
        turn.finds = list(dict.fromkeys(re.findall(r"(?m)^replay: (.*)", command.output())))
        tests = results.read(turn.directory)
        was_cut_short = command.interrupted_at is not None
        has_failed = (turn.seconds > turn.step.limit_minutes * 60
                      or any(test.outcome == results.FAILED for test in tests)
                      or not was_cut_short and command.fault(turn.step))
        if has_failed and not turn.finds:
            turn.finds = [turn.text]
        if turn.finds:
            for line in command.last_lines():
                self.say(f"| {line}")
        outcome = "FOUND something" if turn.finds else "cut short" if was_cut_short else "done"
        summary = command.last_lines()[-1]
        self.say(f"{turn}: {outcome} after {turn.seconds:.0f} s: {summary[-150:]}")
        for reason in {skip.reason for skip in results.unlisted_skips(tests)}:
            self.say(f"{turn}: tests were skipped: {reason}")

    def run(self) -> None:
        self.shell.take_over()
        print(f"Search on {describe_tree()}.")
        try:
            self.shell.build(self.table.build, self.directory / "build.log")
            while True:
                if not self.shell.signals:
                    self.start_what_may()
                if not self.running:
                    return
                for command in self.shell.wait_a_moment():
                    self.finish(self.running.pop(command), command)
                for command, turn in self.running.items():
                    if (time.monotonic() > self.end + GRACE_S
                            or command.seconds() > turn.step.limit_minutes * 60):
                        command.interrupt()
        except CannotCheck:
            self.shell.stop_all()
            raise

    def print_summary(self) -> None:
        width = max(len(name) for name in ["Step", *(step.name for step in self.steps)])
        print(f"\n{'Step':{width}}  Turns  Time     Finds")
        for step in self.steps:
            if turns := [turn for turn in self.turns if turn.step is step]:
                print(f"{step.name:{width}}  {len(turns):5}  "
                      f"{clock(sum(turn.seconds for turn in turns))}  "
                      f"{sum(len(turn.finds) for turn in turns):5}")
            else:
                why = self.left_out.get(step.name) or (
                    f"It needs {step.takes_minutes:g} minutes; a later run begins with such steps.")
                print(f"{step.name:{width}}  {0:5}  {why}")
        for turn in (turn for turn in self.turns if turn.finds):
            print(f"\n{turn} has found something; see {turn.directory.relative_to(TOP)}/log.")
            print(*(f"replay: {find}" for find in turn.finds), sep="\n")
        print(f"\n{len(self.turns)} turns in {clock(time.monotonic() - self.began)}; finds: "
              f"{sum(len(turn.finds) for turn in self.turns)}")

    def exit_status(self) -> int:
        if any(turn.finds for turn in self.turns):
            return 1
        return 130 if self.shell.signals else 0 if self.turns else 3
