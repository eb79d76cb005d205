"""Types docs/how-to/try-on-one-machine.md into one shell, with another directory and port."""
import os
import re
import subprocess
import tempfile

import pytest
from paths import RELEASE_BIN, TOP
from ports import free_port
from typed_pages import Page

# Counters, the nodes' ports, and the version with its build.
VARYING = [r"(?<=index )\d+", r"127\.0\.0\.1:\d+( +\d+\.\d+\.\d+ \S+)?"]


class Terminal:
    """A shell in the checkout, which keeps the variables that a block has exported."""

    def __init__(self, directory: str):
        self.exports = ""
        self.environment = dict(os.environ, HOLDFAST_LOGINS=f"{directory}/logins", MODE="release",
                                TZ="UTC", no_proxy="*")

    def __call__(self, script: str) -> tuple[int, str]:
        done = subprocess.run(["bash", "-ec", self.exports + script], cwd=TOP, text=True,
                              env=self.environment, stdin=subprocess.DEVNULL, timeout=600,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.exports += "".join(re.findall(r"(?m)^export .*\n", script))
        return done.returncode, done.stdout


@pytest.mark.skipif(not (RELEASE_BIN / "holdfast").exists(), reason="needs the release build")
def test_the_trial_on_one_machine_works_as_pasted() -> None:
    # Not tmp_path: the path of a Unix socket must be short.
    with tempfile.TemporaryDirectory(prefix="holdfast-trial.") as directory:
        shell = Terminal(directory)
        replaced = {"/tmp/c1": f"{directory}/c", "8000": str(free_port()),
                    # A busy machine may hold a node up for longer than the default lease.
                    "scripts/cluster up ": "scripts/cluster up --lease-ms 5000 "}
        with Page("how-to/try-on-one-machine.md", replaced=replaced, varying=VARYING) as page:
            try:
                page.type(shell, "cluster up")
                page.type(shell, "cluster status", repeat=True)
                page.type(shell, "group create")
                page.type(shell, "what-if")
                assert "200 OK" in page.type(shell, "cluster kill")
                page.type(shell, "holdfast why")
                assert "the lease of n1 expired" in page.type(shell, "holdfast events")
                page.type(shell, "cluster start")
                page.type(shell, "node drain")
                joined = page.type(shell, "cluster join")
                assert "node n4 has joined" in joined and "start holdfastd" not in joined
                page.type(shell, "node list", repeat=True)
                page.type(shell, "offline_demo.c")
                assert shell("holdfast wait group web offline")[0] == 0
            finally:
                page.type(shell, "cluster down")
