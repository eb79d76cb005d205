"""DiskFencing of the types filesystem and disk."""
import concurrent.futures
import contextlib
import fcntl
import os

import pytest
from disks import LO_FLAGS_PARTSCAN, LOOP_SET_STATUS64, loop_info, shared_disk, why_no_disks
from hosts import cluster, wait_for
from mounts import numbers
from pages import commands
from reports import wait_for_warning
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())
needs_scsi = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
LVM = "/usr/local/sbin/lvm"
RESERVE, RELEASE, CLEAR, REGISTER = 1, 2, 3, 6  # Actions in the log of a fake disk.


class Group:
    """A group on n1, with a disk of its own. Its resources get its name as a prefix."""

    def __init__(self, nodes, disk):
        self.nodes, self.disk = nodes, disk
        self.n1, self.n2 = nodes[:2]
        self.name = f"g{next(numbers)}"
        self.dir = f"/srv/{self.name}"
        self.n1.holdfast("group", "create", self.name, "FailoverThreshold=100")
        self.do("move", "--to=n1")

    def add(self, name, kind, *properties, on=None):
        name = f"{self.name}-{name}"
        self.n1.holdfast("resource", "create", f"{self.name}/{name}", "--type", kind,
                         "RestartAction=0", *properties)
        if on:
            self.n1.holdfast("resource", "depend", name, "--on", on)
        return name

    def mount(self, *properties, device=None, on=None):
        return self.add("data", "filesystem", f"Device={device or self.disk.path}", "Type=ext4",
                        f"Directory={self.dir}", *properties, on=on)

    def lun(self, *properties):
        return self.add("lun", "disk", f"Device={self.disk.path}", *properties)

    def do(self, verb, *words):
        self.n1.holdfast("group", verb, self.name, *words, "--wait")

    def set(self, name, *properties):
        self.n1.holdfast("resource", "set", name, *properties)

    def show(self, name):
        return self.n1.ask("resource", "show", name)

    def failure(self, name):
        shown = self.n1.wait("resource", name, "Failed")
        return str({**shown, "disk_guard": None})  # A prediction may have the same words.

    def refusal(self, name):
        assert self.n1.ask("resource", "online", name, "--wait") is None
        return self.failure(name)

    def guard(self, name, predicted=False):
        """Gives the guard, and why no better one applies."""
        def known():
            case = self.show(name)["disk_guard"]["cases"][0]
            return case["guard"] and case["predicted"] == predicted and case
        case = wait_for(known, "the guard is known", 90)
        return case["guard"], case["reason"]

    def wait_for_log(self, name, text):
        wait_for(lambda: text in self.n1.holdfast("resource", "logs", name), f"it logs {text}")

    @contextlib.contextmanager
    def opened(self, redirection):
        """Has a process of n1, which is no resource, keep the disk open."""
        pid = self.n1.sh(f"exec 3{redirection}{self.disk.path}; "
                         "sleep 1000 </dev/null >/dev/null 2>&1 & echo $!")
        try:
            yield pid
        finally:
            self.n1.sh(f"kill {pid}")


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as made:
        yield made


@contextlib.contextmanager
def group_with(nodes, make_disk):
    with make_disk([node.machine for node in nodes], f"sd{next(numbers)}", 32,
                   "mkfs.ext4 -q") as disk:
        group = Group(nodes, disk)
        yield group
        group.do("offline")
        for node in nodes:  # Another test's disk may get the device's number.
            node.sh(f"rm {disk.path}*")


@pytest.fixture
def plain(nodes):
    """Its disk does not support reservations."""
    with group_with(nodes, shared_disk) as group:
        yield group


@pytest.fixture
def scsi(nodes):
    if why_no_scsi_disks():
        pytest.skip(why_no_scsi_disks())
    with group_with(nodes, scsi_disk) as group:
        yield group


# ------------------------------------------------------- without reservations

def test_an_impossible_guard_fails_the_start_and_auto_waits(plain):
    data = plain.mount()
    for setting, remedy in (("reservation", "auto"), ("watchdog", "wait")):
        plain.set(data, f"DiskFencing={setting}")
        said = plain.refusal(data)
        assert f"needs a {setting}, but" in said and f"DiskFencing={remedy}" in said
    plain.n1.sh(f"dumpe2fs -h {plain.disk.path} | grep -x 'Mount count: *0'")
    plain.set(data, "DiskFencing=auto")
    plain.do("online")
    guard, reason = plain.guard(data)
    assert guard == "wait" and "does not support reservations" in reason


