"""Compares the writes that a service has acknowledged with those that it still has. Pure. The
trials judge with it, too."""

from collections.abc import Iterable


def lost_numbers(acknowledged: Iterable[int], stored: Iterable[int]) -> list[int]:
    """For writes that each have a number. Collect `acknowledged` before reading `stored`. A write
    that is stored but was not acknowledged is no fault: its answer may have been lost."""
    return sorted(set(acknowledged).difference(stored))


def lost_commits(acknowledged: Iterable[int], stored: Iterable[int],
                 what: str = "commits") -> list[str]:
    """The result of lost_numbers() as a sentence, if any were lost."""
    numbers = set(acknowledged)
    lost = lost_numbers(numbers, stored)
    return [f"{len(lost)} of {len(numbers)} acknowledged {what} are gone, from number "
            f"{lost[0]} to {lost[-1]}"] if lost else []


def lost_counts(acknowledged: int, stored: int) -> list[str]:
    """For writes that each raise one counter."""
    return [f"{acknowledged} writes were acknowledged, but the disk has {stored}"] * (
        stored < acknowledged)
