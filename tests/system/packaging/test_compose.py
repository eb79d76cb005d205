"""scripts/compose: which names and ports a cluster gets, and whose it leaves alone.

A program `docker` stands in for the engine's. It says what is there, and writes down what
compose would have been called with.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys

import pytest
from paths import TOP

HERE = TOP.name.lower()  # What compose calls a project that has no name.

TOOLS = ["bash", "dirname", "basename", "sed", "grep", "tr", "sort", "head", "tail", "cat", "wc",
         "awk", "seq", "sleep"]
# The tests start this thousands of times, and an import of site, os or json would double its cost.
DOCKER = f"#!{sys.executable} -IS" + r"""
import posix, sys
there = eval(posix.environ[b"THERE"])
words = sys.argv[1:]
kind = {"ps": "containers", "volume": "volumes", "network": "networks"}.get(words[0])
if words[0] == "compose" and words[1] != "version":
    import json, os
    said = {k: v for k, v in os.environ.items() if k.startswith(("HOLDFAST_", "COMPOSE_"))}
    with open(os.environ["CALLED"], "a") as f:
        print(json.dumps([words[1:], said]), file=f)
elif words[0] == "compose":
    print(there.get("version", "2.40.1"))
    sys.exit("no compose" in there)
elif words[:2] == ["network", "inspect"]:
    print(there["made as"])
elif kind and "--quiet" in words:
    print(*(name for _, name in there.get(kind, ())))
elif kind:
    print(*(" ".join(pair) for pair in there.get(kind, ())), sep="\n")
elif words[0] == "inspect" and "PortBindings" in str(words) and \
        set(words) & set(there.get("ports", ())):
    print(*(port for name, port in there["ports"].items() if name in words))
elif words[0] == "inspect" and "{{.Config.Image}}" in words:
    print(there.get("image", ""))
elif words[0] == "inspect" and "config_files" in words[-1]:
    print(there.get("files", ""))
elif words[0] == "inspect" and "holdfast.files" in words[-1]:
    print(there.get("chosen", ""))
elif words[0] == "image" and there.get("image"):
    print("sha256:1")
elif words[0] == "inspect" and "ExitCode" in str(words) and there.get("log"):
    print("78 2026-12-21T20:00:00Z")
elif words[0] == "logs" and words[1:3] == ["--since", "2026-12-21T20:00:00Z"]:
    print(there["log"], file=sys.stderr)
elif words[0] in ("inspect", "image", "exec"):
    sys.exit(1)
"""


class Engine:
    """The machine's, as scripts/compose finds it. `calls`: what compose was called with."""

    def __init__(self, folder):
        self.folder, self.calls = folder, []
        (folder / "docker").write_text(DOCKER)
        (folder / "docker").chmod(0o755)
        for tool in TOOLS:
            (folder / tool).symlink_to(shutil.which(tool))

    def compose(self, *words, there=None, terminal=None, **env):
        """What compose is called with, and the variables; what was said; the status.
        `terminal` maps "stdin" and "stdout" to descriptors."""
        called = self.folder / "called"
        called.unlink(missing_ok=True)
        kept = {k: v for k, v in os.environ.items() if not k.startswith(("HOLDFAST_", "COMPOSE_"))}
        done = subprocess.run(
            [TOP / "scripts/compose", *words], text=True, check=False, stderr=subprocess.PIPE,
            **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, **(terminal or {})},
            env={**kept, **env, "PATH": str(self.folder), "CALLED": str(called),
                 "THERE": repr(there or {})})
        self.calls = list(map(json.loads, called.open())) if called.exists() else []
        return *(self.calls or [[None, {}]])[-1], done.stderr, done.returncode


@pytest.fixture(name="engine")
def _engine(tmp_path):
    return Engine(tmp_path)


def of(project, prefix, nodes=("n1", "n2", "n3", "witness")):
    """All that a cluster has in the engine."""
    each = [(project, f"{prefix}-{n}") for n in nodes]
    return {"containers": each, "volumes": each, "networks": [(project, f"{prefix}-cluster")],
            "made as": "cluster"}


def ports(said):
    return [int(said[f"HOLDFAST_PORT_N{i}"]) for i in (1, 2, 3)]


