"""POST /api/v1/rpc, the path of ClusAPI.dll: rights, exactly-once, events, limits and bad input."""

import contextlib
import itertools

import msgpack
import pytest
from console import Answer, Web
from harness import wait_for

pytestmark = pytest.mark.xdist_group("rpc-gateway")
PATH = "/api/v1/rpc"
FRAMES = {"Content-Type": "application/msgpack"}
NUMBERS = itertools.count(1)


def token(cluster, access, name=None):
    """Returns a new token, once each node knows it."""
    made = cluster.cli("n1", "token", "create", name or f"t{next(NUMBERS)}", f"--{access}")
    for node in cluster.names:
        cluster.cli(node, "node", "list")
    return made.stdout.strip()


@pytest.fixture(scope="module")
def full(cluster):
    cluster.cli("n1", "group", "create", "shop")
    return token(cluster, "full")


def body(secret, method, **params):
    return msgpack.packb(secret) + msgpack.packb([0, 7, method, params])


def post(web, data, headers=None, **options):
    """Returns the status, the error code or 0, and the result or the message."""
    answer = web.post(PATH, data, headers={**FRAMES, **(headers or {})}, **options)
    assert answer.headers["Content-Type"] == "application/msgpack", answer
    kind, number, error, result = msgpack.unpackb(answer.body)
    assert kind == 1 and (number == 7 or (number == 0 and answer.status != 200))
    return (answer.status, error["code"], error["message"]) if error else (answer.status, 0, result)


def code_of(web, secret, method, **params):
    return post(web, body(secret, method, **params))[1]


@contextlib.contextmanager
def follow(web, secret, source="127.0.0.1", **params):
    """Gives the status, and an iterator over the frames."""
    def frames():
        unpacker = msgpack.Unpacker()
        while data := response.read1():
            unpacker.feed(data)
            yield from unpacker

    with contextlib.closing(web.connect(source)) as connection:
        connection.request("POST", PATH, body(secret, "events.follow", **params), FRAMES)
        with connection.getresponse() as response:
            yield response.status, frames()


def notifications(frames, method):
    return (frame[2] for frame in frames if frame[1] == method)


def test_a_result_and_a_refusal_are_those_of_the_port(cluster, web, full):
    with contextlib.closing(cluster.tcp("n1")) as port:
        assert post(web, body(full, "group.get", name="shop"))[2]["id"] == port.call(
            "group.get", name="shop")["id"]
    assert post(web, body(full, "group.get", name="none"))[:2] == (200, 5013)
    assert post(web, body(full, "group.get", nam="shop"))[:2] == (200, 87)
    assert code_of(web, full, "no.such") == code_of(web, full, "group.list\0") == 1


def test_a_change_that_is_sent_to_each_node_is_applied_once(cluster, full):
    until_ms = post(cluster.web("n1"), body(full, "cluster.time"))[2]["until_ms"]
    once = body(full, "group.create", name="once", client=2**64 - 1, seq=1, until_ms=until_ms)
    first, *others = (post(cluster.web(node), once) for node in cluster.names)
    assert first[:2] == (200, 0) and others == [first, first]
    assert code_of(cluster.web("n2"), full, "group.create", name="once", client=5, seq=1) == 5010


@pytest.mark.parametrize("access", ["read", "operate"])
def test_each_change_needs_full_access(cluster, web, full, access):
    secret = token(cluster, access)
    assert code_of(web, secret, "group.get", name="shop") == 0
    for method in "group.offline", "group.online", "group.delete":
        assert code_of(web, secret, method, name="shop") == 5
    assert code_of(web, full, "group.offline", name="shop") == 0


@pytest.mark.parametrize("method, params", [
    ("identity.assume", {"kind": "anonymous", "address": "127.0.0.1:1", "role": "full"}),
    ("cluster.survey", {}), ("fence.confirm", {"name": "n2"}), ("peer.barrier", {}),
    ("raft.connect", {}), ("user.join", {}), ("node.report", {"id": 1})])
def test_calls_of_nodes_and_of_local_users_are_refused(web, full, method, params):
    assert code_of(web, full, method, **params) == 5


