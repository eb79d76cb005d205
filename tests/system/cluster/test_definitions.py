"""`export`, `plan` and `apply` (docs/reference/definition-files.md), on real nodes."""
import concurrent.futures
import json
import os
import re
import subprocess
import tomllib

import pytest

from definitions import Site
from harness import BIN, ROOMY_LEASE_MS, TOP, Client, Cluster, Refused, bound, cpu_ms, wait_for

AGENT = """#!/bin/sh
[ "$1" = meta-data ] && cat <<'END'
<resource-agent name="Thing"><parameters>
<parameter name="state"><content type="string"/></parameter>
<parameter name="port"><content type="integer" default="1"/></parameter>
</parameters><actions><action name="stop" timeout="7s"/></actions></resource-agent>
END
"""
ODD = 'Büro "a.b" [c]\\'


@pytest.fixture(scope="module")
def new_site(tmp_path_factory):
    root = tmp_path_factory.mktemp("ocf")
    agent = root / "resource.d/test/Thing"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    slow = agent.with_name("Slow")
    slow.write_text(AGENT.replace("7s", "90s"))
    slow.chmod(0o755)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("OCF_ROOT", str(root))
        yield lambda nodes=2: Cluster(nodes, lease_ms=ROOMY_LEASE_MS)


@pytest.fixture(scope="module")
def site(new_site):
    with new_site() as cluster:
        site = Site(cluster)
        yield site
        site.client.close()


def fill(site):
    """Sets something of everything, by calls."""
    site.change("cluster.set", properties={"UtcOffset": "-90", "QuarantineThreshold": 0})
    site.change("node.set", name="n2", properties={"Site": "east", "Capacities": ["ram=8"]})
    site.change("network.rename", name="127.0.0.0/8", new_name="inner")
    site.change("network.set", name="inner", properties={"Description": "two\nlines\x1b"})
    site.change("fence.create", name="pdu", force=True, properties={
        "agent": "fence_none", "password": "file:/etc/pdu", "FenceTimeout": 30000})
    site.change("fence.level", name="n2", level=2, devices=["pdu:1", "pdu:2"])
    site.change("group.create", name=ODD, preferred=["n2", "n1"],
                properties={"Priority": 3000, "Needs": ["ram=2"], "FailbackWindowStart": 3})
    for name, kind, properties in [
            ("ip", "address", {"Address": "127.9.9.9", "Network": "inner"}),
            ("disk", "filesystem", {"Type": "ext4", "StopTimeout": 5000}),
            ("agent", "ocf:test:Thing", {"state": "/run/x", "port": 80, "TerminateBudget": 0}),
            ("plain agent", "ocf:test:Thing", {}),
            ("unit", "systemd:nginx", {"Secrets": ["key=file:/etc/key"]}),
            ("app", "process", {"CommandLine": "echo '\"\\'", "StopCommand": "true",
                                "Environment": ["A=" + "a" * 99, "B=é"], "RestartDelay": 1500})]:
        site.change("resource.create", name=name, group=ODD, type=kind, properties=properties)
    for kind in site.client.ask("type.list"):
        # Two nodes without a witness refuse a mirror.
        if not kind["member_of"] and not kind["family"] and kind["alias"] != "mirror":
            site.change("resource.create", name=f"a {kind['alias']}", group=ODD, type=kind["name"])
    site.change("resource.dependencies", name="app", expression="([ip] or [unit]) and [disk]")
    site.change("resource.set", name="ip", possible=["n2"])
    site.change("resource.set", name="unit", possible=["n1"])
    site.change("resource.remove_owner", name="unit", node="n1")
    site.change("group.create", name="mixed")
    for name in ("runs", "rests", "above"):
        site.change("resource.create", name=name, group="mixed", type="dummy")
    site.change("resource.depend", name="above", on="rests")
    site.run("group", "online", "mixed", "--wait")
    site.run("resource", "offline", "rests", "--wait")


def settings(site):
    """What the calls show of all that fill() sets, without the help of `export`."""
    def of(answer, *keys):
        properties = {k: str(v) for k, v in answer["properties"].items() if k != "DefaultOwner"}
        return [properties, *(answer[k] for k in keys)]

    ask = site.client.ask
    return (of(ask("cluster.get")), {n["name"]: of(n) for n in ask("node.list")},
            of(ask("network.get", name="inner")), ask("fence.list")["devices"][0]["parameters"],
            {n["name"]: n["levels"] for n in ask("fence.list")["nodes"]},
            {g: of(ask("group.get", name=g), "preferred", "persistent") for g in (ODD, "mixed")},
            {r["name"]: of(r, "group", "type", "expression", "possible", "persistent", "state")
             for r in ask("resource.list")})


