#!/usr/bin/python3 -IS
"""Stands for the driver of guests in record.py, which has no libvirt. Every call succeeds, and a
guest that starts uses memory and a link. The messages are those of resources/driver/protocol.h."""
import os
import struct
import sys

LINK = 3
ONLINE, WITHDRAW, MAINTENANCE = 1, 6, 7
READY, ANSWER, GUEST_USE = 1, 2, 14
DONE = 1


def send(news: int, number: int, value: int, text: bytes = b"") -> None:
    os.write(LINK, struct.pack("IIII496s", news, number, value, 0, text))


def serve() -> None:
    send(READY, 0, 0)
    while call := os.read(LINK, 4096):
        verb, number = struct.unpack_from("II", call)
        if verb not in (WITHDRAW, MAINTENANCE):
            send(ANSWER, number, DONE)
        if verb == ONLINE:
            send(GUEST_USE, number, 1 << 24, b"br-old")


if __name__ == "__main__" and sys.argv[1:2] == ["serve"]:
    serve()
