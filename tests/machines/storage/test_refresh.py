"""A new owner trusts nothing that it has learned as a standby."""

import contextlib
import pathlib
import shlex

import pytest
from rounds import in_lab, progress
from storage_guest import PATH_1
from storage_lab import storage_lab, until

COUNTER = shlex.quote(str(pathlib.Path(__file__).with_name("count_flushes.c")))
ONE_PATH, TWO_PATHS = in_lab("refresh-single", 1), in_lab("refresh-multipath", 2)
with_one_path = pytest.mark.parametrize("lab", [ONE_PATH], indirect=True)
with_either = pytest.mark.parametrize("lab", [ONE_PATH, TWO_PATHS], indirect=True)
MIB = 1 << 20


@contextlib.contextmanager
def counting_lab(logs, paths):
    with storage_lab(logs, "tgt", paths, luns=2 if paths == 1 else 1) as lab:
        lab.sh(f"cc -shared -fPIC -o count.so {COUNTER}; touch flushes")
        lab.tgt_environment = "LD_PRELOAD=$PWD/count.so"
        lab.start()
        for node in lab.nodes:
            node.sh("modprobe dm_mod")
        yield lab


def link_of(lab, lun):
    links = lab.nodes[0].sh(f"udevadm info --query=symlink {lab.nodes[0].device(lun)}").split()
    return "/dev/" + next(link for link in links if link.startswith("disk/by-id/scsi-"))


@pytest.fixture
def lab(shared, request):
    """It has the offline group db, with the `disk` lun. The LUN is blank."""
    lab = shared(counting_lab, request.param)
    if lab.ask("group show db"):
        lab.holdfast("group offline db --wait")
        lab.holdfast("group delete db --with-resources --yes")
        # The release at a deletion has a time limit, which a slow guest can miss.
        until(lambda: lab.nodes[0].can_write() or lab.try_holdfast(
            f"disk release {lab.link} --node n1 --force").returncode == 0, "the disk is free")
    for node in lab.nodes:
        node.sh("""for name in $(ls /dev/mapper | grep -e ^secret -e ^vg-); do
                       dmsetup remove --retry $name
                   done""")
    lab.sh("for lun in lun?; do dd if=/dev/zero of=$lun bs=1M count=2 conv=notrunc; done")
    lab.holdfast("group create db")
    lab.link = link_of(lab, 1)
    lab.holdfast(f"resource create db/lun --type disk Device={lab.link} IsAlivePollInterval=1h")
    with progress("done"):
        yield lab


def make_volumes(lab, *names):
    """Leaves the group on n1, and the volumes active on both nodes."""
    n1, n2 = lab.nodes
    n1.sh(f"""vgcreate -qy vg {lab.link}
              for name in {' '.join(names)}; do lvcreate -qy -n $name -L 16M vg; done""")
    n2.sh("vgchange -qay vg")
    lab.holdfast("group online db --node n1 --wait")


def log_in_again(lab, node):
    """As at a boot."""
    if len(lab.portals) > 1:  # A standby check may have the map open.
        until(lambda: node.try_sh("multipath -F").returncode == 0, "the map is removed")
    node.sh("iscsiadm -m node --logout; iscsiadm -m node --login")
    until(node.device, "the node has its disk again")
    assert node.sh(f"cat /sys/block/$(basename $(realpath {lab.link}))/queue/write_cache") == \
        "write through\n", "the target has not refused MODE SENSE, so this test shows nothing"


def flushes(lab, node, path):
    """Counts at the target what five synchronous writes cause."""
    before = (lab.directory / "flushes").stat().st_size
    node.sh(f"dd if=/dev/zero of={path} bs=4k seek=1000 count=5 oflag=sync conv=notrunc")
    return (lab.directory / "flushes").stat().st_size - before


def grow(lab):
    """Only n1 learns of it. tgt reads a LUN's size when the LUN is made."""
    unit = "tgtadm --mode logicalunit --tid 1 --lun 1"
    until(lambda: lab.try_sh(f"{unit} --op delete").returncode == 0, "the LUN is idle")
    lab.sh(f"truncate -s +64M lun1; {unit} --op new --backing-store $PWD/lun1")
    lab.nodes[0].sh("for path in /sys/block/sd*; do echo 1 >$path/device/rescan; done")
    if len(lab.portals) > 1:
        lab.nodes[0].sh(f"multipathd resize map $(basename {lab.nodes[0].device()})")


def size(node, path):
    return int(node.sh(f"blockdev --getsize64 {path}"))


def warning(lab):
    return (lab.ask("resource show lun")["notice"] or {}).get("text", "")


@pytest.mark.safety
@with_either
def test_flushes_reach_the_target_through_each_layer(lab):
    n1, n2 = lab.nodes
    make_volumes(lab, "image")
    assert flushes(lab, n1, "/dev/vg/image") >= 5
    n2.sh("vgchange -qan vg")
    log_in_again(lab, n2)
    n2.sh("""vgchange -qay vg; modprobe -a dm_crypt ecb aes_generic
             key=$(printf %032d 1)
             dmsetup create secret --table "0 16384 crypt aes-ecb $key 0 /dev/vg/image 0"
          """)
    lab.holdfast("group move db --to n2 --wait")
    for path in (lab.link, "/dev/vg/image", "/dev/mapper/secret"):
        assert flushes(lab, n2, path) >= 5, path
    assert warning(lab) == ""


