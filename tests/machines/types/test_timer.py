"""Timers as resources. Machines share one clock, so tests move the record of the last run."""
import itertools
import json
import time
from collections.abc import Iterator

import pytest
from hosts import Host, cluster, wait_for

pytestmark = pytest.mark.safety
numbers = itertools.count(1)
YEARLY = "OnCalendar=yearly\nPersistent=true"
EACH_SECOND = "OnCalendar=*:*:*"
# A run notes its node and what the cluster has stored. It lasts while NAME.hold exists.
SCRIPT = """#!/bin/sh
stored=$(holdfast attribute list | grep -w "last-run-$(cat $0.id)" | grep -c " running=[1-9]")
echo $(hostname) $stored >>$0.runs
while test -e $0.hold; do sleep 0.05; done
test ! -e $0.fail || { echo it went wrong; sleep 0.2; exit 1; }
"""
# A step notes its name and its node. It lasts while NAME-STEP.hold exists.
STEP = """#!/bin/sh
echo $1@$(hostname) >>$0.log
while test -e ${0%-step}-$1.hold; do sleep 0.05; done
test ! -e ${0%-step}-$1.fail
"""


class Job:
    """A timer on all nodes, and a resource for it in a group of its own."""

    def __init__(self, nodes: list[Host], timer: str, service: str | None = "Type=oneshot"):
        self.name, self.node = f"j{next(numbers)}", nodes[0]
        self.nodes = nodes
        self.node.write(f"/shared/{self.name}", SCRIPT, 0o755)
        self.node.write(f"/shared/{self.name}-step", STEP, 0o755)
        for node in nodes:
            path = f"/etc/systemd/system/{self.name}"
            node.write(f"{path}.timer", f"[Timer]\nAccuracySec=10ms\n{timer}\n"
                                        "[Install]\nWantedBy=timers.target\n")
            if service is not None:
                node.write(f"{path}.service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\n"
                                              f"ExecStart=/shared/{self.name}\n{service}\n")
        self.sh("holdfast group create gNAME; touch /shared/NAME.runs /shared/NAME-step.log; "
                "holdfast resource create gNAME/NAME --type systemd:NAME.timer "
                "LooksAlivePollInterval=500ms")
        number = self.node.ask("resource", "show", self.name)["id"]
        self.node.write(f"/shared/{self.name}.id", str(number))
        self.attribute = f"last-run-{number}"

    def sh(self, script: str, node: Host | None = None) -> str:
        return (node or self.node).sh(script.replace("NAME", self.name))

    def install(self, file: str, text: str) -> None:
        for node in self.nodes:
            node.write(f"/etc/systemd/system/{file}".replace("NAME", self.name),
                       text.replace("NAME", self.name))

    def depend(self, lines: str, unit: str = "NAME.service") -> None:
        self.install(f"{unit}.d/more.conf", f"[Unit]\n{lines}\n")
        for node in self.nodes:
            node.sh("systemctl daemon-reload")

    def add_step(self, name: str, lines: str = "", kind: str = "oneshot") -> None:
        word = "%i" if name.endswith("@") else name
        self.install(f"NAME-{name}.service",
                     f"[Unit]\nStartLimitIntervalSec=0\n{lines}\n[Service]\nType={kind}\n"
                     f"ExecStart=/shared/NAME-step {word}\n")

    def steps(self) -> list[str]:
        return self.node.path(f"/shared/{self.name}-step.log").read_text().split()

    def failures(self, node: Host | None = None) -> list[str]:
        events = (node or self.node).holdfast("events").splitlines()
        return [e for e in events if "its job has failed" in e and f" {self.name} " in e]

    def online(self) -> None:
        self.sh("holdfast group online gNAME --node n1")
        self.node.wait("resource", self.name, "Online")

    def move(self, to: Host) -> None:
        self.sh(f"holdfast group move gNAME --to {to.name} --queue --wait")

    def delete(self) -> None:
        self.sh("rm -f /shared/NAME.hold; holdfast group offline gNAME --ignore-locked --wait; "
                "holdfast resource delete NAME")

    def set_last_run(self, seconds_ago: float) -> None:
        at = round((time.time() - seconds_ago) * 1e6)
        self.sh(f"holdfast attribute set {self.attribute}='until={at} last={at}'")

    def runs(self) -> list[str]:
        lines = self.node.path(f"/shared/{self.name}.runs").read_text().splitlines()
        assert all(line.endswith(" 1") for line in lines), "a run began before it was stored"
        return [line.split()[0] for line in lines]

    def shows(self, words: str, node: Host | None = None) -> str:
        def shown() -> str:
            text = json.dumps((node or self.node).ask("resource", "show", self.name))
            return text if words in text else ""
        return wait_for(shown, f"{self.name} shows '{words}'")

    def skips(self, node: Host) -> None:
        log = node.path(f"/var/lib/holdfast/resources/{self.name}.log")
        wait_for(lambda: log.exists() and "is not started" in log.read_text(), "a skipped trigger")