def test_the_first_cluster_has_the_names_that_were_promised(engine):
    words, said, told, status = engine.compose("up", "--no-start")
    assert words == ["-p", HERE, "up", "--no-start"] and status == 0 and told == ""
    assert said["HOLDFAST_PREFIX"] == "holdfast" and ports(said) == [7401, 7402, 7403]


@pytest.mark.parametrize("words, env", [
    (["-p", "two"], {}), (["-ptwo"], {}), (["--project-name=two"], {}),
    ([], {"COMPOSE_PROJECT_NAME": "two"}), (["-p", "two"], {"COMPOSE_PROJECT_NAME": "three"})])
def test_a_project_that_is_named_has_names_and_ports_of_its_own(engine, words, env):
    words, said, _, _ = engine.compose(*words, "ps", there=of(HERE, "holdfast"), **env)
    assert words == ["-p", "two", "ps"] and said["HOLDFAST_PREFIX"] == "two"
    first = ports(said)[0]
    assert first > 7410 and first % 10 == 1 and ports(said) == [first, first + 1, first + 2]


@pytest.mark.parametrize("typed, name", [
    ("ci-Main-7", "ci-main-7"), ("ci-1.2", "ci-12"), ("a b", "ab"), ("_x", "x")])
def test_a_project_has_the_name_that_compose_makes_of_it_everywhere(engine, typed, name):
    words, said, told, status = engine.compose("-p", typed, "up", "--no-start")
    assert (words[:2], said["HOLDFAST_PREFIX"], status) == (["-p", name], name, 0)
    assert told.count(f'"{typed}" is the project {name}') == 1
    # Then it is there. Its name is no news.
    words, _, told, status = engine.compose("-p", typed, "exec", "n1", "true", there=of(name, name))
    assert (words[:2], told, status) == (["-p", name], "", 0)
    # Its containers once had the name that was typed; docker-compose 1.29 leaves the _.
    for project in {name, typed} if typed == "_x" else {name}:
        words, said, _, _ = engine.compose("-p", typed, "down", there=of(project, typed))
        assert words == ["-p", project, "down"] and said["HOLDFAST_PREFIX"] == typed


def test_a_project_without_a_name_is_refused(engine):
    words, _, told, status = engine.compose("-p", "._.", "up")
    assert words is None and status == 1 and '"._." names no project: it takes letters' in told


def test_ports_that_a_stopped_container_will_want_are_left_to_it(engine):
    free = ports(engine.compose("-p", "two", "ps")[1])[0]
    there = {"containers": [("x", "other")], "ports": {"other": str(free + 1)}}
    assert ports(engine.compose("-p", "two", "ps", there=there)[1])[0] > free


def test_a_cluster_keeps_its_names_and_ports(engine):
    """Also one that was made under a project's name when all were called the same."""
    there = {**of("prod", "holdfast"), "ports": {"holdfast-n1": "9001"}}
    said = engine.compose("-p", "prod", "up", "--no-start", there=there)[1]
    assert said["HOLDFAST_PREFIX"] == "holdfast" and ports(said) == [9001, 7402, 7403]
    there = {"volumes": there["volumes"]}  # After `down`.
    assert engine.compose("-p", "prod", "ps", there=there)[1]["HOLDFAST_PREFIX"] == "holdfast"
    said = engine.compose("up", there=of(HERE, "old"), HOLDFAST_PREFIX="old")[1]
    assert said["HOLDFAST_PREFIX"] == "old"


def test_a_console_is_published_a_thousand_above_its_node(engine):
    said = engine.compose("ps", HOLDFAST_PORT_N2="0", HOLDFAST_WEB_PORT_N3="9443")[1]
    assert [said[f"HOLDFAST_WEB_PORT_N{i}"] for i in (1, 2, 3)] == ["8401", "0", "9443"]
    free = int(engine.compose("-p", "two", "ps")[1]["HOLDFAST_WEB_PORT_N1"])
    there = {"containers": [("x", "other")], "ports": {"other": str(free)}}
    assert int(engine.compose("-p", "two", "ps", there=there)[1]["HOLDFAST_WEB_PORT_N1"]) > free


def test_a_network_that_compose_2_would_refuse_is_made_anew(engine):
    there = {**of(HERE, "holdfast"), "made as": "holdfast-cluster"}
    engine.compose("up", "--no-start", there=there)
    assert [words[2:] for words, _ in engine.calls] == [["down"], ["up", "--no-start"]]
    engine.compose("up", "--no-start", there={**there, "made as": "cluster"})
    assert len(engine.calls) == 1
    engine.compose("up", "--no-start", there={**there, "version": "1.29.2"})
    assert len(engine.calls) == 1


