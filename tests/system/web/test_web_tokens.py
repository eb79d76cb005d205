"""Programs that call with a token or with a client certificate."""

import subprocess

import pytest
from console import Web, WebCluster
from harness import wait_for

pytestmark = pytest.mark.xdist_group("web-tokens")
SESSION = "/api/v1/session"
SETTINGS = {"anonymous": None, "client_certificates": "yes"}


@pytest.fixture(scope="module")
def cluster():
    with WebCluster(2, SETTINGS) as made:
        made.cli("n1", "group", "create", "shop")
        yield made


def change(cluster, *words):
    """Returns what the command has printed, once each node has applied it."""
    printed = cluster.cli("n1", *words).stdout.strip()
    for node in cluster.names:
        cluster.cli(node, "node", "list")
    return printed


def token(cluster, name, *options):
    return change(cluster, "token", "create", name, *options)


def bearer(text):
    return {"Authorization": f"Bearer {text}"}


def test_a_token_has_its_role_on_each_node_until_it_is_revoked(cluster):
    webs = [cluster.web(node) for node in ("n2", "n1")]
    secret = token(cluster, "ci", "--operate")
    for web in webs:
        assert web.get(SESSION, headers=bearer(secret)).json == {
            "name": "token:ci", "role": "operate", "kind": "token", "node": web.node}
        assert web.post("/api/v1/groups/shop/offline", headers=bearer(secret)).status // 100 == 2
        assert web.delete("/api/v1/groups/shop", headers=bearer(secret)).status == 403
    page = {"Cookie": web.post(SESSION, {"token": secret}).headers["Set-Cookie"].partition(";")[0]}
    assert web.get(SESSION, headers=page).json["name"] == "token:ci"
    assert not subprocess.run(["grep", "-rlsF", secret, cluster.dir, web.dir],
                              capture_output=True).stdout
    change(cluster, "token", "revoke", "ci")
    for headers in bearer(secret), page:
        answer = web.get("/api/v1/groups", headers=headers)
        assert answer.status == 401 and answer.headers["WWW-Authenticate"].startswith("Bearer")


def test_wrong_tokens_are_throttled_and_never_anonymous(cluster):
    good = token(cluster, "good")
    with Web(cluster, "n1", anonymous="read") as web:
        assert web.get(SESSION).json == {
            "name": "anonymous", "role": "read", "kind": "anonymous", "node": "n1"}
        wrong = ["x", good[:-1], good + "0", good.upper(), "hft_" + "0" * 40, "hft_" + "1" * 40]
        assert [web.get(SESSION, headers=bearer(t)).status for t in wrong] == [401] * 5 + [429]
        assert web.get(SESSION, headers=bearer(good)).json["name"] == "token:good"
        for path in "/", "/health":  # These never wait for the daemon to judge.
            assert web.get(path, headers=bearer(wrong[-1]), source="127.0.0.2").status == 200
        assert web.log.read_text().count("failed: ") == 5


def test_a_known_token_reads_while_the_daemon_is_down_or_alone():
    with WebCluster(3, SETTINGS) as cluster:
        web = cluster.web("n1")
        known, unused, revoked = (bearer(token(cluster, n)) for n in ("known", "unused", "revoked"))
        assert [web.get(SESSION, headers=t).status for t in (known, revoked)] == [200, 200]
        change(cluster, "token", "revoke", "revoked")
        assert web.get(SESSION, headers=revoked).status == 401
        cluster.script("kill")
        web.stop()
        web.start()
        assert [web.get(SESSION, headers=t).status for t in (known, unused, revoked)] == [
            200, 503, 503]
        assert web.get("/api/v1/groups", headers=known).status == 503
        cluster.script("start", "n1", "--no-wait")
        wait_for(lambda: web.get("/health").json["daemon"])
        assert [web.get(SESSION, headers=t).status for t in (known, revoked)] == [200, 503]


def test_the_key_of_a_login_is_its_user(cluster, tmp_path):
    folder = tmp_path / "login"
    change(cluster, "login", cluster.invite("user", "robot", "--full"), "--folder", folder)
    with Web(cluster, "n1", **SETTINGS) as web:
        assert web.get(SESSION).status == 401 and web.get("/").status == 200
        web.tls.load_cert_chain(folder / "cert.pem", folder / "key.pem")
        assert web.get(SESSION).json == {
            "name": "robot", "role": "full", "kind": "certificate", "node": "n1"}
        assert web.put("/api/v1/groups/by-robot", {}).status // 100 == 2
        change(cluster, "access", "remove", "robot")
        answer = web.get(SESSION)
        assert answer.status == 401 and "does not list the key" in answer.json["detail"]
        # An address has the daemon look into five refusals a minute.
        wait_for(lambda: "does not list the key" not in web.get(SESSION).json["detail"])


class WebWithAuthority(Web):
    authority = None

    def write_config(self):
        super().write_config()
        self.config.write_text(f"{self.config.read_text()}[tls]\nauthority = {self.authority}\n")


def test_a_subject_counts_only_if_the_authority_vouches_for_it(cluster, tmp_path):
    def make(name, subject, *signer):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", subject,
                        "-keyout", f"{name}.key", "-out", f"{name}.pem", *signer],
                       cwd=tmp_path, check=True, capture_output=True)

    make("ca", "/CN=authority")
    make("vouched", "/CN=ops", "-CA", "ca.pem", "-CAkey", "ca.key")
    make("self-signed", "/CN=ops")
    change(cluster, "access", "grant", "subject:CN=ops")
    web = WebWithAuthority(cluster, "n1", **SETTINGS)
    web.authority = tmp_path / "ca.pem"
    with web:
        web.tls.load_cert_chain(tmp_path / "vouched.pem", tmp_path / "vouched.key")
        assert web.get(SESSION).json["name"] == "subject:CN=ops"
        web.tls.load_cert_chain(tmp_path / "self-signed.pem", tmp_path / "self-signed.key")
        assert web.get(SESSION).status == 401
