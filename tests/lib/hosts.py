"""Clusters for the tests of resource types: each node on a machine with its own systemd, network,
mounts and processes (tests/lib/machines.py), and with the programs of the build tree.

    with cluster(3) as (n1, n2, n3):
        n1.holdfast("group", "create", "web")

/shared is the same directory on all machines. Nothing outlives the block, and no machine has a way
to any network but the site's own bridge.
"""
import contextlib
import json
import pathlib
import re
import secrets
import shutil
import socket
from collections.abc import Callable, Iterator
from typing import Any

import msgpack
from machines import OWN_ROOT, Machine, at_once, site, wait_for, why_not  # noqa: F401
from paths import BIN, TOP

BUILD = BIN
DATA = "/var/lib/holdfast"
SOCKET = "/run/holdfast/api.sock"
ENABLED = "/etc/systemd/system/multi-user.target.wants/holdfastd.service"
SECRET_FILE, SECRET = "/etc/holdfast/secret", secrets.token_hex(32)  # Of the founders.
# For tests that cut no node off: on a busy machine no node may lose its lease by chance.
ROOMY_LEASE_MS = 10000


class Host:
    """A node and its machine."""

    def __init__(self, machine: Machine):
        self.machine = machine
        self.name = machine.name
        self.address = machine.address
        self.path = machine.path

    def sh(self, script: str) -> str:
        """Runs it there; it must succeed. Gives its output."""
        return self.machine.run("sh", "-ec", script).strip()

    def succeeds(self, script: str) -> bool:
        return self.machine.try_run("sh", "-ec", script).returncode == 0

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        self.path(path).chmod(mode)

    def holdfast(self, *words: object) -> str:
        return self.machine.run("holdfast", *words)

    def ask(self, *words: object) -> Any:
        """The answer as JSON; None if the command fails."""
        done = self.machine.try_run("holdfast", "--json", *words)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def with_quotes(self, text: str) -> str:
        """A driver's messages, with the service's words in place of each reference to its log."""
        def restore(found: re.Match[str]) -> str:
            log = self.machine.try_run("sh", "-c", f"{found[2]} --lines 2000").stdout
            quotes = re.findall(f" holdfast: .*?{re.escape(found[1])}(.*)", log)
            return found[1] + quotes[-1] if quotes else found[0]
        return re.sub(r"([^:;'\"]{1,20}: )see `(holdfast resource logs \S+ --node \S+)`", restore,
                      text)

    def control(self, name: str, code: int, data: bytes = b"") -> bytes | int:
        """Sends a control to the resource; gives its answer, or the code of its error."""
        with socket.socket(socket.AF_UNIX) as node:
            node.connect(str(self.path(SOCKET)))
            node.sendall(msgpack.packb([0, 1, "resource.control",
                                        {"name": name, "code": code, "data": data}]))
            _, _, error, result = next(msgpack.Unpacker(node.makefile("rb", 0)))
        return error["code"] if error else result["data"]

    def wait(self, kind: str, name: str, state: str, seconds: float = 60) -> Any:
        """Waits until the group or resource has that state; gives what `show` says then."""
        def shown() -> Any:
            found = self.ask(kind, "show", name)
            return found if found is not None and found["state"] == state else None
        return wait_for(shown, f"{kind} {name} is {state}", seconds)

    def pids(self, pattern: str) -> list[int]:
        """Of the machine's processes whose command line matches."""
        return [int(pid) for pid in self.machine.try_run("pgrep", "-f", pattern).stdout.split()]

    def pid(self, pattern: str) -> int:
        """Waits for a process whose command line matches: a script may be just before its exec."""
        return wait_for(lambda: self.pids(pattern), f"a process matches {pattern}")[0]

    def wait_for_monitor_log(self, words: str) -> None:
        """The monitor learns of a change after its caller, and another process writes its log."""
        log = self.path(f"{DATA}/monitor.log")
        wait_for(lambda: words in log.read_text(errors="replace"), f"the monitor logs '{words}'")

    def install_programs(self, release: pathlib.Path | None = None) -> None:
        """The programs are copied: the tree may be below /tmp, and machines have their own. They
        are today's, or those of a checkout of tests/tools/released. Running ones are replaced."""
        top, build = (release, release / "build/release") if release else (TOP, BUILD)
        programs = {"sbin": ["holdfastd", "holdfast-monitor"], "bin": ["holdfast"],
                    "lib/holdfast": [f"{folder}/{file.name}"
                                     for folder in ("drivers", "stores", "sealed")
                                     for file in (build / folder).glob("*")]}
        programs["lib/holdfast"] += [file.name for file in build.glob("pam_holdfast.so")]
        for folder, names in programs.items():
            for name in names:
                to = self.path(f"/usr/local/{folder}/{name}")
                to.parent.mkdir(parents=True, exist_ok=True)
                to.unlink(missing_ok=True)
                shutil.copyfile(build / name, to)
                to.chmod(0o755)
        unit = (top / "packaging/systemd/holdfastd.service.in").read_text()
        self.write("/etc/systemd/system/holdfastd.service",
                   unit.replace("@sbindir@", "/usr/local/sbin"))
        self.write("/etc/systemd/system/libpod-.scope.d/holdfast.conf",
                   (top / "packaging/systemd/podman-scopes.conf").read_text())

    def install(self, peers: list[Machine], lease_ms: int | None,
                release: pathlib.Path | None = None) -> None:
        self.install_programs(release)
        self.write("/etc/holdfast/holdfast.conf", config(self.machine, peers, lease_ms))
        self.write(SECRET_FILE, SECRET, 0o400)
        # `systemctl enable` would also reload all units. systemd reads a new one without that.
        self.path(ENABLED).parent.mkdir(exist_ok=True)
        self.path(ENABLED).unlink(missing_ok=True)
        self.path(ENABLED).symlink_to("/etc/systemd/system/holdfastd.service")

    def start(self) -> None:
        self.sh("systemctl start --no-block holdfastd")

    def reboot(self) -> None:
        """Shuts the machine down gracefully, boots it, and waits until its node is Up again."""
        self.machine.reboot()
        self.wait("node", self.name, "Up")

    # ------------------------------------------------------------ faults

    def cut(self) -> None:
        """Off from the other nodes, but not from clients."""
        self.sh("""nft add table inet cut
                   nft 'add chain inet cut in { type filter hook input priority 0; }'
                   nft add rule inet cut in iifname eth0 tcp dport 7400 drop
                   nft add rule inet cut in iifname eth0 udp dport 7400 drop
                   nft add rule inet cut in iifname eth0 udp sport 7400 drop
                   nft add rule inet cut in iifname eth0 tcp sport 7400 drop""")

    def heal(self) -> None:
        self.sh("nft delete table inet cut")

    def freeze(self, frozen: bool = True) -> None:
        """All its processes stand still; its kernel goes on."""
        (self.machine.site.cgroup / self.name / "cgroup.freeze").write_text(str(int(frozen)))

    def freeze_monitor(self, frozen: bool = True) -> None:
        """Unlike SIGSTOP, this lasts beyond the lease."""
        self.write("/tmp/tracer.py", (TOP / "clients/faults/faults/tracer.py").read_text())
        verb = "hold" if frozen else "release"
        self.sh(f"/usr/bin/python3 -IS /tmp/tracer.py {verb} $(cat {DATA}/monitor.pid)")

    def tell_logs(self) -> None:
        data = self.path(DATA)
        for log in [data / "monitor.log", *data.glob("resources/*.log")]:
            with contextlib.suppress(OSError):
                lines = log.read_text(errors="replace").splitlines()
                print(f"---- {self.name}: {log.name}", *lines[-40:], sep="\n")


