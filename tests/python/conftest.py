"""The tests of this folder use the package in the tree, and the harness of tests/cluster."""

import pathlib
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "python"), str(TOP / "tests/cluster")]