@pytest.mark.safety
def test_a_read_only_mount_replays_no_journal(plain):
    data = plain.mount()
    plain.do("online")
    plain.n1.sh(f"echo kept >{plain.dir}/file; sync {plain.dir}/file")
    plain.n1.holdfast("resource", "fail", data)
    plain.failure(data)
    before = plain.n2.sh(f"dd if={plain.disk.path} iflag=direct bs=1M | cksum")
    plain.set(data, "Options=ro")
    assert "may not replay a journal" in plain.refusal(data)
    assert plain.n2.sh(f"dd if={plain.disk.path} iflag=direct bs=1M | cksum") == before
    for options in ("rw", "ro"):
        plain.set(data, f"Options={options}")
        plain.do("online")
        assert plain.n1.sh(f"cat {plain.dir}/file") == "kept"
        plain.do("offline")
    plain.n1.sh(f"mount -w {plain.disk.path} {plain.dir}")
    assert "but writable" in plain.refusal(data)
    plain.n1.sh(f"umount {plain.dir}")


@pytest.mark.safety
def test_a_disk_has_not_stopped_while_it_is_in_use(plain):
    lun = plain.lun()
    plain.do("online")
    with plain.opened("<"):  # A reader holds nothing up.
        with plain.opened(">") as pid:
            plain.n1.holdfast("group", "move", plain.name, "--to=n2")
            plain.wait_for_log(lun, f"process {pid} has {plain.disk.path} open")
            plain.n1.sh(f"printf last 1<>{plain.disk.path}")
            assert plain.show(lun)["state"] == "OfflinePending"
        plain.n1.wait("resource", lun, "Online")
        assert plain.n2.sh(f"head -c 4 {plain.disk.path}") == "last"


def test_a_failed_disk_does_not_wait_forever_for_its_dependents(plain):
    lun = plain.lun()
    plain.mount(on=plain.add("between", "dummy", on=lun))
    bystander = plain.add("bystander", "dummy")
    plain.do("online")
    plain.n1.holdfast("resource", "fail", lun)
    plain.failure(lun)
    assert not plain.n1.succeeds(f"mountpoint {plain.dir}")
    plain.n1.wait_for_monitor_log(f"it depends on the disk {lun}, which has failed")
    assert plain.show(bystander)["state"] == "Online"


@pytest.mark.safety
def test_a_disk_drops_what_this_node_has_cached(plain):
    plain.lun()
    with plain.opened("<"):
        plain.n1.sh(f"head -c 3 {plain.disk.path} >/dev/null")
        os.pwrite(plain.disk.image, b"new", 0)
        plain.do("online")
        assert plain.n1.sh(f"head -c 3 {plain.disk.path}") == "new"


def test_a_disk_needs_one_resource_and_a_stable_name(plain):
    link = f"/dev/disk/by-id/{plain.name}"
    plain.n1.sh(f"mkdir -p /dev/disk/by-id; ln -s {plain.disk.path} {link}")
    lun = plain.lun()
    plain.do("online")
    wait_for_warning(plain.n1, lun, f"Device={link}")
    assert "another resource has" in plain.refusal(plain.add("twin", "disk", f"Device={link}"))


# ---------------------------------------------------------- with reservations

def commands_of(disk, action):
    return [line for line in disk.set()["log"] if line[1] == action]


def can_write(node, disk, text):
    """Writes to the disk's first block, past the node's cache."""
    return node.succeeds(f"printf {text} | dd of={disk.path} bs=4k conv=sync oflag=direct")


def partition(group, count):
    """Gives the disk `count` partitions, and makes a file system on the first."""
    path = group.disk.path
    group.n1.sh(f"wipefs -a {path}")
    for node in group.nodes:
        loop = group.disk.loops[node.name]
        fcntl.ioctl(loop, LOOP_SET_STATUS64, loop_info(flags=LO_FLAGS_PARTSCAN))
        name = f"loop{os.minor(os.fstat(loop).st_rdev)}"
        for n in range(1, count + 1):
            node.sh(f"""addpart {path} {n} {n * 16384} 16384
                        mknod {path}p{n} b $(tr : ' ' </sys/block/{name}/{name}p{n}/dev)""")
    group.n1.sh(f"mkfs.ext4 -q {path}p1")
    return f"{path}p1"


