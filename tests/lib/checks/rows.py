"""Prints the steps of sections of tests/checks.toml for scripts/test, one on each line:

    NAME|MODE|make's targets|ROW|the steps to wait for, as NAME.MODE|command

    PYTHONPATH=tests/lib python3 -m checks.rows JOBS CLUSTERS SECTION...
"""

import string
import sys

from paths import TOP

from .commands import Shell
from .table import CannotCheck, Step, read_table


def fill_in(text: str, values: dict[str, str]) -> str:
    """Replaces the given variables, and leaves the others to bash."""
    return string.Template(text).safe_substitute(values)


def everyday_cases() -> dict[str, str]:
    lines = (TOP / "tests/everyday.txt").read_text().splitlines()
    cases = [line for line in lines if line.startswith("tests/")]
    others = [f"--deselect {case}" if "::" in case else f"--ignore {case}" for case in cases]
    return {"EVERYDAY": " ".join(cases), "NOT_EVERYDAY": " ".join(others)}


def slow_unit_tests(part: str) -> str:
    """Criterion refuses an empty list, and no test has the name `none`."""
    lines = (TOP / "tests/unit/slow.txt").read_text().splitlines()
    return "|".join(line.partition("/")[2] for line in lines
                    if line.startswith(f"{part}/")) or "none"


def list_lines(steps: list[Step], values: dict[str, str]) -> list[str]:
    shell = Shell()
    modes = {step.name: fill_in(step.mode, values) for step in steps}
    lines = []
    for step in steps:
        if step.only_if and shell.ask(fill_in(step.only_if, values)).returncode != 0:
            continue
        if unknown := set(step.after) - modes.keys():
            raise CannotCheck(f"the step {step.name} waits for {min(unknown)}, which does not run.")
        after = " ".join(f"{name}.{modes[name]}" for name in step.after)
        for part in shell.parts(step):
            own = values | {"PART": part, "BIN": f"build/{modes[step.name]}/tests"}
            if "$SLOW" in step.run:
                own["SLOW"] = slow_unit_tests(part)
            name = f"{step.name}-{part}" if part else step.name
            lines.append("|".join([name, modes[step.name], fill_in(step.build, own),
                                   step.row, after, fill_in(step.run, own)]))
    return lines


def main(jobs: str, clusters: str, *sections: str) -> None:
    steps = [step for section in sections for step in read_table(section).steps]
    print(*list_lines(steps, {"JOBS": jobs, "CLUSTERS": clusters, **everyday_cases()}), sep="\n")


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except CannotCheck as reason:
        sys.exit(f"scripts/test: {reason}")
