"""The WAL archive is away for so long that only one copy has the waiting WAL, or that disks fill.
Restores judge what the type `postgresql` has kept."""
import contextlib
import re
import shutil

import pytest
from hosts import wait_for
from replicated.archives import (CP, PGBACKREST, archive_all, archive_away, archiving,
                                 assert_restore_has_all, back_up, fill_segments)
from replicated.database import (DATA, OTHER_BIN, PATIENCE_S, PROGRAMS, power_on,
                                 replaced, without_wal)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
MEGABYTES = 560
# PostgreSQL's defaults would fill such a disk without any outage.
SMALL_WAL = ["Settings=wal_keep_size=32MB", "Settings=max_wal_size=64MB",
             "Settings=min_wal_size=32MB"]
# The tool, the mount point of the small disk, and further properties.
LAYOUTS = {"pgbackrest": (PGBACKREST, "/var/lib/postgresql", []),
           "cp-wal-disk": (CP, "/mnt/wal", ["WalDirectory=/mnt/wal/server"])}


@contextlib.contextmanager
def on_small_disks(count, tool, disk, properties):
    if tool is PGBACKREST and not shutil.which("pgbackrest"):
        pytest.skip("pgBackRest is not installed")
    if tool is PGBACKREST and OTHER_BIN:
        pytest.skip("Debian's pgBackRest knows no later PostgreSQL than Debian's")
    with archiving(count, tool, *SMALL_WAL, *properties,
                   equip=lambda machine: machine.add_disk(disk, "postgres", MEGABYTES)) as running:
        running.tool, running.usage = tool, lambda node: node.machine.disk_usage(disk)
        yield running


@pytest.fixture(scope="module", params=["pgbackrest", pytest.param("cp-wal-disk", marks=long)])
def db(request):
    with on_small_disks(3, *LAYOUTS[request.param]) as running:
        yield running


def checkpoint(db):
    """Stands for the timed checkpoints, at which the servers remove WAL."""
    for node in sorted(db.running(), key=lambda node: node is not db.primary()):
        db.sql("CHECKPOINT", node.address)


def wait_for_free_disks(db):
    def usage():
        checkpoint(db)
        return max(map(db.usage, db.nodes))
    wait_for(usage, "the disks are freed", PATIENCE_S, until=lambda part: part < 0.4)


def outgrow_the_standbys(db):
    """Writes until the first waiting segment is on the primary's disk alone."""
    primary, *standbys = db.whole()
    first = db.sql("SELECT pg_walfile_name(pg_current_wal_insert_lsn())")[0]
    while db.usage(primary) < 0.6:
        fill_segments(db, 1)

    def holders():
        checkpoint(db)
        return [node.name for node in standbys if node.succeeds(f"test -e {DATA}/pg_wal/{first}")]
    wait_for(holders, "the standbys give the segment up", PATIENCE_S, until=lambda names: not names)
    return primary, *standbys


def recycle_wal(db):
    """Gives each server the occasion to remove its old segments, or to write over them."""
    db.whole()
    for _ in range(3):
        fill_segments(db, 1)
        checkpoint(db)


def assert_all_heals(db):
    db.whole()
    assert_restore_has_all(db, db.tool)
    wait_for_free_disks(db)
    for node in db.nodes:
        db.stops_saying(node, "archive")


def lose_with_stray_wal(db, primary, standbys):
    """Cuts the primary's power when it has WAL that no standby has."""
    with without_wal(*standbys):
        db.local(primary, "SET synchronous_commit = local; CREATE TEMP TABLE stray ()")
        primary.machine.cut_power()
    db.whole(standbys)


def test_a_switchover_keeps_the_only_copy_of_waiting_wal(db):
    with archive_away(db):
        former, target, _ = outgrow_the_standbys(db)
        db.says(former, "decide")
        db.switch_over(target)
        recycle_wal(db)
    assert_all_heals(db)


@long
def test_a_rewind_keeps_the_only_copy_of_waiting_wal(db):
    with archive_away(db):
        former, *others = outgrow_the_standbys(db)
        lose_with_stray_wal(db, former, others)
        power_on(former)
        recycle_wal(db)
        assert "the rewind has finished" in db.log(former) and not replaced(former)
    assert_all_heals(db)


@long
def test_a_rewind_waits_until_the_wal_of_the_next_primary_fits(db):
    with archive_away(db):
        former, *others = outgrow_the_standbys(db)
        lose_with_stray_wal(db, former, others)
        while db.usage(db.primary()) < 0.7:
            fill_segments(db, 1)
        power_on(former)
        wait_for(lambda: "for the primary's WAL" in db.log(former), "the rewind waits", PATIENCE_S)
    assert_all_heals(db)
    # By then the segment with the fork is only in the archive, and the copy must not read its own.
    assert not replaced(former)


@long
def test_a_clone_keeps_the_only_copy_of_waiting_wal(db):
    with archive_away(db):
        former, *others = outgrow_the_standbys(db)
        # pg_rewind fails at a directory that it cannot read.
        former.sh(f"mkdir -m 700 {DATA}/foreign")
        lose_with_stray_wal(db, former, others)
        power_on(former)
        recycle_wal(db)
        assert replaced(former)
        former.sh(f"rm -rf $(realpath {DATA}.replaced-*/pg_wal) {DATA}.replaced-*")
    assert_all_heals(db)


def fill_disks(db, count):
    """Writes on whichever copy is the primary, until `count` copies say that their disk is full."""
    def full():
        db.sql("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal()")
        return [node.name for node in db.nodes if "is full" in db.notice(node)]
    db.whole()
    wait_for(full, "the disks fill", 2 * PATIENCE_S, until=lambda names: len(names) >= count)


@long
def test_all_heals_after_full_disks_have_stopped_the_database(db):
    with archive_away(db):
        fill_disks(db, 2)
    assert_all_heals(db)


@long
def test_a_dozen_switchovers_leave_no_gap(db):
    with archive_away(db):
        for number in range(12):
            db.switch_over(db.whole()[1 + number % 2])
    assert_all_heals(db)


@long
def test_the_decision_frees_the_disks_and_leaves_a_warning(db):
    with archive_away(db):
        former, target, _ = outgrow_the_standbys(db)
        db.switch_over(target)
        db.whole()
        former.sh(re.search("`(holdfast attribute set accept-archive-gap[^`]*)`",
                            db.says(former, "decide"))[1])
        wait_for_free_disks(db)
        for node in db.nodes:
            db.stops_saying(node, "decide")
        db.goes_on()
    back_up(db, db.tool)
    target.sh(re.findall("`([^`]*)`", db.says(target, "has a gap"))[-1])
    archive_all(db)
    fill_segments(db, 1)
    assert_all_heals(db)


@long
def test_a_single_copy_starts_again_after_its_disk_has_filled():
    with on_small_disks(1, CP, "/var/lib/postgresql", []) as single:
        with archive_away(single):
            fill_disks(single, 1)
        assert_all_heals(single)
