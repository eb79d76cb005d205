"""Files that are deleted under a running node are written again, and no change is lost."""

import contextlib
import pathlib
import shutil

from harness import ROOMY_LEASE_MS, Client, Cluster, wait_for

SMALL = ("identity", "member", "pid", "lock", "marks", "secured", "keys/list",
         "keys/key.pem", "keys/cert.pem", "resources", "raft/acknowledged", "raft/metadata1",
         "raft/metadata2")


def remove(path: pathlib.Path) -> None:
    """As `rm -rf`. The node may write a file again before its directory is removed."""
    if path.is_dir():
        shutil.rmtree(path, ignore_errors=True)
    else:
        path.unlink(missing_ok=True)


def write(client: Client, name: str, size: int = 8) -> None:
    assert client.change("registry.write", steps=[
        {"do": "set", "key": "k", "value": name, "type": 3, "data": bytes(size)}]) == 0


def create(client: Client, name: str) -> None:
    assert client.change("group.create", name=name) == 0


def groups(client: Client) -> set:
    return {g["name"] for g in client.ask("group.list")}


def log_of(cluster: Cluster, node: str) -> str:
    return (cluster.dir / node / "log").read_text(errors="replace")


def has_snapshot(cluster: Cluster, node: str) -> bool:
    return any((cluster.dir / node / "raft").glob("snapshot-*[0-9]"))


def wait_until_whole(cluster: Cluster, node: str) -> None:
    """The open segments are the last files of raft/ that are written again."""
    wait_for(lambda: all((cluster.dir / node / name).exists() for name in SMALL)
             and any("/raft/open-" in line and "wrote it again" in line
                     for line in log_of(cluster, node).splitlines()),
             describe=lambda: log_of(cluster, node))


def test_all_files_of_all_nodes_vanish_and_the_nodes_are_killed_later() -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        create(client, "before")
        wait_for(lambda: all((c.dir / n / name).exists() for n in c.names for name in SMALL))
        pids = [c.pid(n) for n in c.names]
        for node in c.names:
            for name in ("raft", "keys", *SMALL):
                remove(c.dir / node / name)
        create(client, "meanwhile")
        for node in c.names:
            wait_until_whole(c, node)
        create(client, "after")
        c.assert_equal_copies()
        assert [c.pid(n) for n in c.names] == pids
        c.script("kill")
        c.script("start")
        assert groups(client) == {"before", "meanwhile", "after"}
        c.assert_equal_copies()
        with contextlib.closing(c.tcp("n1")) as rpc:  # The login knows the node's former key.
            assert len(rpc.call("node.list")) == 3


def test_a_node_that_is_stopped_at_once_writes_its_files_before_it_ends() -> None:
    with Cluster(1) as c, contextlib.closing(Client(c)) as client:
        create(client, "before")
        for name in ("raft", "keys", "identity", "member", "marks"):
            remove(c.dir / "n1" / name)
        c.script("stop")
        c.script("start")
        assert groups(client) == {"before"}


def test_a_node_without_a_quorum_writes_its_files_again() -> None:
    with Cluster(2, lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        create(client, "before")
        c.script("kill", "n2")
        (c.dir / "n1" / "raft").rename(c.dir / "n1" / "moved")
        wait_until_whole(c, "n1")
        c.script("kill")
        c.script("start")
        assert groups(client) == {"before"}


def test_a_node_that_is_behind_gets_a_snapshot_although_that_was_deleted() -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        c.script("stop", "n3")
        # After a snapshot 16 MiB of the log are kept, so only the second leaves n3 behind.
        while min(log_of(c, n).count("snapshot at position") for n in ("n1", "n2")) < 3:
            write(client, "large", 250000)
        create(client, "before")
        pids = [c.pid(n) for n in ("n1", "n2")]
        for node in ("n1", "n2"):
            for path in (c.dir / node / "raft").glob("snapshot-*"):
                remove(path)
        c.script("start", "n3")
        c.assert_equal_copies()
        assert has_snapshot(c, "n3")
        assert [c.pid(n) for n in ("n1", "n2")] == pids
        for node in ("n1", "n2"):
            wait_for(lambda node=node: has_snapshot(c, node))
        c.script("stop")
        c.script("start")
        assert groups(client) == {"before"}