@pytest.fixture(scope="module", name="nodes")
def three_nodes() -> Iterator[list[Host]]:
    with cluster(3, lease_ms=4000) as hosts:
        yield hosts


def test_a_missed_run_is_caught_up_once_and_only_the_owner_runs_it(nodes: list[Host]) -> None:
    n1, n2, _ = nodes
    job = Job(nodes, YEARLY)
    job.set_last_run(400 * 86400)
    job.sh("mkdir -p /var/lib/systemd/timers; "
           "touch -d 2001-01-01 /var/lib/systemd/timers/stamp-NAME.timer", n2)
    job.online()
    job.shows(f"last run {time.gmtime().tm_year}-")
    job.move(n2)
    job.shows(f"next run {time.gmtime().tm_year + 1}-01-01 00:00:00")
    for unit in ("service", "timer"):
        assert "Assertion failed" in job.sh(f"! systemctl start NAME.{unit} 2>&1", n1)
    assert job.runs() == ["n1"]
    job.sh("systemctl restart NAME.timer; systemctl start NAME.service", n2)
    assert job.runs() == ["n1", "n2"]
    job.delete()
    assert job.attribute not in n1.holdfast("attribute", "list")


def test_the_instruction_kill_ends_a_run_and_disarms_the_timer(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY, "Type=oneshot\nKillSignal=SIGCONT\nTimeoutStopSec=1h\n"
                             "ExecStopPost=/bin/sleep 7123")
    job.online()
    job.sh("touch /shared/NAME.hold; systemctl start --no-block NAME.service")
    job.shows(".service is running")
    wait_for(job.runs, "the job runs")
    offline = "holdfast group offline gNAME --set systemd=kill --wait"
    assert "is running" in job.sh(f"! {offline} 2>&1")
    job.sh(f"{offline} --ignore-locked; ! systemctl is-active NAME.timer")
    assert not job.node.pids(f"/shared/{job.name}$|sleep 7123$")
    job.online()
    job.shows("interrupted")
    assert job.runs() == ["n1"]
    job.delete()


def test_a_late_clock_repeats_no_slot(nodes: list[Host]) -> None:
    job = Job(nodes, EACH_SECOND + "\nRandomizedDelaySec=200ms")
    job.set_last_run(-3600)
    job.online()
    job.skips(job.node)
    assert job.runs() == [] and f"delete {job.attribute}" in job.shows("is behind the last run")
    job.sh(f"holdfast attribute delete {job.attribute}")
    wait_for(job.runs, "the job runs")
    job.delete()


def test_a_new_owner_keeps_the_interval(nodes: list[Host]) -> None:
    job = Job(nodes, "OnBootSec=0\nOnUnitActiveSec=1h", "Type=simple")
    job.set_last_run(60)
    job.online()
    job.skips(job.node)
    assert job.runs() == []
    job.set_last_run(3599)
    wait_for(job.runs, "the driver starts the job")
    job.delete()


def test_a_persistent_timer_without_a_calendar_has_its_first_run(nodes: list[Host]) -> None:
    job = Job(nodes, "OnBootSec=1ms\nOnUnitActiveSec=1h\nPersistent=true")
    job.online()
    wait_for(job.runs, "the job runs")
    job.shows("last run 2")
    job.move(nodes[1])
    job.skips(nodes[1])
    assert job.runs() == ["n1"]
    job.delete()


