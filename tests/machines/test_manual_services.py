"""Types the how-tos about systemd services into machines: adding and removing one, working on one
by hand, and changing the definition of the tutorial's group."""
import re
import shutil
from collections.abc import Iterator

import pytest
from hosts import Host, cluster
from machines import NETWORK, PATH, why_not
from scsi_disks import scsi_disk, why_no_scsi_disks
from typed_pages import Page, Shell, machine_shell
from waiting import wait_for

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(why_not() != "", reason=why_not()),
    pytest.mark.skipif(not shutil.which("nginx", path=PATH), reason="needs nginx"),
]

ADDRESSES = {"10.0.0.": f"{NETWORK}."}
VARYING = [r"(?<=index )\d+", r"(?<=Generic Service) +\d+"]  # The second is a process id.
LAST_SECTIONS = ["3. Follow the steps", "4. Prove the failover"]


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


def start_shop(page: Page, hosts: list[Host]) -> None:
    for host in hosts:
        page.type(shell(host), "shop.service")
    wait_for(lambda: hosts[0].sh("ss -Hltn sport = 8080"), "the shop listens")


def apply_and_drill(page: Page, n1: Host) -> None:
    page.type(shell(n1), "holdfast plan", fails=True)
    page.type(shell(n1), "holdfast apply")
    page.type(shell(n1), "group drill")


def test_a_service_is_added_and_removed(hosts: list[Host]) -> None:
    n1 = hosts[0]
    sections = ["1. Let Holdfast look at the service", "Without shared storage", *LAST_SECTIONS]
    with Page("how-to/add-service.md", sections=sections, replaced=ADDRESSES) as page:
        start_shop(page, hosts)
        page.type(shell(n1), "init shop >", fails=True)  # It has no terminal to ask on.
        page.type(shell(n1), "--data each")
        for host in hosts:
            page.type(shell(host), "systemctl disable")
        apply_and_drill(page, n1)

    with Page("how-to/move-or-stop-a-service.md#remove-a-service") as page:
        page.type(shell(n1), "holdfast export")
        page.type(shell(n1), "group delete")
    assert "[group.shop]" in n1.path("/root/shop.toml").read_text()
    wait_for(lambda: n1.succeeds("systemctl start shop"), "systemd has the unit back")
    n1.sh("systemctl stop shop")


@pytest.mark.skipif(why_no_scsi_disks() != "", reason=why_no_scsi_disks())
def test_the_disk_of_an_added_service_follows_it(hosts: list[Host]) -> None:
    n1, n2, _ = hosts
    with scsi_disk([host.machine for host in hosts]) as disk:
        replaced = {**ADDRESSES, "/dev/disk/by-id/DISK": "/dev/disk/by-id/shop"}
        for host in hosts:
            host.sh(f"mkdir -p /dev/disk/by-id; ln -s {disk.path} /dev/disk/by-id/shop")
        start_shop(Page("how-to/add-service.md"), hosts)
        n1.write("/srv/shop/order", "42")
        with Page("how-to/add-service.md", sections=["With a shared disk", *LAST_SECTIONS],
                  replaced=replaced) as page:
            steps = page.type(shell(n1), "--data /dev/disk")
            for host in hosts:
                page.type(shell(host), "systemctl disable")
            untyped = r"(?m)^ {7}(?!systemctl|holdfast (?:plan|apply|group drill))(\S.*)"
            n1.sh("\n".join(re.findall(untyped, steps)))
            apply_and_drill(page, n1)
        n1.holdfast("group", "move", "shop", "--to", "n2", "--wait")
        assert n2.sh(f"curl -sS http://{NETWORK}.81:8080/order") == "42"
        n1.holdfast("group", "delete", "shop", "--with-resources", "--yes")


def test_a_service_in_maintenance_stays_stopped(web: Host) -> None:
    with Page("how-to/maintenance.md#work-on-a-service-by-hand", varying=VARYING) as page:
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
    with Page("how-to/tune-failover.md#change-the-lease",
              sections=["1. Adjust the floating IPs"]) as page:
        page.type(shell(web), "Lifetime")
    web.holdfast("group", "move", "web", "--to", "n2", "--wait")
    assert serves(web)
    wait_for(lambda: re.search(r"valid_lft [5-8]sec", hosts[1].sh("ip -4 address")),
             "the address has the longer lifetime")
