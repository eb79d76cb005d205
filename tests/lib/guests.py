"""Guests for the machines of tests/lib/hosts.py: a libvirtd for each, and the counting guest.

    give_libvirt(hosts)
    guest = Guest(hosts, "g1")
    n1.holdfast("resource", "create", "group/g1", "--type", "vm", *guest.properties)

Each libvirtd is the unit guests.service, answers as qemu:///system, and takes migrations by TCP.
Its guests run as libvirt's user.
"""
import os
import shutil
import socket
import subprocess
import uuid

from hosts import Host, wait_for
from paths import TOP
from safety import assert_safe

FILES = TOP / "tests/machines/guests"
SHARED = "/shared/guests"
LIBVIRT = "/tmp/libvirt"  # On each machine: DIR of tests/machines/guests/libvirtd.
# What libvirt has found out about qemu, kept between runs. libvirt sees when it is out of date.
CACHE = TOP / "build/guests/capabilities"
GUEST_UID = 64055
UNIT = """[Service]
ExecStart={shared}/libvirtd {folder} {shared}/capabilities {address}
Environment=GUEST_USER=libvirt-qemu
KillMode=process
"""
# The disk that a guest writes. libvirt takes /shared for local storage, and migrates a guest only
# if it does not know of a disk there.
DISKS = {
    "": {},
    "known": {"<serial": """<disk type='file'><driver type='raw'/>
        <source file='@DIR@/@NAME@.img'/><target dev='hda'/></disk><serial"""},
    "hidden": {"</domain>": """<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>
        <arg value='-blockdev'/>
        <arg value='driver=raw,node-name=data,file.driver=file,file.filename=@DIR@/@NAME@.img'/>
        <arg value='-device'/><arg value='ide-hd,drive=data'/></commandline></domain>"""},
}


def why_no_guests() -> str:
    """Why there can be no guests here; "" if there can."""
    programs = ["/usr/sbin/libvirtd", "virsh", "qemu-system-x86_64", "qemu-img", "nasm"]
    missing = [program for program in programs if not shutil.which(program)]
    return f"guests need {', '.join(missing)}: make deps FOR=test-all" if missing else ""


def start_libvirt(host: Host) -> None:
    host.sh("systemctl start guests")
    wait_for(lambda: host.succeeds("virsh -c qemu:///system uri"), "libvirtd answers", 60)


def signal_libvirt(host: Host, signal: str) -> None:
    """To libvirtd alone, not to its guests."""
    host.sh(f"systemctl kill --kill-whom=main --signal={signal} guests")


def despite_the_cluster(name: str) -> str:
    """Put this before a command that starts or receives the guest where its cluster refuses it."""
    return f"flock /run/libvirt/qemu/{name}.permit"


def assemble_guest_image(host: Host) -> None:
    """Creates the guests' directory on /shared, with the floppy that they boot from."""
    shared = host.path(SHARED)
    shared.mkdir()
    subprocess.run(["nasm", "-f", "bin", "-o", shared / "counter.img", FILES / "counter.asm"],
                   check=True)


def with_used_memory(host: Host, filled_mib: int, rewritten_mib: int = 0) -> dict[str, str]:
    """The `changes` for a Guest that fills so much memory, and keeps rewriting a part of it."""
    image = f"filled-{filled_mib}-{rewritten_mib}.img"
    subprocess.run(["nasm", "-f", "bin", f"-DFILL_MIB={filled_mib}", FILES / "counter.asm",
                    *([f"-DREWRITE_MIB={rewritten_mib}"] if rewritten_mib else []),
                    "-o", host.path(f"{SHARED}/{image}")], check=True)
    return {"counter.img": image, "'MiB'>2<": f"'MiB'>{filled_mib + 8}<"}


def give_libvirt(hosts: list[Host], listens: bool = True) -> None:
    """Without `listens`, no libvirtd has a TCP port."""
    assemble_guest_image(hosts[0])
    shared = hosts[0].path(SHARED)
    shutil.copy(FILES / "libvirtd", shared)
    CACHE.mkdir(parents=True, exist_ok=True)
    shutil.copytree(CACHE, shared / "capabilities")
    for host in hosts:
        host.write("/etc/systemd/system/guests.service",
                   UNIT.format(shared=SHARED, folder=LIBVIRT,
                               address=host.address if listens else ""))
        host.sh(f"ln -sfT {LIBVIRT}/run/libvirt /run/libvirt; systemctl start guests")
    for host in hosts:
        start_libvirt(host)
    hosts[0].sh("virsh -c qemu:///system domcapabilities --emulatorbin /usr/bin/qemu-system-x86_64")
    for found in (shared / "capabilities").glob("*.xml"):
        # Tests of other files may be reading the cache.
        os.replace(shutil.copy(found, CACHE.parent / f"new.{os.getpid()}"), CACHE / found.name)


