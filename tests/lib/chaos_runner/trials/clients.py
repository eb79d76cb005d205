"""The users of a service. They are on a machine outside the cluster, work without pause, and note
what was acknowledged. A further connection only waits, as a subscriber's or a pool's does."""

import abc
import contextlib
import itertools
import re
import select
import socket
import struct
import threading
import time
from collections.abc import Callable
from typing import Any, Optional

import psycopg2
import psycopg2.extensions
from chaos.lost_writes import lost_commits, lost_counts

from .exemptions import Exemption
from .lab import Lab
from .manual import ADDRESS
from .record import Answer, Wait

PAUSE_SECONDS = 0.1
CONNECT_SECONDS = 0.5
ANSWER_SECONDS = 3
ERRORS = (OSError, psycopg2.Error)


class Client(abc.ABC):
    def __init__(self, lab: Lab):
        self.lab = lab
        self.answers: list[Answer] = []
        self.waits: list[Wait] = []
        self.waived: list[Exemption] = []  # What the last call of losses() has excused.
        self.may_restart = False  # Has the trial done anything that costs the service its memory?
        self.closing = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=[work], daemon=True)
                        for work in (self.work, self.wait)]

    def start(self) -> None:
        for thread in self.threads:
            thread.start()

    def close(self) -> None:
        self.closing.set()
        for thread in self.threads:
            if thread.is_alive():
                thread.join()

    def is_alive(self) -> bool:
        return all(thread.is_alive() for thread in self.threads)

    def repeat(self, work: Callable[[], None]) -> None:
        self.lab.go_outside()
        while not self.closing.wait(PAUSE_SECONDS):
            with contextlib.suppress(*ERRORS):
                work()

    def work(self) -> None:
        asked = self.lab.now()
        node = self.request()
        self.answers.append(Answer(asked, self.lab.now(), node))

    def wait(self) -> None:
        """It sends nothing, not even keepalives, so only the other side can end the wait."""
        if (connection := self.open_idle()) is None:
            self.closing.wait()
            return
        with contextlib.closing(connection):
            self.waits.append(Wait(self.lab.now(), None))
            while not self.closing.is_set():
                if select.select([connection], [], [], 0.5)[0]:
                    self.waits[-1] = self.waits[-1]._replace(told=self.lab.now())
                    return

    @abc.abstractmethod
    def request(self) -> str:
        """Returns the node that has answered, or raises one of ERRORS."""

    def open_idle(self) -> Any:
        """A connection to wait on; None if the service has no such thing."""
        return None

    def losses(self) -> list[str]:
        """What was acknowledged and is gone. It may raise one of ERRORS."""
        return []

    def find_losses(self, seconds: float) -> list[str]:
        """Call it on a new thread. A service that cannot be read in that time counts as a loss."""
        self.lab.go_outside()
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            with contextlib.suppress(*ERRORS):
                return self.losses()
            time.sleep(1)
        return ["the acknowledged data cannot be read"]


class WebClient(Client):
    def address(self) -> str:
        return ADDRESS

    def fetch(self) -> tuple[socket.socket, str]:
        """A connection that is kept alive, and the node that has answered on it."""
        with contextlib.ExitStack() as stack:
            connection = stack.enter_context(
                socket.create_connection((self.address(), 80), CONNECT_SECONDS))
            connection.settimeout(ANSWER_SECONDS)
            connection.sendall(b"GET / HTTP/1.1\r\nHost: web\r\n\r\n")
            page = b""
            while (found := re.search(rb"Hello from (\w+)\n", page)) is None:
                if not (more := connection.recv(4096)):
                    raise ConnectionError("the page is not the expected one")
                page += more
            stack.pop_all()
        return connection, found[1].decode()

    def open_idle(self) -> socket.socket:
        return self.fetch()[0]

    def request(self) -> str:
        connection, node = self.fetch()
        connection.close()
        return node


class ResolvingClient(WebClient):
    """It knows only the service's name, and keeps each answer for its TTL, as a resolver does."""

    def __init__(self, lab: Lab, server: str, name: str):
        super().__init__(lab)
        self.server = server
        self.question = (struct.pack("!6H", 1, 0, 1, 0, 0, 0)
                         + b"".join(bytes([len(w)]) + w.encode() for w in f"{name}.".split("."))
                         + struct.pack("!2H", 1, 1))
        self.cached = (0.0, "")  # Until when, and the address.

    def address(self) -> str:
        if self.lab.now() >= self.cached[0]:
            with socket.socket(type=socket.SOCK_DGRAM) as udp:
                udp.settimeout(CONNECT_SECONDS)
                udp.sendto(self.question, (self.server, 53))
                answer = udp.recv(512)
            if struct.unpack_from("!H", answer, 6) != (1,):
                raise ConnectionError("the name does not have exactly one address")
            ttl, _, address = struct.unpack_from("!IH4s", answer, len(self.question) + 6)
            self.cached = (self.lab.now() + ttl, socket.inet_ntoa(address))
        return self.cached[1]


