"""The machines of a mixed run, and the groups that they run."""

import contextlib
import pathlib
import shutil
from collections.abc import Iterator
from typing import Optional

import engines
import hosts
from chaos.setup import GROUP, RESOURCE
from disks import Disk, shared_disk, why_no_disks
from faults.door import Door
from faults.identities import token_in
from guests import LIBVIRT, Guest, give_libvirt, why_no_guests
from hosts import Host
from machines import SECOND_NETWORK
from scsi_disks import scsi_disk, why_no_scsi_disks

from .observer import Things

ADDRESS, ADDRESS_6 = "10.99.0.80", "fd99::80"
SEEN = "/var/tmp/seen"  # On each machine: the files that the observer follows.
LOGINS = "/shared/logins"
WRITER = "while :; do echo $HOLDFAST_TOKEN >>/mnt/data/rows; sync /mnt/data/rows; sleep 0.2; done"
BEATS = "trap exit TERM; while :; do echo; sleep 0.05; done >>/seen/box"
PROCESS = f"while :; do echo; sleep 0.05; done >>{SEEN}/"
AGENT = "/usr/lib/ocf/resource.d/chaos/Replica"
SET = "replicas"


def install_agent(host: Host) -> None:
    host.write(AGENT, pathlib.Path(__file__).with_name("replica.sh").read_text("ascii"), 0o755)


def why_not() -> str:
    """Why there can be no mixed run here; "" if there can."""
    if not (hosts.BUILD / "drivers").exists():
        return "the drivers are not built: make build"
    return hosts.why_not() or ("" if shutil.which("nft") else "machines need nft to be cut off")


