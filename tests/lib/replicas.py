"""Writes that grow the replicated state and the Raft log, and checks of the replicas."""

import itertools

from harness import Client, Cluster, ask_all, wait_for

PER_MEGABYTE = 16
TEXT = 32000


def change_texts(client, numbers, letter):
    """Each 64 KB of the state, and of the log."""
    for i in numbers:
        properties = {"CommandLine": letter * TEXT, "Environment": [f"A={letter * TEXT}"]}
        assert client.change("resource.set", name=f"r{i}", properties=properties) in (0, 5024)


def snapshots(cluster, node):
    text = (cluster.dir / node / "log").read_text(errors="replace")
    return text.count("snapshot at position")


def change_until(client, condition):
    for i, letter in zip(itertools.count(), itertools.cycle("bcdefgh")):
        if condition():
            return
        assert i < 200, "no snapshot is taken"
        change_texts(client, range(i * 8 % 400, i * 8 % 400 + 8), letter)


def put(key, value, data, kind=3):
    return {"do": "set", "key": key, "value": value, "type": kind, "data": data}


def write(client: Client, name: str, size: int = 8) -> None:
    assert client.change("registry.write", steps=[
        {"do": "set", "key": "k", "value": name, "type": 3, "data": bytes(size)}]) == 0


def has_snapshot(cluster: Cluster, node: str) -> bool:
    return any((cluster.dir / node / "raft").glob("snapshot-*[0-9]"))


def wait_for_equal_objects(cluster: Cluster) -> None:
    """On a busy machine, daemons with much memory rarely digest at the same position."""
    wait_for(lambda: len({d["objects"] for d in ask_all(cluster, "cluster.digest").values()}) == 1)
