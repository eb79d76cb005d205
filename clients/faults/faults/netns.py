"""Each node in a network namespace of its own, all on a bridge in one more. Needs root.

The bridge is in a namespace, too: no interface, address or rule of this touches the
machine's own network, and clusters side by side use the same names and addresses
within. The namespaces' own names begin with what was drawn for the cluster and
noted before the first was made.

    ns PREFIX-n1: eth0 10.99.0.1 --- ns PREFIX-lan: bridge, port n1
                  eth1 10.98.0.1 ---                bridge2, port n1-2    after add_network()

Partitions are rules of nftables in the receiver's namespace, so that they can be one
way; lost packets are drawn in the node's own, in both directions.
"""

import os
import secrets
import shutil
import time

from . import nft, places
from .errors import FaultError, Impossible, Wrong
from .local import PORT, Local
from .processes import run

RUN = "/run/netns"
SUBNETS = {1: "10.99.0", 2: "10.98.0"}
BRIDGES = {1: "bridge", 2: "bridge2"}
LEARN_SECONDS = 60


class Netns(Local):
    name = "netns"

    @classmethod
    def check_machine(cls):
        if os.geteuid() != 0:
            raise Impossible("network namespaces need root; use the loopback backend, or sudo")
        for program, package in (("ip", "iproute2"), ("nft", "nftables"), ("nsenter", "util-linux")):
            if not shutil.which(program):
                raise Impossible(f"there is no {program}; install it: apt-get install {package}")

    @classmethod
    def choose(cls, names):
        return {"prefix": "hf" + secrets.token_hex(4)}

    def host(self, node, network=1):
        return f"{SUBNETS[network]}.{int(node[1:])}"

    @property
    def networks(self) -> range:
        return range(1, self.state.read().get("networks", 1) + 1)

    @staticmethod
    def port(node: str, network: int) -> str:
        """The end of the node's cable at the bridge."""
        return node if network == 1 else f"{node}-{network}"

    def addresses(self, node):
        where = f"{self.host(node)}:{PORT}"
        return where, where

    def namespace(self, node):
        return f"{self.state.read()['prefix']}-{node}"

    def network(self, node):
        return f"{RUN}/{self.namespace(node)}"

    def prefix(self, node):
        # Not `ip netns exec`: that hides the machine's cgroups behind another /sys.
        return ["nsenter", f"--net={self.network(node)}"]

    def command(self, node, *command):
        """Run a program on the node's network; its output."""
        return run(*self.prefix(node), *command)

    def exists(self, node):
        return os.path.exists(f"{RUN}/{self.namespace(node)}")

    def ip(self, node, *words):
        """`ip` in its namespace. Not `ip -n`, which mounts: that fails in a chroot."""
        run(*self.prefix(node), "ip", *words)

    def network_up(self):
        if not self.exists("lan"):
            run("ip", "netns", "add", self.namespace("lan"))
            for network in self.networks:
                self.add_bridge(network)
        for node in self.names:
            if not self.exists(node):
                self.attach(node)

    def add_bridge(self, network: int) -> None:
        self.ip("lan", "link", "add", BRIDGES[network], "type", "bridge", "forward_delay", "0")
        self.ip("lan", "link", "set", BRIDGES[network], "up")

    def attach(self, node):
        run("ip", "netns", "add", self.namespace(node))
        self.ip(node, "link", "set", "lo", "up")
        for network in self.networks:
            self.add_adapter(node, network)

    def add_adapter(self, node: str, network: int) -> None:
        port, adapter = self.port(node, network), f"eth{network - 1}"
        self.ip("lan", "link", "add", port, "type", "veth", "peer", "name", adapter, "netns",
                self.namespace(node))
        self.ip("lan", "link", "set", port, "master", BRIDGES[network], "up")
        self.ip(node, "address", "add", f"{self.host(node, network)}/24", "dev", adapter)
        self.ip(node, "link", "set", adapter, "up")

    def add_network(self) -> None:
        with self.state.locked() as s:
            s["networks"] = 2
            self.state.note()
            self.add_bridge(2)
            for node in self.names:
                self.add_adapter(node, 2)
            self._network_again(s)
        self.ask_any("cluster.set", client=secrets.randbits(63), seq=1,
                     properties={"ClusterNetworks": [f"{SUBNETS[2]}.0/24"]})
        end = time.monotonic() + LEARN_SECONDS
        for file in (self.dir / node / "addresses" for node in self.names):
            while not file.exists() or file.read_text().count(SUBNETS[2]) < len(self.names):
                if time.monotonic() > end:
                    raise FaultError(f"{file.parent.name} does not use the second network; see "
                                     "its log")
                time.sleep(0.05)

    def cut(self, nodes: list[str], network: int) -> None:
        nodes = self.check(nodes)
        if network not in self.networks:
            raise Wrong(f"this cluster has no network {network}; `up --networks 2` makes two")
        with self.state.locked() as s:
            s["cuts"] += [[node, network] for node in nodes if [node, network] not in s["cuts"]]
            self.state.note()
            for node in nodes:
                self.ip("lan", "link", "set", self.port(node, network), "nomaster")

    def _heal_network(self, s):
        for node, network in s["cuts"]:
            if self.exists("lan") and self.exists(node):
                self.ip("lan", "link", "set", self.port(node, network), "master", BRIDGES[network])
        s["cuts"] = []
        super()._heal_network(s)

    def network_down(self):
        # A veth goes with its namespace, and that once no process is in it.
        for node in [*self.names, "lan"]:
            if self.exists(node):
                delete(self.namespace(node))

    def _network(self, blocked, shares):
        for node in self.names:
            if not self.exists(node):
                if any(node in pair for pair in blocked) or node in shares:
                    raise FaultError(f"the namespace of {node} is gone; make it again: "
                                     f"{places.TOOL} --dir {self.dir} start")
                continue
            unheard = [self.host(a, network) for a, b in sorted(blocked) if b == node
                       for network in self.networks]
            nft.apply(self.prefix(node), unheard, shares.get(node, 0))


def delete(namespace):
    """Its mount may be busy for a moment while its last process ends."""
    end = time.monotonic() + 5
    while True:
        try:
            run("ip", "netns", "delete", namespace)
            return
        except FaultError:
            if not os.path.exists(f"{RUN}/{namespace}"):
                return
            if time.monotonic() > end:
                raise
            time.sleep(0.05)