def test_only_the_token_in_the_body_counts(web, full):
    """This server gives anonymous callers full access, and would accept the header elsewhere."""
    frame = msgpack.packb([0, 7, "group.list", {"prefix": "x" * 50}])
    for number, start in enumerate([b"", msgpack.packb("hft_" + "0" * 40), b"\xc1" * 46,
                                    msgpack.packb(full.encode()), msgpack.packb(full + "0")]):
        assert post(web, start + frame, {"Authorization": f"Bearer {full}"},
                    source=f"127.0.2.{number + 1}")[:2] == (401, 5)
    assert post(web, body(full, "group.list"), {"Host": "any.example"})[:2] == (200, 0)


def test_wrong_tokens_are_throttled(web, full):
    wrong = [post(web, data, source="127.0.3.1")[0] for data in [b"", b"\xd9", b"x" * 900000] * 2]
    assert wrong == [401] * 5 + [429]
    assert post(web, body(full, "group.list"), source="127.0.3.1")[1] == 0


def test_a_token_may_come_in_pieces(web, full):
    data = body(full, "group.list")
    pieces = iter([data[:1], data[1:45], data[45:47], data[47:]])
    with contextlib.closing(web.connect()) as connection:
        connection.request("POST", PATH, pieces, FRAMES)
        assert msgpack.unpackb(Answer(connection.getresponse()).body)[2] is None


def test_what_is_not_one_request_is_refused(web, full):
    good = msgpack.packb([0, 7, "group.list", {}])
    frames = [[2, "group.list", {}], [1, 7, "group.list", {}], [0, -1, "group.list", {}],
              [0, 7, 8, {}], [0, 7, "group.get", ["shop"]], "text", None,
              [0, 7, "group.list", {"many": [0] * 2**17}]]
    for data in [b"", good[:-1], good + good, b"\xdd\xff\xff\xff\xff", b"\x91" * 100 + b"\0",
                 *map(msgpack.packb, frames)]:
        assert post(web, msgpack.packb(full) + data)[:2] == (400, 13), data[:50]
    assert post(web, body(full, "group.list"), {"Content-Type": "text/plain"})[0] == 415
    assert web.get(PATH).status == 405


def test_a_body_may_have_one_mebibyte(web, full):
    def of_size(size):
        padding = size - len(body(full, "group.get", name="x" * 70000)) + 70000
        return body(full, "group.get", name="x" * padding)

    assert post(web, of_size(2**20))[0] == 200
    assert post(web, of_size(2**20 + 1))[:2] == (413, 87)


def test_events_go_on_at_another_node_without_a_gap(cluster, full):
    with follow(cluster.web("n1"), full, registry=True) as (_, frames):
        before = next(frames)[3]["number"]
        assert next(notifications(frames, "alive")) == {}
        cluster.cli("n2", "registry", "set", "App", "Colour", "red")
        assert next(notifications(frames, "registry"))["changes"][0]["key"] == "App"
    for name in "a", "b", "c":
        cluster.cli("n3", "group", "create", name)
    with follow(cluster.web("n3"), full, after=before) as (_, frames):
        count = next(frames)[3]["number"] - before
        events = list(itertools.islice(notifications(frames, "event"), count))
    assert count >= 3 and [e["number"] - before for e in events] == list(range(1, count + 1))


def test_a_revoked_token_ends_its_stream(cluster, web):
    secret = token(cluster, "read", "doomed")
    with follow(web, secret) as (_, frames):
        next(frames)
        cluster.cli("n2", "token", "revoke", "doomed")
        assert [closing["code"] for closing in notifications(frames, "closing")] == [5]
    assert post(web, body(secret, "group.list"), source="127.0.4.1")[:2] == (401, 5)


def test_an_address_gets_32_streams(web, full):
    def open_stream():
        return held.enter_context(follow(web, full, "127.0.5.1"))[0]

    with contextlib.ExitStack() as held:
        assert [open_stream() for _ in range(33)] == [200] * 32 + [503]
        held.close()
        wait_for(lambda: open_stream() == 200)


def test_a_stream_does_not_delay_a_stop(cluster, full):
    with Web(cluster, "n1") as own, follow(own, full) as (_, frames):
        next(frames)
        own.stop()
        assert "unanswered" not in own.log.read_text()


def test_without_a_daemon_a_call_is_reported_as_not_applied(full):
    with Web(None, "n1") as alone:
        assert post(alone, body(full, "group.offline", name="shop"))[:2] == (503, 1722)