class Site:
    """Nodes, with what this machine can give them. `left_out` says what it cannot, and why."""

    def __init__(self, nodes: list[Host], disk: Optional[Disk]):
        self.hosts, self.disk = nodes, disk
        self.names = [host.name for host in nodes]
        reasons = {"guests": why_no_guests(), "mounts": why_no_disks(),
                   "reservations": why_no_scsi_disks(), "containers": engines.why_not("podman")}
        self.left_out = {what: why for what, why in reasons.items() if why}
        self.off: set[str] = set()  # The machines that have no power, or are booting.
        self.things = Things([ADDRESS, ADDRESS_6], disk, {})
        self.groups: dict[str, list[str]] = {}  # The things of each group.
        self.guests: list[str] = []  # The groups that have a guest.
        self.networks = {1: ""}  # For each, how the names of its bridge and ports end.

    def add_network(self) -> None:
        self.hosts[0].machine.site.add_network()
        self.hosts[0].holdfast("cluster", "set", f"ClusterNetworks={SECOND_NETWORK}.0/24")
        self.networks[2] = "-2"

    def host(self, name: str) -> Host:
        return self.hosts[self.names.index(name)]

    def socket(self, name: str) -> str:
        return str(self.host(name).path("/run/holdfast/api.sock"))

    def door(self, name: str) -> Door:
        host = self.host(name)
        return Door(f"/proc/{host.machine.pid}/ns/net", (host.address, 7400))

    def holdfast(self) -> pathlib.Path:
        return hosts.BUILD / "holdfast"

    def log_in(self) -> None:
        """Gives all machines a login, in LOGINS."""
        n1 = self.hosts[0]
        token = token_in(n1.holdfast("user", "invite", "operator", "--full"))
        n1.machine.run("env", f"HOLDFAST_LOGINS={LOGINS}", "holdfast", "login", token)

    def equip(self, host: Host) -> None:
        """What a machine needs after each boot."""
        number = host.address.split(".")[-1]
        host.sh(f"mkdir -p {SEEN}; ip address replace fd99::{number}/64 dev eth0 nodad")
        if "containers" not in self.left_out:
            engines.Engine(host, "podman")

    def boot(self, host: Host) -> None:
        host.machine.boot()
        if self.disk is not None:
            self.disk.plug(host.machine)
        self.equip(host)
        if self.guests:
            host.sh(f"ln -sfT {LIBVIRT}/run/libvirt /run/libvirt")
        self.off.remove(host.name)

    def add(self, group: str, name: str, kind: str, *properties: str) -> None:
        n1 = self.hosts[0]
        if group not in self.groups:
            n1.holdfast("group", "create", group, *(f"{k}={v}" for k, v in GROUP.items()),
                        *(["--copies", "all"] if group == SET else []))
            self.groups[group] = []
        common = [f"{k}={v}" for k, v in RESOURCE.items() if k != "PendingTimeout"]
        n1.holdfast("resource", "create", f"{group}/{name}", "--type", kind, *common, *properties)

    def add_guest(self, name: str, *properties: str) -> None:
        # libvirtd has a /var/tmp like the machine's, but a /var/log of its own.
        guest = Guest(self.hosts, name, {"@DIR@/@NAME@.console": f"{SEEN}/{name}"})
        self.add(name, f"{name}-guest", "vm", *guest.properties, *properties)
        self.things.files[f"{SEEN}/{name}"] = ("guest", name)
        self.groups[name].append(name)
        self.guests.append(name)

    def add_process(self, group: str, name: str) -> None:
        self.add(group, name, "process", f"CommandLine={PROCESS}{name}")
        self.things.files[f"{SEEN}/{name}"] = ("process", name)
        self.groups[group].append(name)

    def add_replicas(self) -> None:
        """Adds a copy on each node, their promotion, and a group that follows the primary."""
        n1 = self.hosts[0]
        for host in self.hosts:
            install_agent(host)
        hosts.wait_for(lambda: len((n1.ask("type", "show", "ocf:chaos:Replica") or {}).get(
            "nodes", [])) == len(self.hosts), "all nodes have the agent", 90)
        self.add(SET, "replica", "ocf:chaos:Replica", "TerminateBudget=2s")
        self.add("primary", "role", "promotion", "Of=replica", "TerminateBudget=1s")
        self.things.files[f"{SEEN}/role"] = ("primary", "role")
        self.groups["primary"].append("role")
        self.add_process("dependent", "client")
        n1.holdfast("group", "depend", "dependent", "--on", "primary", "--same-node")

    def make_groups(self) -> None:
        self.hosts[0].holdfast("cluster", "set", "QuarantineThreshold=0")
        if "guests" not in self.left_out:
            give_libvirt(self.hosts)
            self.add_guest("vm1")
            self.add_guest("vm2", "LeaseLossAction=suspend")
        self.add("data", "data-address", "address", f"Address={ADDRESS}/24")
        self.groups["data"].append(ADDRESS)
        if self.disk is not None:
            self.add("data", "disk", "filesystem", f"Device={self.disk.path}", "Type=ext4",
                     "Directory=/mnt/data",
                     f"DiskFencing={'none' if 'reservations' in self.left_out else 'auto'}")
            self.add("data", "writer", "process", f"CommandLine={WRITER}")
            self.hosts[0].holdfast("resource", "depend", "writer", "--on", "disk")
            self.groups["data"].append(self.disk.path)
        self.add_process("plain", "beat")
        self.add_replicas()
        self.add("web", "web-address", "address", f"Address={ADDRESS_6}/64")
        self.groups["web"].append(ADDRESS_6)
        if "containers" not in self.left_out:
            self.add("web", "box", "podman", f"Image={engines.IMAGE}", "Network=none",
                     f"Volumes={SEEN}:/seen", f"Command=/bin/sh -c '{BEATS}'")
            self.things.files[f"{SEEN}/box"] = ("container", "box")
            self.groups["web"].append("box")

    def bring_online(self) -> None:
        for group in self.groups:
            self.hosts[0].holdfast("group", "online", group)
        for group in self.groups:
            self.hosts[0].wait("group", group, "Online", 120)


@contextlib.contextmanager
def site(count: int) -> Iterator[Site]:
    """With the default profile's lease, and with groups that are Offline."""
    with hosts.cluster(count, lease_ms=None, enabled=False) as nodes, \
            contextlib.ExitStack() as stack:
        machines = [host.machine for host in nodes]
        disk = (shared_disk if why_no_scsi_disks() else scsi_disk)(machines, mkfs="mkfs.ext4 -q")
        made = Site(nodes, None if why_no_disks() else stack.enter_context(disk))
        for host in nodes:
            made.equip(host)
        made.log_in()
        made.make_groups()
        yield made
