"""The timeline that a promotion of the type `postgresql` begins, as pgBackRest sees it."""
import pytest
from hosts import wait_for
from replicated.database import (OTHER_BIN, PATIENCE_S, PROGRAMS, as_postgres, database, power_on,
                                 replaced)

pytestmark = [pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed"),
              pytest.mark.long]
ARCHIVE = "/shared/archive"
ARCHIVING = ["Settings=archive_mode=on",
             f"Settings=archive_command=test ! -f {ARCHIVE}/%f && cp %p {ARCHIVE}/%f"]
RESTORE = f"Settings=restore_command=cp {ARCHIVE}/%f %p"
STRAY = "which another server has written"
PSQL = "psql -h /tmp -p 5499 -XAtc"


@pytest.fixture(scope="module")
def db():
    with database(3, *ARCHIVING, RESTORE, lease_ms=5000, started=False) as running:
        running.nodes[0].sh(f"install -d -o postgres {ARCHIVE} /shared/backups")
        running.start()
        primary = running.whole()[0]
        as_postgres(primary, "pg_basebackup -c fast -D /shared/backups/base")
        yield running


def timeline(db):
    return int(db.record()["timeline"])


def restore(db, archives):
    """Restores the backup beside the cluster, and gives the rows. A restore that `archives` leaves
    a timeline in the archive."""
    node = db.primary()
    last = db.sql("SELECT pg_walfile_name(pg_switch_wal() - 1)")[0]
    wait_for(lambda: node.succeeds(f"test -e {ARCHIVE}/{last}"), "all is archived", PATIENCE_S)
    settings = [RESTORE, *(ARCHIVING if archives else [])]
    lines = "".join("{1} = '{2}'\n".format(*one.split("=", 2)) for one in settings)
    as_postgres(node, "cp -a /shared/backups/base ~/trial; cd ~/trial; touch recovery.signal; "
                      f"cat >>postgresql.auto.conf <<'END'\n{lines}END\n"
                      "pg_ctl -D . -l ~/trial.log -o '-p 5499 -k /tmp' start")
    wait_for(lambda: as_postgres(node, f"{PSQL} 'SELECT pg_is_in_recovery()'") == "f",
             "the recovery ends", PATIENCE_S)
    rows = set(map(int, as_postgres(node, f"{PSQL} 'TABLE numbers'").split()))
    as_postgres(node, "pg_ctl -D ~/trial stop; rm -r ~/trial")
    return rows


def assert_restore_has_all(db):
    db.stops_saying(db.primary(), "archive")
    expected = {number for _, number in list(db.commits)}
    assert not expected - restore(db, archives=False)


@pytest.mark.parametrize("keeps_strays", [True, False])
def test_a_failover_skips_the_timelines_of_trials(db, keeps_strays):
    lost, *rest = db.whole()
    before, kept = timeline(db), list(map(replaced, db.nodes))
    for _ in range(2):
        restore(db, archives=True)
    db.says(lost, f"{before + 2:08X}.history, {STRAY}")
    if not keeps_strays:
        lost.sh(f"rm {ARCHIVE}/{before + 1:08X}* {ARCHIVE}/{before + 2:08X}*")
    alone = [db.log(node).count("wait for no standby") for node in rest]
    lost.machine.cut_power()
    primary = db.whole(rest)[0]
    assert timeline(db) == before + 3
    assert [db.log(node).count("wait for no standby") for node in rest] == alone
    power_on(lost)
    db.whole()
    assert list(map(replaced, db.nodes)) == kept
    wait_for(lambda: primary.succeeds(f"ls {ARCHIVE}/{before + 1:08X}.history"),
             "the archive has no gap in its timelines", PATIENCE_S)
    assert_restore_has_all(db)


def test_a_reused_timeline_is_named_until_the_stray_files_are_gone(db):
    _, target, _ = db.whole()
    db.set(*ARCHIVING)  # Without restore_command, no copy learns of the trial.
    restore(db, archives=True)
    db.switch_over(target)
    db.set(*ARCHIVING, RESTORE)
    assert "has taken the same number" in db.says(target, STRAY)
    target.sh(f"rm {ARCHIVE}/{timeline(db):08X}*")
    assert_restore_has_all(db)


@pytest.mark.skipif(bool(OTHER_BIN), reason="the system's pgBackRest may not know that version")
def test_a_backup_that_is_too_early_after_a_promotion_is_explained(db):
    _, target, _ = db.whole()
    tool = ("pgbackrest --stanza=db --pg1-path=/var/lib/postgresql/server "
            "--repo1-path=/shared/backups/repository --log-level-file=off")
    backup = f"{tool} --no-archive-check --start-fast backup"
    checkpointer = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"
    as_postgres(db.primary(), f"{tool} stanza-create")
    pid = db.local(target, checkpointer)
    target.sh(f"kill -STOP {pid}")
    db.switch_over(target)
    db.says(target, "error 058")
    early = db.outside.submit(as_postgres, target, f"{backup} 2>&1 || :")
    wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event ~ '^Checkpoint' "
                            "AND application_name ~ 'pgBackRest'"), "the backup waits")
    target.sh(f"kill -CONT {pid}")
    assert "[058]" in early.result(PATIENCE_S)
    db.stops_saying(target, "error 058")
    as_postgres(target, backup)
