"""A slow consumer of a logical replication slot. It reads all changes at once, but confirms them
only now and then, as connectors for change data capture do. PostgreSQL's shutdown waits for that
confirmation."""

import concurrent.futures
import contextlib
import select
import threading
import time
from collections.abc import Iterator
from typing import Any

import psycopg2
import psycopg2.extras

from .committer import OPTIONS, Committer

CONFIRM_AFTER_S = 30
FIRST_CHANGE_S = 60


def consume(cursor: Any, has_read: threading.Event, closing: threading.Event) -> None:
    """Ends when the server closes the connection."""
    due, position = time.monotonic() + CONFIRM_AFTER_S, 0
    with contextlib.suppress(psycopg2.Error):
        while not closing.is_set():
            if message := cursor.read_message():
                position = message.data_start
                has_read.set()
            else:
                select.select([cursor], [], [], 0.1)
            if time.monotonic() >= due:
                due += CONFIRM_AFTER_S
                cursor.send_feedback(flush_lsn=position, force=True)


@contextlib.contextmanager
def slow_consumer(client: Committer) -> Iterator[None]:
    """It runs on the client's machine. Its slot is temporary, so that no round inherits one."""
    connection = client.threads.submit(
        psycopg2.connect, f"host={','.join(client.addresses)} {OPTIONS}",
        connection_factory=psycopg2.extras.LogicalReplicationConnection).result()
    has_read, closing = threading.Event(), threading.Event()
    with contextlib.closing(connection), concurrent.futures.ThreadPoolExecutor(1) as thread:
        cursor = connection.cursor()
        cursor.execute("CREATE_REPLICATION_SLOT slow TEMPORARY LOGICAL test_decoding")
        cursor.start_replication("slow")
        work = thread.submit(consume, cursor, has_read, closing)
        try:
            assert has_read.wait(FIRST_CHANGE_S) and not work.done(), "the consumer gets no changes"
            yield
        finally:
            closing.set()
        work.result()
