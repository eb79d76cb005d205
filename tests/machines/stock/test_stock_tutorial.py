"""Types docs/tutorial.md into three machines with Debian 13's own kernel, systemd and nginx."""
import pathlib

import pytest
from machines import why_not
from releases import SERVED_AT
from stock_cluster import TIMING
from stock_machine import FILES, SLOW_S, stock_machines
from tutorial import LONG_LEASE, follow_tutorial

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())

DROP_INS = "/etc/systemd/system/holdfastd.service.d"


def test_the_tutorial_works_on_a_stock_debian(files: pathlib.Path) -> None:
    with stock_machines("tutorial", 3, files) as machines:
        for machine in machines:
            machine.sh(f"""cp -r {FILES}/release {SERVED_AT}
                           rm /etc/apt/sources.list  # The machine reaches no mirror.
                           mkdir {DROP_INS}""")
            machine.write(f"{DROP_INS}/lease.conf", LONG_LEASE)
            machine.write("/etc/long-lease", TIMING)
        follow_tutorial(machines, patience_s=SLOW_S)
