"""Types into the real bash, zsh and fish on a terminal, and checks the words that Tab has left."""

import contextlib
import os
import pathlib
import select
import subprocess
from collections.abc import Iterator

import pytest
from harness import BIN, TOP, Cluster, wait_for

pytestmark = pytest.mark.xdist_group("completion")

# Completion reaches the real command. Any other command line is only recorded.
COMMAND = f"""#!/bin/sh
[ "$1" != --complete ] || exec {BIN}/holdfast "$@"
printf '%s|' "$@" >words.new && mv words.new words
"""
SHELLS = {"bash": (["bash", "--norc"], ". share/bash-completion/completions/holdfast"),
          "zsh": (["zsh", "-f"], "fpath+=~/share/zsh/site-functions; autoload compinit; "
                                 "compinit -u -D"),
          "fish": (["fish", "--no-config"],
                   "set fish_complete_path ~/share/fish/vendor_completions.d")}
CASES = {"gro\tonl\t": "group|online|",
         "group show My\t": "group|show|My Group|",
         "group show My\\ G\t": "group|show|My Group|",
         "group show Bob\t": "group|show|Bob's $x *|",
         "group move 'My Group' --to \t": "group|move|My Group|--to|n1|",
         "group move x --to=\t": "group|move|x|--to=n1|",
         "group set 'My Group' Descr\tx": "group|set|My Group|Description=x|",
         "resource create My\tr": "resource|create|My Group/r|",
         "report --unt\t": "report|--until|",
         "apply a\t": "apply|a file.toml|",
         "report --config a\t": "report|--config|a file.toml|",
         "report --config=a\t": "report|--config=a file.toml|",
         "group show a\t": "group|show|a|",
         'group show "Bob\t': "group|show|Bob's $x *|",
         'group show "My G\t': "group|show|My Group|",
         "group show 'My G\t": "group|show|My Group|"}


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with Cluster(1, lease_ms=10000) as c:
        for name in ("My Group", "Bob's $x *"):
            c.cli("n1", "group", "create", name)
        yield c


@pytest.mark.parametrize("shell", SHELLS)
def test_the_installed_script_completes(cluster: Cluster, tmp_path: pathlib.Path,
                                        shell: str) -> None:
    subprocess.run(["make", "-s", "-C", TOP, "install-completion", f"PREFIX={tmp_path}"],
                   check=True)
    (tmp_path / "a file.toml").touch()
    (tmp_path / "holdfast").write_text(COMMAND)
    (tmp_path / "holdfast").chmod(0o755)
    words, screen = tmp_path / "words", bytearray()
    keyboard, terminal = os.openpty()

    def has_run() -> bool:
        while select.select([keyboard], [], [], 0)[0]:
            screen.extend(os.read(keyboard, 65536))
        return words.exists()

    def enter(line: str) -> str:
        words.unlink(missing_ok=True)
        os.write(keyboard, f"{line}\n".encode())
        wait_for(has_run, describe=lambda: bytes(screen[-1000:]))
        return words.read_text()

    argv, setup = SHELLS[shell]
    with contextlib.ExitStack() as stack:
        stack.callback(os.close, keyboard)
        stack.callback(os.close, terminal)
        process = stack.enter_context(subprocess.Popen(
            ["setsid", "--ctty", *argv], stdin=terminal, stdout=terminal, stderr=terminal,
            cwd=tmp_path, env={"HOME": str(tmp_path), "PATH": f"{tmp_path}:/usr/bin:/bin",
                               "TERM": "dumb", "HOLDFAST_SOCKET": str(cluster.socket("n1"))}))
        stack.callback(process.kill)
        enter(f"{setup}; holdfast ready")
        assert {typed: enter(f"holdfast {typed}") for typed in CASES} == CASES
