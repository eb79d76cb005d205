"""A primary of the type `postgresql` that cannot commit is deposed, and one that is busy is not.
The tests of one cluster leave it whole for the next."""
import contextlib
import os
import subprocess
import threading
import time
from collections.abc import Iterator

import psycopg2
import pytest
from disks import shared_disk, why_no_disks
from harness import bound
from hosts import Host, wait_for
from replicated.database import (ADDRESS, CLIENT, PATIENCE_S, PROGRAMS, Database, as_postgres,
                                 database, postmaster, without_wal)
from safety import assert_safe

pytestmark = [pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed"),
              pytest.mark.safety]
long = pytest.mark.long
HANG_S = 8
HOME, STATE = "/var/lib/postgresql", "/var/lib/holdfast"
BUSY_S = int(os.environ.get("HOLDFAST_TEST_BUSY_SECONDS", "60"))


@contextlib.contextmanager
def database_on_a_disk(count: int, *properties: str) -> Iterator[Database]:
    """The first node has its data on a file system that can be frozen."""
    if why_no_disks():
        pytest.skip(why_no_disks())
    with (database(count, f"HangTimeout={HANG_S}s", "RestartThreshold=100", *properties,
                   started=False) as db,
          shared_disk([db.nodes[0].machine], megabytes=1000) as disk):
        db.nodes[0].sh(f"mount {disk.path} {HOME}; chown postgres: {HOME}")
        for node in db.nodes:
            node.sh("install -d -o postgres /srv/wal")
        db.start()
        yield db


@pytest.fixture(scope="module")
def running() -> Iterator[Database]:
    with database_on_a_disk(3) as db:
        yield db


@pytest.fixture
def db(running: Database) -> Iterator[Database]:
    yield running
    running.set("Replication=synchronous", f"HangTimeout={HANG_S}s", "RestartThreshold=100")
    running.whole()


def promote_first_node(db: Database) -> list[Host]:
    if db.whole()[0] is not db.nodes[0]:
        db.switch_over(db.nodes[0])
    return db.whole()


@contextlib.contextmanager
def frozen(node: Host, path: str = HOME) -> Iterator[None]:
    node.sh(f"fsfreeze --freeze {path}")
    try:
        yield
    finally:
        node.sh(f"fsfreeze --unfreeze {path}")


@contextlib.contextmanager
def frozen_with_driver(db: Database, node: Host) -> Iterator[None]:
    driver = min(map(int, node.pids("drivers/postgresql serve")))

    def stops_between_rounds() -> bool:
        """Only then does the driver poll two descriptors: the monitor's, and the server's."""
        node.sh(f"kill -CONT {driver}; sleep 0.05; kill -STOP {driver}; sleep 0.05")
        return node.sh(f"cat /proc/{driver}/syscall").split()[2:3] == ["0x2"]

    wait_for(stops_between_rounds, "the driver is stopped")
    db.set(f"Settings=work_mem={int(time.monotonic()) % 4096 + 4096}kB")
    time.sleep(2)  # The driver's next round is due to write that setting.
    with frozen(node):
        node.sh(f"kill -CONT {driver}")
        yield


@contextlib.contextmanager
def filtered(node: Host, incoming: str, outgoing: str) -> Iterator[None]:
    node.sh(f"""nft 'table inet bad {{
        chain in {{ type filter hook input priority 0; iifname eth0 {incoming} drop; }}
        chain out {{ type filter hook output priority 0; oifname eth0 {outgoing} drop; }}
    }}'""")
    try:
        yield
    finally:
        node.sh("nft delete table inet bad")


def wait_for_successor(db: Database, former: Host) -> None:
    wait_for(lambda: db.primary() is not former, "a standby takes over", PATIENCE_S)
    db.goes_on()


def has_address(node: Host) -> bool:
    return f" {ADDRESS}/" in node.sh("ip -o address")


def state_of_group(node: Host) -> str:
    shown = node.machine.try_run("holdfast", "status").stdout
    return next(line.split()[1] for line in shown.split("\n") if line.startswith("db "))


# ---------------------------------------------------------------- a disk that hangs

@pytest.mark.quiet
def test_a_primary_whose_disk_hangs_is_replaced_and_follows_after_the_thaw(db: Database) -> None:
    primary, standby, _ = promote_first_node(db)
    begin = time.monotonic()
    with frozen(primary):
        wait_for(lambda: state_of_group(standby) != "Online", "the status knows", PATIENCE_S)
        wait_for_successor(db, primary)
        assert not has_address(primary) and primary.name not in db.attributes("master")
        assert primary.ask("resource", "show", f"server@{primary.name}")["obstacle"]
        assert db.longest_gap(begin) < bound(HANG_S + 10)
    assert db.whole()[0] is not primary


