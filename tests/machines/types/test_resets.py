"""Clients that only wait on a connection to a floating IP, when the address leaves its node."""
import contextlib
import socket
import struct
import time

import pytest
from capture import Capture
from chaos_runner.processes import cut_power
from harness import bound
from hosts import DATA, cluster, wait_for
from idle_connections import IdleConnections, in_network, is_told

V4, V6 = "10.99.0.80", "fd99::80"
PATIENCE = 60
FIREWALL = """nft 'table inet strict { chain in { type filter hook input priority 0;
                                                  ip protocol tcp ct state invalid drop; }; }'"""


@pytest.fixture(scope="module")
def hosts():
    with cluster(3, lease_ms=4000, clients=1) as all_hosts:
        for number, host in enumerate(all_hosts, 1):
            host.sh(f"ip address add fd99::{number}/64 dev eth0 nodad")
        all_hosts[0].sh(f"""holdfast cluster set QuarantineThreshold=0
                            holdfast group create web FailoverThreshold=100
                            holdfast resource create web/v4 --type address Address={V4}
                            holdfast resource create web/v6 --type address Address={V6}""")
        yield all_hosts


@pytest.fixture
def idle(hosts):
    """The addresses are on n1."""
    n1 = hosts[0]
    for node in hosts[:3]:
        n1.wait("node", node.name, "Up", PATIENCE)
    wait_for(lambda: n1.succeeds("holdfast group online web --node n1 --wait"), "n1 has web")
    with IdleConnections() as connections:
        yield connections


def open_each_kind(idle, server, client):
    """IPv4, IPv6, and IPv4 on a socket of IPv6."""
    plain, dual = idle.listen(server, socket.AF_INET), idle.listen(server, socket.AF_INET6)
    return idle.open(client, V4, plain) + idle.open(client, V6, dual) + idle.open(client, V4, dual)


def wait_until_listed(nodes, pairs):
    ports = [struct.pack("!HH", end.getsockname()[1], end.getpeername()[1]) for end, _ in pairs]
    for file in [node.path(f"{DATA}/connections") for node in nodes]:
        wait_for(lambda: file.exists() and all(map(file.read_bytes().__contains__, ports)),
                 f"{file} lists the connections", PATIENCE)


def wait_until_told(pairs):
    wait_for(lambda: all(is_told(end) for end, _ in pairs), "all clients are told", PATIENCE)


def restart_daemon(node):
    node.sh("systemctl kill --kill-whom=main --signal=KILL holdfastd")


def assert_alive(pairs):
    for end, server_end in pairs:
        end.sendall(b"x")
        server_end.settimeout(PATIENCE)
        assert server_end.recv(1) == b"x"


def test_an_orderly_stop_resets_the_clients_and_nothing_else(hosts, idle):
    n1, *_, client = hosts
    n1.sh("sed -i '/^name = n1/a listen = 0.0.0.0:7400' /etc/holdfast/holdfast.conf")
    restart_daemon(n1)
    wait_for(lambda: "0.0.0.0:7400" in n1.sh("ss -tln") and
             n1.ask("group", "show", "web"), "n1 listens on all addresses", PATIENCE)
    pairs, listener = open_each_kind(idle, n1, client), idle.listen(n1, socket.AF_INET)
    others = idle.open(client, n1.address, listener)
    caller = idle.enter_context(in_network(client, lambda: socket.create_connection((V4, 7400))))
    wait_for(lambda: "holdfastd" in n1.sh(f"ss -tnp src {V4}:7400"), "the daemon has accepted")
    n1.holdfast("group", "offline", "web", "--wait")
    wait_until_told(pairs)
    assert caller.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0
    n1.holdfast("group", "online", "web", "--wait")
    assert_alive(others + idle.open(client, V4, listener))


def test_what_was_written_before_a_close_arrives(hosts, idle):
    n1, *_, client = hosts
    (end, server_end), = idle.open(client, V4, idle.listen(n1, socket.AF_INET))
    written = 0
    with contextlib.suppress(BlockingIOError):
        while True:
            written += server_end.send(bytes(65536), socket.MSG_DONTWAIT)
    server_end.close()
    began = time.monotonic()
    n1.holdfast("resource", "offline", "v4")
    time.sleep(0.2)  # The stop waits for the client.
    with contextlib.suppress(ConnectionResetError):
        while data := end.recv(1 << 20):
            written -= len(data)
    assert written == 0 or time.monotonic() > began + 0.8
    n1.wait("resource", "v4", "Offline")
    n1.holdfast("resource", "online", "v4", "--wait")


@pytest.mark.long
@pytest.mark.quiet
def test_a_vanished_client_does_not_hold_up_the_stop(hosts, idle):
    n1, *_, client = hosts
    (_, server_end), = idle.open(client, V4, idle.listen(n1, socket.AF_INET))
    with n1.machine.site.cut(1, [client.machine]):
        server_end.sendall(b"bye")
        server_end.close()
        began = time.monotonic()
        n1.holdfast("resource", "offline", "v4", "--wait")
        assert time.monotonic() - began < bound(0.6)
        assert not n1.sh(f"ss -Htn state fin-wait-1 src {V4}")
    n1.holdfast("resource", "online", "v4", "--wait")


