"""What the page, the metrics and the command say of groups that take long to start or stop."""

import os

import pytest

from browser import DIALOG, Browser
from console import WebCluster
from harness import Client, wait_for
from scrapes import Scrape

pytestmark = pytest.mark.skipif(not os.environ.get("HOLDFAST_TEST_LONG"),
                                reason="long: make test-web")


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
        page.wait_text("Under way…", "moving to")
        page.press("slow", within="#places")
        page.press("Cancel its operation…")
        page.wait_text("it finishes stopping, then starts again", within=DIALOG)
        page.press("Cancel the operation of slow")
        page.wait_text("It was cancelled, and is being undone")


def test_a_start_that_hangs_needs_care_after_two_minutes():
    with WebCluster() as cluster, Browser() as page:
        start(Client(cluster), "db", HangOnline=1)
        web = cluster.web("n1")
        page.open(web)
        page.wait_text("1 group is changing")
        assert Scrape(web).by("holdfast_group_as_wanted", "group") == {"db": 1}
        wait_for(lambda: "db is still starting" in page.text(), 180)
        page.wait_text("1 group does not run", "db-server has been starting on n1 for 2 min")
        wait_for(lambda: Scrape(web).by("holdfast_group_as_wanted", "group") == {"db": 0})
        assert "group db has been Pending for 2 min" in cluster.cli(
            "n1", "cluster", "status", check=False).stdout
