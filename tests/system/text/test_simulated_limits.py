"""The simulation compiles only some files of the product again. A limit that it lowers with -D, or
an invariant, has no effect in any other file."""

import re
import subprocess

from paths import TOP

SIM = "build/release/tests/sim/sim"


def build_commands(*variables):
    return subprocess.check_output(["make", "-nB", "MODE=release", *variables, SIM], cwd=TOP,
                                   text=True)


def test_no_header_hides_an_invariant():
    """sim.mk finds the invariants by searching the sources."""
    headers = [path for part in "api base consensus groupmgr net node resources".split()
               for pattern in ("*.h", "*.def") for path in (TOP / part).rglob(pattern)]
    assert [path for path in headers if re.search(r"INVARIANT\(|CHECK_INV", path.read_text())] == [
        TOP / "base/invariant.h"]


def test_objects_are_copied_unless_they_are_optimized_at_link_time():
    plain = build_commands("CFLAGS=-O2")
    assert re.search(r"objcopy .* free=sim_free .* build/release/sim/base/text\.o", plain)
    assert re.search(r"-DCHECK_INVARIANTS .* groupmgr/state/transition\.c", plain)
    assert "objcopy" not in build_commands("CFLAGS=-O2 -flto=auto -ffat-lto-objects")


def test_each_lowered_limit_reaches_its_source_file():
    commands = build_commands()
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
