"""What `holdfast` does with the logins of its user. tests/unit/net/login.c has the rules
themselves."""

import contextlib
import os
import shutil
import socket
import ssl
import subprocess
import threading

import msgpack
import pytest

from harness import BIN, Cluster
from faults.tls import key_name_in, listed_keys

NO_NODE = not any(map(os.path.exists, ("/run/holdfast/api.sock", "/etc/holdfast/holdfast.conf")))


@pytest.fixture(autouse=True)
def logins(tmp_path, monkeypatch):
    monkeypatch.setenv("HOLDFAST_LOGINS", str(tmp_path / "logins"))
    monkeypatch.delenv("HOLDFAST_SOCKET", raising=False)
    return tmp_path / "logins"


def holdfast(*words):
    return subprocess.run([BIN / "holdfast", *words], text=True, capture_output=True, check=False)


def test_the_user_of_scripts_cluster_is_logged_in_until_down(logins):
    with Cluster(1) as one, Cluster(1) as two:
        for c, group in ((one, "first"), (two, "second")):
            assert holdfast("--connect", f"127.0.0.1:{c.port('n1')}", "group", "create",
                            group).returncode == 0
        assert [g["name"] for g in two.json("n1", "group", "list")] == ["second"]
        assert "first" in holdfast("--connect", f"login:{one.dir}/login", "group", "list").stdout
        unknown = holdfast("--connect", "login:x", "group", "list")
        assert unknown.returncode == 2 and "no login of that name" in unknown.stderr
        assert not NO_NODE or "several logins" in holdfast("group", "list").stderr

        one.script("down")
        assert len(list(logins.iterdir())) == 1
        assert not NO_NODE or "second" in holdfast("group", "list").stdout
        next(logins.iterdir()).unlink()
        refused = holdfast("--connect", f"127.0.0.1:{two.port('n1')}", "group", "list")
        assert "ERROR_ACCESS_DENIED" in refused.stderr, refused.stderr


def certify(folder, name, authority=None):
    """NAME.key and NAME.crt; the CN is the name up to a dot."""
    by = ["-CA", f"{authority}.crt", "-CAkey", f"{authority}.key", "-addext",
          "basicConstraints=CA:FALSE"] if authority else []
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj",
                    f"/O=Example/CN={name.partition('.')[0]}", "-keyout", f"{name}.key", "-out",
                    f"{name}.crt", *by], cwd=folder, check=True, capture_output=True)


class Played(threading.Thread):
    """Node n1 of a cluster without groups. It shows the certificate that `name` names."""

    def __init__(self, folder, name):
        super().__init__(daemon=True)
        self.folder, self.name, self.calls = folder, name, []
        self.server = socket.create_server(("127.0.0.1", 0))
        self.where = f"127.0.0.1:{self.server.getsockname()[1]}"
        self.start()

    def close(self):
        self.server.shutdown(socket.SHUT_RDWR)
        self.join()
        self.server.close()

    def serve(self, plain):
        certificate = self.folder / f"{self.name}.crt"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, certificate.with_suffix(".key"))
        identity = {"cluster": "c", "index": 1,
                    "nodes": [{"name": "n1", "keys": [key_name_in(certificate)]}]}
        with context.wrap_socket(plain, server_side=True) as peer, peer.makefile("rb", 0) as stream:
            for _, number, method, _ in msgpack.Unpacker(stream):
                self.calls.append(method)
                answer = identity if method == "identity.get" else []
                peer.sendall(msgpack.packb([1, number, None, answer]))

    def run(self):
        with contextlib.suppress(OSError):
            while plain := self.server.accept()[0]:
                with plain, contextlib.suppress(OSError):
                    self.serve(plain)


@pytest.mark.skipif(not shutil.which("openssl"), reason="certificates are made by openssl")
def test_an_authority_vouches_for_nodes_and_not_for_colleagues(tmp_path, logins):
    certify(tmp_path, "ca")
    certify(tmp_path, "n1.forged")
    for name in ("ops", "colleague", "n1", "n1.renewed"):
        certify(tmp_path, name, "ca")
    login = logins / "prod"
    login.mkdir(parents=True)
    for name, file in (("key", "ops.key"), ("cert", "ops.crt"), ("authority", "ca.crt")):
        (login / f"{name}.pem").symlink_to(tmp_path / file)
    with contextlib.closing(Played(tmp_path, "n1")) as node:
        for node.name, refusal in (("n1", ""), ("colleague", "does not trust"),
                                   ("n1.forged", "does not validate"), ("n1.renewed", "")):
            node.calls.clear()
            done = holdfast("--connect", node.where, "--json", "operation", "list")
            assert refusal in done.stderr and (done.returncode == 0) == (not refusal), done.stderr
            assert ("operation.list" in node.calls) == (not refusal)
    assert listed_keys(login) == {key_name_in(tmp_path / "n1.renewed.crt")}
