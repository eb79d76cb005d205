"""tests/tools/gate-check refuses rules that decide without the gate."""
import shutil
import subprocess

import pytest
from paths import TOP

RULE = "groupmgr/rules/providers.c"  # Some of its functions are exempt.


def check(tree):
    return subprocess.run([TOP / "tests/tools/gate-check"], cwd=tree, text=True,
                          capture_output=True, check=False)


@pytest.fixture
def tree(tmp_path):
    shutil.copytree(TOP / "groupmgr", tmp_path / "groupmgr")
    return tmp_path


def add_rule(tree, condition):
    with open(tree / RULE, "a") as file:
        file.write(f"\nstatic bool may_stop(const struct resource *r)\n{{\n"
                   f"    return {condition};\n}}\n")


@pytest.mark.parametrize("condition", [
    "!r->maintenance", "!cluster_in_maintenance(c)", "c->management == MANAGEMENT_MANAGED",
    "g->group.held == CAUSE_NONE", "!resource_is_locked_offline(r)"])
def test_a_direct_test_is_named(tree, condition):
    add_rule(tree, condition)
    done = check(tree)
    assert done.returncode == 1
    assert f"{RULE}:" in done.stdout and "may_stop() tests" in done.stdout


def test_a_rule_that_asks_the_gate_passes(tree):
    add_rule(tree, "!resource_is_vetoed(r, MOTIVE_RECOVERY) /* Not r->maintenance. */")
    done = check(tree)
    assert done.returncode == 0, done.stdout


def test_an_exemption_that_is_not_needed_is_named(tree):
    (tree / "groupmgr/rules/cluster_maintenance.c").write_text("")
    done = check(tree)
    assert done.returncode == 1
    assert "cluster_maintenance.c has no direct test" in done.stdout
