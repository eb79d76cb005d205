"""Values of the registry, in the conventions of Windows: docs/api/registry.md."""

import contextlib
import itertools
from collections.abc import Mapping
from typing import Any

from .proplist import encode_number, encode_text, encode_texts

SZ, EXPAND_SZ, BINARY, DWORD, MULTI_SZ, QWORD = 1, 2, 3, 4, 7, 11
NUMBER_BYTES = {DWORD: 4, QWORD: 8}


def _encoded(name: str, data: object, wanted: int | None) -> tuple[int, bytes]:
    """Returns the type and the bytes. The type is `wanted`, or else the usual one for `data`."""
    if isinstance(data, (bytes, bytearray, memoryview)):
        return BINARY if wanted is None else wanted, bytes(data)
    if isinstance(data, int):
        kind = QWORD if wanted == QWORD else DWORD
        encoded = encode_number(name, data, NUMBER_BYTES[kind])
    elif isinstance(data, str):
        kind, encoded = EXPAND_SZ if wanted == EXPAND_SZ else SZ, encode_text(data)
    else:
        kind, encoded = MULTI_SZ, encode_texts(name, data)
    if wanted not in (None, kind):
        raise TypeError(f"{name}: {data!r} cannot be stored as type {wanted!r}")
    return kind, encoded


def encode_step(position: int, step: Any) -> Any:
    """Returns a step of registry.write as the wire takes it. The node judges its form."""
    if not isinstance(step, Mapping) or step.get("data") is None:
        return step
    kind, data = _encoded(f"step {position}", step["data"], step.get("type"))
    return {**step, "type": kind, "data": data}


def registry_value(stored: Mapping[str, Any] | None) -> Any:
    """Returns the `data` of `stored` as the int, str or list of str that its `type` means. Data of
    another type, or that does not fit its type, stays bytes. None if there is no value or data."""
    if stored is None or stored["data"] is None:
        return None
    kind, data = stored["type"], stored["data"]
    if len(data) == NUMBER_BYTES.get(kind):
        return int.from_bytes(data, "little")
    if kind in (SZ, EXPAND_SZ, MULTI_SZ):
        with contextlib.suppress(UnicodeError):
            # A C program may leave out the last NUL, or store anything after it.
            pieces = data.decode("utf-16-le", "surrogatepass").split("\0")
            texts = list(itertools.takewhile(bool, pieces)) if kind == MULTI_SZ else pieces[:1]
            "".join(texts).encode()  # Raises for half of a surrogate pair.
            return texts if kind == MULTI_SZ else texts[0]
    return data