def give_swtpm(host: Host) -> None:
    """Lets its guests have an emulated TPM. That gets no certificates, since there is no CA."""
    host.write(f"{LIBVIRT}/bin/swtpm_setup", """#!/bin/sh
        for word; do
            shift
            case $word in --create-*-cert | --createek) ;; *) set -- "$@" "$word" ;; esac
        done
        PATH=/usr/bin:/bin exec swtpm_setup "$@"
        """, 0o755)
    host.write(f"{LIBVIRT}/etc/swtpm_setup.conf", "")
    host.sh(f"ln -sf /usr/bin/swtpm /usr/bin/swtpm_ioctl {LIBVIRT}/bin/")


def with_uefi(host: Host) -> dict[str, str]:
    """The `changes` for a Guest with UEFI variables. Its firmware only halts."""
    host.path(f"{SHARED}/code.fd").write_bytes(b"\xf4" * 65536)
    host.path(f"{SHARED}/vars.fd").write_bytes(bytes(4096))
    return {"</os>": "<loader readonly='yes' type='pflash'>@DIR@/code.fd</loader>"
                     "<nvram template='@DIR@/vars.fd'/></os>"}


class Guest:
    """A counting guest. Its XML file, its console and its saved states are on /shared."""

    def __init__(self, hosts: list[Host], name: str, changes: dict[str, str] | None = None,
                 disk: str = ""):
        """`changes` replaces texts in counter.xml. `disk` is a key of DISKS."""
        self.hosts = hosts
        self.name = name
        self.uuid = str(uuid.uuid4())
        self.xml = f"{SHARED}/{name}.xml"
        self.state_path = f"{SHARED}/{name}.states"
        self.properties = [f"Domain={self.xml}", f"StatePath={self.state_path}",
                           "MigrationUri=qemu+tcp://{host}/system"]
        text = (FILES / "counter.xml").read_text()
        own = {"@NAME@": name, "@UUID@": self.uuid, "@DIR@": SHARED}
        for old, new in {**DISKS[disk], **(changes or {}), **own}.items():
            text = text.replace(old, new)
        hosts[0].write(self.xml, text)
        hosts[0].path(self.state_path).mkdir()
        self.image = f"{SHARED}/{name}.img"
        if disk:
            hosts[0].write(self.image, "tick".ljust(1 << 20, "\0"),
                           0o600 if disk == "known" else 0o666)

    def ticks_on_disk(self) -> int:
        return int.from_bytes(self.living_host().path(self.image).read_bytes()[4:8], "little")

    def living_host(self) -> Host:
        return next(host for host in self.hosts if host.machine.pid != 0)

    def console(self) -> list[str]:
        """The whole lines that it has written, on whichever machine."""
        path = self.living_host().path(f"{SHARED}/{self.name}.console")
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def boots(self) -> int:
        """How often it has begun to count. Fails if it has ever skipped or repeated a number, as a
        second copy or an old state would."""
        lines = self.console()
        # A guest that is turned off in the middle of a line leaves it for the next boot to end.
        boots = [i for i, line in enumerate(lines) if line == "1" or lines[i + 1:i + 2] == ["2"]]
        for first, end in zip(boots, [*boots[1:], len(lines)]):
            numbers = [int(line) for line in lines[first + 1:end] if line.isdecimal()]
            assert_safe(numbers == list(range(2, len(numbers) + 2)), f"{self.name} counted {lines}")
        return len(boots)

    def wait_until_it_counts(self) -> None:
        before = len(self.console())
        wait_for(lambda: len(self.console()) > before + 1, f"{self.name} counts", 60)

    def pids(self, host: Host) -> list[int]:
        """Of its qemu on that machine, running or paused."""
        return host.pids(f"^/usr/bin/qemu-system-x86_64 -name guest={self.name},")

    def states(self) -> list[str]:
        """The kinds of its files in StatePath, but for the mark that it has run, and the stamps."""
        kinds = [path.suffix[1:] for path in self.living_host().path(self.state_path).rglob("*")
                 if not path.is_dir() and ".kept-" not in path.parent.name]
        return sorted(kind.partition("-")[0] for kind in kinds if kind not in ("ran", "disks"))

    def press(self, host: Host, letter: str) -> None:
        """See counter.asm."""
        with socket.socket(socket.AF_UNIX) as keyboard:
            keyboard.connect(str(host.path(f"{LIBVIRT}/run/{self.name}.keyboard")))
            keyboard.sendall(letter.encode())
            keyboard.recv(1)  # qemu has taken the connection.
