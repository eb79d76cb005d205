"""Whom the package trusts: the invariant of net/client/login.h."""

import shutil
import subprocess

import harness
import pytest
from faults.tls import listed_keys
from played_peers import HANG_UP, Played, certify

import holdfast
from holdfast import Code, keys

pytestmark = pytest.mark.skipif(not shutil.which("openssl"), reason="openssl makes certificates")


@pytest.fixture(autouse=True)
def logins(tmp_path, monkeypatch):
    monkeypatch.setenv("HOLDFAST_LOGINS", str(tmp_path / "logins"))
    return tmp_path / "logins"


def make_login(tmp_path, name, *lines, authority=None):
    folder = tmp_path / "logins" / name
    folder.mkdir(parents=True)
    certify(tmp_path, f"ops.{name}", authority)
    (folder / "key.pem").symlink_to(tmp_path / f"ops.{name}.key")
    (folder / "cert.pem").symlink_to(tmp_path / f"ops.{name}.crt")
    if authority:
        (folder / "authority.pem").symlink_to(tmp_path / f"{authority}.crt")
    else:
        (folder / "nodes").write_text("".join(f"{line}\n" for line in lines))
    return folder


def listing(*node_keys, index=1):
    identity = {"cluster": "c", "index": index, "nodes": [{"name": "n1", "keys": node_keys}]}
    return lambda method, _: identity if method == "identity.get" else {"name": "c"}


def refusal_at(node):
    """Returns why the node is refused, which has then been sent nothing of the user's."""
    node.calls.clear()
    with pytest.raises(holdfast.Error) as refused:
        holdfast.Cluster(node.where).status()
    assert refused.value.code == Code.ERROR_ACCESS_DENIED
    assert {method for method, _ in node.calls} <= {"identity.get"}
    return refused.value.message


def is_served(where):
    with holdfast.Cluster(where) as cluster:
        return "name" in cluster.status()


@pytest.mark.parametrize("fact", ["address", "client_address", "reached"])
def test_an_address_of_a_login_is_never_called_plain(tmp_path, fact):
    key = certify(tmp_path, "n1")
    with Played(listing(key)) as known, Played(listing(key)) as unknown:
        make_login(tmp_path, "prod", f"key {key}", f"{fact} {known.where}")
        assert "does not speak TLS" in refusal_at(known) and known.calls == []
        assert is_served(unknown.where)


def test_a_key_that_no_login_knows_is_refused_whatever_it_lists(tmp_path):
    key, other = certify(tmp_path, "n1"), certify(tmp_path, "other")
    with Played(listing(key, other), tmp_path / "other.crt") as node:
        login = make_login(tmp_path, "prod", f"key {key}", f"address {node.where}")
        assert "does not trust" in refusal_at(node)
        assert listed_keys(login) == {key}
        (login / "key.pem").unlink()
        assert "cannot be used" in refusal_at(node)


def test_after_tls_no_other_node_is_called_plain(tmp_path):
    key = certify(tmp_path, "n1")
    with Played(listing(key)) as plain:
        status = {"name": "c", "nodes": [{"address": plain.where}]}
        with Played(lambda *_: status, tmp_path / "n1.crt") as node:
            make_login(tmp_path, "prod", f"key {key}")
            cluster = holdfast.Cluster(node.where, timeout=1)
            cluster.status()
            node.script = lambda *_: HANG_UP
            with pytest.raises(holdfast.Unavailable):
                cluster.node.list()
        assert plain.calls == []


def test_the_key_that_a_node_shows_decides_between_logins(tmp_path):
    first, second = certify(tmp_path, "n1"), certify(tmp_path, "n2")
    (make_login(tmp_path, "a-damaged") / "key.pem").unlink()
    logins = [make_login(tmp_path, "b", f"key {first}"), make_login(tmp_path, "c", f"key {second}")]
    with Played(listing(second), tmp_path / "n2.crt") as node:
        assert is_served(node.where)
        assert [f"reached {node.where}" in (folder / "nodes").read_text()
                for folder in logins] == [False, True]
        assert is_served("login:c")
    with pytest.raises(holdfast.Error, match="only: a-damaged, b, c"):
        is_served("login:d")


