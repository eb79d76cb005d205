"""Settings with which a resource can never start are refused when they are set.

No resource with such a setting is started here."""
import itertools
import json
import os
import random
import subprocess

import pytest

from definitions import Site
from harness import ROOMY_LEASE_MS, Cluster, Refused

AGENT = """#!/bin/sh
echo '<resource-agent name="Thing"><parameters><parameter name="version" required="1">
<content type="string"/></parameter></parameters><actions/></resource-agent>'
"""
names = (f"r{i}" for i in itertools.count())


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    root = tmp_path_factory.mktemp("ocf")
    agent = root / "resource.d/test/Thing"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("OCF_ROOT", str(root))
        with Cluster(1, lease_ms=ROOMY_LEASE_MS) as cluster:
            site = Site(cluster)
            yield site
            site.client.close()


def create(site, kind, **properties):
    name = next(names)
    site.change("group.create", name=name)
    site.change("resource.create", name=name, group=name, type=kind, properties=properties)
    return name


def get(site, name, key):
    return site.client.ask("resource.get", name=name)["properties"][key]


@pytest.mark.parametrize("kind, key, good, wrong", [
    ("process", "Limits", "nofile=4096", ["nofiles=4096", "core=2:1", "nofile=unlimited"]),
    ("process", "ReadyTcp", "[::1]:80", ["localhost", "65536"]),
    ("process", "CheckTcp", "80", ["[::1:80"]),
    ("process", "ReadyHttp", "http://localhost/", ["https://localhost/", "x" + "é" * 200]),
    ("process", "CheckHttp", "http://localhost:81", ["http://a:b@localhost/"]),
    ("process", "EnvironmentFiles", "-/etc/a", ["a.env", "-"]),
    ("process", "CommandLine", "echo \"it's\" # it's", ["echo it's", 'echo "a', "a &&", "a $(b"]),
    ("process", "StopCommand", "case a in a) b;; esac &", ["a | "]),
    ("process", "CurrentDirectory", "srv", ["~/app", "$HOME"]),
    ("process", "User", "DOM\\a b", ["www:www", "www "]),
    ("process", "SelfFencing", "off", ["on"]),
    ("script", "ScriptFilepath", "true", ["~/run"]),
    ("systemd", "ServiceName", "a@b\\x2d.c", ["a@", "../a", "a b", "basic.target", "a" * 248]),
    ("vm", "Domain", "/a.xml", ["guests/a.xml"]),
    ("vm", "StatePath", "/states", ["here"]),
    ("vm", "Uri", "qemu+unix:///system?socket=/{node}", ["test:///default"]),
    ("vm", "MigrationUri", "qemu+tls://{node}/system", ["qemu+tls://{hostname}/system"]),
    ("ocf:test:Thing", "ControlActions", "1:reload", ["reload", "1:stop"]),
    ("address", "Address", "192.0.2.1/24", ["192.0.2.300", "224.0.0.5", "192.0.2.1/33"]),
])
def test_create_set_and_plan_refuse_alike(site, kind, key, good, wrong):
    name = create(site, kind)
    site.run("resource", "set", name, f"{key}={good}")
    before = get(site, name, key)
    for value in wrong:
        table = f'type = "{kind}"\n{key} = {json.dumps(value)}'
        for words, text in [
                (["resource", "set", name, f"{key}={value}"], ""),
                (["resource", "create", f"{name}/new", "--type", kind, f"{key}={value}"], ""),
                (["plan", "-"], f"[group.{name}.resource.{name}]\n{table}"),
                (["apply", "-"], f"[group.new.resource.new]\n{table}")]:
            out = site.run(*words, text=text, status=1)
            assert key in out and "ERROR_INVALID_PARAMETER" in out, out
    assert get(site, name, key) == before
    assert "new" not in [g["name"] for g in site.client.ask("group.list")]


