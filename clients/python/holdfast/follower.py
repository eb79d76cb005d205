"""Following events from node to node. Core: see steps.py.

Invariant: events come in the order of their numbers, each once. Wherever some are missing, a Gap
stands in their place. The same holds for changes of the registry, which have numbers of their own.
"""

import collections
import dataclasses
from typing import Any

from .codes import Code
from .connection import Connection
from .errors import TRANSIENT, Error, Unavailable
from .family import Kind, RegistryChange
from .link import Link
from .session import Session
from .steps import Sleep, Steps, now, time_left

Event = dict[str, Any]

# A node that is cut off has no events, and does not say so. After this much silence it must
# answer a read, which takes a quorum.
QUIET_S = 2.0
PROBE_S = 3.0
PROBE = ("events.list", {"limit": 1})
RETRY_S = 0.1


@dataclasses.dataclass(frozen=True)
class Gap:
    """Events, or changes of the registry, were missed: read what you need again."""

    missed: int | None  # How many; None: unknown, as after a recovery of the cluster.
    registry: bool = False


class Follower:
    def __init__(self, session: Session, after: int | None, epoch: int | None,
                 candidates: bool, registry: bool) -> None:
        self.number = after  # Of the last event that was handed out.
        self.epoch = epoch
        self.is_closed = False
        self._session = session
        self._candidates = candidates
        self._registry = registry
        self._registry_number: int | None = None  # Of the last change handed out, or told missed.
        self._connection: Connection | None = None
        self._link: Link | None = None  # The link on which events come.
        self._gaps: collections.deque[Gap] = collections.deque()
        self._heard = 0.0

    def close(self) -> None:
        self.is_closed = True
        if self._connection is not None:
            self._connection.close()

    def subscribe(self) -> Steps[Link]:
        """Finds a node that has a quorum, and asks it for the events after `number`."""
        if self._link is not None and self._link.is_open:
            return self._link
        route = yield from self._session.open()
        connection = self._connection = self._connection or Connection(route)
        deadline = now() + self._session.timeout
        while True:
            yield from connection.call(*PROBE, Kind.READS, time_left(deadline))
            assert connection.link is not None
            try:
                if (yield from self._follow(connection.link)):
                    self._link, self._heard = connection.link, now()
                    return self._link
                connection.close()
            except Error as error:
                connection.turn()
                if error.code not in TRANSIENT:
                    raise
                if now() >= deadline:
                    raise Unavailable(*error.args) from error
                yield Sleep(RETRY_S)

    def _follow(self, link: Link) -> Steps[bool]:
        """Returns False if `number` has turned out to be of another history, and is dropped."""
        params = {"after": self.number, "candidates": self._candidates}
        if self._registry:  # A node of a version without the registry refuses even False.
            params["registry"] = True
        newest = yield from link.call("events.follow", params, now() + PROBE_S)
        if "number" not in (newest or {}):
            raise Error(Code.ERROR_NOT_SUPPORTED, f"{link.address} does not number its events")
        known, self.epoch = self.epoch, newest["epoch"]
        if self.number is None:
            self.number, self._registry_number = newest["number"], newest.get("registry_number")
        # The node has just answered a read, so it has every event that anybody has seen.
        elif known not in (None, self.epoch) or self.number > newest["number"]:
            self.number, self._registry_number = newest["number"], None
            self._gaps.append(Gap(None))
            return False
        if self._registry and newest["registry_number"] != self._registry_number:
            self._gaps.append(self._skip_changes(newest["registry_number"]))
        return True

    def _skip_changes(self, number: int) -> Gap:
        """Gives up the changes of the registry up to `number`: no node keeps them."""
        last, self._registry_number = self._registry_number, number
        return Gap(number - last if last is not None and number > last else None, registry=True)

    def _take_change(self, link: Link) -> Event | Gap:
        number = link.events[0]["number"]
        if link.events[0]["changes"] is None:
            link.events.popleft()
            return self._skip_changes(number)
        if number - 1 != self._registry_number:
            return self._skip_changes(number - 1)
        self._registry_number = number
        return link.events.popleft()

    def _take(self, link: Link) -> Event | Gap | None:
        while link.events:
            if isinstance(link.events[0], RegistryChange):
                return self._take_change(link)
            assert self.number is not None
            missed = link.events[0]["number"] - self.number - 1
            if missed > 0:
                self.number += missed
                return Gap(missed)
            event = link.events.popleft()
            if missed == 0:
                self.number += 1
                return event
        return None

    def _listen(self, link: Link, deadline: float) -> Steps[None]:
        """Waits for events. Leaves the node if it is gone or has no quorum."""
        assert self._connection is not None
        try:
            yield from link.listen(min(deadline, self._heard + QUIET_S))
            if not link.events:
                if now() < self._heard + QUIET_S:
                    return
                method, params = PROBE
                yield from link.call(method, {**params, "timeout_ms": int(PROBE_S * 1000)},
                                     now() + PROBE_S)
            self._heard = now()
        except Error:  # If the error is permanent, subscribe() meets it again.
            self._connection.turn()

    def next(self, timeout: float | None) -> Steps[Event | Gap | None]:
        """Returns None after `timeout`, or once the follower is closed."""
        deadline = float("inf") if timeout is None else now() + timeout
        has_listened = False
        while not self.is_closed:
            self._session.check_open()
            link = yield from self.subscribe()
            item = self._gaps.popleft() if self._gaps else self._take(link)
            if item is not None or (has_listened and now() >= deadline):
                return item
            yield from self._listen(link, deadline)
            has_listened = True
        return None
