"""A bit of a log's file that is another one than was written."""

import contextlib
import os
import pathlib
import re

from .errors import FaultError

CLOSED = re.compile(r"\d{16}-\d{16}")
OPEN = re.compile(r"open-\d+")
SNAPSHOT = re.compile(r"snapshot-\d+-\d+-\d+")
HEADER_BYTES = 8
BIT = 0x10


def used_bytes(path):
    """Without the zeros that segments are prepared with."""
    try:
        return len(path.read_bytes().rstrip(b"\0"))
    except FileNotFoundError:
        return 0  # Closed and renamed meanwhile.


def newest(folder, kind):
    """A closed segment rather than an open one, which may be written on."""
    for pattern in (CLOSED, OPEN) if kind == "segment" else (SNAPSHOT,):
        found = [p for p in pathlib.Path(folder).glob("*")
                 if pattern.fullmatch(p.name) and used_bytes(p) > HEADER_BYTES]
        if found:
            return max(found, key=lambda p: p.name)
    raise FaultError(f"{folder} has no {kind} to corrupt; write more first (a snapshot is taken "
                     f"after some thousand entries)")


def flip(folder, kind):
    """What where() and mend() need."""
    path = newest(folder, kind)
    offset = max(HEADER_BYTES, used_bytes(path) // 2)
    with open(path, "r+b") as f:
        f.seek(offset)
        was = f.read(1)[0]
        f.seek(offset)
        f.write(bytes([was ^ BIT]))
    return {"path": str(path), "inode": path.stat().st_ino, "offset": offset, "was": was,
            "is": was ^ BIT}


def where(flipped):
    """The file in which the byte still is as it was left; None if that has been replaced. An open
    segment gets another name when it is closed."""
    path, inode = pathlib.Path(flipped["path"]), flipped.get("inode")
    for file in (path, *path.parent.glob("*")) if inode else (path,):
        with contextlib.suppress(OSError), open(file, "rb") as f:
            if inode in (None, os.fstat(f.fileno()).st_ino):
                f.seek(flipped["offset"])
                return file if f.read(1) == bytes([flipped["is"]]) else None
    return None


def mend(flipped):
    file = where(flipped)
    if file:
        with open(file, "r+b") as f:
            f.seek(flipped["offset"])
            f.write(bytes([flipped["was"]]))
