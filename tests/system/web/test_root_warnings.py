"""The warning about a program of root that another user can change reaches every client."""

import os

import pytest
from console import Web, WebCluster

import holdfast

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only a node of root warns")
API = "/api/v1"


@pytest.fixture(scope="module")
def cluster():
    with WebCluster(1) as made:
        made.cli("n1", "group", "create", "g")
        yield made


@pytest.fixture
def program(tmp_path):
    path = tmp_path / "health"
    path.touch(0o755)
    os.chown(path, 1, 1)
    return str(path)


def risk(program):
    return f"on n1, CommandLine runs {program} as root, but another user can change {program},"


def test_rest_and_python_get_the_warning(cluster, web, program):
    with holdfast.Cluster(str(cluster.socket("n1"))) as client:
        made = client.resource.create("a", group="g", type="process",
                                      properties={"CommandLine": program})
    assert risk(program) in made["warning"]
    changed = web.patch(f"{API}/resources/a", {"properties": {"User": "root"}})
    assert risk(program) in changed.json["warning"]


def test_a_user_on_another_machine_gets_the_warning(cluster, program, tmp_path, monkeypatch):
    monkeypatch.setenv("HOLDFAST_LOGINS", str(tmp_path / "logins"))
    cluster.cli("n1", "login", cluster.invite("user", "ops", "--full"))
    remote = "--connect", f"127.0.0.1:{cluster.port('n1')}"
    assert cluster.json("n1", *remote, "whoami")["name"] == "ops"
    done = cluster.cli("n1", *remote, "resource", "create", "g/c", "--type", "process",
                       f"CommandLine={program}")
    assert risk(program) in " ".join(done.stderr.split())


def test_a_definition_warns_once_but_shows_a_reader_no_file(cluster, web, program, tmp_path):
    tree = {"group": {"h": {"resource": {"b": {"type": "process", "CommandLine": program}}}}}
    assert risk(program) in web.post(f"{API}/definition/plan", tree).text
    with Web(cluster, "n1", anonymous="read") as reader:
        plan = reader.post(f"{API}/definition/plan", tree)
        assert plan.json["changed"] and "another user" not in plan.text
    file = tmp_path / "cluster.toml"
    file.write_text(f'[group.h.resource.b]\ntype = "process"\nCommandLine = "{program}"\n')
    for words in ["plan", file], ["apply", file, "--yes"]:
        done = cluster.cli("n1", *words, check=False)
        assert " ".join((done.stdout + done.stderr).split()).count(risk(program)) == 1, done
