"""Two guests that run Holdfast and share iSCSI disks, through open-iscsi and multipathd.

The target is tgt in the site's namespaces, or the kernel's LIO in a third guest. Each LUN
is a file that the tests can read. tests/tools/storage-lab keeps a lab up for manual use.
"""

import contextlib
import json
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from initramfs import run
from machines import COMMAND_S, Got, Site, at_once, wait_for
from nodes import CONFIG
from paths import TOP
from storage_guest import (CLIENTS, CLUSTER, OUTSIDE, PATH_1, PATH_2, LeanGuest, address,
                           make_networks)
from storage_image import IMAGE, make_image

IQN = "iqn.2026-01.org.example:db"
LEASE_MS = int(os.environ.get("LEASE_MS") or 2000)
PATIENCE_S = 240
API_PORT = 7001
MANUAL = TOP / "docs/how-to/shared-disks.md"

TGT = """
{environment} tgtd --foreground --iscsi portal=0.0.0.0:3260 </dev/null >logs/tgtd.log 2>&1 &
until tgtadm --op show --mode target >/dev/null 2>&1; do kill -0 $!; sleep 0.05; done
tgtadm --op new --mode target --tid 1 --targetname {iqn}
for lun in $(seq {luns}); do
    tgtadm --op new --mode logicalunit --tid 1 --lun $lun --backing-store $PWD/lun$lun
done
tgtadm --op bind --mode target --tid 1 --initiator-address ALL
"""

LIO = """
mkdir -p /etc/target/pr
modprobe -a target_core_iblock iscsi_target_mod
mount -t configfs configfs /sys/kernel/config
group=/sys/kernel/config/target/iscsi/{iqn}/tpgt_1
mkdir -p $group/np/0.0.0.0:3260
lun=0
for device in /dev/vd[b-z]; do
    lun=$((lun + 1))
    store=/sys/kernel/config/target/core/iblock_0/lun$lun
    mkdir -p $store $group/lun/lun_$lun
    echo udev_path=$device >$store/control
    echo 1 >$store/enable
    echo 100$lun >$store/wwn/vpd_unit_serial
    ln -s $store $group/lun/lun_$lun/store
done
for node in n1 n2; do
    for lun in $(seq $lun); do
        mkdir -p $group/acls/{iqn}-$node/lun_$lun
        ln -s $group/lun/lun_$lun $group/acls/{iqn}-$node/lun_$lun/lun
    done
done
echo 0 >$group/attrib/authentication
echo 1 >$group/enable
"""

# Version 1 of the freezer leaves the processes in their cgroups of version 2.
FREEZE = """
[ -d /run/freezer ] || mount --mkdir -t cgroup -o freezer freezer /run/freezer
mkdir -p /run/freezer/holdfast
cd /run/freezer/holdfast
echo FROZEN >freezer.state
for process in $(find /proc/[0-9]*/exe -lname '*holdfast*' -printf '%h ' 2>/dev/null); do
    echo ${process#/proc/} >cgroup.procs || [ ! -e $process/exe ]
done
grep -q . cgroup.procs
"""

THAW = """
cd /run/freezer/holdfast
for process in $(cat cgroup.procs); do echo $process >../cgroup.procs || :; done
echo THAWED >freezer.state
"""


def timing(lease_ms: int) -> str:
    """For a busy machine. The intervals keep their default ratios to the lease."""
    return (f"[timing]\nlease_ms = {lease_ms}\npulse_ms = {lease_ms // 8}\n"
            f"election_ms = {lease_ms // 5}\nheartbeat_ms = {lease_ms // 25}\n")


def until(condition: Callable[[], Got], what: str) -> Got:
    """Polls slowly, because each question takes CPU time from the guests."""
    return wait_for(lambda: condition() or time.sleep(0.3), what, PATIENCE_S)


def manual(containing: str) -> str:
    """The first block of the how-to that contains the text."""
    blocks = MANUAL.read_text().split("```")[1::2]
    return next(block for block in blocks if containing in block).partition("\n")[2]


