"""What the command says it has done: a short line for each verb, with the nodes' names and what
ends it."""

from collections.abc import Iterable, Sequence
from typing import Optional

SIZES = (("G", 1 << 30), ("M", 1 << 20), ("K", 1 << 10))
DISKS = {"hang": "hangs", "full": "is full", "fail": "fails"}


def listed(words: Iterable[str]) -> str:
    """n1; n1 and n2; n1, n2 and n3"""
    *most, last = words
    return f"{', '.join(most)} and {last}" if most else last


def one_or_more(nodes: Sequence[str], one: str, more: str) -> str:
    """The nodes with the verb for so many."""
    return f"{listed(nodes)} {one if len(nodes) == 1 else more}"


def members(nodes: Sequence[str]) -> str:
    return one_or_more(nodes, "is a member", "are members")


def size(count: int) -> str:
    """As it is given to `memory`, rounded."""
    for unit, factor in SIZES:
        if count >= factor:
            return f"{round(count / factor, 1):g}{unit}"
    return f"{count} bytes"


def parts(nodes: Sequence[str], part: Optional[str]) -> str:
    """What of the nodes a fault has hit, as a subject for `is` or `are`."""
    if part in (None, "all"):
        return one_or_more(nodes, "is", "are")
    if part == "programs":
        return f"all programs of Holdfast on {listed(nodes)} are"
    return f"the {part} of {listed(nodes)} is" if len(nodes) == 1 else \
        f"the {part}s of {listed(nodes)} are"


def killed(nodes: Sequence[str], down: Sequence[str], part: Optional[str]) -> str:
    """`down`: those of them that did not run before."""
    lines = [f"{one_or_more(down, 'was', 'were')} down already"] if down else []
    hit = [n for n in nodes if n not in down]
    if hit:
        again = "`heal` or `start` brings back what is down" if part in (None, "all", "programs") \
            else "it restarts automatically"
        lines.append(f"{parts(hit, part)} killed; {again}")
    return "; ".join(lines)


def stopped(nodes: Sequence[str], down: Sequence[str]) -> str:
    """`down`: those of them that did not run before."""
    lines = [f"{one_or_more(down, 'was', 'were')} down already"] if down else []
    hit = [n for n in nodes if n not in down]
    if hit:
        lines.append(f"{one_or_more(hit, 'has', 'have')} stopped gracefully")
    return "; ".join([*lines, "`start` or `heal` brings back what is down"])


def partitioned(some: Sequence[str], others: Sequence[str], one_way: bool) -> str:
    """`one_way`: nothing comes from `some` to `others`, but all the way back."""
    deaf, unheard, back = (others, some, "but not the other way round") if one_way else (
        some, others, "nor the other way round")
    return (f"{one_or_more(deaf, 'receives', 'receive')} nothing from {listed(unheard)}, {back}; "
            "`heal` undoes this")


def dropping(nodes: Sequence[str], percent: float) -> str:
    if not percent:
        return f"{one_or_more(nodes, 'loses', 'lose')} no packets any more"
    return (f"{one_or_more(nodes, 'loses', 'lose')} {percent:g}% of the packets, sent and "
            "received; `heal` undoes this")


def disk(nodes: Sequence[str], mode: str, ms: int) -> str:
    if mode == "ok":
        return f"the disk of {listed(nodes)} works again"
    how = f"takes {ms} ms longer for each write" if mode == "slow" else DISKS[mode]
    return f"the disk of {listed(nodes)} {how}; `heal` undoes this"


def clock(nodes: Sequence[str], seconds: float) -> str:
    if not seconds:
        return f"the clock of {listed(nodes)} is right again"
    return (f"the clock of {listed(nodes)} is {abs(seconds):g} s "
            f"{'ahead' if seconds > 0 else 'behind'}; `heal` undoes this")
