"""Types docs/tutorial.md into three machines, with real nginx, a floating IP and a power cut."""
import pathlib
import re
import shutil

import pytest
from machines import NETWORK, PATH, Machine, at_once, site, wait_for, why_not
from nodes import CONFIG, ask, owner_of
from typed_pages import Page, machine_shell

pytestmark = [
    pytest.mark.skipif(why_not() != "", reason=why_not()),
    # The machines reach no mirror, so their `apt install` must find nginx installed.
    pytest.mark.skipif(not shutil.which("nginx", path=PATH), reason="needs nginx"),
]

# A block of commands, or a sentence that asks the reader to do something.
STEP = re.compile(r"^On (?P<where>[\w ]+):\n\n```sh\n(?P<commands>.*?)^```"
                  r"|\*\*Cut the power of (?P<off>n\d)\.\*\*"
                  r"|\*\*Power (?P<on>n\d) on\.\*\*"
                  r"|(?P<voters>Repeat this until all three nodes)", re.M | re.S)

# A busy host can stall a node for longer than the default lease, which would move the group.
LONG_LEASE = f"""[Service]
ExecStartPre=+sh -c 'grep -q ^lease_ms {CONFIG} || cat /etc/long-lease >>{CONFIG}'
"""


def prepare(machine: Machine, package: pathlib.Path) -> None:
    machine.path(f"/root/{package.name}").write_bytes(package.read_bytes())
    machine.path("/etc/long-lease").write_text("[timing]\nlease_ms = 10000\n")
    drop_ins = machine.path("/etc/systemd/system/holdfastd.service.d")
    drop_ins.mkdir()
    (drop_ins / "lease.conf").write_text(LONG_LEASE)


def sees_three_voters(machine: Machine) -> bool:
    return sum(node["state"] == "Up" and re.search(r"(?<!-)voter", node["role"]) is not None
               for node in ask(machine, "node", "list") or []) == 3


class Reader:
    """Follows the tutorial's steps, and records the web pages that it fetches."""

    def __init__(self, page: Page, machines: list[Machine]):
        self.page = page
        self.machines = {machine.name: machine for machine in machines}
        self.tokens: dict[str, str] = {}
        self.fetched: list[tuple[str, str]] = []  # The group's owner, and the page.

    def type(self, machine: Machine, commands: str) -> None:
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
        elif step["voters"]:
            wait_for(lambda: all(map(sees_three_voters, self.machines.values())),
                     "three voters are up", 300)
        elif step["where"] == "each machine":
            at_once(list(self.machines.values()),
                    lambda machine: self.type(machine, step["commands"]))
        else:
            # In turn, because the order of the joins decides which node takes over.
            for name in step["where"].split(" and "):
                self.type(self.machines[name], step["commands"])


def test_the_floating_ip_serves_before_and_after_the_power_cut(package: pathlib.Path) -> None:
    # The index of the Raft log, and the version with its build.
    varying = [r"(?<=index )\d+", r"(?<=:7400) +\d+\.\d+\.\d+ \S+"]
    with Page("tutorial.md", replaced={"10.0.0.": f"{NETWORK}."}, varying=varying) as page:
        steps = list(STEP.finditer(page.path.read_text()))
        assert sum(bool(step["commands"]) for step in steps) == len(page.steps)
        with site(3) as machines:
            at_once(machines, lambda machine: prepare(machine, package))
            reader = Reader(page, machines)
            for step in steps:
                reader.follow(step)

    assert reader.fetched == [(owner, f"Hello from {owner}") for owner in ("n1", "n2", "n1")]