@pytest.mark.safety
@needs_scsi
def test_a_frozen_owner_that_writes_late_damages_nothing():
    with cluster(3, lease_ms=4000) as trio, group_with(trio, scsi_disk) as group:
        n1, n2 = group.n1, group.n2
        data = group.mount()
        group.do("online")
        assert group.guard(data)[0] == "reservation"
        n1.sh(f"echo first >{group.dir}/rows; sync {group.dir}/rows")
        n1.freeze()
        try:
            def heir():
                shown = n2.ask("group", "show", group.name) or {}
                return shown.get("state") == "Online" and next(
                    (node for node in trio[1:] if node.name == shown["owner"]), None)
            owner = wait_for(heir, "the group has failed over", 60)
            owner.sh(f"echo second >>{group.dir}/rows; sync {group.dir}/rows")
            # This process writes through the frozen machine's mount, as if that had just resumed.
            with pytest.raises(OSError), open(n1.path(f"{group.dir}/rows"), "ab", 0) as file:
                file.write(b"late\n")
                os.fsync(file.fileno())
        finally:
            n1.freeze(False)
        assert group.disk.set()["refused"]["n1"] > 0
        n2.wait("node", "n1", "Up")
        wait_for(lambda: n1.ask("group", "move", group.name, "--to=n1", "--wait"), "it is back", 60)
        assert n1.sh(f"cat {group.dir}/rows") == "first\nsecond"
        group.do("offline")
        n1.sh(f"e2fsck -fn {group.disk.path}")


@pytest.mark.safety
@needs_scsi
def test_a_write_that_the_storage_delays_past_the_failover_is_refused():
    with cluster(3, lease_ms=5000) as trio, scsi_disk([node.machine for node in trio]) as disk, \
            concurrent.futures.ThreadPoolExecutor(1) as pool:
        group = Group(trio, disk)
        group.n1.holdfast("resource", "owners", group.lun(), "set", "n1", "n2")
        group.do("online")
        assert can_write(group.n1, disk, "first")
        disk.set(delays=[["n1", "write"]])
        try:
            late = pool.submit(can_write, group.n1, disk, "late")
            wait_for(lambda: disk.set()["delayed"], "the write is on its way")
            group.n1.cut()
            wait_for(lambda: disk.holder() == "n2", "n2 has taken the disk", 90)
            assert can_write(group.n2, disk, "second")
        finally:
            disk.set(delays=[])
        assert not late.result() and disk.set()["refused"]["n1"] > 0
        assert os.pread(disk.image, 6, 0) == b"second"


@pytest.mark.safety
def test_the_disk_of_a_service_is_guarded_only_through_a_disk_resource(scsi):
    user = scsi.add("user", "process", f"CommandLine=exec sleep 1000 3<>{scsi.disk.path}")
    scsi.do("online")
    assert scsi.disk.holder() is None and can_write(scsi.n2, scsi.disk, "unguarded")
    scsi.do("offline")
    scsi.n1.holdfast("resource", "depend", user, "--on", scsi.lun())
    scsi.do("online")
    assert scsi.disk.holder() == "n1" and not can_write(scsi.n2, scsi.disk, "guarded")
    assert os.pread(scsi.disk.image, 9, 0) == b"unguarded"


@pytest.mark.safety
def test_fsck_sees_what_the_former_owner_wrote_just_before_the_take(scsi):
    scsi.mount()
    scsi.disk.set(last_write="last")
    fsck = "/usr/local/sbin/fsck.ext4"
    scsi.n1.write(fsck, f"#!/bin/sh\nrm $0; head -c 4 {scsi.disk.path} >/tmp/seen\n", 0o755)
    with scsi.opened("<"):  # That keeps the cache alive.
        scsi.do("online")
    assert scsi.n1.sh("cat /tmp/seen") == "last"


@pytest.mark.safety
@pytest.mark.parametrize("kind", ["mount", "lun"])
def test_a_stale_write_neither_reaches_the_disk_nor_fails_a_later_sync(scsi, kind):
    getattr(scsi, kind)()
    scsi.do("move", "--to=n2")
    scsi.do("online")
    with scsi.opened("<"):
        scsi.n1.sh(f"printf old 1<>{scsi.disk.path}")
        scsi.do("move", "--to=n1")
        scsi.n1.sh(f"sync {scsi.disk.path}")
    assert os.pread(scsi.disk.image, 3, 0) == bytes(3)


