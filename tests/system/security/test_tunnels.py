"""Who may open a tunnel for a live migration, and to what. A socket stands in for libvirtd."""

import contextlib
import socket
import ssl

import msgpack
import pytest
from faults.tls import Tls
from harness import Refused, Rpc, wait_for, wait_for_log
from keyed import ACCESS_DENIED, Keyed, wait_for_tls

INVALID_PARAMETER, RESOURCE_NOT_FOUND = 87, 5007


@pytest.fixture(scope="module", name="c")
def open_cluster():
    """It is not secured, so only the tunnel's own checks keep a stranger out."""
    with Keyed(2) as c, socket.socket(socket.AF_UNIX) as c.libvirt:
        c.start()
        wait_for_tls(c)
        (c.dir / "n1/qemu").mkdir()
        c.libvirt.bind(str(c.dir / "n2/libvirt-sock"))
        c.libvirt.listen()
        c.libvirt.settimeout(60)
        c.cli("n2", "group", "create", "g")
        c.cli("n2", "resource", "create", "g/dummy", "--type", "dummy")
        c.cli("n2", "resource", "create", "g/vm", "--type", "vm", "Domain=guest",
              f"Uri=qemu+unix:///system?socket={c.dir}/{{node}}/libvirt-sock")
        c.ids = {name: c.json("n1", "resource", "show", name)["id"] for name in ("dummy", "vm")}
        yield c


def refusal(rpc, method, **params):
    with contextlib.closing(rpc), pytest.raises(Refused) as refused:
        rpc.call(method, **params)
    return refused.value


def over_tcp(c, tls=None):
    return Rpc(("127.0.0.1", c.port("n2")), tls=tls)


def as_driver(c):
    return Rpc(str(c.dir / "n1/api.sock"))


def test_a_driver_reaches_the_libvirtd_that_the_resource_names_on_the_other_node(c):
    with contextlib.closing(as_driver(c)) as rpc:
        path = rpc.call("guest.tunnel", resource=c.ids["vm"], node="n2")["path"]
    (directory,) = (c.dir / "n1/qemu").iterdir()
    assert directory.stat().st_mode & 0o777 == 0o700
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(path)
        client.sendall(b"hello")
        while (got := accept_and_read(c)) == b"":  # The nodes look for the guest there, too.
            pass
    assert got == b"hello"
    wait_for(lambda: not directory.exists())


def accept_and_read(c):
    with c.libvirt.accept()[0] as connection:
        got = connection.recv(5, socket.MSG_WAITALL)
    return got if got == b"hello" else b""


def test_only_a_node_with_its_key_is_granted_a_tunnel_and_only_for_a_guest(c):
    vm = c.ids["vm"]
    for tls in None, Tls():
        assert refusal(over_tcp(c, tls), "peer.tunnel", resource=vm).code == ACCESS_DENIED
        assert refusal(over_tcp(c, tls), "guest.tunnel", resource=vm,
                       node="n1").code == ACCESS_DENIED
    pretender = over_tcp(c)
    pretender.call("peer.hello", cluster="local", id=1, to=2,
                   disk=(c.dir / "n1/identity").read_text().strip())
    assert "listed key" in str(refusal(pretender, "peer.tunnel", resource=vm))
    assert refusal(c.as_node("n1", "n2"), "peer.tunnel",
                   resource=c.ids["dummy"]).code == RESOURCE_NOT_FOUND
    assert refusal(as_driver(c), "guest.tunnel", resource=vm, node="n2",
                   guest="../other").code == INVALID_PARAMETER


def test_a_pass_works_once_and_opens_nothing_without_the_secret(c):
    with contextlib.closing(c.as_node("n1", "n2")) as member:
        granted = {"pass": member.call("peer.tunnel", resource=c.ids["vm"])["pass"]}
    for wrong in b"", bytes(16):
        assert refusal(over_tcp(c), "peer.tunnel_connect", **{"pass": wrong}).code == ACCESS_DENIED
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection(("127.0.0.1", c.port("n2")), 60) as plain:
        plain.sendall(msgpack.packb([0, 1, "peer.tunnel_connect", granted]))
        assert msgpack.unpackb(plain.recv(1024))[2] is None
        with context.wrap_socket(plain) as tunnel:
            tunnel.sendall(bytes(96))  # In place of the proof.
            wait_for_log(c.dir / "n2/log", "has not proved the tunnel's secret")
    assert refusal(over_tcp(c), "peer.tunnel_connect", **granted).code == ACCESS_DENIED
