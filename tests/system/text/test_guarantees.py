"""Each promise of docs/guarantees.md names a test, which must have passed where the link says."""
import pathlib
import subprocess

import pytest
import results
from paths import TOP
from results import FAILED, PASSED, SKIPPED, Result

FILE = "tests/machines/types/test_protections.py"
TEST = f"../{FILE}#test_fencing"
RAN = [Result(f"{FILE}::test_fencing[{case}]", outcome) for case, outcome in [
    ("good", PASSED), ("flaky", FAILED), ("flaky", PASSED), ("bad", FAILED), ("absent", SKIPPED)]]


def check(*words: str | pathlib.Path) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([TOP / "scripts/guarantees", *words], text=True, capture_output=True,
                          check=False)


def test_each_row_names_a_test() -> None:
    done = check()
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("runner, other", [("CI", "release"), ("release", "CI")])
def test_each_kind_of_wrong_row_is_found(tmp_path: pathlib.Path, runner: str, other: str) -> None:
    rows = {f"[{runner}]({TEST}:good), [{runner}]({TEST}:flaky), [{other}]({TEST}:other)": "",
            "[a page](concepts.md)": "names no test",
            f"[a test]({TEST}:good)": "Write CI or release",
            f"[{other}]({TEST}:good)": "Write CI." if runner == "CI" else "",
            f"[{runner}]({TEST}:bad)": "has not passed: failed",
            f"[{runner}]({TEST}:absent)": "has not passed: skipped",
            f"[{runner}]({TEST})": "[bad] has not passed",
            f"[{runner}]({TEST}:other)": "was not run",
            f"[{other}](../{FILE}#test_fenc)": "does not exist",
            f"[{other}](../{FILE})": "does not exist",
            f"[{other}](../tests/test_gone.py#test_fencing)": "does not exist"}
    page = tmp_path / "page.md"
    page.write_text("| Failure | Test |\n| --- | --- |\n" + "".join(f"| x | {r} |\n" for r in rows))
    results.write(tmp_path / "results", RAN)
    done = check("--page", page, runner, tmp_path / "results")
    faults = {int(line.split(":")[1]): line for line in done.stderr.splitlines()}
    expected = {number: words for number, words in enumerate(rows.values(), 3) if words}
    assert done.returncode == 1 and faults.keys() == expected.keys(), done.stderr
    assert all(words in faults[number] for number, words in expected.items()), done.stderr
