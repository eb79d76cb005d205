"""Callers that misbehave are refused, and meanwhile a real visitor is served, no lease is lost and
holdfast-web stays within its memory."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import resource
import select
import socket

import pytest

from console import PATIENT_LEASE_MS, TIMEOUT_S, Answer, Web, WebCluster
from harness import QUIET, MODE, Client, wait_for

LONG = bool(os.environ.get("HOLDFAST_TEST_LONG"))
long = pytest.mark.long

MIB = 1 << 20
CROWD = 1000 if LONG else 500
STRANGER = "127.0.0.2"
WHATIF = "/api/v1/whatif"
DEFINITION = "/api/v1/definition"


@pytest.fixture(scope="module", name="cluster")
def _cluster():
    """With a service. On the quiet machine of `make test-web` the lease is the usual one."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 4096)), hard))
    with WebCluster(1, lease_ms=None if QUIET else PATIENT_LEASE_MS) as made:
        made.cli("n1", "group", "create", "db")
        made.cli("n1", "resource", "create", "db/server", "--type", "process",
                 "CommandLine=exec sleep 86400")
        made.cli("n1", "group", "online", "db", "--wait")
        yield made
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


@pytest.fixture(autouse=True)
def unharmed(cluster, web):
    yield
    assert_served(web)
    assert cluster.lost_leases() == []
    assert MODE != "release" or web.peak_mb() < 128  # Sanitizers keep freed memory.


@pytest.fixture(name="held")
def _held():
    """Closes the connections that a test holds."""
    with contextlib.ExitStack() as stack:
        yield stack


def assert_served(web):
    assert web.get("/api/v1/groups/db").json["state"] == "Online"


def dial(web, held, source=STRANGER, tls=True):
    plain = socket.create_connection(("127.0.0.1", web.port), TIMEOUT_S, (source, 0))
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return held.enter_context(web.tls.wrap_socket(plain) if tls else plain)


def head(method, path, *headers):
    return "\r\n".join([f"{method} {path} HTTP/1.1", "Host: 127.0.0.1", *headers, "", ""]).encode()


def post_head(*headers):
    return head("POST", WHATIF, "Content-Type: application/json", *headers)


def response_on(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response


def still_open(connections):
    poller = select.poll()
    for connection in connections:
        poller.register(connection, select.POLLRDHUP)
    return len(connections) - len(poller.poll(0))


def in_parallel(function, items):
    """What the function returns for each; None where the connection was closed on it."""
    def tried(item):
        with contextlib.suppress(OSError, http.client.HTTPException):
            return function(item)

    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(tried, items))


@pytest.mark.parametrize("headers, status", [
    ({"Origin": "https://evil.example"}, 403),
    ({"Origin": "null"}, 403),
    ({"Origin": "https://127.0.0.1:1"}, 403),
    ({"Sec-Fetch-Site": "cross-site"}, 403),
    ({"Sec-Fetch-Site": "same-site"}, 403),
    ({"Content-Type": "text/plain"}, 415),
    ({"Content-Type": "application/x-www-form-urlencoded"}, 415),
    ({"Content-Type": "text/plain; application/json"}, 415),
    ({"Content-Type": None}, 415),
    ({"Host": "evil.example", "Origin": "https://evil.example", "Sec-Fetch-Site": "same-origin"},
     421)])
def test_a_forged_request_changes_nothing(web, headers, status):
    assert web.put("/api/v1/groups/forged", {}, headers=headers).status == status
    assert web.get("/api/v1/groups/forged").status == 404


def test_the_own_page_may_change_things(web):
    for i, headers in enumerate([{"Origin": web.url}, {"Sec-Fetch-Site": "same-origin"},
                                 {"Content-Type": "Application/JSON; charset=utf-8"}]):
        assert web.put(f"/api/v1/groups/own{i}", {}, headers=headers).status == 201


def test_only_known_names_and_addresses_pass_as_host():
    with Web(None, "n1", hosts="console.example, other.example") as web:
        def status(host):
            return web.get("/", headers={"Host": host}).status

        for host in ("n1:7443", "LOCALHOST", "other.example:443", "10.1.2.3", "[fd00::1]:8"):
            assert status(host) == 200, host
        for host in ("evil.example", "n1.evil.example", "127.0.0.1.evil.example", "", "unix:/x"):
            assert status(host) == 421, host


def test_a_body_may_have_a_mebibyte_and_no_more(web, held):
    step = json.dumps({"steps": [{"method": "group.offline", "name": "db"}]}).encode()
    assert web.post(WHATIF, step.ljust(MIB)).status == 200
    assert web.post(WHATIF, step.ljust(MIB + 1)).status == 413

    asks = dial(web, held)
    asks.sendall(post_head(f"Content-Length: {1 << 40}", "Expect: 100-continue"))
    assert Answer(response_on(asks)).status == 413

    chunked = dial(web, held)
    chunked.sendall(post_head("Transfer-Encoding: chunked")
                    + b"%x\r\n%s\r\n" % (MIB, b" " * MIB) * 2 + b"0\r\n\r\n")
    assert Answer(response_on(chunked)).status == 413


def test_a_caller_without_a_login_may_send_little():
    with Web(None, "n1", anonymous=None) as web:
        assert web.post("/health", b" " * (16 << 10)).status == 405
        assert web.post("/health", b" " * ((16 << 10) + 1)).status == 413


