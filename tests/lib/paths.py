"""Where the tests find the source tree and the programs under test.

Importing this module also makes the tree's Python packages importable (`faults`, `chaos` and
`holdfast`). So a program that runs without pytest needs only tests/lib on its path.
"""

import os
import pathlib
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
MODE = os.environ.get("HOLDFAST_TEST_MODE", "release")  # "debug" has the sanitizers.
BIN = TOP / "build" / MODE
RELEASE_BIN = TOP / "build/release"  # What is installed and packaged, whatever MODE is.

sys.path[:0] = [str(TOP / "clients/faults"), str(TOP / "clients/python")]
