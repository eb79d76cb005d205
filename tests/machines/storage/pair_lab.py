"""Two lean guests with a spare disk each, and a client that finds lost writes.

    with pair_lab(logs) as lab:             # With a share as the witness, or third_voter=True.
        ...                                 # Mirror /srv/data, and run numbers_command() on it.
        with Writer(lab, "/srv/data") as writer:
            writer.wait_for_writes(n1)
            n1.kill()                       # Or pause(), cut(), spare.fail(), and others.
            writer.check(n2)

The guests have no systemd and no udev. After a boot, only /var/lib/holdfast and the spare disk
keep what was written to them.
"""

import collections
import contextlib
import itertools
import pathlib
import select
import socket
import time

from database import repeating_beside
from safety import assert_safe
from storage_guest import CLIENTS, LeanGuest, address
from storage_lab import API_PORT, LEASE_MS, Lab, Node, storage_lab, timing, until

SPARE = "/dev/vdb"
SHARE = "/mnt/witness"
NUMBERS_PORT = 7002
WRITE_INTERVAL_S = 0.2

Write = collections.namedtuple("Write", "number node sent acknowledged")


def numbers_command(directory):
    """The command line of the service that a Writer sends its numbers to."""
    return f"exec python3 -I -S /opt/numbers_server.py {directory}/numbers {NUMBERS_PORT}"


class SpareDisk:
    """A guest's second virtio disk. Its file is `spare` in the guest's directory."""

    def __init__(self, guest, megabytes):
        self.guest = guest
        self.megabytes = megabytes
        self.backend = "working"
        guest.site.run(f"truncate -s {megabytes}M {guest.folder}/spare")

    def qemu_options(self):
        # Flushes succeed, because QEMU flushes a backend before it lets go of it.
        errors = ",".join(f"inject-error.{i}.event=none,inject-error.{i}.iotype={kind}"
                          for i, kind in enumerate(["read", "write", "write-zeroes"]))
        return f"""-blockdev file,node-name=working,filename=spare
            -blockdev null-co,node-name=nothing,size={self.megabytes << 20}
            -blockdev blkdebug,node-name=failing,image=nothing,{errors}
            -blockdev raw,node-name=spare,file={self.backend}
            -device virtio-blk-pci,drive=spare,serial=spare-{self.guest.name},werror=report"""

    def use(self, backend):
        self.backend = backend
        if self.guest.is_on():
            self.guest.order("blockdev-reopen",
                             options=[{"driver": "raw", "node-name": "spare", "file": backend}])

    def fail(self):
        """Every read and write fails from now on, also after a boot."""
        self.use("failing")

    def repair(self):
        """The disk works again, and has the data that it had when it failed."""
        self.use("working")

    def erase(self):
        self.guest.site.run(f"fallocate -p -l {self.megabytes}M {self.guest.folder}/spare")

    def grow(self, megabytes):
        self.megabytes += megabytes
        self.guest.order("block_resize", **{"node-name": "spare", "size": self.megabytes << 20})


class PairNode(Node):
    def __init__(self, lab, number):
        super().__init__(lab, number)
        self.spare = SpareDisk(self, lab.spare_megabytes)
        self.write("/opt/numbers_server.py",
                   pathlib.Path(__file__).with_name("numbers_server.py").read_text())
        self.write("/etc/resolv.conf", "")
        # drbdadm would report the installation to its makers.
        self.write("/etc/drbd.d/global_common.conf", "global { usage-count no; }\n")

    def boot(self):
        self.options = self.spare.qemu_options() + \
            " -virtfs local,path=../share,mount_tag=share,security_model=passthrough"
        LeanGuest.boot(self)
        self.sh(f"""busybox mkdir -p {SHARE} /dev/disk/by-id
            busybox ln -s ../../vdb /dev/disk/by-id/virtio-spare-{self.name}
            busybox mount -t 9p -o trans=virtio,version=9p2000.L share {SHARE}
            socat TCP-LISTEN:{API_PORT},fork,nodelay UNIX:/run/holdfast/api.sock &""")
        self.start_holdfast()


