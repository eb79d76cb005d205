"""File System on NFS and LVM. One guest is the whole cluster, and its own NFS server."""

import itertools
import shutil
from collections.abc import Iterator

import pytest
from guest import BOOT_S, Guest, why_not
from machines import site, wait_for
from paths import TOP

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())
numbers = itertools.count(1)
EXPORT = "/srv/export"
# With the usual timing the daemon can take all of an emulated CPU on a busy machine.
CONFIG = """[node]
name = n2
data = /var/lib/holdfast/node
[cluster]
name = storage
peers = n2=127.0.0.1:7400
[timing]
lease_ms = 60000
pulse_ms = 5000
election_ms = 6000
heartbeat_ms = 2000
"""
LVM_CONFIG = """activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
devices { obtain_device_list_from_udev = 0 }
"""
# Writes to the file $1 once the test has opened the gate, and notes the exit status in $2.
WRITER = """exec 3>"$1"; mkfifo "$2.gate"; read _ <"$2.gate"
dd if=/dev/zero bs=4k count=1 conv=fsync >&3 & echo $! >"$2.pid"
wait $!; echo $? >"$2"
"""


def sh(node: Guest, script: str) -> str:
    return node.run("sh", "-ec", "PATH=/opt:$PATH; " + script).strip()


def until(node: Guest, script: str) -> None:
    wait_for(lambda: sh(node, f"if ({script}) >/dev/null; then echo yes; fi"), script, BOOT_S)


@pytest.fixture(scope="module", name="node")
def fixture_node() -> Iterator[Guest]:
    with site(1) as (neighbour,):
        node = Guest(neighbour.site, "n2", 2)
        shutil.copytree(TOP / "build/release/drivers", node.own / "opt/drivers")
        for program in ("holdfastd", "holdfast-monitor", "holdfast"):
            shutil.copy(TOP / "build/release" / program, node.own / "opt")
        node.write("/opt/holdfast.conf", CONFIG)
        node.write("/opt/writer", WRITER)
        node.write("/etc/lvm/lvm.conf", LVM_CONFIG)
        node.start()
        node.booted()
        sh(node, f"""mkfs.ext4 -q /tmp/export 16M; mount --mkdir /tmp/export {EXPORT}
            mkdir -p {EXPORT}/own {EXPORT}/other /run/holdfast
            mount -t tmpfs tmpfs /var/lib/nfs
            mkdir /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab
            mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
            exportfs -o rw,no_root_squash,no_subtree_check,fsid=0 127.0.0.1:{EXPORT}
            rpc.mountd -N 3 >/dev/null 2>&1; rpc.nfsd -N 3 --grace-time 10 8
            systemd-run -q /opt/holdfastd --config /opt/holdfast.conf""")
        sh(node, "truncate -s 96M /tmp/pv; vgcreate vg $(losetup --find --show /tmp/pv)")
        until(node, "holdfast node list | grep Up")
        yield node


def create(node: Guest, properties: str) -> str:
    """Creates a resource for /srv/NAME, and returns its name."""
    name = f"f{next(numbers)}"
    sh(node, f"""holdfast group create g{name}; mkdir -p /srv/{name}
        holdfast resource create g{name}/{name} --type filesystem Directory=/srv/{name} \\
            RestartAction=0 WriteCheck=off {properties}""")
    return name


def do(node: Guest, verb: str, name: str, state: str) -> None:
    sh(node, f"holdfast resource {verb} {name}")
    until(node, f"holdfast resource show {name} | head -1 | grep -w {state} | grep -vi pending")


def fail_during_write(node: Guest, name: str, directory: str) -> None:
    """Fails the resource while a write to `directory` waits for the server."""
    sh(node, f"systemd-run -q sh /opt/writer {directory}/{name} /tmp/{name}")
    until(node, f"test -p /tmp/{name}.gate")
    sh(node, f"fsfreeze --freeze {EXPORT}; echo >/tmp/{name}.gate")
    try:
        until(node, f"grep nfs_file_fsync /proc/$(cat /tmp/{name}.pid)/stack")
        do(node, "fail", name, "Failed")
    finally:
        sh(node, f"fsfreeze --unfreeze {EXPORT}")
    assert f"/srv/{name} " not in sh(node, "cat /proc/mounts")


