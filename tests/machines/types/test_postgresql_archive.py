"""The WAL archive of the type `postgresql` through changes of the primary, judged by restores. The
archive command is that of PostgreSQL's manual, which refuses a file that the archive has."""
import pytest
from hosts import wait_for
from replicated.archives import (ARCHIVE, ARCHIVING, CP, RESTORE, archive_all, archive_away,
                                 archiving, assert_restore_has_all, fill_segments, prepare_recovery)
from replicated.database import (DATA, PATIENCE_S, PROGRAMS, as_postgres, offline, online,
                                 outdate, power_on, replaced)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
HOLE = "the archive may lack"


@pytest.fixture(scope="module")
def db():
    with archiving() as running:
        yield running


def two_destinations(before_second=""):
    """restore_command reads the first destination, and the tests restore from the second."""
    first = "/shared/backups"
    return CP._replace(settings=[
        "archive_mode=on", f"restore_command=cp {first}/%f %p",
        f"archive_command=cp %p {first}/%f && {before_second}cp %p {ARCHIVE}/%f"])


def test_a_switchover_while_the_archive_is_away_leaves_no_hole(db):
    first, second, third = db.whole()
    with archive_away(db):
        fill_segments(db, 2)
        db.switch_over(second)
        db.whole()
        db.switch_over(third)
        assert "archive_command fails" in db.says(third, HOLE)
    assert_restore_has_all(db)
    # The first primary must not offer the files again, which would block its archiver.
    db.switch_over(first)
    db.whole()
    archive_all(db)
    # Nor must a clone offer the last segment of its base backup, once that is old.
    db.switch_over(second)
    outdate(db, second, third, *ARCHIVING, RESTORE)
    archive_all(db)
    online(third)
    db.whole()


@long
def test_the_next_primary_archives_what_a_lost_one_has_left(db):
    lost, *others = db.whole()
    with archive_away(db):
        fill_segments(db, 2)
        lost.machine.cut_power()
        db.says(db.whole(others)[0], HOLE)
    assert_restore_has_all(db)
    power_on(lost)
    db.whole()


@long
def test_a_segment_whose_status_a_power_cut_has_undone_is_archived(db):
    primary = db.whole()[0]
    with archive_away(db):
        fill_segments(db, 3)
        primary.sh(f"cd {DATA}/pg_wal/archive_status && rm $(ls *.ready | tail -n 2 | head -n 1)")
    assert_restore_has_all(db)


@long
def test_a_standby_archives_the_waiting_segments_that_were_deleted_on_the_primary(db):
    primary = db.whole()[0]
    with archive_away(db):
        fill_segments(db, 5)
        waiting = primary.sh(f"cd {DATA}/pg_wal/archive_status; ls *.ready").split()
        deleted = [name.removesuffix(".ready") for name in (waiting[-4], waiting[-2])]
        primary.sh(f"cd {DATA}/pg_wal; rm {' '.join(deleted)}")
    for name in deleted:
        wait_for(lambda n=name: primary.succeeds(f"test -e {ARCHIVE}/{n}"), f"{name} is archived",
                 PATIENCE_S)
    assert_restore_has_all(db)
    db.sql("CHECKPOINT")  # Or a later test's power cut would need the deleted files for recovery.


@long
@pytest.mark.parametrize("can_restore", [True, False])
def test_a_file_that_is_archived_already_holds_up_no_other(db, can_restore):
    lost, *others = db.whole()
    db.set(*(f"Settings={one}" for one in ARCHIVING + [RESTORE] * can_restore))
    archive_all(db)
    with archive_away(db):
        fill_segments(db, 2)
        first = lost.sh(f"cd {DATA}/pg_wal/archive_status; ls *.ready | head -n 1")[:-len(".ready")]
        lost.sh(f"cp {DATA}/pg_wal/{first} {ARCHIVE}; chown postgres {ARCHIVE}/{first}")
        lost.machine.cut_power()
        primary = db.whole(others)[0]
    if not can_restore:
        db.says(primary, f"1 WAL file of a former primary, from {first}")
        db.set(*(f"Settings={one}" for one in (*ARCHIVING, RESTORE)))
    assert_restore_has_all(db)
    power_on(lost)
    db.whole()


@long
def test_a_second_destination_that_is_away_during_a_switchover_gets_each_file():
    """The command fails, although restore_command finds the file in the first destination."""
    with archiving(2, two_destinations()) as db:
        _, target = db.whole()
        with archive_away(db):
            fill_segments(db, 3)
            db.switch_over(target)
            wait_for(lambda: db.log(target), "each file is tried again", PATIENCE_S,
                     until=lambda log: log.count("archive_command has failed for") >= 9
                     or "which the archive may have lacked" in log)
        assert_restore_has_all(db)


