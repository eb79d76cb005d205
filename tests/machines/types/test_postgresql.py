"""The type `postgresql` with real servers, judged by a client outside that commits all the time.
The tests of one cluster leave it whole for the next."""
import re

import pytest
from faults.control import Control
from hosts import DATA as HOLDFAST_DATA
from hosts import wait_for
from paths import BIN
from replicated.database import (DATA, PATIENCE_S, PROGRAMS, as_postgres, database, offline, online,
                                 outdate, postmaster, power_on, replaced, without_wal)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
LEASE_MS = 5000
long = pytest.mark.long


@pytest.fixture(scope="module")
def running():
    with database(3, "RestartThreshold=100", lease_ms=LEASE_MS) as db:
        yield db


@pytest.fixture
def db(running):
    yield running
    running.whole()


def write_ahead(db, primary):
    """The primary writes WAL that no standby gets, and that nobody has acknowledged."""
    db.local(primary, "SET synchronous_commit = local; "
                      "INSERT INTO numbers SELECT -generate_series(1, 20000)")


def wait_until_noted(db, node):
    """Wait until `node` knows that the primary's WAL has reached its present end."""
    def noted():
        listed = node.sh("holdfast attribute list | grep wal-reached-server || :")
        return max(map(int, re.findall(r"position=(\d+)", listed)), default=0)

    flushed = int(db.sql("SELECT pg_current_wal_flush_lsn() - '0/0'")[0])
    wait_for(lambda: noted() >= flushed, "the cluster knows the position", PATIENCE_S)


def restart_with(db, *settings):
    db.whole()
    db.nodes[0].holdfast("resource", "set", "server", *(f"Settings={one}" for one in settings))
    for node in db.nodes:
        db.says(node, "a restart is needed")
    db.nodes[0].holdfast("resource", "restart", "server", "--rolling")
    return db.whole()


def test_a_switchover_goes_to_the_named_node_and_needs_no_rewind(db):
    primary, _, target = db.whole()
    primary.holdfast("group", "move", "db", "--to", target.name, "--wait")
    assert db.whole()[0] is target
    assert "rewinding" not in db.log(primary)
    assert db.sql("SHOW server_version")[0] in primary.sh(f"{PROGRAMS}/postgres -V")


def test_the_password_of_the_copies_is_shown_nowhere(db):
    primary, standby, _ = db.whole()
    password = standby.sh(f"cut -d: -f5 {DATA}.holdfast/pgpass")
    assert len(password) == 64
    for node in primary, standby:
        shown = node.sh("holdfast --json attribute list; holdfast export; journalctl -a; "
                        "cat /var/lib/holdfast/monitor.log") + db.log(node)
        assert password not in shown


def test_a_crashed_primary_recovers_in_place(db):
    primary = db.whole()[0]
    timeline = db.record()["timeline"]
    crashed = postmaster(primary)
    primary.sh(f"kill -9 {crashed}")
    wait_for(lambda: postmaster(primary) != crashed, "the server runs again", PATIENCE_S)
    assert db.whole()[0] is primary
    assert db.record()["timeline"] == timeline


def test_a_lost_primary_that_had_run_ahead_is_rewound(db):
    primary, *standbys = db.whole()
    # An interrupted promotion can leave a segment of the next timeline, which proves nothing.
    segment = db.sql("SELECT pg_walfile_name(pg_current_wal_lsn())")[0]
    primary.sh(f"cd {DATA}/pg_wal; cp -p {segment} {int(segment[:8], 16) + 1:08X}{segment[8:]}")
    primary.holdfast("resource", "set", "server", "Replication=strict")
    with without_wal(*standbys):
        write_ahead(db, primary)
        primary.machine.cut_power()
    assert db.whole(standbys)[0] is not primary
    power_on(primary)
    db.whole()
    primary.holdfast("resource", "set", "server", "Replication=synchronous")
    assert "the rewind has finished" in db.log(primary)
    assert db.sql("SELECT count(*) FROM numbers WHERE n < 0", primary.address) == [0]


