"""The commands that are made of several calls: drain, drill, stop, start, restart, delete."""

import contextlib
import json
import os
import shlex
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from fence_devices import make_devices
from harness import BIN, Client, Cluster, wait_for
from ports import free_ports


class Operator:
    """Runs commands on a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def run(self, line: str, status: int = 0, at: str = "n3") -> Any:
        done = self.cluster.cli(at, *shlex.split(line), check=False)
        assert done.returncode == status, (line, done.stdout, done.stderr)
        return done

    def json(self, line: str, status: int = 0, at: str = "n3") -> Any:
        return json.loads(self.run(f"--json {line}", status, at).stdout)

    def group(self, name: str, node: str | None = "n1", settings: str = "") -> None:
        self.run(f"group create {name}")
        self.run(f"resource create {name}/{name}-r --type dummy {settings}")
        if node:
            self.run(f"group online {name} --node {node} --wait")

    def copies(self, name: str, count: str = "all") -> None:
        self.run(f"group create {name} --copies {count}")
        self.run(f"resource create {name}/{name}-r --type dummy")
        self.run(f"group online {name} --wait")

    def primary(self, node: str) -> None:
        """The group `writer` with a promotion, whose copies all have the same score."""
        self.run("group create db --copies all")
        self.run("resource create db/db-r --type dummy")
        self.run("group create writer")
        self.run("resource create writer/role --type promotion Of=db-r")
        for n in self.cluster.names:
            self.run(f"attribute set master-db-r=10 --node {n}")
        self.run("group online db --wait")
        self.run(f"group online writer --node {node} --wait")

    def gated(self, name: str, directory: Path) -> Path:
        """Adds a resource to the group `name` whose stop lasts while the returned file exists."""
        gate, script = directory / "gate", directory / "service"
        script.write_text(f"""
            trap 'touch {gate}.reached; while [ -e {gate} ]; do sleep 0.05; done; exit' TERM
            touch {gate}.$HOLDFAST_NODE
            while :; do sleep 1 & wait; done""")
        self.run(f"resource create {name}/gated --type process StopTimeout=2min "
                 f"'CommandLine=exec sh {script}' 'ReadyCommand=rm {gate}.$HOLDFAST_NODE'")
        self.run(f"group online {name} --wait")
        gate.touch()
        return gate

    def command(self, line: str) -> list[str]:
        return [str(BIN / "holdfast"), "--socket", str(self.cluster.socket("n3")), *line.split()]

    @contextlib.contextmanager
    def started(self, line: str) -> Iterator["subprocess.Popen[str]"]:
        with subprocess.Popen(self.command(line), text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextlib.contextmanager
    def held(self, line: str, gate: Path) -> Iterator["subprocess.Popen[str]"]:
        """Runs a command, and enters the block when it waits at the gate."""
        try:
            with self.started(line) as process:
                wait_for(gate.with_suffix(".reached").exists)
                yield process
        finally:
            gate.unlink(missing_ok=True)

    def answer(self, line: str, answer: str) -> int:
        master, terminal = os.openpty()
        try:
            os.write(master, f"{answer}\n".encode())
            return subprocess.call(self.command(line), stdin=terminal, stdout=terminal, timeout=120)
        finally:
            os.close(master)
            os.close(terminal)

    def running(self) -> dict[str, str]:
        """The node of each resource that is not Offline."""
        return {r["name"]: r["owner"] for r in self.json("resource list")
                if r["state"] != "Offline" and r["owner"]}

    def index(self) -> int:
        return int(self.json("cluster status")["index"])

    def became(self, state: str, since: int) -> list[str]:
        """The resources that reached `state` after the command `since`, in order."""
        return [e["name"] for e in self.json(f"events --since {since} --limit 1000")
                if e["object"] == "resource" and e["to"] == state != e["from"]]


@pytest.fixture(scope="module")
def shared() -> Iterator[Cluster]:
    with Cluster(lease_ms=5000, times={"pulse_ms": 200}) as cluster:
        cluster.cli("n3", "cluster", "set", "QuarantineThreshold=0")  # Several tests kill nodes.
        yield cluster


@pytest.fixture
def op(shared: Cluster, tmp_path: Path) -> Iterator[Operator]:
    """The shared cluster, which is emptied after each test."""
    operator = Operator(shared)
    yield operator
    shared.cli("n3", "cluster", "maintenance", "off", "--wait", check=False)
    for resource in operator.running():
        shared.cli("n3", "resource", "offline", resource, "--force", "--ignore-locked")
    shared.cli("n3", "registry", "delete", "Holdfast\\ClusterStop", check=False)
    (tmp_path / "empty.toml").write_text('group.none.state = "absent"\n' + "".join(
        f'group.{g["name"]}.state = "absent"\n' for g in operator.json("group list")
        if "set" not in g))
    operator.run(f"apply {tmp_path}/empty.toml --delete")
    shared.cli("n3", "node", "resume", "n1", check=False)


def test_a_drain_says_what_moved_stayed_and_stopped(op: Operator) -> None:
    op.group("web")
    op.group("pinned")
    op.run("resource owners pinned-r set n1")
    op.copies("proxy")
    report = op.json("node pause n1 --drain --target n2 --wait", 1)
    assert report["moved"] == [{"name": "web", "owner": "n2", "state": "Online"}]
    assert [(g["name"], g["reason"]) for g in report["stayed"]] == [("pinned", "no-other-node")]
    assert [(g["name"], g["reason"]) for g in report["stopped"]] == [("proxy@n1", "copy-drained")]

    op.run("node resume n1 --failback now")
    op.run("wait idle")
    said = op.run("node pause n1 --drain --target n3 --wait", 1).stdout
    assert "group web moved to n3 and is Online" in said
    assert "group proxy@n1 stopped on n1: " in said
    assert "group pinned stayed on n1: pinned-r may run only on n1" in said


def test_a_drain_fails_if_a_service_starts_on_no_other_node(op: Operator) -> None:
    op.group("homesick", settings="CannotOnlineOn=n2 CannotOnlineOn=n3")
    done = op.run("node pause n1 --drain --wait", 1)
    assert "came back, because resource homesick-r failed on n" in done.stdout + done.stderr
    op.run("wait group homesick --node n1")
    done = op.run("node pause n1 --drain --no-return --wait", 1)
    assert "drained after" not in done.stdout
    assert "resource homesick-r failed on n" in done.stderr and "stays paused" in done.stderr
    op.run("node resume n1 --failback now")
    op.run("wait group homesick --node n1")


def test_a_drill_asks_measures_and_puts_everything_back(op: Operator) -> None:
    op.group("web", settings="OnlineDelay=300")
    op.run("group set web --preferred n1,n3")
    op.group("client", "n2")
    op.run("group depend client --on web")
    op.group("bystander", "n2")
    op.primary("n1")
    op.run("node pause n1 --avoid")
    before, index = op.running(), op.index()
    refused = op.run("cluster drill n1", 1)
    assert "moves to n3 and back" in refused.stdout and "--yes" in refused.stderr
    assert op.answer("cluster drill n1", "n") == 1
    assert "--yes" in op.run("cluster drill n1 --timeout 10", 1).stderr
    assert "longer than --settle" in op.run("cluster drill n1 --timeout 10 --settle 10", 2).stderr
    assert not op.became("Offline", index)

    groups = {g["name"]: g for g in op.json("cluster drill n1 --yes --settle 0")["groups"]}
    assert set(groups) == {"web", "client", "writer", "db@n1"}
    web = groups["web"]
    assert web["predicted"]["owner"] == web["away"]["owner"] == "n3"
    recorded = [e["away_ms"] for story in op.json("stories") for e in story["effects"]
                if e["group"] == "web" and story["index"] > index]
    assert sorted(recorded) == sorted([web["downtime_away_ms"], web["downtime_back_ms"]])
    assert min(*recorded, groups["client"]["downtime_back_ms"]) >= 290
    assert groups["writer"]["away"]["owner"] != "n1"
    assert op.running() == before
    assert op.json("node show n1")["properties"]["AvoidPlacement"] == 1


def test_a_drill_fails_for_groups_that_cannot_move_and_keeps_them_running(op: Operator) -> None:
    op.group("web")
    op.group("locked", settings="Locked=1")
    op.group("homesick", settings="CannotOnlineOn=n2 CannotOnlineOn=n3")
    before, index = op.running(), op.index()
    for obstacle, words in [("resource maintenance web-r", "in maintenance"),
                            ("cluster maintenance", "recovery is suspended")]:
        op.run(f"{obstacle} on")
        assert words in op.run("cluster drill n1 --yes --settle 0", 1).stderr
        op.run(f"{obstacle} off")
    op.run("cluster maintenance off --wait")
    done = op.run("cluster drill n1 --yes --settle 0", 1)
    assert "! group locked stayed: locked-r is locked" in done.stdout
    assert ("! group homesick stayed: it came back, because resource homesick-r failed on n"
            in done.stdout)
    assert "2 of 3 groups failed the drill. The node is resumed" in done.stderr
    assert op.running() == before and "locked-r" not in op.became("Offline", index)


def test_a_drill_fails_a_service_that_dies_three_seconds_after_its_start(op: Operator) -> None:
    op.run("group create shop --preferred n1,n2")
    op.run("resource create shop/app --type process 'ReadyCommand=true' "
           "'CommandLine=[ $HOLDFAST_NODE = n1 ] && exec sleep 1000; sleep 3; exit 1'")
    op.run("group online shop --node n1 --wait")
    done = op.run("cluster drill n1 --yes", 1)
    assert "! group shop: resource app failed on n2: " in done.stdout
    assert "holdfast resource logs app --node n2" in done.stderr
    assert op.running() == {"app": "n1"}


def test_a_drill_fails_for_the_copy_that_has_taken_over(op: Operator) -> None:
    op.primary("n1")
    with op.started("cluster drill n1 --yes --settle 10min") as drill:
        assert drill.stdout and any("watching the groups" in line for line in drill.stdout)
        node = op.running()["role"]
        op.run(f"resource fail db-r@{node}")
        assert drill.wait(120) == 1
        assert f"resource db-r@{node} failed on {node}" in drill.stdout.read()


@pytest.mark.parametrize("stop", ["group offline shop", "resource offline shop-r"])
def test_a_drill_does_not_judge_a_group_that_its_team_stops(op: Operator, tmp_path: Path,
                                                            stop: str) -> None:
    op.group("shop")
    op.group("web")
    gate = op.gated("web", tmp_path)
    with op.held("--json cluster drill n1 --yes --settle 0", gate) as drill:
        op.run("wait group shop --not-node n1")
        op.run(f"{stop} --wait")
        gate.unlink()
        printed, error = drill.communicate(timeout=60)
    assert (drill.returncode, error) == (0, "")
    assert {g["name"]: g["reason"] for g in json.loads(printed)["groups"]} == {
        "shop": "not-judged", "web": "passed"}
    assert op.running() == {"web-r": "n1", "gated": "n1"}


def test_the_drill_of_a_group_moves_only_it_and_asks_the_check(op: Operator) -> None:
    op.group("web")
    op.group("bystander")
    drill, index = "group drill web --to n2 --yes --settle 0 --check", op.index()
    assert "the check exited with status 1. Nothing was" in op.run(f"{drill} false", 1).stderr
    assert not op.became("Offline", index)
    done = op.run(f"{drill} 'echo $HOLDFAST_DRILL_STAGE $HOLDFAST_DRILL_GROUP "
                  "$HOLDFAST_DRILL_OWNER'")
    assert done.stderr.splitlines() == ["before web n1", "away web n2", "back web n1"]
    web, = op.json(f"{drill} 'test $HOLDFAST_DRILL_OWNER = n1'", 1)["groups"]
    assert (web["reason"], web["now"]["owner"]) == ("check-failed", "n1")
    assert op.became("Offline", index) == ["web-r"] * 4


def test_the_drill_of_a_group_fails_if_it_cannot_move(op: Operator) -> None:
    op.group("homesick", settings="CannotOnlineOn=n2 CannotOnlineOn=n3")
    op.group("locked", settings="Locked=1")
    op.primary("n1")
    assert "! group homesick stayed: " in op.run("group drill homesick --yes", 1).stdout
    assert "has not begun" in op.run("group drill locked --yes", 1).stderr
    assert "the copies of a set do not move" in op.run("group drill db --yes", 1).stderr
    op.run("group drill writer --yes --settle 0")
    assert {op.running()[name] for name in ("homesick-r", "locked-r", "role")} == {"n1"}


def test_a_drill_fails_a_service_that_listens_elsewhere_on_its_new_node(op: Operator) -> None:
    usual, other = free_ports(2)
    op.run("group create shop --preferred n1,n2")
    port = f"$([ $HOLDFAST_NODE = n1 ] && echo {usual} || echo {other})"
    op.run(f"resource create shop/app --type process 'ReadyCommand=ss -Htln | grep :{port}' "
           f"'CommandLine=exec /usr/bin/python3 -m http.server -b 127.0.0.1 {port}'")
    op.run("group online shop --node n1 --wait")
    assert (f"! group shop: on n2, TCP port {usual} did not answer n1: the service does not listen"
            in op.run("cluster drill n1 --yes --settle 0", 1).stdout)


def test_a_drill_waits_for_a_lock_if_asked(op: Operator) -> None:
    op.group("web")
    op.run("resource lock web-r --reason backup --for 1h")
    with op.started("cluster drill n1 --yes --settle 0 --wait-for-locks") as drill:
        wait_for(lambda: op.json("node show n1")["drain_lock"])
        assert op.running() == {"web-r": "n1"}
        op.run("resource unlock web-r")
        assert drill.wait(60) == 0


def test_what_if_watch_and_drill_agree_about_fencing(op: Operator) -> None:
    def use(device: str) -> None:
        op.run(f"fence level n1 1 {device}")

    op.group("web")
    op.run("group set web --preferred n1,n2")
    with contextlib.closing(Client(op.cluster)) as client:
        make_devices(op.cluster, client, pdu={}, broken={"mode": "echo"})
    try:
        op.run("node set n1 FencingRequired=on")
        use("pdu:n1")
        assert "Online on n2 after fencing" in op.run("what-if node-down n1").stdout
        wait_for(lambda: "after fencing, web → n2" in
                 [n["text"] for n in op.json("watch")["risk"]["nodes"]])
        assert "Online on n2 after fencing" in op.run("cluster drill n1 --yes --settle 0").stdout
        use("broken:n1")
        web, = op.json("cluster drill n1 --yes --settle 0", 1)["groups"]
        assert web["reason"] == "would-not-fail-over" and "fence device broken" in web["text"]
    finally:
        op.run("node set n1 FencingRequired=off")
        use("")
        for device in ("pdu", "broken"):
            op.run(f"fence delete {device}")


@pytest.mark.parametrize("routine", ["drill n1 --yes --settle 0",
                                     "roll --nodes n1 --until exit --settle 0 -- true {node}"],
                         ids=["drill", "roll"])
def test_an_outscored_primary_stays_away_and_no_failback_lingers(op: Operator,
                                                                 routine: str) -> None:
    op.primary("n1")
    op.group("web")
    op.group("app")
    op.run("group depend app --on writer --same-node")
    op.run("attribute set master-db-r=9 --node n1")
    assert "higher promotion score" in op.run(f"cluster {routine}").stdout
    after = op.running()
    assert after["role"] == after["app-r"] != "n1" == after["web-r"]
    assert op.json("node show n1")["properties"]["AvoidPlacement"] == 0
    op.run("attribute set master-db-r=10 --node n1")
    op.run("wait idle")
    assert op.running() == after


def test_the_loss_of_a_standby_sets_off_no_failback(op: Operator) -> None:
    op.primary("n1")
    op.run("node pause n1 --drain --target n3 --wait")
    op.run("attribute set master-db-r=9 --node n1")
    op.run("node resume n1 --failback now")
    op.run("wait group db@n1")
    op.run("group offline db@n2 --wait")
    wait_for(lambda: op.json("group show writer")["drained_from"] is None)
    assert op.running()["role"] == "n3"


def test_a_drill_waits_until_the_standby_has_caught_up(op: Operator, tmp_path: Path) -> None:
    op.primary("n2")
    op.group("web")
    gate = op.gated("web", tmp_path)
    with op.held("cluster drill n1 --yes --settle 0", gate) as drill:
        op.run("attribute set master-db-r=-1000 --node n1")
        gate.unlink()
        assert drill.stdout and any("could be promoted again" in line for line in drill.stdout)
        op.run("attribute set master-db-r=10 --node n1")
        assert drill.wait(60) == 0


def test_the_validation_names_standbys_that_do_not_replicate(op: Operator) -> None:
    op.primary("n2")
    for node, expected in (("n3", {"db-r@n3": "notice"}),
                           ("n1", {"db-r@n1": "warning", "db-r@n3": "warning"})):
        op.run(f"attribute set master-db-r=-1000 --node {node}")
        done = op.cluster.cli("n3", "--json", "cluster", "validate", check=False)
        assert {f["subject"]: f["severity"] for f in json.loads(done.stdout)["findings"]
                if f["reason"] == "copy-behind"} == expected


def test_stopping_the_last_standby_is_warned_of(op: Operator) -> None:
    op.primary("n2")
    assert op.run("group offline db@n3 --wait").stderr == ""
    assert "stopping db-r@n2 leaves no standby" in op.run("what-if pause n2 --drain").stdout
    for kind, name in (("resource", "db-r@n1"), ("group", "db@n1")):
        assert "db-r@n1 leaves no standby" in op.run(f"{kind} offline {name} --wait").stderr
        op.run(f"{kind} online {name} --wait")
    assert op.run("node pause n1").stderr == ""
    assert "stopping db-r@n1 leaves no standby" in op.run("node pause n1 --drain --wait").stderr


def test_a_rolling_restart_takes_the_primary_last_and_waits_for_scores(op: Operator,
                                                                       tmp_path: Path) -> None:
    def became(state: str) -> list[str]:
        return [name for name in op.became(state, since) if not name.startswith("gated")]

    op.primary("n1")
    gate = op.gated("db", tmp_path)
    op.run("resource depend gated --on db-r")
    for node, words in (("n1", "role=primary restart=1"), ("n3", "role=standby restart=1")):
        op.run(f"attribute set 'copy-db-r={words}' --node {node}")
    since = op.index()
    with op.held("resource restart db-r --rolling", gate) as rolling:
        op.run("attribute delete master-db-r --node n2")
        gate.unlink()
        wait_for(lambda: "gated@n2" in op.became("Online", since))
        time.sleep(1)
        assert became("Offline") == ["db-r@n2"]
        op.run("attribute set master-db-r=10 --node n2")
        assert rolling.wait(60) == 0
    assert became("Online") == ["db-r@n2", "db-r@n3", "db-r@n1", "role", "db-r@n3"]
    assert op.running()["role"] == "n1"
    for node in ("n1", "n3"):
        op.run(f"attribute delete copy-db-r --node {node}")


def test_a_rolling_restart_honours_locks_and_stops_at_the_first_failure(op: Operator) -> None:
    op.copies("proxy")
    op.group("web")
    op.run("resource restart web-r --rolling", 1)
    op.run("resource restart proxy-r --rolling --set dummy=1", 2)
    op.run("resource lock proxy-r@n3 --reason backup --for 1h")
    since = op.index()
    assert "backup" in op.run("resource restart proxy-r --rolling", 1).stderr
    assert op.became("Offline", since) == []
    assert op.json("resource restart proxy-r --rolling --ignore-locked")["left"] == []
    assert op.became("Online", since) == ["proxy-r@n1", "proxy-r@n2", "proxy-r@n3"]

    op.run("resource set proxy-r CannotOnlineOn=n2 RestartAction=none")
    since = op.index()
    failed = op.run("resource restart proxy-r --rolling", 1)
    assert "Not done: proxy-r@n2, proxy-r@n3" in failed.stderr
    assert op.became("Offline", since) == ["proxy-r@n1", "proxy-r@n2"]


def test_a_rolling_restart_waits_for_the_checks_of_each_copy(op: Operator, tmp_path: Path) -> None:
    """The start reads the bad file, so only a restarted copy has it. A check of every hour shows
    that no step waits for the interval."""
    bad, read = tmp_path / "bad", f"{tmp_path}/read.$HOLDFAST_NODE"

    def wait_for_line(rolling: "subprocess.Popen[str]", text: str) -> None:
        assert rolling.stdout and any(text in line for line in rolling.stdout)
    op.run("group create proxy --copies all")
    op.run(f"resource create proxy/proxy-r --type process 'CommandLine=cp {bad} {read}; "
           f"touch {read}.done; exec sleep 999' 'ReadyCommand=rm {read}.done' RestartAction=none "
           f"'CheckCommand=test ! -e {read}' IsAlivePollInterval=1h RecheckInterval=100")
    op.run("group online proxy --wait")
    op.run("resource restart proxy-r --rolling")
    bad.touch()
    with op.started("resource restart proxy-r --rolling") as rolling:
        wait_for_line(rolling, "waiting for proxy-r@n1: its health check has not passed yet")
        wait_for(lambda: op.json("resource show proxy-r@n1")["notice"]["warning"])
        assert op.json("resource show proxy-r@n1")["state"] == "Online"
        op.run("resource fail proxy-r@n1")
        assert "Not done: proxy-r@n1, proxy-r@n2, proxy-r@n3" in rolling.communicate(timeout=60)[1]
    assert [file.name for file in tmp_path.glob("read.*")] == ["read.n1"]

    op.run("resource set proxy-r ReadyCommand=false")
    with op.started("resource restart proxy-r --rolling") as rolling:
        wait_for_line(rolling, "waiting for proxy-r@n2: not ready yet")
        op.run("resource set proxy-r ReadyCommand=")
        wait_for_line(rolling, "waiting for proxy-r@n2: its health check has not passed yet")
        op.run("resource set proxy-r CheckCommand=")
        assert rolling.wait(60) == 0


def test_a_rolling_restart_keeps_a_dependent_on_a_working_copy(op: Operator) -> None:
    op.copies("proxy")
    op.group("front")
    op.run("group depend front --on proxy --same-node")
    since = op.index()
    op.run("resource restart proxy-r --rolling")
    assert op.became("Online", since) == ["proxy-r@n2", "proxy-r@n3", "front-r", "proxy-r@n1"]
    assert op.running()["front-r"] == "n3"
    assert "--rolling" in op.run("what-if restart proxy-r").stdout
    assert "--rolling" in op.run("resource restart proxy-r --wait").stderr
    op.run("wait group front --node n3")

    op.run("resource set proxy-r CannotOnlineOn=n1 RestartAction=none")
    since = op.index()
    op.run("resource restart proxy-r --rolling", 1)
    assert op.became("Offline", since) == ["proxy-r@n1"]
    assert "stayed" not in op.run("node pause n1 --drain --wait").stdout  # Its copy is Failed.


@pytest.mark.parametrize("primary", ["n1", "n2"])
def test_standbys_may_trade_their_only_score(op: Operator, tmp_path: Path, primary: str) -> None:
    op.primary(primary)
    op.group("web")
    op.run("attribute set master-db-r=-1000 --node n3")
    gate = op.gated("web", tmp_path)
    with op.held("cluster drill n1 --yes --settle 0", gate) as drill:
        op.run("wait group writer --node n2")
        op.run("attribute set master-db-r=-1000 --node n1")
        op.run("attribute set master-db-r=10 --node n3")
        gate.unlink()
        assert drill.wait(60) == 0
    assert op.json("group show writer")["drained_from"] is None


def test_an_interrupted_drill_names_the_way_back(op: Operator, tmp_path: Path) -> None:
    op.group("web")
    with op.held("--json cluster drill n1 --yes --settle 0", op.gated("web", tmp_path)) as drill:
        drill.terminate()
        result, error = map(json.loads, drill.communicate(timeout=60))
    assert (drill.returncode, result["outcome"]) == (1, "interrupted")
    assert result["groups"][0]["downtime_away_ms"] is None
    op.run("wait group web --not-node n1")
    assert "already paused" in op.run("cluster drill n1 --yes --settle 0", 1).stderr
    op.run(error["advice"].removeprefix("holdfast "))
    op.run("wait group web --node n1")


def test_start_brings_back_exactly_what_ran_before_the_power_off(op: Operator) -> None:
    op.primary("n2")
    op.group("app", settings="OfflineDelay=200")
    op.run("group depend app --on writer --start-only")
    op.group("retired", None)
    op.group("partial")
    op.run("resource create partial/off --type dummy")
    op.run("resource create partial/blocked --type dummy")
    op.run("resource depend blocked --on off")
    op.run("resource offline off --wait")
    op.copies("proxy")
    op.run("group offline proxy@n2 --wait")
    op.copies("cache")
    op.run("resource offline cache-r@n1 --wait")
    op.copies("single", "1")
    op.run(f"group offline single@{op.json('group show single')['runs_on'][0]} --wait")
    op.run("group online single --wait")
    before, index = op.running(), op.index()

    assert "--yes" in op.run("cluster stop", 1).stderr
    assert op.running() == before
    assert op.answer("cluster stop", "y") == 0
    order = op.became("Offline", index)
    assert order.index("app-r") < order.index("role") < order.index("db-r@n1")
    assert op.json("cluster stop") == {"outcome": "done", "groups": []}
    assert [w["text"].partition(",")[0] for w in op.json("cluster status")["warnings"]
            if "group" in w["text"]] == ["the cluster is stopped"]
    op.run("attribute set master-db-r=20 --node n3")
    op.cluster.script("stop", "n1")  # Its offline groups get other owners.
    op.cluster.script("kill")
    op.cluster.script("start")
    op.run("wait nodes")
    assert not op.running() and not op.became("Online", index)

    assert op.json("cluster start", at="n1")["outcome"] == "done"
    assert op.running() == before
    order = op.became("Online", index)
    assert sorted(order) == sorted(before)
    assert order.index("db-r@n1") < order.index("role") < order.index("app-r")
    op.run("group offline app --wait")
    assert "nothing was started" in op.run("cluster start").stdout


@pytest.mark.parametrize("power_off", ["kill", "stop"])
def test_start_waits_for_a_node_that_still_boots(op: Operator, power_off: str) -> None:
    op.primary("n1")
    op.group("web")
    before = op.running()
    op.run("cluster stop --yes")
    op.cluster.script(power_off)
    op.cluster.script("start", "n2", "--no-wait")
    op.cluster.script("start", "n3")
    op.run("wait node n3")
    with op.started("cluster start") as start:
        waits = start.stdout and any("waiting for node n1" in line for line in start.stdout)
        op.cluster.script("start", "n1")
        assert start.wait(120) == 0 and waits
    assert op.running() == before


def test_start_promotes_no_other_copy_while_the_primary_is_down(op: Operator) -> None:
    op.primary("n1")
    op.group("web")
    op.run("cluster stop --yes")
    op.cluster.script("stop", "n1")
    op.run("wait node n1 down")
    assert "node n1 is Down" in op.run("cluster start", 1).stdout
    reasons = {g["name"]: g["reason"] for g in op.json("cluster start --yes", 1)["groups"]}
    assert reasons == {"db": None, "web": None, "writer": "primary-unavailable"}
    op.cluster.script("start", "n1")
    op.run("wait nodes")
    op.run("cluster start")
    assert op.running()["role"] == "n1"


def test_a_primary_returns_although_its_group_was_failed(op: Operator) -> None:
    op.primary("n1")
    op.run("resource create writer/exporter --type dummy RestartAction=0")
    op.run("group online writer --wait")
    op.run("resource fail exporter")
    op.run("wait resource exporter failed")
    op.run("wait idle")
    op.run("cluster stop --yes")
    op.run("attribute set master-db-r=20 --node n3")
    op.run("cluster start")
    assert op.running()["role"] == "n1"


def test_no_spare_replaces_a_primary_whose_node_is_late(op: Operator) -> None:
    op.primary("n1")
    for line in ("group set db Copies=2",
                 "group create cache --copies all", "resource create cache/cache-r --type dummy",
                 "group create heads --copies 1",
                 "resource create heads/head --type promotion Of=cache-r",
                 *(f"attribute set master-cache-r={10 - n} --node n{n}" for n in (1, 2, 3)),
                 "group online cache --wait", "group online heads --wait", "wait idle"):
        op.run(line)
    before = op.running()
    op.run("cluster stop --yes")
    op.cluster.script("stop", "n1")
    op.run("wait node n1 down")
    op.run("cluster start --yes", 1)
    without = op.running()
    op.cluster.script("start", "n1")
    op.run("wait nodes")
    assert without == {name: node for name, node in before.items() if node != "n1"}
    op.run("cluster start")
    assert op.running() == before


def test_spares_return_although_the_copies_differ(op: Operator) -> None:
    def desired() -> list[Any]:
        members = [op.json(f"group show db@{n}") for n in op.cluster.names]
        return [[m["spare"], *(o["persistent"] for o in (m, *m["resources"]))] for m in members]

    op.primary("n1")
    for line in ("resource create db/extra --type dummy", "group online db --wait",
                 "resource offline extra@n1 --wait", "resource offline extra@n2 --wait",
                 "group set db Copies=1", "wait idle"):
        op.run(line)
    before = op.running(), desired()
    op.run("cluster stop --yes")
    op.run("node pause n1")
    op.run("cluster start", 1)
    assert not op.running()
    op.run("node resume n1")
    op.run("cluster start")
    assert (op.running(), desired()) == before


def test_only_the_operator_replaces_an_evicted_primary() -> None:
    with Cluster(lease_ms=5000) as cluster:
        op = Operator(cluster)
        op.primary("n1")
        op.run("cluster stop --yes")
        cluster.script("stop", "n1")
        op.run("wait node n1 down")
        op.run("node evict n1 --force")
        assert "holdfast group online writer" in op.run("cluster start", 1).stdout
        assert "role" not in op.running()
        op.run("group online writer --wait")
        op.run("cluster start")


def test_a_killed_stop_is_repeated_without_forgetting(op: Operator, tmp_path: Path) -> None:
    op.group("base")
    op.group("app", "n2")
    op.run("group depend app --on base")
    gate = op.gated("app", tmp_path)
    op.run("cluster maintenance on")
    before = op.running()
    with op.held("cluster stop --yes", gate) as stop:
        stop.kill()
        op.run("cluster stop --yes --timeout 1", 4)
    op.run("cluster stop --yes")
    assert not op.running()
    assert "cluster maintenance off" in op.run("cluster start").stdout
    assert op.running() == before


def test_the_primary_at_its_stop_is_the_one_that_returns(op: Operator, tmp_path: Path) -> None:
    op.primary("n1")
    op.group("app")
    op.run("group depend app --on writer --start-only")
    gate = op.gated("app", tmp_path)
    with op.held("cluster stop --yes", gate) as stop:
        op.run("group move writer --to n2 --wait")
        gate.unlink()
        assert stop.wait(60) == 0
    op.run("attribute delete master-db-r --node n2")
    with op.started("cluster start") as start:
        assert start.stdout and any("group db started" in line for line in start.stdout)
        assert "role" not in op.running()
        op.run("attribute set master-db-r=5 --node n2")
        assert start.wait(60) == 0
    assert op.running()["role"] == "n2"


def test_manual_decisions_after_a_killed_stop_stand(op: Operator, tmp_path: Path) -> None:
    op.group("base")
    op.run("resource create base/off --type dummy")
    op.run("resource offline off --wait")
    op.group("app")
    op.run("group depend app --on base --start-only")
    with op.held("cluster stop --yes", op.gated("app", tmp_path)) as stop:
        stop.kill()
    op.run("group offline base --wait")
    assert "base was taken offline manually" in op.run("cluster stop --yes").stdout
    op.run("cluster start")
    assert set(op.running()) == {"app-r", "gated"}


def test_a_primary_keeps_its_node_while_a_provider_fails(op: Operator) -> None:
    op.primary("n1")
    op.group("base")
    op.run("group depend writer --on base")
    op.run("cluster stop --yes")
    op.run("attribute set master-db-r=20 --node n3")
    op.run("resource set base-r FailOnline=5 RestartAction=0")
    op.run("cluster start", 1)
    op.run("cluster stop --yes")
    op.run("resource set base-r FailOnline=0")
    op.run("cluster start")
    assert op.running()["role"] == "n1"


def test_a_start_supersedes_a_stop_that_still_runs(op: Operator, tmp_path: Path) -> None:
    op.group("base")
    op.group("app")
    op.run("group depend app --on base")
    gate = op.gated("app", tmp_path)
    before = op.running()
    with op.held("--json cluster stop --yes", gate) as stop:
        stop.send_signal(signal.SIGSTOP)
        gate.unlink()
        op.run("cluster start")
        stop.send_signal(signal.SIGCONT)
        assert json.loads(stop.communicate(timeout=60)[0])["outcome"] == "superseded"
    assert op.running() == before


def test_stop_respects_locks_and_the_providers_of_what_keeps_running(op: Operator) -> None:
    op.group("locked", settings="Locked=1")
    op.group("retired")
    op.copies("store")
    op.group("stubborn", settings="StayOnline=5")
    op.run("group depend stubborn --on store")
    before = op.running()
    assert "--wait-for-locks" in op.run("cluster stop --yes", 1).stderr
    assert op.running() == before
    groups = op.json("cluster stop --yes --ignore-locked", 1)["groups"]
    assert {g["name"]: g["reason"] for g in groups if not g["ok"]} == {
        "stubborn": "failed", "store": "dependent-runs"}
    assert set(before) - set(op.running()) == {"locked-r", "retired-r"}

    op.run("group online retired --wait")
    op.run("group offline retired --wait")
    assert "retired was taken offline manually" in op.run("cluster stop --yes", 1).stdout
    op.run("cluster start")
    assert set(before) - set(op.running()) == {"retired-r"}


def test_a_stop_is_shown_and_only_a_start_ends_it(op: Operator, tmp_path: Path) -> None:
    op.group("web")
    op.group("partial")
    op.run("resource create partial/off --type dummy")
    op.run("resource offline off --wait")
    op.copies("proxy")
    before, exported = op.running(), op.run("export").stdout
    op.run("cluster stop --yes")
    for line, status in (("cluster status", 0), ("watch --once", 0), ("why web", 0),
                         ("why proxy", 0), ("why n1", 0), ("cluster validate", 1),
                         ("cluster drill n1 --yes", 1),
                         ("cluster roll --dry-run --until exit -- true {node}", 0)):
        done = op.run(line, status)
        assert "holdfast cluster start" in " ".join((done.stdout + done.stderr).split()), line
    assert "0 of 5 groups healthy" in op.run("watch --once").stdout
    assert op.run("export").stdout == exported

    index, file = op.index(), tmp_path / "cluster.toml"
    file.write_text(exported + """
        [group.partial.resource.added]
        type = "dummy"
        [group.new]
        state = "online"
        resource.new-r.type = "dummy"
        """)
    unmet = {u["name"]: u["text"] for u in op.json(f"apply {file}")["unmet"]}
    assert set(unmet) == {"web-r", "partial-r", "added", "proxy-r", "new-r"}
    assert {name for name, text in unmet.items() if text.endswith("again")} == {"added", "new-r"}
    assert "cluster is stopped" in op.run(f"apply {file} --wait", 1).stderr.splitlines()[-2]
    assert not op.became("OnlinePending", index)
    (tmp_path / "off.toml").write_text(
        'group.web = {state = "offline", resource.web-r.type = "dummy"}')
    assert "`holdfast group offline web`" in op.run(f"plan {tmp_path}/off.toml").stderr
    (tmp_path / "off.toml").write_text(
        'group.web.resource.idle = {type = "dummy", state = "offline"}')
    assert "`holdfast resource offline idle`" in op.run(f"plan {tmp_path}/off.toml", 5).stderr

    assert "cluster is stopped" in op.run("group online web --wait").stderr
    assert "partly stopped" in op.run("cluster status").stdout
    op.run("cluster start")
    assert op.running() == before and op.json("cluster status")["modes"] == []
    op.run(f"apply {file} --wait")
    assert set(op.running()) == {*before, "added", "new-r"}


def test_start_undoes_no_offline_that_came_after_the_stop(op: Operator) -> None:
    op.primary("n1")
    for name in ("writer", "retired", "partial"):
        if name != "writer":
            op.group(name)
        op.run(f"resource create {name}/{name}-extra --type dummy")
        op.run(f"group online {name} --wait")
    op.run("resource create partial/off --type dummy")
    op.run("resource offline off --wait")
    op.copies("proxy")
    op.copies("cache")
    before = op.running()
    op.run("cluster stop --yes")
    op.run("attribute set master-db-r=20 --node n3")
    for line in ("group offline retired", "resource offline partial-extra", "group offline cache",
                 "resource offline writer-extra", "group offline proxy@n2"):
        op.run(f"{line} --wait")
    for name in ("retired", "cache"):
        op.run(f"resource create {name}/{name}-new --type dummy")
    op.run("cluster stop --yes")
    index = op.index()
    assert "group proxy@n2 was taken offline" in op.run("cluster start").stdout
    kept = {"retired-r", "retired-extra", "partial-extra", "writer-extra", "proxy-r@n2",
            *(f"cache-r@{n}" for n in op.cluster.names)}
    assert op.running() == {name: node for name, node in before.items() if name not in kept}
    assert not kept & set(op.became("OnlinePending", index))
    assert op.json("cluster status")["modes"] == []
    op.run("cluster stop --yes")
    assert "taken offline" not in op.run("cluster start").stdout


def test_start_undoes_no_offline_that_comes_while_the_stop_runs(op: Operator,
                                                                tmp_path: Path) -> None:
    op.group("base")
    op.group("app")
    op.run("group depend app --on base --start-only")
    gate = op.gated("app", tmp_path)
    with op.held("cluster stop --yes", gate) as stop:
        op.run("group offline base --wait")
        gate.unlink()
        assert stop.wait(60) == 0
    op.run("cluster start")
    assert set(op.running()) == {"app-r", "gated"}


def test_a_restart_starts_once_what_ran_and_nothing_else(op: Operator) -> None:
    op.group("web", None)
    assert "group online web" in op.run("group restart web", 1).stderr
    for name in ("disk", "server", "off"):
        op.run(f"resource create web/{name} --type dummy")
    op.run("resource depend server --on '[web-r] and [disk]'")
    op.run("group online web --node n1 --wait")
    op.group("client", "n2", "OnlineDelay=200")
    op.group("idle", None)
    op.run("group depend client --on web")
    op.run("group depend idle --on web")
    before, index = op.running(), op.index()
    assert op.json("group restart web")["dependents"] == [
        {"name": "client", "state": "Online", "owner": "n2"}]
    assert sorted(op.became("Online", index)) == sorted(before) and op.running() == before

    op.run("resource offline off --wait")
    op.run("node pause n1")
    op.copies("proxy")
    before, index = op.running(), op.index()
    assert "restarted, and PartialOnline on n1" in op.run("group restart web").stdout
    op.run("group restart proxy")
    assert set(op.became("Online", index)) == set(before) and op.running() == before

    op.run("resource set server FailOnline=5 RestartAction=0")
    assert op.json("group restart web", 1)["outcome"] == "failed"


def test_an_interrupted_restart_finishes_or_is_reported(op: Operator, tmp_path: Path) -> None:
    op.group("web")
    gate = op.gated("web", tmp_path)
    before = op.running()
    with op.held("group restart web", gate) as restart:
        restart.terminate()
        gate.unlink()
        assert "the restart goes on" in restart.communicate(timeout=60)[0]
    assert restart.returncode == 0 and op.running() == before

    gate.touch()
    gate.with_suffix(".reached").unlink()
    with op.held("group restart web", gate) as restart:
        restart.kill()
    op.run("wait idle")
    status = op.json("cluster status")
    assert any("web" in w["text"] for w in status["warnings"]), status["warnings"]


def test_a_restart_does_not_undo_an_offline(op: Operator, tmp_path: Path) -> None:
    op.run("group create web")
    with op.held("group restart web", op.gated("web", tmp_path)) as restart:
        op.run("resource offline gated --force")
        assert restart.wait(60) == 1
    assert not op.running()


def test_a_group_is_deleted_with_its_resources_only_on_request(op: Operator) -> None:
    op.group("web")
    op.run("resource create web/server --type dummy")
    op.run("resource depend server --on web-r")
    op.copies("client")
    op.run("group online web --wait")
    op.run("group depend client --on web")
    before = op.running()
    assert "--with-resources" in op.run("group delete client", 1).stderr
    assert "--yes" in op.run("group delete client --with-resources", 1).stderr
    for refused in ("web", "missing", "client@n1"):
        op.run(f"group delete {refused} --with-resources --yes", 1)
    assert op.running() == before
    assert op.json("group delete client --with-resources --yes")["applied"]
    assert "group web: deleted" in op.run("group delete web --with-resources --yes").stdout
    assert op.json("group list") == op.json("resource list") == []


def test_version_needs_neither_quorum_nor_a_cluster(op: Operator) -> None:
    own = op.run("--version").stdout
    shown = op.json("version")
    assert shown["cluster"]["level"] == op.json("cluster status")["level"]
    assert [n["version"].split()[0] for n in shown["cluster"]["nodes"]] == [shown["client"]] * 3
    op.cluster.script("stop", "n1")
    op.cluster.script("kill", "n2")
    assert "functional level" in op.run("version").stdout
    assert op.run("version", at="n1").stdout == own
    assert op.json(f"version --socket {op.cluster.socket('n1')}", 3)["cluster"] is None
    op.cluster.script("start")
    op.run("wait nodes")


def test_a_single_copy_is_promoted_again_after_its_rolling_restart(op: Operator) -> None:
    op.run("group create db --copies all")
    op.run("resource create db/db-r --type dummy")
    op.run("resource set db-r PromoteDelay=2000")
    op.run("resource owners db-r set n1")
    op.run("group create writer")
    op.run("resource create writer/role --type promotion Of=db-r")
    op.run("attribute set master-db-r=10 --node n1")
    op.run("group online db --wait")
    op.run("group online writer --node n1 --wait")
    op.run("resource restart db-r --rolling")
    assert op.running()["role"] == "n1"
