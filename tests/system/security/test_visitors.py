"""What the daemon lets holdfast-web and its visitors do. The tests play holdfast-web."""

import contextlib
import hashlib

import pytest
from callers import MEMBERS, Secured, answers, last_words, refusal, table
from harness import Refused, wait_for

pytestmark = pytest.mark.xdist_group("visitors")
DENIED, NOT_READY, INVALID = 5, 21, 87
WEB_UID = 4100
ADDRESS = "192.0.2.7:4711"
OPERATING = {"node.pause", "node.resume", "group.online", "group.offline", "group.move",
             "group.cancel", "resource.logs", "resource.online", "resource.offline",
             "resource.restart", "resource.maintenance", "cluster.maintenance", "resource.lock",
             "resource.unlock", "resource.run", "group.visit"}


class Visited(Secured):
    profile = "default"

    def write(self, name, node, cluster):
        super().write(name, f"web_user = {WEB_UID}\n{node}",
                      f"{cluster}[timing]\nlease_ms = 10000\n")

    def begin_with(self, names, more, node=""):
        self.dir.chmod(0o755)
        peers = " ".join(f"{n}={self.address(n)}" for n in names)
        for name in names:
            self.write(name, node, f"peers = {peers}\n{more}")
            self.start(name)
        self.wait_until_up(*names)
        for name in names:
            (self.dir / name).chmod(0o755)
        self.root("n1", "group.create", name="shop")

    @contextlib.contextmanager
    def visit(self, node, **visitor):
        with self.local(node, WEB_UID) as rpc:
            rpc.you = rpc.call("identity.assume", address=ADDRESS, **visitor)
            yield rpc

    def access(self, node, **visitor):
        self.root(node, "cluster.get")  # Lets the node catch up.
        with self.visit(node, **visitor) as rpc:
            return rpc.call("identity.get")["you"]["access"]

    def bearer(self, name, *options):
        token = self.on("n1", "token", "create", name, *options).strip()
        return {"kind": "token", "key": "sha256:" + hashlib.sha256(token.encode()).hexdigest()}


def account(role, name="alice", uid=4201, gids=(4200,)):
    return {"kind": "password", "name": name, "uid": uid, "role": role,
            "gids": [str(gid) for gid in gids]}


def denied_of(rpc):
    """Try each call with a parameter that none has: a call that is allowed then does nothing."""
    rows = [row for row in table() if row.does != "TELLS"]
    got = answers(rpc, [rpc.send(row.method, no_such_parameter=1) for row in rows
                        if row.method != "raft.connect"])
    got += answers(rpc, [rpc.send("raft.connect")])
    return {row.method for row, answer in zip(rows, got, strict=True)
            if isinstance(answer, Refused) and answer.code == DENIED}


def methods(*rights):
    return {row.method for row in table() if row.right in rights and row.does != "TELLS"}


ALL = {row.method for row in table() if row.does != "TELLS"}


@pytest.fixture(scope="module", name="s")
def secured():
    with Visited() as s:
        s.begin_with(MEMBERS, s.secret())
        s.catch_up()
        yield s


@pytest.mark.parametrize(("role", "allowed"), [
    ("none", set()),
    ("read", methods("READ")),
    ("operate", methods("READ") | OPERATING),
    ("full", methods("READ", "OPERATE", "FULL") - {"fence.confirm"}),
])
def test_a_role_gives_its_calls_and_no_other(s, role, allowed):
    with s.visit("n2", **account(role)) as rpc:
        assert rpc.you == {"name": "web:alice", "kind": "password", "access": role}
        assert ALL - denied_of(rpc) == allowed | {"identity.get"}


def test_a_connection_of_root_keeps_nothing_of_root(s):
    with s.local("n1", 0) as rpc:
        rpc.call("identity.assume", address=ADDRESS, **account("full", "root", 0))
        assert denied_of(rpc) >= methods("LOCAL", "WEB", "STRANGER") | {"fence.confirm"}
    with s.visit("n1", **account("full", "root", 0)) as rpc:
        assert "only root" in refusal(rpc, "cluster.secure", off=True).message


def test_only_the_web_user_assumes_and_only_in_the_first_call(s):
    s.root("n1", "access.grant", name="uid:4101", access="full")
    for connection in s.local("n1", 4101), s.tcp("n1", s.user("ada", "--full")):
        with connection as rpc:
            said = refusal(rpc, "identity.assume", address=ADDRESS, **account("full"))
            assert said.code == DENIED and "web_user" in said.message
    with s.local("n1", WEB_UID) as rpc:
        rpc.call("events.follow")
        said = refusal(rpc, "identity.assume", address=ADDRESS, **account("none"))
        assert said.code == DENIED and "first call" in said.message


@pytest.mark.parametrize("visitor", [
    {"kind": "root"}, {"kind": "password", "name": "alice"}, {"kind": "password", "uid": 5},
    account("boss"), account("read", gids=["adm"]), account("read", gids=range(1025)),
    account("read", name="x" * 65), {"kind": "token"}, {"kind": "certificate", "key": "sha256:1"},
    {"kind": "token", "key": "sha256:" + "1" * 64, "role": "full"},
])
def test_a_malformed_visitor_is_refused(s, visitor):
    with s.local("n1", WEB_UID) as rpc:
        assert refusal(rpc, "identity.assume", address=ADDRESS, **visitor).code == INVALID