class PairLab(Lab):
    node_type = PairNode
    stack: contextlib.ExitStack  # It ends with the lab.
    spare_megabytes = 32  # After a crash of the primary, DRBD copies all of so small a disk.
    timing = timing(max(LEASE_MS, 15000))

    def start_target(self):
        self.sh("mkdir share")

    def add_witness(self):
        self.holdfast(f"cluster witness --share {SHARE} --force")  # 9p is no NFS.

    def attributes(self, name, through=""):
        """The attribute's value on each node that has it."""
        listed = until(lambda: self.ask("attribute list", through), "attributes can be read")
        return {one["node"]: one["value"] for one in listed["attributes"] if one["name"] == name}

    def wait_until_together(self):
        """Waits until either node of a pair could go on alone."""
        def is_ready(node):
            status = self.ask("cluster status --stale", node.name) or {}
            seen = status.get("tiebreaker") or {}
            return seen.get("phase") == "together" and all(n["can_go_on"] for n in seen["nodes"])
        until(lambda: all(map(is_ready, self.nodes)) or time.sleep(1), "the pair is together")


@contextlib.contextmanager
def pair_lab(logs, third_voter=False, kind=PairLab):
    """A running cluster. A subclass of PairLab can give its nodes more files before they boot."""
    with storage_lab(logs, third_voter=third_voter, kind=kind) as lab, \
            contextlib.ExitStack() as lab.stack:
        lab.start()
        try:
            lab.holdfast("cluster set QuarantineThreshold=0")
            if not third_voter:
                lab.add_witness()
                lab.wait_until_together()
            yield lab
        finally:
            (logs / "events").write_text(lab.try_holdfast("events --limit 1000").stdout)


class Writer(contextlib.ExitStack):
    """Sends different numbers to both nodes, whichever runs the service. An acknowledgement counts
    however late it comes, as from a node that was paused."""

    def __init__(self, lab, directory):
        super().__init__()
        self.file = f"{directory}/numbers"
        self.nodes = {address(CLIENTS, node.number): node for node in lab.nodes}
        # The file may have the numbers of an earlier writer.
        self.numbers = itertools.count(time.time_ns() // 1000)
        self.sent = {}
        self.writes = []
        self.socket = None
        self.callback(lambda: self.socket and self.socket.close())
        self.enter_context(repeating_beside(lab.site.pid, self.step, 0))

    def step(self):
        self.socket = self.socket or socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        for host in self.nodes:
            number = next(self.numbers)
            self.sent[number] = time.monotonic()
            with contextlib.suppress(OSError):
                self.socket.sendto(b"%d" % number, (host, NUMBERS_PORT))
        end = time.monotonic() + WRITE_INTERVAL_S
        while select.select([self.socket], [], [], max(end - time.monotonic(), 0))[0]:
            answer, (host, _) = self.socket.recvfrom(32)
            number = int(answer)
            self.writes.append(Write(number, self.nodes[host], self.sent[number], time.monotonic()))

    def wait_for_writes(self, node=None):
        """Waits until the node, or any, acknowledges new writes. Returns that node."""
        now = time.monotonic()

        def find():
            new = [one for one in self.writes if one.sent > now and node in (None, one.node)]
            return len(new) >= 3 and new[-1].node
        return until(find, f"{node.name if node else 'a node'} acknowledges writes")

    def longest_pause(self, since=0):
        """The longest gap between answers that ends after the monotonic time `since`."""
        times = [one.acknowledged for one in self.writes]
        return max(later - earlier for earlier, later in zip(times, times[1:]) if later > since)

    def lost(self, node):
        """The acknowledged writes that the node's file lacks."""
        writes = list(self.writes)
        stored = set(node.sh(f"busybox tr '\\0' '\\n' <{self.file}").split())
        return [one for one in writes if str(one.number) not in stored]

    def check(self, node=None):
        """Waits as wait_for_writes() does, and checks that no acknowledged write is lost."""
        node = self.wait_for_writes(node)
        lost = [(one.number, one.node.name) for one in self.lost(node)]
        assert_safe(not lost, f"{node.name} lacks {len(lost)} acknowledged writes: {lost[:20]}")
        return node