@long
@pytest.mark.parametrize("restarts", [False, True])
def test_a_diverged_copy_that_has_fetched_the_new_history_is_repaired(restarts):
    """A paused standby fetches it unchecked, if its former primary has been promoted again."""
    with database(3, "Replication=strict", lease_ms=LEASE_MS) as db:
        ahead, *others = db.whole()
        extra_rows = "SELECT count(*) FROM numbers WHERE n < 0"
        with without_wal(ahead):
            with without_wal(*others):
                write_ahead(db, ahead)
                db.local(ahead, "CHECKPOINT")
                ahead.machine.cut_power()
            history = f"{DATA}/pg_wal/00000002.history"
            text = db.whole(others)[0].sh(f"cat {history}")
            power_on(ahead)
            wait_for(lambda: db.sql(extra_rows, ahead.address) == [20000], "it runs", PATIENCE_S)
            ahead.write(history, text + "\n")
            ahead.sh(f"chown postgres: {history}")
            if restarts:
                offline(ahead)
        online(ahead)
        db.whole()
        assert db.sql(extra_rows, ahead.address) == [0]
        assert restarts or "the rewind has finished" in db.log(ahead)


def test_a_short_loss_of_quorum_keeps_the_same_server(db):
    primary = db.whole()[0]
    before = postmaster(primary)
    with db.site.cut(1, [node.machine for node in db.nodes]):
        primary.wait_for_monitor_log(f"server@{primary.name}: suspended")
    assert db.whole()[0] is primary
    assert postmaster(primary) == before


def test_a_saved_typing_error_stops_neither_a_server_nor_a_switchover(db):
    primary, target, _ = db.whole()
    for node in db.nodes:
        node.sh(f"echo 'work_mem = 64 MB' >>{DATA}/postgresql.conf")
    assert "work_mem = 64 MB" in db.says(primary, "keeps its last good configuration")
    primary.holdfast("group", "move", "db", "--to", target.name, "--wait")
    assert db.whole()[0] is target
    for node in db.nodes:
        node.sh(f"sed -i '$d' {DATA}/postgresql.conf")


def test_settings_are_checked_and_reloaded(db):
    primary = db.whole()[0]
    refused = primary.machine.try_run("holdfast", "resource", "set", "server",
                                      "Settings=synchronous_standby_names=")
    assert "Holdfast manages that setting" in refused.stderr
    primary.holdfast("resource", "set", "server", "Settings=work_mem=plenty")
    db.says(primary, 'invalid value for parameter "work_mem"')
    primary.holdfast("resource", "set", "server", "Settings=work_mem=9MB")
    for node in db.nodes:
        wait_for(lambda: db.sql("SHOW work_mem", node.address) == ["9MB"], "it is reloaded")


@long
def test_a_wrong_access_rule_locks_nobody_out(db):
    primary = db.whole()[0]
    primary.holdfast("resource", "set", "server", "Access=host all all samenet trusty")
    db.says(primary, 'invalid authentication method "trusty"')
    primary.holdfast("resource", "restart", f"server@{primary.name}", "--wait")
    db.goes_on()
    primary.holdfast("resource", "set", "server", "Access=host all all samenet trust")


@long
def test_a_setting_that_prevents_the_start_is_given_up(db):
    primary = db.whole()[0]
    primary.holdfast("resource", "set", "server", "Settings=shared_preload_libraries=typo")
    for node in db.nodes:
        db.says(node, "a restart is needed")
    primary.holdfast("group", "offline", "servers", "--wait")
    primary.holdfast("group", "online", "servers")
    db.goes_on()
    db.says(db.primary(), "it did not start with the new settings")
    primary.holdfast("resource", "set", "server", "Settings=")


