"""What an operator does. Each method is a kind of event. It may return how to undo it.

Any command may be refused, since faults may be in the way. That is no finding. But a command that
exits with 0 makes a claim, which goes into the record.
"""

import json
import os
import subprocess
import tempfile
import time
from typing import Optional

from faults.identities import token_in
from hosts import Host
from paths import RELEASE_BIN

from .duty import NEWCOMER, REBOOTS
from .exemptions import Exemption
from .lab import POWER
from .record import Forecast, Success
from .scene import Scene, Undo

DEFINITION = "/shared/cluster.toml"
SHUTDOWN_SECONDS = 60  # Then the operator presses the reset button.


class Operator:
    def __init__(self, scene: Scene, spare: Optional[Host]):
        """`spare` is the machine that can join."""
        self.scene, self.lab, self.workload = scene, scene.lab, scene.workload
        self.group, self.spare = scene.workload.group, spare
        self.starts = 0  # How often the operator has asked for the service.
        self.is_starting = False
        self.is_undisturbed = False  # Clients are served, and the step has no other event.
        self.drills: dict[str, Forecast] = {}  # By node. They hold until the next step is over.

    def claim(self, words: str, left: Optional[Host] = None) -> bool:
        """Types a command whose success means that the service runs."""
        if self.scene.holdfast(words, avoid=left) is None:
            return False
        self.scene.record.successes.append(
            Success(words, self.lab.now(), left.name if left else ""))
        return True

    def mode(self, kind: str, on: str, off: str) -> Undo:
        def undo() -> bool:
            self.scene.set_mode(kind, False)
            if self.scene.holdfast(off, seconds=60) is None:
                return False
            self.scene.set_mode(kind, None)
            self.scene.record.successes.append(Success(off, self.lab.now()))
            return True
        self.scene.set_mode(kind, False)
        starts = self.starts
        is_done = self.scene.holdfast(on) is not None
        self.scene.set_mode(kind, is_done and starts == self.starts and not self.is_starting)
        return undo

    def forget_offlines(self) -> None:
        """The operator has asked for the service since."""
        self.starts += 1
        for kind in {"offline", "instructed-offline"} & set(self.scene.modes):
            self.scene.set_mode(kind, False)

    def offline_with(self, kind: str, options: str) -> Undo:
        back = self.mode(kind, f"group offline {self.group} --wait{options}",
                         f"group online {self.group} --wait")

        def undo() -> bool:
            self.forget_offlines()
            if "stop" in self.scene.modes:
                self.scene.set_mode("stop", False)
            return back()
        return undo

    def offline(self) -> Undo:
        return self.offline_with("offline", "")

    def instructed_offline(self) -> Undo:
        return self.offline_with("instructed-offline", f" --set {self.workload.instruction}")

    def stop(self) -> Undo:
        return self.mode("stop", "cluster stop --yes", "cluster start")

    def maintenance(self) -> Undo:
        return self.mode("maintenance", "cluster maintenance on", "cluster maintenance off --wait")

    def apply(self) -> None:
        """The definition wants the service online. It may end a stop only if it says so."""
        self.forget_offlines()
        self.is_starting = True
        said = self.scene.holdfast(f"apply {DEFINITION} --yes --wait") or ""
        self.is_starting = False
        self.forget_offlines()
        if "stop" in self.scene.modes and ("cluster stop" in said or "cluster start" in said):
            self.scene.set_mode("stop", False)

    def move(self) -> None:
        if self.scene.is_steady():
            self.claim(f"group move {self.group} --wait", self.scene.owner())
        else:
            self.scene.holdfast(f"group move {self.group} --wait")

    def cancel(self) -> None:
        self.scene.holdfast(f"group move {self.group}; holdfast group cancel {self.group}")

    def drain(self, host: Host) -> Undo:
        def undo() -> bool:
            if host.name not in self.scene.strangers:
                self.scene.holdfast(f"node resume {host.name}", host, 10)
                shown = self.scene.holdfast(f"--json node show {host.name}", host, 10)
                if shown is None or json.loads(shown)["state"] != "Up":
                    return False
            self.lab.change("drain", [host], -1)
            return True
        self.lab.change("drain", [host], 1)
        words = f"node pause {host.name} --drain --wait"
        if host == self.scene.owner() and self.scene.is_steady():
            self.claim(words, host)
        else:
            self.scene.holdfast(words, host)
        return undo

    def evict(self, host: Host) -> Undo:
        undo = self.drain(host)
        if self.scene.holdfast(f"node evict {host.name}", host) is not None:
            self.scene.strangers.add(host.name)
            self.scene.note_duty()
        return undo

    def join(self) -> Optional[Undo]:
        host, self.spare = self.spare, None
        if host is None:
            return None
        self.scene.strangers.add(host.name)
        self.lab.start([host])
        self.lab.change(NEWCOMER, [host], 1)
        self.workload.prepare(host)
        command = ""

        def finish() -> bool:
            nonlocal command
            if (member := self.scene.console(avoid=host)) is None:
                return False
            command = command or self.workload.invite(member, host).replace("\n", " --timeout 60\n")
            if not command or self.workload.try_type(host, command).returncode != 0:
                return False
            self.scene.strangers.remove(host.name)
            self.workload.try_type(member, self.workload.commands_for_member(host))
            return True
        return None if finish() else finish

    def drill(self, host: Host) -> None:
        if (console := self.scene.console(avoid=host)) is None:
            return
        is_sound = not any(self.scene.situation().nodes.values())
        done = self.workload.try_type(
            console, f"holdfast --timeout 90 cluster drill {host.name} --yes")
        if done.returncode == 0 or is_sound:  # Otherwise it may rightly fail for another reason.
            self.drills[host.name] = Forecast("cluster drill", done.returncode == 0, "", 0)
        else:
            self.scene.record.waived.append(Exemption.REFUSED_DRILL)
        if done.returncode != 0 and "drain" not in self.lab.holding(host.name):
            self.scene.holdfast(f"node resume {host.name}", host, 10)

    def roll(self) -> Optional[Undo]:
        """From the machine outside, as its command cannot outlive a node's reboot."""
        invitation = self.scene.holdfast(f"user invite operator-{self.lab.now():.0f} --full")
        if invitation is None:
            return None
        reboot = f"{self.lab.shared(POWER)}/{{node}}.wanted-reboot"
        with tempfile.TemporaryDirectory() as logins:
            self.type_outside(logins, "login", token_in(invitation))
            is_done = self.type_outside(logins, "--connect", "login:n1-cluster", "--timeout", "90",
                                        "cluster", "roll", "--", "touch", reboot)
        if is_done:
            self.scene.record.successes.append(Success("cluster roll", self.lab.now()))
            return None
        return self.give_up_roll()

    def type_outside(self, logins: str, *words: str) -> bool:
        done = subprocess.run(
            ["nsenter", f"--net={self.lab.outside_network()}", RELEASE_BIN / "holdfast", *words],
            capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False,
            env={"PATH": os.environ["PATH"], "HOLDFAST_LOGINS": logins})
        self.lab.note(f"outside# holdfast {' '.join(words)}\n{done.stdout}{done.stderr}"
                      f"[exit status {done.returncode}]")
        return done.returncode == 0

    def give_up_roll(self) -> Undo:
        """Any node may have stayed paused."""
        hosts = self.scene.members()

        def undo() -> bool:
            if self.scene.holdfast("node list", seconds=10) is None:
                return False
            self.scene.holdfast("cluster roll --abort", seconds=10)
            for host in hosts:
                self.scene.holdfast(f"node resume {host.name}", seconds=10)
            self.lab.change("drain", hosts, -1)
            return True
        self.lab.change("drain", hosts, 1)
        return undo

    def reboot(self, host: Host) -> None:
        if not self.scene.is_awake(host):
            return
        self.lab.change(REBOOTS, [host], 1)
        self.workload.try_type(host, "systemctl reboot")
        end = self.lab.now() + SHUTDOWN_SECONDS
        while REBOOTS in self.lab.holding(host.name) and self.lab.now() < end:
            time.sleep(0.2)
        if REBOOTS in self.lab.holding(host.name):
            self.lab.note(f"{host.name} does not shut down, and is reset")
            for by in (1, -1):
                self.lab.change("power-cut", [host], by)
            self.lab.holds[host.name].pop(REBOOTS, None)
            self.scene.note_duty()

    def systemctl_restart(self, host: Host) -> None:
        unit, now = self.workload.unit, self.scene.situation()
        if (unit != "holdfastd" and self.is_undisturbed and host in self.scene.members()
                and not any(now.nodes.values()) and not self.scene.modes):
            if fault := self.fault_of_restart(host, unit):
                self.scene.record.bad_restarts.append(f"on {host.name} {fault}")
        elif self.scene.is_awake(host):
            # As a package's script does it, which starts nothing that was not running.
            self.workload.try_type(host, f"timeout 90 systemctl try-restart {unit}")
            time.sleep(2)

    def fault_of_restart(self, host: Host, unit: str) -> str:
        """As configuration management does it, on a node that runs the unit or not."""
        def run() -> str:
            return host.sh(f"! systemctl is-active -q {unit} || systemctl show -p MainPID {unit}")

        def failures() -> set[str]:
            events = self.scene.holdfast("events", seconds=10) or ""
            return {line for line in events.splitlines() if "-> Failed" in line}
        before, known = run(), failures()
        if not before:  # A node that has just booted or joined needs a moment.
            self.workload.try_type(host, "for i in $(seq 30); do systemctl cat "
                                   f"{unit} | grep -q zz-holdfast && break; sleep 1; done")
        status = self.workload.try_type(host, f"timeout 90 systemctl restart {unit}").returncode
        time.sleep(2)
        if not before:
            return "started a unit that the cluster does not run there" if run() else ""
        if status != 0 or run() in ("", before):
            return f"exited with {status}, and did not restart the unit"
        return "counted as a failure" if failures() - known else ""

    def good_edit(self) -> None:
        self.workload.edits = self.workload.good_edit
        for host in filter(self.scene.is_awake, self.scene.members()):
            self.lab.rewrite_config(host)
        if self.scene.is_steady():  # A restart would start what the operator has stopped.
            self.claim(f"resource restart {self.workload.resource} {self.workload.restart_option}")
