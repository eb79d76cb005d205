"""Walks all of REST against a cluster, and holds it against the table of calls and openapi.json."""

import re

import jsonschema
import pytest

from console import Web
from described import Described, process, quoted
from harness import BIN, TOP, wait_for


@pytest.fixture
def api(web):
    return Described(web)


def rights_of_public_calls():
    rows = re.findall(r'CALL\("([\w.]+)",\s+(\w+),', (TOP / "api/calls.def").read_text())
    return {name: right for name, right in rows if not name.startswith(("peer.", "raft."))}


def test_each_call_has_a_path_or_a_reason(api):
    rights = rights_of_public_calls()
    routed = {op["x-holdfast-call"] for op in api.calls.values()}
    excused = set(api.document["x-holdfast-calls-without-path"])

    assert sorted(routed ^ excused) == sorted(rights), "see clients/web/rest/endpoints.c"
    assert not routed & excused
    assert {rights[call] for call in routed} == {"NONE", "READ", "OPERATE", "FULL"}


def test_a_refusal_advises_to_wait_for_a_lock_although_it_can_be_ignored(api):
    def advice(*request):
        return api(*request, status=409).json["advice"]

    locks_itself = f"{BIN}/holdfast resource lock image --reason startup --for 1h; exec sleep 9999"
    slow = {"name": "image", **process(locks_itself, ReadyCommand="false")}
    api("PUT", "/groups/restored", {"resources": [slow, {"name": "old", "type": "dummy"}]},
        status=201)
    for name in "image", "old":
        api("POST", f"/resources/{name}/lock", {"reason": "restore", "for_ms": 600000})
    assert "ask the lock's holder" in advice("DELETE", "/resources/old")
    api("DELETE", "/resources/old?ignore_locked=true")
    online = {"persistent": "Online", "resources": [slow]}
    assert "ask the lock's holder" in advice("PUT", "/groups/restored", online)
    api("PUT", "/groups/restored?ignore_locked=true", online, status=202)
    wait_for(lambda: [lock["holder"] for lock in api.get("/resources/image")["locks"]] ==
             ["service"])
    assert "ignore_locked" not in advice("POST", "/groups/restored/cancel")
    api("POST", "/resources/image/unlock")
    api("POST", "/groups/restored/cancel")
    wait_for(lambda: api.get("/groups/restored")["state"] == "Offline")
    api("DELETE", "/resources/image")
    api("DELETE", "/groups/restored")


def test_the_document_is_sound_and_needs_no_login(cluster):
    with Web(cluster, "n1", anonymous="none") as closed:
        api = Described(closed)
        api("GET", "/status", status=401)
    ids = [op["operationId"] for op in api.operations.values()]
    assert len(set(ids)) == len(ids)
    for schema in api.document["components"]["schemas"].values():
        jsonschema.Draft202012Validator.check_schema(schema)
    for (_, path), op in api.operations.items():
        assert {p["name"] for p in op.get("parameters", ()) if p["in"] == "path"} == set(
            re.findall(r"{(\w+)}", path))


@pytest.mark.parametrize("role, allowed", [("read", {"read"}), ("operate", {"read", "operate"})])
def test_a_role_is_refused_what_needs_more(cluster, role, allowed):
    samples = {"string": "x", "integer": 1, "boolean": True, "array": []}
    with Web(cluster, "n1", anonymous=role) as web:
        api = Described(web)
        for (verb, path), op in api.calls.items():
            if op["x-holdfast-role"] in allowed:
                continue
            content = op.get("requestBody", {}).get("content", {}).get("application/json", {})
            schema = content.get("schema", {})
            body = {name: samples[schema["properties"][name]["type"]]
                    for name in schema.get("required", ())}
            api(verb, re.sub(r"{\w+}", "1", path), body or None, status=403)
        api("POST", "/groups/none/online", status=404 if role == "operate" else 403)
        assert api("POST", "/groups?dry_run=true", {"name": "g"}).json["replies"][0]["code"] == 0


