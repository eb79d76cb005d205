"""The console runs the job of a timer. That needs systemd, and so a machine."""

import pytest

from browser import DIALOG
from console import Web
from filling import FormBrowser
from hosts import cluster, wait_for


@pytest.mark.long
def test_an_operator_runs_a_job_now():
    with cluster(1) as (n1,):
        n1.write("/etc/systemd/system/report.timer", "[Timer]\nOnCalendar=yearly\n")
        n1.write("/etc/systemd/system/report.service",
                 "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo run >>/tmp/runs; exit 3'\n")
        n1.sh("holdfast group create jobs; holdfast resource create jobs/other --type dummy; "
              "holdfast resource create jobs/report --type systemd:report.timer; "
              "holdfast group online jobs --wait")
        web = Web(None, "n1", anonymous="operate")
        web.socket = n1.path("/run/holdfast/api.sock")
        with web, FormBrowser() as page:
            assert web.post("/api/v1/resources/other/run", {}).status == 400
            page.open(web)
            page.press("jobs", within="#places")
            page.press("report")
            page.press("Run now…")
            page.wait_text("Run the job report now?", "holdfast resource run report", within=DIALOG)
            page.look_at("run-now")
            page.press("Run the job report now")
            page.wait_text("exited with status 3", within="#care")
            page.wait_text("has failed", "status 3", within="#outcomes")
            page.wait_count("#places [data-focus=jobs][data-mark=warning]", 1)
            page.wait_text("A run of the job report failed", "status 3", within="#stories")
            page.look_at("failed-job")
            page.press("jobs", within="#places")
            page.press("report")
            page.wait_text("in group jobs", within=DIALOG)
            assert page.count(f"{DIALOG} h2 [data-mark=warning]") == 1
            page.look_at("failed-job-dialog")
            job = wait_for(lambda: web.get("/api/v1/resources/report").json["job"], "the result")
            assert job["request"] == "failed" and "status 3" in job["failure"]
        assert n1.sh("cat /tmp/runs") == "run"
