"""A load balancer without sticky sessions: each request goes to the next holdfast-web."""

import contextlib
import http.client
import http.server
import itertools
import json
import ssl
import threading
from typing import Any

from console import TIMEOUT_S, Answer, Stream, Web

HOP_HEADERS = {"connection", "transfer-encoding"}


class Forwarder(http.server.BaseHTTPRequestHandler):
    server: "Balancer"

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(self.server.next_web().connect()) as backend, \
                contextlib.suppress(OSError, http.client.HTTPException):
            backend.request(self.command, self.path, body or None, dict(self.headers))
            response = backend.getresponse()
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                if name.lower() not in HOP_HEADERS:
                    self.send_header(name, value)
            self.end_headers()
            while piece := response.read1():
                self.wfile.write(piece)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward


class Balancer(http.server.ThreadingHTTPServer):
    """For a `with` block. Change `webs` as a health check would."""

    request_queue_size = 64

    def __init__(self, webs: list[Web]) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.webs, self.turns = list(webs), itertools.count()
        self.url = f"https://127.0.0.1:{self.server_port}"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(webs[0].dir / "https.pem")
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()

    def next_web(self) -> Web:
        webs = self.webs
        return webs[next(self.turns) % len(webs)]

    def handle_error(self, request: Any, client_address: Any) -> None:
        """A browser breaks off its first handshakes, because of the certificate."""

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class User:
    """A client of a balancer that keeps its cookies as a browser does."""

    def __init__(self, balancer: Balancer, cookies: dict[str, str] | None = None) -> None:
        self.balancer, self.cookies = balancer, dict(cookies or {})

    def send(self, method: str, path: str, body: object = None,
             accept: str = "*/*") -> http.client.HTTPSConnection:
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.balancer.server_port, timeout=TIMEOUT_S,
            context=self.balancer.webs[0].tls)
        connection.request(method, f"/api/v1{path}", None if body is None else json.dumps(body), {
            "Content-Type": "application/json", "Accept": accept,
            "Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())})
        return connection

    def request(self, method: str, path: str, body: object = None) -> Answer:
        with contextlib.closing(self.send(method, path, body)) as connection:
            answer = Answer(connection.getresponse())
        for header in answer.headers.get_all("Set-Cookie", []):
            name, value = header.partition(";")[0].split("=")
            self.cookies[name] = value
        self.cookies = {name: value for name, value in self.cookies.items() if value}
        return answer

    def stream(self, path: str) -> contextlib.closing[Stream]:
        connection = self.send("GET", path, accept="text/event-stream")
        response = connection.getresponse()
        assert response.status == 200, Answer(response)
        return contextlib.closing(Stream(connection, response))

    def log_in(self, **credentials: str) -> "User":
        """Logs in on the first node."""
        self.balancer.turns = itertools.count()
        answer = self.request("POST", "/session", credentials)
        assert answer.status == 200, answer
        return self

    def roles(self) -> list[str | int]:
        """The role, or the status of the refusal, on each node in the order of `webs`."""
        self.balancer.turns = itertools.count()
        answers = [self.request("GET", "/session") for _ in self.balancer.webs]
        return [a.json["role"] if a.status == 200 else a.status for a in answers]
