"""A node's API as docs/api/wire.md has it: one connection, one call after another."""

import contextlib
import itertools
import os
import random
import socket
import time
from typing import TYPE_CHECKING, Any

from .door import Door, socket_in
from .errors import Impossible, in_words
from .tls import Path, Tls

if TYPE_CHECKING:  # backend.py imports this module.
    from .backend import Backend

try:
    import msgpack
except ImportError:  # Most of what is done to a cluster needs no word from it.
    msgpack = None

Address = Path | tuple[str, int] | Door


class Refused(Exception):
    """An error response: code and text."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code
        self.message = message


class Broken(Exception):
    """The connection ended before the answer."""


def connect_unix(sock: socket.socket, path: Path) -> None:
    """Also if the path is longer than connect() takes."""
    directory = os.open(os.path.dirname(path) or ".", os.O_PATH | os.O_DIRECTORY)
    try:
        sock.connect(f"/proc/self/fd/{directory}/{os.path.basename(path)}")
    finally:
        os.close(directory)


class Rpc:
    """One connection. `where` is a socket path, (host, port) or a Door. TCP is plain unless `tls`
    (a Tls) says what to show and whom to trust; `key` then names the key that the node showed."""

    def __init__(self, where: Address, timeout: float | None = 60, tls: Tls | None = None) -> None:
        if msgpack is None:
            raise Impossible("querying nodes requires Python's module msgpack; install it: apt-get "
                             "install python3-msgpack")
        network = None
        if isinstance(where, Door):
            network, where, tls = where
        family = socket.AF_INET if isinstance(where, tuple) else socket.AF_UNIX
        try:
            self.socket = socket_in(network) if network else socket.socket(family)
        except OSError as e:
            raise Broken(in_words(e)) from e
        self.socket.settimeout(timeout)
        try:
            if isinstance(where, tuple):
                self.socket.connect(where)
            else:
                connect_unix(self.socket, where)
            self.key = None
            if tls is not None and isinstance(where, tuple):
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.socket, self.key = tls.wrap(self.socket)
        except OSError as e:
            self.socket.close()
            raise Broken(in_words(e)) from e
        self.unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
        self.ids = itertools.count(1)
        self.notifications: list[list[Any]] = []

    def close(self) -> None:
        self.socket.close()

    def read(self) -> Any:
        for message in self.unpacker:
            return message
        while True:
            try:
                data = self.socket.recv(65536)
            except (OSError, TimeoutError) as e:
                raise Broken(in_words(e)) from e
            if not data:
                raise Broken("closed")
            self.unpacker.feed(data)
            for message in self.unpacker:
                return message

    def call(self, method: str, **params: Any) -> Any:
        return self.answer(self.send(method, **params))

    def send(self, method: str, **params: Any) -> int:
        """The request alone; answer() takes what is returned."""
        number = next(self.ids)
        try:
            self.socket.sendall(msgpack.packb([0, number, method, params]))
        except OSError as e:
            raise Broken(in_words(e)) from e
        return number

    def answer(self, number: int) -> Any:
        while True:
            message = self.read()
            if message[0] == 2:
                self.notifications.append(message[1:])
                continue
            assert message[0] == 1 and message[1] == number, message
            if message[2] is not None:
                raise Refused(message[2]["code"], message[2]["message"])
            return message[3]


def ask(where: Address, method: str, timeout: float = 5, tls: Tls | None = None,
        **params: Any) -> Any:
    """One call on a connection of its own."""
    with contextlib.closing(Rpc(where, timeout, tls)) as rpc:
        return rpc.call(method, **params)


def ask_all(cluster: "Backend", method: str, timeout: float = 40) -> dict[str, Any]:
    """What each node answers, by its name. All are asked before the first answer is read, so
    that the answers are of one moment, however slow each node is."""
    with contextlib.ExitStack() as stack:
        rpcs = {n: stack.enter_context(contextlib.closing(Rpc(cluster.socket(n), timeout)))
                for n in cluster.names}
        asked = {n: rpc.send(method) for n, rpc in rpcs.items()}
        answers = {n: rpc.answer(asked[n]) for n, rpc in rpcs.items()}
    return answers


def ask_digests(cluster: "Backend", timeout: float = 40) -> tuple[dict[str, Any], bool]:
    """What each node says of its copy of the state, and whether all are of one position. If not,
    this waits for a random time: questions in step with the pulses would come again and again
    just when the position changes."""
    found = ask_all(cluster, "cluster.digest", timeout)
    same = len({d["position"] for d in found.values()}) == 1
    if not same:
        time.sleep(random.uniform(0, 0.5))
    return found, same
