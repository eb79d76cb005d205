"""What the generated methods of calls.py stand on."""

import enum
from collections.abc import Callable, Mapping
from typing import Any, Generic, TypeVar

from .proplist import Value

Params = dict[str, Any]
Instructions = bytes | Mapping[str, Value]
Texts = list[str] | tuple[str, ...]  # Not Sequence[str], which a single text would pass for.

# What a read and a change return: the result itself, or a coroutine for it.
Read = TypeVar("Read")
Changed = TypeVar("Changed")


class Kind(enum.Enum):
    """What a call does, which decides whether it may be sent again."""

    READS = enum.auto()
    COMMAND = enum.auto()  # The cluster applies it once, however many copies arrive.
    ACTS = enum.auto()  # Each copy has its effect.


class Answer(dict[str, Any]):
    """What a changing call has answered, mostly `code`, `index` and `detail`. For wait(), it
    remembers what was asked."""

    def __init__(self, method: str, params: Params, result: Mapping[str, Any] | None) -> None:
        super().__init__(result or {})
        self.method = method
        self.name: str | None = params.get("name")
        self.node: str | None = params.get("node")


class RegistryChange(dict[str, Any]):
    """What one command has changed in the registry: `number` and `changes`."""


class Family(Generic[Read, Changed]):
    """The calls whose names begin with the same word."""

    def __init__(self, read: Callable[[str, Params], Read],
                 change: Callable[[str, Params], Changed]) -> None:
        self._read = read
        self._change = change