def test_words_and_names_stand_for_numbers(api):
    api("POST", "/groups", {"name": "words", "properties": {"Priority": "low"}})
    api("POST", "/resources", {"name": "words", "group": "words", **process(StopTimeout="1min")})
    assert api.get("/resources/words")["properties"]["StopTimeout"] == 60000
    for path, given, stored in (
            ("/groups/words", {"Priority": "high"}, [3000]),
            ("/cluster", {"UtcOffset": "-1h"}, [-60]),
            ("/resources/words", {"RestartDelay": "2s", "OneShot": True, "StopCommand": "1s"},
             [2000, 1, "1s"])):
        api("PATCH", path, {"properties": given})
        assert [api.get(path)["properties"][name] for name in given] == stored
    api("PATCH", "/resources/words", {"properties": {"OneShot": False, "StopCommand": ""}})

    api.run("POST", "/groups/words/online", {"node": "n2"})
    api.run("POST", "/resources/words/offline", {"force": True, "temporary": True})
    assert api.get("/resources/words")["persistent"] == "inherited"
    api.run("POST", "/groups/words/online")
    steps = [{"method": "node.pause", "name": "n2", "drain": True}, {"method": "wait"}]
    for word, is_back in ("now", True), ("none", False):
        resume = {"method": "node.resume", "name": "n2", "failback": word}
        groups = api("POST", "/whatif", {"steps": [*steps, resume]}).json["groups"]
        assert ({g["name"]: g["owner"] for g in groups}["words"] == "n2") == is_back
    api("PUT", "/definition?delete=true", {"group": {"words": {"state": "absent"}}})


class Walk:
    """Makes each change twice: as a dry run, which must change nothing, and then for real."""

    def __init__(self, api):
        self.api = api

    def __call__(self, verb, target, body=None):
        rehearsal = self.api(verb, target + "?dry_run=true", body, status=200).json
        if "replies" in rehearsal:
            assert rehearsal["replies"][0]["code"] in (0, 997), (target, rehearsal["replies"])
        answer = self.api(verb, target, body)
        assert answer.status == 204 or answer.json["changed"], (verb, target, answer)
        if answer.status == 202:
            assert self.api.end_of(answer)["outcome"] == "done"


def walk_copies(api, change):
    change("POST", "/groups", {"name": "set", "properties": {"Copies": "all"}})
    change("POST", "/resources", {"name": "copy", "group": "set", "type": "dummy"})
    api.run("POST", "/groups/set/online")
    api("POST", "/resources/copy/rolling-restart")
    api.run("POST", "/groups/set/offline")
    change("POST", "/groups", {"name": "lead"})
    change("POST", "/groups/lead/dependencies", {"on": "set"})
    change("DELETE", "/groups/lead/dependencies/set")
    change("POST", "/resources",
           {"name": "role", "group": "lead", "type": "promotion", "properties": {"Of": "copy"}})
    change("PUT", "/attributes/site", {"value": "east"})
    assert not api("PUT", "/attributes/site", {"value": "east"}).json["changed"]
    assert api.get("/attributes")["attributes"][0]["value"] == "east"
    change("DELETE", "/attributes/site")
    change("POST", "/cluster/maintenance", {"on": True})
    change("POST", "/cluster/maintenance", {"on": False})
    wait_for(lambda: not api.get("/cluster")["cluster_maintenance"])


def check_dry_run_by_reader(api, path):
    reader = Web(None, "n1", anonymous="read")
    reader.socket = api.web.socket
    with reader:
        plan = Described(reader)("POST", f"{path}?dry_run=true").json
    assert plan["outcome"] == "planned" and "not probed" in plan["warnings"][0]
    assert "not probed" not in api("POST", f"{path}?dry_run=true").text


def walk_routines(api, change):
    change("POST", "/resources/c/lock", {"reason": "backup", "for_ms": 600000})
    for path in "/groups/g/restart", "/cluster/stop", "/cluster/stop?dry_run=true":
        assert "backup" in api("POST", path, status=409).json["detail"]
    for body in ({"force": True}, {"ignore_locked": 1},
                 {"ignore_locked": True, "wait_for_locks": True}):
        api("POST", "/cluster/stop", body, status=400)
    index = api.get("/resources/c")["operation"]
    for path in "/groups/g/restart", "/cluster/stop":
        plan = api("POST", f"{path}?dry_run=true", {"ignore_locked": True}).json
        assert plan["outcome"] == "planned" and plan["lines"]
    assert api.get("/resources/c")["operation"] == index

    assert api("POST", "/groups/g/restart", {"ignore_locked": True},
               Idempotency_Key="once").json["state"] == "Online"
    restarted = api.get("/resources/c")["operation"]
    api("POST", "/groups/g/restart", {"ignore_locked": True}, Idempotency_Key="once")
    assert index < restarted == api.get("/resources/c")["operation"]

    stopped = api("POST", "/cluster/stop", {"wait_for_locks": True}).json["groups"]
    assert [g["name"] for g in stopped] == ["g"]
    assert api.get("/overview")["verdict"]["text"] == "The cluster is stopped"
    assert api("PUT", "/groups/g", {"persistent": "Online"}).json["operations"] == []
    assert api("POST", "/cluster/start?dry_run=true").json["lines"]
    assert api.get("/groups/g")["state"] == "Offline"
    assert api("POST", "/cluster/start").json["outcome"] == "done"
    assert api.get("/groups/g")["state"] == "Online" and not api.get("/status")["modes"]

    assert "child process" in api("POST", "/cluster/release", status=409).json["detail"]
    api("POST", "/cluster/stop")
    assert api("POST", "/cluster/release?dry_run=true").json["outcome"] == "planned"
    check_dry_run_by_reader(api, "/cluster/release")
    assert api("POST", "/cluster/release").json["outcome"] == "done"
    check_dry_run_by_reader(api, "/cluster/adopt")
    assert api.get("/overview")["verdict"]["text"] == "The services are released"
    api("POST", "/cluster/start", status=409)
    assert api("POST", "/cluster/adopt").json["outcome"] == "done"
    wait_for(lambda: api.get("/groups/g")["state"] == "Online")
    assert not api.get("/status")["modes"]