def test_an_export_restores_the_cluster(site, new_site):
    fill(site)
    text = site.run("export")
    assert site.run("plan", "-", text=text) == ""
    tree = tomllib.loads(text)
    assert tree == json.loads(site.run("export", "--json"))
    assert tree["cluster"] == {"QuarantineThreshold": "never", "UtcOffset": "-90min"}
    assert tree["group"][ODD]["resource"]["plain agent"] == {"type": "ocf:test:Thing"}
    one_group = tomllib.loads(site.run("export", "MIXED"))
    assert one_group == {"group": {"mixed": tree["group"]["mixed"]}}
    with new_site() as cluster:
        empty = Site(cluster)
        # No machine of a test has a fence agent, which only --force excuses.
        empty.change("fence.create", name="pdu", force=True, properties={"agent": "fence_none"})
        empty.apply(text)
        assert empty.run("export") == text
        assert settings(empty) == settings(site)
        assert not [e for e in empty.client.ask("events.list", limit=1000)
                    if e["name"] == "rests" and e["to"] == "OnlinePending"]
        empty.client.close()


MEMBERS = {"ocf:": "ocf:test:Thing"}
TEXTS = ["file:/x", "x", "/x", "127.9.9.9", "255.0.0.0", "127.0.0.1:9", "http://127.0.0.1:9/",
         "127.0.0.0/8", "qemu+unix:///system", "{}", "wait"]
LISTS = [["a=file:/x"], ["a=1"], ["n1"], ["nofile=99"], ["1=x"], ["80:80"], ["/x:/x"],
         ["192.0.2.0/24"], ["sslmode=require"], ["n1:/x", "n2:/x"], ["a=/x"]]


def set_each_property(site, noun, described=(), **name):
    """Sets each property of an object: to another value than its default, if it takes one."""
    def shown():
        return site.client.ask(noun + ".get", **name)["properties"]

    kinds = {"SZ": lambda p: "", "MULTI_SZ": lambda p: [], "DWORD": lambda p: int(p["default"])}
    before = shown()
    for key, default in {**{p["name"]: kinds[p["type"]](p) for p in described}, **before}.items():
        if key == "Copies" and default == 0:
            continue  # Only a new group can become a set.
        values = ([default + 500, default + 1, default - 1, 1, 0] if isinstance(default, int) else
                  TEXTS if isinstance(default, str) else LISTS)
        assert any(site.client.change(noun + ".set", properties={key: value}, **name) == 0 and
                   shown().get(key) != before.get(key) for value in values), (
            f"TEXTS or LISTS lack a value for {key} of {name}")


def test_an_export_has_each_property_of_each_type(new_site):
    def all_of(site):
        ask = site.client.ask
        answers = [ask("cluster.get"), *ask("node.list"), *ask("resource.list"),
                   ask("group.get", name="all")]
        return {a["name"]: {k: v for k, v in a["properties"].items() if k != "DefaultOwner"}
                for a in answers}

    with new_site(3) as one, new_site(3) as other:
        full, empty = Site(one), Site(other)
        full.change("group.create", name="all")
        for kind in full.client.ask("type.list"):
            if kind["member_of"]:
                continue
            if kind["alias"] == "promotion":
                full.run("group", "create", "set", "--copies", "all")
                full.run("resource", "create", "set/copy", "--type", "dummy")
                full.run("resource", "create", "all/promotion", "--type", "promotion", "Of=copy")
                continue
            name = MEMBERS[kind["family"]] if kind["family"] else kind["name"]
            full.change("resource.create", name=kind["alias"], group="all", type=name)
            described = full.client.ask("type.get", name=name)["properties"]
            set_each_property(full, "resource", described, name=kind["alias"])
        set_each_property(full, "group", name="all")
        set_each_property(full, "node", name="n2")
        set_each_property(full, "cluster")
        text = full.run("export")
        assert full.run("plan", "-", text=text) == ""
        empty.apply(text)
        assert empty.run("export") == text
        assert all_of(empty) == all_of(full)
        full.client.close()
        empty.client.close()


