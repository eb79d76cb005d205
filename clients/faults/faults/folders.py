"""A node's data directory as a backup has it, and put back."""

import fnmatch
import pathlib
import shutil

# Of a running node, or of these tests: all else is data, whatever later versions add.
NO_DATA = ("*.sock", "*log", "*pid", "*lock", "holdfast.conf*", "run", "faults.control",
           "resources", "old-*", "monitor.reset", "monitor.init")


def data(folder: str | pathlib.Path) -> list[pathlib.Path]:
    return [p for p in sorted(pathlib.Path(folder).iterdir())
            if not any(fnmatch.fnmatch(p.name, n) for n in NO_DATA)]


def copy(source: str | pathlib.Path, target: str | pathlib.Path) -> None:
    """`target` has the data of `source` then, and none of its own."""
    target = pathlib.Path(target)
    target.mkdir(parents=True, exist_ok=True)
    for old in data(target):
        if old.is_dir():
            shutil.rmtree(old)
        else:
            old.unlink()
    for part in data(source):
        if part.is_dir():
            shutil.copytree(part, target / part.name)
        else:
            shutil.copy2(part, target / part.name)
