"""What became of each test of a run, and which skips tests/skips.txt allows.

A run keeps its results in a directory. pytest writes there if HOLDFAST_TEST_RESULTS names it (see
tests/conftest.py), and Criterion if CRITERION_OUTPUTS is tap:DIRECTORY/PROGRAM.tap.
"""

import dataclasses
import fnmatch
import json
import os
import pathlib
import re
import tempfile
from collections.abc import Iterable, Iterator

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
ALLOWED_SKIPS = pathlib.Path(__file__).resolve().parents[1] / "skips.txt"
TAP_LINE = re.compile(r"(?m)^(ok|not ok) - (\w+::\w+) +(?:# SKIP (.*)|\(([\d.]+)s\))?")
FILTERED_OUT = "test was skipped"  # Criterion's reason for a test that --filter did not select.


@dataclasses.dataclass
class Result:
    test: str  # pytest's ID, or PROGRAM::SUITE::NAME.
    outcome: str
    reason: str = ""  # Of a skip.
    seconds: float = 0


def write(directory: pathlib.Path, results: Iterable[Result]) -> None:
    """Adds a file to the directory. Several programs may do so at once."""
    directory.mkdir(parents=True, exist_ok=True)
    descriptor, _ = tempfile.mkstemp(prefix="pytest-", suffix=".jsonl", dir=directory)
    os.fchmod(descriptor, 0o644)
    with open(descriptor, "w", encoding="utf-8") as file:
        file.writelines(json.dumps(dataclasses.asdict(result)) + "\n" for result in results)


def read_tap(path: pathlib.Path) -> Iterator[Result]:
    for verdict, name, reason, seconds in TAP_LINE.findall(path.read_text(errors="replace")):
        if reason != FILTERED_OUT:
            outcome = SKIPPED if reason else PASSED if verdict == "ok" else FAILED
            yield Result(f"{path.name.split('.')[0]}::{name}", outcome, reason, float(seconds or 0))


def read(directory: pathlib.Path) -> list[Result]:
    """Returns the results in a directory and below it. A repeated test has several."""
    results: list[Result] = []
    for parent, _, names in sorted(os.walk(directory, followlinks=True)):
        for path in (pathlib.Path(parent, name) for name in sorted(names)):
            if path.suffix == ".tap":
                results += read_tap(path)
            elif path.suffix == ".jsonl":
                results += [Result(**json.loads(line)) for line in path.read_text().splitlines()]
    return results


def allowed_skips() -> list[tuple[str, str]]:
    """Returns the pattern of tests, and the start of the reason, of each line of the list."""
    rows = [[field.strip() for field in line.split("|")]
            for line in ALLOWED_SKIPS.read_text().splitlines() if line and line[0] != "#"]
    return [(tests, reason) for tests, reason in rows]


def unlisted_skips(results: Iterable[Result]) -> list[Result]:
    allowed = allowed_skips()
    return [result for result in results if result.outcome == SKIPPED
            and not any(fnmatch.fnmatchcase(result.test, tests) and result.reason.startswith(reason)
                        for tests, reason in allowed)]
