"""Below a new functional level each command does what it did in the last release: of a replicated
decision the nodes of both make the same. The commands are those of simulated histories."""

import os
import re
import subprocess

import pytest

from harness import TOP
from mixed import KEYS_LEVEL, NEW, OLD, OLD_LEVEL

pytestmark = pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it")

SIM = TOP / "build/release/tests/sim/sim"
OPERATE_ACCESS_LEVEL = 6
HISTORIES = int(os.environ.get("HOLDFAST_TEST_HISTORIES", "30"))


def with_rules_of(top, program):
    sources = [source for part in ("groupmgr/**/*.c", "base/**/*.c", "net/msgpack*.c")
               for source in sorted(top.glob(part))]
    parts = [top / "build/release" / s.relative_to(top).with_suffix(".o") for s in sources]
    subprocess.run(["gcc", "-std=gnu23", "-D_GNU_SOURCE", f"-I{top}", "-pthread", "-o", program,
                    TOP / "tests/system/upgrade/apply.c", *parts, "-luv", "-lmsgpackc", "-lexpat",
                    "-lm"], check=True)
    return program


@pytest.fixture(scope="module", name="programs")
def _programs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("rules")
    return [with_rules_of(OLD, folder / "old"), with_rules_of(NEW, folder / "new")]


def history(seed, level, folder):
    """Its programs know no later level before its faults are over. Whether all holds that does with
    the settings of its own level is not asked."""
    steps = subprocess.run([SIM, "--seed", str(seed), "--steps"], text=True, capture_output=True,
                           check=True).stdout
    steps = re.sub(r"profile level \d+", f"profile level {level}", steps)
    if level < KEYS_LEVEL:  # No cluster is founded secured: such a configuration is refused.
        steps = steps.replace("profile keyed 2", "profile keyed 1")
    if level < OPERATE_ACCESS_LEVEL:  # No daemon proposes a limited operator's grant or call.
        steps = re.sub(r"\n.*( access-set .* owners=| by=operator).*", "", steps)
    steps = re.sub(r"\n\d+ (install|call c\d+ cluster-level) .*", "", steps)
    (folder / "steps").write_text(steps)
    subprocess.run([SIM, "--file", folder / "steps", "--commands", folder / "log"], check=False,
                   capture_output=True)
    return folder / "log"


@pytest.mark.parametrize("level", range(1, OLD_LEVEL + 1))
@pytest.mark.safety
def test_every_command_does_the_same(programs, level, tmp_path):
    lines = 0
    for seed in range(1, HISTORIES + 1):
        log = history(seed, level, tmp_path)
        old, new = (subprocess.run([p, log, str(level)], text=True, capture_output=True,
                                   check=True).stdout.splitlines() for p in programs)
        for before, now in zip(old, new):
            assert now == before, f"seed {seed}"
        assert len(old) == len(new)
        lines += len(new)
    assert lines > 100 * HISTORIES
