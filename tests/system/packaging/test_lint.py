"""scripts/lint in a small repository: each tool finds its fault, and old lines are left alone."""

import re
import shutil
import subprocess

import pytest
from paths import TOP

NEEDED = ["Makefile", "packaging/install.mk", "scripts/lint", ".clang-format", ".clang-tidy",
          ".flake8"]

OLD_C = """int old(int *p);

int old(int *p)
{
    int unset;
    return unset + *p;
}
"""
# Each fault stands in a line of its own, which names the check that has to find it.
FAULTS = {
    "fault.c": """\
int fault(int n);

int fault(int n)
{
    int *p = 0;
    if (n > 2)
        return *p; // clang-analyzer-core.NullDereference
    return  0; // clang-format
}
""",
    "fault.h": """\
#define TWICE(n) n * 2 // bugprone-macro-parentheses
""",
    "old.c": OLD_C + """
int come(int *p);

int come(int *p)
{
    int unset;
    return unset + *p; // clang-analyzer-core.UndefinedBinaryOperatorResult
}
""",
    "words.h": "// A folder. // words\n",
    "user.c": '#include "fault.h"\n',
    "silenced.c": """\
#include <string.h>

void silenced(char *ret, const char *name);

void silenced(char *ret, const char *name)
{
    /* NOLINTNEXTLINE(clang-analyzer-security.insecureAPI.strcpy): a test. */
    strcpy(ret, name);
}
""",
    "fault.sh": """\
#!/bin/sh
rm $1 # SC2086
# shellcheck disable=SC2086  # A test.
rm $2
""",
    "fault.js": f"""\
/** @type {{(n: number) => string}} */
export const fault = n => n; // TS2322
export const  spaced = 1; // js-beautify
export const wide = '{"x" * 80}'; // width
""",
    "tool": """\
#!/usr/bin/python3
import os  # F401


def fault() -> int:
    return "text"  # return-value
""",
    "tests/test_untyped.py": """\
def untyped(a):
    return a


def test_fault():
    return missing  # F821
""",
}


def git(repository, *args):
    subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *args],
                   cwd=repository, check=True, capture_output=True)


def lint(repository, *args):
    return subprocess.run([repository / "scripts/lint", *args], capture_output=True, text=True)


def write(repository, files):
    for name, text in files.items():
        (repository / name).parent.mkdir(exist_ok=True)
        (repository / name).write_text(text)


@pytest.fixture
def repository(tmp_path):
    for name in NEEDED:
        (tmp_path / name).parent.mkdir(exist_ok=True)
        shutil.copy(TOP / name, tmp_path / name)
    write(tmp_path, {"old.c": OLD_C, ".gitignore": "/build/\n"})
    git(tmp_path, "init", "-q")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "-q", "-m", "old")
    return tmp_path


def test_each_tool_finds_its_fault(repository):
    write(repository, FAULTS)
    wanted = {(name, number, check[1])
              for name, text in FAULTS.items() for number, line in enumerate(text.split("\n"), 1)
              if (check := re.search(r"(?://|#) ([\w.-]+)$", line))}
    for _ in range(2):  # The second answer comes from what is kept in build/lint.
        done = lint(repository, "--base", "HEAD")
        found = {(f[1], int(f[2]), f[3])
                 for f in re.finditer(r"^(\S+):(\d+): .*\[([\w.-]+)\]$", done.stdout, re.M)}
        assert done.returncode == 1, done.stderr
        assert found == wanted, done.stdout


def test_unchanged_faults_are_left_alone(repository):
    done = lint(repository, "--base", "HEAD")
    assert (done.returncode, done.stdout.count("\n")) == (0, 1), done.stdout + done.stderr


def test_a_changed_comment_is_not_analyzed(repository):
    """Not even where its line has a fault."""
    for text, code in (("return unset + *p; /* Reworded. */", 0), ("return *p + unset;", 1)):
        write(repository, {"old.c": OLD_C.replace("return unset + *p;", text)})
        done = lint(repository, "--base", "HEAD")
        assert done.returncode == code, done.stdout + done.stderr


@pytest.mark.parametrize("old, new, code", [
    ("unset", "never_set", 0), ("old(", "renamed(", 0),
    ("old(", "known(", 1), ("int unset", "long unset", 1), ("unset +", "unset -", 1)])
def test_a_changed_name_is_not_analyzed(repository, old, new, code):
    """Unless a function takes the name of another one."""
    write(repository, {"known.h": "int known(int *p);\n"})
    git(repository, "add", ".")
    git(repository, "commit", "-q", "-m", "a known function")
    write(repository, {"old.c": OLD_C.replace(old, new).replace("*p;", "*p; /* New. */")})
    done = lint(repository, "--base", "HEAD")
    assert done.returncode == code, done.stdout + done.stderr


def test_format_mends_changed_lines_only(repository):
    write(repository, {"old.c": "int  kept;\n", "less.c": "int  kept;\nint gone;\n"})
    git(repository, "add", ".")
    git(repository, "commit", "-q", "-m", "badly formatted")
    write(repository, {"old.c": "int  kept;\nint  come;\n", "less.c": "int  kept;\n"})
    assert lint(repository, "--base", "HEAD", "--format").returncode == 0
    assert (repository / "old.c").read_text() == "int  kept;\nint come;\n"
    assert (repository / "less.c").read_text() == "int  kept;\n"


def test_dialect_is_refused_in_new_prose_and_in_the_whole_manual(repository):
    """Exactly the lines with BAD have a finding."""
    old = {"old.c": "/* An old folder. */\n", "README.md": "It needs care. BAD\n",
           "docs/page.md": "`a folder`, --folder, amend\nBAD: gone for\ngood.\n"}
    new = {
        "old.c": old["old.c"] + '/* BAD: in good\n * order. */\nint folder = f("folder");\n'
        'f("BAD:\\nMend it");\n/* COMPAT(level 3) */\nf("no folder");\n',
        "groupmgr/rule.c": 'refuse("lost for good");\n/* BAD: what helps */\n',
        "tool.py": 'print(f"in {folder}", folder)\n"""BAD: start anew."""\n',
        "tool.sh": 'echo "in $folder"\n# BAD folders\n',
        "page.js": "f(`in ${folder}`);\nf(`BAD folder`);\n",
        "tests/case.c": "/* A folder. */\n",
    }
    write(repository, old)
    git(repository, "add", ".")
    git(repository, "commit", "-q", "-m", "dialect")
    write(repository, new)
    done = lint(repository, "--base", "HEAD", "--words")
    assert done.returncode == 1, done.stderr
    assert set(re.findall(r"(?m)^(\S+): .*\[words\]$", done.stdout)) == {
        f"{name}:{number}" for name, text in (old | new).items()
        for number, line in enumerate(text.split("\n"), 1) if "BAD" in line}


def test_without_the_base_it_says_that_nothing_is_checked(repository):
    done = lint(repository)
    assert done.returncode == 0
    assert done.stdout.startswith("lint: nothing checked")
