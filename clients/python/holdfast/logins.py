"""The user's logins on the disk, shared with the command and libclusapi: net/client/login_file.h.

Functions that touch files block: the core runs them as a step.
"""

import contextlib
import dataclasses
import fcntl
import os
import pathlib
import re
import ssl
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from .address import Address, parse_tcp
from .codes import Code
from .errors import Error

OF_MACHINE = pathlib.Path("/etc/holdfast/clusters")
FACTS = ("node", "key", "client_address", "address", "reached")
WORDS_MAX = 256  # Of one fact; a longer list loses its first.
LOCK_WAIT_S = 1.0  # A stopped process may hold the lock for ever.


def _is_name(word: object) -> bool:
    return isinstance(word, str) and re.fullmatch(r"[^\x00-\x1f\x7f]{1,255}", word) is not None


def _canonical(fact: str, word: Any) -> str | None:
    if not _is_name(word):
        return None
    if fact == "node" or (fact == "key" and re.fullmatch("sha256:[0-9a-fA-F]{64}", word)):
        return str(word)
    address = parse_tcp(word) if fact != "key" else None
    return str(address) if address else None


@dataclasses.dataclass(eq=False)
class Login:
    folder: pathlib.Path
    has_authority: bool = False
    cluster: str = ""
    user: str = ""
    index: int = 0  # Of the command as of which the nodes are listed.
    age_s: float = float("inf")  # Since the list was last compared with a node's.
    facts: dict[str, list[str]] = dataclasses.field(
        default_factory=lambda: {fact: [] for fact in FACTS})

    def has(self, fact: str, word: str) -> bool:
        return word.lower() in (known.lower() for known in self.facts[fact])

    def has_address(self, address: Address) -> bool:
        return any(self.has(fact, str(address))
                   for fact in ("reached", "client_address", "address"))

    def shares_key(self, other: "Login") -> bool:
        return any(other.has("key", key) for key in self.facts["key"])

    def add(self, fact: str, word: Any) -> None:
        text = _canonical(fact, word)
        if text is not None and not self.has(fact, text):
            self.facts[fact] = [*self.facts[fact], text][-WORDS_MAX:]

    def addresses(self) -> list[Address]:
        """Returns where to try the nodes, the most promising first."""
        reached, clients, nodes = (self.facts[f] for f in ("reached", "client_address", "address"))
        # An address that is not listed may be a tunnel, and the only way in; or a node that left.
        first = [a for a in reached if a in clients or a in nodes] or reached[-1:]
        texts = [*first, *clients, *(nodes if len(clients) < len(nodes) else []), *reached[::-1]]
        return [address for address in map(parse_tcp, dict.fromkeys(texts)) if address]

    def take_list(self, identity: dict[str, Any]) -> None:
        """Takes the nodes of an answer to identity.get, unless it is older or lists no key."""
        taken = Login(self.folder)
        for node in identity.get("nodes") or []:
            taken.add("node", node.get("name"))
            taken.add("client_address", node.get("client_address"))
            taken.add("address", node.get("address"))
            for key in node.get("keys") or []:
                taken.add("key", key)
        if taken.facts["key"] and identity.get("index", -1) >= self.index:
            self.facts = {**taken.facts, "reached": self.facts["reached"]}
            self.index = identity["index"]
            if _is_name(identity.get("cluster")):
                self.cluster = identity["cluster"]

    def text(self) -> str:
        lines = ["# The nodes that this login trusts. Holdfast keeps the file up to date.",
                 f"cluster {self.cluster}", f"index {self.index}",
                 *([f"user {self.user}"] if self.user else []),
                 *(f"{fact} {word}" for fact in FACTS for word in self.facts[fact])]
        return "\n".join(lines) + "\n"

    def tls_context(self) -> ssl.SSLContext:
        """Returns a context that shows the user's key. It checks the authority, if there is one,
        and nothing else: nodes are known by their keys, not by host names."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.check_hostname = False
        try:
            # Without a password, OpenSSL would ask the terminal for that of an encrypted key.
            context.load_cert_chain(self.folder / "cert.pem", self.folder / "key.pem", password="")
            if self.has_authority:
                context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
                context.load_verify_locations(self.folder / "authority.pem")
            else:
                context.verify_mode = ssl.CERT_NONE
        except OSError as error:
            raise Error(Code.ERROR_ACCESS_DENIED,
                        f"the login in {self.folder} cannot be used: {error}") from error
        return context


def read(folder: pathlib.Path) -> Login | None:
    """Returns None if the directory has no login that this user may read."""
    login = Login(folder, os.path.exists(folder / "authority.pem"))
    try:
        login.age_s = abs(time.time() - (folder / "nodes").stat().st_mtime)
        text = (folder / "nodes").read_text("utf-8", "replace")
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return login if login.has_authority else None
    except OSError as error:  # To pass the login over would let its addresses be called plain.
        raise Error(Code.ERROR_ACCESS_DENIED,
                    f"the login in {folder} cannot be used: {error}") from error
    for word, _, value in (line.partition(" ") for line in text.split("\n")):
        if word in FACTS:
            login.add(word, value)
        elif word in ("cluster", "user"):
            setattr(login, word, value)
        elif word == "index" and value.isdecimal():
            login.index = int(value)
    return login


def _places() -> list[pathlib.Path]:
    if only := os.environ.get("HOLDFAST_LOGINS"):
        return [pathlib.Path(only)]
    home = os.environ.get("HOME")
    config = os.environ.get("XDG_CONFIG_HOME") or (home and f"{home}/.config")
    return [pathlib.Path(config, "holdfast"), OF_MACHINE] if config else [OF_MACHINE]


def find_all() -> list[Login]:
    """Returns the user's own logins by name, then the machine's."""
    folders = []
    for place in _places():
        with contextlib.suppress(FileNotFoundError, NotADirectoryError, PermissionError):
            folders += [place / name for name in sorted(os.listdir(place)) if name[0] != "."]
    return [login for login in map(read, folders) if login]


def choose(name: str | None) -> Login:
    """Returns the login with this name or path. None stands for the user's only one."""
    if name is not None and "/" in name:
        if login := read(pathlib.Path(name).absolute()):
            return login
        raise Error(Code.ERROR_FILE_NOT_FOUND,
                    f"the directory {name} has no login that this user may read")
    found = find_all()
    names = ", ".join(login.folder.name for login in found)
    if not found:
        raise Error(Code.ERROR_FILE_NOT_FOUND, "this user has no login that it may read: `holdfast "
                    "login TOKEN` creates one")
    if name is None and not all(other.folder.name == found[0].folder.name
                                and other.shares_key(found[0]) for other in found[1:]):
        raise Error(Code.ERROR_INVALID_PARAMETER,
                    f"this user has several logins ({names}): name one as login:NAME")
    for login in found:
        if name in (None, login.folder.name):
            return login
    raise Error(Code.ERROR_FILE_NOT_FOUND, f"this user has no login of that name, only: {names}")


