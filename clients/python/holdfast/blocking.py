"""The client whose calls block. Any thread may use a Cluster; Events are for one at a time."""

import concurrent.futures
import contextlib
import os
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any

from . import sockets, waiting
from .address import Address
from .calls import ClusterCalls
from .family import Answer, Params
from .follower import Event, Follower, Gap
from .lock import LOCK_S, Keep, Lock, is_failure
from .session import CALLS_AT_ONCE, Session
from .steps import Connect, Receive, Send, Sleep, Step, Steps, T, time_left


def _resolve(address: Address, deadline: float) -> list[sockets.Target]:
    """A look-up has no time-out of its own, so it is left to a thread that may outlive the wait."""
    found: concurrent.futures.Future[list[sockets.Target]] = concurrent.futures.Future()

    def look_up() -> None:
        try:
            found.set_result(sockets.resolve(address))
        except OSError as error:
            found.set_exception(error)

    threading.Thread(target=look_up, daemon=True).start()
    return found.result(time_left(deadline))


def _connect_to(target: sockets.Target, seconds: float) -> socket.socket:
    with sockets.connecting(target[0]) as made:
        made.settimeout(seconds)
        made.connect(target[1])
    return made


def _connect(address: Address, deadline: float) -> socket.socket:
    if address.is_unix:
        with sockets.unix_target(address.host) as target:
            return _connect_to(target, time_left(deadline))
    targets = _resolve(address, deadline)
    while len(targets) > 1:  # Each gets its share of the time, since one may never answer.
        share = time_left(deadline) / len(targets)
        with contextlib.suppress(OSError):
            return _connect_to(targets.pop(0), share)
    return _connect_to(targets[0], time_left(deadline))


def _perform(step: Step) -> Any:
    if isinstance(step, Connect):
        return _connect(step.address, step.deadline)
    if isinstance(step, (Send, Receive)):
        step.stream.settimeout(time_left(step.deadline))
        if isinstance(step, Send):
            return step.stream.sendall(step.data, socket.MSG_NOSIGNAL)
        return step.stream.recv(sockets.RECEIVE_BYTES)
    if isinstance(step, Sleep):
        return time.sleep(step.seconds)
    return step.function()


def _run(steps: Steps[T]) -> T:
    with contextlib.closing(steps):
        try:
            step = next(steps)
            while True:
                try:
                    result = _perform(step)
                except Exception as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(result)
        except StopIteration as end:
            value: T = end.value
            return value


class Events:
    """An iterator over events, and over a Gap wherever some were missed. After an error it can be
    used again, and goes on where it was."""

    def __init__(self, follower: Follower) -> None:
        self._follower = follower

    @property
    def position(self) -> tuple[int | None, int | None]:
        """`after` and `epoch` for a follow() that is to go on from here."""
        return self._follower.number, self._follower.epoch

    def poll(self, timeout: float | None) -> Event | Gap | None:
        """Returns the next item, or None after `timeout` seconds without one. A change of the node
        may take longer than that."""
        return _run(self._follower.next(timeout))

    def close(self) -> None:
        self._follower.close()

    def __iter__(self) -> "Events":
        return self

    def __next__(self) -> Event | Gap:
        item = self.poll(None)
        if item is None:
            raise StopIteration
        return item

    def __enter__(self) -> "Events":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Cluster(ClusterCalls[Any, Answer]):
    """A cluster. `with` connects at once; otherwise the first call does.

    `where` is `HOST[:PORT]`, several with commas, the path of a socket, `login:NAME`, or the name
    of the cluster or of a node. None is $HOLDFAST_SOCKET, else this machine's node, else the user's
    only login. A call is repeated for `timeout` seconds, at any node; None is $HOLDFAST_TIMEOUT_MS,
    else 30 s."""

    def __init__(self, where: str | os.PathLike[str] | None = None, *,
                 timeout: float | None = None) -> None:
        super().__init__(self._run_read, self._run_change)
        self._session = Session(where, timeout)
        self._turns = threading.Semaphore(CALLS_AT_ONCE)

    def _run_read(self, method: str, params: Params) -> Any:
        with self._turns:
            return _run(self._session.call(method, params))

    def _run_change(self, method: str, params: Params) -> Answer:
        with self._turns:
            return _run(self._session.change(method, params))

    def call(self, method: str, /, **params: Any) -> Any:
        """Makes a call by its name, and returns its result."""
        return self._run_read(method, params)

    def wait(self, answer: Answer, timeout: float | None = None) -> dict[str, Any]:
        """Waits until the operation that gave `answer` has ended and its group is at rest. Returns
        the group, resource or node. Raises OperationFailed unless that is as it was asked for, and
        Error with ERROR_TIMEOUT after `timeout` seconds; the operation goes on then."""
        return _run(waiting.wait(self._session, answer, timeout))

    def follow(self, after: int | None = None, epoch: int | None = None, *,
               candidates: bool = False, registry: bool = False) -> Events:
        """Follows the events from now on, or those after the number `after`. With `registry`, a
        RegistryChange comes between them for each change of the registry."""
        follower = Follower(self._session, after, epoch, candidates, registry)
        try:
            _run(follower.subscribe())
        except BaseException:
            follower.close()
            raise
        return Events(follower)

    @contextlib.contextmanager
    def locked(self, name: str, reason: str, *, keep: Keep | None = None,
               seconds: float = LOCK_S) -> Iterator[Lock]:
        """Keeps a resource running or stopped for the `with` block, or raises Error. A thread
        renews the lock, which expires `seconds` after this process was killed. A stopped resource
        stays locked in that case, and if the block raises an exception other than sys.exit(0)."""
        lock, done = Lock(self._session, name, reason, seconds, keep), threading.Event()

        def renew() -> None:
            while not done.wait(lock.pause):
                _run(lock.renew())

        _run(lock.take())
        keeper = threading.Thread(target=renew, daemon=True)
        failed = False
        try:
            keeper.start()
            yield lock
        except BaseException as error:
            failed = is_failure(error)
            raise
        finally:
            done.set()
            keeper.join()
            _run(lock.release(failed=failed))

    def close(self) -> None:
        self._session.close()

    def __enter__(self) -> "Cluster":
        _run(self._session.open())
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