@pytest.mark.parametrize("kind", ["containers", "volumes", "networks"])
def test_what_is_of_another_project_is_left_alone(engine, kind):
    there = {kind: of("theirs", "holdfast")[kind]}
    for command in ("up", "down", "rm"):
        words, _, told, status = engine.compose(command, there=there)
        assert words is None and status == 1
        assert "to the project theirs" in told and "-p theirs" in told and "-p NAME" in told


def files(said):
    return [pathlib.Path(file).name for file in said["COMPOSE_FILE"].split(":")]


PLAIN, FIVE, SEVEN = "docker-compose.yml", "docker-compose.nodes.yml", "docker-compose.nodes-7.yml"


def test_more_nodes(engine):
    said = engine.compose("up", HOLDFAST_NODES="5")[1]
    assert files(said) == [PLAIN, FIVE] and said["HOLDFAST_PORT_N5"] == "7405"
    there = of(HERE, "holdfast", ("n1", "n7"))  # Those that are there need not be asked for.
    assert files(engine.compose("down", there=there)[1]) == [PLAIN, FIVE, SEVEN]
    there = {"volumes": of(HERE, "holdfast", ("n1", "n5"))["volumes"]}  # After `down`.
    assert files(engine.compose("up", there=there)[1]) == [PLAIN, FIVE]
    assert "HOLDFAST_NODES is 2, 3, 5 or 7, not 4" in engine.compose("up", HOLDFAST_NODES="4")[2]


def test_a_pair_has_its_own_file_and_stays_a_pair(engine):
    pair = "docker-compose.pair.yml"
    said = engine.compose("up", HOLDFAST_NODES="2")[1]
    assert files(said) == [pair] and "HOLDFAST_PORT_N3" not in said
    assert files(engine.compose("-f", pair, "up")[1]) == [pair]
    after_down = {"volumes": of(HERE, "holdfast", ("n1", "n2", "share"))["volumes"]}
    assert files(engine.compose("up", there=after_down)[1]) == [pair]
    running = {**of(HERE, "holdfast", ("n1", "n2")), **after_down, "files": f"{TOP}/{pair}"}
    assert files(engine.compose("down", there=running)[1]) == [pair]
    for there, nodes, why in ((running, "3", "is a pair"),
                              (of(HERE, "holdfast"), "2", "has more than two nodes")):
        words, _, told, status = engine.compose("up", there=there, HOLDFAST_NODES=nodes)
        assert words is None and status == 1 and why in told


def test_a_cluster_keeps_its_image_and_files(engine, tmp_path):
    mine, gone = tmp_path / "mine.yml", tmp_path / "gone.yml"
    mine.touch()
    there = {**of(HERE, "holdfast"), "image": "my-service:2", "files": f"{TOP}/{PLAIN},{mine}"}
    _, said, told, _ = engine.compose("up", there=there, HOLDFAST_NODES="5")
    assert files(said) == [PLAIN, FIVE, "mine.yml"] and said["HOLDFAST_IMAGE"] == "my-service:2"
    assert "my-service:2" in told
    assert "HOLDFAST_IMAGE" not in engine.compose("up", "--build", there=there)[1]
    said = engine.compose("up", there=there, HOLDFAST_IMAGE="x", COMPOSE_FILE=PLAIN)[1]
    assert files(said) == [PLAIN] and said["HOLDFAST_IMAGE"] == "x"
    there["files"] = f"{TOP}/{PLAIN},{gone},{mine},/tmp/holdfast-faults-x/more.yml"
    assert files(engine.compose("up", there=there)[1]) == [PLAIN, "mine.yml"]
    there["files"] = f"{TOP}/{PLAIN},{gone}"
    assert files(engine.compose("up", there=there)[1]) == [PLAIN]


