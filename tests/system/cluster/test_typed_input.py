"""The command drops nothing that was typed (docs/reference/cli.md), on a real node."""
import concurrent.futures
import itertools
import subprocess

import pytest
from harness import BIN, ROOMY_LEASE_MS, Cluster

numbers = itertools.count(1)


@pytest.fixture(scope="module", name="cluster")
def two_nodes():
    with Cluster(2, lease_ms=ROOMY_LEASE_MS) as cluster:
        yield cluster


def new_group(cluster, *words):
    name = f"g{next(numbers)}"
    cluster.cli("n1", "group", "create", name, *words)
    return name


def new_resource(cluster, group, *words):
    name = f"r{next(numbers)}"
    cluster.cli("n1", "resource", "create", f"{group}/{name}", *(words or ("--type", "dummy")))
    return name


def new_process(cluster, *words):
    return new_resource(cluster, new_group(cluster), "--type", "process", "CommandLine=sleep 99",
                        *words)


def items(cluster, *words):
    return cluster.cli("n1", words[0], "get", *words[1:]).stdout.splitlines()


def test_items_are_added_changed_and_removed(cluster):
    app = new_process(cluster, "Environment=A=1,2", "Environment+=B=2")
    done = cluster.cli("n1", "resource", "set", app, "Environment+=C=3", "Environment+=A=4,5")
    assert done.stderr == ""
    assert items(cluster, "resource", app, "Environment") == ["A=4,5", "B=2", "C=3"]
    done = cluster.cli("n1", "resource", "set", app, "Environment-=B", "Environment-=C=9")
    assert done.stderr == "! Environment has no item `C=9` to remove\n"
    assert items(cluster, "resource", app, "Environment") == ["A=4,5", "C=3"]
    cluster.cli("n1", "resource", "set", app, "Environment-=A", "Environment-=C=3")
    assert not any(items(cluster, "resource", app, "Environment"))


def test_a_replaced_list_names_what_it_loses(cluster):
    app = new_process(cluster, "Environment=A=1", "Environment=B=2")
    said = cluster.cli("n1", "resource", "set", app, "Environment=A=3").stderr
    assert "loses `B=2`; Environment+=ITEM" in said
    group = new_group(cluster, "Requires=ssd,site=a")
    assert "loses `ssd`;" in cluster.cli("n1", "group", "set", group, "Requires=site=a,gpu").stderr


def test_secrets_are_edited_in_the_same_way(cluster):
    app = new_process(cluster, "Secrets=a=one")
    cluster.cli("n1", "resource", "set", app, "Secrets+=b=two", "Secrets+=c=three")
    cluster.cli("n1", "resource", "set", app, "Secrets-=b", "Environment+=A=1")
    assert sorted(item[0] for item in items(cluster, "resource", app, "Secrets")) == ["a", "c"]


@pytest.mark.parametrize("saved", [b"pw\n", b"pw\r\n", b"\xef\xbb\xbfpw\r\n", b"\xef\xbb\xbfpw"])
def test_standard_input_may_be_a_file_from_windows(cluster, saved):
    app = new_process(cluster)
    subprocess.run([BIN / "holdfast", "--socket", cluster.socket("n1"), "resource", "set", app,
                    "Description:stdin="], input=saved, check=True)
    assert cluster.json("n1", "resource", "show", app)["properties"]["Description"] == "pw"


@pytest.mark.parametrize("noun, name", [("resource", "Environment"), ("group", "Prefers"),
                                        ("node", "Attributes")])
def test_simultaneous_edits_all_count(cluster, noun, name):
    target = {"resource": new_process, "group": new_group, "node": lambda _: "n2"}[noun](cluster)
    added = [f"k{i}=1" for i in range(12)]

    def add(item):
        cluster.cli(f"n{added.index(item) % 2 + 1}", noun, "set", target, f"{name}+={item}")
    with concurrent.futures.ThreadPoolExecutor(len(added)) as pool:
        list(pool.map(add, added))
    assert sorted(items(cluster, noun, target, name)) == sorted(added)


def test_repeated_options_collect_their_values_or_warn(cluster):
    group = new_group(cluster, "--preferred", "n2", "--preferred", "n1")
    assert items(cluster, "group", group, "preferred") == ["n2", "n1"]
    app, disk, ip, other = (new_resource(cluster, group) for _ in range(4))

    def needs():
        return cluster.json("n1", "resource", "show", app)["expression"]
    cluster.cli("n1", "resource", "depend", app, "--on", disk, "--on", ip)
    assert needs() == f"[{disk}] and [{ip}]"
    cluster.cli("n1", "resource", "depend", app, "--on", f"[{ip}] or [{other}]", "--on", disk)
    assert needs() == f"([{ip}] or [{other}]) and [{disk}]"
    cluster.cli("n1", "resource", "depend", app, "--on", "[]")
    for verb in "depend", "undepend":  # The output is still one document.
        assert cluster.json("n1", "resource", verb, app, "--on", disk, "--on", ip)["name"] == app
    said = cluster.cli("n1", "group", "list", "--timeout", "1", "--timeout", "60").stderr
    assert "--timeout is given more than once" in said


def test_guessed_commands_work_or_name_their_equivalent(cluster):
    group = new_group(cluster, "--preferred", "n2")
    name = new_resource(cluster, group)
    cluster.cli("n1", "group", "start", group, "--wait")
    assert group in cluster.cli("n1", "status", check=False).stdout
    cluster.cli("n1", "node", "drain", "n2", "--wait")
    shown = cluster.json("n1", "group", "show", group)
    assert (shown["state"], shown["owner"]) == ("Online", "n1")
    cluster.cli("n1", "node", "resume", "n2")
    cluster.cli("n1", "group", "stop", group, "--wait")
    assert cluster.json("n1", "group", "show", group)["state"] == "Offline"

    def refusal(*words):
        return cluster.cli("n1", "resource", *words, check=False).stderr
    other = new_group(cluster)
    assert "unique across all groups" in refusal("create", f"{other}/{name}", "--type", "dummy")
    assert "`address`" in refusal("create", f"{other}/x", "--type", "ip")
    assert "`CommandLine`" in refusal("create", f"{other}/x", "--type", "process", "Command=true")
    assert "IsAlivePollInterval" in refusal("set", name, "CheckInterval=5s")