class Node(LeanGuest):
    def __init__(self, lab: "Lab", number: int):
        super().__init__(lab.site, f"n{number}", number)
        self.lab = lab
        self.write("/etc/machine-id", secrets.token_hex(16) + "\n")
        self.write("/etc/iscsi/initiatorname.iscsi", f"InitiatorName={IQN}-{self.name}\n")
        self.write("/etc/multipath.conf", manual("reservation_key"))
        for root in (pathlib.Path("/"), IMAGE / "tools"):
            for rules in root.glob("usr/lib/udev/rules.d/*"):
                if not re.search("default|block|storage.rules|dm|scsi-sg3|multipath|56-lvm",
                                 rules.name):  # The others would only slow each event.
                    self.link(f"/etc/udev/rules.d/{rules.name}", "/dev/null")
        lab.configure(self.name, self.own / CONFIG[1:], "/etc/holdfast", "data = /var/lib/holdfast")
        # The node's API socket is relayed to the outside, where clients need no emulation.
        lab.sh(f"""cp -al programs/usr {self.name}/own
            socat UNIX-LISTEN:{self.name}.sock,fork \\
                TCP:{address(CLIENTS, number)}:{API_PORT},nodelay </dev/null >/dev/null 2>&1 &""")

    def boot(self) -> None:
        """Returns when the guest has its disks, and has started Holdfast."""
        super().boot()
        self.sh(f"""modprobe -a sd_mod iscsi_tcp
            /lib/systemd/systemd-udevd --daemon --resolve-names=never
            iscsid
            socat TCP-LISTEN:{API_PORT},fork,nodelay,backlog=64 UNIX:/run/holdfast/api.sock &""")
        if len(self.lab.portals) > 1:
            self.sh("modprobe -a dm_multipath dm_service_time scsi_dh_alua")
            self.start_multipathd()
        discover, *log_in = [line for line in manual("iscsiadm").split("\n") if "iscsiadm" in line]
        self.sh("\n".join([*(discover.replace("10.0.0.100", portal) for portal in self.lab.portals),
                           *log_in]))
        for lun in range(1, self.lab.luns + 1):
            until(lambda: self.device(lun), f"{self.name} has LUN {lun}")
        self.start_holdfast()

    def start_multipathd(self) -> None:
        self.sh(f"setsid multipathd -d >>/var/log/lab/{self.name}.multipathd 2>&1 &")

    def start_holdfast(self) -> None:
        self.sh(f"""mkdir -p /run/holdfast /sys/fs/cgroup/holdfast$$
            echo 0 >/sys/fs/cgroup/holdfast$$/cgroup.procs
            setsid holdfastd --config {CONFIG} 2>&1 |
                cat >>/var/log/lab/{self.name}.log &""")

    def device(self, lun: int = 1) -> str:
        """The disk or the multipath map; "" until it has all of its paths."""
        paths = len(self.lab.portals)
        disks = f"/sys/class/iscsi_session/*/device/target*/*:{lun}/block/*"
        found = self.try_sh("udevadm settle; " + (
            f"cat {disks}/holders/*/dm/name" if paths > 1 else f"ls -d {disks}")).stdout.split()
        if len(found) != paths:
            return ""
        return ("/dev/mapper/" if paths > 1 else "/dev/") + os.path.basename(found[0])

    def can_write(self, lun: int = 1) -> bool:
        """Whether the disk lets this node write back its first sector."""
        device = self.device(lun)
        done = self.try_sh(f"dd if={device} of={device} count=1 iflag=direct oflag=direct")
        assert done.returncode == 0 or "Invalid exchange" in done.stderr, done.stderr
        return done.returncode == 0

    def freeze(self) -> None:
        """Freezes every process of Holdfast. The kernel and the services keep running."""
        self.sh(FREEZE)

    def thaw(self) -> None:
        self.sh(THAW)


