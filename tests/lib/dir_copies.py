"""Copies and restores the data directories of nodes, and starts daemons on them."""

import contextlib
import os
import shutil
import signal
import struct
import subprocess

from harness import BIN, copy_in_use
from ports import free_port

UNUSABLE = 71


@contextlib.contextmanager
def started(config):
    """A daemon without a parent, so that its exit status can be seen."""
    with subprocess.Popen([BIN / "holdfastd", "--foreground", "--config", config],
                          stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as daemon:
        try:
            yield daemon
        finally:
            daemon.kill()
            with contextlib.suppress(OSError, ValueError):  # What it had started outlives it.
                os.kill(int((config.parent / "monitor.pid").read_text()), signal.SIGKILL)


def folder_of(cluster, node):
    """What a backup has of it: files, and neither sockets nor what says who runs."""
    copy = cluster.dir / f"{node}.copy"
    copy_in_use(cluster.dir / node, copy, "monitor.log")
    return copy


def frozen_folder_of(cluster, node):
    """As a snapshot of the file system has it, while the node runs."""
    daemon = cluster.pid(node)
    os.kill(daemon, signal.SIGSTOP)
    try:
        return folder_of(cluster, node)
    finally:
        os.kill(daemon, signal.SIGCONT)


def set_back_image(cluster, node, copy):
    """As an image of the file system would: the files are those that they were."""
    folder = cluster.dir / node
    for path in sorted(folder.rglob("*"), reverse=True):
        kept = copy / path.relative_to(folder)
        if path.name in ("log", "holdfast.conf") or (path.is_dir() and kept.exists()):
            continue
        if not kept.exists():
            path.rmdir() if path.is_dir() else path.unlink()
        else:
            with path.open("r+b") as file:
                file.write(kept.read_bytes())
                file.truncate()
    for kept in copy.rglob("*"):
        path = folder / kept.relative_to(copy)
        if kept.is_file() and not path.exists():
            path.parent.mkdir(exist_ok=True)
            shutil.copy2(kept, path)
    born = subprocess.run(["stat", "--format=%w", folder / "marks"], check=True, text=True,
                          capture_output=True).stdout.split()
    seconds = subprocess.run(["stat", "--format=%W", folder / "marks"], check=True, text=True,
                             capture_output=True).stdout
    with (folder / "marks").open("r+b") as file:  # It says when it was made.
        file.seek(8)
        file.write(struct.pack("=Q", int(seconds) * 10**9 + int(born[1].partition(".")[2])))


def moved(cluster, node, copy):
    """The file of `node` for another machine, with the directory `copy`."""
    text = (cluster.dir / node / "holdfast.conf").read_text()
    text = text.replace(f"{node}=127.0.0.1:{cluster.port(node)}", f"{node}=127.0.0.1:{free_port()}")
    text = text.replace(str(cluster.dir / node), str(copy))
    (copy / "holdfast.conf").write_text(text)
    return copy / "holdfast.conf"
