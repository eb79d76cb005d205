"""Finding the cluster that a name means, as in clients/clusapi/locate.c. Core: see steps.py."""

import contextlib
import socket

from .connection import Connection
from .errors import Error
from .family import Kind
from .route import find_route
from .steps import Steps, work


def _is_same_host(a: str, b: str) -> bool:
    """Compares two names of hosts, one of which may have a domain."""
    short, long = sorted((a.lower(), b.lower()), key=len)
    return short != "" and f"{long}.".startswith(f"{short}.")


def _is_this_machine(name: str) -> bool:
    return _is_same_host(name, socket.gethostname()) or name.lower() in ("localhost", ".")


def _open(where: str, timeout: float) -> Steps[Connection]:
    connection = Connection((yield from work(lambda: find_route(where))))
    yield from connection.open_first(timeout)
    return connection


def _open_known(name: str, timeout: float) -> Steps[Connection | None]:
    """Looks for a cluster or node called `name` in the clusters that the user reaches without DNS:
    the default one, and that of a login with this name."""
    for where in ("", f"login:{name}"):
        with contextlib.suppress(Error), contextlib.ExitStack() as undo:
            connection = yield from _open(where, timeout)
            undo.callback(connection.close)
            status = yield from connection.call("cluster.status", {"stale": True}, Kind.READS,
                                                timeout)
            if any(_is_same_host(name, named.get("name") or "")
                   for named in [status, *(status.get("nodes") or [])]):
                undo.pop_all()
                return connection
    return None


def locate(where: str, timeout: float) -> Steps[Connection]:
    """Returns an open connection to the cluster that `where` means. "" is the default cluster."""
    where = where.lstrip("\\")  # Windows programs may put two backslashes before a computer.
    try:
        # A host comes first: another cluster may have a node with the same name as one of ours.
        return (yield from _open(where, timeout))
    except Error:
        if not where or any(mark in where for mark in ":/,"):
            raise
        if known := (yield from _open_known(where, timeout)):
            return known
        if not _is_this_machine(where):
            raise
    return (yield from _open("", timeout))
