"""Fence devices that kill the nodes of a test cluster."""

from harness import SCRIPT
from paths import TOP

AGENT = TOP / "tests/unit/node/fake_agent"
SECRET = "tr0ub4dor-and-3"


def make_devices(cluster, client, **modes):
    """A device of that name for each, whose outlets are the nodes."""
    script = cluster.dir / "power-cut"
    script.write_text(f'#!/bin/sh\nexec "{SCRIPT}" kill "$1" --dir "{cluster.dir}"\n')
    script.chmod(0o755)
    for name, more in modes.items():
        outlets = cluster.dir / name
        outlets.mkdir()
        assert client.change("fence.create", name=name,
                             properties={"agent": str(AGENT), "dir": str(outlets),
                                         "on_off": str(script), "passwd": SECRET,
                                         "FenceRetries": "0", **more}) == 0


def causes(client, node):
    return [e["cause"] for e in client.ask("events.list")
            if e["object"] == "node" and e["name"] == node]
