"""Groups that take long to start or stop, on the page, in the metrics and in the command."""

import pytest

from browser import DIALOG, Browser
from console import WebCluster
from harness import Client, wait_for
from scrapes import Scrape

pytestmark = pytest.mark.long


def start(client, name, **properties):
    client.change("group.create", name=name, preferred=["n1"])
    client.change("resource.create", name=f"{name}-server", group=name, type="dummy",
                  properties={"PendingTimeout": 3600000, **properties})
    client.change("group.online", name=name)


def test_a_cancelled_move_says_that_its_stop_goes_on():
    with WebCluster() as cluster, Browser() as page:
        start(Client(cluster), "slow", HangOffline=1)
        page.open(cluster.web("n1"))
        page.wait_text("All is well", "1 of 1 group")
        page.press("slow", within="#places")
        page.press("Move…")
        page.wait_text("This would happen", within=DIALOG)
        page.press("Move slow")
        page.wait_text("In progress…", "moving to")
        page.press("slow", within="#places")
        page.press("Cancel its operation…")
        page.wait_text("yes, until it has started again", within=DIALOG)
        page.press("Cancel the operation of slow")
        page.wait_text("It was cancelled, and is being undone")


def test_a_start_that_hangs_needs_care_after_two_minutes():
    with WebCluster() as cluster, Browser() as page:
        start(Client(cluster), "db", HangOnline=1)
        web = cluster.web("n1")
        page.open(web)
        page.wait_text("1 group is pending")
        assert Scrape(web).by("holdfast_group_as_wanted", "group") == {"db": 1}
        page.wait_text("db is still starting")
        wait_for(lambda: "1 group does not run" in page.text(), 180)
        page.wait_text("1 group does not run", "db-server has been starting on n1 for 2 min")
        wait_for(lambda: Scrape(web).by("holdfast_group_as_wanted", "group") == {"db": 0})
        assert "group db has been Pending for 2 min" in cluster.cli(
            "n1", "cluster", "status", check=False).stdout
        page.press("Terminate db-server…", within="body")
        page.wait_text("This would happen", "holdfast resource offline db-server --force",
                       within=DIALOG)
        page.press("Stop db-server")
        wait_for(lambda: cluster.json("n1", "resource", "show", "db-server")["state"] == "Offline")


def test_a_drain_that_waits_for_a_restart_is_under_way():
    with WebCluster() as cluster:
        client = Client(cluster)
        start(client, "db")
        wait_for(lambda: client.ask("group.get", name="db")["state"] == "Online")
        client.change("resource.set", name="db-server", properties={"HangOnline": 1})
        client.change("resource.fail", name="db-server")
        wait_for(lambda: client.ask("resource.get", name="db-server")["state"] == "OnlinePending")
        client.change("node.pause", name="n1", drain=True)
        assert cluster.cli("n2", "operation", "list").stdout == "node n1 is being drained\n"
        wait_for(lambda: Scrape(cluster.web("n1")).value("holdfast_operation_oldest_seconds") > 0)
