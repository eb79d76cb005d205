"""Compiles C programs against the libclusapi of the build."""

import ctypes
import os
import subprocess

from paths import BIN, TOP

PROGRAMS = TOP / "tests/unit/clusapi/programs"


def load_clusapi():
    """Loads the library of the release build: Python cannot load one with sanitizers."""
    return ctypes.CDLL(str(TOP / "build/release/libclusapi.so"))


def compile_program(name, folder, sources=PROGRAMS):
    env = dict(os.environ, PKG_CONFIG_PATH=str(BIN))
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", "clusapi"], env=env, check=True,
                           text=True, capture_output=True).stdout.split()
    # The library has sanitizers in it when it was built for debugging; a program then needs them.
    sanitize = ["-fsanitize=address,undefined"] if BIN.name == "debug" else []
    subprocess.run(["gcc", *sanitize, "-o", folder / name, sources / f"{name}.c", *flags],
                   check=True)
    return folder / name


def call_for_group(program, socket, *words):
    """Runs the compiled program `outcome`. Returns its word for the outcome, and the code."""
    env = dict(os.environ, LD_LIBRARY_PATH=str(BIN), HOLDFAST_SOCKET=str(socket))
    outcome, code = subprocess.check_output([program, *words], env=env, text=True,
                                            timeout=120).split()
    return outcome, int(code)
