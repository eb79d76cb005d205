"""The console's forms for groups, resources and definitions."""

import os
import pathlib
from collections.abc import Iterator
from typing import Any

import pytest
from browser import DIALOG
from console import Web, WebCluster
from filling import FormBrowser
from harness import Client, wait_for
from selenium.webdriver.common.keys import Keys

long = pytest.mark.long
API = "/api/v1"


@pytest.fixture(scope="module")
def browser() -> Iterator[FormBrowser]:
    with FormBrowser() as made:
        yield made


@pytest.fixture
def page(browser: FormBrowser) -> Iterator[FormBrowser]:
    yield browser
    print(browser.text())
    browser.check()
    browser.driver.get("about:blank")


def define(web: Web, group: str, state: str = "offline", **resources: Any) -> None:
    answer = web.put(f"{API}/definition",
                     {"group": {group: {"state": state, "resource": resources}}})
    assert answer.status in (200, 202), answer
    for operation in answer.json["operations"]:
        assert web.get(f"{API}/operations/{operation}?wait=50s").json["outcome"] == "done"


def exported(web: Web, group: str) -> Any:
    return web.get(f"{API}/definition?group={group}").json["group"][group]


def change(web: Web, resource: str, **properties: Any) -> None:
    assert web.patch(f"{API}/resources/{resource}", {"properties": properties}).status == 200


def test_an_edit_overwrites_no_change_of_somebody_else(web: Web, page: FormBrowser) -> None:
    define(web, "shared", a={"type": "dummy", "Description": "first", "RestartDelay": "1s",
                             "LeaseLossAction": "stop"})
    page.open(web, "#why=resource:a")
    page.press("Edit…")
    page.choose("LeaseLossAction", "Default")
    page.fill("Description", "mine")
    change(web, "a", Description="theirs", RestartDelay="2s")
    page.wait_text("theirs", within="dialog:first-of-type")
    page.keys(Keys.ENTER)
    assert "changed this to “theirs”" in page.error_at("Description")
    page.look_at("conflict")
    page.keys(Keys.ESCAPE)
    assert (page.value("Description"), page.focused()) == ("mine", "Cancel")
    assert "RestartDelay" not in page.preview("theirs → mine")

    change(web, "a", RestartDelay="3s")
    page.press("Save a")
    page.wait_text("has changed since the preview", within=DIALOG)
    page.look_at("overtaken")
    assert page.text("#outcomes") == ""
    page.press("Back")
    page.preview()
    page.confirm("Save a")
    assert exported(web, "shared")["resource"]["a"] == {
        "type": "dummy", "Description": "mine", "RestartDelay": "3s"}


def test_an_edit_keeps_hidden_secrets_and_restarts_nothing(
        cluster: WebCluster, web: Web, page: FormBrowser, tmp_path: pathlib.Path) -> None:
    seen = tmp_path / "seen"
    define(web, "vault", "online", b={
        "type": "process", "Secrets": ["one=hidden"], "Environment": ["A=1\n2"],
        "CommandLine": f"cat $CREDENTIALS_DIRECTORY/* >>{seen}\nexec sleep 9999"})
    page.open(web, "#why=resource:b")
    page.press("Edit…")
    page.control("Environment").send_keys("\nB=3")
    page.control("Secrets").send_keys("x")
    page.press("Preview")
    assert "Replace the whole" in page.error_at("Secrets")
    page.look_at("secret")
    page.keys(Keys.BACKSPACE, "\ntwo=typed")
    change(web, "b", Secrets=["one=rotated"])
    page.press("Preview")
    assert "perhaps this secret" in page.error_at("Secrets")
    assert "typed" not in page.preview("Nothing starts, stops or restarts", "until you restart")
    page.look_at("deferred")
    assert "former settings" in page.confirm("Save b")
    assert exported(web, "vault")["resource"]["b"]["Environment"] == ["A=1\n2", "B=3"]
    Client(cluster).change("resource.restart", name="b")
    wait_for(lambda: seen.read_text() == "hidden" + "rotated" + "typed")


@pytest.mark.skipif(os.geteuid() != 0, reason="only a node of root warns")
def test_the_preview_warns_of_a_program_that_another_user_can_change(
        web: Web, page: FormBrowser, tmp_path: pathlib.Path) -> None:
    (tmp_path / "health").touch(0o755)
    os.chown(tmp_path / "health", 1, 1)
    define(web, "checked", watched={"type": "process", "CommandLine": "sleep 9999"})
    page.open(web, "#why=resource:watched")
    page.press("Edit…")
    page.fill("CommandLine", str(tmp_path / "health"))
    page.preview("as root, but another user can change")


