"""Who may do what, seen from outside, on one secured cluster."""

import contextlib
import os
import random
import socket
import subprocess

import msgpack
import pytest
from c_programs import compile_program
from callers import MEMBERS, Secured, answers, frozen, last_words, refusal, table
from faults.tls import Tls
from harness import BIN, Broken, Refused, wait_for

pytestmark = pytest.mark.xdist_group("rights")
DENIED, NOT_READY = 5, 21
LONG = pytest.mark.long


@pytest.fixture(scope="module", name="s")
def secured():
    with Secured() as s:
        s.begin()
        s.root("n1", "group.create", name="hidden-group")
        s.reader, s.admin = s.user("rita"), s.user("ada", "--full")
        s.removed = s.user("rob", "--full")
        s.root("n1", "access.remove", name="rob")
        s.catch_up()
        yield s


def state(s):
    """What callers can change. The lives of nodes go on by themselves."""
    group = s.root("n1", "group.get", name="hidden-group")
    return [[g["name"] for g in s.root("n1", "group.list")], group["properties"],
            group["persistent"], s.root("n1", "cluster.get")["properties"],
            s.root("n1", "identity.get")["index"], s.root("n1", "invitation.list"),
            [(n["name"], n["paused"]) for n in s.root("n1", "node.list")]]


def params_for(row):
    """Parameters that would get a call as far as its handler, for most rows."""
    if row.right == "STRANGER":
        return {"cluster": "site", "id": 2, "to": 1, "disk": "0" * 32, "name": "n9", "lease_ms": 1,
                "address": "127.0.0.1:1", "witness": False, "wire": 2}
    return {"name": "hidden-group"} if row.has_name else {}


def try_all(s, node, rpc, rows):
    """Each of them is refused in words, changes nothing, and is in the node's journal."""
    before, journaled = state(s), s.refusals(node)
    calls = [row for row in rows if row.does != "TELLS"]
    for row in rows:
        if row.does == "TELLS":
            rpc.socket.sendall(msgpack.packb([2, row.method, {"node": 2, "seq": 1}]))
    got = [answer for part in (calls[:-1], calls[-1:])
           for answer in answers(rpc, [rpc.send(row.method, **params_for(row)) for row in part])]
    for row, answer in zip(calls, got, strict=True):
        assert isinstance(answer, Refused), (row, answer)
        assert answer.code == DENIED and len(answer.message.split()) >= 3, (row, answer)
        assert "hidden" not in answer.message
    assert not rpc.notifications and state(s) == before
    wait_for(lambda: s.refusals(node) >= journaled + len(rows),
             describe=lambda: (s.refusals(node) - journaled, len(rows)))
    return {row.method: answer.message for row, answer in zip(calls, got, strict=True)}


STRANGERS = {
    "plain": ("n1", "takes no call without a key", lambda s: s.tcp("n1", None)),
    "no certificate": ("n2", "takes no call without a key", lambda s: s.tcp("n2", Tls())),
    "foreign": ("n3", "does not list the key", lambda s: s.tcp("n3", s.key("foreign"))),
    "evicted": ("n1", "does not list the key", lambda s: s.tcp("n1", s.key("evicted"))),
    "removed": ("n2", "does not list the key", lambda s: s.tcp("n2", s.removed)),
    "local user": ("n3", "`holdfast access grant uid:4001", lambda s: s.local("n3", 4001)),
}


@pytest.mark.parametrize("who", STRANGERS)
def test_a_stranger_gets_nothing_but_a_refusal(s, who):
    node, words, connect = STRANGERS[who]
    with connect(s) as rpc:
        said = try_all(s, node, rpc, [row for row in table() if row.right != "NONE"])
        assert words in said["group.list"] and words in said["group.delete"]
    with connect(s) as rpc:
        # An unknown method and wrong parameters get the same answer as a good call.
        assert refusal(rpc, "group.lists").message == said["group.list"]
        assert refusal(rpc, "group.list", limit="x", other=1).message == said["group.list"]
        for row in [row for row in table() if row.right == "NONE"]:
            answer, = answers(rpc, [rpc.send(row.method)])
            assert isinstance(answer, Refused) or answer.keys() <= {
                "cluster", "secured", "vouchers", "you", "keys_epoch", "keys_index"}, (row, answer)
        assert rpc.call("identity.get")["you"]["access"] == "none"


