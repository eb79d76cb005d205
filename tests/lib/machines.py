"""Machines with a systemd of their own, for tests: namespaces over a copy of this machine's root.

A Site has a bridge, and Machines that are joined by it. Each boots a systemd as its PID 1 on an
overlay of "/": what is installed here is installed there, and what is changed there stays there,
in memory, also over a reboot. /shared is the same directory on all of them. All of it is below one
process, whose end takes everything along; so nothing is left behind, however a test ends. A site
can also boot another root, such as one that debootstrap has made.

As on a real Debian, mounts are shared, /run is noexec, each boot has a new id, logind runs, so `su`
opens a session, and the network has systemd's sysctl defaults. Unlike there, firewall rules outlast
a reboot, and neither udev nor timers run.

Needs root, overlayfs and a version 2 hierarchy of cgroups; why_not() tells what is missing.
"""

import concurrent.futures
import contextlib
import functools
import os
import pathlib
import secrets
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Iterator
from typing import Optional, TypeVar

import pytest
from waiting import wait_for

Got = TypeVar("Got")
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENVIRONMENT = {"PATH": PATH, "HOME": "/root", "LC_ALL": "C.UTF-8",
               "DEBIAN_FRONTEND": "noninteractive"}
NETWORK = "10.99.0"
SECOND_NETWORK = "10.98.0"
OWN_ROOT = pathlib.Path("/")
COMMAND_S = 300  # What takes longer hangs.
# Redis's unit may execute only Debian's libraries, but this host may prefer those of a newer GCC.
ONLY_DEBIANS_LIBRARIES = ": >/etc/ld.so.conf; ldconfig -X"

# The first process of a site. It reads until its standard input is closed, and reaps meanwhile.
SITE = r"""
mount -t proc proc /proc
mount -t tmpfs tmpfs "$1"
mkdir "$1/shared"
ln -s "$2" "$1/image"
mkdir -p /run/netns
mount -t tmpfs tmpfs /run/netns
ip link set lo up
ip link add site type bridge
ip link set site up
echo ready
while read -r _; do :; done
"""

# What becomes the first process of a machine: $1 its directory, $2 its cgroup, $3 its name. It is
# alone in that cgroup: systemd can divide only one that is empty but for itself.
BOOT = r"""
if [ "$4" = first ]; then
    echo 0 >"$2/cgroup.procs"
    exec unshare --cgroup bash -euc "$5" bash "$1" "$2" "$3" then
fi
root=$1/root
hostname "$3"
for adapter in eth0 eth1; do ip link set $adapter up 2>/dev/null || :; done  # After a power cut.
mount -t overlay overlay -o "lowerdir=$1/../image,upperdir=$1/changes,workdir=$1/work" "$root"
mount -t proc proc "$root/proc"
# Those settings of systemd's sysctl.d/50-default.conf that belong to the network namespace.
for interface in "$root"/proc/sys/net/ipv4/conf/*; do
    [ "${interface##*/}" != all ] || continue
    echo 2 >"$interface/rp_filter"
    echo 0 >"$interface/accept_source_route"
    echo 1 >"$interface/promote_secondaries"
done
# A user namespace may lack these groups.
echo 0 2147483647 2>/dev/null >"$root/proc/sys/net/ipv4/ping_group_range" || :
for file in sys sysrq-trigger; do  # Those are of the machine below, too.
    [ -e "$root/proc/$file" ] || continue
    mount --bind "$root/proc/$file" "$root/proc/$file"
    mount -o remount,bind,ro "$root/proc/$file"
done
cat /proc/sys/kernel/random/uuid >"$1/boot_id"
mount --bind "$1/boot_id" "$root/proc/sys/kernel/random/boot_id"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs -o mode=755,nosuid,nodev,noexec tmpfs "$root/run"
mount -t tmpfs -o mode=1777 tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
if [ -e "$1/product_uuid" ]; then  # Nothing can be added to sysfs, so links lead back into it.
    mkdir "$root/run/.sys"
    mount --bind "$root/sys" "$root/run/.sys"
    mount -t tmpfs -o mode=755 tmpfs "$root/sys/class"
    ls "$root/run/.sys/class" | sed '/^dmi$/d; s,^,/run/.sys/class/,' |
        xargs ln -s -t "$root/sys/class"
    install -D -m 400 "$1/product_uuid" "$root/sys/class/dmi/id/product_uuid"
fi
for device in null zero full random urandom tty; do
    : >"$root/dev/$device"
    mount --bind "/dev/$device" "$root/dev/$device"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts "$root/dev/pts"
mount -t tmpfs tmpfs "$root/dev/shm"
mkdir -p "$root/shared"
mount --bind "$1/../shared" "$root/shared"
[ ! -e "$1/mount_points" ] || while read -r path; do
    mkdir -p "$root$path"
    mount --bind "$1/disks$path" "$root$path"
done <"$1/mount_points"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
cd "$root"
mkdir -p .before
pivot_root . .before
exec env -i container=holdfast PATH="$PATH" chroot . /bin/sh -c '
    umount -l /.before
    mount --make-rshared /
    exec /lib/systemd/systemd --system --show-status=0 --log-target=null'
"""

