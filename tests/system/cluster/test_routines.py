"""The commands that are made of several calls: drain, drill, stop, start, restart, delete."""

import json
import shlex
from collections.abc import Iterator
from typing import Any

import pytest
from harness import Cluster


class Operator:
    """Runs commands on one cluster, which all tests share."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def run(self, line: str, status: int = 0, at: str = "n3") -> Any:
        done = self.cluster.cli(at, *shlex.split(line), check=False)
        assert done.returncode == status, (line, done.stdout, done.stderr)
        return done

    def json(self, line: str, status: int = 0, at: str = "n3") -> Any:
        return json.loads(self.run(f"--json {line}", status, at).stdout)

    def group(self, name: str, node: str | None = "n1", settings: str = "") -> None:
        self.run(f"group create {name}")
        self.run(f"resource create {name}/{name}-r --type dummy {settings}")
        if node:
            self.run(f"group online {name} --node {node} --wait")

    def copies(self, name: str, count: str = "all") -> None:
        self.run(f"group create {name} --copies {count}")
        self.run(f"resource create {name}/{name}-r --type dummy")
        self.run(f"group online {name} --wait")


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with Cluster(lease_ms=20000) as c:
        yield c


@pytest.fixture
def op(cluster: Cluster) -> Iterator[Operator]:
    yield Operator(cluster)


def test_a_drain_says_what_moved_stayed_and_stopped(op: Operator) -> None:
    op.group("web")
    op.group("pinned")
    op.run("resource owners pinned-r set n1")
    op.copies("proxy")
    report = op.json("node pause n1 --drain --target n2 --wait", 1)
    assert report["moved"] == [{"name": "web", "owner": "n2", "state": "Online"}]
    assert [(g["name"], g["reason"]) for g in report["stayed"]] == [("pinned", "no-other-node")]
    assert [(g["name"], g["reason"]) for g in report["stopped"]] == [("proxy@n1", "copy-drained")]

    op.run("node resume n1 --failback now")
    op.run("wait idle")
    said = op.run("node pause n1 --drain --target n3 --wait", 1).stdout
    assert "group web moved to n3 and is Online" in said
    assert "group proxy@n1 stopped on n1: " in said
    assert "group pinned stayed on n1: pinned-r may run only on n1" in said
