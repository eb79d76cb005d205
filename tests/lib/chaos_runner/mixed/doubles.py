"""Judges what the observer has seen: was a thing on two machines at once, and did a guest go on
from an old state? Pure. Times are seconds of one clock, which all machines share.

An observation takes time, so each is a span in which the thing was there at some instant. A double
is reported only if it is certain, however long the observer was held up.
"""

import dataclasses
import itertools
from collections.abc import Iterable, Iterator
from typing import NamedTuple, Optional

Span = tuple[float, float]
WORDS = {"guest": "two guests of one disk", "address": "one address on two machines",
         "mount": "one disk mounted on two machines", "container": "one container on two machines",
         "process": "one service on two machines", "primary": "two primaries"}


@dataclasses.dataclass
class Life:
    """A time in which `thing` was on `node`. A suspension is no break: a life that is killed in it
    ended when it was suspended, and one that resumes has lasted all the time."""
    kind: str  # A key of WORDS.
    thing: str
    node: str
    first: Span
    last: Span
    output: str = ""  # Of a guest: all that it has written.
    born: float = 0  # Of a guest: when its process was seen, which may have been paused.


class Excuse(NamedTuple):
    """From `start` to `end` Holdfast does not promise to end things of `kinds` on `node`."""
    node: str
    kinds: tuple[str, ...]
    start: float
    end: float
    why: str


class Double(NamedTuple):
    older: Life
    newer: Life
    start: float
    end: float
    excuse: Optional[Excuse]

    def __str__(self) -> str:
        return (f"{WORDS[self.older.kind]}: {self.older.thing} on {self.older.node} and "
                f"{self.newer.node} from second {self.start:.2f} to {self.end:.2f}")


def excuse_for(life: Life, start: float, end: float, excuses: Iterable[Excuse]) -> Optional[Excuse]:
    """One excuse may go on where another ends."""
    for excuse in sorted(excuses, key=lambda e: e.start):
        if excuse.node == life.node and life.kind in excuse.kinds and excuse.start <= start:
            if excuse.end >= end:
                return excuse
            start = max(start, excuse.end)
    return None


def doubles(lives: list[Life], excuses: list[Excuse]) -> Iterator[Double]:
    """Only the older life can be excused: it is the one that should have ended."""
    for older, newer in itertools.combinations(sorted(lives, key=lambda life: life.first), 2):
        if (older.kind, older.thing) != (newer.kind, newer.thing):
            continue
        if older.first[1] < newer.last[0] and newer.first[1] < older.last[0]:
            start, end = sorted((newer.first[1], min(older.last[0], newer.last[0])))
            yield Double(older, newer, start, end, excuse_for(older, start, end, excuses))


def counting(length: int) -> str:
    """At least `length` bytes of what a guest writes after it boots
    (tests/machines/guests/counter.asm)."""
    return "".join(f"{n}\n" for n in range(1, length // 2 + 2))


def resumes(lives: list[Life]) -> tuple[int, list[str]]:
    """Each life of a guest boots, or goes on at the byte where the last one stopped. Gives how
    many went on, and what is wrong with those that did neither."""
    count, wrong = 0, []
    reached: dict[str, int] = {}
    for life in sorted(lives, key=lambda life: life.born):
        output = life.output.partition("g")[0]  # Without the "goodbye" of a shutdown.
        if life.kind != "guest" or not output:
            continue
        before = reached.get(life.thing, 0)
        expected = counting(before + len(output))
        if before and expected.startswith(output, before):
            count += 1
            start = before
        else:
            start = expected.find(output)
            if start != 0:
                wrong.append(
                    f"a guest went on from an old state: {life.thing} on {life.node} at second "
                    f"{life.first[1]:.2f} wrote {output[:24]!r}, after "
                    f"{expected[max(0, before - 12):before]!r}")
        reached[life.thing] = max(start, 0) + len(output)
    return count, wrong
