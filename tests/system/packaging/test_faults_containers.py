"""scripts/faults on containers that others started, with an engine that is a table: what it asks
of the engine, what it notes, and what it says."""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, Optional

import pytest
from faults import claim, command, containers, engine, freezer, memory, notes, places, told
from faults.control import LAYOUT, Control

NODES = ("n1", "n2", "n3")
GOOD = b"x" * 99


class Engine:
    """Containers, and what was done to them."""

    def __init__(self, folder: pathlib.Path):
        self.folder = folder
        self.all: dict[str, dict[str, Any]] = {}  # By their ids.
        self.done: list[str] = []
        self.made = 0

    def up(self, project: str = "shop", nodes: tuple[str, ...] = NODES) -> None:
        for node in nodes:
            self.made += 1
            volume = self.folder / f"{project}-{node}"
            volume.mkdir(exist_ok=True)
            self.all[f"{self.made:064}"] = {
                "Id": f"{self.made:064}", "Name": f"/{project}-{node}",
                "State": {"Pid": 0, "Running": True, "Paused": False},
                "HostConfig": {"NetworkMode": project, "AutoRemove": False},
                "NetworkSettings": {"Networks": {}},
                "Mounts": [{"Source": str(volume), "Destination": "/var/lib/holdfast"}],
                "Config": {"Env": [f"HOLDFAST_NODE={node}"], "Hostname": node,
                           "Labels": {engine.PROJECT: project, engine.SERVICE: node}}}

    def of(self, node: str) -> dict[str, Any]:
        return next(d for d in self.all.values() if d["Name"] == f"/shop-{node}")

    def run(self, _: str, verb: str, *words: str, **__: float) -> str:
        if verb == "ps":
            wanted = [w.removeprefix("label=").partition("=") for w in words if "label=" in w]
            names = [w.removeprefix("name=") for w in words if "name=" in w]
            return "\n".join(i for i, d in self.all.items() if all(
                d["Config"]["Labels"].get(key) == value for key, _, value in wanted) and (
                    not names or any(re.search(name, d["Name"]) for name in names)))
        if verb == "inspect":
            return json.dumps([self.all[i] for i in words])
        self.done.append(" ".join([verb, *words]))
        for details in self.all.values():
            if details["Name"][1:] in words:
                details["State"]["Running"] = verb != "kill"
        return ""


class Said(NamedTuple):
    status: int
    out: str
    err: str


Tool = Callable[..., Said]


