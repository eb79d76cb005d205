"""Picks the login of the cluster that answers, as net/client/login.c does. Core: see steps.py.

Invariant: an address that a login knows is never called plain, and is sent no call of the user
before it has shown the key of a node of a cluster that the user is logged in to.
"""

import contextlib
import functools
import pathlib
from typing import Any

from . import keys, logins
from .address import Address
from .codes import Code
from .errors import Error
from .link import Distrusted, Link, NoTls, connect
from .logins import Login
from .steps import Steps, now, time_left, work

LIST_FRESH_S = 60  # A login asks for the list of nodes at most this often.
ASK_OTHER_S = 0.5  # For each other node that is asked about an unknown key.


def _open_as(login: Login, address: Address, deadline: float) -> Steps[Link]:
    context = yield from work(login.tls_context)
    link = yield from connect(address, deadline)
    yield from link.shake_hands(context, deadline)
    return link


def _key_of(link: Link) -> str:
    assert link.tls is not None
    return keys.name_in_certificate(link.tls.getpeercert(binary_form=True) or b"")


def _common_name_of(link: Link) -> str:
    assert link.tls is not None
    certificate: Any = link.tls.getpeercert()
    names = [value for part in certificate["subject"] for key, value in part if key == "commonName"]
    return str(names[-1]) if names else ""


def _identity_of(link: Link, deadline: float) -> Steps[dict[str, Any]]:
    """Calls identity.get, which tells nothing of the user. A refusal counts as an empty answer."""
    try:
        answer = yield from link.call("identity.get", {}, deadline)
    except Error:
        if not link.is_open:
            raise
        return {}
    return answer if isinstance(answer, dict) else {}