@long
def test_unsafe_commits_and_unused_slots_are_named(db):
    primary = db.whole()[0]
    db.sql("ALTER DATABASE template1 SET synchronous_commit = off")
    db.says(primary, "the database template1 has synchronous_commit=off")
    db.sql("ALTER DATABASE template1 RESET ALL")
    db.sql("SELECT pg_create_physical_replication_slot('patroni', true)")
    db.says(primary, "nobody uses the replication slots patroni")
    db.sql("SELECT pg_drop_replication_slot('patroni')")


@long
def test_a_standby_whose_replay_is_paused_holds_up_no_failover(db):
    primary, paused, other = db.whole()
    db.local(paused, "SELECT pg_wal_replay_pause()")
    db.goes_on()
    primary.machine.cut_power()
    db.goes_on()
    db.sql("SELECT pg_wal_replay_resume()", paused.address)
    db.whole([paused, other])
    power_on(primary)


@long
def test_alter_system_cannot_switch_the_standbys_off(db):
    primary = db.whole()[0]
    db.local(primary, "ALTER SYSTEM SET synchronous_standby_names = ''")
    db.local(primary, "SELECT pg_reload_conf()")
    wait_for(lambda: "removing synchronous_standby_names" in db.log(primary), "it is undone")
    wait_for(lambda: "ANY 1" in db.local(primary, "SHOW synchronous_standby_names"), "commits wait")


@long
def test_after_a_power_cut_of_all_nodes_no_commit_is_lost(db):
    primary, behind, _ = db.whole()
    with without_wal(behind):
        db.goes_on()
        for node in db.nodes:
            node.machine.cut_power()
        power_on(*db.nodes)
    db.goes_on()


@long
def test_a_standby_that_is_behind_fetches_the_rest_before_it_is_promoted(db):
    primary, behind, _ = db.whole()
    behind.sh(f"nft 'table inet slow {{ chain in {{ type filter hook input priority 0; "
              f"ip saddr {primary.address} tcp sport 5432 drop; }}; }}'")
    db.goes_on()
    primary.holdfast("group", "move", "db", "--to", behind.name, "--wait",
                     "--set", "postgresql=immediate")
    behind.sh("nft delete table inet slow")
    assert db.whole()[0] is behind
    assert "received immediate shutdown request" in db.log(primary)


@long
def test_a_fenced_standby_whose_driver_is_replaced_still_counts_with_its_position(db):
    primary, behind, ahead = db.whole()
    primary.holdfast("resource", "set", "server", "Replication=strict")
    ahead.sh("setsid sh -c 'until holdfast attribute list | grep -q \"^$(uname -n) .*fenced\"; "
             "do :; done; pkill -9 -f drivers/postgresq[l]' >/dev/null 2>&1 &")
    with without_wal(behind):
        db.goes_on()
        primary.machine.try_run("holdfast", "group", "move", "db", "--to", behind.name, "--wait",
                                "--set", "postgresql=immediate")
        db.goes_on()
        assert db.primary() is not behind
    primary.holdfast("resource", "set", "server", "Replication=synchronous")


@long
def test_a_reader_on_the_target_does_not_hold_up_a_switchover(db):
    primary, target, _ = db.whole()
    db.sql("CREATE TABLE report (n int)")
    wait_for(lambda: db.sql("TABLE report", target.address) == [], "the table has arrived")
    reader = db.outside.submit(db.sql, "SELECT pg_sleep(600), count(*) FROM report", target.address)
    wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
                            target.address), "the query runs")
    before = postmaster(target)
    db.sql("DROP TABLE report")
    primary.holdfast("group", "move", "db", "--to", target.name, "--wait")
    assert reader.result() is None and postmaster(target) == before
    assert "conflict with recovery" not in db.log(target)


@long
def test_a_damaged_record_is_named_and_stops_no_primary(db):
    primary = db.whole()[0]
    before = postmaster(primary)
    primary.holdfast("attribute", "set", "postgresql-server=junk")
    db.says(primary, "cannot be read")
    db.goes_on()
    primary.holdfast("attribute", "delete", "postgresql-server")
    assert db.whole()[0] is primary and postmaster(primary) == before


