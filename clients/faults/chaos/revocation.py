"""A user who loses the right to change while changes are on their way, and the check of that.

The claim: no change of the user is applied after the command that took its rights away. Changes
that were answered tell their place in the log. For the others, what the user writes must stand
still from the revocation on.
"""

import contextlib
import pathlib
import random
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, Optional

from faults import FaultError
from faults.identities import User
from faults.rpc import Refused

from .load import Caller, Gone

ACCESS_DENIED = 5
PATIENCE_SECONDS = 300  # A revocation waits until the faults around it are healed.
EFFECT_SECONDS = 60
WRITERS = 2
CALM_PAUSE_SECONDS = 0.3


class Change(NamedTuple):
    """One that the cluster has accepted."""
    user: str
    position: int


class Ban(NamedTuple):
    """From one command of the log to another; `end` None: permanently."""
    user: str
    start: int
    end: Optional[int]


def forbidden(changes: Iterable[Change], bans: list[Ban]) -> Iterator[str]:
    for change in changes:
        for ban in bans:
            if ban.user == change.user and ban.start < change.position and \
                    (ban.end is None or change.position < ban.end):
                yield (f"a change of {change.user} was applied as command {change.position}, "
                       f"though command {ban.start} had revoked the user's access")


class Revocations:
    """The fault "revoke". It makes the group `name`, and users whose names begin so."""

    def __init__(self, cluster: Any, folder: pathlib.Path, name: str) -> None:
        self.cluster, self.folder, self.name = cluster, folder, name
        self.root = Caller(cluster.names, cluster.socket, random.Random(0))
        self.changes: list[Change] = []
        self.bans: list[Ban] = []
        self.refusals = 0
        self.failures: list[str] = []
        self.how = ""  # Of the revocation that is in force: "read", "deny" or "remove".
        self.revoker: Optional[threading.Thread] = None
        self.left: Optional[str] = None  # What the user had written when it lost its rights.
        self.hurry, self.stopping = threading.Event(), threading.Event()
        self.command("group.create", name=name)
        self.user = User(cluster, f"{name}-0", folder)
        self.writers = [threading.Thread(target=self.write, args=(i,), daemon=True)
                        for i in range(WRITERS)]
        for writer in self.writers:
            writer.start()

    def command(self, method: str, **params: Any) -> int:
        try:
            return int(self.root.call(method, PATIENCE_SECONDS, True, **params)[0]["index"])
        except (Refused, Gone) as e:
            raise FaultError(f"{method} {params} was not done: {e!r}") from e

    def written(self) -> str:
        try:
            group = self.root.call("group.get", PATIENCE_SECONDS, False, name=self.name)[0]
        except (Refused, Gone) as e:
            raise FaultError(f"group {self.name} cannot be read: {e!r}") from e
        return str(group["description"])

    def write(self, number: int) -> None:
        """Changes without a pause around a revocation, so that some are on their way then."""
        rng, count = random.Random(number), 0
        while not self.stopping.is_set():
            user = self.user
            with contextlib.closing(Caller(self.cluster.names, user.door, rng)) as caller:
                while user is self.user and not self.stopping.is_set():
                    count += 1
                    try:
                        answer = caller.call("group.set", 1, True, name=self.name,
                                             properties={"Description": f"{number}-{count}"})[0]
                        self.changes.append(Change(user.name, answer["index"]))
                    except Refused as e:
                        self.refusals += e.code == ACCESS_DENIED
                        time.sleep(0.05)
                    except Gone:
                        pass
                    self.hurry.wait(CALM_PAUSE_SECONDS)

    def begin(self, how: str) -> None:
        """Returns at once: the cluster may have no majority now."""
        if self.how:
            raise FaultError("the user has lost access already")
        self.how, self.left = how, None
        self.revoker = threading.Thread(target=self.revoke, daemon=True)
        self.revoker.start()

    def revoke(self) -> None:
        self.hurry.set()
        time.sleep(0.1)
        try:
            index = self.command("access.grant", name=self.user.name, access="read") \
                if self.how == "read" else self.command(f"access.{self.how}", name=self.user.name)
            self.bans.append(Ban(self.user.name, index, None))
            self.left = self.written()
        except FaultError as e:
            self.failures.append(str(e))

    def await_more(self, count: Callable[[], int], otherwise: str) -> None:
        before, end = count(), time.monotonic() + EFFECT_SECONDS
        while count() == before and time.monotonic() < end:
            time.sleep(0.01)
        if count() == before:
            self.failures.append(f"{self.user.name} {otherwise} within {EFFECT_SECONDS} s")

    def end(self) -> None:
        """Once the cluster is whole: sees that the user is refused, and gives it rights again."""
        if self.revoker is None:
            return
        self.revoker.join()
        if self.left is None:
            raise FaultError(self.failures.pop())
        self.await_more(lambda: self.refusals, "has lost access, but was not refused")
        if (now := self.written()) != self.left:
            self.failures.append(f"{self.user.name} has changed {self.left!r} to {now!r} after "
                                 f"the revocation ({self.how})")
        if self.how == "read":
            index = self.command("access.grant", name=self.user.name, access="full")
            self.bans[-1] = self.bans[-1]._replace(end=index)
        else:
            self.user = User(self.cluster, f"{self.name}-{len(self.bans)}", self.folder)
        self.await_more(lambda: len(self.changes), "has full access, but could change nothing")
        self.hurry.clear()
        self.how, self.revoker = "", None

    def close(self) -> None:
        self.stopping.set()
        for writer in self.writers:
            writer.join()
        if self.revoker is None or not self.revoker.is_alive():
            self.root.close()

    def wrong(self) -> list[str]:
        return [*self.failures, *forbidden(self.changes, self.bans)]

    def __str__(self) -> str:
        return (f"{len(self.bans)} revocations among {len(self.changes)} changes of their users, "
                f"who were refused {self.refusals} times")
