"""Whoever asks a script for help gets its usage, and nothing is done."""
import shutil
import subprocess

import pytest
from paths import BIN, TOP

DIRECTORIES = ["scripts", "tests/bench", "tests/tools", "packaging", "packaging/docker",
               "packaging/examples"]
SCRIPTS = {path.name: path for directory in DIRECTORIES for path in (TOP / directory).iterdir()
           if path.is_file() and path.read_bytes().startswith(b"#!")}
# All that a script may need to tell its usage. Without make, git or apt-get one that takes
# --help for work to do cannot begin it.
TOOLS = ["bash", "sed", "dirname"]
# Its options are those of holdfastd.
OTHERS = {"docker-entrypoint"}


@pytest.mark.parametrize("script", sorted(SCRIPTS.keys() - OTHERS))
def test_help_is_told_and_nothing_is_done(script, tmp_path):
    for tool in TOOLS:
        (tmp_path / tool).symlink_to(shutil.which(tool))
    done = subprocess.run([SCRIPTS[script], "--help"], env={"PATH": str(tmp_path)}, text=True,
                          capture_output=True, timeout=60, check=False)
    assert (done.returncode, done.stderr) == (0, ""), (done.stdout, done.stderr)
    assert len(done.stdout.split()) > 5


def test_the_help_of_the_daemon_names_the_manual():
    assert f"see {TOP}/docs/" in subprocess.check_output([BIN / "holdfastd", "--help"], text=True)
