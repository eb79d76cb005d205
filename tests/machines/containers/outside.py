"""A client outside the cluster's network, as docs/api/calls.md has it, with nothing but Python:
sets the description of group `web` over and over, until SIGTERM. Prints how often, and how long at
most it took until the next answer.

outside.py HOST:PORT,PORT... LOGIN
"""

import itertools
import secrets
import signal
import socket
import struct
import sys
import time
from typing import Any, BinaryIO

from tls import Tls  # tests/tools/docker-test mounts clients/faults/faults/tls.py.

# Answers that say nothing of the call: it is repeated, at another node.
PASSING = (21, 70, 1236, 1460, 1722, 1726, 5072, 5073, 5925)


def pack(value: Any) -> bytes:
    """MessagePack, of what requests are made of."""
    if isinstance(value, dict):
        parts = [pack(x) for pair in value.items() for x in pair]
        return bytes([0x80 | len(value)]) + b"".join(parts)
    if isinstance(value, list):
        return bytes([0x90 | len(value)]) + b"".join(pack(x) for x in value)
    if isinstance(value, str):
        return b"\xd9" + bytes([len(value.encode())]) + value.encode()
    return b"\xcf" + struct.pack(">Q", value)


def unpack(stream: BinaryIO) -> Any:
    """MessagePack, of what answers are made of."""
    def number(size: int) -> int:
        return int.from_bytes(take(size), "big")

    def take(size: int) -> bytes:
        data = stream.read(size)
        if len(data) < size:
            raise ConnectionError("closed")
        return data

    kind = number(1)
    if kind < 0x80:
        return kind
    if kind < 0x90 or kind in (0xDE, 0xDF):
        count = kind & 15 if kind < 0x90 else number(2 if kind == 0xDE else 4)
        return {unpack(stream): unpack(stream) for _ in range(count)}
    if kind < 0xA0 or kind in (0xDC, 0xDD):
        count = kind & 15 if kind < 0xA0 else number(2 if kind == 0xDC else 4)
        return [unpack(stream) for _ in range(count)]
    if kind < 0xC0 or 0xD9 <= kind <= 0xDB:
        return take(kind & 31 if kind < 0xC0 else number(1 << (kind - 0xD9))).decode()
    if 0xCC <= kind <= 0xCF:
        return number(1 << (kind - 0xCC))
    return {0xC0: None, 0xC2: False, 0xC3: True}[kind]


class Client:
    """Of any of several nodes. A change has one number, however often it is sent."""

    def __init__(self, text: str, login: str) -> None:
        self.tls = Tls.of_login(login)
        host, _, ports = text.partition(":")
        self.places = itertools.cycle([(host, int(port)) for port in ports.split(",")])
        self.id = secrets.randbits(63) | 1
        self.numbers = itertools.count(1)
        self.stream: BinaryIO | None = None

    def attempt(self, method: str, params: dict[str, Any]) -> Any:
        if self.stream is None:
            connection, _ = self.tls.wrap(socket.create_connection(next(self.places), timeout=5))
            self.stream = connection.makefile("rwb")
            connection.close()  # The stream keeps it.
        self.stream.write(pack([0, 1, method, params]))
        self.stream.flush()
        return unpack(self.stream)

    def change(self, method: str, **params: Any) -> None:
        params |= {"client": self.id, "seq": next(self.numbers)}
        while True:
            try:
                _, _, error, _ = self.attempt(method, params)
                if error is None:
                    return
                if error["code"] not in PASSING:
                    sys.exit(f"{method}: {error}")
            except OSError:
                pass
            self.stream = None
            time.sleep(0.02)


def main() -> None:
    client = Client(sys.argv[1], sys.argv[2])
    ended: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _: ended.append(number))
    last, longest, calls = time.monotonic(), 0.0, 0
    while not ended:
        client.change("group.set", name="web", properties={"Description": f"change {calls}"})
        now = time.monotonic()
        last, longest, calls = now, max(longest, now - last), calls + 1
        time.sleep(0.02)
    print(f"{calls} calls {longest * 1000:.0f} ms")


main()
