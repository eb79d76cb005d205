"""What a stranger or a reader can make a cluster spend or tell. The tests count; none floods."""

import contextlib
import time

import pytest
from callers import MEMBERS, Secured, answers, frozen, refusal
from harness import Broken, Refused, Rpc, wait_for

pytestmark = pytest.mark.xdist_group("costs")
DENIED, TOO_BUSY = 5, 1723


class Patient(Secured):
    """A cluster whose members stay Up while they are frozen."""

    profile = "default"  # Nodes add four entries a second to the log, not ten.

    def found(self, name, founders, more):
        super().found(name, founders, more + "[timing]\nlease_ms = 30000\n" * (name in MEMBERS))


@pytest.fixture(scope="module", name="s")
def secured():
    with Patient() as s:
        s.begin()
        s.reader = s.user("rita")
        yield s


def as_root(s, node):
    return contextlib.closing(Rpc(s.dir / node / "api.sock"))


def position(s, node):
    """How many entries of the log the node has applied."""
    return s.root(node, "cluster.digest")["position"]


@pytest.mark.parametrize("method, params", [
    ("group.list", {}), ("identity.prove", {"invitation": b"x" * 16}),
    ("user.join", {"invitation": b"x" * 16, "proof": b"y" * 96})])
def test_a_stranger_adds_nothing_to_the_log(s, method, params):
    """Nodes add entries of their own, so ten calls that add fewer than ten are the proof."""
    leader = s.leader()

    def adds(node):
        before = position(s, leader)
        with s.tcp(node, s.key("foreign")) as rpc:
            for _ in range(10):
                assert refusal(rpc, method, **params).code == DENIED
        return position(s, leader) - before

    s.catch_up()
    for node in (leader, s.follower()):
        wait_for(lambda node=node: adds(node) < 10)


def test_a_call_of_too_many_values_is_not_decoded(s):
    with s.tcp("n1", s.reader) as rpc:
        assert rpc.call("cluster.get", timeout_ms=[None] * 130_000)
        with pytest.raises(Broken):
            rpc.call("cluster.get", timeout_ms=[None] * 132_000)
    s.wait_for_log("n1", "more than 131072 values")


def test_readers_share_the_questions_to_other_nodes(s):
    """Other nodes answer these questions before all else, so their number must have a bound.
    While a node is silent a round of questions lasts a second, and each round tells another age."""
    other = s.leader()
    asked, silent = (name for name in MEMBERS if name != other)
    s.root(other, "access.grant", name="gid:5000")
    with s.local(other, 6000, [5000]) as rpc:
        rpc.call("cluster.time")
    with s.tcp(asked, s.reader) as rpc:
        wait_for(lambda: rpc.call("access.list")["unanswered"] == [])  # Connects the nodes.
        with frozen(s, silent):
            began, numbers = time.monotonic(), []
            for _ in range(40):
                numbers.append(rpc.send("access.list"))
                time.sleep(0.005)
            got = answers(rpc, numbers)
            seconds = time.monotonic() - began
    ages = {entry["last_seen"]["ago_ms"] for answer in got for entry in answer["entries"]
            if entry["name"] == "gid:5000" and other not in answer["unanswered"]}
    assert len(ages) <= 1 + seconds


def test_a_digest_that_waits_does_not_cover_a_new_secret(s):
    node = s.leader()
    with s.tcp(node, s.reader) as rpc, as_root(s, node) as root:
        root.call("group.create", name="g")
        for _ in range(10):
            numbers = [rpc.send("cluster.digest")]
            change = root.send("resource.create", name="r", group="g", type="process",
                               properties={"CommandLine": "true", "Secrets": ["A=guess-me"]})
            numbers += [rpc.send("cluster.digest") for _ in range(3)]
            index = root.answer(change)["index"]
            for got in answers(rpc, numbers):
                assert got.code == DENIED if isinstance(got, Refused) else got["index"] < index
            root.call("resource.delete", name="r")
        assert rpc.call("cluster.digest")


def test_searches_for_types_count_until_all_nodes_have_answered(s):
    """A call with little time ends before its search."""
    leader = s.leader()
    node, silent = (name for name in MEMBERS if name != leader)
    with s.tcp(node, s.reader) as rpc:
        def codes(count, timeout_ms):
            return {got.code for got in answers(rpc, [
                rpc.send("type.get", name="ocf:no:such", timeout_ms=timeout_ms)
                for _ in range(count)])}

        assert TOO_BUSY not in codes(1, 10000)  # It connects the two nodes.
        with frozen(s, silent):
            assert TOO_BUSY not in codes(100, 100)
            assert TOO_BUSY in codes(100, 100)
