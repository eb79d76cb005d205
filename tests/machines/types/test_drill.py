"""The drill connects as a client, and notices data that the new owner does not use."""
import json

import pytest
from disks import shared_disk
from hosts import cluster
from waiting import wait_for

pytestmark = pytest.mark.long

ADDRESS = "10.99.0.80"
# It keeps the file that /etc/shop names open, and also listens on a random port.
SERVICE = """import os, socket, time
path, mode = open("/etc/shop").read().split()
path = path.format(host=socket.gethostname(), now=time.time_ns())
os.makedirs(os.path.dirname(path), exist_ok=True)
data = open(path, "a")
print("started", file=data, flush=True)
if mode == "closes":
    data.close()
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 5353))
listeners = [socket.create_server(at) for at in [("", 0), ("", 8080), ("127.0.0.1", 8081)]]
time.sleep(1e6)
"""


@pytest.fixture(scope="module")
def nodes():
    with cluster(3) as hosts, shared_disk([host.machine for host in hosts]) as disk:
        for host in hosts:
            host.write("/opt/shop.py", SERVICE)
            host.sh("mkdir /srv/shop")
        hosts[0].sh(f"""holdfast group create shop
            holdfast resource create shop/ip --type address Address={ADDRESS}/24
            holdfast resource create shop/data --type filesystem Device={disk.path} \
                Directory=/srv/shop DiskFencing=none
            holdfast resource create shop/app --type process ReadyTcp=8081 \
                'CommandLine=exec /usr/bin/python3 /opt/shop.py'
            holdfast resource depend app --on data""")
        yield hosts


def drill(nodes, setting, setting_of_n2=None):
    for node in nodes:
        node.write("/etc/shop", setting_of_n2 if setting_of_n2 and node.name == "n2" else setting)
    nodes[0].sh("holdfast group offline shop --wait; holdfast group online shop --node n1 --wait")
    done = nodes[0].machine.try_run(
        *"holdfast --json group drill shop --to n2 --yes --settle 0".split())
    shop, = json.loads(done.stdout)["groups"]
    assert (done.returncode == 0, shop["now"]["owner"]) == (shop["ok"], "n1"), done
    return shop


@pytest.mark.parametrize("setting", ["/srv/shop/wal/{now} holds", "/srv/shop/{now}/wal holds"])
def test_fresh_files_and_random_ports_pass(nodes, setting):
    shop = drill(nodes, setting)
    assert shop["reason"] == "passed", shop
    assert f"8080 at {ADDRESS}" in shop["ports"] and len(shop["ports"]) == 2
    assert sorted(shop["untested_ports"]) == ["5353/udp", f"8081 at {ADDRESS}"]


def test_a_tree_for_each_host_name_fails_also_when_it_exists_already(nodes):
    for _ in range(2):
        shop = drill(nodes, "/srv/shop/db@{host}/rows closes")
        assert shop["reason"] == "data-unused", shop
        assert "used /srv/shop/db@n2 instead of its data in /srv/shop/db@n1" in shop["text"]


def test_a_standby_that_uses_another_directory_fails(nodes):
    shop = drill(nodes, "/srv/shop/live/rows holds", "/srv/shop/old/rows holds")
    assert shop["text"] == "on n2, the service did not use its data in /srv/shop/live"


def test_a_firewall_on_the_standby_fails_although_no_property_names_the_port(nodes):
    nodes[1].sh("""nft add table inet host
        nft 'add chain inet host input { type filter hook input priority 0; }'
        nft add rule inet host input iifname eth0 tcp dport 8080 drop""")
    try:
        shop = drill(nodes, "/srv/shop/live/rows holds")
        wait_for(lambda: "firewall blocks TCP port 8080" in
                 nodes[0].sh("holdfast cluster validate || :"), "the standing check names it", 240)
    finally:
        nodes[1].sh("nft delete table inet host")
    assert shop["text"] == (f"on n2, TCP port 8080 at {ADDRESS} did not answer n1: a firewall "
                            "probably blocks it")


def test_data_on_the_owners_own_disk_fails(nodes):
    for node in nodes:
        node.write("/etc/shop", "/var/lib/shop/rows holds")
    nodes[0].sh("holdfast group restart shop")
    done = nodes[0].machine.try_run(*"holdfast cluster drill n1 --yes --settle 0".split())
    assert done.returncode == 1 and "/var/lib/shop" in done.stdout, done
    assert nodes[0].wait("group", "shop", "Online")["owner"] == "n1"
