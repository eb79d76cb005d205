"""Tests that run nodes of the release in HOLDFAST_RELEASED beside today's: `make upgrade`."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
