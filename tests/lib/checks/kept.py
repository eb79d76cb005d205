"""The results of the release check, which are kept by the digest of their inputs."""

import dataclasses
import json
import pathlib
import re

from paths import TOP

from .table import Step

DIRECTORY = TOP / "build/release-check"
CURRENT = DIRECTORY / "current"
PASSED, FAILED, NOT_RUN, INTERRUPTED, PENDING = (
    "passed", "FAILED", "NOT RUN", "interrupted", "pending")


@dataclasses.dataclass
class Result:
    verdict: str
    note: str = ""
    seconds: int = 0
    commit: str = ""
    failures: int = 0  # With these inputs, in all runs.


@dataclasses.dataclass
class Job:
    """One part of a step, with the inputs that it has now."""
    step: Step
    part: str
    digest: str

    def __str__(self) -> str:
        return f"{self.step.name} {self.part}".strip()

    @property
    def name(self) -> str:
        return re.sub(r"\W+", "-", str(self))

    @property
    def directory(self) -> pathlib.Path:
        return DIRECTORY / "kept" / f"{self.name}.{self.digest}"

    @property
    def log(self) -> pathlib.Path:
        return self.directory / "log"

    @property
    def tests(self) -> pathlib.Path:
        """The directory for the results of single tests: see results.py."""
        return self.directory / "tests"

    @property
    def repeats(self) -> pathlib.Path:
        """The plan that tests/tools/flaky --defer writes."""
        return self.directory / "repeats"

    def result(self) -> Result:
        path = self.directory / "result.json"
        return Result(**json.loads(path.read_text())) if path.exists() else Result(PENDING)

    def record(self, result: Result) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        new = self.directory / "result.new"
        new.write_text(json.dumps(dataclasses.asdict(result)))
        new.replace(new.with_suffix(".json"))


def link_current(jobs: list[Job]) -> None:
    """Makes CURRENT hold a link to each job's directory, and none to a result of other inputs."""
    CURRENT.mkdir(parents=True, exist_ok=True)
    for link in CURRENT.iterdir():
        link.unlink()
    for job in jobs:
        (CURRENT / job.name).symlink_to(f"../kept/{job.directory.name}")