def test_a_typo_is_found_before_it_disturbs_a_running_group(web: Web, page: FormBrowser) -> None:
    define(web, "running", "online", k={"type": "dummy"})
    define(web, "client", "online", m={"type": "dummy"})
    assert web.post(f"{API}/groups/client/dependencies", {"on": "running"}).status == 200

    def starts() -> list[int]:
        return [web.get(f"{API}/resources/{name}").json["since_ms"] for name in "km"]

    before = starts()
    page.open(web, "#why=group:running")
    page.press("Add a resource")
    page.fill("Name", "job")
    page.choose("Type", "process:")
    page.fill("CommandLine", "/bin/slep 9999")
    page.preview("Nothing starts")
    page.confirm("Create job")
    page.wait_text("Start job?", "job would not start on", "/bin/slep", within=DIALOG)
    page.press("Edit job")
    page.fill("CommandLine", "/bin/sleep 9999")
    page.preview()
    page.confirm("Save job")
    page.wait_text("found nothing missing", "if every start succeeds", within=DIALOG)
    page.confirm("Start job")
    assert starts() == before


def test_a_form_offers_what_has_an_effect_and_catches_slips(web: Web, page: FormBrowser) -> None:
    define(web, "slips", vip={"type": "address", "Address": "192.0.2.1", "DeadlockTimeout": "9s"})
    page.open(web, "#why=resource:vip")
    page.press("Edit…")
    page.press("More settings")
    page.press("Nodes, restarts")
    text = page.wait_text("DeadlockTimeout", "RestartDelay", within=DIALOG)
    assert text.count("no effect") == 1 and "Windows" not in text and "Embedded" not in text
    page.choose("RestartAction", "restart")
    page.fill("Address", " 192.0.2.2 ")
    page.fill("PendingTimeout", "30")
    page.press("Preview")
    assert page.error_at("PendingTimeout") == "Add a unit, such as 30 s."
    page.fill("PendingTimeout", "30 s")
    page.preview("→ restart", "→ 192.0.2.2", "→ 30s")
    page.press("Back")
    page.press("Cancel")


def test_a_deletion_takes_only_what_its_preview_has_shown(web: Web, page: FormBrowser) -> None:
    define(web, "old", c={"type": "dummy"}, d={"type": "dummy", "needs": ["c"]})
    page.open(web, "#why=resource:c")
    page.press("Delete…")
    page.wait_text("First edit or delete d.", within=DIALOG)
    page.open(web, "#why=resource:d")
    page.wait_text("It depends on c", within=DIALOG)
    page.press("Delete…")
    page.wait_text("Delete resource d", within=DIALOG)
    define(web, "old", late={"type": "dummy"})
    page.press("Delete d")
    page.wait_text("has changed since the preview", within=DIALOG)
    page.press("Close")
    page.press("Delete…")
    page.confirm("Delete d")
    assert list(exported(web, "old")["resource"]) == ["c", "late"]


def test_a_pasted_definition_reports_its_line_and_a_failed_start(
        cluster: WebCluster, web: Web, page: FormBrowser, tmp_path: pathlib.Path) -> None:
    page.open(web)
    page.press("Paste definition", within="main")
    page.fill("Definition", "pcs resource create ip IPaddr2")
    page.press("Preview")
    assert "holdfast import" in page.error_at("Definition")
    page.fill("Definition", '[group.bad]\nstate="on"')
    page.press("Preview")
    assert page.error_at("Definition").startswith("Line 2: state must be")
    page.look_at("paste")
    page.keys(Keys.BACKSPACE, 'line"\nresource.e={type="process",CommandLine="false",'
              'ReadyCommand="false",RestartAction=0}\n'
              '[group.good]\nstate="online"\nresource.f.type="dummy"')
    page.preview("e Starts", "f Starts")
    page.look_at("paste-plan")
    page.press("Apply the definition")
    assert "Done" not in page.wait_text("settings were saved", "bad is Failed", within="#outcomes")
    Client(cluster).change("group.offline", name="bad")
    page.wait_text("Since then: Offline", within="#outcomes")

    page.driver.execute_cdp_cmd("Browser.setDownloadBehavior",
                                {"behavior": "allow", "downloadPath": str(tmp_path)})
    page.press("Download definition", within="main")
    text = cluster.cli("n1", "export").stdout
    wait_for(lambda: [file.read_text() for file in tmp_path.glob("*.toml")] == [text])


def test_an_operator_sees_no_button_that_edits(
        cluster: WebCluster, web: Web, page: FormBrowser) -> None:
    define(web, "theirs", g={"type": "dummy"})
    with Web(cluster, "n1", anonymous="operate") as limited:
        for subject in "group:theirs", "resource:g":
            page.open(limited, f"#why={subject}")
            text = page.wait_text("Start…", "Download definition")
            for label in "New group", "Paste", "Add a resource", "Edit…", "Delete…":
                assert label not in text
        page.driver.get("about:blank")


