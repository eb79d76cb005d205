"""The fixtures of this directory. tests/lib/console.py has the classes, for other settings."""

import pytest
from console import WebCluster


@pytest.fixture(scope="module")
def cluster():
    """Three nodes for all tests of a file, with holdfast-web on each and full access for all."""
    with WebCluster() as made:
        yield made


@pytest.fixture
def web(cluster):
    """The holdfast-web of n1."""
    return cluster.web("n1")
