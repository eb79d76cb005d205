"""The console says what a new group will do, and which changes are not yet in effect."""

from collections.abc import Iterator

import pytest
from browser import DIALOG
from console import Web, WebCluster
from filling import FormBrowser
from harness import Client, wait_for


@pytest.fixture(scope="module")
def page() -> Iterator[FormBrowser]:
    with FormBrowser() as made:
        yield made


def test_only_dependencies_make_a_start_order(
        cluster: WebCluster, web: Web, page: FormBrowser) -> None:
    client = Client(cluster)
    client.change("group.create", name="pair")
    for name in "a", "b":
        client.change("resource.create", name=name, group="pair", type="dummy")
    page.open(web, "#why=group:pair")
    text = page.wait_text("not been started yet", "start at the same time", within=DIALOG)
    assert "start order" not in text
    page.look_at("unordered")
    client.change("resource.depend", name="b", on="a")
    assert "same time" not in page.wait_text("in start order", within=DIALOG)
    page.check()


def test_a_change_is_marked_until_the_restart(
        cluster: WebCluster, web: Web, page: FormBrowser) -> None:
    resources = {"job": {"type": "process", "CommandLine": "sleep 9998"}}
    web.put("/api/v1/definition", {"group": {"jobs": {"state": "online", "resource": resources}}})
    wait_for(lambda: web.get("/api/v1/resources/job").json["state"] == "Online")
    web.patch("/api/v1/resources/job", {"properties": {"CommandLine": "sleep 9999"}})
    for subject, shows in ("resource:job", "Configured"), ("group:jobs", "Resources"):
        page.open(web, f"#why={subject}")
        page.wait_text(shows, "still runs with its former settings (CommandLine)", within=DIALOG)
    page.look_at("pending")
    Client(cluster).change("resource.restart", name="job")
    wait_for(lambda: "job Online" in (text := page.text(DIALOG)) and "former" not in text)
    page.check()
