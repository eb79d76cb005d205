"""Builds the service of docs/tutorial.md in the console alone: real nginx behind a floating IP."""

import shutil
from collections.abc import Iterator

import pytest
from browser import DESK, DIALOG, PHONE_DARK, Look
from filling import Firefox, FormBrowser
from machines import why_not
from tutorial_site import ADDRESS, PASSWORD, USER, Tutorial, build_package, empty_cluster

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(why_not() != "", reason=why_not()),
]
needs_firefox = pytest.mark.skipif(not all(map(shutil.which, ["firefox-esr", "geckodriver"])),
                                   reason="needs firefox-esr and geckodriver in PATH")
TYPO = ["nginx would not start on n1, n2, n3", "no unit ngnix.service"]


@pytest.fixture(scope="module")
def tutorial(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Tutorial]:
    with empty_cluster(build_package(tmp_path_factory.mktemp("package") / "deb")) as made:
        yield made


def create_group(page: FormBrowser) -> None:
    page.wait_text("There is no group yet")
    page.look_at("01-empty")
    page.press("Create the first group", within="main")
    page.fill("Name", "web")
    page.tick("n1", "Preferred nodes")
    page.look_at("02-group")
    page.preview("Create group web")
    page.look_at("03-group-plan")
    page.confirm("Create web")
    page.wait_text("It has no resources", within=DIALOG)
    page.look_at("04-group-made")


def add_resources(page: FormBrowser) -> None:
    page.press("Add a resource")
    page.fill("Name", "ip")
    page.choose("Type", "floating IP")
    page.fill("Address", f"{ADDRESS}0")
    page.press("Preview")
    assert f"{ADDRESS}0" in page.error_at("Address")
    page.look_at("05-address-typo")
    page.fill("Address", ADDRESS)
    page.preview(ADDRESS)
    page.look_at("06-address-plan")
    page.confirm("Create ip")

    page.press("Add a resource")
    page.fill("Name", "nginx")
    page.choose("Type", "systemd service")
    page.fill("ServiceName", "ngnix")
    page.tick("ip", "Depends on")
    page.look_at("07-nginx")
    page.preview("needs [ip]")
    page.look_at("08-nginx-plan")
    page.confirm("Create nginx")
    page.wait_text("nginx Offline", *TYPO, within=DIALOG)
    page.look_at("09-resources")


def correct_typo(page: FormBrowser) -> None:
    page.wait_text("Start web?", *TYPO, within=DIALOG)
    page.look_at("10-start-typo")
    page.press("Edit nginx")
    page.fill("ServiceName", "nginx")
    page.preview("ngnix → nginx")
    page.confirm("Save nginx")


@pytest.mark.parametrize("kind, look", [
    pytest.param(FormBrowser, DESK, id="chromium"),
    pytest.param(FormBrowser, PHONE_DARK, id="phone"),
    pytest.param(Firefox, DESK, id="firefox", marks=needs_firefox)])
def test_the_service_is_built_answers_and_is_deleted(
        tutorial: Tutorial, kind: type[FormBrowser], look: Look) -> None:
    def fetch() -> str:
        return tutorial.machines[1].try_run("curl", "-m", "5", f"http://{ADDRESS}/").stdout

    with kind(look) as page:
        page.open(tutorial)
        page.fill("Name", USER)
        page.fill("Password", PASSWORD)
        page.press("Log in", within="main")
        create_group(page)
        add_resources(page)
        page.press("Start…")
        correct_typo(page)
        page.wait_text("found nothing missing", "Online on n1", within=DIALOG)
        page.look_at("10-start")
        page.confirm("Start web")
        assert fetch() == "Hello from n1\n"
        page.look_at("11-online")

        page.press("web", within="#places")
        page.press("Delete…")
        page.wait_text("Delete resource ip", "nginx Stops on n1", within=DIALOG)
        page.look_at("12-delete")
        page.confirm("Delete web")
        page.wait_text("There is no group yet")
        assert fetch() == ""