def test_an_admission_serves_one_start(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.online()
    job.sh("touch /shared/NAME.hold; systemctl start --no-block NAME.service")
    wait_for(job.runs, "the job runs")
    driver = job.node.pid("drivers/systemd serve")
    job.sh(f"kill -STOP {driver}; systemctl restart --no-block NAME.service")
    wait_for(lambda: len(job.runs()) > 1 or job.sh("systemctl show --value -p ActiveState "
             "holdfast-admit@NAME.service") == "activating", "the second start waits")
    time.sleep(0.3)
    assert job.runs() == ["n1"]
    job.sh(f"kill -CONT {driver}")
    wait_for(lambda: job.runs() == ["n1", "n1"], "the second start is admitted")
    job.delete()


def test_a_drain_waits_for_a_run_and_gets_through_without_a_gap(nodes: list[Host]) -> None:
    job = Job(nodes, EACH_SECOND, "Type=oneshot\nExecStartPost=/bin/sleep 1")
    job.sh("touch /shared/NAME.hold")
    job.online()
    job.shows(".service is running")
    wait_for(job.runs, "the job runs")
    assert f"{job.name}.service is running" in job.sh("! holdfast group offline gNAME 2>&1")
    assert "the drain waits" in job.sh("holdfast node pause n1 --drain 2>&1")
    job.sh("rm /shared/NAME.hold")
    wait_for(lambda: len(job.runs()) > 1, "the next run")
    assert job.runs()[1] != "n1" and '"warning": true' not in job.shows("Online")
    job.sh("holdfast node resume n1")
    job.delete()


def test_a_drain_gets_through_runs_that_overlap(nodes: list[Host]) -> None:
    first, second = Job(nodes, YEARLY), Job(nodes, YEARLY)
    second.sh(f"holdfast resource move NAME --to g{first.name}")
    first.online()
    second.node.wait("resource", second.name, "Online")
    start = "touch /shared/NAME.hold; systemctl start --no-block NAME.service"
    first.sh(start)
    first.shows(".service is running")
    first.sh("holdfast node pause n1 --drain")
    second.sh(start)
    second.shows(".service is running")
    first.sh("rm /shared/NAME.hold")
    first.shows('"locked": false')
    first.sh(start)
    first.shows(f'"waits_for_run_of": "{second.name}"')
    time.sleep(0.5)
    second.sh("rm /shared/NAME.hold")
    wait_for(lambda: first.node.ask("resource", "show", first.name)["owner"] != "n1", "the move")
    assert first.runs() == second.runs() == ["n1"]
    first.sh("holdfast node resume n1")
    first.node.wait("group", f"g{first.name}", "Online")
    first.delete()
    second.sh("holdfast resource delete NAME")


def test_a_failed_run_needs_attention_and_fails_nothing(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.online()
    job.sh("holdfast resource maintenance NAME on; touch /shared/NAME.fail")
    job.sh("! systemctl start NAME.service")
    job.shows("on n1 has failed")
    job.sh("holdfast resource maintenance NAME off")
    wait_for(lambda: "it went wrong" in job.sh("holdfast resource logs NAME"), "the job's output")
    job.move(nodes[1])
    assert '"restarts": 0' in job.shows("exited with status 1")
    assert "on n1 has failed" in job.sh("holdfast cluster status || :")
    job.sh("rm /shared/NAME.fail; systemctl start NAME.service", nodes[1])
    job.shows('"warning": false')
    job.delete()


@pytest.mark.parametrize("service, command, remedy", [
    (None, ":", "install that service"),
    ("Type=oneshot", "systemctl enable NAME.timer", "systemctl disable --now NAME.timer"),
    ("RemainAfterExit=yes", ":", "remove that setting")])
def test_a_timer_that_cannot_work_is_refused(nodes: list[Host], service: str | None, command: str,
                                             remedy: str) -> None:
    job = Job(nodes, YEARLY, service)
    for node in nodes:
        job.sh(command, node)
    job.sh("holdfast group online gNAME --node n1")
    job.shows(remedy.replace("NAME", job.name))
    job.delete()


def test_a_job_is_run_from_any_node_and_each_failure_is_an_event(nodes: list[Host]) -> None:
    n2 = nodes[1]
    job = Job(nodes, YEARLY)
    assert "bring it online first" in job.sh("! holdfast resource run NAME 2>&1", n2)
    job.online()
    assert "has succeeded" in job.sh("holdfast resource run NAME --wait", n2)
    job.sh("touch /shared/NAME.fail")
    for _ in range(2):
        assert "exited with status 1" in job.sh("! holdfast resource run NAME --wait 2>&1", n2)
    assert job.runs() == ["n1"] * 3 and len(job.failures(n2)) == 2
    assert "exited with status 1" in job.failures(n2)[1]

    job.sh("rm /shared/NAME.fail; touch /shared/NAME.hold; holdfast resource run NAME", n2)
    wait_for(lambda: len(job.runs()) == 4, "the job runs")
    assert "is running" in job.sh("! holdfast resource run NAME 2>&1", n2)
    job.sh("holdfast group offline gNAME --ignore-locked --wait")
    assert "was stopped with the resource" in job.failures()[2]
    job.delete()
    assert "run-request" not in n2.holdfast("attribute", "list")


def test_a_request_for_a_run_ends_when_the_timer_stops(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.online()
    job.sh("holdfast resource set NAME LooksAlivePollInterval=1h IsAlivePollInterval=1h")
    driver = job.node.pid("drivers/systemd serve")
    job.sh(f"kill -STOP {driver}; holdfast resource run NAME; "
           "holdfast resource offline NAME --force --wait")
    job.shows('"request": "dropped"')
    job.online()
    job.shows("last run never")
    assert job.runs() == []
    job.delete()


def test_a_run_lasts_until_its_last_step_is_over(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.add_step("@")
    job.add_step("after", "OnSuccess=NAME-last.service")
    job.add_step("last", kind="simple")
    job.add_step("alarm")
    job.install("NAME.target", "[Unit]\nStopWhenUnneeded=yes\nRequires=NAME-@first.service\n"
                               "After=NAME-@first.service\n")
    job.depend("Requires=NAME.target\nAfter=NAME.target\nOnSuccess=NAME-after.service\n"
               "OnFailure=NAME-alarm.service")
    job.online()
    job.sh("touch /shared/NAME-last.hold; holdfast resource run NAME")
    wait_for(lambda: len(job.steps()) == 3, "the last step runs")
    assert job.steps() == ["first@n1", "after@n1", "last@n1"]
    assert "is running" in job.sh("! holdfast group move gNAME --to n2 2>&1")
    job.sh("rm /shared/NAME-last.hold")
    job.shows('"request": "succeeded"')

    job.sh("touch /shared/NAME-first.fail")
    assert f"in its step {job.name}-@first.service" in job.sh(
        "! holdfast resource run NAME --wait 2>&1")
    assert job.steps()[3:] == ["first@n1", "alarm@n1"] and job.runs() == ["n1"]

    wait_for(lambda: job.sh("ls /run/systemd/system/NAME-@first.service.d || :", nodes[1]),
             "the standby has blocked the step")
    job.sh("! systemctl start NAME.service", nodes[1])
    assert len(job.steps()) == 5
    job.delete()


def test_a_trigger_that_is_not_due_runs_no_step(nodes: list[Host]) -> None:
    job = Job(nodes, EACH_SECOND)
    job.add_step("first")
    job.add_step("beside", kind="simple")
    job.depend("Requires=NAME-first.service\nAfter=NAME-first.service\nWants=NAME-beside.service")
    job.set_last_run(-3600)
    job.online()
    log = job.node.path(f"/var/lib/holdfast/resources/{job.name}.log")
    wait_for(lambda: log.exists() and log.read_text().count("is not started") > 1, "two triggers")
    assert job.steps() == []
    job.sh(f"holdfast attribute delete {job.attribute}")
    wait_for(lambda: set(job.steps()) == {"first@n1", "beside@n1"} and job.runs(), "a whole run")
    job.delete()


def test_a_step_that_is_added_later_is_confined(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.online()
    job.add_step("first")
    job.depend("Wants=NAME-first.service\nAfter=NAME-first.service")
    job.sh("holdfast resource run NAME --wait; systemctl start NAME-first.service")
    assert job.steps() == ["first@n1"]
    job.depend("")
    job.sh("holdfast resource run NAME --wait; systemctl start NAME-first.service")
    assert job.steps() == ["first@n1"] * 2
    job.delete()


def test_a_step_that_a_manual_service_needs_is_refused(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.add_step("unlock")
    job.add_step("restore", "Requires=NAME-unlock.service")
    job.depend("Requires=NAME-unlock.service")
    job.sh("holdfast group online gNAME --node n1")
    job.shows(f"{job.name}-restore.service starts too")
    job.delete()


def test_a_schedule_that_was_mistyped_runs_again_once_it_is_corrected(nodes: list[Host]) -> None:
    job = Job(nodes, EACH_SECOND)
    job.online()
    wait_for(job.runs, "a first run")
    edit = "sed -i 's/^OnCalendar=.*/{}/' /etc/systemd/system/NAME.timer; systemctl daemon-reload"
    job.sh(edit.format("OnCalendar=*:78:0"))
    job.shows("systemd cannot load")
    count = len(job.runs())
    job.sh(edit.format(EACH_SECOND))
    wait_for(lambda: len(job.runs()) > count + 1, "the job runs again")
    job.shows('"warning": false')
    job.delete()


def test_shared_dependencies_stay_with_the_node(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.add_step("recover")
    job.install("NAME-db.service", "[Unit]\nRequires=NAME-recover.service\n"
                "After=NAME-recover.service\n[Service]\nExecStart=/bin/sleep 7124\n")
    job.install("NAME-setup.service",
                "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n")
    job.add_step("mail")
    job.install("NAME-other.service",
                "[Unit]\nOnFailure=NAME-mail.service\n[Service]\nExecStart=/bin/sleep 7125\n")
    job.depend("Requires=NAME-db.service NAME-setup.service\nWants=network-online.target\n"
               "RequiresMountsFor=/shared\nOnFailure=NAME-mail.service")
    job.sh("systemctl start NAME-other.service")
    job.online()
    job.sh("holdfast resource run NAME --wait; systemctl restart NAME-db.service; "
           "test ! -e /run/systemd/system/NAME-mail.service.d")
    job.move(nodes[1])
    job.sh("systemctl is-active NAME-db.service; systemctl restart NAME-db.service; "
           "systemctl is-active NAME-db.service; holdfast resource run NAME --wait")
    assert job.runs() == ["n1", "n2"] and job.steps() == ["recover@n1"] * 3 + ["recover@n2"]
    assert "ExecCondition" not in job.sh("holdfast cluster validate || :")
    job.delete()


def test_a_timer_that_requires_its_service_runs_it_only_when_due(nodes: list[Host]) -> None:
    job = Job(nodes, YEARLY)
    job.install("NAME-db.service", "[Service]\nExecStart=/bin/sleep 7126\nRestart=always\n")
    job.depend("Requires=NAME.service NAME-db.service", "NAME.timer")
    job.online()
    job.move(nodes[1])
    assert job.sh("systemctl is-active NAME-db.service NAME.timer; "
                  "systemctl show --value -p Job NAME.service", nodes[1]).split() == ["active"] * 2
    job.sh("holdfast resource run NAME --wait")
    assert job.runs() == ["n2"]
    job.delete()


def test_an_interval_that_relies_on_requires_has_its_first_run(nodes: list[Host]) -> None:
    job = Job(nodes, "OnUnitActiveSec=1h")
    job.depend("Requires=NAME.service", "NAME.timer")
    job.online()
    job.shows("last run 2")
    job.move(nodes[1])
    job.sh("holdfast resource run NAME --wait")
    assert job.runs() == ["n1", "n2"]
    job.delete()


@pytest.mark.parametrize("unit, lines, words", [
    ("NAME.timer", "Wants=NAME-first.service", "NAME-first.service, which would run at each move"),
    ("NAME.timer", "BindsTo=NAME.service", "BindsTo= or Upholds= on NAME.service"),
    ("NAME.service", "Wants=NAME-first.timer", "NAME-first.timer, which would stay active"),
    ("NAME.service", "Requires=NAME-shared.service", "which multi-user.target starts too")])
def test_a_step_that_cannot_be_confined_is_named(nodes: list[Host], unit: str, lines: str,
                                                 words: str) -> None:
    job = Job(nodes, YEARLY)
    words = words.replace("NAME", job.name)
    job.add_step("first")
    job.add_step("shared", "[Install]\nWantedBy=multi-user.target")
    job.install("NAME-first.timer", "[Timer]\nOnCalendar=yearly\n")
    for node in nodes:
        job.sh("systemctl enable --no-reload NAME-shared.service", node)
    job.depend(lines, unit)
    assert words in " ".join(job.sh("holdfast cluster validate || :").split())
    job.sh("holdfast group online gNAME --node n1")
    job.shows(words)
    assert job.steps() == job.runs() == []
    job.delete()


@pytest.mark.long
@pytest.mark.parametrize("during", [None, "first", "after"])
def test_a_node_without_its_lease_runs_no_step(nodes: list[Host], during: str | None) -> None:
    n1, n2, _ = nodes
    job = Job(nodes, YEARLY)
    for step in "first", "after", "alarm":
        job.add_step(step)
    job.add_step("second", "After=NAME-first.service")
    job.depend("Wants=NAME-first.service NAME-second.service\nAfter=NAME-second.service\n"
               "OnSuccess=NAME-after.service\nOnFailure=NAME-alarm.service")
    job.online()
    if during is not None:
        job.sh(f"touch /shared/NAME-{during}.hold; holdfast resource run NAME")
        wait_for(lambda: f"{during}@n1" in job.steps(), "the step runs")
    before = job.steps()
    n1.cut()
    try:
        wait_for(lambda: (shown := n2.ask("resource", "show", job.name)) and
                 shown["owner"] != "n1" and shown["state"] == "Online", "the failover", 60)
        assert not n1.pids(f"^/bin/sh /shared/{job.name}")
        job.sh("! systemctl start NAME.service", n1)  # As a trigger would.
        assert job.steps() == before
        assert ["was interrupted" in line for line in job.failures(n2)] == [True] * bool(during)
    finally:
        n1.heal()
        n2.wait("node", "n1", "Up")
        job.sh("holdfast node resume n1 || :; rm -f /shared/NAME-*.hold", n2)  # Ends a quarantine.
    job.node = n2
    job.delete()


@pytest.mark.long
def test_a_run_that_a_suspension_has_missed_is_caught_up(nodes: list[Host]) -> None:
    slot = round(time.time()) + 12
    job = Job(nodes, f"OnCalendar=@{slot}\nPersistent=true")
    job.online()
    time.sleep(max(0, slot - 7 - time.time()))
    for node in nodes:
        node.cut()
    time.sleep(max(0, slot + 1 - time.time()))
    assert job.runs() == []
    for node in nodes:
        node.heal()
    job.shows("last run 2")
    assert job.runs() == ["n1"] and "suspended" in job.sh("holdfast events")
    job.delete()


def test_a_run_ends_with_the_lease_and_is_not_repeated(nodes: list[Host]) -> None:
    n1, n2, _ = nodes
    job = Job(nodes, YEARLY)
    job.set_last_run(400 * 86400)
    job.sh("touch /shared/NAME.hold")
    job.online()
    wait_for(job.runs, "the job runs")
    n1.cut()
    assert '"Online"' in job.shows("on n1 was interrupted", n2)
    assert not n1.pids(f"^/bin/sh /shared/{job.name}")
    job.shows("next run", n2)
    assert job.runs() == ["n1"]
    wait_for(lambda: not n1.succeeds(f"systemctl is-active {job.name}.timer"), "n1 is disarmed")
    n1.heal()
