"""The driver of the type `postgresql` logs in to its server, wherever the user's sockets are and
whatever the superuser is called. The tests leave their cluster whole for the next."""
import shlex
from collections.abc import Iterator

import pytest
from hosts import Host, wait_for
from replicated.database import (DATA, PATIENCE_S, PROGRAMS, Database, as_postgres, database,
                                 offline, online)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
OWN = f"{DATA}.holdfast"
SETTING = "unix_socket_directories"


def as_admin(node: Host, query: str, host: str = OWN) -> str:
    return as_postgres(node, f"psql -h {host} -U admin -XAtqc {shlex.quote(query)} postgres")


def root_logs_in(node: Host, role: str) -> bool:
    return node.succeeds(f"{PROGRAMS}/psql -h {OWN} -U {role} -wXc '' postgres")


@pytest.fixture(scope="module")
def running() -> Iterator[Database]:
    """The superuser is `admin`. The client's role `postgres` is an ordinary one."""
    with database(3, "Superuser=admin", f"Settings={SETTING}=..", started=False) as db:
        first = db.nodes[0]
        first.holdfast("group", "online", "servers", "--wait")
        first.holdfast("group", "online", "db", "--wait", "--timeout", PATIENCE_S)
        as_admin(db.primary(), "CREATE ROLE postgres LOGIN; GRANT ALL ON SCHEMA public TO postgres")
        db.start()
        db.whole()
        yield db


@pytest.fixture
def db(running: Database) -> Iterator[Database]:
    yield running
    running.whole()


def restart(db: Database, node: Host) -> None:
    offline(node)
    assert online(node).returncode == 0
    db.whole()


def first_directory(node: Host) -> str:
    return node.sh(f"sed -n 5p {DATA}/postmaster.pid")


def test_a_relative_directory_and_a_superuser_that_only_the_database_names(db: Database) -> None:
    primary, standby, _ = db.whole()
    assert first_directory(primary) == ".."
    assert as_admin(primary, "SELECT 1", "/var/lib/postgresql") == "1"
    as_admin(primary, "VACUUM FULL pg_authid")
    db.set("Superuser=")
    db.whole()
    as_admin(standby, "CHECKPOINT")
    restart(db, standby)
    db.switch_over(standby)
    assert db.whole()[0] is standby
    assert db.notice(standby) == ""


@long
@pytest.mark.parametrize(("value", "first"), [
    ("", OWN),
    ("@abstract, /tmp", "@abstract"),
    ("/var/run/patroni/sockets", "/var/run/patroni/sockets"),
    ('"/tmp/a, b" , .', "/tmp/a, b"),
])
def test_the_users_directories_come_first(db: Database, value: str, first: str) -> None:
    standby = db.whole()[1]
    db.set(f"Settings={SETTING}={value}", "Settings=unix_socket_permissions=0070")
    db.says(standby, SETTING)
    restart(db, standby)
    assert first_directory(standby) == first
    db.stops_saying(standby, "restart")


@long
def test_alter_system_and_a_directory_that_cannot_be_made(db: Database) -> None:
    standby = db.whole()[1]
    db.set("Settings=")
    restart(db, standby)
    as_admin(standby, f"ALTER SYSTEM SET {SETTING} = '/run/other.d', '/tmp'")
    restart(db, standby)
    assert first_directory(standby) == "/tmp"
    assert "/run/other.d: No such file" in db.says(standby, "local clients lack a socket")
    assert not standby.succeeds("test -e /run/other.d")
    standby.sh("install -d -o postgres /run/other.d")
    db.says(standby, f"a restart is needed for {SETTING}")
    restart(db, standby)
    as_admin(standby, "SELECT pg_reload_conf()", "/run/other.d")
    wait_for(lambda: db.notice(standby) == "", "the copy has no notice", PATIENCE_S)


@long
def test_the_nodes_own_maps_and_rules_admit_a_backup_tool(db: Database) -> None:
    node = db.whole()[1]
    assert not root_logs_in(node, "admin")
    node.sh(f"printf 'tools root admin\\ntools root postgres\\n' >>{DATA}/pg_ident.conf")
    db.set("Access=host all all samenet trust", "Access=local all all peer map=tools")
    wait_for(lambda: root_logs_in(node, "admin") and root_logs_in(node, "postgres"),
             "the map applies", PATIENCE_S)
    # A server that starts with a wrong line has no map at all.
    node.sh(f"echo 'tools /( admin' >>{DATA}/pg_ident.conf")
    db.says(node, "a line of pg_ident.conf is wrong")
    restart(db, node)
    assert root_logs_in(node, "admin")
    node.sh(f"sed -i /^tools/d {DATA}/pg_ident.conf")
    wait_for(lambda: not root_logs_in(node, "admin"), "the map is gone", PATIENCE_S)
    db.set("Access=host all all samenet trust", "Access=local all all trust")
    wait_for(lambda: root_logs_in(node, "admin"), "everybody is trusted", PATIENCE_S)
    db.set("Access=host all all samenet trust")


@long
def test_a_data_directory_whose_path_fits_no_socket() -> None:
    data = f"/var/lib/postgresql/{'long' * 25}/a,b"
    with database(1, f"DataDirectory={data}", f"Settings={SETTING}=", started=False) as alone:
        alone.nodes[0].sh(f"install -d -o postgres $(dirname {data})")
        alone.start()
        alone.goes_on()
