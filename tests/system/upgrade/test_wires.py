"""Snapshots between the versions. Nodes of 0.1.0 (level 2) know only raft_uv's coding."""

import contextlib

import pytest
from harness import Client, ask_all, wait_for
from mixed import NEW, OLD, Mixed
from replicas import TEXT, change_texts, snapshots

pytestmark = pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it")


def segments(cluster, node):
    """The first and the last entry of each closed segment."""
    return [tuple(map(int, path.name.split("-")))
            for path in (cluster.dir / node / "raft").glob("[0-9]*-*[0-9]")]


@pytest.mark.parametrize("sender, receiver", [(NEW, OLD), (OLD, NEW)], ids=["to-old", "to-new"])
def test_a_snapshot_goes_between_the_versions(sender, receiver):
    with Mixed() as c, contextlib.closing(Client(c)) as client:
        for name in ("n1", "n2"):
            c.restart(name, sender)
        c.of(OLD, "stop", "n3")
        assert client.change("group.create", name="large") == 0
        for i in range(8):
            assert client.change("resource.create", name=f"r{i}", group="large", type="process",
                                 properties={"CommandLine": "a" * TEXT}) == 0
        # After a snapshot 16 MiB of the log are kept: after the second n3 is too far behind.
        # A snapshot is logged before it is written, so only the third shows that the second is.
        for letter in "bc" * 200:
            if min(snapshots(c, "n1"), snapshots(c, "n2")) > 2:
                break
            change_texts(client, range(8), letter)
        else:
            pytest.fail("no snapshots are taken")
        lacks = max(last for _, last in segments(c, "n3")) + 1
        assert min(segments(c, "n1") + segments(c, "n2"))[0] > lacks, "only a snapshot helps n3"
        c.start("n3", receiver)
        wait_for(lambda: len({d["objects"] for d in ask_all(c, "cluster.digest").values()}) == 1)
        assert [*(c.dir / "n3").rglob("snapshot-*")]
        assert not c.diverged()
