"""Rolls and drills over REST and in the console. tests/system/cluster/ tests their rules."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from browser import DIALOG, Browser
from console import Web, WebCluster
from described import PREFIX, Described, process
from harness import BIN, wait_for
from visitor import card

pytestmark = pytest.mark.xdist_group("web-roll-and-drill")
ROLL = "/cluster/roll"
CONTINUE, ABORT = f"{ROLL}/continue", f"{ROLL}/abort"
DRILL = "/nodes/n2/drill"
QUICK = {"settle": "0"}


@pytest.fixture
def api(cluster: WebCluster, web: Web, tmp_path: pathlib.Path) -> Iterator[Described]:
    """The group shop runs on n2. A start of it is not over while the file `gate` exists."""
    api = Described(web)
    server = {"name": "server", **process(ReadyCommand=f"test ! -e {tmp_path}/gate")}
    api("PUT", "/groups/shop", {"resources": [server]})
    api.run("POST", "/groups/shop/online", {"node": "n2"})
    yield api
    (tmp_path / "gate").unlink(missing_ok=True)
    api("POST", ABORT, {"force": True})
    for node in paused(api):
        api("POST", f"/nodes/{node}/resume")
    wait_for(lambda: not api.get("/operations"))
    cluster.cli("n1", "group", "offline", "shop", "--wait")
    cluster.cli("n1", "group", "delete", "shop", "--with-resources", "--yes")


def paused(api: Described) -> list[str]:
    return [node["name"] for node in api.get("/nodes") if node["paused"]]


def owner(api: Described) -> str:
    return str(api.get("/groups/shop")["owner"])


def refusal(api: Described, target: str, body: Any, status: int = 409) -> str:
    return str(api("POST", target, body, status=status).json["reason"])


def command(cluster: WebCluster, *words: str) -> list[str]:
    return [str(BIN / "holdfast"), "--socket", str(cluster.socket("n1")), "--json", "cluster",
            *words]


def outcome_of_drill(web: Web) -> Any:
    return web.get(PREFIX + DRILL).json.get("outcome")


@contextlib.contextmanager
def drilling(api: Described, web: Web, body: Any) -> Iterator[None]:
    """Begins the drill of n2, and closes the connection when the block is entered."""
    with contextlib.closing(web.connect()) as connection:
        connection.request("POST", PREFIX + DRILL, json.dumps(body),
                           {"Content-Type": "application/json"})
        wait_for(lambda: paused(api) == ["n2"])
        assert outcome_of_drill(web) == "running"
    yield


def test_a_roll_hands_over_one_node_at_a_time(cluster: WebCluster, api: Described) -> None:
    options = {**QUICK, "until": "exit", "nodes": ["n2", "n3"]}
    for body in ({"command": ["reboot"]}, {"until": "never"}, {"nodes": "n2"}, {"nodes": []},
                 {"nodes": ["n9"]}, {"settle": "10"}, {"settle": "1min", "timeout": "30s"}):
        api("POST", ROLL, body, status=400)
    assert refusal(api, CONTINUE, {}) == "no-roll"
    assert len(api("POST", f"{ROLL}?dry_run=true", options).json["lines"]) == 2
    assert api.get(ROLL)["state"] == "none"

    first = api("POST", ROLL, options).json["node"]
    second, = {"n2", "n3"} - {first}
    assert paused(api) == [first] != [owner(api)]
    assert f"at {first}" in api.get("/status")["modes"][0]["text"]
    assert refusal(api, ROLL, options) == "roll-exists"
    assert refusal(api, CONTINUE, {"done": second}) == "not-awaited"
    rival = subprocess.run(command(cluster, "roll", "--continue", "--", "true", "{node}"),
                           capture_output=True, text=True, check=False)
    assert json.loads(rival.stderr)["reason"] == "roll-running"
    api("POST", f"{CONTINUE}?dry_run=true", {"done": first})
    api("POST", f"{ABORT}?dry_run=true")
    assert api("POST", CONTINUE).json["node"] == first

    elsewhere = Described(cluster.web("n2"))
    for _ in range(2):  # The repeat must not pass for the end of the second node's work.
        roll = elsewhere("POST", CONTINUE, {"done": first}).json
        assert (roll["state"], roll["node"], roll["done"]) == ("waiting", second, [first])
        assert paused(api) == [second] and roll["warnings"] == []
    api("POST", f"/nodes/{second}/resume")
    assert "was resumed" in api.get(ROLL)["warnings"][0]
    assert api("POST", CONTINUE, {"done": second}).json["state"] == "finished"
    assert (paused(api), api.get("/status")["modes"]) == ([], [])


def test_a_roll_outlives_the_server_and_daemon_of_its_node(cluster: WebCluster,
                                                           api: Described) -> None:
    def returning(web: Web) -> Any:
        answer = pool.submit(web.post, PREFIX + CONTINUE, {"done": "n2"})
        wait_for(lambda: {"state": "running", "step": "return"}.items() <= api.get(ROLL).items())
        return answer

    with Web(cluster, "n2") as own, ThreadPoolExecutor() as pool:
        Described(own)("POST", ROLL, {**QUICK, "until": "restart", "nodes": ["n2"]})
        answer = returning(own)
        assert refusal(api, CONTINUE, {"done": "n2"}) == "roll-running"
        own.stop()
        assert answer.result().status == 504
        assert (api.get(ROLL)["reason"], paused(api)) == ("interrupted", ["n2"])
        own.start()
        answer = returning(own)
        cluster.script("stop", "n2")
        cluster.script("start", "n2")
        assert answer.result().json["state"] == "finished"
    assert (owner(api), paused(api)) == ("n2", [])


def test_an_abort_stops_a_request_but_not_a_command(cluster: WebCluster, api: Described) -> None:
    api("POST", ROLL, {**QUICK, "until": "restart", "nodes": ["n2"]})
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(refusal, api, CONTINUE, {"done": "n2"})
        wait_for(lambda: api.get(ROLL)["step"] == "return")
        assert "stays paused" in api("POST", ABORT).json["warnings"][0]
        assert answer.result() == "roll-taken"
    assert (api.get(ROLL)["state"], paused(api)) == ("none", ["n2"])

    words = ["roll", "--settle", "0", "--until", "exit", "--nodes", "n2", "--", "sh", "-c",
             "read -r _ # {node}"]
    with subprocess.Popen(command(cluster, *words), stdin=subprocess.PIPE) as roll:
        wait_for(lambda: api.get(ROLL)["step"] == "command")
        assert api.get(ROLL)["state"] == "running"
        assert refusal(api, ABORT, {}) == refusal(api, CONTINUE, {"done": "n2"}) == "roll-running"
    assert roll.returncode == 1 and api.get(ROLL)["reason"] == "command-failed"
    assert refusal(api, CONTINUE, {"done": "n2"}) == "not-awaited"
    assert api("POST", CONTINUE, QUICK).json["state"] == "waiting"


def test_a_reader_may_only_look(cluster: WebCluster, api: Described) -> None:
    with Web(cluster, "n1", anonymous="read") as web:
        reader = Described(web)
        assert reader.get(ROLL)["state"] == "none"
        assert len(reader("POST", f"{ROLL}?dry_run=true").json["lines"]) == 3
        assert "shop moves to" in reader("POST", f"{DRILL}?dry_run=true").json["lines"][0]
        reader("GET", DRILL, status=404)
    assert (api.get(ROLL)["state"], paused(api)) == ("none", [])


def test_a_drill_reports_as_the_command_does(cluster: WebCluster, api: Described) -> None:
    def without_times(report: Any) -> Any:
        for group in report["groups"]:
            assert group.pop("downtime_away_ms") >= 0 <= group.pop("downtime_back_ms")
        return report

    api("POST", "/nodes/n9/drill", status=404)
    api("POST", DRILL, {"settle": "soon"}, status=400)
    report = api("POST", DRILL, QUICK, Idempotency_Key="once").json
    api("POST", DRILL, QUICK, Idempotency_Key="once", status=504)
    assert api.get(DRILL) == report and report["groups"][0]["reason"] == "passed"
    printed = json.loads(subprocess.check_output(
        command(cluster, "drill", "n2", "--yes", "--settle", "0")))
    assert without_times(printed).items() <= without_times(report).items()


def test_the_drill_of_a_group_runs_no_command(api: Described) -> None:
    drill = "/groups/shop/drill"
    api("POST", drill, {**QUICK, "check": "true"}, status=400)
    report = api("POST", drill, {**QUICK, "to": "n3"}).json
    assert (report["groups"][0]["away"]["owner"], owner(api), paused(api)) == ("n3", "n2", [])
    assert api.get(drill) == api("POST", f"{drill}/cancel").json == report


def test_an_interrupted_drill_leaves_the_node_paused(api: Described, web: Web) -> None:
    def check_and_undo() -> None:
        wait_for(lambda: outcome_of_drill(web) == "interrupted")
        assert paused(api) == ["n2"] and api.get(DRILL)["groups"][0]["reason"] == "unfinished"
        assert refusal(api, DRILL, QUICK) == "cluster-node-paused"  # drill.js relies on it.
        wait_for(lambda: owner(api) != "n2" and not api.get("/operations"))
        api("POST", "/nodes/n2/resume", {"failback": "now"})
        wait_for(lambda: owner(api) == "n2" and not api.get("/operations"))

    with drilling(api, web, {"settle": "1h"}):
        check_and_undo()
    with drilling(api, web, {"settle": "1h", "unattended": True}):
        api("POST", f"{DRILL}/cancel?dry_run=true")
        wait_for(lambda: "watching the groups" in api.get(DRILL)["text"])
        assert "another drill" in api("POST", "/nodes/n3/drill", status=409).json["detail"]
        assert api("POST", f"{DRILL}/cancel").json["outcome"] == "running"
        check_and_undo()


def test_the_drill_of_the_servers_node_needs_no_client(cluster: WebCluster, api: Described,
                                                       tmp_path: pathlib.Path) -> None:
    own = cluster.web("n2")
    (tmp_path / "gate").touch()
    with drilling(api, own, QUICK):
        (tmp_path / "gate").unlink()
        wait_for(lambda: outcome_of_drill(own) != "running")
    assert (outcome_of_drill(own), owner(api), paused(api)) == ("done", "n2", [])


def test_the_console_drills_and_rolls(api: Described, web: Web, tmp_path: pathlib.Path) -> None:
    with Browser() as page:
        page.open(web)
        (tmp_path / "gate").touch()
        page.press("n2", within=card("n2"))
        page.press("Drill…")
        page.wait_text("shop moves to", within=DIALOG)
        page.press("Drill n2")
        page.wait_text("draining n2", within="#outcomes")
        page.press("Cancel", within="#outcomes")
        page.wait_text("has paused the node", within="#outcomes")
        (tmp_path / "gate").unlink()
        wait_for(lambda: not api.get("/operations"))

        page.press("Update the nodes in turn…", within="#legend")
        page.wait_text("n2: would drain", within=DIALOG)
        page.press("Begin the roll")
        page.wait_text("To do", within=DIALOG)
        api("POST", f"{ROLL}/abort")
        page.wait_text("No roll is in progress", within=DIALOG)
        page.press("Close")

        api("POST", ROLL, {**QUICK, "nodes": ["n2", "n3"]})
        page.press("Show the roll", within="#legend")
        page.press("Done, and n2 needs no reboot")
        page.wait_text("n3 is drained", within=DIALOG)
        page.press("Give up…")
        page.press("Give the roll up")
        page.wait_text("No roll is in progress", within=DIALOG)
    assert paused(api) == ["n2", "n3"]
