"""How a copy of the type `postgresql` gets back into its set, and how it keeps its commits."""
import time

import pytest
from hosts import wait_for
from replicated.database import (DATA, PATIENCE_S, PROGRAMS, as_postgres, database, offline, online,
                                 power_on, replaced, without_wal)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
LEASE_MS = 5000
SMALL_WAL = ["wal_keep_size=0", "max_wal_size=32MB", "min_wal_size=32MB"]
SAVEPOINTS = ("BEGIN; DO $$BEGIN FOR i IN 1..100 LOOP BEGIN INSERT INTO numbers VALUES (-i); "
              "EXCEPTION WHEN unique_violation THEN END; END LOOP; END$$; SELECT pg_sleep(600)")


def settings(items):
    return [f"Settings={one}" for one in items]


def write_wal(db, segments):
    for _ in range(segments):
        db.sql("SELECT pg_logical_emit_message(true, 'filler', ''), pg_switch_wal()")


def checkpoint_all(db, nodes):
    for node in nodes:
        db.local(node, "CHECKPOINT")


def wait_for_slots(db):
    for node in db.nodes:
        wait_for(lambda n=node: db.sql("SELECT 1 FROM pg_replication_slots", n.address),
                 "the server has its slot")


def test_the_wal_of_an_absent_standby_is_kept_also_by_the_next_primary():
    with database(3, *settings(SMALL_WAL)) as db:
        primary, away, successor = db.whole()
        wait_for_slots(db)
        offline(away)
        for _ in range(3):
            write_wal(db, 2)
            checkpoint_all(db, [primary, successor])
        wait_for(lambda: f"{away.name}:" in db.attributes("wal-needed").get(None, ""),
                 "the cluster knows what it needs", PATIENCE_S)
        db.switch_over(successor)
        checkpoint_all(db, [successor])
        online(away)
        db.whole()
        assert not replaced(away)
        write_wal(db, 1)
        wait_for(lambda: checkpoint_all(db, db.nodes) or not successor.succeeds(
            f"ls {DATA}/pg_wal/00000001????????????????"), "the old WAL goes", PATIENCE_S)


@long
def test_a_standby_that_has_missed_2_gb_catches_up_without_a_clone():
    with database(2) as db:
        primary, away = db.whole()
        wait_for_slots(db)
        offline(away)
        begin = db.sql("SELECT pg_current_wal_lsn()")[0]
        while db.sql(f"SELECT pg_current_wal_lsn() - '{begin}'")[0] < 2.1 * 2**30:
            db.sql("SELECT count(pg_logical_emit_message(true, 'filler', repeat('x', 1000000))) "
                   "FROM generate_series(1, 128)")
            db.local(primary, "CHECKPOINT")
        db.says(primary, f"of WAL is kept for {away.name}")
        online(away)
        db.whole()
        assert not replaced(away)


@long
def test_no_slot_fills_the_disk_and_a_clone_checks_its_space():
    with database(2, *settings(SMALL_WAL), started=False) as db:
        for node in db.nodes:
            node.sh("mount -t tmpfs -o size=400m,mode=755,uid=postgres tmpfs /var/lib/postgresql")
        db.start()
        primary, away = db.whole()
        db.sql("SELECT pg_create_physical_replication_slot('forgotten', true)")
        wait_for(lambda: db.sql("SHOW max_slot_wal_keep_size") != ["-1"], "slots are bounded")
        offline(away)
        for _ in range(16):
            write_wal(db, 2)
            db.local(primary, "CHECKPOINT")
        db.goes_on()
        db.says(primary, "the replication slots forgotten are invalid")
        away.sh("cd /var/lib/postgresql; "
                "fallocate -l $(($(df -k --output=avail . | tail -n 1) - 60000))K ballast")
        online(away)
        assert "MB free. Make room" in db.says(away, "the primary no longer has the WAL")
        assert not away.succeeds(f"test -e {DATA}.holdfast/new")
        assert "cloning this copy, because the primary" not in db.log(away)
        away.sh("rm /var/lib/postgresql/ballast")
        db.whole()


@long
def test_after_a_forced_recovery_the_promotion_needs_consent_and_keeps_later_commits():
    with database(3, lease_ms=LEASE_MS) as db:
        first, *rest = db.whole()
        first.machine.cut_power()
        db.whole(rest)
        db.sql("CREATE TABLE later AS SELECT 42 AS n")
        for node in rest:
            node.sh("systemctl disable holdfastd")
        for node in rest:
            node.machine.cut_power()
        power_on(first)
        wait_for(lambda: first.succeeds("holdfast cluster recover --yes"), "it recovers",
                 PATIENCE_S)
        advice = db.says(first, "the cluster was recovered by force")
        assert db.sql("SELECT 1") is None
        db.commits.clear()  # The operator goes on without them.
        first.sh(advice.split("`")[1])
        db.goes_on()
        for node in rest:
            token = wait_for(lambda n=node: first.ask("node", "invite", n.name), "it is invited")
            power_on(node)
            node.holdfast("node", "join", token["token"], "--replace", "--wait", "--address",
                          f"{node.address}:7400")
        db.whole()
        found = []
        for node in rest:
            kept, = replaced(node)
            as_postgres(node, f"rm -f {kept}/postmaster.pid {kept}/standby.signal; "
                              f"pg_ctl -D {kept} -l ~/log -o '-p 5499 -k /tmp -c ssl=off' start")
            found.append(as_postgres(node, "psql -h /tmp -p 5499 -XAtc 'TABLE later' || :"))
        assert "42" in found