def test_a_reader_reads_and_does_nothing_else(s):
    with s.tcp("n1", s.reader) as rpc:
        said = try_all(s, "n1", rpc, [row for row in table() if row.right not in ("NONE", "READ")])
        assert "`holdfast access grant rita --full`" in said["group.delete"]
        assert "`holdfast access grant rita --operate`" in said["group.offline"]
        reads = [row for row in table() if row.right == "READ"]
        got = answers(rpc, [rpc.send(row.method, **params_for(row)) for row in reads])
        assert DENIED not in [answer.code for answer in got if isinstance(answer, Refused)]
        assert rpc.call("whatif.run", steps=[{"method": "group.delete", "name": "hidden-group"}]
                        )["replies"][0]["code"] == 0
    s.wait_for_log("n1", "logged in: rita from 127.0.0.1:")


@pytest.mark.parametrize("transport", ["tls", "user on the socket", "group on the socket"])
def test_an_operator_operates_and_does_nothing_else(s, transport):
    s.root("n1", "access.grant", name="uid:4201", access="operate")
    s.root("n1", "access.grant", name="gid:4202", access="operate")
    group = f"run by {transport}"
    s.root("n1", "group.create", name=group)
    s.root("n1", "resource.create", name=group, group=group, type="dummy")
    key = s.user("otto", "--operate") if transport == "tls" else None
    s.catch_up()
    uid, gids = (4201, [4000]) if transport.startswith("user") else (4203, [4202])
    with s.tcp("n2", key) if key else s.local("n2", uid, gids) as rpc:
        others = [row for row in table() if row.right not in ("NONE", "READ", "OPERATE")]
        said = try_all(s, "n2", rpc, others)
        assert "may operate, and this needs full access" in said["group.delete"]
        for row in (row for row in table() if row.right == "OPERATE"):
            params = {"name": "missing"} if row.has_name else {"on": False}
            params |= {"resource.lock": {"for_ms": 1000},
                       "resource.maintenance": {"on": False}}.get(row.method, {})
            answer, = answers(rpc, [rpc.send(row.method, **params)])
            assert not isinstance(answer, Refused) or answer.code not in (DENIED, 87), (row, answer)
        rpc.call("group.online", name=group)
        wait_for(lambda: s.root("n1", "group.get", name=group)["state"] == "Online")


def test_full_access_gives_no_call_of_root_or_of_nodes(s):
    for_clients = ("NONE", "READ", "OPERATE", "FULL", "DIRECT")
    with s.tcp("n3", s.admin) as rpc:
        try_all(s, "n3", rpc, [row for row in table() if row.right not in for_clients])
        assert "only root" in refusal(rpc, "cluster.secure", off=True).message
        assert rpc.call("group.create", name="by-ada")["code"] == 0


@pytest.mark.parametrize("method", ["peer.hello", "raft.connect"])
def test_a_key_speaks_only_for_its_own_node(s, method):
    disks = {n["id"]: n["disk"] for n in s.root("n1", "node.list")}
    with s.tcp("n1", s.key("n3/keys")) as rpc:
        said = refusal(rpc, method, cluster="site", id=2, to=1, disk=disks[2], wire=2,
                       address=s.address("n2"))
        assert said.code == DENIED and "key" in said.message, said
        with contextlib.suppress(Broken):
            assert refusal(rpc, "peer.barrier").code == DENIED


