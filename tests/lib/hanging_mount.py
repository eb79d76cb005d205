"""Mounts a FUSE file system that never answers, until standard input ends.

    unshare --mount python3 hanging_mount.py DIRECTORY [unkillable [cached]]

Run it in a mount namespace of its own, so that only who asks for /proc/PID/root/DIRECTORY hangs.
With `cached`, stat and statfs work, as they do on a local disk that hangs.
"""

import ctypes
import errno
import os
import struct
import sys
import threading

FUSE_GETATTR, FUSE_STATFS, FUSE_INIT, FUSE_STATX = 3, 17, 26, 52
ANSWERS = {FUSE_INIT: struct.pack("IIIIHHI", 7, 22, 0, 0, 0, 0, 4096)}
CACHED = {FUSE_STATFS: bytes(80), FUSE_GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2)}


def swallow_requests(device: int) -> None:
    """SIGKILL cancels a request only until the server has read it."""
    answers = ANSWERS | (CACHED if "cached" in sys.argv else {})
    while True:
        _, opcode, unique = struct.unpack_from("IIQ", os.read(device, 1 << 20))
        if answer := answers.get(opcode):
            os.write(device, struct.pack("IiQ", 16 + len(answer), 0, unique) + answer)
        elif opcode == FUSE_STATX and "cached" in sys.argv:
            os.write(device, struct.pack("IiQ", 16, -errno.ENOSYS, unique))


def main() -> None:
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0".encode()
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.mount(b"hanging", sys.argv[1].encode(), b"fuse", ctypes.c_ulong(0), options) != 0:
        sys.exit(f"cannot mount: {os.strerror(ctypes.get_errno())}")
    if sys.argv[2:3] == ["unkillable"]:
        threading.Thread(target=swallow_requests, args=[device], daemon=True).start()
    print("mounted", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