class Lab:
    """The nodes n1 and n2, and the witness w outside the guests if there is a `third_voter`."""
    node_type = Node
    tgt_environment = ""
    timing = timing(LEASE_MS) if os.environ.get("LEASE_MS") else ""

    def __init__(self, site: Site, target: str, paths: int, luns: int, third_voter: bool):
        self.site = site
        self.luns = luns
        self.directory = site.inside(site.folder)
        self.members = {"n1": 1, "n2": 2} | ({"w": OUTSIDE} if third_voter else {})
        self.secret = secrets.token_hex(32)
        make_networks(site)
        self.sh(f"mount -t tmpfs tmpfs /run; truncate -s 256M $(seq -f lun%g {luns})")
        run("make", "-C", TOP, "--assume-old=build", "MODE=release", "PREFIX=/usr/local",
            f"DESTDIR={self.directory}/programs", "install-programs")
        self.sh("rm programs/usr/local/lib/holdfast/drivers/vm")  # Probing it slows each boot.
        self.lio = LeanGuest(site, "lio", 3) if target == "lio" else None
        self.portals = [address(network, self.lio.number if self.lio else OUTSIDE)
                        for network in (PATH_1, PATH_2)[:paths]]
        self.nodes = [self.node_type(self, 1), self.node_type(self, 2)]

    def configure(self, name: str, file: pathlib.Path, directory: str, more: str) -> None:
        """Writes a configuration file and its secret. The node knows their place as `directory`."""
        peers = " ".join(f"{peer}={address(CLUSTER, number)}:7400" + "/witness" * (peer == "w")
                         for peer, number in self.members.items())
        file.parent.mkdir(parents=True)
        file.write_text(f"[cluster]\nname = lab\npeers = {peers}\nsecret = {directory}/secret\n"
                        f"{self.timing}[node]\nname = {name}\n{more}\n")
        file.with_name("secret").touch(0o600)
        file.with_name("secret").write_text(self.secret)

    def start_target(self) -> None:
        if self.lio:
            self.lio.options = " ".join(
                f"-drive file=../lun{lun},format=raw,if=virtio" for lun in range(1, self.luns + 1))
            self.lio.boot()
            self.lio.sh(LIO.format(iqn=IQN))
        else:
            self.sh(TGT.format(iqn=IQN, luns=self.luns, environment=self.tgt_environment))

    def start(self) -> None:
        self.start_target()
        if "w" in self.members:
            own = f"{self.site.folder}/w"
            self.configure("w", self.directory / "w/holdfast.conf", own,
                           f"data = {own}/data\nsocket = {own}.sock\n[fencing]\nself = none")
            self.sh(f"programs/usr/local/sbin/holdfastd --config {own}/holdfast.conf "
                    "</dev/null >logs/w.log 2>&1 &")
        at_once(self.nodes, self.node_type.boot)
        self.wait_until_up()

    def try_sh(self, script: str) -> "subprocess.CompletedProcess[str]":
        """Runs a script outside the guests, in the lab's directory and namespaces."""
        return subprocess.run(
            [*self.site.enter, "sh", "-ec",
             f"cd {self.site.folder}; PATH=$PWD/programs/usr/local/bin:$PATH\n{script}"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_S,
            check=False)

    def sh(self, script: str) -> str:
        done = self.try_sh(script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout

    def try_holdfast(self, words: str, through: str = "") -> "subprocess.CompletedProcess[str]":
        """Runs the command outside the guests. By default it calls the last member."""
        return self.try_sh(f"holdfast --socket $PWD/{through or [*self.members][-1]}.sock {words}")

    def holdfast(self, words: str, through: str = "") -> str:
        done = self.try_holdfast(words, through)
        assert done.returncode == 0, f"holdfast {words}: {done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def ask(self, words: str, through: str = "") -> Any:
        """The command's answer as JSON; None if it fails."""
        done = self.try_holdfast(f"--json {words}", through)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def wait_until_up(self) -> None:
        def are_up(through: str) -> bool:
            nodes = self.ask("node list", through) or []
            return set(self.members) <= {
                node["name"] for node in nodes if node["state"] in ("Up", "Paused")}
        for name in self.members:
            until(lambda: are_up(name), f"{name} sees all nodes up")

    def wait_for_return(self, node: Node) -> None:
        """Waits until a lost node may own groups again. Every third loss quarantines a node."""
        self.wait_until_up()
        self.try_holdfast(f"node resume {node.name}")

    def is_online(self, group: str, node: Node, through: str = "") -> bool:
        found = self.ask(f"group show {group}", through)
        return bool(found) and (found["state"], found["owner"]) == ("Online", node.name)

    def guards(self, resource: str) -> set[str]:
        """The guards that the nodes have reported or predicted."""
        cases = self.ask(f"resource show {resource}")["disk_guard"]["cases"]
        return {case["guard"] for case in cases} - {None}

    def other(self, node: Node) -> Node:
        return self.nodes[1 - self.nodes.index(node)]


@contextlib.contextmanager
def storage_lab(logs: pathlib.Path, target: str = "tgt", paths: int = 1, luns: int = 1,
                third_voter: bool = True, kind: type[Lab] = Lab) -> Iterator[Lab]:
    """A lab that is ready for start(). It replaces the directory `logs`, which outlasts the lab."""
    make_image()
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    with contextlib.closing(Site()) as site:
        site.inside(site.folder / "logs").symlink_to(logs.resolve())
        yield kind(site, target, paths, luns, third_voter)