@long
def test_archive_settings_that_are_dropped_by_mistake_are_named_and_leave_no_hole(db):
    standby = db.whole()[1]
    db.set("Settings=work_mem=8MB")
    db.says(standby, "this copy would not after a failover")
    fill_segments(db, 2)
    db.switch_over(standby)
    db.says(standby, HOLE)
    db.set(*(f"Settings={one}" for one in (*ARCHIVING, RESTORE)))
    db.whole()
    assert_restore_has_all(db)


@long
def test_a_queue_that_the_archive_command_drops_is_archived_again(db):
    """The command drops the files so slowly that the driver sees the last one wait alone."""
    primary = db.whole()[0]
    dropping = ARCHIVING[1].replace(
        "=", "=test -e /shared/drop -a -e pg_wal/archive_status/%f.ready && exec sleep 3; ", 1)
    db.set(*(f"Settings={one}" for one in (ARCHIVING[0], dropping, RESTORE)))
    wait_for(lambda: "drop" in db.sql("SHOW archive_command")[0], "it is reloaded")
    with archive_away(db):
        fill_segments(db, 3)
        primary.sh(f"touch -d '2 min ago' {DATA}/pg_wal/archive_status/*.ready")
        db.says(primary, "WAL has waited")
        primary.sh("touch /shared/drop")
        db.local(primary, "SELECT pg_reload_conf()")
        db.says(primary, HOLE)
        wait_for(lambda: not primary.succeeds(f"ls {DATA}/pg_wal/archive_status/*.ready"),
                 "the queue is dropped", PATIENCE_S)
        primary.sh("rm /shared/drop")
    assert_restore_has_all(db)


def leave_files_that_the_next_primary_lacks(db):
    """Switches over to a fresh clone while the archive is away. Returns the former primary."""
    former, fresh, *_ = db.whole()
    fill_segments(db, 3)
    offline(fresh)
    fresh.sh(f"rm -r {DATA}")
    online(fresh)
    db.whole()
    db.switch_over(fresh)
    db.whole()
    return former


@long
def test_a_standby_archives_the_files_that_a_freshly_cloned_primary_lacks(db):
    with archive_away(db):
        former = leave_files_that_the_next_primary_lacks(db)
        db.says(db.primary(), HOLE)
        db.local(former, "CHECKPOINT")
    assert_restore_has_all(db)


@long
def test_files_that_are_archived_already_are_settled_if_only_a_standby_has_them(db):
    with archive_away(db):
        former = leave_files_that_the_next_primary_lacks(db)
        db.says(db.primary(), HOLE)
        former.sh(f"install -o postgres {DATA}.holdfast/unarchived/*/* {ARCHIVE}")
    assert_restore_has_all(db)
    db.stops_saying(former, "archive")


@long
def test_a_second_destination_that_only_the_former_primary_cannot_reach_gets_each_file():
    """The next primary's command works, which says nothing about the failures of the former one."""
    with archiving(2, two_destinations("test ! -e /var/tmp/cut-off && ")) as db:
        db.whole()[0].sh("touch /var/tmp/cut-off")
        leave_files_that_the_next_primary_lacks(db)
        assert_restore_has_all(db)


@long
def test_a_standby_whose_wal_is_gone_fetches_it_from_the_archive(db):
    primary, away, _ = db.whole()
    kept = replaced(away)
    outdate(db, primary, away, *ARCHIVING, RESTORE)
    # A trial of a restore has left a later timeline in the archive.
    timeline = int(db.record()["timeline"])
    stray = f"{ARCHIVE}/{timeline + 1:08X}.history"
    position = db.sql("SELECT pg_current_wal_lsn()")[0]
    as_postgres(primary, f"{{ cat {DATA}/pg_wal/{timeline:08X}.history || :; "
                         f"printf '{timeline}\\t{position}\\ttrial\\n'; }} >{stray}")
    online(away)
    db.whole()
    db.says(primary, f"the WAL archive has {timeline + 1:08X}.history")
    primary.sh(f"rm {stray}")
    assert "fetching WAL from the archive" in db.log(away) and replaced(away) == kept
    wait_for(lambda: db.local(away, "SHOW restore_command") == "", "no failover needs the archive")


