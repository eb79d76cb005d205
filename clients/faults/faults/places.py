"""Where the programs are that the tool starts: in a source tree, or as `make install` has put
them (PREFIX/lib/holdfast)."""

import pathlib

from .errors import Impossible

HERE = pathlib.Path(__file__).resolve().parents[1]
TREE = HERE.parents[1] if (HERE.parents[1] / "Makefile").exists() else None
# What the user calls this tool.
TOOL = "scripts/faults" if TREE else "holdfast-faults"
PREFIX = HERE.parents[1]


def program(name: str, mode: str) -> pathlib.Path:
    """holdfastd, or holdfast."""
    if TREE:
        return TREE / "build" / mode / name
    return PREFIX / ("sbin" if name == "holdfastd" else "bin") / name


def shim(mode: str) -> pathlib.Path:
    """What shim.c makes."""
    return TREE / "build" / mode / "tests" / "faults-shim.so" if TREE else HERE / "faults-shim.so"


def cluster_script() -> pathlib.Path:
    return TREE / "scripts" / "cluster" if TREE else HERE / "cluster"


def compose_file() -> pathlib.Path:
    return (TREE or HERE) / "docker-compose.yml"


def check(mode: str, *programs: pathlib.Path) -> None:
    """Raise Impossible if something that is needed is not there."""
    if not TREE and mode != "release":
        raise Impossible(f"only the release build is installed; omit --mode {mode}")
    missing = [str(p) for p in programs if not p.exists()]
    if missing:
        remedy = f"build it: make MODE={mode} build faults-build" if TREE else \
            "install Holdfast again: make install, or its package"
        raise Impossible(f"{', '.join(missing)} is not there; {remedy}")
