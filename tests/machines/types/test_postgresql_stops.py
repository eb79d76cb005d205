"""Stops of the type `postgresql`, as the sessions of clients and of backup tools see them."""
import contextlib
import glob
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import psycopg2
import pytest
from hosts import Host, wait_for
from replicated.database import ADDRESS, DATA, OTHER_BIN, PATIENCE_S, Database, database

pytestmark = pytest.mark.skipif(not (OTHER_BIN or glob.glob("/usr/lib/postgresql/*/bin")),
                                reason="PostgreSQL is not installed")
long = pytest.mark.long
SMART = ("--set", "postgresql=smart")
START, STOP = "SELECT pg_backup_start('test', true)", "SELECT pg_backup_stop(false)"
# The server never shows these calls: it reports only the outer statement.
UNSEEN_START = "DO $$BEGIN EXECUTE 'SELECT pg_backup' || '_start(''test'', true)'; END$$"
UNSEEN_STOP = "DO $$BEGIN EXECUTE 'SELECT pg_backup' || '_stop(false)'; END$$"


@pytest.fixture(scope="module", name="running")
def two_copies() -> Iterator[Database]:
    with database(2, "RestartThreshold=100", "HangTimeout=120s", started=False) as db:
        yield db


@pytest.fixture(name="db")
def online_database(running: Database) -> Database:
    """Nothing else writes, so that no WAL reveals a backup by chance."""
    first = running.nodes[0]
    first.holdfast("resource", "set", "server", "StopTimeout=10min", "Replication=synchronous")
    first.holdfast("group", "online", "servers", "--wait")
    wait_for(lambda: call(first, "group", "online", "db").returncode == 0, "db runs", PATIENCE_S)
    wait_for(lambda: sorted(running.attributes("master").values()) == ["1000", "2000"] and
             running.record().get("standbys"), "commits wait for the standby", PATIENCE_S)
    assert running.sql("CREATE TABLE IF NOT EXISTS numbers (n int)") is not None
    return running


@contextlib.contextmanager
def session(db: Database, host: str = ADDRESS, user: str = "postgres") -> Iterator[Any]:
    """Gives a cursor of a client outside."""
    target = f"host={host} user={user} dbname=postgres sslmode=disable gssencmode=disable"
    with contextlib.closing(db.outside.submit(psycopg2.connect, target).result()) as link:
        link.autocommit = True
        yield link.cursor()


def standby_of(db: Database) -> Host:
    return next(node for node in db.nodes if node is not db.primary())


def call(node: Host, *words: str) -> subprocess.CompletedProcess[str]:
    return node.machine.try_run("holdfast", *words, "--wait")


def wait_for_shutdown(node: Host) -> None:
    wait_for(lambda: node.sh(f"sed -n 8p {DATA}/postmaster.pid").startswith("stopping"),
             "the server refuses new sessions", PATIENCE_S)


def is_locked(node: Host) -> bool:
    return bool(node.ask("resource", "show", f"server@{node.name}")["locked"])


def wait_for_lock(node: Host, locked: bool) -> None:
    wait_for(lambda: is_locked(node) == locked, f"locked is {locked}", PATIENCE_S)


# ---------------------------------------------------------------- smart shutdowns

@pytest.mark.parametrize("words", ["group offline servers",
                                   pytest.param("resource restart server", marks=long),
                                   pytest.param("group move db", marks=long)])
def test_a_transaction_commits_during_a_smart_shutdown(db: Database, words: str) -> None:
    """With strict replication, only the standby can let the commit finish."""
    primary = db.primary()
    primary.holdfast("resource", "set", "server", "Replication=strict")
    with session(db) as client:
        client.execute("BEGIN; INSERT INTO numbers VALUES (1)")
        outcome = db.outside.submit(call, primary, *words.split(), *SMART)
        wait_for_shutdown(primary)
        db.outside.submit(client.execute, "COMMIT").result(PATIENCE_S)
    assert outcome.result().returncode == 0, outcome.result().stderr


@long
def test_a_commit_outlasts_a_standby_that_is_lost_during_a_smart_shutdown(db: Database) -> None:
    primary, standby = db.primary(), standby_of(db)
    with session(db) as client:
        client.execute("BEGIN; INSERT INTO numbers VALUES (1)")
        outcome = db.outside.submit(call, primary, "group", "offline", "db", *SMART)
        wait_for_shutdown(primary)
        standby.sh(f"kill -QUIT $(head -n 1 {DATA}/postmaster.pid)")
        db.outside.submit(client.execute, "COMMIT").result(PATIENCE_S)
    assert outcome.result().returncode == 0, outcome.result().stderr


@pytest.mark.parametrize("words", ["group move db",
                                   pytest.param("group offline servers", marks=long)])
