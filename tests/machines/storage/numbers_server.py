"""Runs in a guest: appends each number that arrives by UDP to a file, syncs it, and sends it back.

    python3 -I -S numbers_server.py FILE PORT

An error ends the server. It imports no library, because that takes seconds on an emulated CPU.
"""

import _socket
import posix
import sys

file = posix.open(sys.argv[1], posix.O_WRONLY | posix.O_APPEND | posix.O_CREAT, 0o644)
posix.fsync(posix.open(sys.argv[1].rpartition("/")[0], posix.O_RDONLY))
server = _socket.socket(_socket.AF_INET, _socket.SOCK_DGRAM)
server.bind(("0.0.0.0", int(sys.argv[2])))
while True:
    number, client = server.recvfrom(32)
    posix.write(file, number + b"\n")
    posix.fdatasync(file)
    server.sendto(number, client)
