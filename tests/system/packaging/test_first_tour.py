"""The README's first tour works on a real cluster."""
import os
import re
import subprocess
import sys
import tempfile

import pytest
from paths import TOP


def paste(text):
    """Run the indented lines of `text` in one shell, with another directory and another port.
    Each must succeed. Returns what they printed."""
    if not (TOP / "build/release/holdfast").exists():
        pytest.skip("needs the release build")
    port = subprocess.run([sys.executable, TOP / "tests/lib/ports.py", "1"], text=True,
                          capture_output=True, check=True).stdout.strip()
    # Not tmp_path: the path of a Unix socket must be short.
    with tempfile.TemporaryDirectory(prefix="holdfast-tour.") as directory:
        script = "\n".join(re.findall(r"(?m)^    (.+)$", text))
        script = re.sub(r"\b8000\b", port, script).replace("/tmp/c1", f"{directory}/c")
        # A busy machine may hold a node up for longer than the default lease.
        script = script.replace("scripts/cluster up ", "scripts/cluster up --lease-ms 5000 ")
        env = dict(os.environ, HOLDFAST_LOGINS=f"{directory}/logins", MODE="release",
                   no_proxy="*")
        try:
            done = subprocess.run(["bash", "-evc", script], cwd=TOP, env=env, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, timeout=600, check=False)
        finally:
            subprocess.run([TOP / "scripts/cluster", "down", "--dir", f"{directory}/c"], env=env,
                           capture_output=True, check=False)
    print(done.stdout)
    assert done.returncode == 0
    assert f"http.server --bind 127.0.0.1 {port}" in script
    return done.stdout


def first_tour():
    return (TOP / "README.md").read_text().split("## A first tour\n")[1].split("\n## ")[0]


def test_the_first_tour_works_as_pasted():
    failed_over = paste(first_tour()).partition("cluster kill n1")[2]
    assert "200 OK" in failed_over
    assert "n1 lost its lease" in failed_over
