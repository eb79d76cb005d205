"""Machines (tests/lib/machines.py) with a cluster manager. The faults are made here, in the
same way for every manager."""

import abc
import concurrent.futures
import contextlib
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

from paths import BIN  # Comes first: it makes `faults` importable.
from faults.control import Control
from hosts import Host
from machines import Site

from .journal import Journal

Item, Got = TypeVar("Item"), TypeVar("Got")
Managed = TypeVar("Managed", bound="Nodes")
NAMES = ["n1", "n2", "n3"]
PROGRAMS = [BIN / "tests/bench/beat", BIN / "tests/faults-shim.so"]
# On each machine. Its root is in memory, so the journal waits for no disk.
BEAT, SHIM = (f"/opt/{program.name}" for program in PROGRAMS)
JOURNAL, CONTROL = "/opt/journal", "/opt/faults.control"
PATIENCE_S = 900  # Pacemaker takes minutes to probe 500 resources.


def side_by_side(work: Callable[[Item], Got], items: Iterable[Item]) -> list[Got]:
    """An interrupt does not wait for the threads. They fail when their machines are gone."""
    pool = concurrent.futures.ThreadPoolExecutor(64)
    try:
        return list(pool.map(work, items))
    finally:
        pool.shutdown(wait=False)


class Nodes(abc.ABC):
    """The machines, and a manager of any kind."""
    title: str
    names = NAMES
    units: dict[str, str]  # The manager's systemd units, each with its data directory.
    more_data: list[str] = []  # Further directories that belong on a real disk.
    poll_s: float  # Between two questions to the manager, which cost CPU time.
    clock_step_ms = 0  # Each machine's monotonic clocks are this far ahead of the former's.

    def __init__(self, parent: pathlib.Path, networks: int):
        self.networks = networks
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="failover-", dir=parent)).resolve()
        self.site = Site()
        self.hosts: dict[str, Host] = {}
        self.closed = False

    def form(self) -> None:
        self.site.run(f"mount --bind '{self.directory}' {self.site.folder}/shared")
        for number, name in enumerate(self.names):
            self.hosts[name] = Host(self.site.add(name))
            self.hosts[name].machine.clock_ahead_ms = number * self.clock_step_ms
        if self.networks == 2:
            self.site.add_network()
        for host in self.hosts.values():
            host.machine.boot()
            self.install(host)
            self.equip(host)
        for name in self.names:
            self.start(name)
        self.wait(self.is_whole, "the cluster forms")
        self.configure()

    def equip(self, host: Host) -> None:
        for number, data in enumerate([*self.units.values(), *self.more_data]):
            host.sh(f"mkdir -p {data}; cp -a {data} /shared/{host.name}-{number}")
        host.sh(f"systemctl disable {' '.join(self.units)}")
        self.mount(host)

    def mount(self, host: Host) -> None:
        """Puts the data directories on a real disk."""
        for number, data in enumerate([*self.units.values(), *self.more_data]):
            host.sh(f"mount --bind /shared/{host.name}-{number} {data}")

    def close(self, keep: bool) -> None:
        self.closed = True
        try:
            for host in self.hosts.values():
                if keep and host.machine.pid:
                    said = host.machine.try_run("journalctl", "-o", "short-precise").stdout
                    (self.directory / f"{host.name}.log").write_text(said)
        finally:
            self.site.close()
        if keep:
            print(f"  The logs of {self.title} are in {self.directory}.")
        else:
            shutil.rmtree(self.directory)

    def wait(self, condition: Callable[[], Got], what: str, pause_s: float = 0) -> Got:
        end = time.monotonic() + PATIENCE_S
        while not (got := condition()):
            assert not self.closed and time.monotonic() < end, \
                f"{self.title} in {self.directory}: not within {PATIENCE_S} s: {what}"
            time.sleep(pause_s or self.poll_s)
        return got

    # ------------------------------------------------------------ the manager

    @abc.abstractmethod
    def install(self, host: Host) -> None:
        """Gives the machine programs and configuration. Starts nothing."""

    @abc.abstractmethod
    def configure(self) -> None:
        """Sets the properties of the new cluster."""

    @abc.abstractmethod
    def is_whole(self) -> bool:
        """True if each node sees all nodes as members, and nothing is pending."""

    def is_ready(self) -> bool:
        """True if any one node may fail now."""
        return self.is_whole()

    def start(self, node: str) -> None:
        """Boots the machine if it is off, and starts the manager."""
        host = self.hosts[node]
        if not host.machine.pid:
            host.machine.boot()
            self.mount(host)
        host.sh(f"systemctl start --no-block {' '.join(self.units)}")

    def stop(self, node: str) -> None:
        self.hosts[node].sh(f"systemctl stop {' '.join(self.units)}")

    # ------------------------------------------------------------ faults

    def kill(self, node: str) -> None:
        """Kills all processes of the machine, and the kernel closes their connections. They are
        frozen first, so that none outlives another."""
        with self.frozen([node]):
            self.hosts[node].machine.kill_processes()

    @contextlib.contextmanager
    def left_without_power(self, node: str) -> Iterator[None]:
        with self.unplugged([node]):
            self.kill(node)
            self.hosts[node].machine.forget_addresses()
            yield
            # Its closed connections would reach their peers once the cable is back.
            self.site.run(f"ip netns exec {node} ss --tcp --kill >/dev/null 2>&1 || :")

    @contextlib.contextmanager
    def without_power(self, node: str) -> Iterator[None]:
        with self.left_without_power(node):
            yield
        self.start(node)

    def unplugged(self, nodes: list[str]) -> contextlib.AbstractContextManager[None]:
        """From the first network, which both managers prefer."""
        return self.site.cut(1, [self.hosts[node].machine for node in nodes])

    @contextlib.contextmanager
    def losing(self, share: float) -> Iterator[None]:
        """Each machine's cable loses this share, so a packet runs the risk twice. The receiver
        drops for both: a rule at the sender would make its system call fail, as no cable does."""
        lost = round(10000 * (1 - (1 - share) ** 2))
        for host in self.hosts.values():
            host.sh("nft 'table inet loss { chain in { type filter hook input priority 0; "
                    f"iif != lo numgen random mod 10000 < {lost} drop; }}; }}'")
        yield
        for host in self.hosts.values():
            host.sh("nft delete table inet loss")

    @contextlib.contextmanager
    def frozen(self, nodes: list[str]) -> Iterator[None]:
        for node in nodes:
            self.hosts[node].freeze()
        yield
        for node in nodes:
            self.hosts[node].freeze(False)


