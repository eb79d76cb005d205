"""What both drivers need to reach an address."""

import contextlib
import os
import socket
from collections.abc import Iterator
from typing import Any

from .address import Address

RECEIVE_BYTES = 256 << 10
_SOCKET_PATH_MAX = 107

Target = tuple[socket.AddressFamily, Any]


def resolve(address: Address) -> list[Target]:
    """Looks a TCP address up, which may take as long as the resolver likes."""
    try:
        found = socket.getaddrinfo(address.host, address.port, type=socket.SOCK_STREAM)
    except UnicodeError as error:  # A label of the name is empty or too long.
        raise OSError(str(error)) from error
    return [(family, name) for family, _, _, _, name in found]


@contextlib.contextmanager
def unix_target(path: str) -> Iterator[Target]:
    """Gives a name for the socket at `path`, also if the path is too long for connect()."""
    if len(os.fsencode(path)) <= _SOCKET_PATH_MAX:
        yield socket.AF_UNIX, path
        return
    folder = os.open(os.path.dirname(path) or ".", os.O_PATH | os.O_DIRECTORY)
    try:
        yield socket.AF_UNIX, f"/proc/self/fd/{folder}/{os.path.basename(path)}"
    finally:
        os.close(folder)


@contextlib.contextmanager
def connecting(family: socket.AddressFamily) -> Iterator[socket.socket]:
    """Gives a socket for the block to connect. It is closed if that fails."""
    made = socket.socket(family, socket.SOCK_STREAM)
    try:
        yield made
        if family != socket.AF_UNIX:
            made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            # On loopback, the kernel may pick the very port that nobody listens on.
            if made.getsockname() == made.getpeername():
                raise ConnectionRefusedError("nobody listens there")
    except BaseException:
        made.close()
        raise
