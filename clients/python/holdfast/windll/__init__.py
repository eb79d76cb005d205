"""Lets ctypes wrappers that were written for clusapi.dll use libclusapi.so: docs/api/python.md.

Importing this module adds to ctypes what it has only on Windows, and gives ctypes.wintypes the
widths of Windows. It also provides the module winreg. Import it before the wrapper.
"""

import builtins
import ctypes
import ctypes.wintypes
import importlib
import mimetypes  # noqa: F401  It would take a winreg for a sign of Windows, so it comes first.
import sys

from . import last_error, loader, winreg


def narrow_long() -> None:
    """Makes ctypes.c_long and c_ulong 32 bits wide, for wrappers that define DWORD themselves.
    This breaks modules that are imported afterwards and call libraries of Linux with a `long`."""
    vars(ctypes).update(c_long=ctypes.c_int32, c_ulong=ctypes.c_uint32)


def _narrow_wintypes() -> None:
    """Runs ctypes.wintypes again with a narrow `long`: its pointers and structures follow then."""
    wide = {"c_long": ctypes.c_long, "c_ulong": ctypes.c_ulong}
    narrow_long()
    try:
        importlib.reload(ctypes.wintypes)
    finally:
        vars(ctypes).update(wide)


_narrow_wintypes()
sys.modules.setdefault("winreg", winreg)
vars(builtins).update(WindowsError=OSError)
vars(ctypes).update(
    WinDLL=loader.WinDLL, windll=ctypes.LibraryLoader(loader.WinDLL),
    OleDLL=loader.OleDLL, oledll=ctypes.LibraryLoader(loader.OleDLL),
    WINFUNCTYPE=loader.WINFUNCTYPE, HRESULT=loader.HRESULT,
    GetLastError=last_error.GetLastError, FormatError=last_error.FormatError,
    WinError=last_error.WinError, get_last_error=last_error.get_last_error,
    set_last_error=last_error.set_last_error)
