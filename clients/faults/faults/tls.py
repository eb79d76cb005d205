"""The client's side of TLS with Python's own ssl: a key to show, and the nodes' keys to trust.

Python cannot take part in `holdfast login`, so it uses the directory which that command has made.
"""

import hashlib
import os
import pathlib
import socket
import ssl
from collections.abc import Callable, Container

Path = str | os.PathLike[str]


class Stranger(OSError):
    """The other end has shown a key that is not trusted."""


def der_item(data: bytes, start: int) -> tuple[int, int]:
    """Where the contents of the DER item at `start` begin, and where they end."""
    length, begin = data[start + 1], start + 2
    if length & 0x80:
        begin += length & 0x7f
        length = int.from_bytes(data[start + 2:begin], "big")
    return begin, begin + length


def key_name(certificate: bytes) -> str:
    """The name of the key in a DER certificate: the digest of its SubjectPublicKeyInfo."""
    at = der_item(certificate, der_item(certificate, 0)[0])[0]
    # Before the key: the version, if tagged; serial number, algorithm, issuer, validity, subject.
    for _ in range(6 if certificate[at] == 0xa0 else 5):
        at = der_item(certificate, at)[1]
    return "sha256:" + hashlib.sha256(certificate[at:der_item(certificate, at)[1]]).hexdigest()


def key_name_in(certificate: Path) -> str:
    """The name of the key in a PEM file of one certificate."""
    return key_name(ssl.PEM_cert_to_DER_cert(pathlib.Path(certificate).read_text()))


def listed_keys(login: Path) -> set[str]:
    """The keys of the nodes that a login knows."""
    lines = (pathlib.Path(login) / "nodes").read_text().splitlines()
    return {line.split()[1] for line in lines if line.startswith("key ")}


class Tls:
    """Shows `key` with `certificate`, or no key. `trusted` gives the names of the keys that a
    node may show, and is asked at each connection; None: any key will do."""

    def __init__(self, key: Path | None = None, certificate: Path | None = None,
                 trusted: Callable[[], Container[str]] | None = None) -> None:
        self.trusted = trusted
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.minimum_version = ssl.TLSVersion.TLSv1_3
        self.context.check_hostname = False
        self.context.verify_mode = ssl.CERT_NONE  # wrap() judges the key itself.
        if key is not None:
            self.context.load_cert_chain(certificate or key, key)

    @classmethod
    def of_key(cls, folder: Path, trusted: Callable[[], Container[str]] | None = None) -> "Tls":
        """With key.pem and cert.pem of `folder`: a login, or a node's DATA/keys."""
        return cls(pathlib.Path(folder) / "key.pem", pathlib.Path(folder) / "cert.pem", trusted)

    @classmethod
    def of_login(cls, folder: Path) -> "Tls":
        """With the key of a login, and only to the nodes that it lists."""
        return cls.of_key(folder, lambda: listed_keys(folder))

    def wrap(self, connected: socket.socket) -> tuple[ssl.SSLSocket, str]:
        """Shakes hands. Returns the new socket and the name of the node's key."""
        wrapped = self.context.wrap_socket(connected)
        try:
            key = key_name(wrapped.getpeercert(binary_form=True) or b"")
            if self.trusted is not None and key not in self.trusted():
                raise Stranger(f"the key {key} belongs to no known node")
        except BaseException:
            wrapped.close()
            raise
        return wrapped, key
