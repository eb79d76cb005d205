"""Networks that are configured wrongly."""
import os
import shutil

import pytest
from fault_clusters import SETTINGS, cluster_of
from harness import Cluster

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not all(map(shutil.which, ("ip", "nft"))),
                                reason="network namespaces need root, ip and nft")


@pytest.fixture
def network():
    with cluster_of("netns", settings=SETTINGS) as made:
        yield made


def test_long_messages_pass_a_switch_without_jumbo_frames(network):
    network.kill(network.names)
    for node in network.names:  # A veth would let a batch of segments pass whatever their size.
        network.ip(node, "link", "set", "eth0", "mtu", "9000", "gso_max_segs", "1")
    network.start()
    cluster = Cluster(directory=network.dir)
    cluster.cli("n1", "group", "create", "g")
    for node in network.names:
        cluster.cli(node, "resource", "create", f"g/through-{node}", "--type", "process",
                    "CommandLine=true " + "x" * 3000)