def test_a_shorthand_is_checked(site):
    assert site.client.change("resource.create", name="new", group=create(site, "dummy"),
                              type="systemd:a.socket") == 87


def test_no_command_is_refused_that_a_shell_reads(site):
    pieces = ["a", " a ", " ", "'", '"', "\\", "(", ")", "$(", "${a:-", "}", "`", "#", "|", "&",
              "&&", ";", "\n", "<<a", "$", ">", "case a in a)", ";; esac", "$((", "))"]
    name, dice = create(site, "process"), random.Random(1)
    for _ in range(40 if os.environ.get("HOLDFAST_TEST_LONG") else 1):
        lines = ["a " + "".join(dice.choices(pieces, k=dice.randint(1, 7))) for _ in range(500)]
        replies = site.client.ask("whatif.run", steps=[
            {"method": "resource.set", "name": name, "properties": {"CommandLine": line}}
            for line in lines])["replies"]
        refused = [line for line, reply in zip(lines, replies) if reply["code"] != 0]
        assert refused
        for line, shell in itertools.product(refused, ["sh", "bash"]):
            assert subprocess.run([shell, "-nc", line], capture_output=True).returncode, line


def test_a_resource_that_runs_keeps_its_required_properties(site):
    name = create(site, "process", CommandLine="exec sleep 1000")
    site.run("group", "online", name, "--wait")
    assert "CommandLine is required" in site.run("resource", "set", name, "CommandLine=", status=1)
    site.run("group", "offline", name, "--wait")
    site.run("resource", "set", name, "CommandLine=")


def test_an_agent_that_is_wanted_keeps_its_required_parameters(site):
    name = create(site, "ocf:test:Thing", version="1")
    replies = site.client.ask("whatif.run", steps=[
        {"method": "group.online", "name": name},
        {"method": "resource.set", "name": name, "properties": {"version": ""}}])["replies"]
    assert "version is required" in replies[1]["detail"]


def test_a_negative_number_is_refused_unless_it_has_a_meaning(site):
    name = create(site, "dummy")
    for key, value in [("RestartDelay", -5), ("RestartDelay", -1), ("RestartDelay", -5.0),
                       ("RetryPeriodOnFailure", -2), ("RestartThreshold", -2), ("OnlineDelay", -1)]:
        with pytest.raises(Refused, match=key):
            site.client.ask("resource.set", name=name, properties={key: value})
    for key, value in itertools.product(
            ["RetryPeriodOnFailure", "IsAlivePollInterval", "RestartThreshold"], [-1, "-1"]):
        site.change("resource.set", name=name, properties={key: value})
        assert get(site, name, key) == 0xFFFFFFFF
    assert site.client.change("group.set", name=name, properties={"FailoverThreshold": -2}) == 87
    site.change("cluster.set", properties={"UtcOffset": -1})
    assert site.client.ask("cluster.get")["properties"]["UtcOffset"] == -1


def test_a_whole_float_is_a_number_and_no_text(site):
    name = create(site, "ocf:test:Thing", RestartDelay=3000.0, StartTimeout=1e3)
    assert (get(site, name, "RestartDelay"), get(site, name, "StartTimeout")) == (3000, 1000)
    for wrong in ({"RestartDelay": 0.5}, {"RestartDelay": float("nan")}, {"version": 1.0},
                  {"Description": 1.0}):
        assert site.client.change("resource.set", name=name, properties=wrong) == 87


def test_a_list_of_one_item_is_a_list_and_can_be_written_back(site):
    name = create(site, "process", CommandLine="exec sleep 1000", Environment="A=b", Secrets="k=v")
    site.run("group", "online", name, "--wait")
    lists = {key: get(site, name, key) for key in ("Environment", "Secrets")}
    assert lists == {"Environment": ["A=b"], "Secrets": ["k=********"]}
    site.change("resource.set", name=name, properties=lists)
    assert site.client.ask("resource.get", name=name)["pending_properties"] == {}