def test_the_example_of_the_manual_is_valid(site):
    page = (TOP / "docs/reference/definition-files.md").read_text()
    assert site.plan(re.search(r"```toml\n(.*?)```", page, re.S)[1])["differences"]


def test_a_plan_tells_differences_and_effects_and_changes_nothing(site):
    first = """[node.n1]\nCapacities = ["seats=1"]
        [group.low]\nstate = "online"\nNeeds = ["seats=1"]\nPriority = "low"
        resource.l = {type = "dummy", possible = ["n1"]}\n"""
    site.apply(first)
    second = first.replace('Priority = "low"', "").replace('possible', 'OnlineDelay = 1, possible')
    second += """[group.high]\nstate = "online"\nNeeds = ["seats=1"]\nPriority = 3000
        resource.h = {type = "dummy", possible = ["N1"]}\n"""
    before = site.objects()
    out = site.run("plan", "-", text=second, status=5)
    assert site.objects() == before
    assert '~ group low\n    Priority = "low" -> "medium"\n' in out
    assert "~ resource low/l: takes effect at the next start\n" in out
    assert re.search(r"\nlow +Online on n1 +Offline on n1", out), out
    assert re.search(r"\nhigh +- +Online on n1", out), out
    out = site.run("apply", "-", "--wait", text=second, status=1)
    assert ("resource l: the configuration was applied, "
            "but the state is Offline and not Online") in out
    assert site.states("high") == {"h": "Online"} and site.states("low") == {"l": "Offline"}
    assert site.run("plan", "-", text=site.run("export")) == ""


def test_nothing_is_deleted_without_the_option(site):
    site.apply("""[group.d]\nstate = "online"\nresource.old.type = "dummy"
        resource.top = {type = "dummy", needs = ["old"]}""")
    since_ms = site.client.ask("resource.get", name="top")["since_ms"]
    text = """[group.d]\nstate = "online"\nresource.new = {type = "dummy", OnlineDelay = 50}
        resource.top = {type = "dummy", needs = "[NEW]"}"""
    assert [s["method"] for s in site.plan(text, "--delete")["steps"]] == [
        "resource.create", "resource.online", "resource.dependencies", "resource.offline",
        "resource.delete"]
    assert "? resource d/old: kept" in site.run("apply", "-", "--wait", text=text)
    assert site.states("d") == {"old": "Online", "new": "Online", "top": "Online"}
    site.apply(text, "--delete")
    assert site.states("d") == {"new": "Online", "top": "Online"}
    assert site.client.ask("resource.get", name="top")["since_ms"] == since_ms, "not interrupted"
    site.apply("""[group.d]\nstate = "offline"\nresource.new = {type = "dummy", needs = "[top]"}
        resource.top.type = "dummy" """)
    site.run("apply", "-", text='group.d.state = "absent"')
    assert site.states("d") == {"new": "Offline", "top": "Offline"}
    site.run("group", "online", "d")
    site.client.wait_group("d", "Online")
    out = site.apply('group.d.state = "absent"', "--delete")
    assert re.search(r"\nd +Online on n. +Deleted\n", out), out
    assert "d" not in [g["name"] for g in site.client.ask("group.list")]


def test_a_resource_runs_on_while_its_provider_is_exchanged(site):
    def text(old, new, needs):
        return f"""[group.x]\nstate = "online"\nresource.x1 = {{type = "dummy", state = "{old}"}}
            resource.x2 = {{type = "dummy", state = "{new}"}}
            resource.x3 = {{type = "dummy", needs = "{needs}"}}"""

    site.apply(text("online", "offline", "[x1]"))
    since_ms = site.client.ask("resource.get", name="x3")["since_ms"]
    site.apply(text("offline", "online", "[x2]"))
    assert site.states("x") == {"x1": "Offline", "x2": "Online", "x3": "Online"}
    assert site.client.ask("resource.get", name="x3")["since_ms"] == since_ms


def test_what_a_running_resource_comes_to_need_is_started_if_it_is_new(site):
    site.apply("""[group.grown]\nstate = "online"\nresource.grown.type = "dummy"
        resource.shelved = {type = "dummy", state = "offline"}""")
    text = """[group.grown]\nresource.grown = {type = "dummy", needs = "%s"}
        resource.shelved.type = "dummy"\nresource.added.type = "dummy" """
    refusal = site.run("plan", "-", text=text % "[shelved]", status=1)
    assert "5019" in refusal and 'dependencies `state = "online"`' in refusal, refusal
    site.apply(text % "[added]")
    assert site.states("grown") == {"grown": "Online", "shelved": "Offline", "added": "Online"}


