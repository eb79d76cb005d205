"""What the cluster did with the groups that are judged, while faults were made.

It is read as it happens: a cluster keeps only its last events, and those of the clients (load.py)
would soon have driven out what matters to the user.
"""

import contextlib
import threading
import time
from collections.abc import Callable, Collection
from typing import Any

from faults import FaultError
from faults.rpc import Broken, Refused, ask

from .diagnosis import Failure

PAUSE_SECONDS = 1.0
ANSWER_SECONDS = 3.0
OUTPUT_CHARACTERS_MAX = 300
LEASE_EXPIRED = 5050  # The node has stopped the resource, which says nothing about the service.


class Chronicle:
    """The changes of these groups' states, from start() to stop(); each is also said at once.
    `failures` has those of their resources, each with its group."""

    def __init__(self, cluster: Any, groups: Collection[str], say: Callable[[str], None]):
        self.cluster, self.groups, self.say = cluster, groups, say
        self.events: list[dict[str, Any]] = []
        self.failures: list[tuple[str, Failure]] = []
        self.looking = threading.Lock()
        self.last = 0  # The index of the newest event that was read, of whatever group.
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def start(self) -> None:
        """From the newest event on; from the oldest one if no node answers now."""
        for event in self.read():
            self.last = max(self.last, event["index"])
        self.thread.start()

    def stop(self) -> None:
        self.stopping.set()
        self.thread.join()
        self.look()

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            self.look()

    def read(self) -> list[dict[str, Any]]:
        """Nothing if no node answers: the next look reads it."""
        with contextlib.suppress(FaultError):
            found: list[dict[str, Any]] = self.cluster.ask_any("events.list", ANSWER_SECONDS,
                                                               since=self.last)
            return found
        return []

    def look(self) -> None:
        with self.looking:
            for event in [e for e in self.read() if e["index"] > self.last]:
                self.last = max(self.last, event["index"])
                if event["from"] != event["to"]:
                    self.note(event)

    def note(self, event: dict[str, Any]) -> None:
        if event["object"] == "group" and event["name"] in self.groups:
            self.events.append(event)
            self.say(f"{event['name']}: {event['from']} -> {event['to']} on {event['node']}, "
                     f"{event['cause_text']}")
        elif event["object"] == "resource" and event["group"] in self.groups and \
                event["to"] == "Failed" and event["command"] == "report" and \
                event["code"] != LEASE_EXPIRED:
            self.failures.append((event["group"], Failure(
                time.monotonic(), event["name"], event["node"],
                event["text"] or event["cause_text"], self.last_output(event))))

    def last_output(self, event: dict[str, Any]) -> str:
        """Is read at once, before a later run of the resource writes more."""
        with contextlib.suppress(Broken, Refused, FaultError):
            output = ask(self.cluster.socket(event["node"]), "resource.logs", ANSWER_SECONDS,
                         name=event["name"], node=event["node"], lines=1)
            return str(output["text"]).strip()[-OUTPUT_CHARACTERS_MAX:]
        return ""