def test_a_terminated_session_fails_the_call(db: Database, words: str) -> None:
    primary = db.primary()
    primary.holdfast("resource", "set", "server", "StopTimeout=500ms")
    with session(db):
        outcome = call(primary, *words.split(), *SMART)
    assert outcome.returncode != 0 and "remaining sessions were terminated" in outcome.stderr
    if "move" in words:
        primary.wait("group", "db", "Online")
        assert db.primary() is not primary


@long
def test_a_crash_during_a_smart_shutdown_fails_the_call(db: Database) -> None:
    primary = db.primary()
    with session(db) as client:
        outcome = db.outside.submit(call, primary, "group", "offline", "db", *SMART)
        wait_for_shutdown(primary)
        primary.sh(f"kill -KILL {client.connection.get_backend_pid()}")
        assert "the shutdown was interrupted" in outcome.result().stderr


# ---------------------------------------------------------------- pg_backup_start()

@pytest.mark.parametrize("role", ["primary", pytest.param("standby", marks=long)])
def test_a_backup_locks_its_copy_until_it_stops(db: Database, role: str) -> None:
    node = db.primary() if role == "primary" else standby_of(db)
    with session(db, node.address) as tool:
        tool.execute(START)
        wait_for_lock(node, True)
        tool.execute("SELECT 1")
        (driver,) = node.pids("drivers/postgresql serve")
        node.sh(f"kill -KILL {driver}")
        wait_for(lambda: node.pids("drivers/postgresql serve") not in ([], [driver]), "a new one")
        assert "a base backup is running" in call(node, "group", "offline", "servers").stderr
        tool.execute(STOP)
        wait_for_lock(node, False)


@long
def test_a_backup_whose_calls_were_never_shown_is_found_in_the_wal(db: Database) -> None:
    primary = db.primary()
    with session(db) as tool, session(db):
        tool.execute("SELECT pg_switch_wal(); INSERT INTO numbers VALUES (1)")
        tool.execute(UNSEEN_START)
        wait_for_lock(primary, True)
        tool.execute(UNSEEN_STOP)
        wait_for_lock(primary, False)
        tool.execute(UNSEEN_START)
        wait_for_lock(primary, True)
        tool.connection.close()
        wait_for_lock(primary, False)


@long
def test_a_failed_call_or_a_user_without_the_privilege_locks_nothing(db: Database) -> None:
    db.sql("CREATE ROLE app LOGIN")
    with session(db, user="app") as app, session(db) as tool:
        app.execute("SET application_name = 'pgBackRest [backup]'")
        for client, query in (app, START), (tool, "SELECT pg_backup_start(1 / 0)"):
            with pytest.raises(psycopg2.Error):
                client.execute(query)
        assert call(db.primary(), "group", "move", "db", "--queue").returncode == 0


@long
def test_a_switchover_finds_a_backup_that_has_left_no_trace(db: Database) -> None:
    """With large WAL buffers, the pages that a quiet server writes were prepared long before."""
    db.nodes[0].holdfast("resource", "set", "server", "Settings=wal_buffers=32MB")
    db.says(db.primary(), "a restart is needed")
    db.nodes[0].holdfast("resource", "restart", "server", "--rolling")
    primary = db.primary()
    with session(db) as tool:
        tool.execute("SELECT pg_switch_wal(); INSERT INTO numbers VALUES (1)")
        tool.execute(UNSEEN_START)
        assert "a base backup is running" in call(primary, "group", "move", "db").stderr
        assert is_locked(primary)
        tool.execute(STOP)
        wait_for_lock(primary, False)
        assert call(primary, "group", "move", "db").returncode == 0


def set_wal_buffers(db: Database, size: str) -> None:
    db.nodes[0].holdfast("resource", "set", "server", f"Settings=wal_buffers={size}")
    db.says(db.primary(), "a restart is needed")
    db.nodes[0].holdfast("resource", "restart", "server", "--rolling")


@long
def test_a_backup_with_large_wal_buffers_causes_no_useless_switches(db: Database) -> None:
    def wal_position() -> int:
        client.execute("SELECT pg_current_wal_lsn() - '0/0'")
        return int(client.fetchone()[0])

    set_wal_buffers(db, "128MB")
    with session(db) as tool, session(db) as client:
        tool.execute(START)
        wait_for_lock(db.primary(), True)
        before = wal_position()
        time.sleep(25)  # Two probes would be due.
        assert wal_position() - before < 32 << 20
        tool.execute(STOP)
    wait_for_lock(db.primary(), False)


@long
def test_the_lock_ends_although_prepared_pages_keep_the_mark(db: Database) -> None:
    set_wal_buffers(db, "16MB")
    with session(db) as tool, session(db) as client:
        tool.execute(START)
        wait_for_lock(db.primary(), True)
        time.sleep(12)  # The driver proves the backup meanwhile.
        client.execute("INSERT INTO numbers SELECT generate_series(1, 60000)")
        tool.execute(UNSEEN_STOP)
        wait_for(lambda: not is_locked(db.primary()), "the next probe ends the lock", 420)