class Cluster(Nodes):
    """A manager that runs any service, and whose disks can have faults."""
    has_disk_faults = True  # They need a preloaded library, which costs CPU time.

    def form(self) -> None:
        super().form()
        # The overlay's upper directory can also be read while its machine is off.
        self.journal = Journal([self.site.inside(host.machine.folder / f"changes{JOURNAL}")
                                for host in self.hosts.values()])

    def equip(self, host: Host) -> None:
        for program in PROGRAMS:
            shutil.copy(program, host.path("/opt"))
        host.write(JOURNAL, "")
        Control(host.path(CONTROL)).create()
        for unit, data in self.units.items() if self.has_disk_faults else ():
            host.write(f"/etc/systemd/system/{unit}.service.d/faults.conf",
                       f"[Service]\nEnvironment=LD_PRELOAD={SHIM} FAULTS_CONTROL={CONTROL} "
                       f"FAULTS_DATA={data}\n")
        super().equip(host)

    @abc.abstractmethod
    def create(self, groups: int, size: int, beat_ms: int) -> None:
        """Creates stopped groups g0, g1, ... of `size` independent services each."""

    @abc.abstractmethod
    def set_online(self, online: bool) -> None:
        """Asks for the start or the stop of all groups."""

    @abc.abstractmethod
    def leader(self) -> str: ...

    @abc.abstractmethod
    def move(self, group: str, node: str) -> None:
        """Returns when the group runs there."""

    @abc.abstractmethod
    def drain(self, node: str, drained: bool) -> None: ...

    @abc.abstractmethod
    def signal(self, node: str, part: str, name: str) -> None:
        """Sends a signal to the process that keeps the node a "member", that is its "controller",
        or that is the "executor" of its resources."""

    def floating_ip(self, group: str) -> contextlib.AbstractContextManager[None]:
        """Meanwhile the group has an address in the first network."""
        raise NotImplementedError(f"{self.title} takes no part in cases with an address")

    def has_networks_up(self) -> bool:
        return True

    @contextlib.contextmanager
    def disks(self, nodes: list[str], mode: str, ms: int = 0) -> Iterator[None]:
        controls = [Control(self.hosts[node].path(CONTROL)) for node in nodes]
        for control in controls:
            control.disk(mode, ms)
        yield
        for control in controls:
            control.disk("ok")


@contextlib.contextmanager
def formed(make: Callable[[], Managed], count: int, keep: bool) -> Iterator[list[Managed]]:
    """Independent clusters. Their logs are kept on request, and after a failure."""
    with contextlib.ExitStack() as stack:
        clusters = []
        for _ in range(count):
            clusters.append(make())
            stack.callback(lambda cluster: cluster.close(keep), clusters[-1])
        try:
            side_by_side(lambda cluster: cluster.form(), clusters)
            yield clusters
        except Exception:
            keep = True
            raise