@pytest.mark.parametrize("state", ["online", "offline"])
def test_a_resource_that_waited_for_a_provider_starts_only_in_its_turn(site, state):
    text = """[group.freed]\nresource.f0 = {type = "dummy", state = "%s"}
        resource.f1 = {type = "dummy", state = "%s", needs = "%s", OnlineDelay = 50}
        resource.f2 = {type = "dummy", state = "offline", needs = "%s"}"""
    site.apply(text % ("online", "online", "[f0]", ""))
    site.run("resource", "offline", "f0", "--wait")
    since_ms = site.client.ask("resource.get", name="f1")["since_ms"]
    site.apply(text % ("offline", state, "", "[f1]"))
    f1 = site.client.ask("resource.get", name="f1")
    assert f1["state"].lower() == state and (state == "online" or f1["since_ms"] == since_ms)


def lasting_subnet():
    """The subnet of the default route. Those of other tests' bridges come and go."""
    routes = json.loads(subprocess.check_output(["ip", "-json", "-4", "route"]))
    devices = [route.get("dev") for route in routes if route["dst"] == "default"]
    return next((route["dst"] for route in routes
                 if route.get("dev") in devices and route.get("protocol") == "kernel"), None)


def test_networks_may_exchange_their_names(site):
    def by_subnet():
        return {f"{n['address']}/{n['prefix_length']}": n["name"]
                for n in site.client.ask("network.list")}

    other = lasting_subnet()
    if other is None:
        pytest.skip("this machine has only one network")
    names = wait_for(lambda: {other, "127.0.0.0/8"} <= (found := by_subnet()).keys() and found)
    text = f'network."%s".subnet = "127.0.0.0/8"\nnetwork."%s".subnet = "{other}"\n'
    site.apply(text % ("left", "right"))
    site.apply(text % ("right", "left") + """[group.swap.resource.swap]
        type = "address"\nNetwork = "right"\nAddress = "127.9.9.8" """)
    site.apply(text % (names["127.0.0.0/8"], names[other]))


def test_a_plan_tells_what_a_running_resource_would_lose(site):
    text = '[group.bare]\nstate = "online"\n[group.bare.resource.bare]\ntype = "process"\n'
    command = 'CommandLine = "exec sleep 1000"\n'
    site.apply(text + command)
    owner = site.client.group("bare")["owner"]
    elsewhere = f'possible = ["{"n2" if owner == "n1" else "n1"}"]'
    assert "`holdfast group move`" in site.run("plan", "-", text=text + command + elsewhere,
                                               status=1)
    assert "CommandLine is required" in site.run("plan", "-", text=text, status=1)
    site.run("group", "offline", "bare", "--wait")


def test_a_mask_keeps_its_secret(site, tmp_path):
    text = f"""[group.s]\n[group.s.resource.s]\ntype = "process"\nOneShot = true
        CommandLine = 'cat "$CREDENTIALS_DIRECTORY"/* >{tmp_path}/seen'
        Secrets = ["a=hunter2", "b=first"]"""
    shown = site.run("plan", "-", "--json", text=text, status=5) + site.run("apply", "-", text=text)
    exported = site.run("export", "s")
    assert "hunter2" not in shown + exported and '["a=********", "b=********"]' in exported
    assert site.run("plan", "-", text=exported) == ""
    assert "keeps the stored value of secret c, but none is stored" in site.run(
        "apply", "-", text=exported.replace('"b=', '"c='), status=1)
    site.run("apply", "-", "--wait",
             text=exported.replace("b=********", "b=second").replace('"offline"', '"online"'))
    assert (tmp_path / "seen").read_text() == "hunter2second"


GOOD = '[cluster]\nDescription = "x"\n[group.good.resource.fine]\ntype = "dummy"\n'


