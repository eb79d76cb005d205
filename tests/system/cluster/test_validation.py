"""cluster.validate: its time, and what becomes of checks that do not answer.

tests/machines/types/test_validate.py plants the faults.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from fence_devices import make_devices
from harness import QUIET, Client, Cluster, wait_for, wait_for_reports
from validation import undisturbed

long = pytest.mark.long

ONE_SESSION = """#!/bin/sh
grep -q action=status || exit 0
exec flock -n $0 sleep 0.1
"""
# Each action keeps the only session, and leaves a file once it has got it.
BUSY_DEVICE = """#!/bin/sh
action=$(sed -n s/^action=//p)
[ $action = metadata ] || flock $0 sh -c ">$0.$action; while [ -e $0 ]; do sleep 1; done"
"""
# Powering on never finishes.
REBOOTING_DEVICE = """#!/bin/sh
case $(sed -n s/^action=//p) in
on) >$0.on; exec sleep 999 ;;
status) [ -e $0.on ] || exit 2; exit 1 ;;
esac
"""
# The first validate-all on n2 waits for a child, which holds the lock that a start needs.
SLOW_AGENT = """#!/bin/sh
own=$OCF_ROOT/$HOLDFAST_NODE
case $1 in
meta-data) echo '<resource-agent name="slow"><parameters/>
    <actions><action name="validate-all" timeout="20s"/></actions></resource-agent>' ;;
validate-all)
    [ $HOLDFAST_NODE != n2 ] || [ -e $own.busy ] || flock $own.lock sh -c ">$own.busy; sleep 60"
    exit 0 ;;