@pytest.mark.parametrize("taken_over", [False, True])
def test_the_end_of_an_nfs_mount_aborts_no_write_to_another(node: Guest, taken_over: bool) -> None:
    name = create(node, "Device=127.0.0.1:/own")
    sh(node, "mountpoint -q /mnt || mount 127.0.0.1:/other /mnt")
    if taken_over:
        sh(node, f"mount 127.0.0.1:/own /srv/{name}")
    do(node, "online", name, "Online")
    fail_during_write(node, name, "/mnt")
    until(node, f"test -s /tmp/{name}")
    assert sh(node, f"cat /tmp/{name}") == "0"


def test_an_nfs_mount_ends_although_its_server_hangs(node: Guest) -> None:
    name = create(node, "Device=127.0.0.1:/own")
    sh(node, "mountpoint -q /mnt || mount 127.0.0.1:/other /mnt")
    do(node, "online", name, "Online")
    fail_during_write(node, name, f"/srv/{name}")


def test_a_volume_that_another_node_has_grown_is_mounted_whole(node: Guest) -> None:
    sh(node, "lvcreate -L 8M -n my-data vg; dmsetup table vg-my--data >/tmp/table")
    sh(node, "lvextend -L 32M vg/my-data; mkfs.ext4 -q /dev/vg/my-data")
    # The other nodes still have the former mapping.
    sh(node, "dmsetup load vg-my--data /tmp/table; dmsetup resume vg-my--data")
    name = create(node, "Device=/dev/vg/my-data Type=ext4")
    sh(node, f"holdfast resource online {name} --wait")
    sh(node, f"dd if=/dev/zero of=/srv/{name}/file bs=1M count=12 conv=fsync")


def test_a_label_may_lead_to_a_volume_but_not_to_its_snapshot(node: Guest) -> None:
    sh(node, "lvcreate -L 8M -n shop vg; mkfs.ext4 -q -L shop /dev/vg/shop")
    sh(node, "lvcreate --snapshot -L 4M -n backup vg/shop; mkdir -p /dev/disk/by-label")
    name = create(node, "Device=/dev/disk/by-label/shop Type=ext4")
    script = f"/dev/disk/by-label/shop; holdfast resource online {name} --wait"
    assert "may be an old copy" in sh(node, f"ln -sf /dev/vg/backup {script} 2>&1 || :")
    sh(node, f"ln -sf /dev/vg/shop {script}")


def test_a_raid_volume_that_has_lost_a_disk_is_mounted(node: Guest) -> None:
    sh(node, "truncate -s 32M /tmp/near /tmp/far")
    near, far = (sh(node, f"losetup --find --show /tmp/{file}") for file in ("near", "far"))
    sh(node, f"vgcreate sites {near} {far}")
    sh(node, "lvcreate --type raid1 --nosync -L 8M -n data sites")
    sh(node, "mkfs.ext4 -q /dev/sites/data; vgchange -an sites")
    sh(node, f"wipefs -a {far}; vgchange -ay --activationmode degraded sites")
    name = create(node, "Device=/dev/sites/data Type=ext4")
    do(node, "online", name, "Online")
    until(node, f"holdfast resource logs {name} | grep 'refresh of partial'")


def test_a_disk_is_in_use_by_mounted_volumes_and_snapshots_only(node: Guest) -> None:
    disk = sh(node, "truncate -s 32M /tmp/lun; losetup --find --show /tmp/lun")
    sh(node, f"vgcreate san {disk}; lvcreate -L 8M -n data san; mkfs.ext4 -q /dev/san/data")
    name = create(node, "Device=/dev/san/data Type=ext4")
    sh(node, f"""holdfast resource create g{name}/lun --type disk Device={disk} RestartAction=0
                 holdfast resource depend {name} --on lun""")
    start = "holdfast resource online lun --wait 2>&1 | tr -s ' \n' ' '"
    assert "san-data is mounted" in sh(node, f"mount /dev/san/data /srv/{name}; {start}")
    sh(node, f"umount /srv/{name}; lvcreate --snapshot -L 4M -n backup san/data")
    assert "is active" in sh(node, start)
    sh(node, f"lvremove -y san/backup; holdfast group online g{name} --wait")
    do(node, "offline", "lun", "Offline")
