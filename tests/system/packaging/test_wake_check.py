"""tests/tools/wake-check refuses new code that wakes a rule by hand."""
import shutil
import subprocess

import pytest
from paths import TOP


@pytest.mark.parametrize("statement, finding", [
    ("compat_wake_queue(c);", "names compat_wake_*()"),
    ("c->woken.queue = true;", "new_rule() wakes a rule by hand"),
    ("c->changed.inputs |= INPUT_NODES;", "new_rule() wakes a rule by hand"),
    ("/* Not compat_wake_queue(c). */", None)])
def test_a_new_wake_is_named(tmp_path, statement, finding):
    shutil.copytree(TOP / "groupmgr", tmp_path / "groupmgr")
    (tmp_path / "groupmgr/rules/new_rule.c").write_text(
        f"void new_rule(struct cluster *c)\n{{\n    {statement}\n}}\n")
    done = subprocess.run([TOP / "tests/tools/wake-check"], cwd=tmp_path, text=True,
                          capture_output=True, check=False)
    assert done.returncode == (0 if finding is None else 1), done.stdout
    assert finding is None or finding in done.stdout
