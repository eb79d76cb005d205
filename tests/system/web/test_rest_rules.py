"""The rules of docs/api/rest.md: requests, changes, PUT, conditions, operations and events."""

import concurrent.futures
import contextlib
import itertools
import re

import pytest

from console import WebCluster
from described import PREFIX, Described, process, quoted
from harness import wait_for

WAITERS_PER_ADDRESS = 32


@pytest.fixture
def api(web):
    return Described(web)


@pytest.fixture
def gate(tmp_path):
    """A file. A service made by gated() comes online only while it exists."""
    return tmp_path / "gate"


def gated(name, gate):
    return {"name": name, **process(ReadyCommand=f"test -e {gate}", ReadyInterval=20)}


# ------------------------------------------------------------------ requests

def test_a_problem_has_reason_and_subject(api):
    problem = api("GET", "/groups/none", status=404).json
    assert (problem["reason"], problem["subject"]) == ("group-not-found", "none")
    problem = api("GET", "/operations/x", status=400).json
    assert (problem["reason"], problem["subject"]) == ("invalid-parameter", None)


@pytest.mark.parametrize("verb, target, body, status, words", [
    ("GET", "/nothing", None, 404, "openapi.json"),
    ("GET", "/groups/none", None, 404, "group"),
    ("GET", "/types/none", None, 404, "type"),
    ("GET", "/networks/none", None, 404, "network"),
    ("GET", "/registry?key=none", None, 404, "key"),
    ("GET", "/operations/0", None, 404, "no such operation"),
    ("GET", "/operations/18446744073709551615", None, 404, "no such operation"),
    ("GET", "/operations/x", None, 400, "`id` must be a non-negative integer"),
    ("GET", "/operations/1?wait=30", None, 400, "such as 30s"),
    ("GET", "/operations/1?wait=2min", None, 400, "at most 60s"),
    ("GET", "/groups/100%", None, 400, "%25"),
    ("GET", "/groups/a%00b", None, 400, "escape"),
    ("GET", "/groups?limt=1", None, 400, "`limt`; it takes: limit"),
    ("GET", "/groups?limit=1&limit=2", None, 400, "twice"),
    ("GET", "/status?stale=perhaps", None, 400, "true or false"),
    ("GET", "/history?at=noon", None, 400, "-5min"),
    ("POST", "/groups?dryrun=true", {"name": "g"}, 400, "it takes: dry_run"),
    ("POST", "/groups", {"name": "g", "dry_run": True}, 400, "no parameter `dry_run`"),
    ("POST", "/groups", {}, 400, "`name` of group.create is missing"),
    ("POST", "/groups", {"name": " "}, 400, "valid name"),
    ("POST", "/groups", [], 400, "JSON object"),
    ("POST", "/groups/g/move", {"name": "other"}, 400, "no parameter `name`"),
    ("POST", "/groups/g/move", {"flags": "1"}, 400, "an integer"),
    ("POST", "/groups/g/move", {"instructions": "0"}, 400, "hexadecimal"),
    ("POST", "/groups/g/move", {"instructions": {"process": "melt"}}, 400, "kill"),
    ("POST", "/groups/g/move", {"queue": 1}, 400, "true or false"),
    ("POST", "/groups/g/move", {"queue": True, "flags": 1}, 400, "not both"),
    ("POST", "/groups/g/move", {"queue": True, "ignore_locked": True}, 400, "excludes"),
    ("POST", "/nodes/n1/pause", {"remain": True}, 400, "`remain` needs `drain`"),
    ("POST", "/nodes/n1/pause", {"no_return": True}, 400, "`no_return` needs `drain`"),
    ("POST", "/groups/g/move", {"qeue": True}, 400, " queue"),
    ("POST", "/nodes/n1/resume", {"failback": "yes"}, 400, "none or now or policy"),
    ("POST", "/groups", {"name": "g", "preferred": ["n9"]}, 404, "no such node: n9"),
    ("POST", "/groups/a%20b/online", None, 404, "no such group: a b"),
    ("POST", "/groups", {"name": "g", "properties": {"Priority": "huge"}}, 400, "high"),
    ("PUT", "/groups/g", {"state": "Online"}, 400, "`state` is not a setting"),
    ("PUT", "/groups/g", {"name": "h"}, 400, "cannot rename"),
    ("PUT", "/groups/g", {"persistent": "absent"}, 400, "Offline"),
    ("PUT", "/groups/g", {"properties": {"state": "absent"}}, 400, "no property `state`"),
    ("PUT", "/groups/g", {"properties": {"Priorty": 1}}, 400, "`Priority`"),
    ("POST", "/groups", {"name": "g", "properties": {"Priorty": 1}}, 400, "mean `Priority`"),
    ("PATCH", "/nodes/n1", {"properties": {"Descripton": "x"}}, 400, "mean `Description`"),
    ("PUT", "/groups/g", {"resources": [7]}, 400, "`name`"),
    ("PUT", "/groups/g?delete=true", {}, 400, "needs `resources`"),
    ("PUT", "/resources/r", process(), 400, "needs `group`"),
    ("PUT", "/resources/r", {"group": "none", **process()}, 404, "group"),
])
def test_a_wrong_request_is_told_what_is_wrong(web, verb, target, body, status, words):
    answer = web.request(verb, PREFIX + target, body)

    assert (answer.status, answer.json["status"]) == (status, status), answer
    assert answer.headers["Content-Type"] == "application/problem+json"
    assert words in answer.json["detail"]
    assert not re.search("--|holdfast ", answer.json["detail"] + answer.json["advice"]), answer
    assert web.get(PREFIX + "/groups/g").status == 404