@pytest.mark.parametrize("wrong, words", [
    ("RestartDelay = 30s", "put a string in quotes"),
    ("RestartDelay\u00a0= 1", "a no-break space (U+00A0)"),
    ("RestartDelay = 1\u200b", "an invisible character"),
    ("Description = \u201cshop\u201d", "a curly quote"),
    ("RestartDelai = 1", "did you mean `RestartDelay`?"),
    ('State = "online"', "`State` must be written `state`"),
    ('[group.a]\nresource.r.Type = "dummy"', "write `type` in lowercase"),
    ("PendingTimeout = 1", "PendingTimeout must be from 10"),
    ('needs = "[gone]"', "fine needs gone, which is not a resource"),
    ('needs = "[fine]"', "fine depends on itself"),
    ('possible = ["n9"]', "the cluster has no node n9"),
    ('state = "absent"', 'state must be "online" or "offline"'),
    ("[group.GOOD]", "is defined twice"),
    ("[group.a.b]", "put a name in quotes if it has a dot"),
    ("[groups.a]", "unknown top-level key `groups`"),
    ("[group.a.resource.r]", "resource r has no type"),
    ('[group.a]\nresource.r.type = "ocf:test:None"', "there is no resource type"),
    ('[group.a]\nresource.r = {type = "ocf:test:Thing", prot = 1}', 'no property "prot"'),
    ('[group.a]\nresource.taken.type = "dummy"', "resource taken is in group holder"),
    ('[group.holder]\nresource.taken.type = "vm"', "which cannot change"),
    ('[group]\na.Needs = ["ram"]', "group a: group.create would be refused"),
    ('[group.a]\nresource.r = {type = "address", Network = "x"}', "resource r: no such network"),
])
def test_an_invalid_file_changes_nothing(site, tmp_path, wrong, words):
    site.run("apply", "-", text='group.holder.resource.taken.type = "dummy"')
    path = tmp_path / "wrong.toml"
    path.write_bytes(("\ufeff" + GOOD + wrong).replace("\n", "\r\n").encode())
    index = site.client.ask("events.list", limit=1)[0]["index"]
    out = site.run("apply", path, status=1)
    line = (GOOD + wrong).count("\n") + 1
    assert out.startswith(f"holdfast: {path}:{line}: ") and words in out, out
    assert not [e for e in site.client.ask("events.list", since=index)
                if e["command"].endswith(("-set", "-create"))]


def test_no_text_is_no_definition(site, tmp_path):
    assert "the file defines nothing" in site.run("apply", "-", status=1)
    assert "cannot be read: Is a directory" in site.run("plan", tmp_path, status=1)
    assert "this is JSON" in site.run("plan", "-", text='{"cluster": {}}', status=1)
    assert "not UTF-8" in site.run("plan", "-", text=GOOD.encode("utf-16"), status=1)


def test_apply_goes_on_where_it_was_broken_off(site, tmp_path):
    site.apply('[group.i]\nstate = "online"\nresource.i0.type = "dummy"')
    text = f"""[group.i]\nstate = "online"
        resource.i0.type = "dummy"\nresource.i2.type = "dummy"
        [group.i.resource.i1]\ntype = "process"
        CommandLine = "exec sleep 600"\nReadyCommand = "test -e {tmp_path}/ready" """
    out = site.run("apply", "-", "--timeout", f"{ROOMY_LEASE_MS or 1000}ms", text=text, status=4)
    assert "3 of 4 steps are done" in out
    assert site.states("i") == {"i0": "Online", "i1": "OnlinePending", "i2": "Offline"}
    assert site.plan(text)["steps"] == [{"method": "resource.online", "name": "i2"}]
    (tmp_path / "ready").touch()
    site.apply(text)
    assert set(site.states("i").values()) == {"Online"}


def test_waiting_tells_of_a_start_that_fails(site):
    text = """[group.f]\nstate = "online"
        resource.f = {type = "dummy", FailOnline = 1, RestartAction = "none"}"""
    out = site.run("apply", "-", "--wait", status=1, text=text)
    assert "The online of group f failed: resource f failed" in out

    mended = text.replace("FailOnline = 1, ", "")
    warning = "! resource f/f is Failed, and apply does not start it: `holdfast group online f`\n"
    out = site.run("plan", "-", status=5, text=mended)
    assert "~ resource f/f: takes effect at the next start\n" in out and warning in out
    for _ in "with a step", "without one":
        out = site.run("apply", "-", "--wait", status=1, text=mended)
        assert warning in out
        assert ("resource f: the configuration was applied, "
                "but the state is Failed and not Online") in out
    site.run("group", "online", "f", "--wait")
    site.apply(mended)
    site.run("plan", "-", "--strict", text=mended)

    slower = mended.replace("}", ", OnlineDelay = 1}")
    for _ in "with a step", "without one":
        unmet = json.loads(site.run("apply", "-", "--wait", "--json", text=slower))["unmet"]
        assert [(u["name"], u["kind"]) for u in unmet] == [("f", "not-restarted")]
    site.run("plan", "-", text=slower)
    site.run("plan", "-", "--strict", status=5, text=slower)
    back = site.plan(mended)
    assert back["unmet"] == [] and not back["differences"][0]["at_next_start"]
    assert site.plan(slower.replace("= 1}", "= 2}"))["unmet"]


