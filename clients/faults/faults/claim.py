"""Who makes random faults in a cluster: a lock on a file in the cluster's directory. It ends with
its process, however that ends."""

import contextlib
import fcntl
import itertools
import os
import pathlib
import time
from collections.abc import Iterator
from typing import IO

from .errors import FaultError

NAME = "random.lock"
FOLDER = "random"  # What it writes down meanwhile.
TRIES = 10  # holder() has the lock for a moment, too.


def is_there(file: IO[str]) -> bool:
    """False if an open file has been removed: its lock is worth nothing then."""
    with contextlib.suppress(FileNotFoundError):
        return os.path.samestat(os.fstat(file.fileno()), os.stat(file.name))
    return False


@contextlib.contextmanager
def claimed(folder: pathlib.Path) -> Iterator[None]:
    """Be the only one meanwhile; FaultError tells who is."""
    with contextlib.ExitStack() as files:
        for left in itertools.count(TRIES - 1, -1):
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            try:
                file = files.enter_context(open(folder / NAME, "a+", encoding="utf-8"))
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                if is_there(file):
                    break
            except FileNotFoundError:  # Removed with its directory.
                continue
            except BlockingIOError as e:
                if left <= 0:
                    raise FaultError(f"{holder(folder)} is already injecting random faults into "
                                     "this cluster; wait for it, or stop it with SIGTERM: it heals "
                                     "first") from e
                time.sleep(0.02)
        file.truncate(0)
        file.write(f"process {os.getpid()} (since {time.strftime('%H:%M:%S')})")
        file.flush()
        yield


def holder(folder: pathlib.Path) -> str:
    """In words; "" if nobody makes any."""
    try:
        with open(folder / NAME, encoding="utf-8") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return file.read() or "another process"
    except FileNotFoundError:
        pass
    return ""