def test_a_wrong_verb_or_type_is_refused(web):
    answer = web.post(PREFIX + "/groups/g")
    assert (answer.status, answer.headers["Allow"]) == (405, "GET, HEAD, PUT, PATCH, DELETE")
    answer = web.post(PREFIX + "/groups", b"{}", headers={"Content-Type": "text/plain"})
    assert (answer.status, answer.json["advice"]) == (415, "")


@pytest.mark.parametrize("name", ["a/online", "100% a+b", "%2F", "<b>\"é?#&</b>"])
def test_a_name_may_hold_anything(api, name):
    place = api("POST", "/groups", {"name": name}, status=201).headers["Location"]

    assert place == f"{PREFIX}/groups/{quoted(name)}"
    assert api.get(place.removeprefix(PREFIX))["name"] == name
    api("DELETE", place.removeprefix(PREFIX), status=204)
    api("DELETE", place.removeprefix(PREFIX), status=404)


def test_lists_come_in_pages(api):
    names = [f"paged{i}" for i in range(5)]
    for name in names:
        index = api("POST", "/groups", {"name": name}).json["index"]
    pages = [api("GET", "/groups?prefix=paged&limit=2")]
    while after := pages[-1].json["next"]:
        pages.append(api("GET", f"/groups?prefix=paged&limit=2&after={after}"))

    listed = [[group["name"] for group in page.json["items"]] for page in pages]
    assert listed == [names[:2], names[2:4], names[4:]]
    assert int(pages[0].headers["Holdfast-Index"]) >= index


def test_instructions_reach_the_resource(api, tmp_path):
    stopped = tmp_path / "stopped"
    service = process(f"trap 'touch {stopped}; exit' TERM; touch {tmp_path}/up; sleep 9999 & wait",
                      ReadyCommand=f"rm {tmp_path}/up", ReadyInterval=20)
    api("PUT", "/groups/told", {"resources": [{"name": "told", **service}]})
    for word, is_asked_to_stop in ("kill", False), ("stop", True):
        api.run("POST", "/groups/told/online")
        api.run("POST", "/groups/told/offline", {"instructions": {"process": word}})
        assert stopped.exists() == is_asked_to_stop


# ------------------------------------------------------------------- changes

def test_changed_tells_the_truth(api):
    api.run("PUT", "/groups/true", {"persistent": "Online",
                                    "resources": [{"name": "true", **process()}]})
    for verb, path, body in (("PATCH", "/groups/true", {"properties": {"Priority": 1000}}),
                             ("PATCH", "/resources/true", {"properties": {"RestartDelay": 7}}),
                             ("POST", "/nodes/n3/pause", None)):
        assert [api(verb, path, body).json["changed"] for _ in range(2)] == [True, False], path
    api("POST", "/nodes/n3/resume")
    assert not api("POST", "/groups/true/online", status=200).json["changed"]
    for secret, changed in ("a=first", True), ("a=second", True), ("a=********", False):
        answer = api("PATCH", "/resources/true", {"properties": {"Secrets": [secret]}})
        assert answer.json["changed"] == changed, secret


