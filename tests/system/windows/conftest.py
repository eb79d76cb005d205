"""The fixtures for ClusAPI.dll. tests/lib/wine.py has the class."""

import pytest
from console import WebCluster
from wine import PROGRAMS, Wine, client_file, why_no_wine


@pytest.fixture(scope="session")
def wine():
    if why_no_wine():
        pytest.skip(why_no_wine())
    with Wine() as made:
        yield made


@pytest.fixture(scope="module")
def cluster(wine):
    """Three nodes for all tests of a file, whose holdfast-web admits nobody without a token."""
    with WebCluster(settings={"anonymous": "none"}) as made:
        yield made


@pytest.fixture(scope="module")
def full(cluster):
    """The text of a client file with full access."""
    return client_file(cluster, "full", "--full")


@pytest.fixture(scope="session")
def open_cluster(wine):
    """Calls OpenCluster(), with the options of Wine.run(). Returns 0 and the cluster's name, or the
    error and its message."""
    program = wine.compile(PROGRAMS / "open_cluster.c", flags=["-municode"])

    def call(*name, **options):
        done = wine.run(program, *name, **options)
        assert done.returncode == 0, done
        code, _, text = done.stdout.strip().partition(" ")
        return int(code), text
    return call