start) flock -w 20 $own.lock touch $own.runs ;;
stop) rm -f $own.runs ;;
monitor) [ -e $own.runs ] || exit 7 ;;
esac
"""


def validate(c: Cluster, seconds: int = 100, at: str = "n1") -> Any:
    done = c.cli(at, "--json", "--timeout", str(seconds), "cluster", "validate", check=False)
    answer = json.loads(done.stdout)
    assert done.returncode == (0 if answer["ok"] else 1)
    return answer


def problems(answer: Any) -> set[tuple[str, str, str]]:
    return {(f["reason"], f["node"], f["subject"]) for f in answer["findings"]
            if f["severity"] != "notice"}


def add_device(c: Cluster, script: str, *nodes: str) -> pathlib.Path:
    agent = pathlib.Path(c.dir, "fence_pdu")
    agent.write_text(script)
    agent.chmod(0o755)
    c.cli("n1", "fence", "create", "pdu", f"agent={agent}", "FenceTimeout=200000")
    for node in nodes:
        c.cli("n1", "fence", "level", node, "1", f"pdu:{node}")
    return agent


def test_concurrent_validations_take_turns_at_a_device() -> None:
    with Cluster(lease_ms=10000) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        add_device(c, ONE_SESSION, *c.names)
        for answer in pool.map(lambda n: undisturbed(lambda: validate(c, at=n)),
                               ("n1", "n1", "n2")):
            assert not problems(answer)
            assert [n["fence_devices"] for n in answer["nodes"]] == [2] * 3


@long
@pytest.mark.parametrize("victim", ["holder", "leader"])
def test_a_turn_at_the_devices_outlasts_a_lost_node(victim: str) -> None:
    with Cluster(lease_ms=10000) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        holder = min(c.followers())  # The called node tests first.
        (leader,) = set(c.names) - set(c.followers())
        agent = add_device(c, "#!/bin/sh\ngrep -q action=status && mkdir $0.first && "
                              "exec sleep 999\nexit 0\n", leader)
        running = pool.submit(validate, c, 20, at=holder)
        wait_for(agent.with_suffix(".first").exists)
        c.script("kill", holder if victim == "holder" else leader)
        answer = validate(c, at=leader) if victim == "holder" else running.result()
        assert sum(n["fence_devices"] for n in answer["nodes"]) == (1 if victim == "holder" else 2)


@pytest.mark.quiet
def test_a_hundred_resources_and_a_device_with_one_session_pass() -> None:
    with Cluster(lease_ms=10000) as c, contextlib.closing(Client(c)) as client:
        wait_for_reports(c)
        add_device(c, ONE_SESSION, *c.names)
        c.cli("n1", "group", "create", "web")
        for i in range(100):
            assert client.change("resource.create", group="web", name=f"r{i}", type="process",
                                 properties={"CommandLine": "sleep 9999"}) == 0
        begun = time.monotonic()
        answer = undisturbed(lambda: validate(c))
        print(f"100 resources on 3 nodes: {(seconds := time.monotonic() - begun):.2f} s")
        assert not problems(answer) and (seconds < 10 or not QUIET)
        assert [(n["resources"], n["fence_devices"]) for n in answer["nodes"]] == [(100, 2)] * 3
        c.cli("n2", "resource", "set", "r99", "User=absent")
        text = wait_for(lambda: "found 3 problems" in (
            out := c.cli("n1", "--timeout", "100", "cluster", "validate", check=False).stdout)
            and out, 120)
        assert "Node n3 could not start resource r99 of group web: the user absent" in text
        assert "  fix: " in text
        c.script("stop", "n3")
        assert ("not-checked", "n3", "n3") in problems(validate(c))


@long
def test_what_does_not_answer_does_not_pass() -> None:
    with Cluster(lease_ms=10000) as c, contextlib.closing(Client(c)) as client:
        wait_for_reports(c)
        make_devices(c, client, pdu={"mode": "hang", "FenceTimeout": "200000"})
        c.cli("n1", "fence", "level", "n1", "1", "pdu")
        wait_for(lambda: '"subject": "pdu"' in c.cli("n1", "--json", "--timeout", "2", "cluster",
                                                     "validate", check=False).stdout)
        (c.dir / "pdu/log").unlink(missing_ok=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(validate, c)
            wait_for((c.dir / "pdu/log").exists)
            c.script("stop", "n2")
            c.script("kill", "n3")
            assert {("not-checked", n, n) for n in ("n2", "n3")} <= problems(running.result())
        answer = wait_for(lambda: (a := validate(c))["findings"][0]["reason"] == "no-quorum" and a)
        assert [n["checked"] for n in answer["nodes"]] == [True, False, False]


@pytest.fixture
def slow(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    agent = tmp_path / "resource.d/site/slow"
    agent.parent.mkdir(parents=True)
    agent.write_text(SLOW_AGENT)
    agent.chmod(0o755)
    monkeypatch.setenv("OCF_ROOT", str(tmp_path))
    with Cluster(lease_ms=10000) as c:
        wait_for_reports(c)
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/app", "--type", "ocf:site:slow")
        yield c


def assert_gives_way(cause: str, play: Callable[[], list[str]]) -> None:
    """`play` returns the texts of the findings. On a slow machine, a check may time out before it
    has to give way. That shows nothing, so it is played again."""
    for _ in range(1 if QUIET else 5):
        texts = play()
        assert texts
        if all(cause in text for text in texts):
            return
    pytest.fail(f"no check gave way with {cause!r}: {texts}")


def test_an_agent_and_its_children_give_way_to_a_start(slow: Cluster,
                                                       tmp_path: pathlib.Path) -> None:
    def play() -> list[str]:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(validate, slow)
            wait_for((tmp_path / "n2.busy").exists)
            slow.cli("n1", "group", "online", "web", "--node", "n2", "--wait")
            assert (tmp_path / "n2.runs").exists()
            (text,) = (f["text"] for f in running.result()["findings"]
                       if (f["node"], f["subject"]) == ("n2", "app"))
        slow.cli("n1", "group", "offline", "web", "--wait")
        (tmp_path / "n2.busy").unlink()
        return [text]

    assert_gives_way("began to start", play)


@long
def test_a_daemon_stops_in_order_during_its_own_validation(slow: Cluster,
                                                           tmp_path: pathlib.Path) -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(slow.cli, "n2", "--timeout", "10", "cluster", "validate", check=False)
        wait_for((tmp_path / "n2.busy").exists)
        slow.script("stop", "n2")
    subprocess.run(["flock", "-w", "20", tmp_path / "n2.lock", "true"], check=True)


def interrupt_a_status_request(cause: str) -> list[str]:
    with Cluster(lease_ms=10000) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        wait_for_reports(c)
        target = max(c.followers())
        agent = add_device(c, BUSY_DEVICE, target)
        running = pool.submit(validate, c)
        wait_for(agent.with_suffix(".status").exists)
        if cause == "no quorum":
            c.script("kill", "n2")
            c.script("kill", "n3")
        else:
            # Fencing fails before it uses the device if another voter is slow to answer.
            wait_for(lambda: c.cli("n1", "fence", "node", target, check=False)
                     and agent.with_suffix(".off").exists())
        return [f["text"] for f in running.result()["findings"] if f["subject"] == "pdu"]


@pytest.mark.parametrize("cause", ["is being fenced", pytest.param("no quorum", marks=long)])
def test_a_status_request_gives_way_to_fencing(cause: str) -> None:
    """A node without quorum would not learn that the others have begun to fence."""
    assert_gives_way(cause, lambda: interrupt_a_status_request(cause))


@long
def test_no_status_request_disturbs_the_power_on_of_a_reboot() -> None:
    with Cluster(lease_ms=10000) as c:
        target = max(c.followers())
        agent = add_device(c, REBOOTING_DEVICE, target)
        c.script("kill", target)
        c.cli("n1", "fence", "node", target, "reboot")
        wait_for(agent.with_suffix(".on").exists)
        assert {p for p in problems(validate(c)) if "pdu" in p} == {("not-checked", target, "pdu")}
