"""When does the cluster owe its clients service? The answer follows from what the trial has done,
and never from what the cluster says. Pure.

The rules are cautious: a node that a fault may have impaired does not count. So the cluster may
serve when it need not, but a trial never demands what is impossible.
"""

from collections.abc import Collection
from typing import NamedTuple, Optional

from .exemptions import Exemption

# What holds for a node is the kind of an event, or one of these:
FENCED = "fenced"  # The cluster has switched it off.
REBOOTS = "reboots"
DIVERGED = "diverged"  # It was a primary when a fault hit it, and needs the manual's repair.
NEWCOMER = "newcomer"  # It has joined, and may still lack the service's data.

OFF = {"power-cut", FENCED}
UNPLUGGED = {"cable-out", "dead-port", "switch-away"}  # From the clients' network.
SILENT = OFF | {"pause", REBOOTS}
STALLED = {"slow-disk", "hung-disk", "full-disk"}
NO_VOTE = SILENT | STALLED | {"one-way", "closed-tcp"}
NO_SERVICE = NO_VOTE | UNPLUGGED | {"crash-loop", "bad-edit", "drain", DIVERGED, NEWCOMER}
# A running service must not mind these.
GENTLE = {"slow-disk", "closed-udp", "bad-edit", "lag", "lost-archive"}
STOPS = {"stop", "offline", "instructed-offline"}


class Shape(NamedTuple):
    """What a workload needs."""
    nodes: int = 3
    networks: int = 1
    disk: str = ""  # What the shared disk holds: "witness" or "data".
    servers_needed: int = 1  # A synchronous commit needs two, and a safe promotion a majority.
    diverges: bool = False  # A lost primary needs a repair by hand.


class Situation(NamedTuple):
    shape: Shape
    nodes: dict[str, set[str]]  # For each member, what holds there now.
    modes: Collection[str]  # The acts for the whole service that may be in effect.

    def without(self, words: set[str]) -> "Situation":
        return self._replace(nodes={name: holds - words for name, holds in self.nodes.items()})

    def voters(self) -> list[str]:
        """The members that can surely vote and reach each other."""
        barred = NO_VOTE | (UNPLUGGED if self.shape.networks == 1 else set())
        return [name for name, holds in self.nodes.items() if not holds & barred]

    def has_majority(self) -> bool:
        if self.shape.disk == "witness" and len(self.nodes) == 2:
            if any("lost-path" not in self.nodes[name] for name in self.voters()):
                return True
        return 2 * len(self.voters()) > len(self.nodes)

    def fit_nodes(self) -> list[str]:
        barred = NO_SERVICE | ({"lost-path"} if self.shape.disk == "data" else set())
        return [name for name, holds in self.nodes.items() if not holds & barred]

    def can_serve(self) -> bool:
        return self.has_majority() and len(self.fit_nodes()) >= self.shape.servers_needed

    def exemption(self) -> Optional[Exemption]:
        """Why no service is owed; None if it is."""
        if self.modes:
            return Exemption.STOPPED if STOPS & set(self.modes) else Exemption.MAINTENANCE
        if self.can_serve():
            return None
        if self.without(STALLED).can_serve():
            return Exemption.STALLED_DISKS
        return Exemption.NO_FIT_NODE if self.has_majority() else Exemption.NO_QUORUM