class _Visit:
    """A client must show its key before it learns the node's. So the first handshake uses the most
    likely login, and another one follows if the node turns out to be of another."""

    def __init__(self, address: Address, deadline: float, known: list[Login],
                 claimant: Login | None) -> None:
        self.address = address
        self.deadline = deadline
        self.known = known
        self.claimant = claimant  # The first login that knows the address.
        self.link: Link | None = None
        self.shown: Login | None = None  # The login whose key `link` has shown.
        self.identity: dict[str, Any] | None = None  # The answer on `link`; None: not asked.
        self.seen = ""  # The key of whoever answered last.
        self.distrust = ""  # Why the claimant's authority does not vouch for the other end.

    def hang_up(self) -> None:
        if self.link is not None:
            self.link.close()
        self.link = self.shown = self.identity = None

    def show(self, login: Login) -> Steps[Link | None]:
        """Is connected with the key of `login`. None: that login does not fit."""
        if self.shown is not login:
            self.hang_up()
            try:
                self.link = yield from _open_as(login, self.address, self.deadline)
            except Distrusted as error:
                if login is self.claimant:
                    self.distrust = error.message
                return None
            except Error as error:
                # A key that cannot be read is no reason to give up, unless it is the one needed.
                if (error.code != Code.ERROR_ACCESS_DENIED or login is self.claimant
                        or login.has("key", self.seen)):
                    raise
                return None
            self.shown, self.seen = login, _key_of(self.link)
        return self.link

    def ask(self) -> Steps[dict[str, Any]]:
        if self.identity is None and self.link is not None:
            self.identity = yield from _identity_of(self.link, self.deadline)
        return self.identity or {}

    def has_voucher(self, login: Login) -> Steps[bool]:
        chain = (yield from self.ask()).get("vouchers")
        return isinstance(chain, bytes) and keys.vouchers_lead_to(
            chain, self.seen, login.index, functools.partial(login.has, "key"))

    def authority_suffices(self, login: Login, link: Link) -> bool:
        """An authority also vouches for users and other clusters. So it suffices only while the
        login knows no node, and for a known node with a new certificate."""
        if not login.facts["key"] and not login.facts["node"]:
            return True
        return ((login is self.claimant or not login.facts["key"])
                and login.has("node", _common_name_of(link)))

    def try_login(self, login: Login) -> Steps[bool]:
        """Connects with `login`, and judges the other end of that very connection."""
        link = yield from self.show(login)
        if link is None:
            return False
        if login.has("key", self.seen) or (login.has_authority
                                           and self.authority_suffices(login, link)):
            return True
        return (yield from self.has_voucher(login))

    def others_list_seen(self, login: Login) -> Steps[bool]:
        """Brings the list up to date at other nodes, and returns whether it then has the key that
        was seen. This finds nodes without a voucher that the login can follow."""
        for other in login.addresses():
            if other == self.address or now() >= self.deadline:
                continue
            deadline = now() + min(time_left(self.deadline) / 3, ASK_OTHER_S)
            with contextlib.suppress(Error), contextlib.closing(
                    (yield from _open_as(login, other, deadline))) as link:
                if login.has("key", _key_of(link)):
                    identity = yield from _identity_of(link, deadline)
                    yield from work(functools.partial(logins.update, login, other, identity))
                    login.take_list(identity)
            if login.has("key", self.seen):
                return True
        return False

    def find_login(self) -> Steps[bool]:
        """Returns whether `link` is to a node of the login `shown`. The cheap ways come first."""
        for login in [self.claimant] if self.claimant else self.known:
            if (yield from self.show(login)):
                break
        for login in self.known:
            if login.has("key", self.seen) and (yield from self.try_login(login)):
                return True
        for login in self.known:
            # Without a link there are no vouchers to look at: the last handshake has failed.
            likely = login.has_authority or not self.link or (yield from self.has_voucher(login))
            if likely and (yield from self.try_login(login)):
                return True
        for login in self.known:
            if (self.seen and (login is self.claimant or login.has_address(self.address))
                    and not login.has("key", self.seen)
                    and (yield from self.others_list_seen(login))
                    and (yield from self.try_login(login))):
                return True
        return False

    def keep_up(self, login: Login) -> Steps[None]:
        """Notes what the connection has taught, if the list is old or the node is new to it."""
        if (login.age_s >= LIST_FRESH_S or not login.has("key", self.seen)
                or not login.has("reached", str(self.address))):
            identity = yield from self.ask()
            yield from work(lambda: logins.update(login, self.address, identity))

    def refusal(self, login: Login, speaks_tls: bool) -> Error:
        if not speaks_tls:
            why = (f"{self.address} does not speak TLS, but the login in {login.folder} lists it "
                   "as a node; if that cluster is gone, remove the directory")
        elif self.distrust:
            why = (f"the CA of the login in {login.folder} does not validate {self.address}: "
                   f"{self.distrust}")
        else:
            why = (f"{self.address} presents the key {self.seen[:23]}, which the login in "
                   f"{login.folder} does not trust; if the cluster was recreated, remove that "
                   "directory and log in again")
        return Error(Code.ERROR_ACCESS_DENIED, why)

    def run(self) -> Steps[tuple[Link, pathlib.Path | None]]:
        try:
            found, speaks_tls = (yield from self.find_login()), True
        except NoTls:
            found = speaks_tls = False
        if found:
            assert self.link is not None and self.shown is not None
            yield from self.keep_up(self.shown)
            link, self.link = self.link, None
            return link, self.shown.folder
        if self.claimant is not None:
            raise self.refusal(self.claimant, speaks_tls)
        self.hang_up()
        return (yield from connect(self.address, self.deadline)), None


def open_link(address: Address, chosen: pathlib.Path | None,
              deadline: float) -> Steps[tuple[Link, pathlib.Path | None]]:
    """Connects, and returns the link with the directory of its login, if it uses one.

    Once a login is `chosen`, each address counts as one of that login's. So a caller that goes on
    with another node neither falls back to plain TCP nor ends up in another cluster."""
    if address.is_unix:
        return (yield from connect(address, deadline)), None
    if chosen is None:
        known = yield from work(logins.find_all)
        claimant = next((login for login in known if login.has_address(address)), None)
    else:
        claimant = yield from work(functools.partial(logins.read, chosen))
        if claimant is None:
            raise Error(Code.ERROR_ACCESS_DENIED, f"the login in {chosen} is gone")
        known = [claimant]
    visit = _Visit(address, deadline, known, claimant)
    try:
        return (yield from visit.run())
    finally:
        visit.hang_up()