def test_raft_takes_no_connection_on_which_a_call_waits(s):
    with s.tcp("n1", s.key("n3/keys")) as rpc:
        rpc.socket.sendall(msgpack.packb([0, 1, "group.list", {}])
                           + msgpack.packb([0, 2, "raft.connect", {"cluster": "site"}]))
        groups, said = answers(rpc, [1, 2])
        assert groups and "the only call" in said.message


def test_a_node_renews_no_lease_but_its_own(s):
    disk = s.root("n1", "node.get", name="n3")["disk"]
    with s.tcp("n2", s.key("n3/keys")) as rpc:
        rpc.call("peer.hello", cluster="site", id=3, to=2, disk=disk)
        renewal = {"node": 1, "incarnation": 1, "seq": 1}
        rpc.socket.sendall(msgpack.packb([2, "peer.renew", renewal]))
        s.wait_for_log("n2", "peer.renew: a node renews only its own lease")


@pytest.mark.parametrize("tls", [None, Tls()], ids=["plain", "inside TLS"])
def test_random_bytes_change_nothing(s, tls):
    before, rng = state(s), random.Random(17)
    for start in [b"", b"\x94\x00\x01", b"\x93\x02", b"\x16\x03\x01"] * 2:
        with s.tcp("n1", tls) as rpc, contextlib.suppress(OSError):
            rpc.socket.sendall(start + rng.randbytes(2000))
            socket.socket.shutdown(rpc.socket, socket.SHUT_WR)
            assert b"hidden" not in rpc.socket.recv(65536)
    assert state(s) == before


def test_a_group_grants_and_a_denial_wins(s):
    def access(uid, *gids):
        with s.local(s.follower(), uid, gids) as rpc:  # The grant is made through another node.
            return rpc.call("identity.get")["you"]["access"]

    def change(method, name, **params):
        s.root(s.leader(), method, name=name, **params)

    change("access.grant", "gid:4100")
    assert access(4002, 4100) == access(4002, 4000, 4100) == "read"
    assert access(4002, 4000) == "none"
    change("access.grant", "uid:4002", access="full")
    assert [access(4002, 4100), access(4003, 4100)] == ["full", "read"]
    with s.local("n2", 4002, [4100]) as rpc:
        assert rpc.call("group.create", name="by-4002")["code"] == 0
    seen = {e["name"]: e["last_seen"] for e in s.root("n1", "access.list")["entries"]}
    assert seen["uid:4002"]["node"] == seen["gid:4100"]["node"] == "n2"
    change("access.deny", "gid:4101")
    s.catch_up()
    assert [access(4002, 4100, 4101), access(4002, 4100)] == ["none", "full"]


def test_a_grant_counts_at_once_on_a_node_that_has_not_applied_it(s):
    leader, node = s.leader(), s.follower()
    with s.local(node, 4004) as rpc:
        rpc.call("identity.get", stale=True)
        with frozen(s, node):  # The node finds the call first, and then the grant.
            number = rpc.send("group.list")
            s.root(leader, "access.grant", name="uid:4004")
        assert rpc.answer(number)


def remove_while_calls_wait(s, name):
    """Returns whether the node has read the calls before the removal, as it mostly does."""
    tls, leader, node = s.user(name, "--full"), s.leader(), s.follower()
    with s.tcp(node, tls) as rpc, s.tcp(leader, tls) as follows:
        rpc.call("group.list")
        follows.call("events.follow")
        with frozen(s, node):
            numbers = [rpc.send("group.create", name="too-late"), rpc.send("group.list"),
                       rpc.send("fence.create", name="f", properties={"agent": "/nowhere"},
                                force=True)]  # It waits for a search, and keeps its author.
            s.root(leader, "access.remove", name=name)
        got = []
        with contextlib.suppress(Broken):
            got = answers(rpc, numbers)
            assert [getattr(answer, "code", answer) for answer in got] == [DENIED] * 3
        for ended in (rpc, follows):
            method, why = last_words(ended)[-1]
            assert (method, why["code"]) == ("closing", DENIED) and "not list" in why["message"]
        assert "is removed" not in str(follows.notifications)
    assert "too-late" not in state(s)[0]
    return bool(got)


