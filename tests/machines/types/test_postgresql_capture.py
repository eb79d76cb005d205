"""Change data capture from the type `postgresql`, judged by a consumer outside. Failover slots need
PostgreSQL 17, so HOLDFAST_TEST_POSTGRESQL decides how much of this is shown."""
import contextlib
import itertools
import re
import select
import subprocess
import threading

import psycopg2
import psycopg2.extras
import pytest
from hosts import wait_for
from replicated.database import ADDRESS, CLIENT, DATA, PATIENCE_S, PROGRAMS, database, power_on

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long


def has_failover_slots():
    version = subprocess.run([f"{PROGRAMS}/postgres", "-V"], check=True, capture_output=True,
                             text=True).stdout
    return int(re.search(r"\) (\d+)", version)[1]) >= 17


class Consumer:
    """Resumes after the last change that it has stored, as Debezium does."""

    def __init__(self, db):
        self.db, self.numbers, self.position = db, set(), 0
        self.confirms = threading.Event()
        self.confirms.set()
        option = ", failover => true" if has_failover_slots() else ""
        assert db.sql(f"SELECT pg_create_logical_replication_slot('feed', 'test_decoding'{option})")
        self.first = db.sql("SELECT max(n) + 2 FROM numbers")[0]
        db.outside.submit(self.run)

    def run(self):
        while not self.db.closed.wait(0.1):
            with contextlib.suppress(psycopg2.Error), contextlib.closing(psycopg2.connect(
                    f"host={ADDRESS} {CLIENT} tcp_user_timeout=3000",
                    connection_factory=psycopg2.extras.LogicalReplicationConnection)) as link:
                self.read(link.cursor())

    def read(self, cursor):
        cursor.start_replication("feed", start_lsn=self.position, decode=True, status_interval=1)
        while not self.db.closed.is_set():
            message = cursor.read_message()
            if message is None:
                select.select([cursor], [], [], 0.2)
                continue
            self.numbers.update(map(int, re.findall(r"n\[integer\]:(\d+)", message.payload)))
            if message.payload.startswith("COMMIT") and self.confirms.is_set():
                self.position = message.data_start
                cursor.send_feedback(flush_lsn=self.position, force=True)

    def has_all(self):
        expected = {number for _, number in list(self.db.commits) if number >= self.first}
        wait_for(lambda: max(self.numbers, default=0) >= max(expected, default=0),
                 "the consumer catches up", PATIENCE_S)
        return not expected - self.numbers


def wait_until_slots_follow(db):
    """The scores alone would not do: they are unchanged until the primary has seen a new slot."""
    def are_equal():
        digests = [re.findall(r"failover_slots=(\d+)", text)
                   for text in db.attributes("copy").values()]
        return digests[0] and digests == [digests[0]] * len(db.nodes)
    wait_for(are_equal, "each copy has the failover slots", PATIENCE_S)
    return db.whole()


@long
def test_a_consumer_that_does_not_confirm_holds_up_no_switchover():
    with database(2, "Settings=wal_level=logical", "HangTimeout=10min") as db:
        primary, target = db.whole()
        consumer = Consumer(db)
        if has_failover_slots():
            wait_until_slots_follow(db)
        else:
            assert "need PostgreSQL 17" in db.says(primary, "slots feed do not follow a switchover")
        consumer.confirms.clear()
        db.goes_on()
        assert consumer.has_all()
        db.switch_over(target)
        db.goes_on()
        assert not has_failover_slots() or consumer.has_all()


@long
def test_a_consumer_misses_no_change_through_switchovers_and_power_cuts():
    if not has_failover_slots():
        pytest.skip("failover slots need PostgreSQL 17")
    with database(3, "Settings=wal_level=logical", "RestartThreshold=100", lease_ms=5000) as db:
        db.nodes[0].holdfast("group", "set", "db", "FailoverThreshold=100")
        db.whole()
        consumer = Consumer(db)
        for step in itertools.islice(itertools.cycle(["first", "second", "power cut"]), 15):
            primary, *standbys = wait_until_slots_follow(db)
            if step == "power cut":
                primary.machine.cut_power()
                db.whole(standbys)
                power_on(primary)
            else:
                db.switch_over(standbys[step == "second"])
            db.goes_on()
            assert consumer.has_all()


@long
def test_a_switchover_that_would_lose_a_failover_slot_is_refused():
    if not has_failover_slots():
        pytest.skip("failover slots need PostgreSQL 17")
    with database(2, "Settings=wal_level=logical", "Settings=sync_replication_slots=off") as db:
        primary, target = db.whole()
        consumer = Consumer(db)
        refused = primary.machine.try_run("holdfast", "group", "move", "db", "--to", target.name,
                                          "--wait")
        assert "has not synchronized all of the failover slots feed" in refused.stderr
        db.says(target, "do not turn hot_standby_feedback or sync_replication_slots off")
        assert db.primary() is primary
        db.set("Settings=wal_level=logical")
        wait_until_slots_follow(db)
        db.switch_over(target)
        db.goes_on()
        assert consumer.has_all()
        # A slot that is dropped does not come back with the next primary.
        wait_until_slots_follow(db)
        wait_for(lambda: db.sql("SELECT pg_terminate_backend(active_pid, 1000) FROM "
                                "pg_replication_slots WHERE failover; "
                                "SELECT pg_drop_replication_slot('feed')"), "it is dropped")
        db.switch_over(primary)
        db.goes_on()
        assert db.sql("SELECT slot_name FROM pg_replication_slots WHERE failover") == []


@long
def test_the_slot_of_a_standby_that_cannot_write_does_not_fill_the_primary():
    if not has_failover_slots():
        pytest.skip("failover slots need PostgreSQL 17")
    settings = ("wal_level=logical", "max_slot_wal_keep_size=-1", "wal_keep_size=0",
                "max_wal_size=32MB", "min_wal_size=32MB")
    with database(3, *(f"Settings={one}" for one in settings), started=False) as db:
        for node in db.nodes:
            node.sh("mount -t tmpfs -o size=400m,mode=755,uid=postgres tmpfs /var/lib/postgresql")
        db.start()
        primary, stuck, other = db.whole()
        stuck.sh(f"cd {DATA}/pg_wal; chmod 500 .; chmod 400 0*")
        held = ("SELECT coalesce(max(pg_current_wal_lsn() - restart_lsn), 0) FROM "
                "pg_replication_slots")
        for _ in range(30):
            db.sql("SELECT pg_logical_emit_message(true, 'filler', ''), pg_switch_wal()")
            for node in primary, other:
                db.local(node, "CHECKPOINT")
            wait_for(lambda: db.sql(held)[0] < 220 << 20, "no slot keeps too much", PATIENCE_S)
        assert db.whole([primary, other])[0] is primary
        assert "which would fill the disk" in db.log(primary)


@long
def test_a_slot_whose_creation_waits_for_a_transaction_holds_up_no_switchover():
    if not has_failover_slots():
        pytest.skip("failover slots need PostgreSQL 17")
    with database(2, "Settings=wal_level=logical") as db:
        db.whole()
        consumer = Consumer(db)
        target = wait_until_slots_follow(db)[1]
        db.outside.submit(db.sql, "INSERT INTO numbers VALUES (-1); SELECT pg_sleep(600)")
        wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"),
                 "the transaction is open")
        db.outside.submit(db.sql, "SELECT pg_create_logical_replication_slot('late', "
                                  "'test_decoding', failover => true)")
        wait_for(lambda: db.sql("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'late'"),
                 "the slot is being created")
        db.switch_over(target)
        db.goes_on()
        assert consumer.has_all()
