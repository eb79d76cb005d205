"""Two guests with systemd and a DRBD disk, as docs/how-to/nfs-on-drbd.md sets them up."""

import collections
import contextlib
import itertools
import secrets
import socket
import sys
import textwrap
import time

from database import repeating_beside
from machines import at_once, wait_for
from nfs_client import Server
from paths import TOP
from safety import assert_safe
from storage_guest import BOOT, CLIENTS, SHELL_PORT, LeanGuest, address, socket_in
from storage_lab import API_PORT, PATIENCE_S, Lab, Node, storage_lab, timing

FLOATING = address(CLIENTS, 80)

# The packages of NFS are only unpacked, so their users and configuration files are missing.
# systemd gets only the units of NFS. The agent lists all units, which is slow in an emulation.
SYSTEMD = """
grep -q ^_rpc: etc/passwd || echo _rpc:x:64001:65534::/run/rpcbind:/bin/false >>etc/passwd
cp usr/share/nfs-common/conffiles/*.conf etc
cp usr/share/nfs-kernel-server/conffiles/etc.exports etc/exports
cd usr/lib/systemd
mkdir /changes/system /changes/system-generators
cp -P system/*nfs* system/rpc* system/n[es]*.target /own/opt/shell.service /changes/system
cp system-generators/rpc-pipefs-generator /changes/system-generators
for directory in system system-generators; do mount --bind /changes/$directory $directory; done
mount -t tmpfs tmpfs /root/etc/systemd/system
mkdir -m 1777 /root/run/rpcbind
exec switch_root /root /lib/systemd/systemd --unit=shell.service --show-status=0
"""

Write = collections.namedtuple("Write", "number host sent acknowledged")


def until(condition, what):
    """Polls slowly, because each question makes the leader contact both guests."""
    return wait_for(lambda: condition() or time.sleep(2), what, 2 * PATIENCE_S)


def manual(containing):
    """The first block of the how-to that contains the text, for the lab's disks and networks."""
    blocks = (TOP / "docs/how-to/nfs-on-drbd.md").read_text().split("```")[1::2]
    text = textwrap.dedent(next(one for one in blocks if containing in one).partition("\n")[2])
    for old, new in {"/dev/sdx": "/dev/vdb", "10.0.0.": f"10.99.{CLIENTS}.", "10.0.1.": "10.99.1.",
                     "/usr/lib/": "/usr/local/lib/", "apt install": ":"}.items():
        text = text.replace(old, new)
    return text


class DrbdNode(Node):
    def __init__(self, lab, number):
        super().__init__(lab, number)
        self.options = f"-drive file=../lun{number},format=raw,if=none,id=lun " \
            "-device virtio-blk-pci,drive=lun"
        self.write("/opt/boot", BOOT[:BOOT.index("exec switch_root")] + SYSTEMD)
        self.write("/opt/shell.service",
                   "[Unit]\nDefaultDependencies=no\nWants=rpcbind.socket\n"
                   "[Service]\nDelegate=yes\n"
                   f"ExecStart=busybox nc -ll -p {SHELL_PORT} -e /bin/dash")
        self.write("/etc/resolv.conf", "")
        # drbdadm would report the installation to its makers. Emulated peers answer slowly.
        self.write("/etc/drbd.d/global_common.conf",
                   "global { usage-count no; }\ncommon { net { ping-timeout 50; } "
                   "disk { c-plan-ahead 0; resync-rate 50M; } }\n")
        self.write("/etc/drbd.d/nfs.res", manual("resource nfs"))

    def boot(self):
        LeanGuest.boot(self)
        self.sh(f"socat TCP-LISTEN:{API_PORT},fork,nodelay UNIX:/run/holdfast/api.sock &")
        self.start_holdfast()

    def drbd(self):
        return self.try_sh("cat /proc/drbd").stdout


class DrbdLab(Lab):
    node_type = DrbdNode
    timing = timing(30000)

    def start_target(self):
        self.sh("truncate -s 32M lun1 lun2")

    def attributes(self, name):
        """The nodes that have the attribute."""
        return {one["node"] for one in self.ask("attribute list")["attributes"]
                if one["name"] == name}

    def wait_until_in_sync(self):
        for node in self.nodes:
            until(lambda: self.is_online(f"disks@{node.name}", node), f"{node.name} runs DRBD")
            until(lambda: "UpToDate/UpToDate" in node.drbd(), f"{node.name} is in sync")
        until(lambda: not self.attributes("outdated-disk"), "no node is outdated")
        until(lambda: len(self.attributes("master-disk")) == 2, "both nodes have a score")


@contextlib.contextmanager
def drbd_lab(logs):
    with storage_lab(logs, kind=DrbdLab) as lab:
        lab.start()
        at_once(lab.nodes, lambda node: node.sh(manual("apt install") + manual("create-md")))
        lab.nodes[0].sh(manual("mkfs"))
        try:
            yield lab
        finally:
            (logs / "events").write_text(lab.try_holdfast("events --limit 1000").stdout)
            for node in filter(Node.is_on, lab.nodes):
                node.try_sh(f"cp -r /var/lib/holdfast/resources /var/log/lab/{node.name}")


class Clients(contextlib.ExitStack):
    """Write to one file, through the floating IP and through the address of each node."""

    def __init__(self, lab):
        super().__init__()
        self.numbers = itertools.count()
        self.writes = []
        self.reader = Server(lambda: socket_in(lab.site), FLOATING, PATIENCE_S)
        self.file = self.reader.open(b"/srv/nfs/share", secrets.token_hex().encode())
        for host in (FLOATING, *(address(CLIENTS, node.number) for node in lab.nodes)):
            server = Server(socket.socket, host, PATIENCE_S)
            self.enter_context(repeating_beside(lab.site.pid, lambda s=server: self.write(s), 0.5))

    def write(self, server):
        number, sent = next(self.numbers), time.monotonic()
        with contextlib.suppress(OSError):
            server.write(self.file, number, b"x")
            self.writes.append(Write(number, server.host, sent, time.monotonic()))

    def wait_for_writes(self, node):
        now = time.monotonic()
        for host in (FLOATING, address(CLIENTS, node.number)):
            until(lambda: sum(one.host == host and one.sent > now for one in self.writes) >= 3,
                  f"{host} acknowledges writes")

    def check(self, *primaries):
        """Only these nodes have acknowledged writes, one after the other, and none is lost."""
        self.wait_for_writes(primaries[-1])
        writes = list(self.writes)
        hosts = itertools.groupby(one.host for one in writes if one.host != FLOATING)
        expected = [address(CLIENTS, node.number) for node in primaries]
        assert_safe([host for host, _ in hosts] == expected, "the wrong node acknowledged writes")
        data = self.reader.read(self.file)
        lost = [one for one in writes if data[one.number:one.number + 1] != b"x"]
        assert_safe(not lost, f"acknowledged writes are lost: {lost}")
        times = [one.acknowledged for one in writes if one.host == FLOATING]
        gap = max(later - earlier for earlier, later in zip(times, times[1:]))
        print(f"{len(writes)} writes, none lost; longest pause {gap:.0f} s", file=sys.stderr)
