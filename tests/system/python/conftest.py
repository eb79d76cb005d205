"""The tests of this folder use the package in the tree, and the harness of tests/system/cluster."""

import pathlib
import sys

TOP = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(TOP / "python"), str(TOP / "tests/system/cluster")]
