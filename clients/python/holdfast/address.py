"""Addresses as people write them, with the rules of net/address.h."""

import ipaddress
import re
from typing import NamedTuple

PORT_DEFAULT = 7400
_HOST_AND_PORT = re.compile(
    r"(?:\[(?P<six>[^]]+)\]|(?P<name>\w[\w.-]{0,252}))(?::(?P<port>\d{1,5}))?", re.ASCII)


class Address(NamedTuple):
    host: str  # Or the path of a Unix socket.
    port: int = 0  # 0: a Unix socket.

    @property
    def is_unix(self) -> bool:
        return self.port == 0

    def __str__(self) -> str:
        if self.is_unix:
            return f"unix:{self.host}"
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def _is_ipv6(host: str) -> bool:
    try:
        ipaddress.IPv6Address(host)
    except ValueError:
        return False
    return True


def parse_tcp(text: object) -> Address | None:
    """Parses `host`, `host:port` or `[::1]:port`. None: `text` is anything else."""
    if not isinstance(text, str) or text.startswith("unix:"):
        return None
    if _is_ipv6(text):
        return Address(text, PORT_DEFAULT)
    found = _HOST_AND_PORT.fullmatch(text)
    if found is None or (found["six"] and not _is_ipv6(found["six"])):
        return None
    port = int(found["port"] or PORT_DEFAULT)
    return Address(found["six"] or found["name"], port) if 0 < port < 65536 else None


def parse_list(text: str) -> list[Address] | None:
    """Parses the path of a socket, or addresses with commas: `10.0.0.1:7401,7402`."""
    if text.startswith(("/", "unix:")):
        path = text.removeprefix("unix:")
        return [Address(path)] if path else None
    addresses: list[Address] = []
    for item in (item.strip() for item in text.split(",")):
        address = parse_tcp(f"{str(addresses[-1]).rpartition(':')[0]}:{item}"
                            if addresses and item.isdigit() else item)
        if address is None:
            return None
        addresses.append(address)
    return addresses