def test_oversized_headers_and_malformed_requests_are_refused(web, held):
    def status(request):
        connection = dial(web, held)
        with contextlib.suppress(OSError):  # The server closes while the rest is on its way.
            connection.sendall(request)
            return response_on(connection).status

    assert status(head("GET", "/", "X: " + "x" * 8000)) == 200
    assert status(head("GET", "/", "X: " + "x" * 40000)) in (431, None)
    assert status(head("GET", "/" + "x" * 40000)) in (414, None)
    assert status(head("GET", "/health?a=%00")) == status(head("GET", "/health?a=%4")) == 400
    assert status(head("OPTIONS", "*")) == 400
    assert status(b"GET / HTTP/1.0\r\n\r\n") == 421


def test_of_a_crowd_of_idle_streams_few_are_kept(web, held):
    def open_stream(source):
        connection = dial(web, held, source)
        connection.sendall(head("GET", "/api/v1/changes"))
        return held.enter_context(response_on(connection)).status

    assert [open_stream(STRANGER) for _ in range(CROWD)] == [200] * 32 + [503] * (CROWD - 32)
    with web.stream() as own:
        assert "index" in next(own)
        others = [open_stream(f"127.0.1.{1 + i % 10}") for i in range(120)]
        assert others.count(200) == 128 - 32 - 1
        assert_served(web)
    held.close()
    wait_for(lambda: open_stream(STRANGER) == 200)


def test_a_crowd_of_half_sent_requests_locks_nobody_out(web, held):
    """They come from the visitor's own address, as they would through a proxy."""
    halves = [(False, b""), (False, b"\x16\x03\x01\x02\x00"), (False, b"GET / HT"),
              (True, head("GET", "/")[:-2]), (True, post_head("Content-Length: 9") + b"{")]
    crowd = []
    for i in range(CROWD):
        tls, half = halves[i % len(halves)]
        crowd.append(dial(web, held, "127.0.0.1", tls))
        crowd[-1].sendall(half)
        if i % 100 == 99:
            assert_served(web)
    wait_for(lambda: still_open(crowd) <= 256 + CROWD // len(halves))


@long
def test_a_request_that_is_trickled_or_never_sent_is_ended(web, held):
    silent, in_headers, in_body = dial(web, held, tls=False), dial(web, held), dial(web, held)
    in_headers.sendall(head("GET", "/", "X: ")[:-4])
    in_body.sendall(post_head(f"Content-Length: {MIB}"))

    def trickle():
        for connection in (in_headers, in_body):
            with contextlib.suppress(OSError):
                connection.send(b" ")
        return still_open([silent, in_headers, in_body]) == 0

    wait_for(trickle)


def test_huge_hellos_stay_within_the_memory(web, held):
    record = b"\x16\x03\x01\x40\x00" + b"\x01\xff\xff\xff".ljust(16 << 10, b"\0")
    for _ in range(20):
        with contextlib.suppress(OSError):
            dial(web, held, tls=False).sendall(record * 1000)  # Of 1,024 that it announces.


def test_many_large_bodies_at_once_stay_within_the_memory(web):
    bodies = [b"[" * MIB, b"[" + b"0," * (MIB // 2 - 2) + b"0]",
              b"[" + b'"abcde",' * 131000 + b"x"]
    statuses = in_parallel(lambda i: web.post(WHATIF, bodies[i % 3], source=STRANGER).status,
                           range(120))
    assert 400 in statuses and set(statuses) <= {400, 503, None}


@pytest.mark.parametrize("body", [
    b"a=[" + b"[0]," * 250000 + b"]",
    b"".join(b"%x.a.a.a.a.a.a=0\n" % i for i in range(50000)),
    b"".join(b"[group.g%x]\n" % i for i in range(65000))], ids=["lists", "dots", "groups"])
def test_definitions_that_would_take_too_much_memory_are_refused(web, body):
    toml = {"Content-Type": "application/toml"}
    answers = in_parallel(lambda _: web.post(DEFINITION + "/plan", body, headers=toml), range(3))
    assert {answer.json["code"] for answer in answers} - {1723} == {234}


def test_bodies_that_lack_their_last_byte_stay_within_the_memory(web, held):
    crowd = [dial(web, held) for _ in range(200)]
    for connection in crowd:
        with contextlib.suppress(OSError):
            connection.sendall(post_head(f"Content-Length: {MIB}") + b" " * (MIB - 1))
    wait_for(lambda: still_open(crowd) <= 24)


@long
def test_many_large_answers_at_once_stay_within_the_memory(cluster, web, held):
    with contextlib.closing(Client(cluster)) as client:
        for i in range(8000):
            assert client.change("group.create", name=f"group-{i}") == 0
    path = "/api/v1/status"
    assert len(web.get(path).body) > 2 * MIB
    statuses = in_parallel(lambda _: web.get(path, source=STRANGER).status, range(100))
    assert 200 in statuses and set(statuses) <= {200, 503, 504, None}

    statuses = in_parallel(lambda _: web.get(DEFINITION, source=STRANGER).status, range(8))
    assert 200 in statuses and set(statuses) <= {200, 503, None}

    for _ in range(60):  # These never read their answers.
        reader = dial(web, held)
        reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        reader.sendall(head("GET", path))
        assert response_on(reader).status == 200
