"""A standby of the type `postgresql` that makes no progress is repaired, whatever the cause, and
one that only waits is left alone. Each test leaves the cluster whole for the next."""
import time

import pytest
from hosts import wait_for
from replicated.archives import archive_away, archiving, assert_restore_has_all, fill_segments
from replicated.database import (DATA, PATIENCE_S, PROGRAMS, database, offline, online, postmaster,
                                 power_on, replaced, without_wal)

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")]
STALL_S = 20
FILLER = "SELECT pg_logical_emit_message(true, 'filler', repeat('x', 200000))"


@pytest.fixture(scope="module")
def db():
    with database(3, lease_ms=8000) as running:
        yield running


def test_a_former_primary_with_stray_wal_behind_a_hole_is_cloned(db):
    """Its replay ends before the fork, and would pass that once the stream has filled the hole."""
    former, *others = db.whole()
    kept = replaced(former)
    db.local(former, "CHECKPOINT")
    fill_segments(db, 1)
    hole, = db.sql("SELECT pg_walfile_name(pg_current_wal_insert_lsn())")
    fill_segments(db, 2)
    former.sh(f"rm {DATA}/pg_wal/{hole}")
    with without_wal(*others):
        db.local(former, "SET synchronous_commit = local; "
                         "INSERT INTO numbers SELECT -generate_series(1, 50)")
        former.machine.cut_power()
    db.whole(others)
    power_on(former)
    db.whole()
    assert db.sql("SELECT count(*) FROM numbers WHERE n < 0", former.address) == [0]
    assert len(replaced(former)) == len(kept) + 1 and "its WAL has a hole" in db.log(former)


def test_a_standby_whose_wal_files_are_empty_is_cloned(db):
    standby = db.whole()[1]
    kept = replaced(standby)
    standby.holdfast("group", "offline", f"servers@{standby.name}", "--set", "postgresql=immediate",
                     "--wait")
    standby.sh(f"truncate -s 0 {DATA}/pg_wal/{'?' * 24}")
    online(standby)
    wait_for(lambda: len(replaced(standby)) == len(kept) + 1, "it is cloned", PATIENCE_S)
    db.whole()


def test_a_standby_whose_receiver_is_stopped_is_only_restarted(db):
    standby = db.whole()[1]
    kept = replaced(standby)
    standby.sh(f"kill -STOP {db.local(standby, 'SELECT pid FROM pg_stat_wal_receiver')}")
    db.sql(FILLER)
    wait_for(lambda: "rewinding this copy, because its replay" in db.log(standby),
             "its repair begins", PATIENCE_S)
    standby.sh(f"kill -CONT $(ps -o pid= --ppid {postmaster(standby)})")
    db.whole()
    assert replaced(standby) == kept


def test_a_standby_that_cannot_get_past_a_segment_is_cloned(db):
    """The primary has the file, so nothing but the lack of progress shows the fault."""
    primary, standby, _ = db.whole()
    kept = replaced(standby)
    offline(standby)
    fill_segments(db, 1)
    damaged, = db.sql("SELECT pg_walfile_name(pg_current_wal_insert_lsn())")
    fill_segments(db, 1)
    db.local(primary, "CHECKPOINT")
    primary.sh(f"dd if=/dev/zero of={DATA}/pg_wal/{damaged} bs=8k count=1 conv=notrunc")
    online(standby)
    wait_for(lambda: len(replaced(standby)) == len(kept) + 1, "it is cloned", PATIENCE_S)
    db.whole()


def test_a_former_primary_that_has_failed_is_listed_without_its_score(db):
    former = db.whole()[0]
    former.sh(f"rm {DATA}/global/pg_control")
    shown = wait_for(lambda: former.ask("resource", "show", f"server@{former.name}"), "it fails",
                     PATIENCE_S, until=lambda copy: copy and copy["state"] == "Failed")
    assert (shown["score"], shown["replication_text"]) == ("none", "failed")
    former.sh(f"rm -r {DATA}")
    online(former)
    db.whole()


def test_a_paused_standby_says_why_it_does_not_follow_a_new_primary(db):
    _, paused, target = db.whole()
    db.local(paused, "SELECT pg_wal_replay_pause()")
    db.switch_over(target)
    wait_for(lambda: "role=detached" in db.attributes("copy")[paused.name], "it is detached")
    db.local(paused, db.says(paused, "replay of this standby is paused").split("`")[1])
    db.whole()


def test_standbys_that_are_paused_delayed_cut_off_or_idle_are_left_alone():
    with database(5) as db:
        _, paused, delayed, cut_off, _ = db.whole()
        servers = list(map(postmaster, db.nodes))
        db.local(paused, "SELECT pg_wal_replay_pause()")
        db.local(delayed, "ALTER SYSTEM SET recovery_min_apply_delay = '8h'")
        db.local(delayed, "SELECT pg_reload_conf()")
        db.says(delayed, "recovery_min_apply_delay")
        db.says(paused, "replay of this standby is paused")
        with without_wal(cut_off):
            db.goes_on()
            db.sql(FILLER)
            db.closed.set()
            time.sleep(2.5 * STALL_S)
        assert list(map(postmaster, db.nodes)) == servers
        assert not any("no progress" in db.log(node) for node in db.nodes)


def test_with_the_logging_collector_only_a_failed_recovery_causes_a_repair():
    """The log file still has a failed recovery when the server cannot create its socket."""
    with database(2, "Settings=logging_collector=on", "Settings=log_filename=one.log",
                  "Settings=log_directory=/var/tmp", "RestartThreshold=100") as db:
        _, standby = db.whole()
        offline(standby)
        standby.sh(f"echo damaged >{DATA}/pg_logical/replorigin_checkpoint")
        online(standby)
        wait_for(lambda: replaced(standby), "it is cloned", PATIENCE_S)
        db.whole()
        lock = standby.sh(f"cd {DATA}; echo $(sed -n 5p postmaster.pid)/.s.PGSQL."
                          "$(sed -n 4p postmaster.pid).lock")
        offline(standby)
        standby.sh(f"grep -q 'startup process' /var/tmp/one.log && mkdir {lock}")
        repairs = db.log(standby).count("its recovery keeps failing")
        standby.machine.try_run("holdfast", "group", "online", f"servers@{standby.name}")
        wait_for(lambda: standby.sh("grep -c 'FATAL.*lock file' /var/tmp/one.log || true"),
                 "the server fails three times", PATIENCE_S, until=lambda count: int(count) >= 3)
        assert db.log(standby).count("its recovery keeps failing") == repairs


def test_a_standby_that_does_not_start_archives_the_only_copy_of_wal_after_its_clone():
    with archiving(2) as db:
        primary, standby = db.whole()
        with archive_away(db):
            fill_segments(db, 2)
            db.local(primary, "CHECKPOINT")
            position, = db.sql("SELECT pg_current_wal_flush_lsn()")
            wait_for(lambda: db.local(standby, f"SELECT pg_last_wal_replay_lsn() >= '{position}'")
                     == "t", "the standby has replayed the checkpoint")
            db.local(standby, "CHECKPOINT")
            offline(standby)
            standby.sh(f"echo damaged >{DATA}/pg_logical/replorigin_checkpoint")
            primary.sh(f"cd {DATA}/pg_wal; for f in archive_status/*.ready; do "
                       "rm $(basename $f .ready); done")
        fill_segments(db, 1)
        db.says(primary, "the archive may lack")
        online(standby)
        wait_for(lambda: replaced(standby), "it is cloned", PATIENCE_S)
        assert_restore_has_all(db)
