"""Each patch of tests/tools/mutate and tests/tools/mutate-sim fits the code as it is."""

import subprocess

import pytest
from paths import TOP

FOLDERS = ["tests/scenarios/mutations", "tests/sim/remedies"]
PATCHES = [patch for folder in FOLDERS for patch in (TOP / folder).glob("*.patch")]


@pytest.mark.parametrize("patch", PATCHES, ids=lambda patch: patch.stem)
def test_the_patch_applies(patch):
    with patch.open() as text:
        done = subprocess.run(["patch", "-p1", "-sfF0", "--dry-run"], cwd=TOP, stdin=text,
                              capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
