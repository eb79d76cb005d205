"""As much of NFS version 3 (RFC 1813) as it takes to write and read one file. Raises OSError."""

import itertools
import socket
import struct

PORTMAP, NFS, MOUNT = (100000, 2), (100003, 3), (100005, 3)
GETPORT, MNT, READ, WRITE, CREATE = 3, 1, 6, 7, 8
FILE_SYNC = 2
ATTRIBUTES_BYTES = 84


def numbers(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(data):
    return numbers(len(data)) + data + bytes(-len(data) % 4)


def opaque_at(data, at):
    return data[at + 4:at + 4 + int.from_bytes(data[at:at + 4], "big")]


class Server:
    numbers = itertools.count(1)

    def __init__(self, new_socket, host, seconds):
        self.new_socket, self.host, self.seconds = new_socket, host, seconds

    def call(self, port, program, procedure, arguments):
        number = next(self.numbers)
        as_root = numbers(1) + opaque(numbers(0, 0, 0, 0, 0))
        request = numbers(number, 0, 2, *program, procedure) + as_root + bytes(8) + arguments
        with self.new_socket() as connection, connection.makefile("rb") as answers:
            # This notices a reboot, and outlasts frozen writes.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 2)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 2)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            connection.bind(("", 600 + number % 400))  # Exports ask for a privileged port.
            connection.settimeout(10)
            connection.connect((self.host, port))
            connection.settimeout(self.seconds)
            connection.sendall(numbers(1 << 31 | len(request)) + request)
            answer = answers.read(int.from_bytes(answers.read(4), "big") & ~(1 << 31))
        if answer[:24] != numbers(number, 1, 0, 0, 0, 0):
            raise OSError("the call was not accepted")
        if program != PORTMAP and answer[24:28] != numbers(0):
            raise OSError(f"status {answer[24:28].hex()}")
        return answer[24:]

    def open(self, export, name):
        """Returns the handle of the file, which is created if it is missing."""
        port = self.call(111, PORTMAP, GETPORT, numbers(*MOUNT, socket.IPPROTO_TCP, 0))
        top = opaque_at(self.call(int.from_bytes(port, "big"), MOUNT, MNT, opaque(export)), 4)
        how = numbers(0, 1, 0o666, 0, 0, 0, 0, 0)
        return opaque_at(self.call(2049, NFS, CREATE, opaque(top) + opaque(name) + how), 8)

    def write(self, handle, offset, data):
        self.call(2049, NFS, WRITE,
                  opaque(handle) + numbers(0, offset, len(data), FILE_SYNC) + opaque(data))

    def read(self, handle):
        data = b""
        while True:
            answer = self.call(2049, NFS, READ, opaque(handle) + numbers(0, len(data), 8192))
            more = opaque_at(answer, 16 + ATTRIBUTES_BYTES * answer[7])
            if not more:
                return data
            data += more
