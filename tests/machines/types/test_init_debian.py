"""Debian's services go from the installed package to a passed drill, with the definition and the
steps that `holdfast init` prints. With `-s`, the test shows them."""
import tomllib

import pytest
from debian_services import KNOWN, UNKNOWN, Service, install
from handing_over import follow_steps, init
from hosts import Host, cluster, wait_for
from machines import NETWORK, ONLY_DEBIANS_LIBRARIES
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())

ADDRESS = f"{NETWORK}.80"


def succeeds(host: Host, script: str, address: str, word: str) -> bool:
    return host.succeeds(f"IP={address} WORD={word}\n{script}")


def wait_for_word(service: Service, client: Host, owner: Host, address: str, word: str) -> None:
    reader = owner if service.fetches_on_owner else client
    wait_for(lambda: succeeds(reader, f"({service.fetch}\n) | grep -q $WORD", address, word),
             f"a client finds {word} on {owner.name}", 120)


def store(service: Service, client: Host, owner: Host, address: str, word: str) -> None:
    wait_for(lambda: succeeds(client, service.store, address, word), f"a client stores {word}", 120)
    wait_for_word(service, client, owner, address, word)


@pytest.mark.parametrize("service", [
    pytest.param(service, id=service.unit, marks=[pytest.mark.long] if service != KNOWN[0] else [])
    for service in KNOWN + UNKNOWN])
def test_a_client_sees_its_data_after_the_move(service: Service) -> None:
    with (cluster(3, clients=1) as (n1, n2, n3, client),
          scsi_disk([n1.machine, n2.machine, n3.machine], megabytes=1024) as disk):
        install([n1, n2, n3, client], service)
        for node in n1, n2, n3:
            node.sh(ONLY_DEBIANS_LIBRARIES)
            node.sh(service.setup)
            node.sh(f"systemctl enable {service.unit}; systemctl restart {service.unit}")
        store(service, client, n1, n1.address, "before")

        proposed = init(n1, f"{service.unit} --data {disk.path} --address {ADDRESS}")
        assert proposed.says("install the package")
        follow_steps([n1, n2, n3], proposed)

        store(service, client, n1, ADDRESS, "after")
        group, = n1.ask("group", "list")
        n1.holdfast("group", "move", group["name"], "--to", "n2", "--wait")
        for word in "before", "after":
            wait_for_word(service, client, n2, ADDRESS, word)
        print(n1.holdfast("cluster", "status"))
        assert proposed.data() == service.data


@pytest.mark.long
def test_the_check_of_a_second_mariadb_does_not_ask_the_first() -> None:
    with cluster(1) as (n1,):
        install([n1], KNOWN[1])
        n1.write("/etc/systemd/system/second.service",
                 "[Service]\nType=notify\nUser=mysql\nExecStart=/usr/sbin/mariadbd --no-defaults "
                 "--datadir=/var/lib/second --socket=/var/lib/second/socket --port=3307\n")
        n1.sh("cp -a /var/lib/mysql /var/lib/second; systemctl start mariadb second")
        proposed = init(n1, "second --data none --address none")
        group = tomllib.loads(proposed.definition)["group"]["second"]
        check = group["resource"]["second-app"]["CheckCommand"]
        n1.sh(f"{check} && systemctl stop second")
        assert not n1.succeeds(check)


@pytest.mark.long
def test_the_status_names_the_data_of_a_unit_that_was_said_to_have_none() -> None:
    redis = KNOWN[0]
    with cluster(3) as nodes:
        n1 = nodes[0]
        for node in nodes:
            node.sh(ONLY_DEBIANS_LIBRARIES)
            node.sh(f"{redis.setup}\necho appendonly yes >>/etc/redis/redis.conf")
        n1.sh(f"systemctl start {redis.unit}")
        proposed = init(n1, f"{redis.unit} --data none --address {ADDRESS}")
        assert proposed.says("If the service writes some to /var/lib/redis")
        follow_steps(nodes, proposed)
        store(redis, n1, n1, ADDRESS, "order")
        wait_for(lambda: "MayDiffer+=/var/lib/redis" in n1.holdfast("cluster", "status"),
                 "the status names the data", 180)
        wait_for(lambda: "has nowhere to go" in n1.holdfast("watch", "--once"),
                 "the headline promises no safe failover", 180)