def test_the_web_user_itself_reads_and_writes_only_the_registry(s):
    with s.local(s.follower(), WEB_UID) as rpc:
        step = {"do": "create-key", "key": "alerts"}
        assert rpc.call("registry.write", steps=[step])["code"] == 0
        assert ALL - denied_of(rpc) == methods("NONE", "READ", "WEB") | {"registry.write"}


def test_the_visitor_is_the_author_also_through_a_follower(s):
    # Other tests use up the refusals that n2 may log at once.
    node = "n3" if s.leader() == "n1" else "n1"
    with s.visit(node, **account("operate", "olga")) as rpc:
        index = rpc.call("node.pause", name="n3")["index"]
        assert "needs full access" in refusal(rpc, "group.delete", name="shop").message
    by = next(e["by"] for e in s.root(s.leader(), "events.list", limit=50)
              if e["by"] and e["by"]["index"] == index)
    assert (by["name"], by["kind"], by["address"], by["node"]) == (
        "web:olga", "password", ADDRESS, node)
    assert f"web:olga (password login, from {ADDRESS}" in s.on("n1", "why", "n3")
    s.wait_for_log(node, f"logged in: web:olga from {ADDRESS}")
    s.wait_for_log(node, f"refused: web:olga from {ADDRESS}: group.delete")


def test_grants_count_and_a_denial_wins_at_once(s):
    bob = account("operate", "bob", 4301, [4300, 4310])
    s.root("n1", "access.grant", name="gid:4310", access="full")
    assert s.access("n2", **bob) == "full"
    with s.visit("n2", **bob) as rpc:
        rpc.call("events.follow")
        s.root("n1", "access.deny", name="uid:4301")
        assert "web:bob is denied" in last_words(rpc)[-1][1]["message"]
    assert s.access("n2", **bob) == "none"


def test_a_token_works_on_every_node_until_it_is_revoked(s):
    token = s.bearer("ci", "--operate")
    assert [s.access(node, **token) for node in MEMBERS] == ["operate"] * 3
    assert "exists" in s.on("n2", "token", "create", "CI", status=1)
    assert "without colon" in s.on("n2", "token", "create", "a:b", status=None)
    with s.visit("n3", **token) as rpc:
        assert rpc.you["name"] == "token:ci"
        assert rpc.call("group.offline", name="shop")["index"]
        assert refusal(rpc, "token.create", name="more", digest=token["key"]).code == DENIED
        listed, = [t for t in s.ask("n1", "token", "list") if t["name"] == "token:ci"]
        assert (listed["access"], listed["by"], listed["key"]) == ("operate", "root", token["key"])
        assert ["ci", "operate", "root"] in [line.split()[:3] for line
                                             in s.on("n1", "token", "list").splitlines()]
        s.on("n1", "token", "revoke", "ci")
        assert "revoked" in last_words(rpc)[-1][1]["message"]
    assert s.access("n3", **token) == "none"


def test_keys_and_tokens_do_not_stand_for_each_other(s):
    s.user("una", "--full")
    user = next(e["key"] for e in s.root("n1", "access.list")["entries"] if e["name"] == "una")
    node = s.root("n1", "identity.get")["nodes"][0]["keys"][0]
    assert s.access("n1", kind="certificate", key=user) == "full"
    assert s.access("n1", kind="token", key=user) == "none"
    assert s.access("n1", kind="certificate", key=node) == "none"
    assert s.access("n1", kind="certificate", key=s.bearer("own", "--full")["key"]) == "none"
    s.root("n1", "access.grant", name="subject:CN=ops")
    assert s.access("n1", kind="certificate", key="sha256:" + "2" * 64, subject="CN=ops") == "read"


def test_an_open_cluster_gives_visitors_no_more_than_reading():
    with Visited() as s:
        s.begin_with(["n1"], "")
        token = s.bearer("kept", "--operate")
        assert s.access("n1", **account("none")) == "read"
        assert s.access("n1", kind="anonymous") == "none"
        assert s.access("n1", kind="certificate", key="sha256:" + "2" * 64) == "none"
        with s.visit("n1", **account("full")) as rpc:
            assert denied_of(rpc) >= methods("STRANGER")
        s.kill("n1")
        s.start("n1")
        s.wait_until_up("n1")
        assert s.access("n1", **token) == "operate"


def test_a_node_that_cannot_know_of_denials_serves_only_root_and_the_web_user():
    with Visited() as s:
        s.begin_with(["n1", "n2"], s.secret() + "voters = fixed\n")  # Else one soon votes alone.
        token = s.bearer("ci")
        s.kill("n2")
        s.kill("n1")
        s.start("n1")
        wait_for(lambda: s.run("--socket", s.dir / "n1/api.sock", "node", "list", "--stale",
                               status=None).returncode == 0)
        for visitor in token, account("full"):
            with s.visit("n1", **visitor) as rpc:
                assert rpc.you["access"] is None
                assert refusal(rpc, "node.list", stale=True).code == NOT_READY
        for connection in s.visit("n1", **account("full", "root", 0)), s.local("n1", WEB_UID):
            with connection as rpc:
                assert rpc.call("cluster.status", stale=True)["leader"] is None
