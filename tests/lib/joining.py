"""Adds and replaces nodes with `holdfast node join`."""

import contextlib
import json
import os
import subprocess

from harness import SLOW, wait_for_reports
from paths import BIN
from ports import free_port

DEADLINE = 120 * SLOW


def join(cluster, *words, check=True):
    done = subprocess.run([BIN / "holdfast", "--timeout", str(DEADLINE), "node", "join", *words],
                          text=True, capture_output=True, timeout=DEADLINE + 30,
                          env={k: v for k, v in os.environ.items() if k != "HOLDFAST_SOCKET"})
    assert not check or done.returncode == 0, (words, done.returncode, done.stderr, done.stdout)
    return done


def member(cluster, name, ask="n1"):
    nodes = json.loads(cluster.cli(ask, "--json", "node", "list").stdout)
    return next((n for n in nodes if n["name"] == name), None)


def seed(cluster, name="n1"):
    return f"127.0.0.1:{cluster.port(name)}"


def supervisors(cluster, name):
    """Those who keep a daemon with the file of this node."""
    conf = str(cluster.dir / name / "holdfast.conf")
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                words = f.read().decode(errors="replace").split("\0")
            if words[0].endswith("holdfastd") and conf in words:
                found.append(int(pid))
    return found


def adopt(cluster, name):
    """So that scripts/cluster knows, and ends, what the command started."""
    parents = [p for p in supervisors(cluster, name)
               if p != int((cluster.dir / name / "pid").read_text())]
    (cluster.dir / name / "supervisor.pid").write_text(f"{parents[0]}\n")


def words_for(cluster, name):
    folder = cluster.dir / name
    return ["--name", name, "--data", str(folder), "--config", str(folder / "holdfast.conf"),
            "--address", f"127.0.0.1:{free_port()}"]


def add(cluster, name, *more):
    (cluster.dir / name).mkdir(exist_ok=True)
    where = cluster.invite("node", name) if cluster.secured else seed(cluster)
    done = join(cluster, where, *words_for(cluster, name), "--wait", *more)
    adopt(cluster, name)
    cluster.names.append(name)
    wait_for_reports(cluster, name)
    return done


def replace(cluster, name, *more):
    done = join(cluster, "--replace", "--config", str(cluster.dir / name / "holdfast.conf"),
                "--wait", *more)
    adopt(cluster, name)
    return done
