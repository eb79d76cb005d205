"""What the core asks its driver to do.

A function of the core is a generator. It yields a step, and gets the step's result, or has its
OSError thrown in. A driver that is interrupted closes the generator. So the same code serves
blocking.py and aio.py. Deadlines are times of now().
"""

import time
from collections.abc import Callable, Generator
from typing import Any, NamedTuple, Protocol, TypeVar

from .address import Address

T = TypeVar("T")


def now() -> float:
    """Seconds on a clock that goes on while the machine sleeps, as the cluster's time does."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def time_left(deadline: float) -> float:
    """Returns the seconds until `deadline`. They are never 0, which to a socket is no time-out."""
    return max(deadline - now(), 0.001)


class Stream(Protocol):
    """A driver's connection. The core only hands it back, and closes it, which never waits."""

    def close(self) -> None: ...


class Connect(NamedTuple):
    """The result is a Stream."""

    address: Address
    deadline: float


class Send(NamedTuple):
    stream: Any
    data: bytes
    deadline: float


class Receive(NamedTuple):
    """The result is some bytes; none at the end of the stream. A time-out loses nothing."""

    stream: Any
    deadline: float


class Sleep(NamedTuple):
    seconds: float


class Work(NamedTuple):
    """The result is that of `function`, which may wait for a disk."""

    function: Callable[[], Any]


Step = Connect | Send | Receive | Sleep | Work
Steps = Generator[Step, Any, T]


def work(function: Callable[[], T]) -> Steps[T]:
    result: T = yield Work(function)
    return result
