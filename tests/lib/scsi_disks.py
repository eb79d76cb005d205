"""A shared disk with SCSI persistent reservations, which refuses the writes of all but its holder.

    with scsi_disk(machines) as disk:        # /dev/sdx on each of them, all zeros
        disk.set(hangs=["n1"])

scsi_target/target.py keeps the reservation, and serves the blocks. Programs that start after plug()
reach it by SG_IO, through scsi_target/shim.c.
"""
import contextlib
import ctypes
import functools
import json
import os
import pathlib
import socket
import stat
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any, Optional

from disks import Disk, attach, why_no_disks
from machines import Machine

SOURCES = pathlib.Path(__file__).parent / "scsi_target"
SHIM = "/usr/local/lib/scsi-shim.so"


def why_no_scsi_disks() -> str:
    try:
        os.close(os.open("/dev/fuse", os.O_RDWR))
    except OSError as error:
        return f"SCSI disks need FUSE: /dev/fuse: {error.strerror}"
    return why_no_disks()


@functools.cache
def shim() -> bytes:
    with tempfile.TemporaryDirectory() as directory:
        built = pathlib.Path(directory, "shim.so")
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", built, SOURCES / "shim.c"],
                       check=True)
        return built.read_bytes()


def mount_file(fuse: int) -> int:
    """Mounts the one file that `fuse` serves, on no directory. Returns the mount's descriptor."""
    def call(*arguments: object) -> int:
        result = int(ctypes.CDLL(None, use_errno=True).syscall(*arguments))
        assert result >= 0, os.strerror(ctypes.get_errno())
        return result
    fsopen, fsconfig, fsmount = 430, 431, 432
    context = call(fsopen, b"fuse", 1)
    for name, value in {"fd": fuse, "rootmode": 100000, "user_id": 0, "group_id": 0}.items():
        call(fsconfig, context, 1, name.encode(), str(value).encode(), 0)
    call(fsconfig, context, 0, b"allow_other", None, 0)
    call(fsconfig, context, 6, None, None, 0)
    mount = call(fsmount, context, 1, 0)
    os.close(context)
    return mount


class ScsiDisk(Disk):
    def __init__(self, name: str, megabytes: int):
        super().__init__(name, megabytes)
        self.control, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with other:
            self.target = subprocess.Popen([sys.executable, SOURCES / "target.py", str(self.image)],
                                           stdin=other.fileno(), pass_fds=[self.image])

    def plug(self, machine: Machine) -> None:
        if not machine.path(SHIM).exists():
            machine.path(SHIM).write_bytes(shim())
            machine.path("/etc/ld.so.preload").write_text(SHIM + "\n")
        if machine.name in self.loops:
            os.close(self.loops.pop(machine.name))
        fuse = os.open("/dev/fuse", os.O_RDWR)
        mount = mount_file(fuse)
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.bind(str(machine.path("/run/scsi-new")))
            listener.listen()
            socket.send_fds(self.control, [machine.name.encode()], [fuse, listener.fileno()])
        os.close(fuse)
        with open(f"/proc/self/fd/{mount}", "r+b", 0) as file:
            loop = self.loops[machine.name] = attach(file.fileno())
        os.close(mount)
        number = os.fstat(loop).st_rdev
        machine.path("/run/scsi-new").rename(machine.path(f"/run/scsi-{number}"))
        machine.path(self.path).unlink(missing_ok=True)
        os.mknod(machine.path(self.path), stat.S_IFBLK | 0o660, number)

    def set(self, **changes: object) -> Any:
        """Changes the target's state, and returns it. `hangs` and `fails` list machines by name;
        `persists`, `aborts` and `enforces` are switches. `keys` and `refused`, a count of writes,
        are by name. `log` has the last commands, as [name, action, key, other key]; `asked` counts
        all commands by name. `last_write` is put on the disk just before the next registration.
        `supports` False: no reservations. `initiators` maps a machine to another whose initiator it
        shares. `delays` holds back each [name, action or "write"]; `delayed` names who waits.
        `type` is the reservation's. With `hidden_paths`, writes alternate between two paths of a
        hypervisor. `refuses` lists machines that cannot write, whatever their keys. The hypervisors
        of `returned` have a path that is not registered yet, and gets their commands first."""
        self.control.send(json.dumps(changes).encode())
        return json.loads(self.control.recv(1 << 16))

    def holder(self) -> Optional[str]:
        name: Optional[str] = self.set()["holder"]
        return name

    def forget(self) -> None:
        self.set(keys={}, holder=None)

    def close(self) -> None:
        self.control.close()
        self.target.wait()
        super().close()


@contextlib.contextmanager
def scsi_disk(machines: list[Machine], name: str = "sdx", megabytes: int = 256,
              mkfs: Optional[str] = None) -> Iterator[ScsiDisk]:
    with contextlib.closing(ScsiDisk(name, megabytes)) as disk:
        for machine in machines:
            disk.plug(machine)
        try:
            if mkfs:
                machines[0].run(*mkfs.split(), disk.path)
            yield disk
        finally:
            for machine in machines:  # Another test's disk may get the device's number.
                machine.path(disk.path).unlink(missing_ok=True)