def config(own: Machine, peers: list[Machine], lease_ms: int | None) -> str:
    text = f"[node]\nname = {own.name}\ndata = {DATA}\n"
    text += "[fencing]\nself = none\n"
    text += "[cluster]\nname = types\n"
    text += f"secret = {SECRET_FILE}\n"
    text += "".join(f"peers = {peer.name}={peer.address}:7400\n" for peer in peers)
    return text + (f"[timing]\nlease_ms = {lease_ms}\n" if lease_ms else "")


@contextlib.contextmanager
def cluster(count: int, lease_ms: int | None = ROOMY_LEASE_MS,
            clients: int = 0, shared_mounts: bool = True,
            enabled: bool = True, release: pathlib.Path | None = None,
            equip: Callable[[Machine], None] = lambda machine: None,
            root: pathlib.Path = OWN_ROOT) -> Iterator[list[Host]]:
    """`count` nodes that are Up, then `clients` machines that are no nodes. `lease_ms` None: the
    default profile's. `shared_mounts` False: until a reboot, mounts are private as in a container.
    `enabled` False: a boot does not start the node, so a test can first plug in its disks.
    `release`: the nodes begin with the programs of that checkout. `equip`: see site().
    `root`: the directory that the machines boot."""
    with site(count + clients, root, equip=equip) as machines:
        hosts = [Host(machine) for machine in machines]
        nodes = machines[:count]
        at_once(nodes, lambda machine: Host(machine).install(nodes, lease_ms, release))
        for host in hosts[:count]:
            if not shared_mounts:
                host.sh("mount --make-rprivate /")
            if not enabled:
                host.path(ENABLED).unlink()
            host.start()

        def are_up(host: Host) -> bool:
            """A new node reports its types and interfaces a moment after it is Up."""
            return [node["state"] for node in host.ask("node", "list") or []
                    if node["types"] and node["interfaces"]] == ["Up"] * count
        try:
            for host in hosts[:count]:
                wait_for(lambda: are_up(host), "all nodes are up", 60)
            yield hosts
        except BaseException:
            for host in hosts[:count]:
                host.tell_logs()
            raise


def wait_for_type(nodes: list[Host], name: str) -> None:
    """Each node looks for new agents only every few seconds, and cannot host them before that."""
    def count() -> int:
        return len((nodes[-1].ask("type", "show", name) or {}).get("nodes") or [])

    wait_for(lambda: count() == len(nodes), f"all nodes have {name}", 120)
