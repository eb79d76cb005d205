"""WinDLL and its kin, on libclusapi.so."""

import ctypes
import functools
import ntpath
import os
from typing import Any, ClassVar

from . import last_error

LIBRARIES = ("clusapi", "resutils", "kernel32", "advapi32")
ERROR_PROC_NOT_FOUND = 127

_Function: Any = vars(ctypes)["_CFuncPtr"]


def _after_call(result: object, function: Any, arguments: object) -> object:
    last_error.take_copy()
    check = function.errcheck
    # To return the arguments tells ctypes to go on as it does without an errcheck.
    return arguments if check is None else check(result, function, arguments)


class _KeepsLastError:
    """The part of a function with use_last_error. The wrapper's errcheck runs inside the call, and
    asks for the error. So ctypes gets an errcheck that copies the error and then runs that one."""

    errcheck = None  # Hides that of ctypes from the wrapper.

    def __call__(self, *arguments: object, **named: object) -> object:
        _Function.errcheck.__set__(self, _after_call)
        last_error.lend_copy()
        return _Function.__call__(self, *arguments, **named)


def _function_type(use_errno: bool, use_last_error: bool, **members: object) -> Any:
    flags = ctypes.CFUNCTYPE(None, use_errno=use_errno)._flags_  # type: ignore[attr-defined]
    bases = (_KeepsLastError, _Function) if use_last_error else (_Function,)
    return type(_Function)("WinFunctionType", bases, {"_flags_": flags, **members})


@functools.cache
def WINFUNCTYPE(restype: object, *argtypes: object, use_errno: bool = False,
                use_last_error: bool = False) -> Any:
    return _function_type(use_errno, use_last_error, _restype_=restype, _argtypes_=argtypes)


class _Missing:
    """A function that libclusapi does not have. Wrappers declare all their functions when they are
    imported, so only a call fails. The object is false."""

    def __init__(self, name: str) -> None:
        self.__name__ = name

    def __bool__(self) -> bool:
        return False

    def __call__(self, *_: object) -> None:
        raise last_error.WinError(ERROR_PROC_NOT_FOUND,
                                  f"{last_error.SONAME} has no function {self.__name__}")


class HRESULT(ctypes.c_int32):
    def _check_retval_(self) -> int:
        if self.value < 0:
            raise last_error.WinError(self.value)
        return self.value


class WinDLL(ctypes.CDLL):
    _func_restype_: ClassVar[Any] = ctypes.c_int

    def __init__(self, name: str | os.PathLike[str], mode: int = ctypes.DEFAULT_MODE,
                 handle: int | None = None, use_errno: bool = False, use_last_error: bool = False,
                 winmode: int | None = None) -> None:
        if ntpath.basename(name).lower().removesuffix(".dll") not in LIBRARIES:
            raise FileNotFoundError(f"Could not find module {os.fspath(name)!r}: holdfast.windll "
                                    f"has only {', '.join(LIBRARIES)}")
        super().__init__(last_error.SONAME, mode, handle)
        vars(self)["_FuncPtr"] = _function_type(use_errno, use_last_error,
                                                _restype_=self._func_restype_)

    def __getitem__(self, name: str) -> Any:
        try:
            return super().__getitem__(name)
        except AttributeError:
            if name.startswith("_"):  # ctypes and others probe for such attributes.
                raise
            return _Missing(name)


class OleDLL(WinDLL):
    _func_restype_ = HRESULT
