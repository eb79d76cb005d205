"""Checks the outcomes of the clients' calls. Each check returns what is wrong, in words."""

import contextlib
import time
from collections.abc import Iterable, Iterator
from typing import Any

from faults.backend import Backend
from faults.rpc import Broken, Refused, Rpc

from .overlap import LATE, MS, Freeze, Life

Call = dict[str, Any]  # As history.py records it.
Outcomes = dict[int, dict[str, Any]]  # The answers of operation.get, by id.

COMPARED = 1000  # The latest calls. The cluster keeps the outcomes of four times as many.


def read(cluster: Backend, node: str, ids: list[int]) -> Outcomes:
    with contextlib.closing(Rpc(cluster.socket(node), 10)) as rpc:
        rpc.call("node.list")  # After this linearizable read, the replica is up to date.
        return {i: rpc.call("operation.get", id=i, ended=True, stale=True) for i in ids}


def disagreements(calls: list[Call], by_node: dict[str, Outcomes]) -> Iterator[str]:
    """An outcome that a client has seen must not change."""
    for call in calls:
        views = {node: found[call["index"]] for node, found in by_node.items()}
        first = next(iter(views.values()))
        name = f"call {call['index']} ({call['op'][0]} {call['key']})"
        if not all(view["ended"] for view in views.values()):
            yield f"{name} has no outcome"
        elif any(view != first for view in views.values()):
            yield f"the nodes disagree on the outcome of {name}: {views}"
        elif call.get("outcome", first["outcome"]) != first["outcome"]:
            yield f"the outcome of {name} was {call['outcome']}, and is now {first['outcome']}"


def accepted(calls: Iterable[Call]) -> list[Call]:
    return sorted((c for c in calls if "index" in c), key=lambda c: c["index"])[-COMPARED:]


def agree(cluster: Backend, calls: list[Call], seconds: float) -> list[str]:
    """Wait until each accepted call has an outcome, the same on all nodes."""
    calls = accepted(calls)
    ids = [c["index"] for c in calls]
    end = time.monotonic() + seconds
    while True:
        try:
            wrong = list(disagreements(calls, {n: read(cluster, n, ids) for n in cluster.names}))
        except (Broken, Refused) as e:
            wrong = [f"the outcomes cannot be read: {e}"]
        if not wrong or time.monotonic() > end:
            return wrong
        time.sleep(0.5)


def done_offlines(calls: Iterable[Call]) -> list[Call]:
    return [c for c in calls if c["op"] == ["offline"] and c.get("outcome") == "done"]


def survivors(calls: list[Call], lives: list[Life], freezes: list[Freeze]) -> Iterator[str]:
    """Find services that started before an offline call, and ran after it was seen to be done.

    A service that was frozen runs for a moment after the thaw; overlap.py checks that. A service
    that was killed may have lost its lease, which a busy machine enforces late."""
    awake = [life for life in lives if not any(
        f.node == life.node and life.times[0] <= f.start <= life.times[-1] for f in freezes)]
    for call in done_offlines(calls):
        for life in awake:
            late = life.times[-1] - call["seen"]
            if life.group == call["key"] and life.times[0] < call["start"] and \
                    late > (0 if life.stopped else LATE):
                yield (f"{life.group} ran on {life.node} (pid {life.pid}) for {late / MS:.1f} ms "
                       f"after its offline, call {call['index']}, was done")
