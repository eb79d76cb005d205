"""engine_proxy.py SOCKET ENGINE_SOCKET: plays an engine that refuses paths without a current
version of the API, and reports an earlier OOM kill in each container."""
import os
import re
import socket
import socketserver
import sys


class Relay(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        head = b""
        while (line := self.rfile.readline()).strip():
            head += line
        if not head:
            return
        length = re.search(rb"Content-Length: (\d+)", head)
        body = self.rfile.read(int(length[1]) if length else 0)
        if not re.match(rb"\w+ /(_ping|v(?!3\.0\.0)\d)", head):
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
            return
        with socket.socket(socket.AF_UNIX) as engine:
            engine.connect(sys.argv[2])
            engine.sendall(head.replace(b"HTTP/1.1", b"HTTP/1.0") + b"\r\n" + body)
            answer = engine.makefile("rb").read()
        self.wfile.write(answer.replace(b'"OOMKilled":false', b'"OOMKilled": true'))


with socketserver.ThreadingUnixStreamServer(sys.argv[1] + ".new", Relay) as server:
    os.rename(sys.argv[1] + ".new", sys.argv[1])
    server.serve_forever()
