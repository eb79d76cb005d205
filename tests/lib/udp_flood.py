"""Sends bad UDP packets at full speed to a node of a test cluster on 127.0.0.1.

    udp_flood.py PORT SECONDS PACKET...

Each PACKET is a genuine one for that daemon, in hex. It is replayed as it is, and forged as an
eavesdropper could forge it (net/datagram/packet.h). Prints one line of JSON.
"""

import contextlib
import json
import os
import socket
import struct
import sys
import time

UDP_SEGMENT = 103  # The kernel splits one buffer into many packets.
BURST = 64


def bursts_of(genuine: bytes) -> list[list[bytes]]:
    """The key may have been replaced since, so forgeries try the next key numbers as well."""
    cookie, node, key, number = struct.unpack_from(">8sIIQ", genuine)
    return [[genuine] * BURST,
            [struct.pack(">8sIIQ", cookie, node, key + i % 8, number + 2 ** i) + genuine[24:]
             for i in range(BURST)],
            [struct.pack(">8sII", cookie, node, key + i % 8) + genuine[16:] for i in range(BURST)],
            *([head + os.urandom(size) for _ in range(BURST)]
              for head in (cookie, b"") for size in (1, 100, 600))]


def main(port: str, seconds: str, *packets: str) -> None:
    bursts = [b"".join(burst) for packet in packets for burst in bursts_of(bytes.fromhex(packet))]
    end, sent = time.monotonic() + float(seconds), 0
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.connect(("127.0.0.1", int(port)))
        while time.monotonic() < end:
            for burst in bursts:
                s.setsockopt(socket.SOL_UDP, UDP_SEGMENT, len(burst) // BURST)
                s.send(burst)
                sent += BURST
        answered = 0
        with contextlib.suppress(BlockingIOError):
            while s.recv(1, socket.MSG_DONTWAIT):
                answered += 1
    print(json.dumps({"sent": sent, "answered": answered}))


if __name__ == "__main__":
    main(*sys.argv[1:])