def test_the_reservation_moves_with_the_group_and_outlasts_each_stop(scsi):
    data = scsi.mount(device=partition(scsi, 1))
    assert scsi.guard(data, predicted=True)[0] == "reservation" and scsi.disk.set()["log"] == []
    scsi.do("online")
    scsi.do("move", "--to=n2")
    scsi.do("offline")
    assert scsi.disk.holder() == "n2"
    scsi.do("online")
    scsi.n1.holdfast("resource", "fail", data)
    scsi.failure(data)
    assert scsi.disk.holder() == "n2"


@pytest.mark.parametrize("kind", ["mount", "lun"])
def test_a_disk_of_the_machine_or_of_others_is_not_reserved(scsi, kind):
    name = getattr(scsi, kind)()
    with scsi.opened(">") as pid:
        assert f"process {pid} has" in scsi.refusal(name)
    scsi.n1.sh(f"mount {scsi.disk.path} /mnt")
    assert "is mounted" in scsi.refusal(name)
    scsi.n1.sh(f"umount /mnt; echo {scsi.disk.path} /home ext4 defaults >/etc/fstab")
    assert "is in /etc/fstab" in scsi.refusal(name)
    scsi.n1.write("/etc/fstab", "")
    scsi.disk.set(keys={"other": 7}, holder="other")
    for setting in ("auto", "wait"):
        scsi.set(name, f"DiskFencing={setting}")
        assert "by another group, cluster or program" in scsi.refusal(name)
    assert scsi.disk.set()["log"] == []


def test_a_disk_with_other_content_is_not_reserved(scsi):
    data = scsi.mount()
    scsi.set(data, "Type=xfs")
    assert "no xfs file system" in scsi.refusal(data)
    scsi.set(data, "Type=ext4", "DiskFencing=reservation")
    scsi.n1.sh(f"debugfs -w -R 'ssv journal_uuid random' {scsi.disk.path}")
    assert "extends to other devices" in scsi.refusal(data)
    assert scsi.disk.set()["log"] == []


def test_a_mounted_disk_is_never_registered(scsi):
    data = scsi.mount()
    mount = f"mount --mkdir {scsi.disk.path} {scsi.dir}"
    scsi.n1.sh(mount)
    scsi.do("online")
    guard, reason = scsi.guard(data)
    assert guard == "wait" and "was mounted already" in reason and scsi.disk.set()["log"] == []
    for verb in ("offline", "online", "offline"):
        scsi.do(verb)
    scsi.n1.sh(mount)
    scsi.do("online")  # This node still holds the disk.
    assert scsi.guard(data)[0] == "reservation"
    scsi.do("offline")
    scsi.n1.sh(mount)
    scsi.disk.forget()
    assert "needs a reservation" in scsi.refusal(data)
    scsi.n1.sh(f"umount {scsi.dir}")
    assert len(commands_of(scsi.disk, REGISTER)) == 1


@pytest.mark.safety
def test_neither_a_silent_target_nor_a_node_without_reservations_falls_back(scsi):
    lun = scsi.lun()
    scsi.disk.set(fails=["n1"])
    scsi.refusal(lun)
    scsi.disk.set(fails=[])
    scsi.do("online")
    scsi.do("offline")
    scsi.n1.sh("rm /run/scsi-*")  # The device is a plain loop device now.
    said = scsi.refusal(lun)
    assert "needs a reservation" in said and "holdfast disk release" in said


def test_the_quick_check_waits_for_a_slow_target_and_notices_a_new_session(scsi):
    lun = scsi.lun("LooksAlivePollInterval=50ms", "IsAlivePollInterval=1h")
    scsi.do("online")
    scsi.disk.set(delays=[["n1", RESERVE]])
    try:
        wait_for(lambda: scsi.disk.set()["delayed"], "a check hangs")
        assert scsi.show(lun)["state"] == "Online"
    finally:
        scsi.disk.set(delays=[], initiators={"n1": "a new session"})
    assert "no longer accepts this node" in scsi.failure(lun)
    assert len(commands_of(scsi.disk, REGISTER)) == 1


