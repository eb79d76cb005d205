"""cluster.validate: its time, and what becomes of checks that do not answer.

tests/machines/types/test_validate.py plants the faults.
"""
import concurrent.futures
import contextlib
import json
import time
from typing import Any

import pytest
from fence_devices import make_devices
from harness import QUIET, Client, Cluster, wait_for, wait_for_reports

long = pytest.mark.skipif(not QUIET, reason="only with HOLDFAST_TEST_LONG")

ONE_SESSION = """#!/bin/sh
grep -q action=status || exit 0
mkdir $0.session && sleep 0.1 && rmdir $0.session
"""


def validate(c: Cluster, seconds: int = 100) -> Any:
    done = c.cli("n1", "--json", "--timeout", str(seconds), "cluster", "validate", check=False)
    answer = json.loads(done.stdout)
    assert done.returncode == (0 if answer["ok"] else 1)
    return answer


def problems(answer: Any) -> set[tuple[str, str, str]]:
    return {(f["reason"], f["node"], f["subject"]) for f in answer["findings"]
            if f["severity"] != "notice"}


def test_a_hundred_resources_and_a_device_with_one_session_pass() -> None:
    with Cluster(lease_ms=10000) as c, contextlib.closing(Client(c)) as client:
        wait_for_reports(c)
        agent = c.dir / "fence_one_session"
        agent.write_text(ONE_SESSION)
        agent.chmod(0o755)
        c.cli("n1", "fence", "create", "pdu", f"agent={agent}")
        for node in c.names:
            c.cli("n1", "fence", "level", node, "1", f"pdu:{node}")
        c.cli("n1", "group", "create", "web")
        for i in range(100):
            assert client.change("resource.create", group="web", name=f"r{i}", type="process",
                                 properties={"CommandLine": "sleep 9999"}) == 0
        begun = time.monotonic()
        answer = validate(c)
        print(f"100 resources on 3 nodes: {(seconds := time.monotonic() - begun):.2f} s")
        assert not problems(answer) and (seconds < 10 or not QUIET)
        assert [(n["resources"], n["fence_devices"]) for n in answer["nodes"]] == [(100, 2)] * 3
        c.cli("n2", "resource", "set", "r99", "User=absent")
        text = c.cli("n1", "--timeout", "100", "cluster", "validate", check=False).stdout
        assert "Node n3 could not start resource r99 of group web: the user absent" in text
        assert "  fix: " in text and "found 3 problems" in text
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
