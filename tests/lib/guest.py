"""A machine with a kernel of its own, for what namespaces cannot show: Debian's, emulated by QEMU.

It stands on the bridge of a Site (tests/machines), beside its Machines, and obeys like them. Its
root is that of this machine, with the files in its directory `own` in front, and what it changes
there is gone when it is reset. /var/lib/holdfast is on a disk of its own and stays.

KVM is never used. Inside another virtual machine, /dev/kvm may open and yet run no guest, and QEMU
then hangs instead of falling back to emulation.
"""

import itertools
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time
from typing import Any, Optional

import machines
from initramfs import make_kernel, unpack
from machines import COMMAND_S, NETWORK, WITHOUT, Site, wait_for
from paths import TOP

AGENT_PROGRAM = TOP / "tests/machines/kernel/agent.py"
KERNEL = TOP / "build/kernel"
BOOT_S = 300  # Emulated beside much else; 15 on an idle machine.

# What would only make it slow to boot.
WITHOUT_TOO = """systemd-journald.service systemd-journald.socket systemd-journald-dev-log.socket
    systemd-journald-audit.socket systemd-tmpfiles-setup.service systemd-random-seed.service
    systemd-firstboot.service systemd-repart.service systemd-machine-id-commit.service
    dbus.service dbus.socket systemd-logind.service""".split()

AGENT = """[Service]
ExecStart=/usr/bin/python3 -I -S /opt/agent.py
OOMScoreAdjust=-1000
"""


def why_not() -> str:
    """Why there can be no guest here; "" if there can."""
    for program in ("qemu-system-x86_64", "modprobe", "cpio", "mkfs.ext4"):
        if shutil.which(program) is None:
            return f"{program} is missing: make deps FOR=kernel"
    if not os.path.exists("/dev/net/tun"):
        return "the network of a guest needs /dev/net/tun"
    return machines.why_not()


class Lines:
    """JSON objects, one a line, over a Unix socket of QEMU's."""

    def __init__(self, path: pathlib.Path):
        self.socket = socket.socket(socket.AF_UNIX)
        wait_for(lambda: self.socket.connect_ex(str(path)) == 0, f"QEMU listens on {path}")
        self.got = b""

    def send(self, message: dict[str, Any]) -> None:
        self.socket.sendall(json.dumps(message).encode() + b"\n")

    def read(self, seconds: float) -> dict[str, Any]:
        end = time.monotonic() + seconds
        while b"\n" not in self.got:
            self.socket.settimeout(max(end - time.monotonic(), 0.001))
            data = self.socket.recv(1 << 16)
            assert data, "QEMU has ended"
            self.got += data
        line, _, self.got = self.got.partition(b"\n")
        message: dict[str, Any] = json.loads(line)
        return message