# Runs a command whose children's clocks are ahead by the milliseconds of the first argument.
# unshare(1) takes only whole seconds.
WITH_CLOCKS_AHEAD = r"""
import ctypes, os, sys
CLONE_NEWTIME = 0x80
if ctypes.CDLL(None).unshare(CLONE_NEWTIME) != 0:
    sys.exit("this kernel has no time namespaces")
seconds, ms = divmod(int(sys.argv[1]), 1000)
with open("/proc/self/timens_offsets", "w") as file:
    file.write(f"monotonic {seconds} {ms * 10**6}\nboottime {seconds} {ms * 10**6}\n")
os.execvp(sys.argv[2], sys.argv[2:])
"""

# Units that a test has no use for, or that would change the kernel below all machines.
WITHOUT = """getty.target timers.target remote-fs.target paths.target cryptsetup.target
    integritysetup.target veritysetup.target swap.target
    systemd-udevd.service systemd-udev-trigger.service
    systemd-modules-load.service systemd-sysctl.service systemd-binfmt.service
    systemd-resolved.service systemd-networkd.service systemd-timesyncd.service
    systemd-ask-password-console.path systemd-ask-password-wall.path
    systemd-update-utmp.service systemd-update-utmp-runlevel.service
    systemd-remount-fs.service systemd-sysusers.service systemd-tmpfiles-setup-dev.service
    systemd-journal-flush.service systemd-pcrphase.service systemd-pcrphase-sysinit.service
    kmod-static-nodes.service modprobe@.service proc-sys-fs-binfmt_misc.automount
    dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount sys-kernel-tracing.mount
    sys-kernel-config.mount sys-fs-fuse-connections.mount e2scrub_reap.service""".split()

# systemd runs its generators at each boot and reload. These serve only a kernel's command line,
# consoles and block devices, which a machine here does not have.
WITHOUT_GENERATORS = """cryptsetup debug getty gpt-auto hibernate-resume integritysetup rc-local run
    system-update veritysetup""".split()

# A package may start its services there, and not all manual pages are read again after it. Of
# packages that would have to be downloaded apt knows nothing.
WITHOUT_FILES = ["/usr/sbin/policy-rc.d", "/var/lib/man-db/auto-update", "/var/lib/apt/lists"]

# What a Holdfast on the machine below has stored. Its logins would lead the command elsewhere.
WITHOUT_FILES += ["/root/.config/holdfast", "/etc/holdfast", "/var/lib/holdfast"]


def cgroup_top() -> Optional[pathlib.Path]:
    """Where version 2 is mounted, alone or beside version 1."""
    for line in pathlib.Path("/proc/self/mounts").read_text().split("\n"):
        words = line.split()
        if len(words) > 2 and words[2] == "cgroup2":
            return pathlib.Path(words[1])
    return None


@functools.cache
def why_not() -> str:
    """Why there can be no machines here; "" if there can."""
    if os.geteuid() != 0:
        return "machines need root"
    if not os.access("/lib/systemd/systemd", os.X_OK):
        return "machines need systemd installed"
    top = cgroup_top()
    if top is None or not os.access(top, os.W_OK):
        return "machines need cgroups of version 2 that can be written"
    with tempfile.TemporaryDirectory() as folder:
        tried = subprocess.run(
            ["unshare", "--mount", "--net", "--pid", "--cgroup", "--uts", "--ipc", "--fork",
             "--propagation", "private", "sh", "-ec",
             'mount -t tmpfs tmpfs "$1"; cd "$1"; mkdir a b c; '
             "mount -t overlay overlay -o lowerdir=/,upperdir=a,workdir=b c; "
             "ip link add site type bridge", "sh", folder],
            capture_output=True, text=True, check=False)
    said = tried.stderr.strip().split("\n")[-1]
    return f"namespaces are not allowed here: {said}" if tried.returncode != 0 else ""


def numbers_of(entry: pathlib.Path) -> list[int]:
    """The numbers of a process of /proc in each of its PID namespaces, the outermost first."""
    status = (entry / "status").read_text()
    return [int(word) for word in status.partition("NSpid:")[2].partition("\n")[0].split()]