def test_the_products_files_are_those_of_this_tree_whichever_made_the_cluster(engine, tmp_path):
    """Else `build` would make another tree's image."""
    other, mine = tmp_path / "other", tmp_path / "mine"
    for file in (other / "scripts/compose", other / PLAIN, other / FIVE, mine / PLAIN):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    for made_from, taken in ((other, TOP), (tmp_path / "gone", TOP), (mine, mine)):
        there = {**of(HERE, "holdfast"), "files": f"{made_from / PLAIN},{other / FIVE}",
                 "chosen": "named"}
        for words in (["build"], ["up", "--build"]):
            said = engine.compose(*words, there=there)[1]
            assert said["COMPOSE_FILE"] == f"{taken / PLAIN}:{TOP / FIVE}"


def test_nodes_that_come_later_get_what_was_prepared_for_faults(engine, tmp_path):
    prepared = [tmp_path / name
                for name in ("compose.yml", "faults.nodes.yml", "faults.nodes-7.yml")]
    for file in prepared:
        file.touch()
    there = {**of(HERE, "holdfast"), "files": f"{TOP}/{PLAIN},{prepared[0]}", "chosen": "named"}
    for nodes, more in (("3", []), ("5", ["faults.nodes.yml"]),
                        ("7", ["faults.nodes.yml", "faults.nodes-7.yml"])):
        said = engine.compose("up", there=there, HOLDFAST_NODES=nodes)[1]
        assert [f for f in files(said) if "docker" not in f] == ["compose.yml", *more]


def test_files_that_are_named_are_taken(engine):
    said = engine.compose("-f", PLAIN, "--file=mine.yml", "up", HOLDFAST_NODES="5")[1]
    assert files(said) == [PLAIN, FIVE, "mine.yml"]


def test_exec_without_a_cluster_says_so(engine):
    words, _, told, status = engine.compose("exec", "n1", "true")
    assert words is None and status == 1 and f"-p {HERE} up --detach" in told


@pytest.mark.parametrize("command", ["exec", "run"])
def test_a_container_gets_a_terminal_only_if_the_caller_has_one(engine, command):
    def called(*words, **terminal):
        there = of(HERE, "holdfast")
        return engine.compose(command, *words, there=there, terminal=terminal)[0][3:]

    assert called("-u", "root", "n1", "ls", "-T") == ["-T", "-u", "root", "n1", "ls", "-T"]
    for chosen in ("-T", "--no-TTY", "-it"):
        assert called(chosen, "n1", "ls") == [chosen, "n1", "ls"]
    ours, theirs = os.openpty()
    try:
        assert called("n1", "ls", stdin=theirs, stdout=theirs) == ["n1", "ls"]
        assert called("n1", "ls", stdin=theirs) == ["-T", "n1", "ls"]
        assert called("n1", "ls", stdout=theirs) == ["-T", "n1", "ls"]
    finally:
        os.close(ours)
        os.close(theirs)


def test_a_variable_that_means_nothing_is_told(engine):
    assert "no variable HOLDFAST_LEVL" in engine.compose("ps", HOLDFAST_LEVL="debug")[2]
    assert engine.compose("ps", HOLDFAST_LEVEL="debug", HOLDFAST_SOCKET="x")[2] == ""


def test_a_port_that_is_none_is_refused_by_name(engine):
    for port in ("abc", "74o1", "127.0.0.1:7401"):
        words, _, told, status = engine.compose("up", HOLDFAST_PORT_N2=port)
        assert words is None and status == 1
        assert f'HOLDFAST_PORT_N2 must be a port number, not "{port}"' in told
    assert engine.compose("ps", HOLDFAST_PORT_N2="0")[1]["HOLDFAST_PORT_N2"] == "0"


def test_why_a_node_ends_at_once_is_told_whole(engine):
    log = ("holdfast container: the environment makes no good configuration:\n     1\t[node]\n"
           'holdfast.conf:17: "abc" is no number\nholdfast.conf:18: "x" is no number')
    _, _, told, status = engine.compose("up", "--detach", there={"log": log})
    assert status == 1 and told.startswith(
        "scripts/compose: n1 exits at startup:\n"
        '    holdfast.conf:17: "abc" is no number\n    holdfast.conf:18: "x" is no number\n'
        "The engine keeps restarting it. Fix the cause, and `up` recreates the containers; ")
    assert f"-p {HERE} down` removes them" in told


def test_without_compose_it_says_what_to_install(engine):
    words, _, told, status = engine.compose("up", there={"no compose": True})
    assert words is None and status == 1 and "apt-get install docker-compose" in told
