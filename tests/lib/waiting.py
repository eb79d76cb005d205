"""Waits for an event by polling. New tests use this wait_for, and define none of their own."""

import time
from collections.abc import Callable
from typing import TypeVar

Seen = TypeVar("Seen")


def pause_after(waited: float, took: float) -> float:
    """Most observations start a program. So a long wait asks less often than a short one, and
    less often still on a busy machine, where the last observation `took` long."""
    return min(0.03 + waited / 5, max(0.1, 10 * took), 0.5)


def wait_for(observe: Callable[[], Seen], what: str, seconds: float = 30, *,
             until: Callable[[Seen], object] = bool) -> Seen:
    """Calls `observe` until its result is true, or satisfies `until`, and returns that result.

        wait_for(path.exists, "the service has written its PID")
        wait_for(lambda: client.group("web"), "web is online",
                 until=lambda group: group["state"] == "Online")

    After `seconds` it raises an AssertionError with `what` and the last result. So prefer `until`
    to a comparison within `observe`, of which the message could show only False. The deadline
    detects a hang, and must be generous enough for a busy machine and for the sanitizers.
    """
    began = asked = time.monotonic()
    while not until(seen := observe()):
        now = time.monotonic()
        if now - began >= seconds:
            raise AssertionError(f"not within {seconds} s: {what}; last seen: {seen!r}")
        time.sleep(pause_after(now - began, now - asked))
        asked = time.monotonic()
    return seen
