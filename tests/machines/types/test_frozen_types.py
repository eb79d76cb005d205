"""What the end of a lease does to units, containers, guests and disks."""
import contextlib
import itertools
import json

import engines
import pytest
from disks import shared_disk
from guests import Guest, give_libvirt, signal_libvirt, start_libvirt, why_no_guests
from hosts import cluster, wait_for
from scsi_disks import scsi_disk, why_no_scsi_disks

WHY_NOT = why_no_scsi_disks() or why_no_guests() or engines.why_not("podman")
pytestmark = pytest.mark.skipif(bool(WHY_NOT), reason=WHY_NOT)
long = pytest.mark.long
numbers = itertools.count(1000)
BEAT = "/bin/sh -c 'while :; do echo >>/shared/NAME; sleep 0.1; done'"
PATIENCE = 90


class Group:
    def __init__(self, node):
        self.node, self.name, self.resources = node, f"g{next(numbers)}", []
        node.holdfast("group", "create", self.name)

    def add(self, kind, *properties):
        """Each resource depends on the one before."""
        name = f"{self.name}-{kind}"
        given = dict(p.replace("NAME", self.name).split("=", 1)
                     for p in ("RestartAction=0", "SuspendTimeout=5min", *properties))
        self.node.holdfast("resource", "create", f"{self.name}/{name}", "--type", kind,
                           *map("=".join, given.items()))
        if self.resources:
            self.node.holdfast("resource", "depend", name, "--on", self.resources[-1])
        self.resources.append(name)
        return self

    def unit(self, *properties, text=""):
        self.node.write(f"/etc/systemd/system/{self.name}.service",
                        f"[Service]\nExecStart={BEAT}\n{text}\n".replace("NAME", self.name))
        return self.add("systemd", "ServiceName=NAME", *properties)

    def container(self, *properties):
        return self.add("podman", f"Image={engines.IMAGE}", f"Command={BEAT}", "Network=none",
                        "Volumes=/shared:/shared", "StopTimeout=0", *properties)

    def guest(self, *properties, changes=()):
        guest = Guest([self.node], self.name,
                      {"@DIR@/@NAME@.console": "/shared/@NAME@", **dict(changes)}, "known")
        return self.add("vm", *guest.properties, "OfflineAction=turn-off", *properties)

    def mount(self, disk, *properties):
        return self.add("filesystem", f"Device={disk.path}", "Type=ext4", "Directory=/srv/NAME",
                        *properties)

    def online(self):
        self.node.holdfast("group", "online", self.name)
        self.node.wait("group", self.name, "Online")
        return self

    def wait_for_obstacle(self, text):
        """The empty text stands for none."""
        def is_shown():
            shown = self.node.ask("group", "show", self.name)["unsuspendable"]
            return shown and text in shown["text"] if text else not shown
        wait_for(is_shown, f"the obstacle of {self.name} is '{text}'", PATIENCE)

    def runs(self):
        shown = self.node.wait("group", self.name, "Online")
        return [resource["operation"] for resource in shown["resources"]]

    def beats(self):
        file = self.node.path(f"/shared/{self.name}")
        return file.stat().st_size if file.exists() else 0

    def wait_for_beats(self):
        before = self.beats()
        wait_for(lambda: self.beats() > before + 1, f"{self.name} works", PATIENCE)

    def pids(self):
        return self.node.pids(f"^/bin/sh -c .*/{self.name};|^[^ ]*qemu.* guest={self.name},")

    def is_frozen(self):
        pids = " ".join(map(str, self.pids()))
        return pids and self.node.succeeds(
            f"for p in {pids}; do grep -qs 'frozen 1' $(findmnt -nft cgroup2 -o TARGET)"
            "$(sed -n s/^0:://p /proc/$p/cgroup)/cgroup.events; done")

    def wait_for_resumption(self):
        for name in self.resources:
            self.node.wait_for_monitor_log(f"{name}: resumed after")


@pytest.fixture(scope="module")
def machine():
    with cluster(1, lease_ms=4000) as (n1,):
        give_libvirt([n1])
        engines.Engine(n1, "podman")
        yield n1


@pytest.fixture
def disk(machine):
    with scsi_disk([machine.machine], f"sd{next(numbers)}", 32, "mkfs.ext4 -q") as made:
        yield made


@pytest.fixture
def node(machine, disk):
    yield machine
    machine.tell_logs()
    disk.set(hangs=[], fails=[])
    for group in machine.ask("group", "list"):
        if group["state"] != "Offline":
            machine.ask("group", "offline", group["name"], "--wait")


@contextlib.contextmanager
def without_lease(node):
    """Neither libvirt nor Podman can help meanwhile."""
    pids = node.sh("pgrep -x holdfastd; systemctl show -p MainPID --value holdfastd podman")
    pids = " ".join(set(pids.split()) - {"0"})
    signal_libvirt(node, "STOP")
    node.sh(f"kill -STOP {pids}")
    try:
        yield
    finally:
        node.sh(f"kill -CONT {pids}")
        signal_libvirt(node, "CONT")


