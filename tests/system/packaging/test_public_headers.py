"""The headers of ClusAPI compile with users' compilers, which are older than Holdfast's own.

These compilers are Debian's. The GCC 16 that builds Holdfast on Debian 12 has another path.
"""
import pathlib
import shutil
import subprocess

import pytest
from paths import TOP
from wine import CC, CXX

LINUX = {"c": ["/usr/bin/gcc", "clang"], "c++": ["/usr/bin/g++", "clang++"]}
WINDOWS = {"c": CC, "c++": CXX}
STANDARDS = ["c99", "c11", "c++11", "c++17"]


def language_of(standard: str) -> str:
    return standard.rstrip("0123456789")


def assert_compiles(compiler: str, standard: str, include: pathlib.Path) -> None:
    """Compiles every header of the directory, after the two with which a program begins."""
    if not shutil.which(compiler):
        pytest.skip(f"needs {compiler}: make deps FOR=test-all")
    names = ["windows.h", "ClusAPI.h", *sorted(path.name for path in include.glob("*.h"))]
    done = subprocess.run([compiler, f"-x{language_of(standard)}", f"-std={standard}", "-Wall",
                           "-Wextra", "-fsyntax-only", f"-I{include}", "-"],
                          input="".join(f"#include <{name}>\n" for name in names),
                          text=True, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize("standard, compiler", [
    (standard, compiler) for standard in STANDARDS for compiler in LINUX[language_of(standard)]])
def test_the_headers_for_linux(standard: str, compiler: str) -> None:
    assert_compiles(compiler, standard, TOP / "clients/clusapi/include")


@pytest.mark.parametrize("standard", ["c99", "c++11"])
def test_the_headers_for_windows(standard: str, tmp_path: pathlib.Path) -> None:
    subprocess.run(["make", "-s", f"WINDOWS={tmp_path}", tmp_path / "headers"], cwd=TOP, check=True)
    assert_compiles(WINDOWS[language_of(standard)], standard, tmp_path / "ClusAPI/include")
