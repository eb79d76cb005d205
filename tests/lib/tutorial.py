"""Follows docs/tutorial.md on three machines, with real nginx, a floating IP and a power cut.

A machine needs `name`, `try_run()`, `cut_power()` and `boot()`, as machines.py has them.
"""
import re

import pages
from machines import NETWORK, Machine, at_once, wait_for
from nodes import CONFIG, ask, owner_of
from typed_pages import Page, machine_shell

# A block of commands, or a sentence that asks the reader to do something.
STEP = re.compile(r"^On (?P<where>[\w ]+):\n\n```sh\n(?P<commands>.*?)^```"
                  r"|\*\*Cut the power of (?P<off>n\d)\.\*\*"
                  r"|\*\*Power (?P<on>n\d) on\.\*\*", re.M | re.S)

# A busy host can stall a node for longer than the default lease, which would move the group.
LONG_LEASE = f"""[Service]
ExecStartPre=+sh -c 'grep -q ^lease_ms {CONFIG} || cat /etc/long-lease >>{CONFIG}'
"""


def sees_three_voters(machine: Machine) -> bool:
    return sum(node["state"] == "Up" and re.search(r"(?<!-)voter", node["role"]) is not None
               for node in ask(machine, "node", "list") or []) == 3


class Reader:
    """Follows the tutorial's steps, and records the web pages that it fetches."""

    def __init__(self, page: Page, machines: list[Machine], patience_s: float):
        self.page = page
        self.patience_s = patience_s
        self.machines = {machine.name: machine for machine in machines}
        self.tokens: dict[str, str] = {}
        self.fetched: list[tuple[str, str]] = []  # The group's owner, and the page.

    def type(self, machine: Machine, commands: str) -> None:
        if "cluster status" in commands:  # The page says to repeat it until all are voters.
            wait_for(lambda: all(map(sees_three_voters, self.machines.values())),
                     "three voters are up", self.patience_s)
        token = {"TOKEN": self.tokens[machine.name]} if "TOKEN" in commands else {}
        output = self.page.type(machine_shell(machine.try_run), commands, replaced=token,
                                repeat="cluster status" in commands)
        if invited := re.findall(r"node invite (\S+)", commands):
            self.tokens = dict(zip(invited, dict.fromkeys(re.findall(r"hf1-\S+", output))))
        elif "curl -sS" in commands:
            self.fetched.append((owner_of(machine, "web"), output.splitlines()[-1]))

    def follow(self, step: re.Match[str]) -> None:
        if step["off"]:
            self.machines[step["off"]].cut_power()
        elif step["on"]:
            self.machines[step["on"]].boot()
        elif step["where"] == "each machine":
            at_once(list(self.machines.values()),
                    lambda machine: self.type(machine, step["commands"]))
        else:
            # In turn, because the order of the joins decides which node takes over.
            for name in step["where"].split(" and "):
                self.type(self.machines[name], step["commands"])


def follow_tutorial(machines: list[Machine], patience_s: float = 300) -> None:
    """Each machine has the release in SERVED_AT, LONG_LEASE as a drop-in of holdfastd, and its
    timing in /etc/long-lease. `patience_s` is the time within which all must become voters."""
    add_repository = pages.step("install.md", "apt update")
    for done in at_once(machines, lambda machine: machine.try_run("sh", "-ec", add_repository)):
        assert done.returncode == 0, done.stdout + done.stderr

    # The index of the Raft log, and the version with its build.
    varying = [r"(?<=index )\d+", r"(?<=:7400) +\d+\.\d+\.\d+ \S+"]
    with Page("tutorial.md", replaced={"10.0.0.": f"{NETWORK}."}, varying=varying) as page:
        steps = list(STEP.finditer(page.path.read_text()))
        assert sum(bool(step["commands"]) for step in steps) == len(page.steps)
        reader = Reader(page, machines, patience_s)
        for step in steps:
            reader.follow(step)

    assert reader.fetched == [(owner, f"Hello from {owner}") for owner in ("n1", "n2", "n1")]