def test_a_plan_names_what_is_stopped_only_for_want_of_another(site):
    group = '[group.tree]\nstate = "online"\n'
    site.apply(group + """resource.root.type = "dummy"\nresource.apart.type = "dummy"
        resource.named.type = "dummy"\nresource.kept = {type = "dummy", needs = ["root"]}""")
    text = group + """resource.root = {type = "dummy", state = "offline"}
        resource.named = {type = "dummy", needs = ["root"], OnlineDelay = 1}"""
    plan = site.plan(text)
    assert plan["warnings"] == [f"resource {name}: the running resource will be stopped, because "
                                "it depends on a resource that is declared offline"
                                for name in ("kept", "named")]
    assert not plan["unmet"]
    site.run("apply", "-", "--wait", text=text)
    assert [name for name, state in site.states("tree").items() if state == "Online"] == ["apart"]


def test_a_new_resource_that_is_to_be_offline_is_not_started_when_its_group_moves(site):
    text = '[group.idle]\nstate = "online"\nresource.first = {type = "dummy", state = "%s"}\n'
    site.apply(text % "offline")
    site.change("resource.create", name="unstarted", group="idle", type="dummy")
    other = "n2" if site.client.group("idle")["owner"] == "n1" else "n1"
    site.apply(text % "online" + f"""preferred = ["{other}"]
        resource.unstarted = {{type = "dummy", state = "offline"}}
        resource.never = {{type = "dummy", state = "offline", possible = ["{other}"]}}""")
    assert site.client.group("idle")["owner"] == other
    assert site.states("idle") == {"first": "Online", "unstarted": "Offline", "never": "Offline"}


def test_a_plan_has_the_warnings_of_apply(site):
    text = 'group.w5.resource.w5 = {type = "ocf:test:Slow"}'
    warnings = site.plan(text)["warnings"]
    assert [w for w in warnings if "for w5 to stop on the lost node (TerminateBudget)" in w]
    assert f"! {warnings[0]}\n" in site.run("plan", "-", text=text, status=5)
    assert json.loads(site.run("apply", "-", "--json", text=text))["warnings"] == warnings


def test_a_plan_foresees_starts_that_cannot_succeed_and_waiting_names_all(site):
    text = """[group.u1]\nstate = "online"\nresource.u1 = {type = "address"}
        [group.u2]\nstate = "online"\nresource.u2.type = "process" """
    plan = site.plan(text)
    assert [(g["name"], g["state"]) for g in plan["groups"]] == [("u1", "Failed"), ("u2", "Failed")]
    assert [w[:66] for w in plan["warnings"]] == [
        "resource u1: the resource cannot come online: property Address is ",
        "resource u2: the resource cannot come online: property CommandLine"]
    out = site.run("apply", "-", "--wait", text=text, status=1)
    assert "The online of group u1 failed" in out and "defined state: u2 " in out, out
    assert out.count("the resource cannot come online") == 2


def test_what_happens_anyway_is_no_effect_of_a_step(site):
    site.apply("""[group.due]\nstate = "online"
        resource.due = {type = "dummy", RestartDelay = "9min"}""")
    site.run("resource", "fail", "due")
    site.client.wait_group("due", "Failed")

    def anyway(method, name):
        groups = site.client.ask("whatif.run", steps=[{"method": method, "name": name}])["groups"]
        return next(g["anyway"] for g in groups if g["name"] == "due")

    assert anyway("group.create", "other") and not anyway("group.offline", "due")
    assert [g["name"] for g in site.plan("[group.other]")["groups"]] == ["other"]
    site.run("group", "offline", "due", "--wait")


def test_a_rehearsal_tells_that_a_maintenance_would_be_interrupted(site):
    site.apply('group.tended = {state = "online", resource.tended.type = "dummy"}')
    owner, warning = site.client.group("tended")["owner"], "! a resource of group tended is in"
    assert warning not in site.run("what-if", "pause", owner, "--drain")
    site.run("resource", "maintenance", "tended", "on")
    site.run("resource", "fail", "tended")
    site.client.wait_group("tended", "Failed")
    assert warning in site.run("what-if", "pause", owner, "--drain", "--ignore-locked")
    assert warning in site.run("what-if", "move", "tended")
    told_to = [{"method": "resource.maintenance", "name": "tended", "on": False}]
    assert not any(g["ends_maintenance"]
                   for g in site.client.ask("whatif.run", steps=told_to)["groups"])
    site.run("group", "offline", "tended", "--wait")


