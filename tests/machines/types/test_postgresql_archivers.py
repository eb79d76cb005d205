"""The type `postgresql` with archivers that need more than the path of a file."""
import shutil

import pytest
from hosts import wait_for
from replicated.database import (DATA, OTHER_BIN, PATIENCE_S, PROGRAMS, as_postgres, database,
                                 offline, online)

pytestmark = [pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed"),
              pytest.mark.long]
REPOSITORY = "/shared/repository"
PGBACKREST = (f"pgbackrest --stanza=db --repo1-path={REPOSITORY} --pg1-path={DATA} "
              "--log-level-file=off")


def finish_segment(db):
    db.goes_on()
    return db.sql("SELECT pg_walfile_name(pg_switch_wal() - 1)")[0]


def command_with_queue(limit):
    return f"Settings=archive_command={PGBACKREST} --archive-push-queue-max={limit} archive-push %p"


@pytest.mark.skipif(not shutil.which("pgbackrest"), reason="pgBackRest is not installed")
@pytest.mark.skipif(bool(OTHER_BIN), reason="the system's pgBackRest may not know that version")
def test_pgbackrest_with_a_limit_for_its_queue_takes_the_files_that_were_set_aside():
    with database(3, "Settings=archive_mode=on", command_with_queue("1GB"), lease_ms=5000) as db:
        first, second, _ = db.whole()
        wait_for(lambda: db.attributes("wal-archive"), "there is a ledger", PATIENCE_S)
        owed = finish_segment(db)  # The repository does not exist yet.
        finish_segment(db)
        db.switch_over(second)
        db.whole()
        for node in db.nodes:
            wait_for(lambda n=node: n.succeeds(f"ls {DATA}.holdfast/unarchived/*/{owed}"),
                     "the file is set aside", PATIENCE_S)
            node.sh(f"rm {DATA}/pg_wal/{owed}")  # A checkpoint does this sooner or later.
        first.sh(f"install -d -o postgres {REPOSITORY}")
        as_postgres(second, f"{PGBACKREST} stanza-create")
        wait_for(lambda: first.succeeds(f"ls {REPOSITORY}/archive/db/*/*/{owed}-*"),
                 "the file is archived", 60)
        db.stops_saying(second, "archive")


def test_a_standby_that_archives_for_itself_keeps_its_waiting_files():
    with database(3, "Settings=archive_mode=always", "Settings=archive_command=false") as db:
        standby = db.whole()[1]
        offline(standby)
        online(standby)
        db.whole()
        waiting = finish_segment(db)
        status = f"{DATA}/pg_wal/archive_status/{waiting}"
        wait_for(lambda: standby.succeeds(f"test -e {status}.ready"), "it waits", PATIENCE_S)
        # A restartpoint removes a file that has this status, even if it also waits.
        assert not standby.succeeds(f"test -e {status}.done")