@pytest.mark.parametrize("kind", ["mount", "lun"])
def test_only_a_lost_key_fails_the_quick_check_also_of_a_new_driver(scsi, kind):
    name = getattr(scsi, kind)("LooksAlivePollInterval=50ms", "IsAlivePollInterval=1h")
    scsi.do("online")

    def wait_for_commands(count):
        enough = scsi.disk.set()["asked"].get("n1", 0) + count
        wait_for(lambda: scsi.disk.set()["asked"]["n1"] >= enough, "the disk is checked", 60)

    def drivers():
        return scsi.n1.pids(f"drivers/[a-z]* serve {name}$")

    scsi.disk.set(fails=["n1"])
    wait_for_commands(20)
    scsi.disk.set(fails=[], hangs=["n1"])
    try:
        former = set(wait_for(lambda: len(pids := drivers()) == 2 and pids, "a check hangs"))
        scsi.n1.sh(f"kill -KILL {' '.join(map(str, former))} || :")
        wait_for(lambda: len(set(drivers()) - former) >= 2, "the new driver's check hangs")
    finally:
        scsi.disk.set(hangs=[])
    wait_for_commands(20)
    assert scsi.show(name)["state"] == "Online"
    scsi.disk.forget()
    assert "has lost this node" in scsi.failure(name)
    assert len(commands_of(scsi.disk, REGISTER)) == 1
    scsi.do("online")
    assert scsi.disk.holder() == "n1"


def test_each_path_of_a_hypervisor_can_write(scsi):
    scsi.disk.set(hidden_paths=True)
    scsi.lun()
    scsi.do("online")
    assert all(can_write(scsi.n1, scsi.disk, "row") for _ in range(10))
    assert not can_write(scsi.n2, scsi.disk, "row")


@pytest.mark.safety
def test_a_check_survives_a_path_that_returns_to_the_hypervisor(scsi):
    lun = scsi.lun("LooksAlivePollInterval=50ms", "IsAlivePollInterval=100ms")
    scsi.do("online")
    enough = scsi.disk.set(returned=["n1"])["asked"]["n1"] + 60
    wait_for(lambda: scsi.disk.set()["asked"]["n1"] >= enough or not scsi.disk.holder(),
             "the disk is checked", 60)
    assert scsi.disk.holder() == "n1" and scsi.show(lun)["state"] == "Online"


@pytest.mark.parametrize("heir", ["n1", "n2"])
def test_an_exclusive_reservation_of_a_former_release_is_kept_and_then_changed(scsi, heir):
    lun = scsi.lun("LooksAlivePollInterval=50ms", "IsAlivePollInterval=100ms")
    scsi.do("online")
    enough = scsi.disk.set(type=1)["asked"]["n1"] + 40
    wait_for(lambda: scsi.disk.set()["asked"]["n1"] >= enough, "the disk is checked", 60)
    assert scsi.show(lun)["state"] == "Online"
    scsi.do("offline")
    scsi.disk.set(log=[])
    scsi.do("online", f"--node={heir}")
    state = scsi.disk.set()
    assert (state["holder"], state["type"], [*state["keys"]]) == (heir, 5, [heir])
    assert not [line for line in state["log"]  # Nothing has released the disk in between.
                if line[1] in (RELEASE, CLEAR) or line[1] in (0, REGISTER) and line[3] == 0]


@pytest.mark.parametrize("setting", ["auto", "wait"])
def test_a_disk_whose_writes_are_refused_fails(scsi, setting):
    lun = scsi.lun(f"DiskFencing={setting}", "IsAlivePollInterval=100ms")
    scsi.do("online")
    scsi.disk.set(refuses=["n1"])
    assert "refuses this node" in scsi.failure(lun)


def test_validate_finds_guests_that_have_come_to_share_an_initiator(scsi):
    def findings():
        return scsi.n1.machine.try_run("holdfast", "--json", "cluster", "validate").stdout

    scsi.lun()
    scsi.do("online")
    assert "its own initiator" not in findings()
    scsi.disk.set(initiators={"n2": "n1"})
    wait_for(lambda: "its own initiator" in findings(), "validate warns", 90)
    assert scsi.disk.holder() == "n1"


