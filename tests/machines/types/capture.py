"""Captures the Ethernet frames of a machine."""
import socket
from collections.abc import Callable

from hosts import Host, wait_for
from idle_connections import in_network

ETH_P_ALL, SO_RCVBUFFORCE = 3, 33


class Capture:
    """The frames that a host sends or receives from now on. Close `socket` afterwards."""

    def __init__(self, host: Host):
        self.frames: list[bytes] = []
        self.socket = in_network(host, lambda: socket.socket(
            socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.htons(ETH_P_ALL)))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)

    def first(self, matches: Callable[[bytes], bool]) -> bytes:
        def find() -> bytes | None:
            try:
                while True:
                    self.frames.append(self.socket.recv(2000))
            except BlockingIOError:
                return next(filter(matches, self.frames), None)
        return wait_for(find, "the frame arrives")