def first_process_below(pid: int) -> int:
    """The process below `pid` that is number 1 of its own namespace; 0 while there is none."""
    for _ in range(8):
        numbers = numbers_of(pathlib.Path(f"/proc/{pid}"))
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        if numbers[-1] == 1:
            return pid
        if not children:
            return 0
        pid = int(children[0])
    return 0


def emptied(group: pathlib.Path) -> bool:
    """Moves what still runs in a cgroup to the one above, and removes it, if that can be yet."""
    for left in (group / "cgroup.procs").read_text().split():
        with contextlib.suppress(OSError):  # It is ending.
            (group.parent / "cgroup.procs").write_text(left)
    with contextlib.suppress(OSError):
        group.rmdir()
    return not group.exists()


class Machine:
    """One machine of a site: it has the address `address` on the bridge."""

    def __init__(self, site: "Site", name: str, number: int):
        self.site = site
        self.name = name
        self.address = f"{NETWORK}.{number}"
        self.second_address = f"{SECOND_NETWORK}.{number}"  # After Site.add_network().
        self.folder = site.folder / name
        self.process: Optional[subprocess.Popen[bytes]] = None
        self.pid = 0  # Of its systemd, as this machine counts.
        self.clock_ahead_ms = 0  # Of its monotonic clocks, from its next boot on.
        site.run(f"""
            mount --mkdir -t tmpfs tmpfs {self.folder}
            mkdir -p {self.folder}/changes/etc/systemd/system {self.folder}/work {self.folder}/root
            ip netns add {name}
            ip link add {name} type veth peer name eth0 netns {name}
            ip link set {name} master site up
            ip -n {name} address add {self.address}/24 dev eth0
            ip -n {name} link set eth0 up
            ip -n {name} link set lo up""")

    def prepare(self) -> None:
        """Its own identity, and none of the services of the machine below."""
        changes = self.site.inside(self.folder / "changes")
        (changes / "etc/machine-id").write_text(secrets.token_hex(16) + "\n")
        (changes / "etc/hostname").write_text(self.name + "\n")
        (changes / "etc/fstab").write_text("")
        units = changes / "etc/systemd/system"
        for unit in WITHOUT:
            (units / unit).symlink_to("/dev/null")
        generators = units.with_name("system-generators")
        generators.mkdir()
        for name in WITHOUT_GENERATORS:
            (generators / f"systemd-{name}-generator").symlink_to("/dev/null")
        if self.site.image != OWN_ROOT:  # Another root has none of this machine's services to hide.
            return
        for wants in pathlib.Path("/etc/systemd/system").glob("*.wants"):
            (units / wants.name).mkdir()
            os.setxattr(units / wants.name, "trusted.overlay.opaque", b"y")
        for file in WITHOUT_FILES:
            if os.path.exists(file):
                gone = changes / file[1:]
                gone.parent.mkdir(parents=True, exist_ok=True)
                os.mknod(gone, stat.S_IFCHR, os.makedev(0, 0))  # For overlayfs: it is not there.

    def power_on(self) -> None:
        """Returns when its systemd takes commands, which is before its units have started."""
        cgroup = self.site.cgroup / self.name
        cgroup.mkdir(exist_ok=True)
        log = self.site.inside(self.folder / "boot.log")  # unshare complains at each power cut.
        shift = [sys.executable, "-c", WITH_CLOCKS_AHEAD, str(self.clock_ahead_ms)]
        with open(log, "wb") as errors:
            self.process = subprocess.Popen(
                [*(shift if self.clock_ahead_ms else []),
                 *self.site.enter, "nsenter", f"--net=/run/netns/{self.name}",
                 "unshare", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child",
                 "--propagation", "private", "bash", "-euc", BOOT, "bash", str(self.folder),
                 str(cgroup), self.name, "first", BOOT], stdin=subprocess.DEVNULL, stderr=errors)
        process = self.process
        self.pid = wait_for(lambda: first_process_below(process.pid), f"{self.name} has a PID 1")

        def takes_commands() -> bool:
            assert process.poll() is None, f"{self.name} does not boot: {log.read_text()}"
            with contextlib.suppress(OSError):  # Before the exec, its root is that of the site.
                return (pathlib.Path(f"/proc/{self.pid}/comm").read_text() == "systemd\n"
                        and self.path("/run/systemd/private").exists())
            return False
        wait_for(takes_commands, f"{self.name} has a systemd", 60)

    def boot(self) -> None:
        self.power_on()
        wait_for(lambda: self.try_run("systemctl", "is-system-running", "--wait").stdout.strip()
                 in ("running", "degraded"), f"{self.name} is up")

    # ------------------------------------------------------------ using it

    def path(self, inside: str) -> pathlib.Path:
        """A file of the machine, as this process reaches it."""
        return pathlib.Path(f"/proc/{self.pid}/root{inside}")

    def try_run(self, *command: object) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(
            ["nsenter", "-t", str(self.pid), "-m", "-u", "-i", "-n", "-p", "-C", "--root", "--wd",
             *(str(word) for word in command)], env=ENVIRONMENT, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=COMMAND_S, check=False)

    def run(self, *command: object) -> str:
        done = self.try_run(*command)
        assert done.returncode == 0, f"{self.name}: {command}: {done.stdout}{done.stderr}"
        return done.stdout

    @contextlib.contextmanager
    def little_memory(self, name: str, pid: int) -> Iterator[Callable[[], bool]]:
        """Lets the unit `name` have 150 MB, or, with cgroups of version 1, its process `pid`. Gives
        a function that tells whether the kernel has ended something for it."""
        unit = self.path(f"/sys/fs/cgroup/system.slice/{name}")
        if (unit / "memory.events").exists():
            self.run("systemctl", "set-property", "--runtime", name, "MemoryMax=150M",
                     "MemorySwapMax=0")
            yield lambda: "oom_kill 0\n" not in (unit / "memory.events").read_text()
            self.run("systemctl", "set-property", "--runtime", name, "MemoryMax=infinity")
            return
        outside = next(int(entry.name) for entry in pathlib.Path("/proc").iterdir()
                       if entry.name.isdecimal() and self.is_known_as(entry, pid))
        group = pathlib.Path("/sys/fs/cgroup/memory") / self.site.folder.name
        if not group.parent.is_dir():
            pytest.skip("no version of cgroups has the memory controller here")
        group.mkdir()
        try:
            (group / "memory.limit_in_bytes").write_text(str(150 << 20))
            (group / "memory.swappiness").write_text("0")
            (group / "cgroup.procs").write_text(str(outside))
            yield lambda: "oom_kill 0\n" not in (group / "memory.oom_control").read_text()
        finally:
            wait_for(lambda: emptied(group), "the memory's cgroup is removed")

    def is_known_as(self, entry: pathlib.Path, pid: int) -> bool:
        """Is this process of /proc the one with that number in this machine? A service has a
        further number, in the PID namespace of the node's services."""
        own = pathlib.Path(f"/proc/{self.pid}")
        try:
            return (os.readlink(entry / "ns/net") == os.readlink(own / "ns/net")
                    and numbers_of(entry)[len(numbers_of(own)) - 1:][:1] == [pid])
        except OSError:
            return False  # It is gone.

    # ------------------------------------------------------------ its end

    def ended(self) -> None:
        assert self.process is not None
        self.process.wait(60)
        self.pid = 0

    def reboot(self) -> None:
        """Reboots gracefully, as `systemctl reboot` does it."""
        self.try_run("systemctl", "reboot")
        self.ended()
        self.boot()

    def give_hardware(self) -> None:
        """From its next boot on, it has a firmware id. Only then can a node prove that it has
        rebooted on the same machine."""
        self.site.inside(self.folder / "product_uuid").write_text(f"{uuid.uuid4()}\n")

    def add_disk(self, path: str, owner: str, megabytes: int) -> None:
        """From its next boot on, it has a file system at `path`, which outlasts a power cut."""
        self.site.run(f"""
            mount --mkdir -t tmpfs -o size={megabytes}m,mode=755 tmpfs {self.folder}/disks{path}
            chown {owner}: {self.folder}/disks{path}
            echo {path} >>{self.folder}/mount_points""")

    def resize_disk(self, path: str, megabytes: int) -> None:
        self.site.run(f"mount -o remount,size={megabytes}m {self.folder}/disks{path}")

    def disk_usage(self, path: str) -> float:
        """How full a disk of add_disk() is, from 0 to 1."""
        usage = shutil.disk_usage(self.site.inside(self.folder / f"disks{path}"))
        return usage.used / usage.total

    def fill_disk(self, is_full: bool = True) -> None:
        """Leaves no free block on its root file system."""
        used = f"$(df -B1 --output=used {self.folder} | tail -n 1 | tr -d ' ')"
        # The remount is refused if a file has grown since df has looked.
        self.site.run(f"""for try in $(seq 100); do
            mount -o remount,size={used if is_full else "50%"} {self.folder} && exit
        done; false""")

    def forget_addresses(self) -> None:
        """Drops the floating addresses, as a real power cut does."""
        self.site.run(f"ip -n {self.name} -4 address flush label 'eth[01]' secondary")

    def cut_power(self) -> None:
        """Its adapters fall silent first, so its peers see no connection close."""
        self.site.run(f"""for adapter in eth0 eth1; do
            ip -n {self.name} link set $adapter down 2>/dev/null || :
        done""")
        self.kill_processes()
        self.forget_addresses()

    def kill_processes(self) -> None:
        """Its kernel closes their connections, and goes on answering."""
        assert self.pid != 0, f"{self.name} is off already"  # 0 would hit the test's own processes.
        os.kill(self.pid, signal.SIGKILL)
        self.ended()


