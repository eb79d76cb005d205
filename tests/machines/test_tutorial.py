"""Types docs/tutorial.md into three machines, with real nginx, a floating IP and a power cut."""
import pathlib
import shutil

import pytest
from machines import PATH, Machine, at_once, site, why_not
from nodes import give_release
from tutorial import LONG_LEASE, follow_tutorial

pytestmark = [
    pytest.mark.skipif(why_not() != "", reason=why_not()),
    # The machines reach no mirror, so their `apt install` must find nginx installed.
    pytest.mark.skipif(not shutil.which("nginx", path=PATH), reason="needs nginx"),
]


def prepare(machine: Machine, release: pathlib.Path) -> None:
    give_release(machine, release)
    machine.path("/etc/long-lease").write_text("[timing]\nlease_ms = 10000\n")
    drop_ins = machine.path("/etc/systemd/system/holdfastd.service.d")
    drop_ins.mkdir()
    (drop_ins / "lease.conf").write_text(LONG_LEASE)


def test_the_floating_ip_serves_before_and_after_the_power_cut(release: pathlib.Path) -> None:
    with site(3) as machines:
        at_once(machines, lambda machine: prepare(machine, release))
        follow_tutorial(machines)
