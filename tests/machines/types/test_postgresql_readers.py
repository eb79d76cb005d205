"""A client polls the readers' address while the copy behind it is promoted."""
import contextlib
import threading
import time
from collections.abc import Iterator

import psycopg2
import pytest
from hosts import Host
from machines import NETWORK
from replicated.database import CLIENT, PATIENCE_S, Database, database
from waiting import wait_for

READERS = f"{NETWORK}.81"


@pytest.fixture(scope="module")
def db() -> Iterator[Database]:
    """With a delay of an hour, only the promotion can move the address during a test."""
    with database() as db:
        first = db.whole()[0]
        first.holdfast("group", "create", "readers", "Requires=master-server=1000",
                       "ConditionDelay=1h")
        first.holdfast("resource", "create", "readers/read-address", "--type", "address",
                       f"Address={READERS}")
        first.holdfast("group", "online", "readers", "--wait")
        yield db


def poll(answers: list[tuple[float, bool]], done: threading.Event) -> None:
    """Notes when a new session got an answer, and whether that came from a standby."""
    while not done.wait(0.005):
        with contextlib.suppress(psycopg2.Error), contextlib.closing(
                psycopg2.connect(f"host={READERS} {CLIENT}")) as link:
            cursor = link.cursor()
            cursor.execute("SELECT pg_is_in_recovery()")
            answers.append((time.monotonic(), cursor.fetchall()[0][0]))


def owner(db: Database) -> Host:
    name = db.running()[0].wait("group", "readers", "Online", PATIENCE_S)["owner"]
    return next(node for node in db.nodes if node.name == name)


@contextlib.contextmanager
def readers_follow(db: Database) -> Iterator[None]:
    answers: list[tuple[float, bool]] = []
    done = threading.Event()
    db.outside.submit(poll, answers, done)
    try:
        wait_for(lambda: answers, "a reader is served", PATIENCE_S)
        yield
        db.whole(db.running())
        wait_for(lambda: owner(db) is not db.primary(), "the address leaves", PATIENCE_S)
        count = len(answers)
        wait_for(lambda: len(answers) > count + 10, "readers are served", PATIENCE_S)
    finally:
        done.set()
    assert all(is_standby for _, is_standby in answers[count + 1:])
    wrong = [at for at, is_standby in answers if not is_standby] or [0]
    gap = max(b[0] - a[0] for a, b in zip(answers, answers[1:]))
    print(f"Readers reached the primary for {wrong[-1] - wrong[0]:.2f} s, "
          f"and got no answer for {gap:.2f} s.")


def test_the_address_leaves_the_target_of_a_switchover(db: Database) -> None:
    for _ in range(3):
        with readers_follow(db):
            db.switch_over(owner(db))


@pytest.mark.long
def test_the_address_leaves_the_copy_that_a_failover_promotes(db: Database) -> None:
    primary, target = db.whole()[0], owner(db)
    primary.holdfast("resource", "owners", "address", "set", primary.name, target.name)
    with readers_follow(db):
        primary.machine.cut_power()
