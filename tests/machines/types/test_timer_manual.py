"""Types in docs/how-to/run-a-job-once.md."""
import pytest
from hosts import Host, cluster
from typed_pages import Page, machine_shell
from waiting import wait_for

pytestmark = pytest.mark.long


def count_runs(nodes: list[Host]) -> int:
    return sum(node.sh("journalctl -u report.service").count("The report is done.")
               for node in nodes)


def test_the_job_runs_on_one_node_and_a_failure_is_reported() -> None:
    with cluster(2) as nodes, Page("how-to/run-a-job-once.md", varying=[r"\bn[12]\b"]) as page:
        shells = [machine_shell(node.machine.try_run) for node in nodes]
        for shell in shells:
            page.type(shell, "chmod")
            page.type(shell, "OnCalendar")
        page.type(shells[0], "group create")
        page.type(shells[1], "resource run")
        page.type(shells[0], "resource show", repeat=True)
        wait_for(lambda: count_runs(nodes) == 1, "the journals have one run")

        for node in nodes:
            node.sh("echo exit 1 >>/usr/local/bin/report")
        assert not nodes[0].succeeds("holdfast resource run report --wait")
        page.type(shells[0], "holdfast status", repeat=True)