@contextlib.contextmanager
def _locked(folder: pathlib.Path) -> Iterator[None]:
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    deadline = time.monotonic() + LOCK_WAIT_S
    with contextlib.ExitStack() as undo:
        undo.callback(os.close, descriptor)
        while True:
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
                # A child that another thread has forked may share the descriptor.
                undo.callback(fcntl.flock, descriptor, fcntl.LOCK_UN)
                break
            except BlockingIOError:
                if time.monotonic() >= deadline:
                    raise
                time.sleep(0.002)
            except OSError:
                # Some network file systems cannot lock a directory: the last writer wins.
                break
        yield


def _replace(login: Login) -> None:
    """Replaces the file durably: an empty one would let known addresses be called plain."""
    descriptor, path = tempfile.mkstemp(prefix=".nodes-", dir=login.folder)
    try:
        with open(descriptor, "w", encoding="utf-8") as file:
            file.write(login.text())
            file.flush()
            os.fchmod(descriptor, 0o644)  # A group may share the login.
            os.fsync(descriptor)
        os.replace(path, login.folder / "nodes")
    except BaseException:
        os.unlink(path)
        raise


def update(login: Login, reached: Address, identity: dict[str, Any]) -> None:
    """Notes in the file where a node has answered, and takes its list unless the file has a newer
    one by now. A directory that cannot be written stays as it is."""
    with contextlib.suppress(OSError), _locked(login.folder):
        latest = read(login.folder)
        # The directory may hold a login to another cluster by now.
        if latest is not None and (not latest.facts["key"] or latest.shares_key(login)):
            latest.take_list(identity)
            latest.add("reached", str(reached))
            _replace(latest)
