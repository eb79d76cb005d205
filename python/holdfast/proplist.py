"""Property lists in the 16-bit layout of the wire: docs/property-lists.md."""

import struct
from collections.abc import Mapping

Value = int | str | bytes | list[str] | tuple[str, ...]

NAME, BINARY, DWORD, SZ, MULTI_SZ = 0x00040003, 0x00010001, 0x00010002, 0x00010003, 0x00010005
END_MARK = bytes(4)


def _text(text: str) -> bytes:
    if "\0" in text:
        raise ValueError(f"a text of a property list cannot have a NUL: {text!r}")
    return (text + "\0").encode("utf-16-le")


def _item(syntax: int, data: bytes) -> bytes:
    return struct.pack("<II", syntax, len(data)) + data + bytes(-len(data) % 4)


def _value(name: str, value: object) -> bytes:
    if isinstance(value, int):
        if not 0 <= value <= 0xFFFFFFFF:
            raise ValueError(f"{name}: {value} is no DWORD")
        return _item(DWORD, struct.pack("<I", value))
    if isinstance(value, str):
        return _item(SZ, _text(value))
    if isinstance(value, bytes):
        return _item(BINARY, value)
    if not isinstance(value, (list, tuple)) or not all(isinstance(v, str) for v in value):
        raise TypeError(f"{name}: a value is an int, a str, bytes or a list of str")
    if "" in value:
        raise ValueError(f"{name}: an empty text would end the list of texts")
    return _item(MULTI_SZ, b"".join(map(_text, value or [""])) + _text(""))


def property_list(properties: Mapping[str, Value]) -> bytes:
    """Encodes an int as DWORD, a str as SZ, bytes as BINARY and a list of str as MULTI_SZ."""
    if "" in properties:
        raise ValueError("a property needs a name")
    return struct.pack("<I", len(properties)) + b"".join(
        _item(NAME, _text(name)) + _value(name, value) + END_MARK
        for name, value in properties.items())
