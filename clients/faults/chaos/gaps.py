"""The times in which a client got no answer. Pure. The trials judge with it, too."""

from collections.abc import Iterable
from typing import NamedTuple

GAP_SECONDS = 0.5  # A shorter time between two answers is no gap.


class Span(NamedTuple):
    start: float
    end: float

    @property
    def seconds(self) -> float:
        return self.end - self.start


def find_gaps(answered: Iterable[float], watched: Span,
              shortest: float = GAP_SECONDS) -> list[Span]:
    """`answered` has the times of the answers, in order. A gap may touch an end of `watched`."""
    times = [watched.start, *(at for at in answered if watched.start < at < watched.end),
             watched.end]
    return [gap for gap in map(Span, times, times[1:]) if gap.seconds > shortest]


def parts_within(gaps: Iterable[Span], period: Span) -> list[Span]:
    parts = (Span(max(gap.start, period.start), min(gap.end, period.end)) for gap in gaps)
    return [part for part in parts if part.seconds > 0]


def joined(spans: Iterable[Span], apart: float = 0) -> list[Span]:
    """Makes one span of those that are at most `apart` seconds apart, and sorts them."""
    whole: list[Span] = []
    for span in sorted(spans):
        if whole and whole[-1].end + apart >= span.start:
            whole[-1] = Span(whole[-1].start, max(whole[-1].end, span.end))
        else:
            whole.append(span)
    return whole


def total_seconds(spans: Iterable[Span]) -> float:
    return sum(span.seconds for span in spans)