def test_a_stopping_service_is_rid_only_of_connections_that_were_never_used(hosts, idle):
    n1, *_, client = hosts
    n1.sh("""holdfast resource create web/off --type address Address=10.99.0.82 ResetConnections=off
             holdfast resource create web/slow --type process 'CommandLine=exec sleep 9999' \\
                 'StopCommand=until rm /tmp/go; do sleep 0.1; done; exit 1' StopTimeout=5min
             holdfast resource depend slow --on '[v4] and [v6] and [off]'
             holdfast group online web --wait""")
    closed, listening = idle.listen(n1, socket.AF_INET6), idle.listen(n1, socket.AF_INET)
    asked, greeted = idle.open(client, V4, closed, 2)
    assert_alive([asked, greeted[::-1]])
    kept = idle.open(client, V4, listening) + idle.open(client, "10.99.0.82", closed)
    outgoing = idle.enter_context(in_network(n1, lambda: socket.socket(socket.AF_INET)))
    outgoing.bind((V4, 0))
    far = idle.listen(client, socket.AF_INET)
    outgoing.connect((client.address, far.getsockname()[1]))
    kept += [asked, greeted, (outgoing, idle.enter_context(far.accept()[0]))]
    unused = idle.open(client, V4, closed) + idle.open(client, V6, closed)
    closed.close()
    n1.holdfast("group", "offline", "web")
    try:
        wait_until_told(unused)
        assert_alive(kept)
    finally:
        n1.sh("touch /tmp/go")
        n1.wait("group", "web", "Offline")
        n1.sh("holdfast resource delete slow; holdfast resource delete off")


def test_the_property_turns_it_off(hosts, idle):
    n1, *_, client = hosts
    n1.sh("""holdfast group create nfs
             holdfast resource create nfs/ip --type address Address=10.99.0.81 ResetConnections=off
             holdfast group online nfs --node n1 --wait""")
    listener = idle.listen(n1, socket.AF_INET)
    kept, reset = idle.open(client, "10.99.0.81", listener), idle.open(client, V4, listener)
    wait_until_listed(hosts[:3], reset)
    n1.sh("holdfast group move nfs --to n2 --wait; holdfast group move web --to n2 --wait")
    wait_until_told(reset)
    n1.sh("holdfast group move nfs --to n1 --wait")
    assert_alive(kept)
    n1.sh("holdfast group offline nfs --wait")


def test_a_suspension_resets_only_what_has_ended_meanwhile(hosts, idle):
    """The suspension is so short that no sample need see it."""
    n1, n2, n3, client = hosts
    kept, ended = open_each_kind(idle, n1, client), open_each_kind(idle, n1, client)
    wait_until_listed([n1], kept + ended)
    n1.sh("holdfast resource owners v4 set n1")
    idle.callback(wait_for, lambda: n1.succeeds("holdfast resource owners v4 set"), "it has quorum")
    with n1.machine.site.cut(1, [n2.machine, n3.machine]):
        wait_for(lambda: not {V4, V6} & set(n1.sh("hostname -I").split()), "it is suspended")
        with n1.machine.site.cut(1, [client.machine]):  # Their resets are lost.
            for _, server_end in ended:
                server_end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                server_end.close()
    wait_until_told(ended)
    assert_alive(kept)


@pytest.mark.long
def test_a_cut_off_owner_hands_over_what_only_it_has_seen(hosts, idle):
    n1, n2, _, client = hosts
    listener = idle.listen(n1, socket.AF_INET)
    n1.cut()
    try:
        pairs = idle.open(client, V4, listener)
        n2.wait("node", "n1", "Down", PATIENCE)
        n2.wait("group", "web", "Online", PATIENCE)
    finally:
        n1.heal()
    wait_until_told(pairs)


def assert_tickles_resemble_the_kernels_segments(capture):
    ack, syn_ack, timestamps = 0x10, 0x12, bytes([1, 1, 8, 10])

    def segment(flags, is_tickle):
        """A tickle acknowledges nothing."""
        return capture.first(lambda f: f[12:14] == b"\x08\0" and f[23] == socket.IPPROTO_TCP and
                             f[26:30] == socket.inet_aton(V4) and f[47] == flags and
                             (f[42:46] == bytes(4)) == is_tickle)

    def ip_header(frame):
        """Version, type of service, the flag "do not fragment", and time to live."""
        return frame[14:16] + frame[20:23]
    for flags in ack, syn_ack:
        assert ip_header(segment(flags, True)) == ip_header(segment(syn_ack, False))
    assert segment(ack, True)[54:] == b""
    assert segment(syn_ack, True)[54:] == timestamps + bytes(8)


def test_a_new_owner_resets_the_clients_of_a_node_that_has_lost_power(hosts, idle):
    """The list is longer than a piece, the client drops what its firewall finds invalid, and the
    standbys have had to get the list again."""
    n1, n2, n3, client = hosts
    client.sh(FIREWALL)
    capture = Capture(client)
    idle.enter_context(capture.socket)
    pairs = open_each_kind(idle, n1, client) + idle.open(client, V4,
                                                         idle.listen(n1, socket.AF_INET), 1000)
    wait_until_listed([n2, n3], pairs)
    for node in n2, n3:
        node.path(f"{DATA}/connections").unlink()
        restart_daemon(node)
        wait_until_listed([node], pairs)
    cut_power(n1, None)
    assert not any(is_told(end) for end, _ in pairs)
    wait_until_told(pairs)
    assert_tickles_resemble_the_kernels_segments(capture)
