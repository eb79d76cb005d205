"""The reading part of the module winreg, for HKEY_LOCAL_MACHINE\\Cluster: docs/api/python.md."""

import ctypes
import functools
from typing import Any

from . import last_error, loader

HKEY_CURRENT_USER, HKEY_LOCAL_MACHINE = 0xFFFFFFFF80000001, 0xFFFFFFFF80000002
KEY_READ, KEY_WOW64_64KEY = 0x20019, 0x100
REG_SZ, REG_EXPAND_SZ, REG_BINARY, REG_DWORD, REG_MULTI_SZ, REG_QWORD = 1, 2, 3, 4, 7, 11
_ERROR_MORE_DATA = 234
_NAME_LENGTH_MAX = 16384  # As on Windows, with the NUL.


@functools.cache
def _library() -> Any:
    return loader.WinDLL("advapi32")


def _call(name: str, key: "HKEYType | int", *arguments: object, also: int = 0) -> int:
    """Raises OSError unless the function returns 0 or `also`."""
    code: int = getattr(_library(), name)(ctypes.c_void_p(int(key)), *arguments)
    if code not in (0, also):
        raise last_error.WinError(code)
    return code


class HKEYType:
    def __init__(self, handle: int) -> None:
        self.handle = handle

    def __int__(self) -> int:
        return self.handle

    def __enter__(self) -> "HKEYType":
        return self

    def __exit__(self, *_: object) -> None:
        self.Close()

    def Close(self) -> None:
        handle, self.handle = self.handle, 0
        if handle:
            _call("RegCloseKey", handle)

    __del__ = Close


def OpenKey(key: HKEYType | int, sub_key: str, reserved: int = 0,
            access: int = KEY_READ) -> HKEYType:
    opened = ctypes.c_void_p()
    _call("RegOpenKeyExW", key, sub_key, reserved, access, ctypes.byref(opened))
    return HKEYType(opened.value or 0)


OpenKeyEx = OpenKey
CloseKey = HKEYType.Close


def QueryInfoKey(key: HKEYType) -> tuple[int, int, int]:
    keys, values, written = ctypes.c_uint32(), ctypes.c_uint32(), ctypes.c_uint64()
    _call("RegQueryInfoKeyW", key, None, None, None, ctypes.byref(keys), None, None,
          ctypes.byref(values), None, None, None, ctypes.byref(written))
    return keys.value, values.value, written.value


def _name_at(function: str, key: HKEYType, index: int) -> str:
    name = ctypes.create_unicode_buffer(_NAME_LENGTH_MAX)
    _call(function, key, index, name, ctypes.byref(ctypes.c_uint32(len(name))), *[None] * 4)
    return name.value


def EnumKey(key: HKEYType, index: int) -> str:
    return _name_at("RegEnumKeyExW", key, index)


def EnumValue(key: HKEYType, index: int) -> tuple[str, object, int]:
    name = _name_at("RegEnumValueW", key, index)
    return name, *QueryValueEx(key, name)


def _decode(data: bytes, kind: int) -> object:
    if kind in (REG_DWORD, REG_QWORD):
        return int.from_bytes(data, "little")
    if kind in (REG_SZ, REG_EXPAND_SZ):
        return data.decode("utf-32-le").partition("\0")[0]
    if kind == REG_MULTI_SZ:
        return [text for text in data.decode("utf-32-le").split("\0") if text]
    return data or None


def QueryValueEx(key: HKEYType, name: str | None) -> tuple[object, int]:
    kind, size = ctypes.c_uint32(), ctypes.c_uint32(256)
    while True:
        data = ctypes.create_string_buffer(size.value)
        if _call("RegQueryValueExW", key, name, None, ctypes.byref(kind), data, ctypes.byref(size),
                 also=_ERROR_MORE_DATA) == 0:
            return _decode(data.raw[:size.value], kind.value), kind.value