def test_a_request_with_a_key_is_applied_once_on_any_node(api, cluster):
    first = api("POST", "/groups", {"name": "once"}, Idempotency_Key="k")
    other = Described(cluster.web("n2"))

    again = other("POST", "/groups", {"name": "once"}, 201, Idempotency_Key="k")
    assert again.json["index"] == first.json["index"]
    other("POST", "/groups", {"name": "once"}, 409, Idempotency_Key="another")
    other("POST", "/groups", {"name": "twice"}, 201, Idempotency_Key="k")
    tag = api("GET", "/groups/twice").headers["ETag"]

    edit = {"properties": {"Priority": "low"}}
    assert "If-Match" in api("PUT", "/groups/twice", edit, 400, Idempotency_Key="k").json["detail"]
    for status in 200, 412:
        api("PUT", "/groups/twice", edit, status, Idempotency_Key="k", If_Match=tag)


def test_put_creates_and_then_makes_equal(api):
    body = {"preferred": ["n2"], "properties": {"Priority": 3000}, "resources": [
        {"name": "disk", **process()}, {"name": "db", "expression": "[disk]", **process()}]}

    assert api("PUT", "/groups/shop?dry_run=true", body, 200).json["changed"]
    api("GET", "/groups/shop", status=404)
    assert api("PUT", "/groups/shop", body, 201).json["changed"]
    assert not api("PUT", "/groups/shop", body, 200).json["changed"]
    assert api.get("/groups/shop/settings")["properties"] == {"Priority": 3000}

    api.run("PUT", "/groups/shop", {"persistent": "Online"})
    group = api.get("/groups/shop")
    assert (group["state"], group["Priority"], group["preferred"]) == ("Online", 2000, [])
    assert len(group["resources"]) == 2
    api("PUT", "/groups/shop?delete=true", {"resources": body["resources"][:1]})
    assert [r["name"] for r in api.get("/groups/shop")["resources"]] == ["disk"]


def test_put_of_a_resource_leaves_the_others_alone(api):
    api.run("PUT", "/groups/pair", {"persistent": "Online", "properties": {"Priority": 1000},
                                    "resources": [{"name": "one", **process(RestartDelay=9)}]})
    before = api.get("/groups/pair/settings")
    body = {"group": "pair", "expression": "[one]", "persistent": "inherited", **process()}

    api.run("PUT", "/resources/two", body)
    assert not api("PUT", "/resources/two", body, 200).json["changed"]
    assert api.get("/resources/two")["state"] == "Online"
    after = api.get("/groups/pair/settings")
    assert {**after, "resources": after["resources"][:1]} == before


def test_what_get_gives_can_be_put_back(api):
    api.run("PUT", "/groups/back", {"persistent": "Online", "resources": [
        {"name": "runs", "possible": ["n1", "n2", "n3"], **process(Secrets=["key=hidden"])}]})
    for path in "/groups/back/settings", "/resources/runs/settings":
        assert not api("PUT", path.removesuffix("/settings"), api.get(path), 200).json["changed"]
    api("POST", "/resources", {"name": "unstarted", "group": "back", **process()})
    for path in "/groups/back", "/resources/runs", "/resources/unstarted":
        assert not api("PUT", path, api.get(path), 200).json["changed"], path

    group = api.get("/groups/back")
    group["properties"]["Priority"] = 1000
    assert [s["method"] for s in api("PUT", "/groups/back", group).json["steps"]] == ["group.set"]
    assert api.run("PUT", "/groups/back", {**group, "persistent": "Offline"})["state"] == "Offline"