def test_spares_are_refused(db):
    run = db.nodes[0].machine.try_run
    assert "needs Copies=all" in run("holdfast", "group", "set", "servers", "Copies=2").stderr


@long
def test_a_standby_that_was_away_is_promoted_only_by_force(db):
    primary, away, other = db.whole()
    offline(away)
    db.whole([primary, other])
    primary.holdfast("group", "offline", "db", "--wait")
    offline(primary)
    offline(other)
    online(away)
    away.holdfast("group", "online", "db")
    advice = db.says(away, "no running copy is known to have every acknowledged commit")
    assert primary.name in advice and db.sql("SELECT 1") is None
    acknowledged = len(db.commits)
    db.commits.clear()  # The operator accepts their loss.
    away.sh(re.search("`(holdfast attribute set [^`]*)`", advice)[1])
    wait_for(lambda: db.primary() is away, "the copy is promoted", PATIENCE_S)
    db.goes_on()
    kept = replaced(primary)
    away.holdfast("group", "online", "servers", "--wait")
    db.whole()
    assert acknowledged and len(replaced(primary)) == len(kept) + 1
    db.says(primary, "a replaced data directory is kept")


@long
def test_a_last_primary_whose_disk_was_restored_does_not_recover_in_place(db):
    primary = db.whole()[0]
    primary.holdfast("group", "offline", "db", "--wait")
    primary.sh(f"cp -a {DATA} {DATA}.snapshot")
    primary.holdfast("group", "online", "db", "--wait")
    assert db.whole()[0] is primary
    primary.holdfast("group", "offline", "db", "--wait")
    offline(primary)
    primary.sh(f"rm -r {DATA}; mv {DATA}.snapshot {DATA}")
    online(primary)
    primary.holdfast("group", "online", "db")
    wait_for(lambda: db.primary() is not primary, "a standby takes over", PATIENCE_S)


@long
def test_a_restored_last_primary_is_refused_while_no_standby_runs(db):
    primary, *standbys = db.whole()
    primary.holdfast("group", "offline", "db", "--wait")
    primary.sh(f"cp -a {DATA} {DATA}.snapshot")
    primary.holdfast("group", "online", "db", "--wait")
    assert db.whole()[0] is primary
    wait_until_noted(db, primary)
    primary.holdfast("group", "offline", "db", "--wait")
    for node in *standbys, primary:
        offline(node)
    primary.sh(f"rm -r {DATA}; mv {DATA}.snapshot {DATA}")
    online(primary)
    primary.holdfast("group", "online", "db")
    db.says(primary, "this is not the data that it left")
    for node in standbys:
        online(node)
    assert db.whole()[0] is not primary


@long
def test_a_changed_password_is_named_and_fixed(db):
    primary, standby, _ = db.whole()
    db.local(primary, "ALTER ROLE holdfast_replication PASSWORD 'other'")
    standby.holdfast("resource", "restart", f"server@{standby.name}", "--wait")
    db.whole()
    assert "password authentication failed" in db.log(primary)


@long
def test_a_foreign_or_half_made_directory_is_refused_and_kept(db):
    standby = db.whole()[1]
    offline(standby)
    standby.sh(f"cd /; mv {DATA} {DATA}.own; runuser -u postgres -- {PROGRAMS}/initdb -N {DATA}")
    assert "holds another database (system identifier" in online(standby).stderr
    offline(standby)
    standby.sh(f"echo 39 >{DATA}/PG_VERSION")
    assert "the database needs 39" in (said := online(standby).stderr) or "PostgreSQL 39" in said
    offline(standby)
    standby.sh(f"cp {DATA}.own/PG_VERSION {DATA}; rm {DATA}/global/pg_control")
    assert "is incomplete" in online(standby).stderr
    offline(standby)
    standby.sh(f"mv {DATA} {DATA}.holdfast/new; rm -r {DATA}.own")
    online(standby)
    db.whole()
    assert "an earlier clone has not finished" in db.log(standby)


