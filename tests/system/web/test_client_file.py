"""`holdfast token create --client-file`: the nodes, keys and token that ClusAPI.dll is given."""

import hashlib
import json
import signal
import subprocess

import pytest
from console import WebCluster, shown
from harness import wait_for

pytestmark = pytest.mark.xdist_group("client-file")


def facts_of(text):
    facts = {}
    for word, _, value in (line.partition(" = ") for line in text.splitlines() if line[0] != "#"):
        facts.setdefault(word, []).append(value)
    return facts


def create(cluster, name, *options, **more):
    return cluster.cli("n1", "token", "create", name, "--client-file", *options, **more)


def openssl(*words, data=None):
    return subprocess.run(["openssl", *words], input=data, check=True, capture_output=True).stdout


def key_of(web):
    public = openssl("x509", "-pubkey", "-noout", data=shown(web).encode())
    return "sha256:" + hashlib.sha256(
        openssl("pkey", "-pubin", "-outform", "DER", data=public)).hexdigest()


def issue(folder, name):
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=company", "-days", "90",
            "-addext", f"subjectAltName=DNS:{name}", "-keyout", folder / "key", "-out",
            folder / "certificate")


@pytest.fixture(scope="module")
def cluster():
    with WebCluster(2, {"anonymous": None}) as made:
        for node in made.names:
            made.web(node)
        yield made


@pytest.fixture
def second(cluster):
    """The holdfast-web of n2, stopped. It runs with its usual settings again after the test."""
    web = cluster.web("n2")
    usual = dict(web.settings)
    web.stop()
    yield web
    web.stop()
    web.settings = usual
    web.start()


def test_the_file_has_each_server_and_a_token_that_works(cluster):
    webs = list(cluster.webs.values())
    done = create(cluster, "backup", "--full")
    facts = facts_of(done.stdout)
    [secret] = facts.pop("token")
    assert done.stderr == "" and facts == {
        "cluster": [cluster.json("n1", "cluster", "status")["name"]],
        "node": [f"127.0.0.1:{web.port}" for web in webs], "key": [key_of(web) for web in webs]}
    session = webs[1].get("/api/v1/session", headers={"Authorization": f"Bearer {secret}"}).json
    assert (session["name"], session["role"]) == ("token:backup", "full")

    printed = json.loads(create(cluster, "reader", "--json").stdout)
    assert facts_of(printed["client_file"]) == {**facts, "token": [printed["token"]]}
    assert "--full" in create(cluster, "operator", "--operate", check=False).stderr


def test_a_renewed_self_signed_certificate_keeps_its_key(second):
    second.start()
    certificate, key = shown(second), key_of(second)
    second.stop()
    second.settings["hosts"] = "new.example"
    second.start()
    assert shown(second) != certificate and key_of(second) == key


def test_an_issued_certificate_is_listed_by_its_name_and_present_key(cluster, second, tmp_path):
    issue(tmp_path, "n2.example")
    second.settings |= {"certificate": tmp_path / "certificate", "key": tmp_path / "key",
                        "hosts": "other.example n2.example"}
    second.start()
    facts = facts_of(create(cluster, "issued").stdout)
    assert facts["node"][1] == f"n2.example:{second.port}" and facts["authority"] == ["system"]
    assert facts["key"][1] == key_of(second)

    issue(tmp_path, "unknown.example")
    second.process.send_signal(signal.SIGHUP)
    wait_for(lambda: key_of(second) != facts["key"][1])
    done = create(cluster, "renewed")
    facts = facts_of(done.stdout)
    assert facts["key"][1] == key_of(second) and "authority" not in facts
    assert "holdfast-web on n2 has a certificate for none of its names" in done.stderr


def test_a_stopped_server_is_listed_as_it_was_last_known(cluster, second):
    second.start()
    before = facts_of(create(cluster, "before").stdout)
    second.stop()
    done = create(cluster, "after")
    assert "holdfast-web on n2 does not answer, so its last known" in done.stderr
    assert facts_of(done.stdout)["key"] == before["key"]


def test_without_any_server_no_token_is_created():
    with WebCluster(1) as alone:
        done = create(alone, "backup", check=False)
        assert (done.returncode, done.stdout) == (1, "")
        assert "holdfast-web on n1 does not answer" in done.stderr
        assert "systemctl restart holdfast-web" in done.stderr
        assert alone.json("n1", "token", "list") == []