def test_conditions_keep_an_update_from_being_lost(api):
    api("PUT", "/groups/shared", {}, 412, If_Match="*")
    api("PUT", "/groups/shared", {}, 201, If_None_Match="*")
    api("PUT", "/groups/shared", {}, 412, If_None_Match="*")
    api("PUT", "/resources/shared", {"group": "shared", **process()}, 201, If_None_Match="*")
    for path, body in ("/groups/shared", {}), ("/resources/shared", process()):
        for verb in "PUT", "PATCH":
            tag = api("GET", path).headers["ETag"]
            edit = {"properties": {**body.get("properties", {}), "Description": verb}}
            api(verb, path, edit, 200, If_Match=tag)
            assert api(verb, path, edit, 412, If_Match=tag).json["code"] == 1306
        api("DELETE", path, status=412, If_Match=tag)
    api("POST", "/groups/shared/online", status=400, If_Match=tag)
    api("PATCH", "/groups/shared", {}, 400, If_Match='W/"1"')


@pytest.mark.parametrize("kind", ["groups", "resources"])
def test_an_editor_does_not_start_what_was_stopped_meanwhile(api, kind):
    name = f"halted-{kind}"
    path = f"/{kind}/{name}"
    api("PUT", f"/groups/{name}", {"resources": [{"name": name, "type": "dummy"}]})
    api.run("POST", f"/groups/{name}/online")
    read = api("GET", path + "/settings")
    edited = {**read.json, "properties": {"Description": "edited"}}
    api.run("POST", path + "/offline")

    api("PUT", path, edited, 412, If_Match=read.headers["ETag"])
    assert api.get(path)["state"] == "Offline"
    api("PATCH", path, {"properties": {"Description": "other"}}, 200, If_Match=read.headers["ETag"])
    api.run("POST", path + "/online")
    api.run("POST", path + "/offline")
    api.end_of(api("PUT", path, edited, 202, If_Match=api("GET", path).headers["ETag"]))
    assert api.get(path)["state"] == "Online"
    stopped = {**edited, "persistent": "Offline"}
    api.end_of(api("PUT", path, stopped, 202, If_Match=api("GET", path).headers["ETag"]))


def test_an_editor_of_a_resource_does_not_undo_what_its_group_was_set_to(api):
    api("PUT", "/groups/wished", {"resources": [{"name": "wished", "type": "dummy"}]})
    api("PATCH", "/resources/wished", {"persistent": True})
    read = api("GET", "/resources/wished/settings")
    api("PATCH", "/groups/wished", {"persistent": False})

    api("PUT", "/resources/wished", read.json, 412, If_Match=read.headers["ETag"])


def test_of_editors_who_have_read_the_same_only_one_wins(api, web):
    api("PUT", "/groups/raced", {})
    tag = {"If-Match": api("GET", "/groups/raced").headers["ETag"]}

    def edit(i):
        body = {"properties": {"Description": f"by {i}"}}
        return web.put(PREFIX + "/groups/raced", body, headers=tag).status
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        statuses = list(pool.map(edit, range(4)))

    assert sorted(statuses) == [200, 412, 412, 412]
    assert api.get("/groups/raced")["description"] == f"by {statuses.index(200)}"


# ---------------------------------------------------------------- operations

