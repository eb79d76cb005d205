"""Nodes on machines that have no package, but what `make install` puts there."""
import pathlib

import pytest
from machines import Machine, at_once, site, wait_for, why_not
from nodes import CONFIG, are_up, install_clone, invite

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())


def test_nodes_begin_and_are_back_after_a_reboot(cloned: pathlib.Path) -> None:
    with site(2) as machines:
        n1, n2 = machines
        at_once(machines, lambda machine: install_clone(machine, cloned))
        n1.path("/var/lib/holdfast/marks").mkdir(parents=True)  # In the way of a file.
        failed = n1.try_run("holdfast", "--timeout", "5", "cluster", "create")
        assert failed.returncode == 4 and "marks" in failed.stderr, failed.stderr
        assert n1.try_run("systemctl", "is-enabled", "holdfastd").stdout == "disabled\n"
        assert not n1.path(CONFIG).exists()

        # Its own name leads n1 to itself, and n2 to n1 nevertheless.
        n1.run("holdfast", "cluster", "create", "--address", "node1.example")
        n2.run("holdfast", "node", "join", invite(n1, n2), "--wait")
        at_once(machines, Machine.reboot)
        wait_for(lambda: are_up(n2, 2), "both are started by themselves")
