"""What a kernel, target or tool refuses gets a clear message, and nothing is mounted unguarded.
Also the rest of the how-to: `disk release`, and volumes above a `disk`."""

import contextlib

import pytest
from rounds import in_lab, progress
from storage_lab import manual, storage_lab, until

EMULATED = {"virtio": "virtio-blk-pci,addr=0x10", "scsi-hd": "scsi-hd"}
with_tgt = pytest.mark.parametrize("lab", [in_lab("tgt-tools", ("tgt", 1))], indirect=True)
with_multipath = pytest.mark.parametrize("lab", [in_lab("lio-tools", ("lio", 2))], indirect=True)


@contextlib.contextmanager
def lab_with_emulated_disks(logs, target, paths):
    with storage_lab(logs, target, paths) as lab:
        options = "-device virtio-scsi"
        for name, device in EMULATED.items():
            lab.sh(f"mkfs.ext4 -q -L {name} {name} 32M")
            options += f" -drive file=../{name},format=raw,if=none,id={name}" \
                       f" -device {device},drive={name},share-rw=on"
        for node in lab.nodes:
            node.options = options
        lab.start()
        for node in lab.nodes:
            node.sh("modprobe virtio_scsi; udevadm trigger --subsystem-match=block --settle")
        yield lab


@pytest.fixture
def lab(shared, request):
    """It has the empty group db, and a new file system on its LUN."""
    lab = shared(lab_with_emulated_disks, *request.param)
    if lab.ask("group show db"):
        lab.holdfast("group offline db --wait")
        for resource in ("data", "more", "lun"):
            if lab.ask(f"resource show {resource}"):
                lab.holdfast(f"resource delete {resource}")
        lab.holdfast("group delete db")
    assert all(node.can_write() for node in lab.nodes), "the deletion has not released the disk"
    lab.sh("mkfs.ext4 -q -F -L db lun1")
    for node in lab.nodes:
        device = node.device()
        node.sh(f"blockdev --flushbufs {device}; udevadm trigger --settle {device}")
    lab.holdfast("group create db")
    return lab


def create(lab, device="LABEL=db", settings=""):
    return lab.holdfast(f"resource create db/data --type filesystem Device={device} "
                        f"Directory=/srv/db Type=ext4 {settings}")


def refusal(lab, words):
    with progress(words) as remarks:
        done = lab.try_holdfast(words, "n1")
        said = " ".join((done.stdout + done.stderr).split())
        assert done.returncode == 1, said
        remarks.append(said)
    return said


def refused_start(lab, image="lun1"):
    before = lab.sh(f"cksum {image}")
    said = refusal(lab, "group online db --wait")
    lab.holdfast("group offline db --wait")
    assert lab.sh(f"cksum {image}") == before, "a node has written to the disk"
    return said


def check_move(lab):
    """The reservation and the data follow the group."""
    n1, n2 = lab.nodes
    lab.holdfast("group online db --node n1 --wait")
    assert lab.guards("data") == {"reservation"} and not n2.can_write()
    n1.sh("echo kept >/srv/db/file")
    lab.holdfast("group move db --to n2 --wait")
    assert n2.sh("cat /srv/db/file") == "kept\n" and not n1.can_write()
    lab.holdfast("group offline db --wait")


@contextlib.contextmanager
def changed(guests, change, undo):
    for guest in guests:
        guest.sh(change)
    yield
    for guest in guests:
        guest.sh(undo)


@pytest.mark.safety
@with_tgt
@pytest.mark.parametrize("disk", EMULATED)
def test_a_disk_without_reservations_makes_the_group_wait(lab, disk):
    n1, n2 = lab.nodes
    create(lab, f"LABEL={disk}", "DiskFencing=reservation")
    assert "does not support reservations" in refused_start(lab, disk)
    assert "does not support reservations" in refusal(lab, "disk test data")
    lab.holdfast("resource set data DiskFencing=auto")
    said = " ".join(lab.holdfast("group online db --node n1 --wait").split())
    assert "does not support reservations" in said and "virtual machine" in said
    assert lab.guards("data") == {"wait"}
    n1.pause()
    until(lambda: (lab.ask("group show db") or {}).get("awaits_fencing"), "the group waits")
    assert "/srv/db" not in n2.sh("cat /proc/mounts")
    n1.resume()
    lab.wait_for_return(n1)
    until(lambda: lab.is_online("db", n1) or lab.is_online("db", n2), "the group runs again")