def test_an_operation_is_waited_for_until_it_ends(api, gate):
    begun = api("PUT", "/groups/slow", {"persistent": "Online", "resources": [gated("slow", gate)]})
    place = begun.headers["Location"].removeprefix(PREFIX)

    assert not api.get(place + "?wait=100ms")["ended"]
    assert [op["group"] for op in api.get("/operations")] == ["slow"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        end = pool.submit(api.end_of, begun)
        gate.touch()
        assert (end.result()["outcome"], end.result()["state"]) == ("done", "Online")
    api.run("POST", "/groups/slow/offline")

    api("PATCH", "/resources/slow", {"properties": {"CommandLine": "exit 1", "RestartAction": 0,
                                                    "ReadyCommand": "false"}})
    assert api.end_of(api("POST", "/groups/slow/online"))["outcome"] == "failed"


def test_those_who_wait_keep_nobody_from_working(api, web, gate):
    begun = api("PUT", "/groups/long", {"persistent": "Online", "resources": [gated("long", gate)]})
    with concurrent.futures.ThreadPoolExecutor(WAITERS_PER_ADDRESS + 1) as pool:
        try:
            waits = [pool.submit(web.get, begun.headers["Location"] + "?wait=60s")
                     for _ in range(WAITERS_PER_ADDRESS + 1)]
            refused = next(concurrent.futures.as_completed(waits)).result()
            assert refused.status == 503
            assert "too many requests are waiting" in refused.json["detail"]
            assert not api.get(begun.headers["Location"].removeprefix(PREFIX))["ended"]
        finally:
            gate.touch()
    assert [w.result().json.get("outcome") for w in waits].count("done") == WAITERS_PER_ADDRESS


def test_a_drain_ends_when_its_last_group_has_arrived(api, cluster, tmp_path):
    gates = {name: tmp_path / name for name in ("early", "late")}
    api("PATCH", "/cluster", {"properties": {"ParallelMoves": 1}})
    for priority, (name, gate) in zip((3000, 1), gates.items()):
        gate.touch()
        api("PUT", f"/groups/{name}", {"properties": {"Priority": priority},
                                       "resources": [gated(name, gate)]})
        api.run("POST", f"/groups/{name}/online", {"node": "n3"})
    gates["late"].unlink()

    begun = api("POST", "/nodes/n3/pause", {"drain": True})
    place = begun.headers["Location"].removeprefix(PREFIX)
    wait_for(lambda: api.get("/groups/late")["owner"] != "n3")
    assert not api.get(place)["ended"]

    def make_events(count):
        with contextlib.closing(cluster.rpc("n1")) as rpc:
            for _ in range(count):
                rpc.call("node.set", name="n1", properties={"Description": "x"})
    # Push the drain's beginning out of the 2,048 events that events.list answers at most.
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(make_events, [256] * 8))
    assert api.get("/events?limit=10000")[0]["index"] > begun.json["index"]
    assert not api.get(place)["ended"]

    # Each of these reads all events, and must not keep its turn for large answers while it waits.
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        waits = [pool.submit(api.end_of, begun) for _ in range(4)]
        for _ in range(10):
            api.get("/events?limit=10000")
        gates["late"].touch()
        assert [wait.result()["outcome"] for wait in waits] == ["done"] * 4
    assert api.get("/groups/late")["state"] == "Online"
    api("POST", "/nodes/n3/resume")


# -------------------------------------------------------------------- events

def fields_of(stream):
    return (line.decode().strip() for line in stream.response if line[:1] not in b":\n")


def test_events_go_on_at_another_node_after_the_last_id(api, web, cluster):
    with web.stream(PREFIX + "/events") as stream:
        api("POST", "/groups", {"name": "heard"})
        last = stream.until(name="heard")
    api("POST", "/groups", {"name": "meanwhile"})

    other = cluster.web("n2")
    with other.stream(PREFIX + "/events", {"Last-Event-ID": f"1.{last['number']}"}) as stream:
        assert list(itertools.islice(fields_of(stream), 2)) == [
            f"id: 1.{last['number']}", f"id: 1.{last['number'] + 1}"]
        api.validate(stream.until(name="meanwhile"), {"$ref": "#/components/schemas/Event"})
    with other.stream(PREFIX + "/events", {"Last-Event-ID": "2.1"}) as stream:
        assert next(fields_of(stream)) == "event: missed"


def test_without_a_majority_only_stale_reads_are_answered():
    with WebCluster() as cluster:
        api = Described(cluster.web("n1"))
        assert "Holdfast-Stale" not in api("GET", "/nodes?stale=true").headers
        cluster.script("kill", "n2")
        cluster.script("kill", "n3")

        wait_for(lambda: api("GET", "/nodes?stale=true").headers["Holdfast-Stale"] == "true")
        for path in "/status", "/attention", "/overview", "/risk", "/groups", "/why/node/n1":
            api.get(path + "?stale=true")
        steps = [{"method": "group.create", "name": "g"}]
        assert api("POST", "/whatif?stale=true", {"steps": steps}).json["outdated"]
        refusal = api("GET", "/nodes/n1", status=503)
        assert refusal.json["detail"] == "the cluster has no quorum"
        assert (refusal.json["code"], refusal.headers["Retry-After"]) == (5925, "1")
        cluster.script("kill", "n1")
        assert api("GET", "/nodes?stale=true", status=503).json["code"] == 1722