def refusal_after_asking(site, path, meanwhile):
    """Runs the commands `meanwhile` while `apply` waits for its answer."""
    ours, theirs = os.openpty()
    with open(ours, "r+b", buffering=0) as terminal, subprocess.Popen(
            [BIN / "holdfast", "--socket", site.cluster.socket("n1"), "apply", path],
            stdin=theirs, stdout=theirs, stderr=subprocess.PIPE, text=True) as apply:
        os.close(theirs)
        try:
            shown = b""
            while b"[y/N]" not in shown:
                shown += terminal.read(4096)
            for command in meanwhile:
                site.run(*command)
        finally:
            terminal.write(b"y\n")
        refusal = apply.stderr.read()
        assert apply.wait() == 1
        return refusal


@pytest.mark.parametrize("meanwhile, words", [
    ([("group", "online", "--wait"), ("group", "offline", "--wait")], "started or stopped since"),
    ([("group", "set", "Priority=low")], "another client has changed this object"),
])
def test_a_start_does_not_undo_what_others_did_while_apply_asked(site, tmp_path, meanwhile, words):
    path = tmp_path / "asked.toml"
    site.apply('group.asked.resource.asked.type = "dummy"')
    path.write_text('[group.asked]\nstate = "online"\nresource.asked.type = "dummy"')
    assert words in refusal_after_asking(
        site, path, [(noun, verb, "asked", argument) for noun, verb, argument in meanwhile])
    assert site.states("asked") == {"asked": "Offline"}


def test_a_stop_does_not_take_along_what_has_come_to_need_it_while_apply_asked(site, tmp_path):
    path = tmp_path / "needed.toml"
    text = """[group.needed]\nstate = "online"
        resource.above-it.type = "dummy"\nresource.below-it.type = "dummy"\n"""
    site.apply(text)
    path.write_text(text + 'resource.below-it.state = "offline"')
    assert "group needed: another client has changed this object" in refusal_after_asking(
        site, path, [("resource", "depend", "above-it", "--on", "below-it")])
    assert set(site.states("needed").values()) == {"Online"}


def test_a_plan_longer_than_one_rehearsal_is_rehearsed_whole(site):
    text = "".join(f'[group.m{i:04}]\nresource.m{i}.type = "dummy"\n' for i in range(700))
    plan = site.plan(text)
    assert plan["rehearsed"] and len(plan["steps"]) == 1400 and len(plan["groups"]) == 700
    assert "standard input:1401: group z: " in site.run(
        "apply", "-", text=text + '[group.z]\nNeeds = ["ram"]', status=1)
    assert not site.client.ask("group.list", prefix="m0")


def test_a_long_plan_is_refused_if_two_of_its_parts_have_one_address(site):
    site.apply('group.a-first.resource.a-first = {type = "address", Address = "192.0.2.60"}')
    text = "".join(f'group.m{i:04}.resource.m{i}.type = "dummy"\n' for i in range(300))
    text += """group.a-first.resource.a-first = {type = "address", Address = "192.0.2.61"}
        group.z-last.resource.z-last = {type = "address", Address = "192.0.2.61/24"}
        group.z-last.resource.z-other = {type = "address", Address = "192.0.2.6"}"""
    assert "resource a-first of group a-first has 192.0.2.61 already" in site.run(
        "apply", "-", text=text, status=1)
    assert not site.client.ask("group.list", prefix="m0")


def test_apply_hands_an_address_over_and_sets_owners_before_a_unit(site):
    site.apply('group.h1.resource.h1 = {type = "address", Address = "192.0.2.70"}')
    text = """group.h0.resource.h0 = {type = "address", Address = "192.0.2.70"}
        group.h1.resource.h1 = {type = "address", Address = "192.0.2.71"}
        group.h2.resource.h2 = {type = "systemd", ServiceName = "own", possible = ["n1"]}
        group.h3.resource.h3 = {type = "systemd", ServiceName = "own", possible = ["n2"]}"""
    site.apply(text)
    site.run("plan", "-", text=text)  # Its status says that nothing differs.


