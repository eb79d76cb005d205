"""The grants and tokens of a release keep exactly their rights. A grant for certain groups is
refused until all nodes know it."""

import contextlib
import os

import pytest
from harness import Client, Refused
from mixed import KEYS_LEVEL, NEW, OLD, OLD_LEVEL, Mixed

pytestmark = pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it")

DENIED = 5
LIMITED_GRANTS_LEVEL = 6
READ = {"group.list": {}}
OPERATE = {"group.offline": {"name": "web"}, "node.resume": {"name": "n1"}}
FULL = {"group.delete": {"name": "missing"}}
DIGESTS = {role: f"sha256:{number:064x}"
           for number, role in enumerate(["read", "operate", "full"], 1)}
USERS = {"read": 4501, "full": 4502, "denied": 4503, "unlisted": 4504}


def connect_as_user(c, node, uid):
    """A socket keeps the user that its process had when it connected."""
    for folder in c.dir, c.dir / node:
        folder.chmod(0o755)
    os.seteuid(uid)
    try:
        return c.rpc(node)
    finally:
        os.seteuid(0)


def connect_with_token(c, node, digest):
    rpc = c.rpc(node)
    rpc.call("identity.assume", kind="token", address="127.0.0.1", key=digest)
    return rpc


def allowed_calls(rpc):
    allowed = set()
    with contextlib.closing(rpc):
        for method, params in (READ | OPERATE | FULL).items():
            try:
                rpc.call(method, **params)
            except Refused as refused:
                if refused.code == DENIED:
                    continue
            allowed.add(method)
    return allowed


def rights_on(c, node):
    with contextlib.closing(Client(c, node)) as client:
        client.ask("group.list")  # The node has caught up.
    rights = {who: allowed_calls(connect_as_user(c, node, uid)) for who, uid in USERS.items()}
    for role, digest in DIGESTS.items() if OLD_LEVEL >= KEYS_LEVEL else []:
        rights[f"token {role}"] = allowed_calls(connect_with_token(c, node, digest))
    return rights


def grant_all(client):
    """Returns the rights that the release promises."""
    read, operate, full = set(READ), set(READ | OPERATE), set(READ | OPERATE | FULL)
    if OLD_LEVEL < KEYS_LEVEL:  # Such a cluster is open, and has no grants.
        return dict.fromkeys(USERS, read)
    for role in "read", "full":
        client.ask("access.grant", name=f"uid:{USERS[role]}", access=role)
    client.ask("access.deny", name=f"uid:{USERS['denied']}")
    for role, digest in DIGESTS.items():
        client.ask("token.create", name=role, digest=digest, access=role)
    return {"read": read, "full": full, "denied": set(), "unlisted": set(),
            "token read": read, "token operate": operate, "token full": full}


def assert_limited_grants_are_refused(c):
    for node in c.names:
        for words in (["access", "grant", "uid:4505"], ["token", "create", "deploy"],
                      ["user", "invite", "deploy"]):
            done = c.cli(node, *words, "--operate", "--groups", "web", check=False)
            assert done.returncode != 0 and not done.stdout, (node, done)
    for options in [[], ["--invitations"]] if OLD_LEVEL >= KEYS_LEVEL else []:
        listed = c.cli("n1", "access", "list", *options).stdout
        assert "4505" not in listed and "deploy" not in listed


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root to become somebody else")
def test_rights_stay_and_a_limited_grant_waits_for_level_6():
    with Mixed() as c:
        with contextlib.closing(Client(c, "n1")) as client:
            for name in "web", "db":
                client.ask("group.create", name=name)
            promised = grant_all(client)
        assert rights_on(c, "n2") == promised
        for name in c.names:
            c.restart(name, NEW)
            assert [rights_on(c, node) for node in c.names] == [promised] * 3
            if OLD_LEVEL < LIMITED_GRANTS_LEVEL:
                assert_limited_grants_are_refused(c)

        c.cli("n1", "cluster", "update-level")
        assert [rights_on(c, node) for node in c.names] == [promised] * 3
        c.cli("n1", "access", "grant", "uid:4505", "--operate", "--groups", "web")
        assert allowed_calls(connect_as_user(c, "n2", 4505)) == {"group.list", "group.offline"}
        with contextlib.closing(connect_as_user(c, "n2", 4505)) as rpc, \
                pytest.raises(Refused, match="`operate` for the group db"):
            rpc.call("group.offline", name="db")
        c.assert_equal_copies()
