"""Fixtures that several files of this directory use."""

import contextlib
import functools

import pytest
from c_programs import compile_program
from harness import ROOMY_LEASE_MS, Cluster


@pytest.fixture(scope="module")
def listener(tmp_path_factory):
    """The C program that subscribers.subscriber() runs."""
    return compile_program("subscriber", tmp_path_factory.mktemp("subscriber"))


@pytest.fixture(scope="module")
def clusters_of_file():
    with contextlib.ExitStack() as stack:
        yield functools.cache(
            lambda count: stack.enter_context(Cluster(count, lease_ms=ROOMY_LEASE_MS)))


@pytest.fixture
def shared_cluster(clusters_of_file):
    """shared_cluster(count) has that many nodes and no groups. The file's other tests get it, too,
    so it is only for tests that change nothing but groups and resources."""
    used = []

    def take(count):
        used.append(clusters_of_file(count))
        return used[-1]

    yield take
    for cluster in used:
        for group in cluster.json("n1", "group", "list"):
            cluster.cli("n1", "group", "delete", group["name"], "--with-resources", "--yes",
                        "--ignore-locked")