@with_tgt
def test_a_foreign_key_stays_until_the_disk_is_released(lab):
    n1, n2 = lab.nodes
    n2.sh(f"""sg_persist --out --register --param-sark=0xabc {n2.device()}
              sg_persist --out --reserve --param-rk=0xabc --prout-type=1 {n2.device()}""")
    create(lab)
    for said in (refused_start(lab), refusal(lab, "disk test data")):
        assert "another group, cluster or program" in said and "holdfast disk release" in said
    assert "--force" in refusal(lab, f"disk release {n1.device()}")
    assert not n1.can_write()
    n1.sh(f"holdfast disk release {n1.device()} --node n1 --force")
    check_move(lab)


@pytest.mark.parametrize("lab", with_tgt.args[1] + with_multipath.args[1], indirect=True)
def test_disk_test_and_release(lab):
    create(lab)
    before = lab.sh("cksum lun1")
    lab.holdfast("disk test data")
    assert lab.sh("cksum lun1") == before
    lab.holdfast("group online db --node n2 --wait")
    for words in ("disk test data", "disk release LABEL=db --node n1"):
        assert "offline" in refusal(lab, words)
    assert not lab.nodes[0].can_write()
    lab.nodes[0].sh(manual("disk release"))
    assert all(node.can_write() for node in lab.nodes)
    check_move(lab)


@with_tgt
def test_lvm_above_a_disk(lab):
    n1, n2 = lab.nodes
    for node in lab.nodes:
        node.sh("modprobe dm_mod")
    n1.sh(f"vgcreate -y vg {n1.device()}; lvcreate -y -n db -L 32M vg; mkfs.ext4 -q /dev/vg/db")
    n2.sh("vgchange -ay vg")
    link = next(link for link in n1.sh(f"udevadm info --query=symlink {n1.device()}").split()
                if link.startswith("disk/by-id/scsi-"))
    n1.sh(manual("db/lun").replace("disk/by-id/DISK", link))
    check_move(lab)
    for node in lab.nodes:
        node.sh("vgchange -an vg")


@with_tgt
def test_two_partitions_need_a_disk(lab):
    lab.sh("wipefs -a lun1")
    n1, n2 = lab.nodes
    disk = n1.device()
    n1.sh(f"""printf ',32M\\n,32M\\n' | sfdisk --lock {disk}; udevadm settle
              mkfs.ext4 -q -F -L one {disk}1; mkfs.ext4 -q -F -L two {disk}2""")
    n2.sh(f"flock {disk} blockdev --rereadpt {disk}; udevadm trigger --settle {disk}?")
    create(lab, "LABEL=one", "DiskFencing=reservation")
    assert "not a whole disk" in refused_start(lab)
    lab.holdfast(f"resource create db/lun --type disk Device={disk}")
    lab.holdfast("resource create db/more --type filesystem Device=LABEL=two Directory=/srv/more "
                 "Type=ext4")
    for resource in ("data", "more"):
        lab.holdfast(f"resource depend {resource} --on lun")
    lab.holdfast("group online db --node n1 --wait")
    assert lab.guards("more") == {"reservation"}
    check_move(lab)


@with_multipath
def test_a_reserved_map_is_not_mounted_without_its_tools(lab):
    create(lab)
    check_move(lab)
    lab.holdfast("group move db --to n1 --wait")  # The holder would need no new registration.
    with changed(lab.nodes, "mv /sbin/mpathpersist /opt", "mv /opt/mpathpersist /sbin"):
        assert "Install multipath-tools" in refused_start(lab)
    edit = "sed -i 's/{}/{}/' /etc/multipath.conf; multipathd reconfigure"
    with changed(lab.nodes, edit.format("reserv", "#reserv"), edit.format("#reserv", "reserv")):
        assert "reservation_key file" in refused_start(lab)
    for node in lab.nodes:
        node.sh("multipathd shutdown; while pgrep -x multipathd; do sleep 0.2; done")
    assert "Start multipathd" in refused_start(lab)
    for node in lab.nodes:
        node.start_multipathd()
        until(lambda: "idle" in node.try_sh("multipathd show daemon").stdout, "multipathd answers")
    check_move(lab)


@with_multipath
def test_one_path_of_a_map_is_refused(lab):
    create(lab, "/dev/sda")
    assert "multipath" in refused_start(lab)


@with_multipath
def test_a_target_with_reservations_disabled(lab):
    switch = "/sys/kernel/config/target/core/iblock_0/lun1/attrib/emulate_pr"
    with changed([lab.lio], f"echo 0 >{switch}", f"echo 1 >{switch}"):
        create(lab, settings="DiskFencing=reservation")
        assert "does not support reservations" in refused_start(lab)
        lab.holdfast("resource set data DiskFencing=auto")
        lab.holdfast("group online db --wait")
        assert lab.guards("data") == {"wait"}
