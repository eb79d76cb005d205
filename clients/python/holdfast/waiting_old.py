"""Judges a call by the present state, if the node has no outcome of it. Core: see steps.py.

COMPAT(level 3): nodes of 0.1.0 keep no outcomes.
"""

from typing import Any

from .codes import Code
from .errors import Error, OperationFailed
from .family import Answer
from .session import Session
from .steps import Steps

Object = dict[str, Any]

# The state in which an operation is to leave its group or resource; None: any but Failed.
WANTED = {"group.online": "Online", "group.offline": "Offline", "group.move": None,
          "resource.online": "Online", "resource.offline": "Offline", "resource.restart": "Online"}


def _is_under_way(session: Session, answer: Answer) -> Steps[bool]:
    if answer.get("code") not in (Code.ERROR_IO_PENDING, Code.ERROR_CLUSTER_GROUP_QUEUED):
        return False
    try:
        yield from session.call("operation.get", {"id": answer["index"]})
    except Error as error:
        if error.code != Code.ERROR_NOT_FOUND:
            raise
        return False
    return True


def _is_on_its_way(group: Object) -> bool:
    return bool(group["state"] == "Pending" or group["recovers"])


def _is_at_rest(group: Object, wanted: str | None) -> bool:
    """A resource may be pending even if its group is Failed."""
    return not (_is_on_its_way(group)
                or (wanted == "Offline" and group["may_still_run"])
                or any(r["state"].endswith("Pending") and not r["waits_turn"]
                       for r in group["resources"]))


def _failure(code: int, message: str, ended: Object) -> OperationFailed:
    error = OperationFailed(code, message)
    error.ended = ended
    return error


def _judge(answer: Answer, ended: Object, resources: list[Object]) -> Object:
    wanted = WANTED[answer.method]
    # A resource that cannot be stopped stays Online, which a restart or a move would pass for.
    stayed = [r for r in resources
              if r["cause"] == "stayed-online" and r["operation"] >= answer["index"]]
    is_there = answer.node is None or answer.node.lower() == (ended["owner"] or "").lower()
    is_well = ended["state"] == wanted if wanted else ended["state"] != "Failed"
    if is_there and is_well and not stayed:
        return ended
    message = f"{answer.method} has left {ended['name']} {ended['state']} on {ended['owner']}"
    for resource in stayed + [r for r in resources if r["state"] == "Failed"]:
        raise _failure(resource["code"] or Code.ERROR_RESOURCE_FAILED,
                       f"{message}: resource {resource['name']}: {resource['text']}", ended)
    raise _failure(Code.ERROR_RESOURCE_FAILED, message, ended)


def _look_at_drain(session: Session, answer: Answer) -> Steps[Object | None]:
    node: Object = yield from session.call("node.get", {"name": answer.name})
    if "drain-failed" in node["status"]:
        raise _failure(Code.ERROR_RESOURCE_FAILED, f"the drain of {node['name']} has failed", node)
    if "drain-completed" not in node["status"]:
        if "drain-in-progress" in node["status"]:
            return None
        if answer.get("code") == Code.ERROR_IO_PENDING:  # The node was lost or resumed.
            raise _failure(Code.ERROR_OPERATION_ABORTED,
                           f"the drain of {node['name']} was aborted", node)
        return node
    # The drain is completed once the groups have left. They may still be starting elsewhere.
    why = yield from session.call("why.get", {"name": answer.name, "kind": "node"})
    moved = (group for group in why["groups"] if group["owner"] != node["name"])
    return None if any(map(_is_on_its_way, moved)) else node


def _look_at_operation(session: Session, answer: Answer) -> Steps[Object | None]:
    if (yield from _is_under_way(session, answer)):
        return None
    wanted = WANTED[answer.method]
    if answer.method.startswith("group."):
        group = yield from session.call("group.get", {"name": answer.name})
        return _judge(answer, group, group["resources"]) if _is_at_rest(group, wanted) else None
    # Resources that depend on this one stop and start with it, so the whole group counts.
    resource = yield from session.call("resource.get", {"name": answer.name})
    group = yield from session.call("group.get", {"name": resource["group"]})
    if not _is_at_rest(group, wanted):
        return None
    resource = yield from session.call("resource.get", {"name": answer.name})
    return _judge(answer, resource, [resource, *group["resources"]])


def judge_by_state(session: Session, answer: Answer) -> Steps[Object | None]:
    """Returns None while the operation goes on."""
    look = _look_at_operation if answer.method in WANTED else _look_at_drain
    return (yield from look(session, answer))
