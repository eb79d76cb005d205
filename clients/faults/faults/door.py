"""A node's TCP port, reached from within the node's own network.

Clients of a chaos are to reach a node that is cut off from the others, as they do by its Unix
socket. A socket stays in the namespace in which it was made, so a thread enters only for that.
"""

import ctypes
import os
import socket
from typing import NamedTuple, Optional

from .tls import Tls

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


class Door(NamedTuple):
    network: Optional[str]  # The file of a network namespace; None: this process's own.
    address: tuple[str, int]
    tls: Optional[Tls] = None


def enter(namespace: int) -> None:
    if LIBC.setns(namespace, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def socket_in(network: str) -> socket.socket:
    """A TCP socket in that namespace. Needs root."""
    with open("/proc/thread-self/ns/net", "rb") as own, open(network, "rb") as other:
        enter(other.fileno())
        try:
            return socket.socket()
        finally:
            enter(own.fileno())
