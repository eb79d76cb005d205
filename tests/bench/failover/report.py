"""The tables with the contenders side by side, and Holdfast's targets."""

from collections.abc import Callable, Iterable, Iterator
from statistics import median

from .cases import CASES, FAULTS, TROUBLES, Result

TITLES = {"default": "Holdfast", "fast": "Holdfast, fast", "tuned": "Holdfast, tuned",
          "pacemaker": "Pacemaker", "patroni": "Patroni", "patroni-fast": "Patroni, shortest",
          "keepalived": "keepalived", "keepalived-fast": "keepalived, 0.1 s"}
Results = dict[tuple[str, str], list[Result]]  # By case and contender.

FAILOVER_MS = {"default": 2000, "fast": 500}
DEAD_PORT_MS = 10_000 + 3000  # The default LinkTimeout, and 3 s.
UNNOTICED_MS = 100
RESUME_MS = 1000  # After a trouble in which the service could not go on.
THAW_OVERLAP_MS = 50


def triple(values: Iterable[float]) -> str:
    ordered = sorted(values)
    return f"{ordered[0]:.0f} / {median(ordered):.0f} / {ordered[-1]:.0f}"


def restarts(rounds: list[Result]) -> str:
    counts = [r.restarts for r in rounds]
    return f"{median(counts):g} / {max(counts)}, same {sum(r.same for r in rounds)}/{len(rounds)}"


def row(title: str, cells: Iterable[str]) -> None:
    print(f"  {title:38s}" + "".join(f"{cell:>23s}" for cell in cells))


def table(heading: str, results: Results, cases: Iterable[str],
          cell: Callable[[list[Result]], str]) -> None:
    cases = [case for case in cases if any((case, who) in results for who in TITLES)]
    columns = [who for who in TITLES if any((case, who) in results for case in cases)]
    if cases:
        print(f"\n{heading}")
        row("", (TITLES[who] for who in columns))
    for case in cases:
        row(CASES[case].title,
            (cell(results[case, who]) if (case, who) in results else "-" for who in columns))


def targets(case: str, profile: str, rounds: list[Result]) -> Iterator[tuple[str, bool]]:
    """Each target in words, and whether it was reached."""
    gap, overlap = median(r.gap for r in rounds), max(r.overlap for r in rounds)
    if case in ("owner-killed", "leader-killed", "dead-port"):
        limit = DEAD_PORT_MS if case == "dead-port" else FAILOVER_MS[profile]
        yield f"elsewhere in {limit} ms", median(r.elsewhere for r in rounds) <= limit
    elif case in ("stop", "drain"):
        yield f"gap of {UNNOTICED_MS} ms", gap <= UNNOTICED_MS
    elif case in TROUBLES and case != "monitor-killed" and profile == "default":
        stands = case in ("switch", "standstill")
        limit = 1000 * CASES[case].seconds + RESUME_MS if stands else UNNOTICED_MS
        yield "no restart", all(r.same and not r.restarts for r in rounds)
        yield f"gap of {limit} ms", gap <= limit
    if CASES[case].freezes:
        yield f"overlap of {THAW_OVERLAP_MS} ms", overlap <= THAW_OVERLAP_MS
    else:
        yield "no overlap", overlap == 0


def show(results: Results) -> None:
    table("From the fault to running elsewhere, ms: minimum / median / maximum", results, FAULTS,
          lambda rounds: triple(r.elsewhere for r in rounds))
    table("Restarts: median / maximum, and the rounds that ended with the same process", results,
          TROUBLES, restarts)
    table("Longest gap in the service, ms: minimum / median / maximum", results, CASES,
          lambda rounds: triple(r.gap for r in rounds))
    twice = {case for (case, _), rounds in results.items() if any(r.overlap for r in rounds)}
    table("Where two instances overlapped, ms: minimum / median / maximum", results,
          (case for case in CASES if case in twice),
          lambda rounds: triple(r.overlap for r in rounds))
    ours = [(case, who) for case, who in results if who != "pacemaker"]
    if ours:
        print("\nHoldfast's targets: medians for failovers and gaps, every round for the rest")
    for case, who in ours:
        print(f"  {CASES[case].title:38s}{who:9s}" + ", ".join(
            f"{words} {'PASS' if reached else 'FAIL'}"
            for words, reached in targets(case, who, results[case, who])))
