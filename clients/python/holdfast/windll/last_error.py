"""The last error of libclusapi, under the names that ctypes has for it on Windows."""

import ctypes
import errno
import functools
import threading

from ..codes import TEXTS, Code

SONAME = "libclusapi.so.0"


class _Copy(threading.local):
    """What ctypes keeps for functions with use_last_error, out of the reach of all others."""

    code = 0


_copy = _Copy()


@functools.cache
def _library() -> ctypes.CDLL:
    return ctypes.CDLL(SONAME)


def GetLastError() -> int:
    return int(_library().GetLastError())


def get_last_error() -> int:
    return _copy.code


def set_last_error(code: int) -> int:
    former, _copy.code = _copy.code, code
    return former


def lend_copy() -> None:
    """Before a call: a function that succeeds leaves the last error as it finds it."""
    _library().SetLastError(_copy.code)


def take_copy() -> None:
    _copy.code = GetLastError()


def FormatError(code: int | None = None) -> str:
    return TEXTS.get(GetLastError() if code is None else code, "<no description>")


class _WinError(OSError):
    winerror: int

    def __str__(self) -> str:
        return f"[WinError {self.winerror}] {self.strerror}"


class _NotFound(_WinError, FileNotFoundError):
    pass


class _Denied(_WinError, PermissionError):
    pass


_KINDS: dict[int, tuple[type[_WinError], int]] = {
    Code.ERROR_FILE_NOT_FOUND: (_NotFound, errno.ENOENT),
    Code.ERROR_PATH_NOT_FOUND: (_NotFound, errno.ENOENT),
    Code.ERROR_ACCESS_DENIED: (_Denied, errno.EACCES),
    Code.ERROR_INVALID_HANDLE: (_WinError, errno.EBADF),
}


def WinError(code: int | None = None, descr: str | None = None) -> OSError:
    code = GetLastError() if code is None else code
    kind, number = _KINDS.get(code, (_WinError, errno.EINVAL))
    error = kind(number, FormatError(code) if descr is None else descr)
    error.winerror = code
    return error