def walk_groups(api, change):
    change("POST", "/groups", {"name": "g"})
    change("PUT", "/groups/other", {"preferred": ["n2"]})
    change("POST", "/resources", {"name": "a", "group": "g", **process()})
    change("PUT", "/resources/b", {"group": "other", **process()})
    change("POST", "/resources/b/move", {"group": "g"})
    change("POST", "/resources/b/dependencies", {"on": "a"})
    change("DELETE", "/resources/b/dependencies/a")
    change("PUT", "/resources/b/dependencies", {"expression": "[a]"})
    change("PATCH", "/resources/b", {"possible": ["n1", "n2", "n3"]})
    change("DELETE", "/resources/b/owners/n3")
    change("POST", "/resources/b/owners", {"node": "n3"})
    change("POST", "/resources/b/rename", {"new_name": "c"})
    change("PATCH", "/groups/g", {"properties": {"Priority": 3000}})
    change("POST", "/groups/other/rename", {"new_name": "empty"})
    change("DELETE", "/groups/empty")
    change("POST", "/groups/g/online", {"node": "n1"})
    api("DELETE", "/resources/a/owners/n3")
    refusal = api("POST", "/groups/g/move", {"node": "n3"}, 409).json
    assert refusal["detail"] == "n3 is not a possible owner"
    change("POST", "/groups/g/move", {"node": "n2"})
    change("POST", "/nodes/n2/pause", {"drain": True})
    change("POST", "/nodes/n2/resume")
    for action in "restart", "offline", "online":
        change("POST", f"/resources/c/{action}")
    change("POST", "/resources/c/lock", {"reason": "backup", "for_ms": 600000})
    refusal = api("POST", "/groups/g/offline", status=409).json
    assert refusal["subject"] == "c" and refusal["detail"].endswith(": backup")
    rehearsed = api("POST", "/groups/g/offline?dry_run=true").json["replies"][0]
    assert rehearsed["explanation"] == refusal["detail"]
    change("POST", "/resources/c/unlock", {"lock": api.get("/resources/c")["locks"][0]["id"]})
    change("POST", "/resources/c/lock", {"reason": "backup", "for_ms": 600000})
    api("POST", "/resources/c/restart", status=409)
    change("POST", "/resources/c/restart", {"ignore_locked": True})
    walk_routines(api, change)
    change("POST", "/resources/c/maintenance", {"on": True})
    assert api.get("/status")["maintenance"]
    change("POST", "/resources/c/offline", {"temporary": True})
    held = api.get("/resources/c")  # Only this state has the field down_in_maintenance.
    change("POST", "/resources/c/online")
    change("POST", "/resources/c/maintenance", {"on": False})
    for path in ("/groups", "/groups/g/settings", "/resources?group=g", "/resources/c/settings",
                 "/resources/c/logs?lines=5", "/why/group/g", "/why/resource/c", "/why/node/n2",
                 "/operations", "/status", "/attention", "/overview", "/risk", "/types",
                 "/group-properties", "/node-properties", "/definition?group=g",
                 "/definition?node=n1", "/readiness", "/groups/g/readiness",
                 "/types/process", "/events?candidates=true", "/history?at=-0s",
                 "/overview?at=-0s", f"/stories/{api.get('/stories?limit=1')[0]['id']}"):
        api.get(path)
    schemas = api.document["components"]["schemas"]
    for kind, names in (("Group", ["g", "set", "set@n1", "lead"]), ("Node", ["n1"]),
                        ("Resource", ["c", "copy", "copy@n1"])):
        fields = {field for name in names for field in api.get(f"/{kind.lower()}s/{quoted(name)}")}
        fields |= held.keys() if kind == "Resource" else set()
        fields |= {"commits_wait"} if kind == "Group" else set()  # Only a stalled database has it.
        assert fields == schemas[kind]["properties"].keys(), "see api/reference.txt"
    change("PATCH", "/resources/c", {"properties": {"RestartAction": 0}})
    assert "not a systemd timer" in api("POST", "/resources/c/run", status=400).json["detail"]
    change("POST", "/resources/c/fail")
    wait_for(lambda: api.get("/resources/c")["state"] == "Failed")
    change("POST", "/groups/g/offline")
    change("PATCH", "/resources/a", {"properties": {"ReadyCommand": "false"}})
    hanging = api("POST", "/groups/g/online")
    api("POST", "/groups/g/cancel")
    assert api.end_of(hanging)["outcome"] == "cancelled"
    change("DELETE", "/resources/c")


