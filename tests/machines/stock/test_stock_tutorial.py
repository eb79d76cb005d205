"""Types docs/tutorial.md into three machines with Debian 13's own kernel, systemd and nginx."""
import pathlib
import re
import subprocess

import pytest
from machines import why_not
from nodes import ask
from releases import SERVED_AT
from stock_cluster import TIMING
from stock_machine import FILES, SLOW_S, StockMachine, stock_machines, wait_until
from tutorial import LONG_LEASE, follow_tutorial

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())

DROP_INS = "/etc/systemd/system/holdfastd.service.d"


@pytest.fixture
def _without_clock_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    """The emulated clocks lag by different amounts, and the status rightly warns of that."""
    try_run = StockMachine.try_run

    def run_and_filter(node: StockMachine, *command: object) -> "subprocess.CompletedProcess[str]":
        done = try_run(node, *command)
        done.stdout = re.sub(r"(?m)^! the clocks of .* apart.*\n", "", done.stdout)
        return done
    monkeypatch.setattr(StockMachine, "try_run", run_and_filter)


def count_other_pages(node: StockMachine) -> int:
    """The number of nodes which have found that their web page is not the owner's."""
    (group,) = ask(node, "cluster", "readiness")["groups"]
    return sum(check["outcome"] == "differs" and "/var/www/html/index.html" in check["text"]
               for resource in group["resources"] for standby in resource["standbys"]
               for check in standby["checks"])


@pytest.mark.usefixtures("_without_clock_warning")
def test_the_tutorial_works_on_a_stock_debian(files: pathlib.Path) -> None:
    with stock_machines("tutorial", 3, files) as machines:
        for machine in machines:
            machine.sh(f"""cp -r {FILES}/release {SERVED_AT}
                           rm /etc/apt/sources.list  # The machine reaches no mirror.
                           mkdir {DROP_INS}""")
            machine.write(f"{DROP_INS}/lease.conf", LONG_LEASE)
            machine.write("/etc/long-lease", TIMING)
        follow_tutorial(machines, patience_s=SLOW_S)

        # So Debian's kernel, too, shows which files nginx has used.
        wait_until(lambda: count_other_pages(machines[0]) == 2, "both other pages are found")
