"""The connections of one Cluster object. Core: see steps.py. Any thread."""

import os
import threading
from collections.abc import Mapping
from typing import Any

from .calls import KINDS
from .codes import Code
from .connection import Connection
from .errors import Error
from .family import Answer, Kind, Params
from .locate import locate
from .proplist import property_list
from .registry import encode_step
from .route import Route
from .steps import Steps

CALLS_AT_ONCE = 8  # Each takes a connection. The drivers let further calls wait.
TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX = 30000, 3600000


def _timeout_wanted() -> float:
    text = os.environ.get("HOLDFAST_TIMEOUT_MS", "")
    is_valid = text.isdecimal() and int(text) <= TIMEOUT_MS_MAX
    return (int(text) if is_valid else TIMEOUT_MS_DEFAULT) / 1000


def _for_the_wire(method: str, given: Params) -> Params:
    params = {key: value for key, value in given.items() if value is not None}
    if isinstance(params.get("instructions"), Mapping):
        params["instructions"] = property_list(params["instructions"])
    if isinstance(params.get("properties"), Mapping):
        params["properties"] = {name: int(value) if isinstance(value, bool) else value
                                for name, value in params["properties"].items()}
    if method == "registry.write" and isinstance(params.get("steps"), (list, tuple)):
        params["steps"] = [encode_step(i, step) for i, step in enumerate(params["steps"])]
    return params


class Session:
    def __init__(self, where: str | os.PathLike[str] | None, timeout: float | None) -> None:
        self.timeout = _timeout_wanted() if timeout is None else timeout
        self.is_closed = False
        if isinstance(where, os.PathLike):
            where = os.path.abspath(where)
        if not isinstance(where, str | None):
            raise TypeError(f"`where` is a str or a path, not {where!r}: "
                            'give several nodes as "n1,n2"')
        self._where = where or ""
        self._route: Route | None = None  # None until a node has answered.
        self._idle: list[Connection] = []
        self._pid = os.getpid()
        self._lock = threading.Lock()

    def close(self) -> None:
        with self._lock:
            self.is_closed = True
            while self._idle:
                self._idle.pop().close()

    def check_open(self) -> None:
        if self.is_closed:
            raise Error(Code.ERROR_INVALID_HANDLE, "this Cluster was closed")

    def open(self) -> Steps[Route]:
        """Finds the cluster, unless that has been done."""
        self.check_open()
        if self._route is None:
            first = yield from locate(self._where, self.timeout)
            self._route = first.route
            self._give(first)
        return self._route

    def _take(self, route: Route) -> Connection:
        with self._lock:
            # After a fork, parent and child would share client ids and get each other's answers.
            while self._pid != os.getpid() and self._idle:
                self._idle.pop().close()
            self._pid = os.getpid()
            return self._idle.pop() if self._idle else Connection(route)

    def _give(self, connection: Connection) -> None:
        with self._lock:
            if self.is_closed:
                connection.close()
            else:
                self._idle.append(connection)

    def call(self, method: str, params: Params) -> Steps[Any]:
        if method == "events.follow":
            raise ValueError("events need a connection of their own: use follow()")
        params = _for_the_wire(method, params)
        # A call of a later version may do anything, so it is not sent twice.
        kind = KINDS.get(method, Kind.ACTS)
        connection = self._take((yield from self.open()))
        try:
            return (yield from connection.call(method, params, kind, self.timeout))
        finally:
            self._give(connection)

    def change(self, method: str, params: Params) -> Steps[Answer]:
        return Answer(method, params, (yield from self.call(method, params)))
