"""Configures, starts and inspects single nodes of a test cluster."""

import json
import re
import shutil
import subprocess

from harness import SLOW, Broken, Refused, Rpc
from paths import BIN
from ports import free_port

TIMING = "profile = fast\n"


def prepare(cluster, name, role=""):
    """The directory and file of a machine that is to join through the first node."""
    folder = cluster.dir / name
    folder.mkdir()
    (folder / "holdfast.conf").write_text(
        f"[node]\nname = {name}\ndata = {folder}\nsocket = {folder}/api.sock\nlog = {folder}/log\n"
        f"address = 127.0.0.1:{free_port()}{role}\n"
        "[fencing]\nself = none\n"
        f"[cluster]\nname = local\njoin = 127.0.0.1:{cluster.port('n1')}\n"
        f"{cluster.admit_by_secret()}{TIMING}{cluster.timing()}")


def start(cluster, *names):
    for name in names:
        supervisor = subprocess.Popen(
            [BIN / "holdfastd", "--config", cluster.dir / name / "holdfast.conf"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=(cluster.dir / name / "log").open("a"), start_new_session=True)
        (cluster.dir / name / "supervisor.pid").write_text(f"{supervisor.pid}\n")
        cluster.joined[name] = supervisor


def nodes_of(cluster):
    return {n["name"]: n for n in json.loads(cluster.cli("n1", "--json", "node", "list").stdout)}


def voters_of(cluster):
    return sorted(n for n, view in nodes_of(cluster).items() if view["role"] == "voter")


def empty(cluster, name):
    """As before its first start."""
    for path in (cluster.dir / name).iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        elif path.name != "holdfast.conf":
            path.unlink()


def set_lease(cluster, node, lease_ms):
    conf = cluster.dir / node / "holdfast.conf"
    conf.write_text(re.sub(r"lease_ms = \d+", f"lease_ms = {lease_ms}", conf.read_text()))


def node_of(cluster, node, asked=None):
    try:
        rpc = Rpc(cluster.socket(asked or node), timeout=5 * SLOW)
    except Broken:
        return {}
    try:
        return rpc.call("node.get", name=node, stale=True)
    except (Broken, Refused):
        return {}
    finally:
        rpc.close()