@long
def test_a_standby_whose_wal_is_gone_is_cloned(db):
    primary, away, _ = db.whole()
    kept = replaced(away)
    outdate(db, primary, away)
    online(away)
    db.whole()
    assert len(replaced(away)) == len(kept) + 1


def test_checks_spare_a_copy_that_waits_for_its_data(db):
    primary, away, _ = db.whole()
    offline(away)
    away.sh(f"rm -r {DATA}")
    primary.holdfast("resource", "set", "server", "ReadyCommand=false", "CheckTcp=5432",
                     "CheckFailures=1", "IsAlivePollInterval=50")
    assert online(away).returncode == 0
    db.whole()
    shown = wait_for(lambda: (r := away.ask("resource", "show", f"server@{away.name}"))
                     and not r["awaits_check"] and r, "its check has passed")
    assert (shown["state"], shown["restarts"]) == ("Online", 0)
    primary.holdfast("resource", "set", "server", "ReadyCommand=", "CheckTcp=",
                     "IsAlivePollInterval=type")


@long
def test_a_rewind_and_a_clone_leave_a_node_its_certificate(db):
    primary, *standbys = db.whole()
    for node in db.nodes:
        as_postgres(node, f"cd {DATA}; openssl req -x509 -newkey rsa:2048 -nodes "
                          f"-subj /CN={node.name} -keyout server.key -out server.crt")
    own = primary.sh(f"cat {DATA}/server.*")
    rewinds = db.log(primary).count("the rewind has finished")
    primary.holdfast("resource", "set", "server", "Replication=strict")
    with without_wal(*standbys):
        write_ahead(db, primary)
        primary.machine.cut_power()
    db.whole(standbys)
    power_on(primary)
    successor = db.whole()[0]
    primary.holdfast("resource", "set", "server", "Replication=synchronous")
    assert db.log(primary).count("the rewind has finished") > rewinds
    assert primary.sh(f"cat {DATA}/server.*") == own
    outdate(db, successor, primary)
    online(primary)
    db.whole()
    assert primary.sh(f"cat {DATA}/server.*") == own


@long
def test_a_removed_data_directory_moves_the_role(db):
    primary = db.whole()[0]
    primary.sh(f"mv {DATA} {DATA}.gone; rm -rf {DATA}.gone")
    primary.wait_for_monitor_log("was removed or unmounted")
    wait_for(lambda: db.primary() is not primary, "a standby takes over", PATIENCE_S)


@long
def test_a_standby_that_is_promoted_by_hand_in_maintenance_loses_its_score(db):
    primary, standby, _ = db.whole()
    primary.holdfast("cluster", "maintenance", "on")
    db.goes_on()
    db.local(standby, "SELECT pg_promote()")
    wait_for(lambda: standby.name not in db.attributes("master"), "it has no score", PATIENCE_S)
    primary.holdfast("cluster", "maintenance", "off", "--wait")
    assert db.whole()[0] is primary


@long
def test_a_delayed_replay_is_named(db):
    standby = db.whole()[1]
    db.local(standby, "ALTER SYSTEM SET recovery_min_apply_delay = '8h'")
    db.local(standby, "SELECT pg_reload_conf()")
    db.says(standby, "run a delayed standby outside the set")
    db.local(standby, "ALTER SYSTEM RESET recovery_min_apply_delay")
    db.local(standby, "SELECT pg_reload_conf()")


@long
@pytest.mark.parametrize("connections", [80, 120])
def test_a_limit_changes_by_a_rolling_restart(db, connections):
    primary = db.whole()[0]
    primary.holdfast("resource", "set", "server", f"Settings=max_connections={connections}")
    for node in db.nodes:
        db.says(node, "a restart is needed for max_connections")
    primary.holdfast("resource", "restart", "server", "--rolling")
    assert db.whole()[0] is primary
    for node in db.nodes:
        assert db.sql("SHOW max_connections", node.address) == [str(connections)]