@long
@pytest.mark.quiet
def test_a_primary_is_replaced_although_its_driver_hangs_on_the_same_disk(db: Database) -> None:
    primary = promote_first_node(db)[0]
    begin = time.monotonic()
    with frozen_with_driver(db, primary):
        wait_for_successor(db, primary)
        print(f"commits have paused for {db.longest_gap(begin):.1f} s")
        assert "driver hangs in the kernel" in primary.ask(
            "resource", "show", f"server@{primary.name}")["obstacle"]
        assert db.longest_gap(begin) < bound(HANG_S + 10)


@long
def test_a_driver_that_is_only_late_does_not_fail_its_primary(db: Database) -> None:
    primary = promote_first_node(db)[0]
    db.set("HangTimeout=3s")
    time.sleep(3)  # The monitor learns the new limit.
    server, driver = postmaster(primary), min(map(int, primary.pids("drivers/postgresql serve")))
    primary.sh(f"kill -STOP {driver}; sleep 7; kill -CONT {driver}")
    assert db.whole()[0] is primary and postmaster(primary) == server


@long
@pytest.mark.quiet
@pytest.mark.parametrize("wal", ["/srv/wal", ""], ids=["tables", "tables_and_wal"])
def test_a_primary_is_replaced_although_the_state_of_its_node_hangs_too(wal: str) -> None:
    """The node is not the Raft leader, so it keeps its lease, and its driver loses the state."""
    if why_no_disks():
        pytest.skip(why_no_disks())
    with database(3, f"HangTimeout={HANG_S}s", f"WalDirectory={wal}", lease_ms=2000,
                  started=False) as db:
        listed = db.nodes[0].holdfast("node", "list").split("\n")
        leader = next(line.split()[0] for line in listed if "leader" in line)
        db.nodes.sort(key=lambda node: node.name != leader)  # The first node answers questions.
        primary = db.nodes[-1]
        with (shared_disk([primary.machine], megabytes=500) as data,
              shared_disk([primary.machine], name="sdy", megabytes=300) as state):
            primary.sh(f"""mount {data.path} {HOME}; chown postgres: {HOME}
                systemctl stop holdfastd; cp -a {STATE} /tmp/state; mount {state.path} {STATE}
                cp -a /tmp/state/. {STATE}; systemctl start holdfastd""")
            db.nodes[0].wait("node", primary.name, "Up")
            for node in db.nodes:
                node.sh("install -d -o postgres /srv/wal")
            db.start()
            if db.whole()[0] is not primary:
                db.switch_over(primary)
            db.whole()
            begin = time.monotonic()
            with frozen(primary), frozen(primary, STATE):
                wait_for_successor(db, primary)
            print(f"commits have paused for {db.longest_gap(begin):.1f} s")
            assert db.longest_gap(begin) < bound(HANG_S + 10)
            assert db.whole()[0] is not primary


@long
def test_a_move_does_not_wait_for_a_disk_that_hangs(db: Database) -> None:
    primary, _, target = promote_first_node(db)
    with frozen(primary):
        moved = target.machine.try_run("holdfast", "group", "move", "db", "--to", target.name,
                                       "--wait", "--timeout", str(PATIENCE_S))
        assert "had to be killed" in moved.stderr
        wait_for_successor(db, primary)
        assert db.primary() is target


@long
def test_a_hanging_primary_is_awaited_if_it_has_committed_alone(db: Database) -> None:
    primary, *standbys = promote_first_node(db)
    with without_wal(*standbys):
        wait_for(lambda: not db.record()["standbys"], "the primary goes on alone", PATIENCE_S)
        db.goes_on()
        with frozen(primary):
            wait_for(lambda: state_of_group(standbys[0]) == "Stalled", "it is shown", PATIENCE_S)
            wait_for(lambda: not has_address(primary), "the floating IP leaves", PATIENCE_S)
            db.says(standbys[0], "no running copy is known to have every acknowledged commit")
            assert_safe(db.primary() is primary, "a copy that lacks commits was promoted")
            assert state_of_group(standbys[0]) != "Online"
        db.goes_on()
    assert db.whole()[0] is primary


def make_asynchronous_without_restarts(db: Database) -> list[Host]:
    promote_first_node(db)
    db.set("Replication=asynchronous", "RestartThreshold=0")
    wait_for(lambda: db.record().get("asynchronous"), "commits do not wait", PATIENCE_S)
    return db.whole()


@long
def test_an_asynchronous_primary_that_waits_for_its_disk_is_not_killed(db: Database) -> None:
    primary, standby, _ = make_asynchronous_without_restarts(db)
    server = postmaster(primary)
    with frozen(primary):
        db.says(primary, "the server waits for its disk")
        assert state_of_group(standby) == "Stalled" and has_address(primary)
    assert db.whole()[0] is primary and postmaster(primary) == server


