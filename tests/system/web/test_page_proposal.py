"""A group for a running service, over REST and in the console. That needs machines."""

from collections.abc import Iterator

import pytest

from browser import DIALOG
from described import Described
from disks import shared_disk, why_no_disks
from filling import FormBrowser
from hosts import Host, cluster, wait_for, why_not
from machine_web import web_of
from machines import NETWORK

WHY_NOT = why_not() or why_no_disks()
pytestmark = pytest.mark.skipif(bool(WHY_NOT), reason=WHY_NOT)

UNIT = """[Service]
ExecStart=/usr/bin/python3 -m http.server 8080 --directory /var/lib/shop
StateDirectory=shop
LogsDirectory=shop
[Install]
WantedBy=multi-user.target
"""
DATA = "Where is the data to live?"
ADDRESS = "At which floating IP will clients reach the service?"


@pytest.fixture(scope="module")
def hosts() -> Iterator[list[Host]]:
    """The unit runs on n2, and the console on n1."""
    with cluster(2) as two:
        for host in two:
            host.write("/etc/systemd/system/shop.service", UNIT)
        two[1].sh("systemctl enable --now shop")
        wait_for(lambda: two[1].sh("ss -Hltn sport = 8080"), "the shop listens", 120)
        yield two


def test_rest_proposes_as_described_and_only_with_full_access(hosts: list[Host]) -> None:
    asked = {"service": "shop", "node": "n2"}
    with web_of(hosts[0], "full") as web, web_of(hosts[0], "operate") as other:
        api = Described(web)
        Described(other)("POST", "/definition/propose", asked, status=403)
        first = api("POST", "/definition/propose", asked).json
        assert [question["name"] for question in first["questions"]] == ["data", "address"]
        assert first["definition"] is None and first["steps"] == []
        answered = {**asked, "data": "each", "address": "none"}
        second = api("POST", "/definition/propose", answered).json
        assert second["definition"] == hosts[1].holdfast("init", "shop", "--data", "each",
                                                         "--address", "none", "--watch", "0")


def test_the_console_leads_from_a_running_unit_to_its_group(hosts: list[Host]) -> None:
    n1, n2 = hosts
    n2.write("/var/lib/shop/order", "42")
    with (shared_disk([n1.machine, n2.machine], mkfs=None) as disk, web_of(n1, "full") as web,
          FormBrowser() as page):
        page.open(web)
        page.press("New group", within="main")
        page.wait_text("Start from a running service", within=DIALOG)
        page.look_at("init-1-new-group")
        page.press("Start from a running service")
        page.fill("Service", "shpo")
        page.press("Look at it")
        page.wait_text("no unit, container or guest is named shpo", within=DIALOG)
        page.look_at("init-2-refused")
        page.fill("Service", "shop")
        page.choose("Runs on", "n2")
        page.press("Look at it")
        page.wait_text("8080/tcp", "/var/lib/shop counts as data", within=DIALOG)
        page.wait_text("now watches what the service writes", within=DIALOG)
        page.look_at("init-3-found")
        page.press("Propose a group")
        assert page.error_at(DATA) == "Choose an answer."
        page.choose(DATA, "On a disk")
        page.fill("Device", disk.path)
        page.choose(ADDRESS, "An unused address")
        page.fill("Address", f"{NETWORK}.80")
        page.look_at("init-4-answered")
        page.press("Propose a group")
        page.wait_text("Hand shop over", "holdfast group drill shop", within=DIALOG)
        page.look_at("init-5-steps")
        page.press("Preview")
        assert "Do the steps first" in page.error_at("I have done these steps")
        for text, script in page.run(
                """return [...document.querySelector('dialog .steps').children].map(
                    step => [step.innerText, step.querySelector('pre')?.innerText ?? 'true'])"""):
            for node in hosts if text.startswith("On every node") else [n2]:
                node.sh(script)
        page.tick("I have done these steps")
        page.preview("shop-disk", "shop-app")
        page.look_at("init-6-plan")
        page.confirm("Create shop")
        page.wait_text("shop-app", within=DIALOG)
        page.look_at("init-7-group")
        n1.holdfast("group", "move", "shop", "--to", "n1", "--wait")
        assert n2.sh(f"curl -sS --noproxy '*' http://{NETWORK}.80:8080/order") == "42"

        for host in hosts:
            host.write("/etc/systemd/system/till.service", UNIT.replace("8080", "8081"))
        n1.sh("systemctl start till")
        page.open(web)
        page.press("New group", within="main")
        page.press("Start from a running service")
        page.fill("Service", "till")
        page.press("Look at it")
        page.wait_text("It joins the group shop", within=DIALOG)
        page.press("Propose a group")
        page.wait_text("Hand till over", within=DIALOG)
        n1.sh("systemctl stop till")
        page.tick("I have done these steps")
        page.preview("till-app")
        page.confirm("Add till to shop")
        wait_for(lambda: n2.succeeds(f"curl -fsS --noproxy '*' http://{NETWORK}.80:8081/order"),
                 "the added unit serves the group's data", 120)
        n1.holdfast("group", "delete", "shop", "--with-resources", "--yes")


def test_the_console_offers_a_mirror_for_data_that_would_stay_behind(hosts: list[Host]) -> None:
    n1 = hosts[0]
    for host in hosts:
        host.sh("mkdir -p /var/lib/notes")
    n1.holdfast("group", "create", "notes")
    n1.holdfast("resource", "create", "notes/writer", "--type", "process",
                "CommandLine=while sleep 1; do date >>/var/lib/notes/dates; done")
    n1.holdfast("group", "online", "notes", "--node", "n1", "--wait")
    with web_of(n1, "full") as web, FormBrowser() as page:
        page.open(web)
        page.wait_text("holdfast mirror create notes /var/lib/notes n1:/dev/DISK n2:/dev/DISK",
                       within="#care")
        assert page.count("#care a[href='manual/how-to/mirror.html']") == 1
        page.look_at("data-stays-behind")
    n1.holdfast("group", "delete", "notes", "--with-resources", "--yes")
