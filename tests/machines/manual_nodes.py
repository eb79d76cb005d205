"""Machines and clusters as the how-to pages about nodes expect them."""
import contextlib
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from controller import LONG_LEASE
from machines import NETWORK, SECOND_NETWORK, Machine, at_once, site, wait_for
from nodes import ask, install, invite, owner_of
from typed_pages import Page, Shell, machine_shell

VERSION = r"(?<![\d.])\d+\.\d+\.\d+(?![\d.])( [0-9a-f]{7}\S*)?"  # With its commit.
KEY = r"sha256:[\w+/=-]+"


def on_machines(*varying: str) -> dict[str, Any]:
    """The arguments of a Page that is typed into machines."""
    return {"replaced": {"10.0.0.": f"{NETWORK}.", "10.0.1.": f"{SECOND_NETWORK}."},
            "varying": [VERSION, KEY, *varying]}


def on(machine: Machine) -> Shell:
    return machine_shell(machine.try_run)


def type_on_all(page: Page, machines: list[Machine], words: str) -> None:
    """Types a block on these machines at the same time. The page must show no output for it."""
    def everywhere(script: str) -> tuple[int, str]:
        results = at_once(machines, lambda machine: on(machine)(script))
        return max(status for status, _ in results), "".join(output for _, output in results)
    page.type(everywhere, words)


def token_in(output: str) -> dict[str, str]:
    return {"TOKEN": re.findall(r"hf1-\S+", output)[0]}


def lengthen_lease(machine: Machine) -> None:
    machine.path("/etc/long-lease").write_text("[timing]\nlease_ms = 8000\n")
    drop_ins = machine.path("/etc/systemd/system/holdfastd.service.d")
    drop_ins.mkdir()
    (drop_ins / "lease.conf").write_text(LONG_LEASE)


@contextlib.contextmanager
def installed(count: int, package: pathlib.Path) -> Iterator[list[Machine]]:
    """Machines that have the package, and are no nodes yet. Their nginx only sleeps."""
    def prepare(machine: Machine) -> None:
        lengthen_lease(machine)
        machine.path("/etc/systemd/system/nginx.service").write_text(
            "[Service]\nExecStart=sleep infinity\n")
        install(machine, package)

    with site(count) as machines:
        at_once(machines, prepare)
        yield machines


def wait_for_voters(machine: Machine, count: int) -> None:
    wait_for(lambda: (ask(machine, "status") or {}).get("voters_up") == count,
             f"{count} nodes vote", 120)


def form_cluster(nodes: list[Machine], *options: str) -> None:
    first = nodes[0]
    first.run("holdfast", "cluster", "create", *options)
    for count, node in enumerate(nodes[1:], 2):
        node.run("holdfast", "node", "join", invite(first, node), "--wait")
        if count == 3:
            wait_for_voters(first, 3)
    wait_for(lambda: all(node["types"] and node["interfaces"]
                         for node in ask(first, "node", "list")), "the nodes have reported", 120)


def create_web(owner: Machine) -> None:
    """The tutorial's group."""
    owner.run("sh", "-ec", f"""
        holdfast group create web
        holdfast resource create web/ip --type address Address={NETWORK}.80
        holdfast resource create web/nginx --type systemd:nginx
        holdfast resource depend nginx --on ip
        holdfast group online web --node {owner.name} --wait""")


def assert_serves(machine: Machine) -> None:
    wait_for(lambda: owner_of(machine, "web") == machine.name, f"web is on {machine.name}", 120)
    machine.run("systemctl", "is-active", "nginx")
    assert f"{NETWORK}.80/" in machine.run("ip", "-o", "address")


def assert_can_serve(machine: Machine) -> None:
    machine.run("holdfast", "group", "move", "web", "--to", machine.name, "--wait")
    assert_serves(machine)