class Site:
    """Use it as a context: site(3) below."""

    def __init__(self, image: pathlib.Path = OWN_ROOT) -> None:
        top = cgroup_top()
        assert top is not None
        self.image = image
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-machines-"))
        self.cgroup = top / self.folder.name
        self.cgroup.mkdir()
        for controller in (self.cgroup / "cgroup.controllers").read_text().split():
            (self.cgroup / "cgroup.subtree_control").write_text(f"+{controller}")
        self.process = subprocess.Popen(
            ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--propagation",
             "private", "bash", "-euc", SITE, "bash", str(self.folder), str(image)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.process.stdout is not None and self.process.stdout.readline() == b"ready\n"
        self.pid = first_process_below(self.process.pid)
        self.enter = ["nsenter", "-t", str(self.pid), "-m", "-n", "-p"]
        self.machines: list[Machine] = []

    def inside(self, path: pathlib.Path) -> pathlib.Path:
        return pathlib.Path(f"/proc/{self.pid}/root{path}")

    def run(self, script: str) -> None:
        subprocess.run([*self.enter, "sh", "-ec", script], check=True)

    def add(self, name: str) -> Machine:
        machine = Machine(self, name, len(self.machines) + 1)
        machine.prepare()
        self.machines.append(machine)
        return machine

    def add_network(self) -> None:
        """Joins the machines by a second bridge, at their adapters eth1."""
        self.run("ip link add site-2 up type bridge" + "".join(f"""
            ip link add {m.name}-2 type veth peer name eth1 netns {m.name}
            ip link set {m.name}-2 master site-2 up
            ip -n {m.name} address add {m.second_address}/24 dev eth1
            ip -n {m.name} link set eth1 up""" for m in self.machines))

    @contextlib.contextmanager
    def cut(self, network: int, machines: list[Machine]) -> Iterator[None]:
        """Meanwhile network 1 or 2 passes nothing of these machines. Their links stay up."""
        suffix = "" if network == 1 else "-2"
        self.run("\n".join(f"ip link set {m.name}{suffix} nomaster" for m in machines))
        try:
            yield
        finally:
            self.run("\n".join(f"ip link set {m.name}{suffix} master site{suffix}"
                               for m in machines))

    def close(self) -> None:
        assert self.process.stdin is not None and self.process.stdout is not None
        self.process.stdin.close()
        self.process.wait(60)
        self.process.stdout.close()
        for machine in self.machines:
            if machine.process is not None:
                machine.process.wait(60)
        # What was killed leaves its cgroup a moment later.
        wait_for(lambda: not any(path.read_text() for path in self.cgroup.rglob("cgroup.procs")),
                 "all processes of the machines are gone")
        for path, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(path)
        shutil.rmtree(self.folder)


def at_once(machines: list[Machine], work: Callable[[Machine], Got]) -> list[Got]:
    """Does the same on all machines, side by side."""
    with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
        return list(pool.map(work, machines))


@contextlib.contextmanager
def site(count: int, image: pathlib.Path = OWN_ROOT,
         equip: Callable[[Machine], None] = lambda machine: None) -> Iterator[list[Machine]]:
    """Machines n1, n2, ... that have booted. They know each other as node1.example and so on.
    `equip` is called for each before its first boot."""
    place = Site(image)
    try:
        machines = [place.add(f"n{number}") for number in range(1, count + 1)]
        for machine in machines:
            equip(machine)
            # As Debian's installer has it: a machine's own name leads to itself alone.
            hosts = [f"{'127.0.1.1' if other == machine else other.address} "
                     f"node{number}.example node{number}"
                     for number, other in enumerate(machines, 1)]
            (place.inside(machine.folder) / "changes/etc/hosts").write_text(
                "\n".join(["127.0.0.1 localhost", *hosts, f"127.0.1.1 {machine.name}", ""]))
        at_once(machines, Machine.boot)
        yield machines
    finally:
        place.close()
