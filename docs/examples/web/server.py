"""A small web service that stores numbers in a file: python3 server.py FILE PORT

GET /           says which node answers
POST /numbers   stores the number in the body, and answers once it is on the disk
GET /numbers    lists the stored numbers
"""

import http.server
import os
import pathlib
import sys

FILE, PORT = pathlib.Path(sys.argv[1]), int(sys.argv[2])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/":
            self.answer(f"Hello from {os.environ['HOLDFAST_NODE']}\n".encode())
        elif self.path == "/numbers":
            self.answer(FILE.read_bytes())
        else:
            self.send_error(404)

    def do_POST(self) -> None:
        number = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path != "/numbers" or not number.isdigit():
            self.send_error(400)
            return
        with FILE.open("ab", buffering=0) as file:
            file.write(number + b"\n")
            os.fsync(file.fileno())
        self.answer(b"")

    def answer(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_: object) -> None:
        """Only errors are logged."""


FILE.touch()
http.server.ThreadingHTTPServer(("", PORT), Handler).serve_forever()
