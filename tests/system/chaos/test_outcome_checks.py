"""The checks of outcomes, on small histories."""

from chaos.outcomes import disagreements, survivors
from chaos.overlap import Freeze, Life

CALL = {"key": "g", "op": ["offline"], "index": 7, "start": 10, "seen": 20, "outcome": "done"}
DONE, FAILED = ({"ended": True, "outcome": outcome} for outcome in ("done", "failed"))


def test_an_outcome_must_be_decided_equal_and_final():
    def wrong(one, other):
        return "".join(disagreements([CALL], {"n1": {7: one}, "n2": {7: other}}))
    assert wrong(DONE, DONE) == ""
    assert "no outcome" in wrong(DONE, {"ended": False})
    assert "disagree" in wrong(DONE, FAILED)
    assert "is now failed" in wrong(FAILED, FAILED)


def test_a_service_must_not_outlive_an_offline_that_is_done():
    def wrong(times, freezes=(), **call):
        return list(survivors([{**CALL, **call}], [Life("g", "n1", 1, 1, times, True)], freezes))
    assert wrong([1, 21])
    assert not wrong([1, 19])
    assert not wrong([15, 30])  # Another client has started it again.
    assert not wrong([1, 21], outcome="aborted")
    assert not wrong([1, 21], [Freeze("n1", 5, 20)])
    assert wrong([1, 21], [Freeze("n2", 5, 20)])