@pytest.mark.parametrize("key, properties", [
    ("Address", {"Address": "10.0.0.800", "ProbeTime": 1}),
    ("SubnetMask", {"Address": "10.0.0.80", "ProbeTime": 1, "SubnetMask": "wide"}),
    ("Interface", {"Address": "10.0.0.80", "Interface": "a/b"}),
    ("ProbeTime", {"Address": "10.0.0.80", "ProbeTime": "soon"})])
def test_a_refusal_names_its_key(web: Web, key: str, properties: dict[str, Any]) -> None:
    tree = {"group": {"new": {"resource": {"ip": {"type": "address", **properties}}}}}
    assert web.post(f"{API}/definition/plan", tree).json["key"] == key


@long
def test_a_group_gets_a_free_name_nodes_in_order_and_copies(web: Web, page: FormBrowser) -> None:
    define(web, "taken")
    page.open(web)
    page.wait_text("taken", within="#places")
    page.press("New group", within="main")
    page.press("Preview")
    assert page.error_at("Name") == "Name is required."
    page.keys("TAKEN", Keys.ENTER)
    assert "exists already" in page.error_at("Name")
    page.fill("Name", "a/b c")
    for node in "n3", "n1":
        page.tick(node, "Preferred nodes")
    page.fill("Copies", "2")
    page.look_at("new-group")
    page.press("Dependencies on other groups")
    page.tick("taken", "Starts after")
    page.press("Failover and placement")
    page.fill("Priority", "urgent")
    page.press("Failover and placement")
    page.press("Preview")
    assert "must be" in page.error_at("Priority")
    page.look_at("group-settings")
    page.element("[aria-label='Choices for Priority'] [value=high]").click()
    assert page.value("Priority") == "high"
    page.fill("GroupStartDelay", "2 s")
    page.preview()
    page.confirm("Create a/b c")
    page.press("Edit…")
    page.fill("Priority", "")
    page.preview("high → medium")
    page.confirm("Save a/b c")
    assert web.get(f"{API}/definition").json["group"]["a/b c"] == {
        "state": "offline", "preferred": ["n3", "n1"], "starts-after": ["taken"], "copies": 2,
        "GroupStartDelay": "2s"}


@long
def test_an_ocf_agent_has_fields_and_starts_in_an_online_group(
        web: Web, page: FormBrowser, tmp_path: pathlib.Path) -> None:
    define(web, "agents", "online", h={"type": "dummy"}, i={"type": "dummy"})
    page.open(web, "#why=group:agents")
    page.press("Add a resource")
    page.fill("Name", "j")
    page.choose("Type", "OCF")
    page.choose("Agent", "ocf:heartbeat:Filesystem")
    page.wait_text("device (required)", "directory (required)", within=DIALOG)
    page.look_at("ocf")
    page.choose("Agent", "ocf:heartbeat:Dummy")
    page.press("More settings of ocf:heartbeat:Dummy")
    page.fill("state", str(tmp_path / "state"))
    page.look_at("ocf-more")
    page.press("Depend on one of several")
    page.fill("Depends on", "[h] or [i]")
    page.preview()
    page.confirm("Create j")
    page.confirm("Start j")
    assert (tmp_path / "state").exists()
    page.open(web, "#why=resource:j")
    page.wait_text("Configured properties", within=DIALOG)
    page.press("Edit…")
    assert page.value("Depends on") == "[h] or [i]"
    assert page.value("state") == str(tmp_path / "state")
    page.press("Preview")
    page.wait_text("Nothing would change", within=DIALOG)


def test_a_node_is_edited_and_the_cluster_is_stopped_and_started(web: Web,
                                                                 page: FormBrowser) -> None:
    define(web, "routine", "online", worker={"type": "dummy"})
    assert web.patch(f"{API}/nodes/n2", {"properties": {"Rack": "r7"}}).status == 200
    page.open(web, "#why=node:n2")
    page.press("Edit…")
    page.fill("Site", "east")
    page.preview("not set → east")
    page.confirm("Save n2")
    assert web.get(f"{API}/definition?node=n2").json == {
        "node": {"n2": {"Site": "east", "Rack": "r7"}}}

    page.open(web, "#why=group:routine")
    page.press("Restart…")
    page.wait_text("resource worker stops and starts", "holdfast group restart routine",
                   within=DIALOG)
    page.confirm("Restart routine")

    page.press("Stop the cluster…", within="#legend")
    page.wait_text("to stop:", "routine", within=DIALOG)
    page.confirm("Stop the cluster")
    assert "`" not in page.wait_text("holdfast cluster start", within="#outcomes")
    page.wait_text("The cluster is stopped", within="#verdict")
    page.press("Start the cluster…", within="#care")
    page.wait_text("to start:", "routine", within=DIALOG)
    page.confirm("Start the cluster")
    assert web.get(f"{API}/groups/routine").json["state"] == "Online"
