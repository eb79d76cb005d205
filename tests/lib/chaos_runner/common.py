"""More kinds of faults for run.py: those that hit all nodes at once, and those that leave a way
between the nodes. Services are suspended and resume, and renewals change their path."""

import troubles
from chaos.nemesis import Nemesis

# In the form of chaos.plan.KINDS. A kind that hits all nodes ignores whom the plan names.
KINDS = {
    "freeze_all": (4, [{}]),
    "lose_switch": (5, [{}]),
    "stall_disks": (3, [{"mode": "hang"}, {"mode": "slow", "ms": 1200}]),
}
OF_NAMESPACES = {
    "block_udp": (4, [{"everywhere": False}, {"everywhere": True}]),
    "lose_network": (5, [{"network": n, "everywhere": e} for n in (1, 2) for e in (False, True)]),
}


class CommonNemesis(Nemesis):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.without_udp = set()

    def do_freeze_all(self, _nodes):
        self.do_freeze([node for node in self.cluster.names if self.cluster.running(node)])

    def do_lose_switch(self, _nodes):
        troubles.lose_switch(self.cluster)

    def do_stall_disks(self, _nodes, mode, ms=0):
        self.cluster.disk(self.cluster.names, mode, ms)

    def do_block_udp(self, nodes, everywhere):
        nodes = self.cluster.names if everywhere else nodes
        troubles.block(self.cluster, nodes, "udp")
        self.without_udp.update(nodes)

    def do_lose_network(self, nodes, network, everywhere):
        self.cluster.cut(self.cluster.names if everywhere else nodes, network)

    def heal(self):
        """UDP comes back last, so the nodes must recover from the other faults without it."""
        super().heal()
        troubles.block(self.cluster, sorted(self.without_udp), "udp", False)
        self.without_udp.clear()