class RoutedClient(WebClient):
    """It counts as served only if its packets also reach a machine beyond the router, and return.
    That machine runs nothing, so its answer is a refusal; a router's own errors are others."""
    BEYOND = "10.50.0.1"

    def request(self) -> str:
        with contextlib.suppress(ConnectionRefusedError):
            socket.create_connection((self.BEYOND, 80), CONNECT_SECONDS).close()
        return super().request()


def complete(connection: Any, seconds: float) -> None:
    """libpq has no timeout for a server that is silent, so the connection is asynchronous."""
    end = time.monotonic() + seconds
    while (state := connection.poll()) != psycopg2.extensions.POLL_OK:
        reads = state == psycopg2.extensions.POLL_READ
        if not any(select.select([connection] * reads, [connection] * (not reads), [],
                                 max(0.0, end - time.monotonic()))):
            connection.close()
            raise TimeoutError


def query(connection: Any, text: str, seconds: float = ANSWER_SECONDS) -> list[Any]:
    cursor = connection.cursor()
    cursor.execute(text)
    complete(connection, seconds)
    return [row[0] for row in cursor.fetchall()]


class DatabaseClient(Client):
    SCHEMA = ("SET synchronous_commit = local; CREATE USER client PASSWORD 'client'; "
              "CREATE TABLE t (n int, filler text); GRANT ALL ON t TO client; "
              "CREATE FUNCTION node() RETURNS text SECURITY DEFINER "
              "RETURN rtrim(pg_read_file('/etc/hostname'), chr(10))")

    def __init__(self, lab: Lab):
        super().__init__(lab)
        self.connection: Any = None
        self.numbers = itertools.count(1)
        self.committed: list[int] = []

    def open_idle(self) -> Any:
        socket.create_connection((ADDRESS, 5432), CONNECT_SECONDS).close()
        connection = psycopg2.connect(host=ADDRESS, user="client", password="client",
                                      dbname="postgres", sslmode="disable", keepalives=0,
                                      target_session_attrs="read-write", async_=True)
        complete(connection, ANSWER_SECONDS)
        return connection

    def request(self) -> str:
        if self.connection is None or self.connection.closed:
            self.connection = self.open_idle()
        number = next(self.numbers)
        node, = query(self.connection,
                      f"INSERT INTO t VALUES ({number}, repeat('x', 1000)) RETURNING node()")
        self.committed.append(number)
        return str(node)

    def losses(self) -> list[str]:
        committed = list(self.committed)
        with contextlib.closing(self.open_idle()) as connection:
            return lost_commits(committed, query(connection, "SELECT n FROM t", 30))


class GuestClient(Client):
    """The guest has no network card. Its serial line is on a TCP port of its node, so it is
    reachable when a bridged guest would be. It sends a count, which it has stored on its disk."""
    PORT = 7000

    def __init__(self, lab: Lab, stored: Callable[[], int]):
        super().__init__(lab)
        self.stored = stored
        self.line: Optional[socket.socket] = None
        self.node = ""
        self.received = self.count = 0
        self.resets: list[str] = []
        self.turns = itertools.count()

    def request(self) -> str:
        if self.line is None:
            host = self.lab.hosts[next(self.turns) % len(self.lab.hosts)]
            self.line = socket.create_connection((host.address, self.PORT), CONNECT_SECONDS)
            self.line.settimeout(2)
            self.node = host.name
        try:
            earlier = self.line.recv(4096)  # That may have been sent before this request began.
            text = self.line.recv(4096)
            if not text:
                raise ConnectionResetError
        except OSError:
            self.line.close()
            self.line = None
            raise
        for count in map(int, re.findall(rb"(?<=\n)\d+(?=\n)", earlier + text)):
            if count <= self.count and not self.may_restart:
                self.resets.append(f"the guest lost its memory: {count} followed {self.count}")
            # A count that begins again follows a boot.
            self.received += count - self.count if count > self.count else 1
            self.count = count
        return self.node

    def losses(self) -> list[str]:
        return self.resets + lost_counts(self.received, self.stored())
