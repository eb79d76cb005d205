"""The type `postgresql` with commands and modes of archiving that are less forgiving than `cp %p`:
they find the file by themselves, hang, or run on standbys, too."""
import contextlib
import re
import shutil

import pytest
from hosts import wait_for
from replicated.database import (DATA, OTHER_BIN, PATIENCE_S, PROGRAMS, as_postgres, database,
                                 offline, online, without_wal)

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")]
ARCHIVE = "/shared/archive"
NO_SPARE_WAL = ["wal_keep_size=0", "max_slot_wal_keep_size=16MB"]
REPEATABLE = f"archive_command=cmp -s %p {ARCHIVE}/%f || cp %p {ARCHIVE}/%f"
COMMANDS = {
    # pg_probackup gets only the name, too.
    "name-only": f"test ! -f {ARCHIVE}/%f && cp pg_wal/%f {ARCHIVE}/%f",
    "pgbackrest": "pgbackrest --stanza=db --archive-async --archive-push-queue-max=100GB "
                  "archive-push %p"}


@contextlib.contextmanager
def archiving(*settings):
    with database(2, *(f"Settings={one}" for one in settings), lease_ms=5000, started=False) as db:
        db.nodes[0].sh(f"install -d -o postgres {ARCHIVE}")
        for node in db.nodes:
            node.write("/etc/pgbackrest.conf",
                       f"[global]\nrepo1-path={ARCHIVE}\ncompress-type=lz4\nlog-level-file=off\n"
                       f"spool-path=/var/lib/postgresql/spool\n[db]\npg1-path={DATA}\n")
        db.start()
        yield db


def finish_segments(db, count):
    """Returns their names."""
    names = []
    for _ in range(count):
        db.goes_on()
        names += wait_for(lambda: db.sql("SELECT pg_walfile_name(pg_switch_wal() - 1)"),
                          "it answers")
    return names


def remove_old_wal(db):
    finish_segments(db, 1)
    for node in db.whole():
        db.sql("CHECKPOINT", node.address)


def wait_until_removed(db, name):
    def holders():
        remove_old_wal(db)
        return [node for node in db.nodes if node.succeeds(f"test -e {DATA}/pg_wal/{name}")]
    wait_for(holders, "the servers remove the segment", PATIENCE_S, until=lambda some: not some)


def assert_archive_gets(db, names):
    db.nodes[0].sh(f"chmod 755 {ARCHIVE}")
    wait_for(lambda: [name for name in names if name not in db.nodes[0].sh(f"ls -R {ARCHIVE}")],
             "the archive lacks nothing", 75, until=lambda missing: not missing)


@pytest.mark.parametrize("tool", COMMANDS)
def test_a_command_finds_a_file_that_only_the_spool_has_kept(tool):
    if tool == "pgbackrest" and (OTHER_BIN or not shutil.which(tool)):
        pytest.skip("no pgBackRest for this PostgreSQL is installed")
    with archiving("archive_mode=on", f"archive_command={COMMANDS[tool]}", *NO_SPARE_WAL) as db:
        former, target = db.whole()
        if tool == "pgbackrest":
            as_postgres(former, "pgbackrest --stanza=db stanza-create")
        former.sh(f"chmod 0 {ARCHIVE}")
        names = finish_segments(db, 3)
        db.switch_over(target)
        wait_until_removed(db, names[0])
        assert_archive_gets(db, names)
        db.stops_saying(target, "archive")


def test_a_forced_promotion_does_not_wait_for_an_archive_that_hangs():
    with archiving("archive_mode=on", "archive_command=sleep 1000", "restore_command=sleep 1000",
                   "wal_keep_size=64MB") as db:
        primary, standby = db.whole()
        offline(standby)
        wait_for(lambda: db.record().get("standbys") == "", "the primary is alone", PATIENCE_S)
        primary.machine.try_run("holdfast", "group", "offline", "db", "--wait")
        offline(primary)
        online(standby)
        standby.holdfast("group", "online", "db")
        standby.sh(re.findall("`([^`]*)`", db.says(standby, "accept-loss"))[-1])
        wait_for(lambda: db.sql("SELECT pg_is_in_recovery()") == [False], "it is promoted", 60)


def move_with_stray_wal(db):
    """Returns the former primary, which needs a rewind."""
    former, target = db.whole()
    with without_wal(target):
        db.local(former, "SET synchronous_commit = local; CREATE TEMP TABLE stray ()")
        former.machine.try_run("holdfast", "group", "move", "db", "--to", target.name, "--set",
                               "postgresql=immediate", "--wait")
    return former


def test_rewinds_keep_the_waiting_files_of_copies_that_always_archive():
    with archiving("archive_mode=always", REPEATABLE, "wal_keep_size=0") as db:
        db.whole()[0].sh(f"chmod 0 {ARCHIVE}")
        names = finish_segments(db, 2)
        for _ in range(2):
            former = move_with_stray_wal(db)
            remove_old_wal(db)
            assert "the rewind has finished" in db.log(former)
        assert_archive_gets(db, names)


def test_a_copy_that_always_archives_is_not_rewound_to_one_that_lacks_its_waiting_files():
    with archiving("archive_mode=always", REPEATABLE) as db:
        primary, standby = db.whole()
        offline(standby)
        primary.sh(f"chmod 0 {ARCHIVE}")
        names = finish_segments(db, 2)
        standby.sh(f"rm -r {DATA}")
        online(standby)
        former = move_with_stray_wal(db)
        wait_for(lambda: re.search("rewind has (finished|failed)", db.log(former)),
                 "a rewind is tried", PATIENCE_S)
        assert_archive_gets(db, names)
        db.whole()


def test_a_change_to_always_keeps_what_is_owed():
    with archiving("archive_mode=on", REPEATABLE, *NO_SPARE_WAL) as db:
        former, target = db.whole()
        former.sh(f"chmod 0 {ARCHIVE}")
        names = finish_segments(db, 3)
        db.set(*(f"Settings={one}" for one in ("archive_mode=always", REPEATABLE, *NO_SPARE_WAL)))
        offline(target)
        online(target)
        db.whole()
        db.switch_over(target)
        wait_until_removed(db, names[0])
        assert_archive_gets(db, names)
        wait_for(lambda: not db.attributes("wal-archive"), "the ledger is dropped", PATIENCE_S)
