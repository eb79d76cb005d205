"""The console limits a role to groups, and offers such an operator only what it may do."""

from collections.abc import Iterator

import pytest
from browser import DIALOG
from console import Web, WebCluster
from filling import FormBrowser
from selenium.webdriver.common.keys import Keys
from visitor import card

pytestmark = pytest.mark.xdist_group("page-limited")
SETUP = """group create shop
resource create shop/cart --type dummy
group create mail
resource create mail/smtp --type dummy RestartAction=none
group create caches --copies all
resource create caches/cache --type dummy
group online shop --wait
group online mail --wait
group online caches --wait"""
ACTIONS = """return [...document.querySelectorAll(`${arguments[0]} button`)]
    .map(button => button.innerText).filter(text => /…$|^Show log$/.test(text))"""


@pytest.fixture(scope="module")
def cluster() -> Iterator[WebCluster]:
    with WebCluster(2, {"anonymous": None}) as made:
        for line in SETUP.splitlines():
            made.cli("n1", *line.split())
        yield made


@pytest.fixture
def page() -> Iterator[FormBrowser]:
    with FormBrowser() as made:
        yield made


def log_in(cluster: WebCluster, page: FormBrowser, name: str, *options: str) -> None:
    token = cluster.cli("n1", "token", "create", name, *options).stdout.strip()
    page.open(cluster.web("n1"), f"#token={token}")
    page.wait_text("shop", within="#places")


def wait_for_actions(page: FormBrowser, within: str, *labels: str) -> None:
    page.wait(lambda: page.run(ACTIONS, within) == list(labels), f"only {labels} in {within}")


def close_dialogs(page: FormBrowser) -> None:
    while count := page.count("dialog"):
        page.keys(Keys.ESCAPE)
        page.wait_count("dialog", count - 1)


def row(name: str) -> str:
    return f'{DIALOG} [data-name="{name}"]'


def test_an_operator_is_offered_only_its_own_groups(cluster: WebCluster, page: FormBrowser) -> None:
    log_in(cluster, page, "team", "--operate", "--groups", "shop,caches")
    page.wait_text("token:team (operates shop, caches)", within="#bar")
    cluster.cli("n1", "resource", "fail", "smtp")
    page.wait_text("mail", within="#care")
    page.look_at("limited-overview")

    page.press("mail", within="#places")
    page.wait_text("smtp has failed", within=DIALOG)
    page.look_at("limited-other-group")
    page.press("smtp")
    page.wait_text("in group mail", within=DIALOG)
    assert page.run(ACTIONS, ":is(main, dialog)") == []
    close_dialogs(page)

    page.press("caches@n2", within=card("n2"))
    wait_for_actions(page, DIALOG, "Restart…", "Stop…", "Show log")
    close_dialogs(page)
    page.press("caches", within=".sets")
    wait_for_actions(page, DIALOG, "Rolling restart…", "Restart…", "Stop…")
    close_dialogs(page)

    page.press("shop", within="#places")
    wait_for_actions(page, DIALOG, "Restart…", "Move…", "Stop…", "Show log")
    page.look_at("limited-own-group")
    page.press("Show log")
    page.wait_text("New lines appear", within=DIALOG)
    page.press("Close")
    page.press("cart")
    wait_for_actions(page, DIALOG, "Restart…", "Stop…", "Maintenance…", "Lock…", "Show log")
    page.press("Restart…")
    page.press("Restart cart")
    page.wait_text("Restart cart Done", within="#outcomes")
    assert page.run(ACTIONS, "main") == []

    cluster.cli("n1", "access", "grant", "token:team", "--operate", "--groups", "mail")
    page.wait_text("(operates mail)", within="#bar")
    page.wait_text("Show log", within="#care")
    page.press("shop", within="#places")
    page.wait_text("cart", within=DIALOG)
    assert page.run(ACTIONS, DIALOG) == []
    page.check()


@pytest.mark.long
def test_a_preview_names_the_dependent_of_others(cluster: WebCluster, page: FormBrowser) -> None:
    for line in ("group create billing", "resource create billing/bills --type dummy",
                 "group depend billing --on shop", "group online billing --wait"):
        cluster.cli("n1", *line.split())
    cluster.cli("n1", "group", "create", "wiki")
    log_in(cluster, page, "deploy", "--operate", "--groups", "shop,mail,caches,wiki")
    page.press("1 more", within="#bar")
    page.wait_text("shop, mail, caches, wiki", within=DIALOG)
    page.press("Close")
    page.press("shop", within="#places")
    for action in "Stop", "Restart":
        page.press(f"{action}…")
        page.wait_text("access operate for the group billing, a dependent", within=DIALOG)
        assert page.count(f"{DIALOG} .main:disabled") == 1
        page.look_at(f"limited-refused-{action.lower()}")
        page.press("Leave it as it is")
    cluster.cli("n1", "group", "undepend", "billing", "--on", "shop")


@pytest.mark.long
def test_tokens_and_users_are_limited_to_groups(cluster: WebCluster, web: Web,
                                                page: FormBrowser) -> None:
    log_in(cluster, page, "admin", "--full")
    page.press("Tokens", within="nav")
    page.press("Create a token")
    page.fill("Name", "ci")
    page.choose("Role", "only some groups")
    page.press("Create")
    page.wait_text("Groups is required", within=DIALOG)
    assert "@" not in page.text(f"{DIALOG} .ticks")
    page.tick("shop", "Groups")
    page.look_at("limited-token-form")
    page.press("Create")
    bearer = {"Authorization": "Bearer " + page.wait_text("hft_", within=f"{DIALOG} .command")}
    assert web.get("/api/v1/session", headers=bearer).json["operates"] == ["shop"]
    page.press("Close")

    page.press("Change", within=row("token:ci"))
    page.tick("caches", "Groups")
    page.press("Save")
    page.wait_text("operate only shop, caches", within=row("token:ci"))
    page.look_at("limited-tokens")
    page.press("Change", within=row("token:ci"))
    page.choose("Role", "also start")
    page.press("Save")
    page.wait_text("no longer limited", within=DIALOG)
    assert web.get("/api/v1/session", headers=bearer).json["role"] == "operate"
    close_dialogs(page)

    page.press("Users", within="nav")
    for kind, name in ("group", "4304"), ("Command-line", "carol"):
        page.press("Add a user")
        page.choose("Kind", kind)
        page.fill("Name", name)
        page.choose("Role", "only some groups")
        page.tick("mail", "Groups")
        page.press("Add")
    page.wait_text("holdfast login", within=f"{DIALOG} .command")
    page.press("Close")
    page.wait_text("operate only mail", within=row("gid:4304"))
    page.wait_text("carol operate only mail", within=DIALOG)
    page.look_at("limited-users")