def walk_cluster(api, change, cluster, agent):
    described = {"properties": {"Description": "walked"}}
    network = api.get("/networks")[0]
    for path in "/cluster", "/nodes/n1", "/networks/" + quoted(network["name"]):
        change("PATCH", path, described)
        assert api.get(path)["properties"]["Description"] == "walked"
        assert not api("PATCH", path, described).json["changed"]
    change("POST", f"/networks/{quoted(network['name'])}/rename", {"new_name": "inside"})
    api("POST", "/definition/plan", api.get("/definition"))
    change("PUT", "/definition", {"group": {"defined": {}}})
    api("POST", "/cluster/update-level")
    api("POST", "/whatif", {"steps": [{"method": "node.down", "name": "n1"}]})

    change("POST", "/registry/write",
           {"steps": [{"do": "set", "key": "k", "value": "v", "type": 3, "data": "00fF"}]})
    assert api.get("/registry?key=k")["values"][0]["data"] == "00ff"
    reads = [{"key": "k", "value": "v"}, {"key": "k", "value": "w"}]
    values = api("POST", "/registry/read", {"reads": reads}).json
    assert values == [{"type": 3, "data": "00ff"}, None]

    change("PUT", "/access/uid:4242", {"access": "read"})
    change("POST", "/access/uid:4242/deny")
    change("POST", "/access/uid:4242/undeny")
    change("DELETE", "/access/uid:4242")
    change("POST", "/tokens", {"name": "made", "digest": "sha256:" + "ab" * 32})
    change("POST", "/invitations", {"name": "guest", "access": "read"})
    api("POST", "/invitations", {"name": "n9", "access": "node"}, status=400)
    api("PUT", "/access/uid:no-such-account", {"access": "read"}, status=400)
    assert api("POST", "/fencing/describe", {"agent": agent}).json == {"metadata": None}
    api("POST", "/fencing/describe", {"agent": "../true"}, status=400)
    api("POST", "/fencing/describe", {"agent": "fence_missing"}, status=400)
    invitation = next(i for i in api.get("/invitations") if i["name"] == "guest")
    change("DELETE", f"/invitations/{invitation['id']}")

    for device in "spare", "pdu":
        change("PUT", f"/fencing/devices/{device}", {"properties": {"agent": agent}, "force": True})
    change("DELETE", "/fencing/devices/spare")
    change("PUT", "/nodes/n3/fence-levels/1", {"devices": ["pdu"]})
    api("POST", "/nodes/n3/fence-test")
    api("POST", "/validate")
    api("POST", "/resources/missing/disk-test", status=404)
    api("POST", "/disk-release", {"name": "missing"}, status=404)
    api("POST", "/disk-release?dry_run=true", {"name": "missing"}, status=400)
    for path in ("/nodes", "/fencing", "/fencing/agents", "/identity", "/access", "/guests",
                 "/interfaces/" + quoted(network["interfaces"][0]["name"])):
        api.get(path)
    for action in "fence", "evict":
        assert api("POST", f"/nodes/n3/{action}?dry_run=true").json["replies"]


def test_each_path_answers_as_described(api, cluster):
    walk_copies(api, Walk(api))
    walk_groups(api, Walk(api))
    walk_cluster(api, Walk(api), cluster, "/bin/true")
    assert not api("PUT", "/cluster/witness", {"kind": "none"}).json["changed"]
    token = cluster.cli("n1", "token", "create", "walker").stdout.strip()
    assert api("POST", "/session", {"token": token}).json["kind"] == "token"
    api("GET", "/session")
    api("DELETE", "/session")
    # tests/machines/types/test_disk_commands.py walks these.
    need_a_disk = {("POST", "/resources/{name}/disk-test"), ("POST", "/disk-release")}
    # test_page_jobs.py and test_page_proposal.py have machines for these.
    need_systemd = {("POST", "/resources/{name}/run"), ("POST", "/definition/propose")}
    # test_page_guests.py walks these.
    need_libvirt = {key for key in api.operations if key[1].startswith("/guests/")}
    # test_roll_and_drill.py walks these.
    take_long = {key for key in api.operations if re.search("/(roll|drill)(/|$)", key[1])}
    assert set(api.operations) - api.served == {("GET", "/changes"), ("POST", "/rpc"), *take_long,
                                                *need_systemd, *need_a_disk, *need_libvirt}
