"""The fixtures of this folder. console.py has the classes, for tests that need other settings."""

import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

from console import WebCluster  # noqa: E402


@pytest.fixture(scope="module")
def cluster():
    """Three nodes for all tests of a file, with holdfast-web on each and full access for all."""
    with WebCluster() as made:
        yield made


@pytest.fixture
def web(cluster):
    """The holdfast-web of n1."""
    return cluster.web("n1")
