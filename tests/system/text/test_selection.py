"""CI, the release check or the search runs every test, and `make help` or the manual names every
target. The answer comes from the real commands, and does not depend on this machine."""
import fnmatch
import functools
import itertools
import os
import re
import shlex
import subprocess

import pytest
from checks.table import read_table
from paths import TOP

# Programs that test nothing themselves, and those whose figures are goals rather than promises.
NO_TEST_PROGRAMS = {"tests/tools/flaky", "tests/tools/storage-lab", "tests/bench/bench",
                    "tests/bench/bench-first-result", "tests/bench/bench-mirror"}
MARKS = ("long", "docker", "explore", "quiet")
UNLESS_NAMED = set(re.findall(r"norecursedirs = (.*)", (TOP / "pytest.ini").read_text())[0].split())
ALIASES = {"test-types": "types", "test-security": "security", "test-web": "web",
           "test-times": "times", "test-ansible": "ansible", "notifications": "notifications",
           "elections": "elections"}


def output(*command: str) -> str:
    inherited = {name: os.environ[name] for name in os.environ.keys() & {"PATH", "HOME", "TMPDIR"}}
    done = subprocess.run(command, cwd=TOP, env=inherited, text=True, stdin=subprocess.DEVNULL,
                          capture_output=True, check=False)
    assert done.returncode == 0, f"{shlex.join(command)} failed:\n{done.stdout}{done.stderr}"
    return done.stdout


@functools.cache
def commands(runner: str) -> list[str]:
    if runner == "CI":
        return [line.split("|", 3)[3] for line in output("scripts/test", "--list").splitlines()]
    return [f"{step.run.replace('$MARKS', step.marks)} {step.cases or step.parts}"
            for step in read_table(runner).steps]


def recipe(*words: str) -> str:
    """What make would run, without the build."""
    return output("make", *words, "--dry-run", "SUBMAKE=:", "BUILD=build/dry-run")


def expand_braces(word: re.Match[str]) -> str:
    return " ".join(word[1] + each + word[3] for each in word[2].split(","))


def selects(command: str, file: str, marks: set[str]) -> bool:
    """Whether a command runs the cases of a file that have these marks."""
    def covers(pattern: str) -> bool:
        return fnmatch.fnmatch(file, pattern) or (
            file.startswith(pattern + "/")
            and not UNLESS_NAMED & set(file.removeprefix(pattern).split("/")))

    if "pytest" not in command.lower() or "long" in marks and "HOLDFAST_TEST_LONG" not in command:
        return False
    expression = re.search(r"""-m ['"](.*?)['"]""", command)
    if expression and not eval(expression[1], {mark: mark in marks for mark in MARKS}):
        return False
    paths = re.sub(r"(\S+)\{(\S+)\}(\S*)", expand_braces, command)
    return (any(map(covers, re.findall(r"(?<= )(?<!ignore )tests/[^\s'|]+", paths)))
            and not any(map(covers, re.findall(r"--ignore(?: |-glob=)(\S+)", paths))))


def runners(file: str, *marks: str) -> list[str]:
    return [runner for runner in ("CI", "gate", "search")
            if any(selects(command, file, set(marks)) for command in commands(runner))]


def database(*variables: str) -> str:
    return output("make", "--dry-run", "--print-data-base", "BUILD=build/dry-run", *variables,
                  "help")


def targets(*variables: str) -> set[str]:
    phony = re.findall(r"(?m)^\.PHONY: (.*)", database(*variables))[0]
    return {name for name in phony.split() if "/" not in name}


def targets_of_tests() -> set[str]:
    return targets() - targets("TEST_RULES=")


def test_each_mark_leads_to_its_runner() -> None:
    file = "tests/machines/types/test_container.py"
    assert runners(file) == ["CI"]
    assert runners(file, "long") == runners(file, "long", "docker") == ["gate"]
    assert runners(file, "quiet") == ["CI", "gate"]
    assert runners(file, "long", "explore") == ["search"]
    assert runners("tests/machines/new/kernel/test_new.py") == []


def test_every_pytest_case_has_a_runner() -> None:
    """Tries every combination of the marks that a file mentions."""
    missed = []
    for path in TOP.glob("tests/**/test_*.py"):
        file = str(path.relative_to(TOP))
        text = path.read_text()
        used = [mark for mark in MARKS if re.search(rf"(\bmark\.|@){mark}\b", text)]
        for count in range(len(used) + 1):
            for marks in map(set, itertools.combinations(used, count)):
                implied = {"long"} if marks & {"docker", "explore"} else set()
                if not runners(file, *marks | implied):
                    missed.append((file, marks))
    assert missed == []


def test_every_test_program_has_a_runner() -> None:
    text = " ".join(itertools.chain(*map(commands, ("CI", "gate", "search"))))
    assert "make bench-%s" in text and " layers" in text and "make test-reservations" in text
    text += " " + recipe("layers", "--old-file=layers-build") + "".join(
        f" tests/bench/bench-{name}" for name in re.findall(r"\w+", text))
    programs = {str(path.relative_to(TOP)) for directory in ("tools", "bench")
                for path in (TOP / "tests" / directory).iterdir()
                if path.is_file() and os.access(path, os.X_OK)}
    assert programs - NO_TEST_PROGRAMS - set(re.findall(r"[\w/-]+", text)) == set()


def test_the_gate_draws_no_seed() -> None:
    assert [command for command in commands("gate") if re.search(r"\$SEED|\$TURN", command)] == []


@pytest.mark.parametrize("alias", ALIASES)
def test_an_older_name_runs_its_suite(alias: str) -> None:
    assert "-m pytest" in output("scripts/test-long", "--list", ALIASES[alias])
    assert recipe(alias).endswith(f" {ALIASES[alias]}\n")
    assert recipe(alias) == recipe("test-long", f"ONLY={ALIASES[alias]}")


def test_only_is_still_an_expression_for_test_ansible() -> None:
    assert "--match='a or b' ansible" in recipe("test-ansible", "ONLY=a or b")


def test_help_has_a_dozen_targets_and_the_manual_has_the_other_tests() -> None:
    shown = re.findall(r"(?m)^make (\S*)", output("make", "help"))
    assert len(shown) <= 12 and set(shown) - targets() == {""}
    pages = "".join((TOP / f"docs/internals/{name}.md").read_text()
                    for name in ("testing", "benchmarks"))
    named = {*shown, *re.findall(r"(?:make |`(?!make ))([a-z-]+)", pages)}
    assert {target for target in targets_of_tests() - named - ALIASES.keys()
            if not re.fullmatch(r".*-(build|programs)|objects|unit-.*", target)} == set()


def test_each_slow_unit_test_exists() -> None:
    tests = [f"{path.parent.name}/{suite}/{name}" for path in TOP.glob("tests/unit/*/*.c")
             for suite, name in re.findall(r"(?m)^Test\((\w+),\s*(\w+)", path.read_text())]
    listed = re.findall(r"(?m)^\w.*", (TOP / "tests/unit/slow.txt").read_text())
    assert listed and [pattern for pattern in listed if not fnmatch.filter(tests, pattern)] == []