@long
def test_the_first_promotion_waits_for_a_node_that_is_down():
    with database(3, lease_ms=LEASE_MS, started=False) as db:
        first, _, last = db.nodes
        as_postgres(last, f"initdb -k -A peer -D {DATA}; "
                          f"echo 'CREATE TABLE old AS SELECT 42' | postgres --single -D {DATA}")
        last.machine.cut_power()
        first.wait("node", last.name, "Down")
        for group in "servers", "db":
            first.machine.try_run("holdfast", "group", "online", group)
        db.says(first, f"the first promotion waits for the copies on {last.name}")
        power_on(last)
        wait_for(lambda: db.sql("TABLE old") == [42], "the existing database is served", PATIENCE_S)


@long
def test_a_standby_outside_the_set_never_counts():
    with database(3, "Access=host all all samenet trust",
                  "Access=host replication all samenet trust") as db:
        primary, second, third = db.whole()
        name = db.sql("SELECT application_name FROM pg_stat_replication WHERE client_addr = "
                      f"'{second.address}'")[0]
        for taken in second.name, name:
            as_postgres(third, f"mkdir ~/{taken}; setsid pg_receivewal --synchronous -D ~/{taken} "
                               f"-d 'host={primary.address} application_name={taken}' "
                               ">/dev/null 2>&1 &")
        db.says(primary, f"outside the set uses the name {name}")
        query = f"SELECT sync_state FROM pg_stat_replication WHERE application_name='{second.name}'"
        assert wait_for(lambda: db.sql(query), "it streams") == ["async"]


@long
@pytest.mark.parametrize("restarted", [1, 2])
def test_standbys_that_refuse_logins_do_not_block_a_failover(restarted):
    with database(3, lease_ms=LEASE_MS) as db:
        primary, *standbys = db.whole()
        db.outside.submit(db.sql, SAVEPOINTS)
        wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
                 "the transaction is open")
        db.local(primary, "CHECKPOINT")
        db.goes_on()
        for node in standbys[:restarted]:
            offline(node)
            online(node)
            wait_for(lambda n=node: db.sql("SELECT 1 FROM pg_stat_replication WHERE state = "
                                           f"'streaming' AND client_addr = '{n.address}'"),
                     "it streams", PATIENCE_S)
            assert db.sql("SELECT 1", node.address) is None
        awaited = {node.name for node in standbys[restarted:] or standbys}
        wait_for(lambda: set(db.record()["standbys"].split(",")) == awaited,
                 "commits wait for those that answer, if any does", PATIENCE_S)
        primary.machine.cut_power()
        db.whole(standbys)
        assert not any(map(replaced, standbys))


@long
@pytest.mark.parametrize("moment", ["standby.signal", "pg_wal/00000002.history"])
def test_another_copy_follows_a_target_that_is_lost_in_its_promotion(moment):
    with database(3, lease_ms=LEASE_MS) as db:
        primary, target, other = db.whole()
        # Without a standby the target cannot finish its handover.
        target.sh("nft 'table inet shut { chain in { type filter hook input priority 0; "
                  "iifname eth0 tcp dport 5432 drop; }; }'")
        before = target.path(f"{DATA}/{moment}").exists()
        primary.sh(f"systemd-run sh -c 'sleep 1; holdfast group move db --to {target.name}'")
        wait_for(lambda: any(time.sleep(0.002) or target.path(f"{DATA}/{moment}").exists() != before
                             for _ in range(500)), "the promotion begins")
        target.freeze()
        target.machine.cut_power()
        target.freeze(False)
        db.whole([primary, other])
        target.machine.site.run(f"ip netns exec {target.name} nft delete table inet shut")
        power_on(target)
        db.whole()
        assert not replaced(primary) and not replaced(other)


@long
def test_a_rewound_copy_whose_wal_is_gone_is_cloned():
    """Such a server refuses logins, so no query tells which WAL it lacks."""
    with database(3, lease_ms=LEASE_MS) as db:
        first, *rest = db.whole()
        with without_wal(*rest):
            db.local(first, "SET synchronous_commit = local; "
                            "CREATE TABLE ahead AS SELECT generate_series(1, 20000); "
                            "SELECT pg_switch_wal()")
            first.machine.cut_power()
        second = db.whole(rest)[0]
        db.set(*settings([*SMALL_WAL, "max_slot_wal_keep_size=0"]))

        def first_timeline_is_gone():
            write_wal(db, 1)
            checkpoint_all(db, rest)
            return not second.succeeds(f"ls {DATA}/pg_wal/00000001????????????????")
        wait_for(first_timeline_is_gone, "the old WAL goes", PATIENCE_S)
        write_wal(db, 2)
        checkpoint_all(db, rest)
        db.set("Settings=")
        power_on(first)
        db.whole()
        assert "the rewind has finished" in db.log(first) and replaced(first)


@long
def test_an_asynchronous_switchover_fails_rather_than_lose_commits():
    with database(3, "Replication=asynchronous") as db:
        primary, target, other = db.whole()
        with without_wal(target, other):
            db.goes_on()
            assert not primary.succeeds(f"holdfast group move db --to {target.name} --wait")
            db.goes_on()
            assert db.primary() is primary
        db.whole()
        db.switch_over(target)
        assert db.whole()[0] is target
