"""The node that a Windows program calls dies between applying a change and answering it."""

import contextlib
import queue
import select
import signal
import socket
import socketserver
import threading

import pytest
from console import Web, WebCluster
from group_maker import group_maker
from wine import TIMEOUT_S, with_nodes

pytestmark = pytest.mark.xdist_group("dll-failover")
CHANGES = 100


class Relay(socketserver.ThreadingUnixStreamServer):
    """Stands between the holdfast-web of `node` and its daemon."""

    def __init__(self, cluster, node):
        self.cluster, self.node, self.path = cluster, node, cluster.dir / f"{node}.relay"
        super().__init__(str(self.path), None)

    def finish_request(self, web, _):
        request = b""
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as daemon:
            daemon.connect(str(self.cluster.socket(self.node)))
            while data := (source := select.select([web, daemon], [], [])[0][0]).recv(65536):
                if source is web:
                    request = data
                elif self.cluster.dies_of(self.node, request):
                    return
                (daemon if source is web else web).sendall(data)


class DoomedCluster(WebCluster):
    """The node that first answers the creation of a group in `fatal` is killed instead, and its
    holdfast-web gets that group's signal. Each node has a relay, since the DLL may choose any."""

    def __init__(self):
        super().__init__()
        self.fatal, self.killed = {}, queue.Queue()

    def web(self, node):
        if node not in self.webs:
            relay = self.stack.enter_context(Relay(self, node))
            threading.Thread(target=relay.serve_forever).start()
            self.stack.callback(relay.shutdown)
            web = Web(self, node, anonymous="none")
            web.socket = relay.path
            self.webs[node] = self.stack.enter_context(web)
        return self.webs[node]

    def dies_of(self, node, request):
        for group in list(self.fatal):
            asked = b"group.create" in request and group.encode() in request
            if asked and (web_signal := self.fatal.pop(group, None)):
                self.webs[node].process.send_signal(web_signal)
                self.script("kill", node)
                self.killed.put(node)
                return True
        return False

    def revive(self, node):
        self.webs[node].process.kill()
        self.webs[node].process.wait()
        self.script("start", node)
        self.webs[node].start()


@pytest.fixture(scope="module")
def cluster(wine):
    with DoomedCluster() as made:
        yield made


# SIGSTOP leaves the connections open and silent, as a power cut does. SIGCONT has no effect.
@pytest.mark.parametrize("web_signal", [signal.SIGKILL, signal.SIGSTOP, signal.SIGCONT],
                         ids=["all-processes", "power-cut", "daemon-only"])
def test_each_change_is_applied_once_and_notified_once(wine, cluster, full, web_signal):
    names = [f"{web_signal.name}-{number:03}" for number in range(CHANGES)]
    last, leader = f"{web_signal.name}-last", cluster.leader()
    nodes = sorted(cluster.names, key=lambda name: name != leader)
    file = wine.write("failover.conf", with_nodes(full, *(cluster.web(n).port for n in nodes)))
    cluster.fatal[names[CHANGES // 2]] = web_signal

    with group_maker(wine, file) as program:
        answers = [program.create(name) for name in names]
        killed = cluster.killed.get(timeout=TIMEOUT_S)
        try:
            # A creation that is applied again fails, because its group exists.
            assert answers == [(0, "")] * CHANGES
            assert program.create(last) == (0, "")
            for name in [*names, last]:
                assert program.notice() == (0, name)
        finally:
            cluster.revive(killed)
    groups = [group["name"] for group in cluster.json(killed, "group", "list")]
    assert sorted(name for name in groups if name.startswith(web_signal.name)) == [*names, last]
