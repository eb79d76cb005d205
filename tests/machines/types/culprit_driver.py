"""A stand-in for a driver that misbehaves as the name of its resource says. It speaks the protocol
of resources/driver/protocol.h, and runs only in the machine of test_culprits.py."""
import os
import signal
import struct
import sys
import time

LINK, HOLDS = 3, 4
ONLINE, FIND, OFFLINE, LOOKS_ALIVE, IS_ALIVE = range(1, 6)
READY, ANSWER, EMBEDDED = 1, 2, 6
DONE = 1
HOLD_PERMIT, HOLD_OF_THE_FUTURE = 1, 99


def tell(news: int, number: int = 0, value: int = 0) -> None:
    os.write(LINK, struct.pack("IIII496s", news, number, value, 0, b""))


def hold(kind: int, path: str = "") -> None:
    os.pwrite(HOLDS, struct.pack("I60x960s", kind, path.encode()), 0)


def starve(seconds: float) -> None:
    """Stays silent while a child takes nearly all of its CPU."""
    end = time.monotonic() + seconds
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    child = os.fork()
    os.nice(10 if child != 0 else 0)
    while time.monotonic() < end:
        pass
    if child == 0:
        os._exit(0)
    os.waitpid(child, 0)


def misbehave(name: str, verb: int) -> None:
    if (name, verb) in (("hangs-online", ONLINE), ("hangs-offline", OFFLINE),
                        ("hangs-checking", LOOKS_ALIVE), ("hangs-for-good", ONLINE)):
        time.sleep(1000)
    elif name == "starves" and verb == ONLINE:
        starve(12)
    elif name == "crashes":
        os.kill(os.getpid(), signal.SIGSEGV)
    elif name == "babbles":
        while True:
            tell(EMBEDDED)
    elif name == "lies" and verb == ONLINE:  # It will say Offline, and leave the file.
        hold(HOLD_PERMIT, "/tmp/lies.up")
        os.close(os.open("/tmp/lies.up", os.O_CREAT))
    elif name == "is-newer" and verb == ONLINE:
        hold(HOLD_OF_THE_FUTURE)


def serve(name: str) -> None:
    tell(READY)
    while call := os.read(LINK, 64):
        verb, number = struct.unpack_from("II", call)
        misbehave(name, verb)
        tell(ANSWER, number, DONE)


if __name__ == "__main__":
    NAME = sys.argv[2].removeprefix("driver-")
    if sys.argv[1] == "serve":
        serve(NAME)
    elif NAME == "is-newer" and os.path.exists("/tmp/is-newer.may-end"):
        hold(0)
