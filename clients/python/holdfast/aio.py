"""The client for asyncio. It is holdfast.Cluster with `await`, `async with` and `async for`.

A call may be cancelled at any time. A change may have been made then.
"""

import asyncio
import contextlib
import os
import socket
from collections.abc import AsyncIterator, Coroutine
from typing import Any

from . import sockets, waiting
from .address import Address
from .calls import ClusterCalls
from .family import Answer, Params
from .follower import Event, Follower, Gap
from .lock import LOCK_S, Keep, Lock, is_failure
from .session import CALLS_AT_ONCE, Session
from .steps import Connect, Receive, Send, Sleep, Step, Steps, T, time_left

__all__ = ["Cluster", "Events"]


async def _connect_to(target: sockets.Target, seconds: float) -> socket.socket:
    with sockets.connecting(target[0]) as made:
        made.setblocking(False)
        async with asyncio.timeout(seconds):
            await asyncio.get_running_loop().sock_connect(made, target[1])
    return made


async def _connect(address: Address, deadline: float) -> socket.socket:
    if address.is_unix:
        with sockets.unix_target(address.host) as target:
            return await _connect_to(target, time_left(deadline))
    async with asyncio.timeout(time_left(deadline)):
        targets = await asyncio.to_thread(sockets.resolve, address)
    while len(targets) > 1:  # Each gets its share of the time, since one may never answer.
        share = time_left(deadline) / len(targets)
        with contextlib.suppress(OSError):
            return await _connect_to(targets.pop(0), share)
    return await _connect_to(targets[0], time_left(deadline))


async def _receive(stream: socket.socket, deadline: float) -> bytes:
    """Waits first and reads afterwards. sock_recv() would lose what it has read if it is cancelled
    in the same turn of the loop."""
    loop, readable, descriptor = asyncio.get_running_loop(), asyncio.Event(), stream.fileno()
    while True:
        readable.clear()
        loop.add_reader(descriptor, readable.set)
        try:
            async with asyncio.timeout(time_left(deadline)):
                await readable.wait()
        except TimeoutError:
            if not readable.is_set():  # A busy loop may find both the data and the time-out due.
                raise
        finally:
            loop.remove_reader(descriptor)
        with contextlib.suppress(BlockingIOError):
            return stream.recv(sockets.RECEIVE_BYTES)


async def _perform(step: Step) -> Any:
    if isinstance(step, Connect):
        return await _connect(step.address, step.deadline)
    if isinstance(step, Send):
        async with asyncio.timeout(time_left(step.deadline)):
            return await asyncio.get_running_loop().sock_sendall(step.stream, step.data)
    if isinstance(step, Receive):
        return await _receive(step.stream, step.deadline)
    if isinstance(step, Sleep):
        return await asyncio.sleep(step.seconds)
    return await asyncio.to_thread(step.function)


async def _run(steps: Steps[T]) -> T:
    with contextlib.closing(steps):
        try:
            step = next(steps)
            while True:
                try:
                    result = await _perform(step)
                except Exception as error:
                    step = steps.throw(error)
                else:
                    step = steps.send(result)
        except StopIteration as end:
            value: T = end.value
            return value


class Events:
    """As holdfast.Events, for one task at a time: cancel that task to stop it. Following begins
    with `async with`, or else with the first item that is asked for."""

    def __init__(self, follower: Follower) -> None:
        self._follower = follower

    @property
    def position(self) -> tuple[int | None, int | None]:
        return self._follower.number, self._follower.epoch

    async def poll(self, timeout: float | None) -> Event | Gap | None:
        return await _run(self._follower.next(timeout))

    def close(self) -> None:
        self._follower.close()

    def __aiter__(self) -> "Events":
        return self

    async def __anext__(self) -> Event | Gap:
        item = await self.poll(None)
        if item is None:
            raise StopAsyncIteration
        return item

    async def __aenter__(self) -> "Events":
        try:
            await _run(self._follower.subscribe())
        except BaseException:
            self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class Cluster(ClusterCalls[Coroutine[Any, Any, Any], Coroutine[Any, Any, Answer]]):
    """As holdfast.Cluster, for the tasks of one loop."""

    def __init__(self, where: str | os.PathLike[str] | None = None, *,
                 timeout: float | None = None) -> None:
        super().__init__(self._run_read, self._run_change)
        self._session = Session(where, timeout)
        self._turns = asyncio.Semaphore(CALLS_AT_ONCE)

    async def _run_read(self, method: str, params: Params) -> Any:
        async with self._turns:
            return await _run(self._session.call(method, params))

    async def _run_change(self, method: str, params: Params) -> Answer:
        async with self._turns:
            return await _run(self._session.change(method, params))

    async def call(self, method: str, /, **params: Any) -> Any:
        return await self._run_read(method, params)

    async def wait(self, answer: Answer, timeout: float | None = None) -> dict[str, Any]:
        return await _run(waiting.wait(self._session, answer, timeout))

    def follow(self, after: int | None = None, epoch: int | None = None, *,
               candidates: bool = False, registry: bool = False) -> Events:
        return Events(Follower(self._session, after, epoch, candidates, registry))

    @contextlib.asynccontextmanager
    async def locked(self, name: str, reason: str, *, keep: Keep | None = None,
                     seconds: float = LOCK_S) -> AsyncIterator[Lock]:
        lock, done = Lock(self._session, name, reason, seconds, keep), asyncio.Event()

        async def renew() -> None:
            while not done.is_set():
                try:
                    await asyncio.wait_for(done.wait(), lock.pause)
                except TimeoutError:
                    await _run(lock.renew())

        await _run(lock.take())
        keeper = asyncio.create_task(renew())
        failed = False
        try:
            yield lock
        except BaseException as error:
            failed = is_failure(error)
            raise
        finally:
            done.set()
            await keeper
            await _run(lock.release(failed=failed))

    def close(self) -> None:
        self._session.close()

    async def __aenter__(self) -> "Cluster":
        await _run(self._session.open())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()
