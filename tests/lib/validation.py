"""Keeps the load of the test machine out of the results of `cluster validate`."""
from collections.abc import Callable
from typing import Any

from harness import QUIET, wait_for

# A stalled disk or process causes these findings, and they are true while that lasts.
OF_LOAD = {"disk-slow", "node-disk", "read-only", "no-quorum", "no-reserve", "not-checked",
           "udp-blocked"}


def undisturbed(validate: Callable[[], Any], *planted: tuple[str, str]) -> Any:
    """Validate until load shows in no finding, except for the `planted` reasons and subjects.
    On a quiet machine, the first answer counts."""
    answers = []

    def is_calm() -> bool:
        answers.append(validate())
        return QUIET or all((f["reason"], f["subject"]) in planted
                            for f in answers[-1]["findings"] if f["reason"] in OF_LOAD)

    wait_for(is_calm, 120, lambda: answers[-1]["findings"])
    return answers[-1]
