"""Troubles that hit a whole cluster of the package `faults`, and that it has no verb for."""

from faults.netns import Netns


def rule(protocol: str, blocked: bool = True) -> str:
    """The argument for nft that makes a firewall drop all "udp" or "tcp", or no longer."""
    if not blocked:
        return f"delete table inet no_{protocol}"
    return (f"table inet no_{protocol} {{ chain in {{ type filter hook input priority 0; "
            f"iif != lo meta l4proto {protocol} drop; }}; }}")


def block(cluster: Netns, nodes: list[str], protocol: str, blocked: bool = True) -> None:
    """heal() does not undo this."""
    for node in nodes:
        cluster.command(node, "nft", rule(protocol, blocked))


def lose_switch(cluster: Netns) -> None:
    """No node hears another, on any network."""
    for node in cluster.names[:-1]:
        cluster.partition([node])