def test_another_node_can_list_a_key_without_a_voucher(tmp_path):
    old, new = certify(tmp_path, "n1"), certify(tmp_path, "n2")
    with Played(listing(old, new, index=4), tmp_path / "n1.crt") as known, \
            Played(listing(old, new, index=9), tmp_path / "n2.crt") as late:
        login = make_login(tmp_path, "prod", "index 5", f"key {old}", f"address {known.where}",
                           f"address {late.where}")
        assert "does not trust" in refusal_at(late), "that list is older than the login's"
        known.script = late.script
        assert is_served(late.where) and listed_keys(login) == {old, new}


def test_an_authority_vouches_for_nodes_and_not_for_colleagues(tmp_path):
    certify(tmp_path, "ca")
    certify(tmp_path, "n1.forged")
    names = {name: certify(tmp_path, name, "ca") for name in ("colleague", "n1", "n1.renewed")}
    make_login(tmp_path, "prod", authority="ca")
    with Played(listing(names["n1"]), tmp_path / "n1.crt") as node:
        assert is_served(node.where)
        node.certificate = tmp_path / "colleague.crt"
        assert "does not trust" in refusal_at(node)
        node.certificate = tmp_path / "n1.forged.crt"
        assert "does not validate" in refusal_at(node)
        node.certificate = tmp_path / "n1.renewed.crt"
        assert is_served(node.where)


def test_vouchers_lead_to_the_new_key_of_the_only_node():
    with harness.Cluster(1) as nodes, holdfast.Cluster(nodes.socket("n1")) as local:
        login, where = nodes.dir / "login", f"127.0.0.1:{nodes.port('n1')}"
        (old,), index = listed_keys(login), local.identity.get()["index"]
        nodes.cli("n1", "node", "rekey", "n1")
        nodes.cli("n1", "node", "rekey", "n1")
        identity = local.identity.get()
        (new,), chain = identity["nodes"][0]["keys"], identity["vouchers"]
        assert listed_keys(login) == {old}
        assert is_served(where) and listed_keys(login) == {new}
        # The command can go on with the file that the package has written.
        subprocess.run([harness.BIN / "holdfast", "--connect", f"login:{login}", "whoami"],
                       check=True, capture_output=True)

    assert keys.vouchers_lead_to(chain, new, index, old.__eq__)
    assert not keys.vouchers_lead_to(chain, new, 2**64 - 1, old.__eq__)
    assert not keys.vouchers_lead_to(chain, new, index, lambda _: False)
    last = 2 + int.from_bytes(chain[:2], "big")
    for at in (last + 36, last + 46, last + 100, len(chain) - 50, len(chain) - 1):
        changed = chain[:at] + bytes([chain[at] ^ 0x40]) + chain[at + 1:]
        assert not keys.vouchers_lead_to(changed, new, index, old.__eq__), at
    for length in range(len(chain)):
        assert not keys.vouchers_lead_to(chain[:length], new, index, old.__eq__)


def test_a_user_that_loses_its_access_is_told(tmp_path):
    with harness.Cluster(1) as nodes:
        token = nodes.invite("user", "reader", "--read")
        nodes.cli("n1", "login", token, "--folder", tmp_path / "reader")
        with holdfast.Cluster(f"login:{tmp_path}/reader") as cluster, cluster.follow() as events:
            with pytest.raises(holdfast.Error, match="may read, not change"):
                cluster.group.create("no")
            nodes.cli("n1", "access", "remove", "reader")
            for attempt in (lambda: list(events), cluster.status):
                with pytest.raises(holdfast.Error) as refused:
                    attempt()
                assert refused.value.code == Code.ERROR_ACCESS_DENIED
