"""Held guests over REST and in the console. They need libvirt, and so a machine."""

import holdfast
import pytest
from selenium.webdriver.common.keys import Keys

from browser import DIALOG
from c_programs import call_for_group, compile_program
from described import Described
from filling import FormBrowser
from guests import Guest, give_libvirt, why_no_guests
from hosts import cluster
from machine_web import web_of
from waiting import wait_for

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())


@pytest.fixture(scope="module")
def n1():
    with cluster(1) as hosts:
        give_libvirt(hosts)
        yield hosts[0]


def create_unheld(host, name):
    guest = Guest([host], name)
    host.holdfast("group", "create", f"{name}-group")
    host.holdfast("resource", "create", f"{name}-group/{name}", "--type", "vm", *guest.properties)


def create_running(host, name):
    create_unheld(host, name)
    host.holdfast("group", "online", f"{name}-group", "--wait")


def test_rest_serves_a_guest_as_described(n1):
    create_unheld(n1, "mail")
    with web_of(n1, "full") as web, web_of(n1, "operate") as other:
        api, operator = Described(web), Described(other)
        api("GET", "/guests/mail", status=404)
        api("POST", "/guests/mail/adopt?dry_run=true", status=400)
        assert api("POST", "/guests/mail/adopt").json["version"] == 1
        change = {"xml": api.get("/guests/mail")["xml"].replace("<os>", "<title>t</title><os>"),
                  "base": 1}
        assert api("PUT", "/guests/mail?dry_run=true", change).json["version"] == 2
        assert api.get("/guests/mail")["newest"] == 1
        for _ in range(2):
            assert api("PUT", "/guests/mail", change, Idempotency_Key="k").json["version"] == 2
        api("PUT", "/guests/mail", change, status=409)
        assert "+  <title>" in api.get("/guests/mail/diff")["diff"]
        assert "-  <title>" in api.get("/guests/mail/diff?from=2&to=1")["diff"]
        assert "<title>" not in api.get("/guests/mail?version=1")["xml"]

        def table_in(tree):
            return tree["group"]["mail-group"]["resource"]["mail"]

        tree, masked = api.get("/definition"), operator.get("/definition")
        assert table_in(tree)["definition"] == change["xml"]
        assert table_in(masked)["definition"] == "********"
        assert not api("PUT", "/definition", masked).json["changed"]
        table_in(tree)["definition"] = change["xml"].replace(">t<", ">other<")
        assert "+  <title>other" in api("POST", "/definition/plan", tree).text
        assert "title" not in operator("POST", "/definition/plan", tree).text
        operator("PUT", "/guests/mail?dry_run=true", change, status=403)
        assert [guest["version"] for guest in operator.get("/guests")["guests"]] == [2]

        api("POST", "/guests/mail/release?dry_run=true", status=400)
        assert not api("POST", "/guests/mail/release").json["running"]
        assert {key for key in api.operations if key[1].startswith("/guests/")} <= api.served


@pytest.mark.long
def test_the_console_adopts_edits_and_releases_a_guest(n1):
    def open_resource():
        page.open(web, "#why=resource:wiki")
        page.wait_text("in group wiki-group", within=DIALOG)

    def append(text):
        """Typing the whole XML would take ten seconds."""
        field = page.control("Definition")
        page.run("arguments[0].value = arguments[1]", field, original.rpartition("</domain>")[0])
        field.send_keys(Keys.CONTROL, Keys.END, Keys.NULL, f"{text}</domain>")
        page.press("Save")

    create_unheld(n1, "wiki")
    with web_of(n1, "full") as web, FormBrowser() as page:
        open_resource()
        page.press("Hand over…")
        page.look_at("guest-adopt")
        page.press("Hand wiki over")
        page.wait_text("The cluster holds the definition, taken from n1", within="#outcomes")

        open_resource()
        page.press("Show definition")
        page.wait_text("<name>wiki</name>", within=DIALOG)
        page.press("Edit the definition…")
        original = page.value("Definition")
        append("<vcpu>many</vcpu>")
        assert "n1" in page.error_at("Definition") and "many" in page.value("Definition")
        n1.sh("holdfast guest show wiki | sed 's|<os>|<title>theirs</title>&|' | "
              "holdfast guest apply wiki -")
        append("<title>mine</title>")
        page.wait_text("Somebody has stored version 2", "<title>theirs</title>", within=DIALOG)
        page.look_at("guest-conflict")
        page.press("Save")
        page.wait_text("version 3", "<title>mine</title>", within=DIALOG)
        page.look_at("guest-definition")
        page.press("Changes in 3")
        page.wait_text("theirs", within=f"{DIALOG} del")
        page.look_at("guest-diff")
        for _ in range(2):
            page.press("Close")

        page.press("Edit")
        page.fill("StatePath", "/shared")
        assert "<domain" not in page.preview("StatePath")
        page.press("Back")
        page.press("Cancel")
        page.press("Release…")
        page.press("Release wiki")
        page.wait_text("libvirt on n1 has the guest", within="#outcomes")
    assert "mine" in n1.sh("virsh -c qemu:///system dumpxml wiki")


def test_rest_and_python_show_a_saved_guest_and_delete_it_only_on_request(n1):
    socket = n1.path("/run/holdfast/api.sock")
    with web_of(n1, "full") as web, holdfast.Cluster(socket) as python:
        api = Described(web)
        for name in "by-rest", "by-python":
            create_running(n1, name)
            assert api.get(f"/resources/{name}")["saved"] is False
            assert python.wait(python.group.offline(f"{name}-group"))["saved"]
        assert api.get("/groups/by-rest-group")["saved"] and api.get("/resources/by-rest")["saved"]
        assert "discard_state" in api("DELETE", "/resources/by-rest", status=409).text
        api("DELETE", "/resources/by-rest?discard_state=true")

        assert python.resource.get("by-python")["saved"]
        with pytest.raises(holdfast.Error, match="discard_state"):
            python.resource.delete("by-python")
        python.resource.delete("by-python", discard_state=True)
    assert not any(n1.ask("resource", "show", name) for name in ("by-rest", "by-python"))


@pytest.mark.long
def test_a_c_program_destroys_the_group_of_a_running_guest(n1, tmp_path):
    create_running(n1, "by-c")
    assert call_for_group(compile_program("outcome", tmp_path), n1.path("/run/holdfast/api.sock"),
                          "destroy", "by-c-group") == ("accepted", 0)
    assert n1.ask("group", "show", "by-c-group") is None


@pytest.mark.long
@pytest.mark.parametrize("name, state", [("asleep", "Offline (saved)"), ("awake", "Online")])
def test_the_console_deletes_a_guest_after_it_has_named_the_loss(n1, name, state):
    create_running(n1, name)
    if state != "Online":
        n1.holdfast("group", "offline", f"{name}-group", "--wait")
    with web_of(n1, "full") as web, FormBrowser() as page:
        page.open(web, f"#why=group:{name}-group")
        page.wait_text(f"{state} on n1", within=DIALOG)
        page.press("Delete…")
        page.wait_text(f"The memory of {name} is lost", within=DIALOG)
        page.press(f"Delete {name}-group and discard the memory")
        wait_for(lambda: n1.ask("group", "show", f"{name}-group") is None, "it is deleted", 60)
