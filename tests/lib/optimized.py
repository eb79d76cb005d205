"""Keeps the benchmarks from measuring what a first `make run` or `make test` has compiled.

The daemon itself is examined. The file `flags` changes as soon as any other target is built, and
the old programs stay.
"""

import pathlib
import sys

# Not from paths.py, which reads HOLDFAST_TEST_MODE before some benchmarks have set it.
DAEMON = pathlib.Path(__file__).resolve().parents[2] / "build/release/holdfastd"
WHY_NOT = "the programs in build/release were compiled without the optimizer. Run `make` first."


def is_lacking() -> bool:
    return DAEMON.exists() and b"holdfast_is_unoptimized" in DAEMON.read_bytes()


def require() -> None:
    if is_lacking():
        sys.exit(f"{pathlib.Path(sys.argv[0]).name}: {WHY_NOT}")