@long
def test_a_base_backup_locks_its_copy(db):
    primary = db.whole()[0]
    primary.sh(f"cd /; setsid runuser -u postgres -- {PROGRAMS}/pg_basebackup -c fast -r 32k "
               f"-h $(sed -n 5p {DATA}/postmaster.pid) -D /tmp/backup >/dev/null 2>&1 &")
    wait_for(lambda: primary.ask("resource", "show", f"server@{primary.name}")["locked"], "locked")
    refused = primary.machine.try_run("holdfast", "group", "offline", "servers", "--wait")
    assert "a base backup is running" in refused.stderr
    primary.sh("pkill pg_basebackup")
    wait_for(lambda: not primary.ask("resource", "show", f"server@{primary.name}")["locked"],
             "it is unlocked")


@long
def test_a_hung_primary_is_named_and_then_replaced(db):
    primary = db.whole()[0]
    primary.holdfast("resource", "set", "server", "HangTimeout=8s")
    hung = postmaster(primary)
    primary.sh(f"kill -STOP {hung}")
    db.says(primary, "does not answer")
    wait_for(lambda: not primary.succeeds(f"kill -0 {hung}"), "it is killed", PATIENCE_S)
    primary.holdfast("resource", "set", "server", "HangTimeout=20s")


@long
def test_a_full_disk_moves_the_role():
    with database(3, "WalDirectory=/mnt/wal", started=False) as db:
        for node in db.nodes:
            node.sh("mount --mkdir -t tmpfs -o size=200m,uid=postgres tmpfs /mnt/wal")
        db.start()
        primary = db.whole()[0]
        primary.sh("cat /dev/zero >/mnt/wal/ballast || :")
        wait_for(lambda: db.primary() is not primary, "the role moves", PATIENCE_S)
        db.goes_on()
        db.says(primary, "is full: free some space")
        primary.sh("rm /mnt/wal/ballast")
        db.whole()


@long
def test_a_clone_keeps_tablespaces_and_wal_on_their_disks():
    with database(3) as db:
        primary, away, _ = db.whole()
        for node in db.nodes:
            node.sh("install -d -o postgres /srv/space /srv/wal")
        db.local(primary, "CREATE TABLESPACE space LOCATION '/srv/space'")
        db.local(primary, "CREATE TABLE far TABLESPACE space AS SELECT generate_series(1, 50000)")
        wait_for(lambda: db.sql("SELECT count(*) FROM far", away.address), "the table has arrived")
        outdate(db, primary, away)
        away.sh(f"mv {DATA}/pg_wal /srv/wal; ln -s /srv/wal/pg_wal {DATA}/pg_wal")
        primary.sh("tc qdisc add dev eth0 root tbf rate 4mbit burst 16k latency 50ms")
        online(away)
        part = wait_for(lambda: away.sh("ls -d /srv/space/server-*/PG_* || :"), "the clone begins",
                        PATIENCE_S)
        away.sh(f"kill -9 {away.pid('bin/pg_basebackup')}")
        primary.sh("tc qdisc del dev eth0 root")
        db.whole()
        assert not away.succeeds(f"test -e {part}")
        assert away.sh(f"realpath {DATA}/pg_wal").startswith("/srv/wal/server-")
        assert away.succeeds(f"ls {DATA}.replaced-*/pg_tblspc/*/PG_*/*/*")
        primary.holdfast("group", "move", "db", "--to", away.name, "--wait")
        db.whole()
        outdate(db, away, primary)
        online(primary)
        db.whole()
        assert re.fullmatch(r"/srv/space/server-\w+", primary.sh(f"realpath {DATA}/pg_tblspc/*"))
        for node in db.nodes:
            assert db.sql("SELECT count(*) FROM far", node.address) == [50000]