def test_calls_on_their_way_are_refused_and_connections_end(s):
    assert any(remove_while_calls_wait(s, f"vic{attempt}") for attempt in range(10))


def test_an_administrator_learns_that_its_own_removal_was_done(s):
    with s.tcp(s.leader(), s.user("sam", "--full")) as rpc:
        assert rpc.call("access.remove", name="sam")["code"] == 0
        assert last_words(rpc)[-1][0] == "closing"


def test_handles_of_the_library_get_what_was_granted(s, tmp_path):
    program = compile_program("access_demo", tmp_path)

    def run(user):
        env = {"LD_LIBRARY_PATH": str(BIN), "HOLDFAST_LOGINS": str(s.dir / f"logins-{user}")}
        return subprocess.run([program, s.address("n2")], env={**os.environ, **env}, check=False,
                              text=True, capture_output=True).stdout

    assert run("rob") == run("nobody") == "not opened: 5\n"
    assert run("rita") == "granted 1, full handle 5, grant 5\n"
    assert run("ada") == "granted 3, full handle 0, grant 0\n"
    assert "uid:4200" in [e["name"] for e in s.root("n1", "access.list")["entries"]]


def test_the_check_lists_who_would_be_refused_and_securing_ends_them(s):
    s.root("n1", "cluster.secure", off=True)
    s.root("n1", "access.grant", name="uid:4006")
    s.catch_up()
    with s.tcp("n2", None) as plain, s.local("n3", 4005) as local, s.local("n3", 4006) as listed:
        for rpc in (plain, plain, local, listed):
            rpc.call("events.follow")
        check = s.root("n1", "cluster.secure", check=True)
        found = [(c["kind"], c["address"], c["uid"], c["node"], c["calls"])
                 for c in check["callers"]]
        assert ("plain", "127.0.0.1", None, "n2", 2) in found
        assert ("unix", None, 4005, "n3", 1) in found and 4006 not in [c[2] for c in found]
        assert not (check["secured"] or check["without_key"] or check["unanswered"])
        s.root("n1", "cluster.secure")
        assert [last_words(rpc)[-1][0] for rpc in (plain, local)] == ["closing"] * 2
        assert listed.call("group.list")


def take_snapshot(s, node):
    for n in range(9000):
        if list((s.dir / node / "raft").glob("snapshot-*.meta")):
            return
        s.root("n1", "group.set", name="hidden-group", properties={"Description": f"{n:4} " * 5000})
    raise AssertionError("no snapshot")


@pytest.mark.parametrize("finds", ["nothing", pytest.param("a-snapshot", marks=LONG)])
def test_a_node_that_was_down_believes_nothing_until_it_has_caught_up(s, finds):
    """The last test: it leaves the cluster without a quorum for a while. A snapshot lists the user
    who is removed later, and is as new as the node's keyring."""
    def code(tls):
        with contextlib.suppress(Broken), s.tcp("n3", tls) as rpc:
            answer, = answers(rpc, [rpc.send("group.list", stale=True)])
            if "starting" not in str(answer):
                return getattr(answer, "code", "served")
        return None

    tls = s.user("walt")
    if finds == "a-snapshot":
        take_snapshot(s, "n3")
    s.catch_up()
    s.kill("n3")
    s.on("n1", "access", "remove", "walt")
    with frozen(s, "n1"), frozen(s, "n2"):
        s.start("n3")
        assert wait_for(lambda: code(None)) == DENIED
        assert [code(tls), code(s.reader)] == [NOT_READY] * 2
        assert s.root("n3", "cluster.status", stale=True)
    s.wait_until_up(*MEMBERS)
    seen = set()
    wait_for(lambda: seen.add(code(tls)) or DENIED in seen)
    assert "served" not in seen and code(s.reader) == "served"