@pytest.mark.safety
def test_each_type_is_frozen_and_goes_on(node, disk):
    guest = Group(node).add("disk", f"Device={disk.path}").mount(disk).online()
    guest.guest(changes={"@DIR@/@NAME@.img": "/srv/@NAME@/@NAME@.img"})
    node.sh(f"mv /shared/guests/{guest.name}.img /srv/{guest.name}")
    node.sh("systemctl stop guests")  # This libvirtd sees no later mounts.
    start_libvirt(node)
    groups = [guest, Group(node).unit(), Group(node).container()]
    for group in groups:
        group.online().wait_for_beats()
        group.wait_for_obstacle("")
    runs = [group.runs() for group in groups]
    with without_lease(node):
        for group in groups:
            wait_for(group.is_frozen, f"{group.resources} is frozen", PATIENCE)
    for group in groups:
        group.wait_for_resumption()
        group.wait_for_beats()
    assert [group.runs() for group in groups] == runs
    (qemu,) = guest.pids()
    node.holdfast("resource", "offline", guest.resources[-1], "--wait")
    assert not node.sh(f"find /sys/fs/cgroup -name holdfast-guest-{qemu} || :")


@pytest.mark.safety
def test_systemd_cannot_thaw_or_restart_a_suspended_unit(node) -> None:
    group = Group(node).unit(text="KillSignal=SIGCONT\nTimeoutStopSec=2").online()
    group.wait_for_beats()
    group.wait_for_obstacle("")
    whole = Group(node).unit(text="[Unit]\nWants=NAME.target")
    node.write(f"/etc/systemd/system/{whole.name}.target", f"[Unit]\nPartOf={whole.name}.service\n")
    whole.online().wait_for_obstacle("PartOf")
    node.sh(f"systemctl is-active {whole.name}.target")
    with without_lease(node):
        wait_for(lambda: not node.succeeds(f"systemctl is-active {whole.name}.target"),
                 "the part has ended", PATIENCE)
        wait_for(lambda: any("holdfast-suspended" in node.sh(f"cat /proc/{pid}/cgroup || :")
                             for pid in group.pids()), "it is sealed", PATIENCE)
        beats = group.beats()
        assert "Assertion failed" in node.sh(f"! systemctl restart {group.name} 2>&1")
        assert group.beats() == beats and not group.pids()
    node.wait("group", group.name, "Failed")


@long
def test_each_type_starts_again_after_it_was_killed_while_frozen(node, disk):
    brief = ("SuspendTimeout=1s", "LeaseLossAction=suspend", "RestartAction=1")
    groups = [Group(node).mount(disk, *brief).unit(*brief), Group(node).container(*brief),
              Group(node).guest(*brief)]
    for group in groups:
        group.online().wait_for_beats()
        group.wait_for_obstacle("")
    with without_lease(node):
        for group in groups:
            node.wait_for_monitor_log(f"{group.resources[-1]}: suspended")
            wait_for(lambda: not group.pids(), "it is killed", PATIENCE)
        wait_for(lambda: not disk.is_claimed_by(node.machine), "it is unmounted", PATIENCE)
    for group in groups:
        group.wait_for_beats()


@pytest.mark.safety
@pytest.mark.parametrize("kind, is_lost", [("filesystem", False), ("disk", True)])
def test_nothing_resumes_before_the_disk_has_confirmed_its_reservation(node, disk, kind, is_lost):
    group = Group(node)
    if kind == "filesystem":
        group.mount(disk, "Options=noinit_itable")  # It must not write while the disk fails.
    else:
        group.add("disk", f"Device={disk.path}")
    runs = group.unit().online().runs()
    with without_lease(node):
        wait_for(group.is_frozen, "it is frozen", PATIENCE)
        beats = group.beats()
        asked = disk.set(fails=["n1"])["asked"]["n1"]
    wait_for(lambda: disk.set()["asked"]["n1"] > asked + 10, "the disk is asked", PATIENCE)
    assert group.is_frozen()
    if is_lost:
        disk.set(fails=[], keys={"other": 7}, holder="other")
        wait_for(lambda: not group.pids(), "it is killed", PATIENCE)
        assert group.beats() == beats
    else:
        disk.set(fails=[])
        group.wait_for_beats()
        assert group.runs() == runs


@pytest.mark.safety
def test_a_disk_without_a_reservation_is_given_up_unless_it_is_read_only(node):
    with shared_disk([node.machine], "sda", 32) as one, \
            shared_disk([node.machine], "sdb", 32) as two:
        writer = Group(node).mount(one, "LeaseLossAction=suspend").unit().online()
        reader = Group(node).mount(two, "Options=ro").online()
        writer.wait_for_obstacle("no reservation")
        with without_lease(node):
            wait_for(lambda: not one.is_claimed_by(node.machine) and not writer.pids(),
                     "the writer is stopped", PATIENCE)
        reader.wait_for_resumption()


