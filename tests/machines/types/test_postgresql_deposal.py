"""A primary of the type `postgresql` that cannot commit is deposed, and one that is busy is not.
The tests of one cluster leave it whole for the next."""
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator

import pytest
from disks import shared_disk, why_no_disks
from harness import bound
from hosts import Host, wait_for
from replicated.database import (ADDRESS, PATIENCE_S, PROGRAMS, Database, as_postgres, database,
                                 postmaster, without_wal)
from safety import assert_safe

pytestmark = [pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed"),
              pytest.mark.safety]
long = pytest.mark.long
HANG_S = 8
HOME = "/var/lib/postgresql"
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
    running.set("Replication=synchronous")
    running.whole()


def promote_first_node(db: Database) -> list[Host]:
    if db.whole()[0] is not db.nodes[0]:
        db.switch_over(db.nodes[0])
    return db.whole()


@contextlib.contextmanager
def frozen(node: Host) -> Iterator[None]:
    node.sh(f"fsfreeze --freeze {HOME}")
    try:
        yield
    finally:
        node.sh(f"fsfreeze --unfreeze {HOME}")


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
def test_a_primary_is_replaced_although_its_driver_hangs_on_the_same_disk(db: Database) -> None:
    primary = promote_first_node(db)[0]
    driver = min(map(int, primary.pids("drivers/postgresql serve")))
    primary.sh(f"kill -STOP {driver}")
    db.set("Settings=work_mem=6MB")
    time.sleep(2)  # The driver's next round is due to write that setting.
    with frozen(primary):
        primary.sh(f"kill -CONT {driver}")
        wait_for_successor(db, primary)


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
@pytest.mark.parametrize("mode", ["asynchronous", "synchronous"])
def test_a_hanging_primary_is_awaited_if_only_it_has_some_commits(db: Database, mode: str) -> None:
    """With synchronous replication, the primary commits alone."""
    db.set(f"Replication={mode}")
    primary, *standbys = promote_first_node(db)
    with without_wal(*standbys):
        if mode == "asynchronous":
            wait_for(lambda: db.record().get("asynchronous"), "commits do not wait", PATIENCE_S)
        db.goes_on()
        with frozen(primary):
            wait_for(lambda: state_of_group(standbys[0]) == "Stalled", "it is shown", PATIENCE_S)
            wait_for(lambda: not has_address(primary), "the floating IP leaves", PATIENCE_S)
            db.says(standbys[0], "no running copy is known to have every acknowledged commit")
            assert_safe(db.primary() is primary, "a copy that lacks commits was promoted")
            assert state_of_group(standbys[0]) != "Online"
        db.goes_on()
    assert db.whole()[0] is primary


@long
def test_in_a_pair_a_hanging_disk_of_tables_is_found_although_the_wal_flows() -> None:
    with database_on_a_disk(2, "WalDirectory=/srv/wal") as db:
        primary, _ = promote_first_node(db)
        with frozen(primary):
            wait_for_successor(db, primary)
        db.whole()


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


# ---------------------------------------------------------------- a busy primary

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
