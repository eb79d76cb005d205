"""The tests' own wait_for."""

import pytest
from waiting import wait_for


def test_it_returns_the_first_true_result():
    assert wait_for(iter([None, "", "up", "later"]).__next__, "the node is up") == "up"


def test_until_may_accept_a_false_result():
    assert wait_for(iter([2, 1, 0]).__next__, "no call is left", until=lambda n: n == 0) == 0


def test_a_timeout_says_what_was_awaited_and_what_was_last_seen():
    seen = []

    def observe():
        seen.append(f"Pending {len(seen)}")
        return seen[-1]

    with pytest.raises(AssertionError) as failure:
        wait_for(observe, "web is online", 0.1, until=lambda state: state == "Online")
    assert str(failure.value) == f"not within 0.1 s: web is online; last seen: {seen[-1]!r}"