class Emulated:
    """The hardware and the files of a guest. A subclass boots it, and runs commands in it."""

    def __init__(self, site: Site, name: str, number: int, disk_size: str = "256M"):
        self.site = site
        self.name = name
        self.address = f"{NETWORK}.{number}"
        self.folder = site.folder / name
        self.own = site.inside(self.folder / "own")
        self.process: Optional[subprocess.Popen[bytes]] = None
        site.run(f"""
            mkdir -p {self.folder}/below {self.folder}/own
            mount --bind / {self.folder}/below
            ip tuntap add {name} mode tap
            ip link set {name} master site up
            truncate -s {disk_size} {self.folder}/disk
            mkfs.ext4 -q {self.folder}/disk""")
        self.write("/etc/hostname", name + "\n")
        self.write("/etc/fstab", "")

    # ------------------------------------------------------------ its files, before it boots

    def write(self, path: str, text: str) -> None:
        file = self.own / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def link(self, path: str, to: str) -> None:
        file = self.own / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)
        file.symlink_to(to)

    def mask_units(self) -> None:
        """Leaves systemd only what a test needs."""
        for enabled in pathlib.Path("/etc/systemd/system").glob("*.wants/*"):
            self.link(f"/etc/systemd/system/{enabled.name}", "/dev/null")
        for unit in [*WITHOUT, *WITHOUT_TOO]:
            self.link(f"/etc/systemd/system/{unit}", "/dev/null")
        for generator in pathlib.Path("/lib/systemd/system-generators").iterdir():
            self.link(f"/etc/systemd/system-generators/{generator.name}", "/dev/null")

    # ------------------------------------------------------------ its life

    def power_on(self, options: str, kernel_options: str) -> None:
        """Starts QEMU. A reset only switches the guest off: after one that QEMU makes itself, code
        that it has translated makes the next kernel take minutes to unpack."""
        self.site.inside(self.folder / "qmp").unlink(missing_ok=True)
        words = f"""qemu-system-x86_64 -accel tcg -machine q35 -m 640 -nodefaults
            -display none -no-reboot -qmp unix:qmp,server=on,wait=off
            -drive file=disk,format=raw,if=none,id=disk -device virtio-blk-pci,drive=disk
            -netdev tap,id=net,ifname={self.name},script=no,downscript=no
            -device virtio-net-pci,netdev=net,mac=52:54:00:00:00:{self.address.split(".")[3]:0>2}
            -virtfs local,path=below,mount_tag=below,security_model=passthrough,readonly=on
            -virtfs local,path=own,mount_tag=own,security_model=passthrough,readonly=on
            {options}""".split()
        self.process = subprocess.Popen(
            [*self.site.enter, "env", f"--chdir={self.folder}", *words, "-append",
             f"console=ttyS0 panic=-1 nokaslr mitigations=off {kernel_options}"],
            stdin=subprocess.DEVNULL, start_new_session=True)
        self.qmp = Lines(self.site.inside(self.folder / "qmp"))
        self.qmp.read(60)
        self.qmp.send({"execute": "qmp_capabilities"})

    def order(self, command: str) -> None:
        """To QEMU: "stop" has all of it stand still, its clocks, too, until "cont"."""
        self.qmp.send({"execute": command})

    def wait_for_reset(self, seconds: float) -> float:
        """Returns when it was, as time.time() has it. From then on it is off."""
        while (said := self.qmp.read(seconds)).get("event") != "SHUTDOWN":
            pass
        assert self.process is not None
        self.process.wait(10)
        self.qmp.socket.close()
        return said["timestamp"]["seconds"] + said["timestamp"]["microseconds"] / 1e6


class Guest(Emulated):
    """A guest with systemd. It has each of initramfs.WATCHDOGS."""

    def __init__(self, site: Site, name: str, number: int):
        super().__init__(site, name, number)
        self.numbers = itertools.count(1)
        self.write("/opt/agent.py", AGENT_PROGRAM.read_text())
        self.write("/usr/lib/systemd/system/agent.service", AGENT)
        self.mask_units()
        self.enable("agent.service")

    def install(self, package: pathlib.Path) -> None:
        """The files of a Debian package."""
        unpack(package, self.own)

    def enable(self, unit: str) -> None:
        self.link(f"/etc/systemd/system/multi-user.target.wants/{unit}",
                  f"/lib/systemd/system/{unit}")

    def start(self) -> None:
        make_kernel(KERNEL)
        site_folder = self.site.inside(self.folder)
        for file in ("vmlinuz", "initramfs"):
            shutil.copy(KERNEL / file, site_folder)
        (site_folder / "agent").unlink(missing_ok=True)
        self.power_on(
            """-serial file:console -kernel vmlinuz -initrd initramfs
            -global ICH9-LPC.noreboot=off -device i6300esb
            -chardev socket,path=agent,server=on,wait=off,id=agent -device virtio-serial
            -device virtserialport,chardev=agent""",
            f"address={self.address}/24 systemd.show_status=0 systemd.unit=multi-user.target")
        self.agent = Lines(site_folder / "agent")

    def booted(self) -> None:
        """Waits until it can be used."""
        while self.agent.read(BOOT_S)["id"] != 0:
            pass

    def wait_for_reset(self, seconds: float) -> float:
        when = super().wait_for_reset(seconds)
        self.agent.socket.close()
        return when

    def try_run(self, *command: object) -> "subprocess.CompletedProcess[str]":
        number = next(self.numbers)
        words = [str(word) for word in command]
        self.agent.send({"id": number, "command": words, "seconds": COMMAND_S})
        while (said := self.agent.read(COMMAND_S + 10))["id"] != number:
            pass
        return subprocess.CompletedProcess(words, *said["answer"])

    def run(self, *command: object) -> str:
        done = self.try_run(*command)
        assert done.returncode == 0, f"{self.name}: {command}: {done.stdout}{done.stderr}"
        return done.stdout

    def console(self) -> str:
        return self.site.inside(self.folder / "console").read_text(errors="replace")
