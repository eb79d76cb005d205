"""Nodes that know each other by name, while their name server does not answer."""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

import pytest
from fault_clusters import SETTINGS
from faults.netns import Netns
from harness import Client, Cluster, wait_for, wait_for_reports
from paths import MODE

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or not all(map(shutil.which, ("ip", "nft", "unshare"))) or
    subprocess.run(["unshare", "--mount", "mount", "--bind", "/etc/resolv.conf",
                    "/etc/resolv.conf"], capture_output=True, check=False).returncode != 0,
    reason="needs root, ip, nft, and a mount namespace")

# Answers that nI.test is 10.99.0.I, and has no IPv6 address.
SERVER = r"""
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("10.99.0.53", 53))
print(flush=True)
while True:
    query, sender = s.recvfrom(512)
    question = query[12:query.index(0, 12) + 5]
    found = question[-4:-2] == b"\0\1"
    record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + bytes([10, 99, 0, question[2] % 16])
    s.sendto(query[:2] + b"\x81\x80\0\1\0" + bytes([found]) + bytes(4) + question + record * found,
             sender)
"""


class Named(Netns):
    """The nodes ask only a name server on their own bridge."""
    server = None

    def addresses(self, node):
        return f"{node}.test:7400", f"{node}.test:7400"

    def prefix(self, node):
        return [*super().prefix(node), "unshare", "--mount", "sh", "-ec",
                'mount --bind "$0" /etc/resolv.conf; exec "$@"', str(self.dir / "resolv.conf")]

    def network_up(self):
        super().network_up()
        if self.server is None:
            self.ip("lan", "address", "add", "10.99.0.53/24", "dev", "bridge")
            self.server = subprocess.Popen([*self.prefix("lan"), sys.executable, "-c", SERVER],
                                           stdout=subprocess.PIPE)
            assert self.server.stdout.readline()

    def network_down(self):
        if self.server is not None:
            self.server.kill()
            self.server.communicate()
        super().network_down()


@pytest.fixture
def network():
    with tempfile.TemporaryDirectory(prefix="holdfast-test-") as place:
        (pathlib.Path(place) / "resolv.conf").write_text(
            "nameserver 10.99.0.53\noptions timeout:30 attempts:5\n")
        made = Named.make(pathlib.Path(place), 3, "default", MODE, SETTINGS or {})
        try:
            wait_for_reports(made)
            yield made
        finally:
            made.down(now=True)


def test_daemons_restart_while_the_name_server_is_silent(network):
    cluster = Cluster(directory=network.dir)
    for file in (network.dir / node / "names" for node in network.names):
        wait_for(lambda f=file: f.exists() and len(f.read_text().splitlines()) == 3)
    network.server.send_signal(signal.SIGSTOP)

    with contextlib.closing(Client(cluster)) as client:
        before = [n["incarnation"] for n in client.ask("node.list")]
        leader = cluster.leader()
        pid = cluster.pid(leader)
        network.kill([leader], "daemon")
        cluster.wait_daemon(leader, not_pid=pid)
        cluster.cli(leader, "group", "create", "after-the-restart")
        assert [n["incarnation"] for n in client.ask("node.list")] == before

    network.kill(network.names)
    network.start()
    cluster.cli("n1", "group", "create", "after-the-cold-start")
