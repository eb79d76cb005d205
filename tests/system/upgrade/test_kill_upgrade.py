"""The instruction `kill` beside a monitor that does not know it for OCF agents."""

import pathlib

import pytest
from harness import ROOMY_LEASE_MS
from mixed import NEW, Mixed, below_level_6, from_level_5

AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Flag"><actions>
    <action name="start"/></actions></resource-agent>' ;;
start) touch $0.up ;;
stop) rm -f $0.up ;;
monitor) test -e $0.up || exit 7 ;;
esac
"""


@from_level_5
@below_level_6
def test_a_kill_is_refused_until_the_upgrade_is_complete(
        tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    agent = tmp_path / "resource.d/test/Flag"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    monkeypatch.setenv("OCF_ROOT", str(tmp_path))
    with Mixed(1, lease_ms=ROOMY_LEASE_MS) as c:
        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/r", "--type", "ocf:test:Flag")
        c.take_over("n1", NEW)
        c.cli("n1", "group", "online", "g", "--wait")
        failed = c.cli("n1", "group", "offline", "g", "--set", "ocf=kill", "--wait", check=False)
        assert failed.returncode != 0 and "needs functional level 6" in failed.stderr
        assert agent.with_suffix(".up").exists()
