"""How long a trial's clients may go without service in all, while service is owed. Pure.

A budget is twice the expected time, plus 5 s. The factor allows for a busy machine, on which starts
take longer, and the 5 s for one more election or retry. A fixed trial's expected time was measured.
That of any other trial is estimated from its workload and events.
"""

from typing import NamedTuple

from .line import Trial

FACTOR, SLACK_SECONDS = 2, 5
LINK_SECONDS = 10  # The default LinkTimeout.
RETRY_SECONDS = 5  # The first delay before a Failed resource is retried.


class Budget(NamedTuple):
    expected_seconds: float
    is_measured: bool

    @property
    def seconds(self) -> float:
        return FACTOR * self.expected_seconds + SLACK_SECONDS

    def __str__(self) -> str:
        source = "measured" if self.is_measured else "estimated"
        return f"{self.seconds:.1f} s ({self.expected_seconds:.1f} s {source})"


class Timing(NamedTuple):
    """The seconds that a workload needs with the manual's settings."""
    start: float = 1  # To stop the service, and start it there or elsewhere.
    loss: float = 3  # To give up a lost node: the lease, an election, and TerminateBudget.
    hang: float = 22  # To fail a service that hangs.


TIMINGS = {"disk-db": Timing(start=3), "postgresql": Timing(start=3),
           "postgresql-5": Timing(start=3), "replicated": Timing(start=15),
           "guest": Timing(start=5, hang=245), "two-sites": Timing(start=6)}


def event_seconds(kind: str, timing: Timing) -> float:
    start, loss, hang = timing
    return {"hang": hang, "cable-out": LINK_SECONDS, "dead-port": LINK_SECONDS}.get(
        kind, loss) + start


def estimate(trial: Trial) -> float:
    """Each event counts as if it hit the node that serves. The aftershock adds one start."""
    timing = TIMINGS.get(trial.workload, Timing())
    return sum(event_seconds(kind, timing) for kind in trial.kinds()) + timing.start
