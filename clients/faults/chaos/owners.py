"""Follows where the cluster reports each service, and in what state. All times are of
time.monotonic().

Invariant: the cluster has reported a stay at its start and, at or after its end, once more. A stay
ends at the time at which its last confirming question *began*, and only a node with quorum answers.
"""

import contextlib
import threading
import time
from collections.abc import Iterable
from typing import Any, NamedTuple

from faults import FaultError
from faults.rpc import Broken, Refused, Rpc

from . import health
from .gaps import Span
from .health import BROKEN, IDLE, SERVING, Badge, Json
from .services import Service

PAUSE_SECONDS = 0.2
ANSWER_SECONDS = 1.0
NOWHERE = ""


class Stay(NamedTuple):
    """A time in which a service had one status on one node. One on NOWHERE is an outage: the
    service was serving on no node."""
    node: str
    status: str  # Of health.py.
    word: str  # The cluster's, for people.
    since_ms: int  # Tells two stays apart if the service restarted between two questions.
    span: Span


def stays_now(service: Service, groups: dict[str, Json], badges: dict[str, Badge],
              span: Span) -> dict[str, Stay]:
    found = {}
    word = ""
    for name in service.groups:
        if name not in groups or name not in badges:  # Somebody has deleted it.
            continue
        badge, status = badges[name], health.status_of(groups[name], badges[name])
        if badge.node == NOWHERE:
            word = badge.word
        elif status != IDLE:
            found[badge.node] = Stay(badge.node, status, badge.word, badge.since_ms, span)
    if not any(stay.status == SERVING for stay in found.values()):
        found[NOWHERE] = Stay(NOWHERE, BROKEN, word, 0, span)
    return found


class Owners(threading.Thread):
    """From start() to stop()."""

    def __init__(self, cluster: Any, services: Iterable[Service]):
        super().__init__(daemon=True)
        self.cluster, self.services = cluster, list(services)
        self.lock = threading.Lock()
        self.past: dict[str, list[Stay]] = {service.name: [] for service in self.services}
        self.present: dict[str, dict[str, Stay]] = {service.name: {} for service in self.services}
        self.asked = 0.0  # When the last question began that was answered.
        self.unhealthy: dict[str, str] = {}  # A sentence for each service that is not as wanted.
        self.crash: BaseException | None = None
        self.stopping = threading.Event()

    def run(self) -> None:
        """Stays with one node while that answers: asking a lost one takes long."""
        nodes = list(self.cluster.names)
        try:
            while not self.stopping.is_set():
                if not self.ask(nodes[0]):
                    nodes.append(nodes.pop(0))
                self.stopping.wait(PAUSE_SECONDS)
        except Exception as e:  # pylint: disable=broad-except
            self.crash = e

    def stop(self) -> None:
        self.stopping.set()
        self.join()

    def ask(self, node: str) -> bool:
        asked, timeout_ms = time.monotonic(), round(ANSWER_SECONDS * 1000)
        try:
            with contextlib.closing(Rpc(self.cluster.socket(node), 2 * ANSWER_SECONDS)) as rpc:
                groups = rpc.call("group.list", sets=True, timeout_ms=timeout_ms)
                overview = rpc.call("cluster.overview", timeout_ms=timeout_ms)
        except (Broken, Refused, FaultError):
            return False
        self.note({group["name"]: group for group in groups}, health.badges_of(overview), asked)
        return True

    def note(self, groups: dict[str, Json], badges: dict[str, Badge], asked: float) -> None:
        now = time.monotonic()
        with self.lock:
            for service in self.services:
                before = self.present[service.name]
                found = stays_now(service, groups, badges, Span(now, now))
                for node, stay in before.items():
                    if node in found and is_continued(stay, found[node]):
                        found[node] = stay._replace(
                            span=Span(stay.span.start, max(stay.span.end, asked)))
                    else:
                        self.past[service.name].append(stay)
                self.present[service.name] = found
            self.unhealthy = {name: f"{name} is not healthy: {badges[name].word}"
                              for name in self.present if name in groups and name in badges
                              and not health.is_as_wanted(groups[name], badges[name])}
            self.asked = asked

    def now(self, service: Service, status: str) -> list[Stay]:
        return [stay for stay in self.present[service.name].values()
                if stay.status == status and stay.node != NOWHERE]

    def left(self, service: Service, node: str) -> float:
        """When the service was last reported to serve on the node; 0 if it never was."""
        return max((stay.span.end for stay in self.stays(service)
                    if stay.node == node and stay.status == SERVING), default=0.0)

    def stays(self, service: Service) -> list[Stay]:
        with self.lock:
            found = [*self.past[service.name], *self.present[service.name].values()]
        return sorted(found, key=lambda stay: stay.span)


def is_continued(stay: Stay, next_one: Stay) -> bool:
    if stay.node == NOWHERE:
        return True
    return (stay.status, stay.since_ms) == (next_one.status, next_one.since_ms)
