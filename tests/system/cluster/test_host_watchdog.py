"""No cluster that is made for tests may use the watchdog of the machine that runs it."""

import pathlib

from fault_clusters import cluster_of
from harness import Cluster


def self_fence_of(directory):
    """The setting with which the node's monitor was started."""
    pid = int((directory / "monitor.pid").read_text())
    words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    return words[words.index("--self-fence") + 1] if "--self-fence" in words else "auto"


def test_the_script_turns_the_default_off_for_founders_and_for_nodes_that_join():
    with Cluster(1) as c:
        c.script("join", "n2")
        assert [self_fence_of(c.dir / node) for node in ("n1", "n2")] == ["none", "none"]


def test_so_does_fault_injection():
    with cluster_of("loopback") as c:
        assert {self_fence_of(c.dir / node) for node in c.names} == {"none"}
