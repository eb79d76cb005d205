"""The disk of a node, or its whole machine, stands still for a while."""

import time
from collections.abc import Iterator

import pytest
from guest import why_not
from machines import wait_for
from nodes import ask, daemon_of, owner_of, service_on
from trios import LEASE_S, Trio

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())
DATA = "/var/lib/holdfast"


@pytest.fixture(name="steady")
def fixture_steady(trio: Trio) -> Iterator[str]:
    """A group that runs on n3."""
    name = f"steady-{time.monotonic_ns()}"
    trio.n1.run("holdfast", "group", "create", name)
    trio.n1.run("holdfast", "resource", "create", f"{name}/{name}", "--type", "process",
                "CommandLine=exec sleep 86400")
    trio.n1.run("holdfast", "group", "online", name, "--node", "n3", "--wait")
    wait_for(lambda: service_on(trio.n3), "its shell has started the service")
    yield name
    trio.n1.run("holdfast", "group", "offline", name, "--wait")


def test_a_frozen_file_system_costs_no_lease(trio: Trio, steady: str) -> None:
    n1, _, n3 = trio
    incarnation = ask(n1, "node", "show", "n3")["incarnation"]
    before = daemon_of(n3), service_on(n3)
    n3.run("fsfreeze", "--freeze", DATA)
    end = time.monotonic() + 1.5 * LEASE_S  # Nothing may happen until then.
    n1.run("holdfast", "group", "set", steady, "Description=changed meanwhile")

    def trouble() -> str:
        return ask(n1, "node", "show", "n3")["trouble"] or ""
    wait_for(lambda: f"the node's Raft log is stalled: {DATA}" in trouble(),
             "it says so", 2 * LEASE_S)
    wait_for(lambda: time.monotonic() > end, "a lease without renewals is over", 2 * LEASE_S)
    assert (daemon_of(n3), service_on(n3)) == before
    n3.run("fsfreeze", "--unfreeze", DATA)
    wait_for(lambda: trouble() == "", "its log goes on")
    assert "changed meanwhile" in n3.run("holdfast", "group", "show", steady)
    assert (daemon_of(n3), service_on(n3)) == before
    assert ask(n1, "node", "show", "n3")["incarnation"] == incarnation
    assert owner_of(n1, steady) == "n3"


@pytest.mark.safety
def test_a_machine_whose_clocks_were_stopped_lets_go(trio: Trio, steady: str) -> None:
    """Its lease would go on for nearly as long as before the pause."""
    n1, _, n3 = trio
    assert service_on(n3) != ""
    n3.order("stop")
    wait_for(lambda: owner_of(n1, steady) in ("n1", "n2"), "it runs elsewhere", 3 * LEASE_S)
    n3.order("cont")
    begun = time.monotonic()
    wait_for(lambda: service_on(n3) == "", "n3 has ended it")
    assert time.monotonic() - begun < LEASE_S / 2
