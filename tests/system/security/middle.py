"""A TLS server in the place of a member, for one connection of a guest. It knows the protocol only
from net/auth/proof.h."""

import concurrent.futures
import contextlib
import hashlib
import hmac
import pathlib
import socket
import ssl
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

import msgpack

from faults.tls import Tls, key_name_in

DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"


def secret_of(token: str) -> bytes:
    number = 0
    for digit in token[len("hf1-"):token.index("@")]:
        number = number * 32 + DIGITS.index(digit)
    return number.to_bytes(20, "big")[:16]


def derived(token: str, label: str) -> bytes:
    return hmac.digest(secret_of(token), f"holdfast {label}".encode(), "sha256")


def expand_label(secret: bytes, label: bytes, size: int, digest: str) -> bytes:
    """HKDF-Expand-Label of RFC 8446 for one block, with the digest of an empty context."""
    context, label = hashlib.new(digest).digest(), b"tls13 " + label
    info = size.to_bytes(2, "big") + bytes([len(label)]) + label + bytes([len(context)]) + context
    return hmac.digest(secret, info + b"\1", digest)[:size]


class Middle:
    """Listens on a free port, with a key of its own."""

    def __init__(self, folder: pathlib.Path) -> None:
        folder.mkdir()
        self.folder = folder
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=middle", "-keyout",
                        "key.pem", "-out", "cert.pem"], cwd=folder, check=True, capture_output=True)
        self.tls = Tls.of_key(folder)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(folder / "cert.pem", folder / "key.pem")
        self.context.keylog_filename = str(folder / "secrets")
        self.heard: list[tuple[str, dict[str, Any]]] = []

    def binding(self) -> bytes:
        """Of the last connection (RFC 9266). Python has no exporter, but logs its secret."""
        lines = (self.folder / "secrets").read_text().splitlines()
        secret = bytes.fromhex([x for x in lines if x.startswith("EXPORTER_SECRET")][-1].split()[2])
        digest = "sha384" if len(secret) == 48 else "sha256"
        secret = expand_label(secret, b"EXPORTER-Channel-Binding", len(secret), digest)
        return expand_label(secret, b"exporter", 32, digest)

    def member_proof(self, token: str, guest_key: bytes) -> bytes:
        """What somebody with a copy of the state can make."""
        own = bytes.fromhex(key_name_in(self.folder / "cert.pem").split(":")[1])
        return hmac.digest(derived(token, "member"), self.binding() + guest_key + own, "sha256")

    def serve(self, listener: socket.socket, answer: Callable[[str, Any], Any]) -> None:
        unpacker = msgpack.Unpacker(raw=False)
        with self.context.wrap_socket(listener.accept()[0], server_side=True) as guest, \
                contextlib.suppress(OSError):
            guest.settimeout(30)
            while data := guest.recv(65536):
                unpacker.feed(data)
                for _, number, method, params in unpacker:
                    self.heard.append((method, params))
                    guest.sendall(msgpack.packb([1, number, None, answer(method, params)]))

    @contextlib.contextmanager
    def listening(self, token: str, answer: Callable[[str, Any], Any]) -> Iterator[str]:
        """Gives the token with this server's address."""
        with socket.create_server(("127.0.0.1", 0)) as listener, \
                concurrent.futures.ThreadPoolExecutor() as pool:
            listener.settimeout(30)
            served = pool.submit(self.serve, listener, answer)
            yield f"{token.split('@')[0]}@127.0.0.1:{listener.getsockname()[1]}"
            served.result()
