"""A lock on a catalog blocks logins, but gets no server of the type `postgresql` killed. The tests
leave their cluster whole for the next."""
import contextlib
import re
import time
from collections.abc import Iterator
from typing import Any

import psycopg2
import pytest
from hosts import Host, wait_for
from replicated.database import (ADDRESS, CLIENT, PATIENCE_S, PROGRAMS, Database, database, offline,
                                 online, postmaster, power_on)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
HANG_S = 8
LOCKED = "a system catalog is locked"


@pytest.fixture(scope="module")
def running() -> Iterator[Database]:
    with database(3, f"HangTimeout={HANG_S}s", "RestartThreshold=100", lease_ms=5000) as db:
        yield db


@pytest.fixture
def db(running: Database) -> Iterator[Database]:
    yield running
    running.whole()


@contextlib.contextmanager
def session(db: Database) -> Iterator[Any]:
    link = db.outside.submit(psycopg2.connect, f"host={ADDRESS} {CLIENT}").result(PATIENCE_S)
    link.autocommit = True
    with contextlib.closing(link):
        yield link


@contextlib.contextmanager
def locked(db: Database, catalog: str) -> Iterator[int]:
    """Gives the process that holds the lock. The standbys get the lock with the next commit."""
    with session(db) as link:
        link.cursor().execute(f"BEGIN; LOCK {catalog}")
        yield link.get_backend_pid()


def commits_go_on(db: Database) -> None:
    """The client's session is older than the lock."""
    count = len(db.commits)
    wait_for(lambda: len(db.commits) > count + 2, "commits go on", PATIENCE_S)


def servers_outlast_the_timeout(db: Database, nodes: list[Host]) -> None:
    """The driver tries a new login every five seconds."""
    before = [postmaster(node) for node in nodes]
    time.sleep(HANG_S + 7)
    assert [postmaster(node) for node in nodes] == before
    commits_go_on(db)


def replace_driver(node: Host) -> None:
    node.sh(f"kill -9 {min(map(int, node.pids('drivers/postgresql serve')))}")


def test_a_vacuum_that_waits_for_a_dump_is_named_and_lost_standbys_are_dropped(
        db: Database) -> None:
    primary, *standbys = db.whole()
    with session(db) as vacuum, session(db) as dump:
        dump.cursor().execute("BEGIN; SELECT FROM pg_roles")
        waiter, holder = vacuum.get_backend_pid(), dump.get_backend_pid()
        done = db.outside.submit(vacuum.cursor().execute, "VACUUM FULL pg_authid")
        db.says(primary, f"process {waiter} waits for that lock behind the process {holder}")
        servers_outlast_the_timeout(db, [primary])
        for node in standbys:
            offline(node)
        commits_go_on(db)
        dump.cursor().execute("COMMIT")
        done.result(PATIENCE_S)
    db.stops_saying(primary, LOCKED)
    for node in standbys:
        online(node)


@long
@pytest.mark.parametrize(("catalog", "titles"),
                         [("pg_database", "on"), ("pg_class", "on"), ("pg_authid", "off")])
def test_old_and_new_drivers_spare_all_servers(db: Database, catalog: str, titles: str) -> None:
    db.set(f"Settings=update_process_title={titles}")
    nodes = primary, old, new = db.whole()
    for node in nodes:
        wait_for(lambda: db.sql("SHOW update_process_title", node.address) == [titles], "a reload")
    with locked(db, catalog) as holder:
        db.says(primary, f"The process {holder} holds it")
        db.says(old, "A transaction of the primary holds it")
        for node in primary, new:
            replace_driver(node)
        notice = db.says(primary, "cannot see the standbys")
        assert str(holder) in notice or titles == "off"
        servers_outlast_the_timeout(db, nodes)
        status = old.machine.try_run("holdfast", "status").stdout
        assert re.search(rf"^server@{old.name} .* standby,", status, re.M)
    db.set("Settings=")


@long
def test_a_server_whose_lock_is_held_by_a_stuck_process_is_killed(db: Database) -> None:
    primary = db.whole()[0]
    with locked(db, "pg_authid") as holder:
        db.says(primary, LOCKED)
        primary.sh(f"kill -STOP {holder}")
        wait_for(lambda: not primary.succeeds(f"kill -0 {holder}"), "it is killed", PATIENCE_S)


@long
def test_a_standby_that_admits_nobody_takes_over(db: Database) -> None:
    """Only the promotion releases the lock of the lost primary."""
    primary, *standbys = db.whole()
    with locked(db, "pg_authid"):
        for node in standbys:
            db.says(node, LOCKED)
        replace_driver(standbys[0])
        primary.machine.cut_power()
        db.whole(standbys)
    power_on(primary)
