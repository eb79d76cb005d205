"""Reads the cluster's own verdict on its groups from `cluster.overview`. Pure.

The tool has no definition of health of its own: that would not know spares, standbys, or whatever
the cluster learns next.
"""

from typing import Any, NamedTuple

Json = dict[str, Any]

SERVING, BUSY, BROKEN, IDLE = "serving", "busy", "broken", "idle"
RUNNING = ("Online", "PartialOnline")


class Badge(NamedTuple):
    """A group's status badge. `node` is empty for a set, and for a group that no node can host."""
    node: str
    mark: str
    word: str
    since_ms: int


def badges_of(overview: Json) -> dict[str, Badge]:
    """Of all groups, members and sets, by name."""
    placed = [(node["name"], brief) for node in overview["nodes"] for brief in node["groups"]]
    unplaced = [("", brief) for brief in [*overview["unplaced"], *overview.get("sets", ())]]
    return {brief["name"]: Badge(node, brief["mark"], brief["word"], brief["since_ms"])
            for node, brief in [*placed, *unplaced]}


def is_as_wanted(group: Json, badge: Badge) -> bool:
    """A group keeps a warning for ten minutes after repeated failures, although it runs."""
    return badge.mark in ("ok", "off") or \
        badge.mark == "warning" and group["state"] == group["persistent"]


def status_of(group: Json, badge: Badge) -> str:
    if is_as_wanted(group, badge):
        return SERVING if group["state"] in RUNNING else IDLE
    return BUSY if badge.mark == "busy" else BROKEN


def unready_standbys(resources: list[Json]) -> dict[str, str]:
    """The running copies that could not be promoted now, each with a sentence."""
    return {r["name"]: f"{r['name']} cannot take over: {r['replication_text'] or r['score']}"
            for r in resources if r.get("role") == "unpromoted" and not r["can_take_over"]}
