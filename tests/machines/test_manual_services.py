"""Types the how-tos about systemd services into machines: adding and removing one, working on one
by hand, and changing the definition of the tutorial's group."""
import re
import shutil
from collections.abc import Iterator

import pytest
from disks import shared_disk, why_no_disks
from hosts import Host, cluster
from machines import NETWORK, PATH, why_not
from typed_pages import Page, Shell, machine_shell
from waiting import wait_for

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(why_not() != "", reason=why_not()),
    pytest.mark.skipif(not shutil.which("nginx", path=PATH), reason="needs nginx"),
]

ADDRESSES = {"10.0.0.": f"{NETWORK}."}
VARYING = [r"(?<=index )\d+", r"(?<=Generic Service) +\d+"]  # The second is a process id.


def shell(host: Host) -> Shell:
    return machine_shell(host.machine.try_run)


@pytest.fixture(scope="module")
def hosts() -> Iterator[list[Host]]:
    with cluster(3) as three:
        yield three


@pytest.fixture
def web(hosts: list[Host]) -> Iterator[Host]:
    """n1, which runs the group of the tutorial."""
    for host in hosts:
        host.sh("systemctl disable --now nginx")
    Page("tutorial.md", replaced=ADDRESSES).type(shell(hosts[0]), "group create")
    yield hosts[0]
    hosts[0].holdfast("group", "delete", "web", "--with-resources", "--yes")


def serves(host: Host) -> bool:
    return host.succeeds(f"curl -sS -m 30 -o /dev/null http://{NETWORK}.80/")


def test_a_service_is_added_and_removed(hosts: list[Host]) -> None:
    n1 = hosts[0]
    with Page("how-to/add-service.md", replaced=ADDRESSES, varying=VARYING) as page:
        for host in hosts:
            page.type(shell(host), "shop.service")
            page.type(shell(host), "systemctl disable")
        page.type(shell(n1), "group create")
        page.type(shell(n1), "group online")
        assert re.findall(r"(?m)^\d+$", page.type(shell(n1), "group move")) == ["200"] * 3

    with Page("how-to/remove-service.md") as page:
        page.type(shell(n1), "holdfast export")
        page.type(shell(n1), "group delete")
        for host in hosts:
            page.type(shell(host), "zz-holdfast.conf")
    assert "[group.shop]" in n1.path("/root/shop.toml").read_text()
    n1.sh("systemctl start shop; systemctl stop shop")


@pytest.mark.skipif(why_no_disks() != "", reason=why_no_disks())
def test_the_disk_of_an_added_service_follows_it(hosts: list[Host]) -> None:
    n1, n2, _ = hosts
    with shared_disk([host.machine for host in hosts]) as disk:
        page = Page("how-to/add-service.md",
                    replaced={**ADDRESSES, "/dev/disk/by-id/DISK": disk.path})
        for host in hosts:
            page.type(shell(host), "shop.service")
        for words in ("group create", "shop-disk", "group online"):
            page.type(shell(n1), words)
        n1.write("/srv/shop/order", "42")
        n1.holdfast("group", "move", "shop", "--to", "n2", "--wait")
        assert n2.sh(f"curl -sS http://{NETWORK}.81:8080/order") == "42"
        assert 'needs = "[shop-ip] and [shop-disk]"' in n1.holdfast("export", "shop")
        n1.holdfast("group", "delete", "shop", "--with-resources", "--yes")


def test_a_service_in_maintenance_stays_stopped(web: Host) -> None:
    with Page("how-to/work-on-a-service.md", varying=VARYING) as page:
        page.type(shell(web), "nginx on")
        page.type(shell(web), "systemctl stop", repeat=True)
        assert not serves(web)
        page.type(shell(web), "systemctl start")
        assert serves(web)
        page.type(shell(web), "nginx off")
    assert serves(web) and web.ask("group", "show", "web")["owner"] == "n1"


def test_an_edited_definition_is_applied(web: Host) -> None:
    with Page("how-to/export-and-apply.md", replaced=ADDRESSES, varying=VARYING) as page:
        page.type(shell(web), "holdfast export")
        page.type(shell(web), "sed -i")
        page.type(shell(web), "holdfast plan", fails=True)
        page.type(shell(web), "holdfast apply")
        assert page.type(shell(web), "--strict") == ""
    assert "10000" in web.holdfast("resource", "get", "nginx", "IsAlivePollInterval")
    assert serves(web)


def test_a_floating_ip_gets_a_longer_lifetime(hosts: list[Host], web: Host) -> None:
    with Page("how-to/change-the-lease.md", sections=["1. Adjust the floating IPs"]) as page:
        page.type(shell(web), "Lifetime")
    web.holdfast("group", "move", "web", "--to", "n2", "--wait")
    assert serves(web)
    wait_for(lambda: re.search(r"valid_lft [5-8]sec", hosts[1].sh("ip -4 address")),
             "the address has the longer lifetime")