@long
def test_a_failing_health_check_does_not_kill_such_a_primary_either(db: Database) -> None:
    primary, _, _ = make_asynchronous_without_restarts(db)
    server = postmaster(primary)
    db.set("CheckCommand=test ! -e /run/ill", "IsAlivePollInterval=1s")
    try:
        with frozen(primary):
            primary.sh("touch /run/ill")
            db.says(primary, "the server waits for its disk")
            primary.sh("rm /run/ill")
    finally:
        db.set("CheckCommand=", "IsAlivePollInterval=60s")
    assert_safe(db.whole()[0] is primary and postmaster(primary) == server,
                "an asynchronous primary that only hung was killed")


@long
@pytest.mark.parametrize("cause", ["driver", "move", "stopped_server"])
def test_an_asynchronous_primary_that_is_killed_for_a_hang_stays_primary(db: Database,
                                                                         cause: str) -> None:
    """The hang ends as soon as the group leaves, when a standby may be trying its promotion."""
    primary, standby, _ = make_asynchronous_without_restarts(db)
    timeline = db.record()["timeline"]
    with contextlib.ExitStack() as hang:
        if cause == "driver":
            hang.enter_context(frozen_with_driver(db, primary))
        elif cause == "move":
            hang.enter_context(frozen(primary))
            standby.holdfast("group", "move", "db", "--to", standby.name)
        else:
            primary.sh(f"kill -STOP {postmaster(primary)}")
        wait_for(lambda: not has_address(primary), "the floating IP leaves", PATIENCE_S)
    db.goes_on()
    assert_safe(db.whole()[0] is primary and db.record()["timeline"] == timeline,
                "an asynchronous standby has replaced a primary that only hung")


@long
@pytest.mark.parametrize("aborts", [False, True])
def test_in_a_pair_a_hanging_disk_of_tables_is_found_although_the_wal_flows(aborts: bool) -> None:
    """Clients with a statement_timeout end their transactions, although none commits."""
    done = threading.Event()

    def keep_aborting() -> None:
        with contextlib.closing(psycopg2.connect(f"host={ADDRESS} {CLIENT}")) as link:
            while not done.wait(0.05):
                link.cursor().execute("SELECT pg_logical_emit_message(true, 'test', '')")
                link.rollback()

    with database_on_a_disk(2, "WalDirectory=/srv/wal") as db, contextlib.ExitStack() as stack:
        primary, _ = promote_first_node(db)
        stack.callback(done.set)
        if aborts:
            db.outside.submit(keep_aborting)
            wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE query = 'ROLLBACK'"),
                     "transactions abort")
        with frozen(primary):
            wait_for_successor(db, primary)
        db.whole()


@long
def test_a_short_hang_during_a_long_transaction_is_forgotten() -> None:
    with database_on_a_disk(2, "WalDirectory=/srv/wal") as db:
        primary, standby = promote_first_node(db)
        db.set("HangTimeout=10min")
        db.sql("CREATE TABLE bulk (t text)")
        load = db.outside.submit(
            db.sql, "LOCK numbers; INSERT INTO bulk SELECT repeat('x', 1500) || pg_sleep(0.01) "
                    "FROM generate_series(1, 100000)")
        wait_for(lambda: db.sql("SELECT pg_relation_size('bulk') > 0") == [True], "the load runs")
        with frozen(primary):
            wait_for(lambda: state_of_group(standby) == "Stalled", "it is shown", PATIENCE_S)
        wait_for(lambda: state_of_group(standby) == "Online", "the hang is over", PATIENCE_S / 4)
        assert not load.done()


# ---------------------------------------------------------------- a bad link

@long
@pytest.mark.parametrize("mode", ["synchronous", "strict"])
def test_a_primary_that_its_standbys_cannot_reach_is_replaced(db: Database, mode: str) -> None:
    db.set(f"Replication={mode}")
    primary = db.whole()[0]
    with filtered(primary, "tcp dport 5432", "tcp sport 5432"):
        wait_for_successor(db, primary)


@long
def test_a_primary_that_loses_half_of_its_packets_is_replaced() -> None:
    half = "numgen random mod 100 < 50"
    with database(3, lease_ms=4000) as db:
        primary, *standbys = db.whole()
        db.nodes = [*standbys, primary]  # The first node answers the test's questions.
        with filtered(primary, half, half):
            wait_for_successor(db, primary)
        db.whole()


# ---------------------------------------------------------------- a primary that refuses logins

def take_sender() -> "psycopg2.extensions.connection | None":
    with contextlib.suppress(psycopg2.Error):
        return psycopg2.connect(f"host={ADDRESS} user=postgres replication=database")
    return None