@long
def test_a_backup_beside_a_running_primary_becomes_a_standby_unless_it_has_a_target(db):
    primary, seeded, _ = db.whole()
    kept = replaced(seeded)
    offline(seeded)
    prepare_recovery(seeded, DATA, "recovery_target=immediate")
    online(seeded)
    db.says(seeded, "is a restored backup, which is not recovered")
    assert db.primary() is primary and seeded.succeeds(f"test -e {DATA}/recovery.signal")
    outdate(db, primary, seeded, *ARCHIVING, RESTORE)
    prepare_recovery(seeded, DATA)
    online(seeded)
    db.whole()
    assert replaced(seeded) == kept


@long
def test_a_restore_whose_target_is_not_reached_harms_no_copy_and_can_be_repeated():
    with archiving() as db:
        primary, node, other = db.whole()
        db.sql("CREATE TABLE orders AS SELECT 1 AS n")
        db.sql("SELECT pg_create_restore_point('before')")
        db.sql("DROP TABLE orders")
        archive_all(db)
        db.set(*(f"Settings={one}" for one in (*ARCHIVING, RESTORE, "work_mem=8MB")))
        for target in "typo", "before":
            node.holdfast("group", "offline", "servers", "--wait")
            prepare_recovery(node, DATA, f"recovery_target_name={target}")
            node.holdfast("attribute", "delete", "postgresql-server")
            db.commits.clear()  # The operator goes back in time.
            node.machine.try_run("holdfast", "group", "online", "servers", "--wait")
            if target == "typo":
                wait_for(lambda: "before configured recovery target" in db.log(node), "it fails")
                assert not primary.succeeds(f"test -e {DATA}/standby.signal")
                # This offline rightly fails if the server exits meanwhile. The next one must not.
                node.machine.try_run("holdfast", "group", "offline", "servers", "--wait")
        assert db.whole()[0] is node
        assert db.sql("TABLE orders") == [1]
        assert len(replaced(primary)) == len(replaced(other)) == 1
        assert_restore_has_all(db)


@long
def test_a_forced_promotion_takes_a_timeline_that_the_archive_does_not_have():
    with archiving() as db:
        first, second, away = db.whole()
        offline(away)
        db.whole([first, second])
        db.switch_over(second)
        db.whole([first, second])
        db.sql("CREATE TABLE abandoned ()")
        archive_all(db)
        first.holdfast("group", "offline", "db", "--wait")
        offline(first)
        offline(second)
        online(away)
        away.holdfast("group", "online", "db")
        db.commits.clear()  # The operator accepts their loss.
        away.sh(db.says(away, "accept-loss").split("`")[1])
        db.whole([away])
        assert db.record()["timeline"] == "3"
        assert db.sql("SELECT to_regclass('abandoned')") == [None]
        assert_restore_has_all(db)


@long
def test_after_a_restore_on_all_nodes_the_others_follow_the_chosen_one():
    with archiving() as db:
        _, chosen, _ = db.whole()
        chosen.holdfast("group", "offline", "servers", "--wait")
        as_postgres(chosen, f"touch -d '1 min ago' {DATA}.holdfast/rewinding")  # One had failed.
        for node in db.nodes:
            prepare_recovery(node, DATA, "recovery_target=immediate")
        chosen.holdfast("attribute", "delete", "postgresql-server")
        db.commits.clear()  # The operator goes back in time.
        chosen.machine.try_run("holdfast", "group", "online", "servers")
        chosen.sh(db.says(chosen, "choose this one (a restored backup)").split("`")[1])
        assert db.whole()[0] is chosen


@long
def test_a_tablespace_that_is_newer_than_the_backup_is_restored_to_the_target():
    with archiving(2) as db:
        node = db.whole()[0]
        for one in db.nodes:
            one.sh("install -d -o postgres /srv/space")
        db.sql("CREATE TABLESPACE space LOCATION '/srv/space'")
        db.sql("CREATE TABLE far TABLESPACE space AS SELECT generate_series(1, 1000) AS n")
        db.sql("SELECT pg_create_restore_point('before')")
        db.sql("INSERT INTO far SELECT generate_series(1001, 5000)")
        archive_all(db)
        node.holdfast("group", "offline", "servers", "--wait")
        prepare_recovery(node, DATA, "recovery_target_name=before")
        node.holdfast("attribute", "delete", "postgresql-server")
        db.commits.clear()  # The operator goes back in time.
        node.machine.try_run("holdfast", "group", "online", "servers", "--wait")
        db.whole()
        assert node.succeeds("ls -d /srv/space/PG_*.replaced-*")
        assert db.sql("SELECT max(n) FROM far") == [1000]
        assert db.sql("SELECT pg_relation_size('far')")[0] < 100000