def test_validate_finds_a_suspension_that_outlasts_a_units_watchdog(node):
    def is_found():
        said = node.machine.try_run("holdfast", "--json", "cluster", "validate").stdout
        return f"may abort {group.name}.service after 570 s" in said

    group = Group(node).unit(text="WatchdogSec=19min").online()
    assert not is_found()
    node.holdfast("resource", "set", group.resources[0], "SuspendTimeout=10min")
    wait_for(is_found, "validate warns", PATIENCE)


def test_a_unit_says_why_it_would_be_stopped(node):
    Group(node).unit(text="WatchdogSec=59").online().wait_for_obstacle("WatchdogSec")
    Group(node).unit(text="ExecStopPost=/bin/true").online().wait_for_obstacle("stop commands")
    bound = Group(node).unit(text="[Unit]\nWants=NAME-worker.service")
    node.write(f"/etc/systemd/system/{bound.name}-worker.service",
               f"[Unit]\nBindsTo={bound.name}.service\n[Service]\nExecStart=sleep infinity\n")
    bound.online().wait_for_obstacle("BindsTo")
    once = Group(node).unit("TerminateBudget=5s", "LeaseLossAction=suspend",
                            text="Type=oneshot\nRemainAfterExit=yes\nExecStart=\nExecStop=true")
    once.online().wait_for_obstacle("undoes")


@pytest.mark.safety
@long
def test_the_whole_scope_that_libvirt_gives_a_guest_is_frozen(node):
    """This libvirtd makes no cgroups, so the test does."""
    guest = Group(node).guest("LeaseLossAction=suspend", "LooksAlivePollInterval=200").online()
    scope = node.sh("findmnt -nft cgroup2 -o TARGET") + r"/own/machine-qemu\x2d1\x2dguest.scope"
    node.sh(f"mkdir -p '{scope}/libvirt'; echo {guest.pids()[0]} >'{scope}/libvirt/cgroup.procs'")
    wait_for(lambda: node.succeeds(f"grep -rqF '{scope}' /run/holdfast-holds"), "it is held")
    guest.wait_for_obstacle("")
    with without_lease(node):
        wait_for(lambda: "frozen 1" in node.sh(f"cat '{scope}/cgroup.events'"), "it is frozen")
    guest.wait_for_beats()


def test_a_guest_says_why_it_would_be_stopped(node, disk):
    Group(node).guest().online().wait_for_obstacle("keep its disks locked")
    node.sh(f"chmod 666 {disk.path}")
    raw = {"<disk type='file'>": "<disk type='block'>",
           "file='@DIR@/@NAME@.img'": f"dev='{disk.path}'"}
    cached = Group(node).guest("LeaseLossAction=suspend", changes=raw)
    cached.online().wait_for_obstacle("caches writes")


def test_a_budget_or_a_custom_network_rules_it_out(node):
    for given, obstacle in ("TerminateBudget=5s", "graceful stop"), ("Network=lan", "its address"):
        Group(node).container(given).wait_for_obstacle(obstacle)


def test_a_network_file_system_rules_it_out(node):
    node.sh("""mknod /dev/fuse-test c 10 229; mkdir -p /srv/far/away
               mount -it fuse.sshfs -o fd=3,rootmode=40000,user_id=0,group_id=0 far /srv/far/away \\
                   3<>/dev/fuse-test""")
    try:
        Group(node).unit().online().wait_for_obstacle("/srv/far/away")
        box = Group(node).container("Volumes=/srv/far:/shared")
        box.online().wait_for_obstacle("/shared/away")
    finally:
        node.sh("umount /srv/far/away")


@long
def test_only_a_health_check_that_began_after_the_thaw_fails_a_container(node):
    check = {"Test": ["CMD", "/bin/cat", "/shared/well"], "Interval": 3600 * 10**9, "Retries": 1}
    node.sh("touch /shared/well")
    box = Group(node).container("LooksAlivePollInterval=200", "WaitUntilHealthy=1",
                                "RestartAction=1", "RestartThreshold=0",
                                "RetryPeriodOnFailure=never",
                                f"Options={json.dumps({'Healthcheck': check})}").online()
    (name,) = box.resources
    with without_lease(node):
        wait_for(box.is_frozen, "it is frozen", PATIENCE)
    box.wait_for_resumption()
    failing_check = f"rm -f /shared/well; podman healthcheck run holdfast-{name} || :;"
    node.sh(failing_check)
    wait_for(lambda: "ignoring a failed" in node.holdfast("resource", "logs", name), "it is seen")
    node.wait("resource", name, "Online")
    node.sh(2 * failing_check)
    node.wait("resource", name, "Failed")