@long
@pytest.mark.parametrize("count", [2, 3])
def test_a_strict_primary_that_refuses_its_standbys_is_replaced(count: int) -> None:
    with database(count, "Replication=strict", f"HangTimeout={HANG_S}s") as db:
        primary, *standbys = db.whole()
        peers = ", ".join(node.address for node in standbys)
        with filtered(primary, f"ip saddr {{ {peers} }} tcp dport 5432",
                      f"ip daddr {{ {peers} }} tcp sport 5432"):
            db.local(primary, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
            wait_for(lambda: db.sql("SELECT 1 FROM pg_stat_replication") == [], "none streams")
            senders = db.outside.submit(lambda: list(iter(take_sender, None))).result()
        wait_for_successor(db, primary)
        assert senders and db.whole()[0] is not primary
        assert any("deposing the primary" in db.log(node) for node in standbys)


@long
def test_a_quiet_primary_without_a_free_wal_sender_survives_a_short_cut() -> None:
    with database(3) as db:
        primary, *standbys = db.whole()
        before = db.record()["timeline"]
        db.closed.set()
        senders = db.outside.submit(lambda: list(iter(take_sender, None))).result()
        peers = ", ".join(node.address for node in standbys)
        with filtered(primary, f"ip saddr {{ {peers} }} tcp dport 5432",
                      f"ip daddr {{ {peers} }} tcp sport 5432"):
            wait_for(lambda: " ".join(db.attributes("copy").values()).count("cut_off=1") == 2,
                     "both standbys are cut off", PATIENCE_S)
        time.sleep(30)  # HangTimeout is 20 s.
        assert senders and db.primary() is primary and db.record()["timeline"] == before


# Crashes the server, and lets its recovery replay only one WAL file every three seconds.
SLOW_RECOVERY = """
import os, pathlib, signal, time
def title(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_text()
    except OSError:
        return ""
def find(words):
    while True:
        for pid in filter(str.isdigit, os.listdir("/proc")):
            if title(pid).startswith("postgres: ") and words in title(pid):
                return int(pid)
os.kill(find("background writer"), signal.SIGKILL)
startup = find("startup recovering")
for _ in range(7):
    os.kill(startup, signal.SIGSTOP)
    time.sleep(3)
    before = title(startup)
    os.kill(startup, signal.SIGCONT)
    while before and title(startup) == before:
        time.sleep(0.001)
"""


@long
def test_a_crash_recovery_that_makes_progress_may_outlast_the_hang_timeout() -> None:
    with database(3, f"HangTimeout={HANG_S}s") as db:
        primary = db.whole()[0]
        server = postmaster(primary)
        db.local(primary, "CHECKPOINT")
        db.local(primary, "CREATE TABLE bulk AS SELECT generate_series(1, 3000000)")
        primary.machine.run("/usr/bin/python3", "-c", SLOW_RECOVERY)
        assert db.whole()[0] is primary and postmaster(primary) == server


# ---------------------------------------------------------------- a busy primary

@long
def test_slow_commits_excuse_a_process_that_is_stuck() -> None:
    """Each transaction is older than the driver's trial commits that it causes."""
    with database(2, f"HangTimeout={HANG_S}s") as db:
        primary = db.whole()[0]
        db.closed.set()
        stuck = primary.pid("logical replication launcher")
        primary.sh(f"kill -STOP {stuck}")
        assert db.sql("DO $$BEGIN FOR i IN 1..6 LOOP INSERT INTO numbers VALUES (0); "
                      "PERFORM pg_sleep(3); COMMIT; END LOOP; END$$") is not None
        assert db.primary() is primary
        primary.sh(f"kill -CONT {stuck}")


@long
def test_a_busy_primary_is_left_alone() -> None:
    """Each round has a checkpoint, and a lock that stops all writers for over HangTimeout."""
    with database(3, "Settings=max_wal_size=64MB", "Settings=checkpoint_timeout=30s") as db:
        nodes = db.whole()
        primary, client = nodes[:2]
        before = [postmaster(node) for node in nodes], db.record()["timeline"]
        as_postgres(client, f"pgbench -h {ADDRESS} -i -q -s 4")
        load = db.outside.submit(subprocess.run, [
            f"{PROGRAMS}/pgbench", "-h", ADDRESS, "-U", "postgres", "-c", "32", "-j", "4",
            "-T", str(BUSY_S), "postgres"], capture_output=True, text=True)
        while not load.done():
            with contextlib.suppress(TimeoutError):
                load.result(15)
            assert db.sql("CHECKPOINT") is not None
            if not load.done():
                assert db.sql("BEGIN; LOCK pgbench_branches, numbers; SELECT pg_sleep(25); "
                              "COMMIT") is not None
        print(load.result().stdout)
        assert load.result().returncode == 0, load.result().stderr
        assert db.whole()[0] is primary
        assert ([postmaster(node) for node in nodes], db.record()["timeline"]) == before