def test_more_callers_may_plan_than_a_node_rehearses_at_once(site):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert all(plan["rehearsed"] for plan in pool.map(site.plan, [GOOD] * 8))


def test_a_rehearsal_has_limits(site):
    wait, step = {"method": "wait"}, {"method": "group.set", "name": "none"}
    assert len(site.client.ask("whatif.run", steps=[wait] * 64 + [step] * 960)["replies"]) == 1024
    for steps in ([wait] * 65, [step] * 1025):
        with pytest.raises(Refused, match="1 to 1024 calls"):
            site.client.ask("whatif.run", steps=steps)


@pytest.mark.quiet
@pytest.mark.long
def test_a_long_rehearsal_holds_no_loop(new_site):
    lists = {"CommandLine": "true", "Environment": ["a="] * 10000,
             "EnvironmentFiles": ["/"] * 16000,
             "Secrets": [f"s{i:090}=x" for i in range(128)]}
    step = {"method": "resource.set", "name": "r", "properties": {"Secrets": ["s=x"]}}
    with new_site() as cluster:
        client = Client(cluster)
        assert client.change("group.create", name="g") == 0
        assert client.change("resource.create", name="r", group="g", type="process",
                             properties=lists) == 0
        # The node renews its lease meanwhile, which must not undo the first step.
        steps = [{"method": "node.down", "name": "n1"}] + [step] * 1023
        client.rpc.socket.settimeout(600)  # The rehearsal takes minutes on a busy machine.
        before_ms = sum(cpu_ms(cluster.pid("n1")))
        assert {reply["code"] for reply in client.ask("whatif.run", steps=steps)["replies"]} == {0}
        rehearsal_ms = sum(cpu_ms(cluster.pid("n1"))) - before_ms
        loops = [node["loop"] for node in client.ask("node.list") if node["loop"]]
        assert loops[0]["longest"]["cpu_ms"] < bound(300)
        assert loops[0]["longest"]["cpu_ms"] < rehearsal_ms / 2
        client.close()


def test_a_reader_may_export_and_plan(site, tmp_path):
    def as_reader(*args):
        return subprocess.run([BIN / "holdfast", *args], input=GOOD, text=True, capture_output=True,
                              env=dict(os.environ, HOLDFAST_LOGINS=str(tmp_path)))

    assert as_reader("login", site.cluster.invite("user", "reader", "--read")).returncode == 0
    there = ("--connect", f"127.0.0.1:{site.cluster.port('n1')}")
    assert as_reader(*there, "export").stdout == site.run("export")
    assert as_reader(*there, "plan", "-").returncode == 5
    assert "ERROR_ACCESS_DENIED" in as_reader(*there, "apply", "-").stderr


def test_an_omitted_protection_stays_unless_it_is_deleted_or_given_a_value(new_site):
    bare = """
        [cluster]
        [fence.pdu]
        agent = "/bin/true"
        [node.n2]
        [group.safe.resource.safe]
        type = "filesystem"
    """

    def protections():
        tree = tomllib.loads(site.run("export"))
        found = {**tree.get("cluster", {}), **tree["fence"]["pdu"],
                 **tree.get("node", {}).get("n2", {}), **tree["group"]["safe"]["resource"]["safe"]}
        return found.keys() - {"agent", "type", "state"}

    with new_site() as cluster:
        site = Site(cluster)
        site.apply(bare)
        site.change("fence.create", name="pdu", force=True, properties={"password": "secret"})
        for node in cluster.names:
            site.change("fence.level", name=node, level=1, devices=[f"pdu:{node}"])
        site.change("cluster.set", properties={"FencingRequired": 1, "Description": "old"})
        site.change("resource.set", name="safe", possible=["n1"], properties={
            "SelfFencing": 1, "TerminateBudget": 90000, "DiskFencing": "watchdog",
            "RestartDelay": 1500})
        kept = protections() - {"Description", "RestartDelay"}
        assert len(kept) == 7, kept

        assert "--delete would reset them" in site.run("apply", "-", text=bare)
        assert protections() == kept
        site.run("apply", "-", text=bare.replace("[cluster]", "[cluster]\nFencingRequired = false")
                 .replace("[node.n2]", "[node.n2]\nfence.1 = []") + 'possible = "all"')
        assert protections() == kept - {"FencingRequired", "fence", "possible"}
        site.apply(bare, "--delete")
        assert protections() == set()
        site.client.close()
