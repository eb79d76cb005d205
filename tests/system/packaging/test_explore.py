"""scripts/explore, in a small repository of its own whose steps are stand-ins."""
import json
import re
import subprocess

import pytest
from small_tree import WAITS, Tree

pytestmark = pytest.mark.long

# A step that finds something gets no other turn, so a search of such steps ends at once.
HOUR = ("--minutes", "60")


@pytest.fixture(name="tree")
def empty_tree(tmp_path):
    yield Tree(tmp_path, "scripts/explore", "search")
    (tmp_path / "build/go").touch()


def replays(done):
    return re.findall(r"(?m)^replay: (.*)", done.stdout)


def test_each_find_has_a_line_that_replays_it(tree):
    tree.write("tests/test_some.py", "def test_fails(): assert False\n")
    tree.define('STEPS.c.fails_if = "MISSED"\nSTEPS.d.parts = "ls tests/test_*"\n',
                a="echo replay: exit 7; echo replay: exit 8; false",
                b="echo $SEED >>build/seeds; false", c="echo MISSED", d="$PYTEST $PART")
    done = tree.run(*HOUR)
    assert (done.returncode, tree.ran()) == (1, ["a", "b", "c", "dtests/test_some.py"]), done.stdout
    statuses = [subprocess.run(line, shell=True, cwd=tree.top, capture_output=True).returncode
                for line in replays(done)]
    assert statuses == [7, 8, 1, 0, 1]
    tree.run(*HOUR, "b")
    first, replayed, fresh = (tree.build / "seeds").read_text().split()
    assert first == replayed != fresh


def test_a_later_run_begins_with_what_has_had_the_least_time(tree):
    tree.define('STEPS.b.parts = "seq 3"\n', a="false", b="false")
    for _ in range(3):
        tree.run(*HOUR, "b")
    assert sorted(tree.ran()) == ["b1", "b2", "b3"]
    (tree.build / "explore/rotation.json").write_text(json.dumps({"seconds": {"a": 9, "b": 3}}))
    tree.run(*HOUR)
    assert [name[0] for name in tree.ran()] == ["b", "a"]


def test_steps_that_cannot_run_or_do_not_fit_are_named(tree):
    tree.define('STEPS.a.needs = ["disk"]\nSTEPS.b.takes_minutes = 61\n'
                'needs.disk = { check = "false", remedy = "Add a disk." }\n', a="true", b="true")
    done = tree.run(*HOUR)
    assert (done.returncode, tree.ran()) == (3, [])
    assert re.search(r"(?m)^a +0  Add a disk\.\nb +0  It needs 61 minutes", done.stdout)


def test_a_search_that_finds_nothing_ends_with_its_time(tree):
    tree.define("STEPS.a.takes_minutes = 0\n", a="sleep $TURN")
    minutes = 0.02
    while (done := tree.run("--minutes", str(minutes))).returncode == 3:  # The start took it all.
        minutes *= 2
    assert (done.returncode, replays(done)) == (0, []) and tree.ran(), done.stdout


def test_a_step_that_hangs_is_a_find_but_one_that_is_interrupted_is_not(tree):
    tree.define("STEPS.a.limit_minutes = 0.01\n", a=WAITS, b=WAITS)
    done = tree.run(*HOUR, "a")
    assert done.returncode == 1 and len(replays(done)) == 1
    for name in ("waiting", "cleaned"):
        (tree.build / name).unlink(missing_ok=True)
    process = tree.start(*HOUR, "b")
    process.terminate()
    assert "b: cut short" in process.communicate()[0]
    assert process.returncode == 130 and (tree.build / "cleaned").exists()


def test_a_step_that_needs_quiet_waits_for_the_background(tree):
    tree.define('STEPS.back.lane = "background"\nSTEPS.quiet.lane = "quiet"\n',
                first="until [ -e build/began ]; do sleep 0.05; done; false", quiet="false",
                back="touch build/began; sleep 1; echo end >>build/ran; false")
    tree.run(*HOUR)
    assert tree.ran()[2:] == ["end", "quiet"]