@long
def test_a_hanging_archive_and_logical_slots_are_named_and_hold_up_no_switchover():
    with database(3, "HangTimeout=10min") as db:
        primary, target, _ = restart_with(db, "wal_level=logical", "archive_mode=on",
                                          "archive_command=sleep 3600")
        db.local(primary, "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')")
        db.says(primary, "slots feed do not follow a switchover")
        db.local(primary, "SELECT pg_switch_wal()")
        primary.pid("^sleep 3600")
        primary.sh(f"touch -d '2 min ago' {DATA}/pg_wal/archive_status/*.ready")
        db.says(primary, "WAL has waited for archive_command")
        primary.holdfast("group", "move", "db", "--to", target.name, "--wait",
                         "--timeout", PATIENCE_S)
        assert db.whole()[0] is target
        assert "archive_command hangs" in db.log(primary)
        # From version 16 on, the replay may invalidate the slot before it is named as unused.
        db.says(primary, "pg_drop_replication_slot('feed')")


@long
@pytest.mark.skipif(not PROGRAMS.startswith("/usr/lib/postgresql/"),
                    reason="the chosen PostgreSQL is not Debian's")
def test_debians_database_is_taken_over_with_its_configuration():
    main = f"/var/lib/postgresql/{PROGRAMS.split('/')[-2]}/main"
    with database(3, f"DataDirectory={main}", started=False) as db:
        first, *others = db.nodes
        first.sh(f"test -e {main}/PG_VERSION || pg_createcluster {PROGRAMS.split('/')[-2]} main; "
                 "echo 'work_mem = 7MB' >$(echo /etc/postgresql/*/main/conf.d)/own.conf; "
                 "systemctl start postgresql")
        wait_for(lambda: first.succeeds("pg_isready"), "Debian's server runs")
        db.local(first, "CREATE TABLE old AS SELECT 42 AS n")
        assert "that Holdfast has not started" in online(first).stderr
        assert "outside the cluster's control" in first.machine.try_run(
            "holdfast", "group", "offline", "servers").stderr
        first.sh("systemctl stop postgresql 'postgresql@*'")
        offline(first)
        for node in others:
            node.sh(f"rm -rf {main}")
        db.start()
        assert db.whole()[0] is first
        assert db.sql("SHOW work_mem") == ["7MB"]
        assert db.sql("SELECT n FROM old", others[0].address) == [42]


@long
def test_five_nodes_lose_two_at_once():
    with database(5, lease_ms=LEASE_MS) as db:
        primary, current, *rest = db.whole()
        assert db.record()["quorum"] == "2"
        with without_wal(*rest[1:]):
            db.goes_on()
            primary.machine.cut_power()
            current.machine.cut_power()
        db.whole(rest)
        power_on(primary, current)
        db.whole()


@long
def test_a_primary_is_still_looked_after_while_the_log_of_its_node_hangs():
    with database(3, lease_ms=LEASE_MS) as db:
        primary, standby, _ = db.whole()
        disk = Control(primary.path("/etc/faults"))
        disk.create()
        primary.path("/usr/lib/faults.so").write_bytes((BIN / "tests/faults-shim.so").read_bytes())
        primary.write("/etc/systemd/system/holdfastd.service.d/faults.conf", f"""[Service]
            Environment=LD_PRELOAD=/usr/lib/faults.so FAULTS_CONTROL=/etc/faults
            Environment=FAULTS_DATA={HOLDFAST_DATA} ASAN_OPTIONS=verify_asan_link_order=0\n""")
        primary.sh("systemctl daemon-reload; systemctl restart holdfastd")
        db.whole()
        standby.holdfast("group", "move", "db", "--to", primary.name, "--wait")
        assert db.whole()[0] is primary
        wait_until_noted(db, standby)
        disk.disk("hang")
        try:
            wait_until_noted(db, standby)
            primary.sh(f"echo 'work_mem = 7MB' >>{DATA}/postgresql.conf")
            wait_for(lambda: db.sql("SHOW work_mem") == ["7MB"], "it is reloaded", PATIENCE_S)
        finally:
            disk.disk("ok")
