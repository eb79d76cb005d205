"""The simulation lowers limits with -D, which has no effect once a limit is renamed or moved."""

import re
import subprocess

from paths import TOP


def test_each_lowered_limit_reaches_its_source_file():
    commands = subprocess.check_output(
        ["make", "-nB", "MODE=release", "build/release/tests/sim/sim"], cwd=TOP, text=True)
    limits = set(re.findall(r"-D(\w+)=", (TOP / "tests/sim/sim.mk").read_text()))
    checked = set()
    for command in commands.replace("\\\n", " ").splitlines():
        for limit in limits.intersection(re.findall(r"-D(\w+)=", command)):
            source = re.search(r"\S+\.c\b", command)[0]
            text = (TOP / source).read_text()
            headers = [TOP / name for name in re.findall(r'#include "(.*)"', text)]
            text += "".join(header.read_text() for header in headers)
            assert re.search(rf"\b{limit}\b", text), f"{source} does not use {limit}"
            checked.add(limit)
    assert checked == limits != set()