@pytest.mark.safety
@with_one_path
def test_flushes_of_a_file_system_reach_the_target(lab):
    lab.holdfast("resource delete lun")
    lab.sh("mkfs.ext4 -q -F lun1")
    lab.holdfast(f"resource create db/data --type filesystem Device={lab.link} Directory=/srv/db "
                 "Type=ext4 Fsck=off IsAlivePollInterval=1h")
    lab.holdfast("group online db --node n1 --wait")
    log_in_again(lab, lab.nodes[1])
    lab.holdfast("group move db --to n2 --wait")
    assert flushes(lab, lab.nodes[1], "/srv/db/file") >= 5


@pytest.mark.safety
@with_one_path
def test_a_volume_that_was_moved_replaced_or_removed(lab):
    n1, n2 = lab.nodes
    make_volumes(lab, "moved", "replaced", "removed")
    n1.sh(f"""modprobe dm_mirror; pv=$(realpath {lab.link})
        pvmove -q -i 1 --config global/use_lvmpolld=0 --alloc anywhere $pv:0-3 $pv:20-23
        lvremove -qy vg/replaced vg/removed; lvcreate -qy -n replaced -L 16M vg $pv:30-33
        for name in moved replaced; do echo $name | dd of=/dev/vg/$name conv=fsync; done""")
    lab.holdfast("group move db --to n2 --wait")
    assert n2.sh("head -qn 1 /dev/vg/moved /dev/vg/replaced") == "moved\nreplaced\n"
    assert "removed" not in n2.sh("dmsetup ls") and warning(lab) == ""


@pytest.mark.safety
@with_one_path
def test_a_volume_that_was_moved_to_another_disk(lab):
    n1, n2 = lab.nodes
    make_volumes(lab, "image")
    new = link_of(lab, 2)
    lab.holdfast(f"resource create db/new --type disk Device={new}")
    lab.holdfast("resource online new --wait")
    n1.sh(f"""modprobe dm_mirror; vgextend -qy vg {new}
        pvmove -q -i 1 --config global/use_lvmpolld=0 {lab.link}; vgreduce -q vg {lab.link}
        echo new | dd of=/dev/vg/image conv=fsync""")
    lab.holdfast("resource offline lun --wait")
    lab.holdfast("resource delete lun")
    lab.holdfast("group move db --to n2 --wait")
    assert n2.sh("head -n 1 /dev/vg/image") == "new\n"


@with_either
def test_a_volume_that_has_grown_with_its_disk(lab):
    """With multipath, the new owner has a dead path."""
    n1, n2 = lab.nodes
    make_volumes(lab, "image")
    lab.holdfast("group offline db --wait")
    grow(lab)
    n1.sh(f"pvresize -q {lab.link}; lvextend -ql +100%FREE vg/image")
    if len(lab.portals) > 1:
        n2.cut(PATH_1)
        until(lambda: " F " in n2.sh("sleep 1; dmsetup status"), "n2 has a dead path")
    lab.holdfast("group online db --node n2 --wait")
    assert size(n2, "/dev/vg/image") == size(n1, "/dev/vg/image") > 256 * MIB
    if len(lab.portals) > 1:
        assert "without its dead paths" in warning(lab)
        n2.reconnect(PATH_1)
        until(lambda: n2.try_sh("""for path in $(ls /sys/block | grep ^sd); do
                grep -x running /sys/block/$path/device/state
                echo 1 >/sys/block/$path/device/rescan; multipathd add path $path
            done""") and n2.device(), "the advice brings the path back")
        until(lambda: warning(lab) == "", "the warning ends")


@pytest.mark.safety
@with_one_path
def test_a_volume_that_cannot_be_refreshed_is_deactivated(lab):
    n2 = lab.nodes[1]
    make_volumes(lab, "image")
    n2.sh("""mkdir -p /etc/lvm/devices; touch /etc/lvm/devices/system.devices
             echo 'devices { use_devicesfile = 1 }' >/etc/lvm/lvmlocal.conf""")
    lab.holdfast("group move db --to n2 --wait")
    assert "`lvm lvmdevices`" in warning(lab) and "vg-image" not in n2.sh("dmsetup ls")
    n2.sh(f"lvm lvmdevices -y --adddev {lab.link}; vgchange -qay vg")
    until(lambda: warning(lab) == "", "the warning ends")
    n2.sh("rm -r /etc/lvm/devices /etc/lvm/lvmlocal.conf")


@with_either
def test_a_partition_that_has_grown_with_its_disk(lab):
    """This comes last, because it leaves a partition."""
    n1, n2 = lab.nodes
    lab.holdfast("resource delete lun")
    reread = "partx -u" if len(lab.portals) == 1 else "kpartx -us -p -part"
    part = f"{lab.link}-part1"

    def partition(table, *nodes):
        n1.sh(f"echo {table} | sfdisk -q --no-reread --no-tell-kernel -W never {n1.device()}")
        for node in nodes:
            node.sh(f"blockdev --flushbufs {lab.link}; {reread} {node.device()}; udevadm settle")

    partition(",32M", n1, n2)
    lab.holdfast(f"resource create db/data --type filesystem Device={part} Directory=/srv/db "
                 "Type=ext4")
    grow(lab)
    partition(",+", n1)
    n1.sh(f"mkfs.ext4 -q -F -E nodiscard {part}")
    assert size(n2, part) == 32 * MIB
    lab.holdfast("group online db --node n2 --wait")
    assert size(n2, part) == size(n1, part) > 256 * MIB
