"""The main job: a group goes offline through any node, and its resource gets the instruction."""
from harness import ROOMY_LEASE_MS, Cluster

SERVICE = """#!/bin/sh
case $1 in
online) touch "$0.up" ;;
offline) echo "$HOLDFAST_INSTRUCTION" >"$0.instruction"; rm "$0.up" ;;
terminate) rm -f "$0.up" ;;
*) test -e "$0.up" ;;
esac
"""


def test_the_instruction_arrives_through_each_node(tmp_path):
    script = tmp_path / "service"
    script.write_text(SERVICE)
    script.chmod(0o755)
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        c.cli("n1", "group", "create", "work")
        c.cli("n1", "resource", "create", "work/service", "--type", "script",
              f"ScriptFilepath={script}")
        for number, node in enumerate(c.names, 7):
            c.cli(node, "group", "online", "work", "--node", "n1", "--wait")
            assert (tmp_path / "service.up").exists()
            c.cli(node, "group", "offline", "work", "--set", f"script={number}", "--wait")
            assert (tmp_path / "service.instruction").read_text() == f"{number}\n"
            assert not (tmp_path / "service.up").exists()
            assert {c.json(n, "group", "show", "work")["state"] for n in c.names} == {"Offline"}
