"""Troubles that hit a whole cluster of the package `faults`, and that it has no verb for."""

from faults.netns import Netns

# Arguments for nft: a firewall in which only the TCP port was opened.
BLOCK_UDP = ("table inet no_udp { chain in { type filter hook input priority 0; "
             "iif != lo meta l4proto udp drop; }; }")
ALLOW_UDP = "delete table inet no_udp"


def block_udp(cluster: Netns, nodes: list[str], blocked: bool = True) -> None:
    """heal() does not undo this."""
    for node in nodes:
        cluster.command(node, "nft", BLOCK_UDP if blocked else ALLOW_UDP)


def lose_switch(cluster: Netns) -> None:
    """No node hears another, on any network."""
    for node in cluster.names[:-1]:
        cluster.partition([node])