def test_a_key_that_is_lost_in_maintenance_is_not_registered_under_the_mount(scsi):
    data = scsi.mount("LooksAlivePollInterval=50ms")
    scsi.do("online")
    scsi.n1.holdfast("resource", "maintenance", data, "on")
    scsi.n1.wait_for_monitor_log(f"{data}: health checks suspended")
    scsi.disk.forget()
    scsi.n1.sh(f"umount {scsi.dir}")
    wait_for(lambda: scsi.show(data)["notice"], "the unmount is noticed")
    scsi.n1.sh(f"mount {scsi.disk.path} {scsi.dir}")
    scsi.n1.holdfast("resource", "maintenance", data, "off")
    assert "has lost this node" in scsi.failure(data) and scsi.disk.set()["keys"] == {}


def test_one_of_several_partitions_is_reserved_through_a_disk_resource(scsi):
    data = scsi.mount(device=partition(scsi, 2))
    scsi.do("online")
    guard, reason = scsi.guard(data)
    assert guard == "wait" and f"type `disk` for {scsi.disk.path})" in reason
    assert scsi.disk.set()["log"] == []
    scsi.do("offline")
    scsi.n1.sh(commands("disk.md").replace("db/", f"{scsi.name}/").replace(" data ", f" {data} ")
               .replace("/dev/disk/by-id/DISK", scsi.disk.path))
    wait_for(lambda: scsi.guard(data, predicted=True)[0] == "reservation", "it is predicted", 90)
    scsi.do("online")
    scsi.do("move", "--to=n2")
    assert scsi.guard(data)[0] == "reservation" and scsi.disk.holder() == "n2"


@pytest.fixture
def volume(scsi):
    """An online file system on what n1's sysfs shows as a logical volume on a reserved disk. Gives
    its name, a second disk, and the command that extends the volume to that disk."""
    def sysfs(disk):
        return f"/sys/block/loop{os.minor(os.fstat(disk.loops['n1']).st_rdev)}"

    machines, fake = [scsi.n1.machine], f"/run/{scsi.name}"
    with shared_disk(machines, f"lv{next(numbers)}", 16, "mkfs.ext4 -q") as lv, \
            scsi_disk(machines, f"sd{next(numbers)}", 16) as second:
        scsi.n1.write(LVM, "#!/bin/sh\n", 0o755)
        scsi.n1.sh(f"""mkdir -p {fake}/dm {fake}/slaves; cd {fake}
                       cat {sysfs(lv)}/dev >dev; echo vg-lv >dm/name; echo LVM-1 >dm/uuid
                       ln -s {sysfs(scsi.disk)} slaves; mount --bind {fake} {sysfs(lv)}""")
        try:
            data = scsi.mount("LooksAlivePollInterval=50ms", device=lv.path,
                              on=scsi.lun("LooksAlivePollInterval=50ms"))
            scsi.do("online")
            assert scsi.guard(data)[0] == "reservation"
            yield data, second, f"ln -s {sysfs(second)} {fake}/slaves"
            scsi.do("offline")
        finally:
            scsi.n1.sh(f"umount -l {sysfs(lv)}; rm -f {LVM} {lv.path}")


def test_a_volume_that_grows_to_a_free_disk_stays_online_and_warns(scsi, volume):
    data, second, extend = volume
    scsi.n1.sh(extend)
    wait_for_warning(scsi.n1, data, f"type `disk` for {second.path}")
    assert scsi.show(data)["state"] == "Online"
    scsi.disk.forget()
    wait_for(lambda: scsi.show(data)["state"] in ("Offline", "Failed"), "a real loss stops it")


@pytest.mark.safety
def test_a_volume_that_another_node_has_extended_is_not_mounted_unguarded(scsi, volume):
    data, second, extend = volume
    scsi.do("offline")
    scsi.n1.write(LVM, f"#!/bin/sh\n{extend} || :\n", 0o755)
    assert f"type `disk` for {second.path}" in scsi.refusal(data)


def test_a_disk_that_is_still_reserved_refuses_another_setting(scsi):
    scsi.lun()
    scsi.do("online")
    scsi.do("offline")
    scsi.n1.sh(f"ln -s {scsi.disk.path} {scsi.disk.path}-link")  # The state knows only names.
    data = scsi.mount("DiskFencing=none", device=f"{scsi.disk.path}-link")
    assert f"holdfast disk release {scsi.disk.path}" in scsi.refusal(data)
