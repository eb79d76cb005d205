"""A start that fails undoes only those settings of the type `postgresql` that were not in force."""
import pytest
from hosts import wait_for
from replicated.database import DATA, PATIENCE_S, PROGRAMS, as_postgres, database, offline, online

pytestmark = [pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed"),
              pytest.mark.long]
KEY = f"{DATA}/server.key"


@pytest.fixture(scope="module")
def db():
    with database(3) as running:
        yield running


def reload_with(db, node, *settings):
    db.set(*(f"Settings={one}" for one in settings))
    name, value = settings[-1].split("=")
    wait_for(lambda: node.succeeds(f"grep -q '^{name} = .{value}. ' {DATA}.holdfast/started.conf"),
             "the driver has seen the settings work", 30)


def test_a_missing_library_does_not_undo_a_setting_that_was_reloaded(db):
    standby = db.whole()[1]
    reload_with(db, standby, "shared_preload_libraries=missing", "lock_timeout=77s")
    offline(standby)
    online(standby)
    db.says(standby, "did not start with the new settings")
    assert wait_for(lambda: db.sql("SHOW lock_timeout", standby.address), "it answers") == ["77s"]
    db.set("Settings=")
    db.stops_saying(standby, "last good")


def test_a_rolling_restart_ends_at_the_first_copy_that_falls_back(db):
    primary, *standbys = db.whole()
    db.set("Settings=shared_preload_libraries=absent")
    for node in db.nodes:
        db.says(node, "a restart is needed")
    done = primary.machine.try_run("holdfast", "resource", "restart", "server", "--rolling")
    # The standby exits either before or after it counts as online.
    assert "has failed after its restart" in done.stderr or "has exited" in done.stderr
    assert (done.stdout + done.stderr).count("restarting") == 1
    db.set("Settings=")
    for node in standbys:
        db.stops_saying(node, "last good")
    assert db.whole()[0] is primary


def test_a_setting_is_not_blamed_for_damaged_wal(db):
    standby = db.whole()[1]
    db.set("Settings=shared_preload_libraries=pg_stat_statements")
    db.says(standby, "a restart is needed")
    offline(standby)
    standby.sh(f"truncate -s 0 {DATA}/pg_wal/0*")
    online(standby)
    wait_for(lambda: "the clone has finished" in db.log(standby), "it is cloned", PATIENCE_S)
    db.whole()
    db.stops_saying(standby, "last good")
    db.set("Settings=")


def test_a_server_with_an_unusable_key_does_not_start_without_tls(db):
    standby = db.whole()[1]
    for node in db.nodes:
        as_postgres(node, "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
                          f"-subj /CN=db -keyout {KEY} -out {DATA}/server.crt")
    reload_with(db, standby, "ssl=off")
    reload_with(db, standby, "ssl=on")
    offline(standby)
    standby.sh(f"chmod 660 {KEY}")
    online(standby)
    wait_for(lambda: db.log(standby).count("has group or world access") > 1 or
             db.sql("SHOW ssl", standby.address), "it is started again", PATIENCE_S)
    assert db.sql("SHOW ssl", standby.address) is None
    standby.sh(f"chmod 600 {KEY}")
    db.whole()
    assert db.sql("SHOW ssl", standby.address) == ["on"]
