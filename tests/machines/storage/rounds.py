"""How often a fault is repeated, and the line that each round prints."""

import contextlib
import os
import sys
import time

import pytest


def count(default):
    return int(os.environ.get("ROUNDS") or default)


def in_lab(name, *values):
    """A parameter whose tests run one after the other, in one lab."""
    return pytest.param(*values, id=name, marks=pytest.mark.xdist_group(name))


@contextlib.contextmanager
def progress(text):
    """Gives a list for further remarks."""
    begun, remarks = time.monotonic(), [text]
    yield remarks
    test = os.environ["PYTEST_CURRENT_TEST"].split("::test_")[1].split("@")[0]
    print(f"{time.strftime('%T')} {test}: {', '.join(remarks)} ({time.monotonic() - begun:.0f} s)",
          file=sys.stderr, flush=True)
