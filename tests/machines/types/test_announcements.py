"""The packets that Holdfast builds itself, beside those of the kernel in the same situation."""
import itertools
import socket
import struct
from collections.abc import Callable, Iterator

import pytest
from capture import Capture
from hosts import Host, cluster

ARP, IPV6 = b"\x08\x06", b"\x86\xdd"
SOLICITATION, ADVERTISEMENT, ROUTER_FLAG = 135, 136, 0x80
# Positions in an Ethernet frame.
OPERATION, SENDER_IP, TARGET_MAC, TARGET_IP = (slice(20, 22), slice(28, 32), slice(32, 38),
                                               slice(38, 42))
ICMP, CHECKSUM, FLAGS, TARGET, NONCE = 54, slice(56, 58), 58, slice(62, 78), slice(80, 86)
numbers = itertools.count(100)


@pytest.fixture(scope="module")
def hosts() -> Iterator[list[Host]]:
    with cluster(1, clients=1) as both:
        both[0].sh("ip address add fd99::1/64 dev eth0 nodad")
        yield both


def configure(node: Host, setting: str, value: int) -> None:
    node.machine.site.run(
        f"ip netns exec {node.name} sh -c 'echo {value} >/proc/sys/net/{setting}'")


class Wire(Capture):
    def ndp(self, kind: int, ip: str) -> bytes:
        target = socket.inet_pton(socket.AF_INET6, ip)
        return self.first(lambda f: f[12:14] == IPV6 and f[TARGET] == target and f[ICMP] == kind)

    def arp(self, operation: int, sender: str, target: str) -> bytes:
        wanted = ARP, bytes([0, operation]), socket.inet_aton(sender), socket.inet_aton(target)
        return self.first(lambda f: (f[12:14], f[OPERATION], f[SENDER_IP], f[TARGET_IP]) == wanted)


@pytest.fixture
def listen(hosts: list[Host]) -> Iterator[Callable[[], Wire]]:
    wires: list[Wire] = []
    yield lambda: wires.append(Wire(hosts[1])) or wires[-1]
    for wire in wires:
        wire.socket.close()


def start_address(node: Host, ip: str) -> str:
    name = f"a{next(numbers)}"
    node.sh(f"""holdfast group create g{name}
        holdfast resource create g{name}/{name} --type address Address={ip} Lifetime=20s
        holdfast group online g{name} --wait""")
    return name


def replaced(frame: bytes, place: slice, content: bytes) -> bytes:
    return frame[:place.start] + content + frame[place.stop:]


def has_right_checksum(frame: bytes) -> bool:
    covered = frame[22:ICMP] + struct.pack("!II", len(frame) - ICMP, 58) + frame[ICMP:]
    return sum(struct.unpack(f"!{len(covered) // 2}H", covered)) % 0xffff == 0


@pytest.mark.parametrize("forwarding, traffic_class", [(0, 0), (1, 0xc0)])
def test_neighbour_discovery_is_the_kernels(hosts, listen, forwarding, traffic_class):
    node, ip = hosts[0], f"fd99::{next(numbers)}"
    for setting, value in dict(forwarding=forwarding, ndisc_tclass=traffic_class, ndisc_notify=1,
                               accept_dad=1, dad_transmits=1).items():
        configure(node, f"ipv6/conf/eth0/{setting}", value)
    wire = listen()
    node.sh(f"ip address add {ip}/64 dev eth0")
    probe, announcement = wire.ndp(SOLICITATION, ip), wire.ndp(ADVERTISEMENT, ip)
    node.sh(f"ip address del {ip}/64 dev eth0")
    configure(node, "ipv6/conf/eth0/ndisc_notify", 0)

    wire = listen()
    start_address(node, ip)
    assert wire.ndp(ADVERTISEMENT, ip).hex(" ") == announcement.hex(" ")
    assert bool(announcement[FLAGS] & ROUTER_FLAG) == bool(forwarding)
    own = wire.ndp(SOLICITATION, ip)
    assert has_right_checksum(own)
    own = replaced(replaced(own, NONCE, probe[NONCE]), CHECKSUM, probe[CHECKSUM])
    assert own.hex(" ") == probe.hex(" ")


def test_the_router_flag_follows_the_interface(hosts, listen):
    node, ip = hosts[0], f"fd99::{next(numbers)}"
    configure(node, "ipv6/conf/eth0/forwarding", 0)
    wire = listen()
    name = start_address(node, ip)
    assert not wire.ndp(ADVERTISEMENT, ip)[FLAGS] & ROUTER_FLAG
    driver = node.pid(f"drivers/address serve {name}$")
    configure(node, "ipv6/conf/eth0/forwarding", 1)
    node.sh("ip link set eth0 address 02:00:00:00:99:01")  # That restarts the announcements.
    target = socket.inet_pton(socket.AF_INET6, ip)
    announcement = wire.first(lambda f: f[6:12].hex() == "020000009901" and f[TARGET] == target and
                              f[ICMP] == ADVERTISEMENT)
    assert announcement[FLAGS] & ROUTER_FLAG
    assert node.pid(f"drivers/address serve {name}$") == driver


def test_arp_is_the_kernels(hosts, listen):
    node, ip = hosts[0], f"10.99.0.{next(numbers)}"
    configure(node, "ipv4/conf/eth0/arp_notify", 1)
    wire = listen()
    node.sh(f"ip address add {ip}/24 dev eth0; ip link set eth0 address 02:00:00:00:99:02")
    request = wire.arp(1, ip, ip)
    node.sh(f"ip address del {ip}/24 dev eth0")
    configure(node, "ipv4/conf/eth0/arp_notify", 0)

    wire = listen()
    start_address(node, ip)
    assert wire.arp(1, ip, ip).hex(" ") == request.hex(" ")
    # The kernel sends neither probes (RFC 5227, 2.1.1) nor gratuitous replies. It takes a reply as
    # gratuitous only if both MAC addresses are equal.
    assert wire.arp(1, "0.0.0.0", ip) == replaced(request, SENDER_IP, bytes(4))
    assert wire.arp(2, ip, ip) == replaced(replaced(request, OPERATION, b"\0\2"), TARGET_MAC,
                                           request[6:12])
