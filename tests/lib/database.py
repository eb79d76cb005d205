"""What test_database.py watches a database with: a client, and a journal of who has what."""
import contextlib
import ctypes
import itertools
import os
import pathlib
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator

from disks import Disk
from hosts import Host
from scsi_disks import ScsiDisk

ADDRESS = "10.99.0.80"
CLONE_NEWNET = 0x40000000
ETH_P_ARP = 0x806


def enter_network(pid: int) -> None:
    """Moves the calling thread into the network namespace of a process."""
    with open(f"/proc/{pid}/ns/net", "rb") as network:
        assert ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) == 0


def repeating(host: Host, step: Callable[[], None],
              pause_s: float) -> contextlib.AbstractContextManager[None]:
    return repeating_beside(host.machine.pid, step, pause_s)


@contextlib.contextmanager
def repeating_beside(pid: int, step: Callable[[], None], pause_s: float) -> Iterator[None]:
    """Calls `step` again and again, in a thread that has the network of the process `pid`."""
    stop = threading.Event()
    errors: list[BaseException] = []

    def run() -> None:
        try:
            enter_network(pid)
            while not stop.wait(pause_s):
                step()
        except BaseException as error:
            errors.append(error)
    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    if errors:
        raise errors[0]


class Session:
    """As much of PostgreSQL's protocol as a user without a password needs. Raises OSError."""

    def __init__(self, patience_s: float, connected: socket.socket | None = None):
        self.socket = connected or socket.create_connection((ADDRESS, 5432), timeout=0.1)
        self.socket.settimeout(patience_s)
        hello = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
        self.exchange(struct.pack("!I", 4 + len(hello)) + hello)

    def read(self, count: int) -> bytes:
        got = b""
        while len(got) < count:
            more = self.socket.recv(count - len(got))
            if not more:
                raise ConnectionError("closed")
            got += more
        return got

    def exchange(self, message: bytes) -> str:
        self.socket.sendall(message)
        value = ""
        while True:
            kind, size = struct.unpack("!cI", self.read(5))
            body = self.read(size - 4)
            if kind == b"E":
                raise ConnectionError(body)
            if kind == b"D":
                value = body[6:].decode()
            if kind == b"Z":
                return value

    def ask(self, query: str) -> str:
        """Gives the one value that the query results in, after its commit."""
        text = query.encode() + b"\0"
        return self.exchange(b"Q" + struct.pack("!I", 4 + len(text)) + text)


class Writer:
    """Commits one row with each step, over a connection that it keeps for as long as it can."""
    numbers = itertools.count(1)

    def __init__(self, patience_s: float):
        self.patience_s = patience_s
        self.session: Session | None = None
        # For each commit that was confirmed: the row, its server, when it was sent and confirmed.
        self.commits: list[tuple[int, str, float, float]] = []

    def step(self) -> None:
        row = next(self.numbers)
        try:
            self.session = self.session or Session(self.patience_s)
            sent = time.monotonic()
            server = self.session.ask(
                f"insert into numbers values ({row}) returning "
                "rtrim(pg_read_file('/etc/hostname'), E'\\n') || ' ' || pg_postmaster_start_time()")
            self.commits.append((row, server, sent, time.monotonic()))
        except OSError:
            self.session = None


class Journal:
    """Notes which machines have disk and address, by their kernels and by what the network says."""

    def __init__(self, nodes: list[Host], disk: Disk):
        self.powered = {node.name: node for node in nodes}
        self.disk = disk
        self.twice: list[str] = []
        self.seen: dict[str, set[str]] = {"disk": set(), "address": set()}
        self.answering: set[bytes] = set()  # Hardware addresses that have answered a probe.
        self.arp: socket.socket | None = None
        self.held: set[str | None] = set()  # Nodes whose present mount has had the reservation.

    def has(self, node: Host, what: str) -> bool:
        try:
            if what == "address":
                return ADDRESS in pathlib.Path(f"/proc/{node.machine.pid}/net/fib_trie").read_text()
            # The directory is there as long as the superblock, whether or not a mount shows it.
            loop = os.minor(os.fstat(self.disk.loops[node.name]).st_rdev)
            return os.path.exists(f"/sys/fs/ext4/loop{loop}")
        except OSError:
            return False  # Its power was just cut.

    def listen(self) -> None:
        if self.arp is None:
            self.arp = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
            self.arp.bind(("eth0", ETH_P_ARP))
        answered = set()
        with contextlib.suppress(BlockingIOError):
            while packet := self.arp.recv(64):
                if packet[14:18] == socket.inet_aton(ADDRESS) and packet[24:28] == bytes(4):
                    answered.add(packet[8:14])
        if len(answered) > 1:
            self.twice.append(f"a probe is answered by {[mac.hex(':') for mac in answered]}")
        self.answering |= answered
        probe = struct.pack("!HHBBH6s4x6x4s", 1, 0x800, 6, 4, 1, self.arp.getsockname()[4],
                            socket.inet_aton(ADDRESS))
        self.arp.sendto(probe, ("eth0", ETH_P_ARP, 0, 0, b"\xff" * 6))

    def follow_reservation(self, mounters: list[Host], holder: str | None) -> list[Host]:
        """Leaves out former holders, which the disk refuses: a suspended node keeps its mount."""
        names = {node.name for node in mounters}
        self.held = (self.held | {holder}) & names
        return [n for n in mounters if holder in (None, n.name) or n.name not in self.held]

    def step(self) -> None:
        self.listen()
        for what, seen in self.seen.items():
            holders = [node for node in list(self.powered.values()) if self.has(node, what)]
            seen.update(node.name for node in holders)
            if what == "disk" and isinstance(self.disk, ScsiDisk):
                holders = self.follow_reservation(holders, self.disk.holder())
            # Look again: the thing may have moved between the looks at two machines.
            if len(holders) > 1 and sum(self.has(node, what) and node.name in self.powered
                                        for node in holders) > 1:
                self.twice.append(f"{what} on {[node.name for node in holders]}")
