"""The verdict of a run (own.py) for people, for programs, and for CI systems."""

import json
import pathlib
import tempfile
import xml.etree.ElementTree as xml
from typing import Any

from faults import FaultError

from .own import Result

TOOL = "holdfast-faults random"


def again(result: Result) -> str:
    """What makes the same plan once more."""
    return f"--seed {result.wish.seed} --minutes {result.wish.minutes:g}" + \
        (f" --faults {','.join(result.kinds)}" if result.kinds else "")


def text(result: Result) -> str:
    made = sum(fault["made"] for fault in result.faults)
    out = [f"{made} fault{'s' * (made != 1)} in {result.seconds:.0f} s, "
           f"{result.calls} call{'s' * (result.calls != 1)}"]
    out += [f"longest time that {group} did not run: {gap:.1f} s" +
            (f", from second {result.gaps_at[group]:.0f} on" if group in result.gaps_at else "")
            for group, gap in sorted(result.gaps.items())]
    for check in result.checks:
        out.append(f"{'WRONG' if check.wrong else 'ok   '} {check.name}")
        out += [f"      {line[:2000]}" for line in (*check.wrong, *check.notes)]
    out.append("all is well" if result.is_good() else f"the same plan again: {again(result)}")
    return "\n".join(out)


def as_json(result: Result) -> str:
    whole: dict[str, Any] = {
        "good": result.is_good(), "seed": result.wish.seed, "minutes": result.wish.minutes,
        "kinds": result.kinds, "seconds": round(result.seconds, 1), "calls": result.calls,
        "gaps": {group: round(gap, 3) for group, gap in result.gaps.items()},
        "gaps_at": {group: round(at, 1) for group, at in result.gaps_at.items()},
        "checks": [{"name": c.name, "good": not c.wrong, "wrong": c.wrong, "notes": c.notes}
                   for c in result.checks],
        "faults": result.faults, "events": result.events}
    return json.dumps(whole, indent=1) + "\n"


def as_junit(result: Result) -> str:
    """A test case for each check."""
    failures = sum(bool(check.wrong) for check in result.checks)
    suite = xml.Element("testsuite", name=TOOL, tests=str(len(result.checks)), errors="0",
                        failures=str(failures), time=f"{result.seconds:.1f}")
    for check in result.checks:
        case = xml.SubElement(suite, "testcase", classname=TOOL, name=check.name, time="0")
        if check.wrong:
            failure = xml.SubElement(case, "failure", message=printable(check.wrong[0]))
            failure.text = printable("\n".join(check.wrong))
        if check.notes:
            xml.SubElement(case, "system-out").text = printable("\n".join(check.notes))
    xml.SubElement(suite, "system-out").text = again(result)
    return xml.tostring(suite, encoding="unicode", xml_declaration=True) + "\n"


def printable(words: str) -> str:
    """XML has no way to write most control characters."""
    return "".join(c if c in "\t\n" or c >= " " else "?" for c in words)


def is_plain(file: pathlib.Path) -> bool:
    """Else it is written as it is: a device, a pipe, or a link to whatever."""
    return not file.is_symlink() and (file.is_file() or not file.exists())


def make_room(file: pathlib.Path) -> None:
    """FaultError now if it could not be written later. No older verdict is left to be taken for
    that of this run."""
    if file.is_dir():
        raise FaultError(f"the verdict cannot be written to {file}, which is a directory; name a "
                         "file")
    if is_plain(file):
        try:
            with tempfile.TemporaryFile(dir=file.parent):
                file.unlink(missing_ok=True)
        except OSError as e:
            raise FaultError(f"the verdict cannot be written to the directory {file.parent}: "
                             f"{e.strerror}; make it, or name another one") from e


def write(file: pathlib.Path, words: str) -> None:
    """As a whole or not at all."""
    if not is_plain(file):
        file.write_text(words, encoding="utf-8")
        return
    new = file.with_name(f".{file.name}.new")
    try:
        new.write_text(words, encoding="utf-8")
        new.replace(file)
    finally:
        new.unlink(missing_ok=True)
