"""What users are told about the guards of disks is true, and the commands in it work as pasted."""

import contextlib
import re

import pytest
from disks import shared_disk
from hosts import cluster, wait_for
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())


@pytest.fixture(scope="module")
def nodes():
    with cluster(3) as three:
        yield three


def said(node, *words):
    done = node.machine.try_run("holdfast", *words)
    return done.stdout + done.stderr


def wait_until_said(node, text, *words):
    return wait_for(lambda: text in (output := said(node, *words)) and output, f"{words}: {text}")


def paste(node, text, words):
    return node.sh(next(one for one in re.findall(r"`(holdfast [^`]*)`", text) if words in one))


def guards(node, name):
    cases = node.ask("resource", "show", name)["disk_guard"]["cases"]
    return {n: (case["guard"], case["after_loss"]) for case in cases for n in case["nodes"]}


def create(node, group, name, disk):
    node.holdfast("group", "create", group)
    node.holdfast("resource", "create", f"{group}/{name}", "--type", "filesystem",
                  f"Device={disk.path}", f"Directory=/srv/{group}", "Type=ext4")


@contextlib.contextmanager
def online(node, group):
    try:
        yield node.machine.try_run("holdfast", "group", "online", group, "--node", "n1", "--wait")
    finally:
        said(node, "group", "offline", group, "--wait")


def test_a_reservation_is_foretold_and_a_standby_without_one_needs_attention(nodes):
    n1, n2, n3 = nodes
    with scsi_disk([n1.machine, n2.machine], "sdr", 32, "mkfs.ext4 -q") as disk, \
            shared_disk([n3.machine], "sdr", 32):
        n2.write("/root/plan", '[group.safe.resource.lun]\ntype = "disk"\nDevice = "/dev/sdr"\n')
        plan = wait_until_said(n2, "that cannot reserve it do not start", "plan", "/root/plan")
        assert "lun will be guarded by a disk reservation" in plan
        assert "On n3, lun will be guarded only by waiting for fencing" in plan
        create(n2, "safe", "rows", disk)
        wait_until_said(n2, "if n3 takes it over and is lost, safe waits", "cluster", "status")
        wait_until_said(n2, "a later failover of safe may wait", "watch", "--once")
        assert disk.set()["log"] == []
        with online(n2, "safe") as started:
            assert ("On n1, rows is guarded by a disk reservation. If n1 is lost, safe fails over"
                    in started.stderr)
            wait_until_said(n2, "node n3 could not start resource rows", "cluster", "status")
            assert guards(n2, "rows")["n3"] == (None, "cannot-start")
            paste(n2, said(n2, "cluster", "status"), "owners")
            assert guards(n2, "rows") == dict.fromkeys(["n1", "n2"], ("reservation", "fails-over"))
        paste(n2, wait_until_said(n2, "not passed a disk test", "cluster", "status"), "disk test")
        assert "not passed a disk test" not in said(n2, "cluster", "status")
        n2.holdfast("resource", "delete", "rows")


def test_a_device_that_is_another_disk_on_one_node_needs_attention(nodes):
    n1, n2, n3 = nodes
    differs = "would not use the same disk on all nodes"
    with scsi_disk([n1.machine, n2.machine], "sdd", 32, "mkfs.ext4 -q") as disk, \
            scsi_disk([n3.machine], "sdd", 32, "mkfs.ext4 -q"):
        n2.write("/root/plan", '[group.odd.resource.lun]\ntype = "disk"\nDevice = "/dev/sdd"\n')
        wait_until_said(n2, "! lun would use a different disk on n", "plan", "/root/plan")
        create(n2, "odd", "books", disk)
        wait_until_said(n2, differs, "cluster", "status")
        with online(n2, "odd"):
            shown = wait_until_said(n2, "a different disk on n3:", "resource", "show", "books")
            assert re.search(r"disk naa\.\w+ on n1, but the disk naa\.\w+ on n3", shown)
            n2.holdfast("resource", "owners", "books", "set", "n1", "n2")
            assert differs not in said(n2, "cluster", "status")
        n2.holdfast("resource", "delete", "books")


def test_a_wait_is_foretold_and_each_remedy_works(nodes):
    n1, n2, _ = nodes
    name, waits = "Ann's $data", "If n1 is lost, db waits until that node is known to be off."
    with shared_disk([n.machine for n in nodes], "sdw", 32) as disk:
        create(n2, "db", name, disk)
        with online(n2, "db") as started:
            assert waits in started.stderr and "guard" not in started.stdout
            for words in (["resource", "show", name], ["why", "db"],
                          ["what-if", "node-down", "n1"]):
                assert waits in said(n2, *words)
            wait_until_said(n2, "If n1 fails now, db waits until you confirm", "watch", "--once")
            assert "fence level" in paste(n2, started.stderr, "fence create")

            for setting, result in [("none", ("none", "unguarded")), ("auto", ("wait", "waits"))]:
                paste(n2, said(n2, "cluster", "status"), f"DiskFencing={setting}")
                restart = paste(n2, said(n2, "resource", "show", name), "restart")
                n2.holdfast("operation", "wait", re.search(r"operation (\d+)", restart)[1])
                assert guards(n2, name)["n1"] == result
                danger = "an unguarded disk" if setting == "none" else "db waits"
                wait_until_said(n2, f"If n1 fails now, {danger}", "watch", "--once")

            n2.holdfast("group", "create", "web")
            n2.holdfast("resource", "create", "web/page", "--type", "dummy")
            n2.holdfast("resource", "owners", "page", "set", "n1")
            n2.holdfast("group", "online", "web", "--wait")
            disk.cut_power(n1.machine)
            status = wait_until_said(n2, f"because {name} is guarded only by waiting",
                                     "cluster", "status")
            assert "fence confirm" not in n2.holdfast("why", "web")
            paste(n2, status, "fence confirm")
            assert n2.wait("group", "db", "Online")["owner"] != "n1"