@pytest.fixture
def shop(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Engine:
    found = Engine(tmp_path)
    found.up()
    monkeypatch.setattr(engine, "run", found.run)
    monkeypatch.setattr(containers, "run", found.run)
    monkeypatch.setattr(freezer, "NOTES", tmp_path / "notes")
    monkeypatch.setattr(notes, "ROOT", tmp_path)
    monkeypatch.setattr(containers.Containers, "check_machine", lambda: None)
    monkeypatch.setattr(containers.Containers, "no_member", lambda *_: None)
    return found


@pytest.fixture
def tool(shop: Engine, tmp_path: pathlib.Path, capsys: pytest.CaptureFixture[str]) -> Tool:
    del shop

    def run(*words: str, project: str = "shop") -> Said:
        capsys.readouterr()
        status = command.main(["--project", project, "--dir", str(tmp_path / "noted"), *words])
        return Said(status, *capsys.readouterr())
    return run


def segment_of(folder: pathlib.Path, node: str) -> pathlib.Path:
    """Of the node's log, in its volume."""
    segment = folder / f"shop-{node}" / "raft" / "open-1"
    segment.parent.mkdir()
    segment.write_bytes(GOOD)
    return segment


def broken_apart(shop: Engine, node: str) -> None:
    """What no fault can be had with."""
    shop.of(node)["HostConfig"] = {"NetworkMode": "host", "AutoRemove": True}
    shop.of(node)["Mounts"] = []


@pytest.mark.parametrize("words", [
    "replace n1", "rewind n1", "save n1", "settings n1 timing lease_ms=1", "kill n1,n2",
    "kill n1,n2 programs", "stop n1,n2", "partition n1 / n2", "drop n1,n2 5%", "disk n1,n2 hang",
    "clock n1,n2 +5", "memory n1 64M", "corrupt n1,n2 segment"])
def test_what_cannot_be_had_is_refused_before_anything_is_touched(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path, words: str) -> None:
    control = tmp_path / "shop-n1" / "control"
    Control(control).create()
    shop.of("n1")["Config"]["Env"].append("FAULTS_CONTROL=/var/lib/holdfast/control")
    segment = segment_of(tmp_path, "n1")
    broken_apart(shop, "n2")
    tool("status")
    noted = (tmp_path / "noted" / "faults.json").read_text()
    said = tool(*words.split())
    assert (said.status, said.out, shop.done) == (1, "", [])
    assert "cannot be" in said.err, said.err
    assert (tmp_path / "noted" / "faults.json").read_text() == noted
    assert not any(control.read_bytes()[8:LAYOUT.size]) and segment.read_bytes() == GOOD


def test_nothing_is_stopped_or_frozen_where_one_of_the_nodes_cannot_be(
        shop: Engine, tool: Tool) -> None:
    shop.of("n2")["State"]["Paused"] = True
    assert "n2 cannot be stopped while frozen" in tool("stop", "n1,n2").err
    shop.of("n2")["State"] = {"Pid": 0, "Running": False, "Paused": False}
    assert "n2 cannot be frozen without running" in tool("freeze", "n1,n2").err
    assert shop.done == []


def test_the_kernel_freezes_a_container_and_the_engine_is_asked_nothing_until_it_thaws(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    first = subprocess.Popen(["sleep", "600"], start_new_session=True)
    shop.of("n1")["State"]["Pid"] = first.pid
    switch = tmp_path / "freezer.state"
    whole, ours = shop.run, shop.of("n1")["Id"]
    of_ours: Callable[[dict[str, Any]], Optional[pathlib.Path]] = (
        lambda details: switch if details["Id"] == ours else None)
    monkeypatch.setattr(freezer, "switch_of", of_ours)

    def run(*words: str, **options: float) -> str:
        assert words[1] == "ps" or ours not in words or switch.read_text() == "THAWED"
        if words[1] == "kill":  # It would wake for a moment.
            os.waitpid(first.pid, os.WUNTRACED)
            first.kill()
        return whole(*words, **options)

    for end in ("thaw n1", "heal", "kill n1"):
        switch.write_text("THAWED")
        assert tool("status").out.startswith("nothing is broken")
        monkeypatch.setattr(engine, "run", run)
        assert tool("freeze", "n1").status == 0 and switch.read_text() == "FROZEN"
        assert "frozen     n1       all" in tool("status").out
        assert "n1 cannot be stopped while frozen" in tool("stop", "n1").err
        assert tool(*end.split()).status == 0 and switch.read_text() == "THAWED"
    assert first.wait() == -signal.SIGKILL
    assert shop.done == ["kill shop-n1"] and not list((tmp_path / "notes").iterdir())


def test_the_engine_pauses_a_container_whose_cgroup_is_not_at_hand(
        shop: Engine, tool: Tool) -> None:
    assert tool("freeze", "n1").status == 0 and shop.done == ["pause shop-n1"]


def test_no_bit_is_flipped_where_one_of_the_nodes_has_no_such_file(
        tool: Tool, tmp_path: pathlib.Path) -> None:
    segment = segment_of(tmp_path, "n1")
    segment_of(tmp_path, "n2").unlink()
    said = tool("corrupt", "n1,n2", "segment")
    assert (said.status, "no segment to corrupt" in said.err) == (1, True)
    assert segment.read_bytes() == GOOD


def test_a_container_that_becomes_no_member_is_called_by_its_name(
        tool: Tool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(containers, "START_SECONDS", 0)
    monkeypatch.setattr(containers.Containers, "no_member", lambda *_: "it says no")
    assert "n1 does not become a member: it says no; see docker logs shop-n1\n" in tool(
        "start", "n1").err


def test_what_is_noted_is_forgotten_with_the_containers(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path) -> None:
    assert tool("partition", "n1").status == tool("kill", "n3").status == 0
    shop.all.popitem()
    shop.up(nodes=("n3",))  # Two of those that it was noted for are there.
    assert "partition  n1>n2" in tool("status").out
    # What is outside of containers would break those that are recreated.
    control = Control(tmp_path / "noted" / "n1.control")
    control.create()
    control.disk("hang")
    segment = segment_of(tmp_path, "n2")
    assert tool("corrupt", "n2", "segment").status == 0 and segment.read_bytes() != GOOD
    shop.all.clear()
    shop.up()
    assert tool("status").out == "nothing is broken: n1, n2, n3 are members\n"
    assert not any(control.path.read_bytes()[8:LAYOUT.size])
    assert segment.read_bytes() == GOOD


def test_a_cluster_that_is_gone_is_no_failure_to_heal_and_down_forgets_it(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path) -> None:
    tool("partition", "n1")
    shop.all.clear()
    none = "shop has no containers any more, and nothing is broken\n"
    assert "no container with label" in tool("kill", "n1").err
    assert tool("status") == (0, none, "")
    assert tool("heal") == (0, "", none)
    assert tool("down") == (0, "", none)
    assert not (tmp_path / "noted").exists()
    assert tool("heal").status == 1  # Nobody has ever heard of it.


@pytest.fixture
def named(shop: Engine, capsys: pytest.CaptureFixture[str]) -> Tool:
    """The command without a directory of its own; its first words say which containers."""
    del shop

    def run(*words: str) -> Said:
        capsys.readouterr()
        return Said(command.main([*words]), *capsys.readouterr())
    return run


def control_of(shop: Engine, node: str) -> Control:
    """Of a node's clock and disk."""
    control = Control(shop.folder / f"shop-{node}" / "control")
    control.create()
    shop.of(node)["Config"]["Env"].append("FAULTS_CONTROL=/var/lib/holdfast/control")
    return control


WAYS = (["--project", "shop"], ["--label", f"{engine.PROJECT}=shop"], ["--project", "Sh.op"],
        ["--container", "shop-n1,shop-n2,shop-n3"], ["--container", "shop-n3"])


@pytest.mark.parametrize("broken_as", WAYS)
@pytest.mark.parametrize("healed_as", WAYS)
def test_a_fault_is_known_however_the_cluster_is_named(
        shop: Engine, named: Tool, broken_as: list[str], healed_as: list[str]) -> None:
    control = control_of(shop, "n3")
    assert named(*broken_as, "clock", "n3", "+100").status == 0
    assert any(control.path.read_bytes()[8:LAYOUT.size])
    assert named(*healed_as, "status").out == "clock      n3       +100 s\n"
    assert named(*healed_as, "heal").status == 0
    assert not any(control.path.read_bytes()[8:LAYOUT.size])
    assert not list(shop.folder.glob("holdfast-faults-*"))


def test_what_was_not_named_stays_as_it_is(shop: Engine, named: Tool) -> None:
    controls = [control_of(shop, node) for node in ("n1", "n2")]
    for node in ("n1", "n2"):
        assert named("--container", f"shop-{node}", "clock", node, "+5").status == 0
    assert named("--container", "shop-n1", "down").status == 0
    assert [any(c.path.read_bytes()[8:LAYOUT.size]) for c in controls] == [False, True]
    assert named("--project", "shop", "status").out == "clock      n2       +5 s\n"


def test_two_clusters_of_one_project_are_told_apart(shop: Engine, named: Tool) -> None:
    shop.up("other")
    for details in shop.all.values():
        details["Config"]["Labels"][engine.PROJECT] = "both"
    theirs, ours = (",".join(f"{name}-{n}" for n in NODES) for name in ("other", "shop"))
    for containers_of, node in ((ours, "n1"), (theirs, "n2")):
        assert named("--container", containers_of, "partition", node).status == 0
    assert "n1>n3" in named("--container", ours, "status").out
    assert "n1>n3" not in named("--container", theirs, "status").out


def test_nothing_is_left_where_nothing_is_broken(shop: Engine, named: Tool) -> None:
    project = ["--project", "shop"]
    for words in ("nodes", "status", "thaw", "heal", "kill n1", "start", "partition n1", "down"):
        assert named(*project, *words.split()).status == 0
        assert bool(list(shop.folder.glob("holdfast-faults-*"))) == (
            words in ("kill n1", "partition n1")), words


def test_a_node_that_only_notes_can_name_is_found_after_its_end(
        shop: Engine, named: Tool) -> None:
    """Its image is nobody's, so its environment does not tell."""
    named("--project", "shop", "partition", "n1")
    shop.of("n3")["Config"]["Env"].clear()
    shop.of("n3")["State"]["Running"] = False
    assert named("--project", "shop", "heal", "network").status == 0
    assert named("--project", "shop", "start", "n3").err == "n3 is a member\n"
    assert shop.done == ["start shop-n3"]
    assert not list(shop.folder.glob("holdfast-faults-*"))


def test_what_was_prepared_goes_with_the_containers_and_knows_of_nodes_to_come(
        shop: Engine, named: Tool, monkeypatch: pytest.MonkeyPatch) -> None:
    library = shop.folder / "shim"
    library.touch()
    monkeypatch.setattr(places, "shim", lambda _: library)
    for details in shop.all.values():
        details["Config"]["Labels"] |= {f"{engine.LABEL}.project.config_files": "/x/a.yml",
                                        "holdfast.files": "usual"}
    folder = shop.folder / "holdfast-faults-shop"
    told_so = named("--project", "shop", "prepare").out
    assert f"--file /x/a.yml --file {folder}/compose.yml" in told_so
    for name, nodes in (("compose.yml", NODES), ("faults.nodes.yml", ("n4", "n5")),
                        ("faults.nodes-7.yml", ("n6", "n7"))):
        services = json.loads((folder / name).read_text())["services"]
        assert tuple(services) == nodes
        for service in services.values():
            assert "LD_PRELOAD" in service["environment"]
            assert all(pathlib.Path(v.split(":")[0]).exists() for v in service["volumes"])
    assert named("--project", "shop", "down").status == 0 and folder.exists()
    shop.all.clear()
    assert named("--project", "shop", "down").status == 0 and not folder.exists()


@pytest.mark.parametrize("words", [
    "disk n1 ful", "disk n1 slow 0", "kill n1 demon", "freeze n1 services", "drop n1 130%",
    "memory n1 64", "clock n1 +99999999999", "corrupt n1 log", "partition n1 / n1", "kill ,",
    "heal demon", "random --faults demon", "up --backend qemu", "up -n 0", "up --profile quick",
    "up --mode fast"])
def test_a_wrong_command_line_has_its_own_status(tool: Tool, shop: Engine, words: str) -> None:
    said = tool(*words.split())
    assert (said.status, said.out, said.err.count("\n"), shop.done) == (2, "", 1, []), said


@pytest.mark.parametrize("words", ["--project=", "--label=", "--container=", "--project=._."])
def test_an_empty_name_means_no_other_cluster(
        words: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert command.main([words, "heal"]) == 2 and capsys.readouterr().out == ""


def test_a_node_that_was_down_has_not_ended_in_order(tool: Tool) -> None:
    tool("kill", "n1")
    assert tool("stop", "n1").err == "n1 was down already; `start` or `heal` brings back what is " \
        "down\n"


def test_a_flipped_bit_is_known_until_its_file_is_replaced(
        tool: Tool, tmp_path: pathlib.Path) -> None:
    segment = segment_of(tmp_path, "n1")
    tool("corrupt", "n1", "segment")
    closed = segment.rename(segment.with_name(f"{1:016}-{9:016}"))
    assert f"corrupt    n1       {closed} at " in tool("status").out
    closed.parent.rename(tmp_path / "old")  # As `node join --replace` does.
    segment.parent.mkdir()
    segment.write_bytes(GOOD)
    assert "corrupt" not in tool("status").out


def test_a_project_that_is_not_there_is_told_from_those_that_are(shop: Engine, tool: Tool) -> None:
    shop.up("other", ("a", "b"))
    said = tool("status", project="holdfast")
    assert said.status == 1
    assert "nodes of Holdfast in: --project other (a, b); --project shop (n1, n2, n3)" in said.err
    shop.all.clear()
    assert "no container has a node of Holdfast" in tool("status", project="holdfast").err


@pytest.mark.parametrize("words, told_so", [
    ("kill n1", "n1 is killed; "), ("kill n1,n2", "n1 and n2 are killed; "),
    ("partition n1 n2",
     "n1 and n2 receive nothing from n3, nor the other way round; `heal` undoes this"),
    ("partition n1 / n2,n3 --one-way",
     "n2 and n3 receive nothing from n1, but not the other way round"),
    ("drop n1 5%", "n1 loses 5% "), ("drop n1 0%", "n1 loses no packets any more"),
    ("freeze n1", "n1 is frozen; "), ("heal", "all is healed in n1, n2 and n3"),
    ("heal disk clock", "disk and clock are healed in n1"), ("start n1", "n1 is a member"),
    ("thaw", "nothing was frozen"), ("down", "all is healed, and n1, n2 and n3 run on")])
def test_a_verb_says_in_one_line_on_standard_error_what_it_has_done(
        tool: Tool, words: str, told_so: str) -> None:
    said = tool(*words.split())
    assert (said.status, said.out, said.err.count("\n")) == (0, "", 1), said
    assert said.err.startswith(told_so)


def test_a_node_that_was_dead_already_is_told_so_and_one_is_a_member(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path,
        capsys: pytest.CaptureFixture[str]) -> None:
    tool("kill", "n1")
    assert tool("kill", "n1,n2").err.startswith("n1 was down already; n2 is killed; ")
    assert shop.done == ["kill shop-n1", "kill shop-n2"]  # By names: the engine repeats them.
    assert command.main(["--container", "shop-n3", "--dir", str(tmp_path / "one"), "status"]) == 0
    assert "nothing is broken: n3 is a member\n" in capsys.readouterr().out


def test_heal_by_hand_leaves_the_quarantine_to_random(
        shop: Engine, tool: Tool, tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    del shop
    thresholds: list[int] = []
    monkeypatch.setattr(containers.Containers, "_set_quarantine", lambda _, n: thresholds.append(n))
    tool("status")
    file = tmp_path / "noted" / "faults.json"
    file.write_text(json.dumps({**json.loads(file.read_text()), "quarantine": 3}))
    with claim.claimed(tmp_path / "noted"):
        for words in ("heal", "heal quarantine"):
            assert "quarantine is disabled until process" in tool(*words.split()).err
        assert tool("down").status == 1
    assert thresholds == [] and json.loads(file.read_text())["quarantine"] == 3
    tool("heal")
    assert thresholds == [3]


@contextlib.contextmanager
def refusing(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    def busy(*_: Any, **__: Any) -> int:
        raise OSError(16, "Device or resource busy")

    with monkeypatch.context() as m:
        m.setattr(pathlib.Path, "write_text", busy)
        yield


@pytest.mark.parametrize("version, usage", [(1, "memory.usage_in_bytes"), (2, "memory.current")])
def test_memory_that_a_node_cannot_give_back_is_told(
        tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, version: int, usage: str) -> None:
    limit = tmp_path / "limit"
    limit.write_text("max\n")
    (tmp_path / usage).write_text(f"{24 << 20}\n")
    found: Callable[[str, Optional[int]], tuple[int, pathlib.Path]] = lambda *_: (version, limit)
    monkeypatch.setattr(memory, "file_of", found)
    why = "n1 uses 24M of memory now and cannot do with 1M; give it more"
    with refusing(monkeypatch), pytest.raises(memory.FaultError, match=why):
        memory.limit_where_it_is("n1", 1, 1 << 20)


def test_names_are_listed_as_people_do() -> None:
    assert [told.listed(names) for names in (["a"], ["a", "b"], ["a", "b", "c"])] == [
        "a", "a and b", "a, b and c"]
