"""A forked Raft log beside released daemons, which compare no logs when they connect."""

import pytest
from dir_copies import UNUSABLE, started
from forks import PAIR, fill, fork
from mixed import NEW, OLD, Mixed, below_level_7, from_level_5

pytestmark = pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it")


@from_level_5
@below_level_7
def test_a_node_that_a_released_leader_contradicts_stops_permanently():
    with Mixed() as c:
        c.restart("n3", NEW)
        # n3 stays in one term. The pair begins the next, which hides what it has forgotten.
        fork(c, lambda c: fill(c, 200))
        pids = [c.pid(n) for n in PAIR]
        for _ in range(2):
            with started(c.dir / "n3" / "holdfast.conf") as n3:
                assert n3.wait(90) == UNUSABLE
        assert "lacks committed changes" in (c.dir / "n3" / "diverged").read_text()
        assert c.diverged() == [str(c.dir / "n3" / "diverged")]
        assert [c.pid(n) for n in PAIR] == pids
        c.cli("n1", "group", "show", "after")
