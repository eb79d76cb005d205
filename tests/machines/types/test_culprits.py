"""A resource that misbehaves harms no other one, and its cause says what it did.

The machine can have only TASKS tasks, so its fork bombs cannot harm the machine below. The long run
also measures the gaps between the beats of a service that stands by.
"""
import contextlib
import os
import pathlib
import subprocess

import pytest
from hosts import BUILD, DATA, Host, site, wait_for
from machines import emptied
from paths import TOP

TASKS = 1000
GAP_MS_MOST = 100
LONG = bool(os.environ.get("HOLDFAST_TEST_LONG"))
QUIET = bool(os.environ.get("HOLDFAST_TEST_QUIET"))
long = pytest.mark.long
DRIVER = "/usr/local/lib/holdfast/drivers/script"
DISPATCH = f"""#!/bin/sh
case $2 in driver-*) exec python3 -S /tmp/culprit_driver.py "$@" ;; esac
exec {DRIVER}.real "$@"
"""
# Each process forks on and on. One that is refused sleeps: should the node fail to end the bomb,
# a thousand busy processes would hold up all other tests.
BOMB = "exec perl -e 'defined fork or sleep 1000 while 1'"
SCRIPT = f"""#!/bin/sh
up=/tmp/$HOLDFAST_RESOURCE.up
case $HOLDFAST_RESOURCE:$1 in
script-hangs:*) exec sleep 1000 ;;
script-crashes:online) kill -SEGV $$ ;;
script-forks:online) {BOMB} ;;
script-floods:online) exec yes ;;
script-lies-online:online | script-lies-offline:offline) ;;
script-lies-offline:terminate) test ! -e $up.honest || rm $up; echo lied ;;
*:online) touch $up ;;
*:offline | *:terminate) rm -f $up ;;
*) test -e $up ;;
esac
"""


@contextlib.contextmanager
def few_tasks(machine):
    """Limits all that the machine's systemd starts from now on."""
    group = machine.site.cgroup / machine.name
    if (group / "pids.max").exists():
        (group / "pids.max").write_text(str(TASKS))
        yield
        return
    group = pathlib.Path("/sys/fs/cgroup/pids") / machine.site.folder.name
    if not os.access(group.parent / "cgroup.procs", os.W_OK):
        pytest.skip("fork bombs need the cgroup controller pids around them")
    group.mkdir()
    try:
        (group / "pids.max").write_text(str(TASKS))
        (group / "cgroup.procs").write_text(str(machine.pid))
        yield
    finally:
        machine.cut_power()
        wait_for(lambda: emptied(group), "the cgroup is removed")


@pytest.fixture(scope="module")
def node():
    with site(1) as (machine,), few_tasks(machine):
        n1 = Host(machine)
        n1.install([machine], 10000)
        # A service may have a quarter of these.
        n1.write("/etc/systemd/system/holdfastd.service.d/few.conf", "[Service]\nLimitNPROC=2048\n")
        n1.path(DRIVER).rename(n1.path(DRIVER + ".real"))
        n1.write(DRIVER, DISPATCH, 0o755)
        n1.write("/tmp/culprit_driver.py",
                 (TOP / "tests/machines/types/culprit_driver.py").read_text())
        n1.write("/tmp/script", SCRIPT, 0o755)
        n1.sh("systemctl daemon-reload; systemctl start holdfastd")
        n1.wait("node", "n1", "Up")
        line = "exec sleep 1000"
        if QUIET:
            subprocess.run(["make", "-sC", TOP, "build/release/tests/bench/beat"], check=True)
            beat = BUILD.parent / "release/tests/bench/beat"
            n1.path("/tmp/beat").write_bytes(beat.read_bytes())
            line = "chmod +x /tmp/beat; exec /tmp/beat /tmp/beats 2"
        start(n1, "bystander", "process", f"CommandLine={line}")
        n1.wait("resource", "bystander", "Online")
        yield n1


@pytest.fixture(autouse=True)
def bystander(node):
    """It keeps its process and the node its monitor; on a quiet machine it keeps its beat, too."""
    def seen():
        shown = node.ask("resource", "show", "bystander")
        return shown["state"], shown["pid"], node.path(f"{DATA}/monitor.pid").read_text()
    before = seen()
    node.path("/tmp/beats").write_text("")
    yield
    assert seen() == before
    if QUIET:
        lines = node.path("/tmp/beats").read_text().split("\n")[:-1]
        times = [int(line.split()[0]) for line in lines]
        gap_ms = max(later - earlier for earlier, later in zip(times, times[1:])) / 1e6
        print(f" longest gap: {gap_ms:.0f} ms")
        assert gap_ms <= GAP_MS_MOST


def start(node, name, kind, *properties):
    if kind == "script":
        properties += ("ScriptFilepath=/tmp/script", "LooksAlivePollInterval=50")
    node.holdfast("group", "create", f"g-{name}")
    node.holdfast("resource", "create", f"g-{name}/{name}", "--type", kind, "RestartAction=0",
                  *properties)
    node.holdfast("resource", "online", name)


def cause(node, name):
    return str(node.wait("resource", name, "Failed", 90 if LONG else 30))


@pytest.mark.parametrize("name, settings, words", [
    ("driver-hangs-online", ["PendingTimeout=500"], "500 ms without progress while coming online"),
    pytest.param("driver-hangs-checking", [], "driver hung, 3 times in a row", marks=long),
    pytest.param("driver-hangs-for-good", [], "driver hung, 3 times in a row", marks=long),
    ("driver-crashes", [], "driver was killed by signal 11, 3 times in a row"),
    ("driver-babbles", [], "the resource's driver floods the monitor with messages"),
    ("script-hangs", ["CheckTimeout=200"], "the script's is-alive timed out"),
    ("script-crashes", [], "the script's online was killed by signal 11"),
    ("script-forks", [], "the service forks too much"),
    ("script-lies-online", [], "the script's is-alive exited with status 1"),
])
def test_the_cause_says_what_it_did(node, name, settings, words):
    start(node, name, "script", *settings)
    assert words in cause(node, name)


def test_a_process_that_forks_without_end_is_ended(node):
    start(node, "forks", "process", f"CommandLine={BOMB}")
    assert "the limit is 512 (TasksMax)" in cause(node, "forks")
    assert not node.pids("^perl")


@pytest.mark.parametrize("name, kind, settings", [
    ("script-floods", "script", []),
    ("floods", "process", ["CommandLine=echo calm; sleep 0.3; exec yes", "OutputMax=1"])])
def test_a_flood_of_output_is_ended(node, name, kind, settings):
    start(node, name, kind, *settings)
    assert "the service floods its log" in cause(node, name)
    log = node.path(f"{DATA}/resources/{name}.log")
    print(f" its log has {log.stat().st_size >> 20} MiB")
    log.write_text("")


@long
def test_a_driver_that_waits_for_a_cpu_has_not_hung(node):
    start(node, "driver-starves", "script")
    node.wait("resource", "driver-starves", "Online", 90)
    assert "driver-starves: its driver hung" not in node.path(f"{DATA}/monitor.log").read_text()


def test_a_driver_that_hangs_in_its_stop(node):
    start(node, "driver-hangs-offline", "script")
    node.wait("resource", "driver-hangs-offline", "Online")
    node.holdfast("resource", "set", "driver-hangs-offline", "PendingTimeout=500")
    node.holdfast("resource", "offline", "driver-hangs-offline")
    assert "500 ms without progress while going offline" in cause(node, "driver-hangs-offline")


@pytest.mark.safety
def test_what_a_driver_says_is_offline_is_ended_all_the_same(node):
    start(node, "driver-lies", "script")
    node.wait("resource", "driver-lies", "Online")
    assert node.path("/tmp/lies.up").exists()
    node.holdfast("resource", "offline", "driver-lies", "--wait")
    assert not node.path("/tmp/lies.up").exists()


@pytest.mark.safety
def test_a_script_that_lies_about_its_stop_keeps_its_group_here(node):
    name = "script-lies-offline"
    start(node, name, "script")
    node.wait("resource", name, "Online")
    node.holdfast("resource", "offline", name)
    log = node.path(f"{DATA}/resources/{name}.log")
    wait_for(lambda: log.read_text().count("lied") >= 2, "terminate is tried again")
    assert node.ask("resource", "show", name)["state"] not in ("Offline", "Failed")
    node.path(f"/tmp/{name}.up.honest").touch()
    assert "offline succeeded, but is-alive still reports" in cause(node, name)


def test_a_hold_that_only_a_newer_driver_knows_is_waited_for(node):
    start(node, "driver-is-newer", "script")
    node.wait("resource", "driver-is-newer", "Online")
    node.holdfast("resource", "offline", "driver-is-newer")
    log = node.path(f"{DATA}/monitor.log")
    wait_for(lambda: "newer version of the driver" in log.read_text(), "the monitor says why")
    assert node.ask("resource", "show", "driver-is-newer")["state"] == "OfflinePending"
    node.path("/tmp/is-newer.may-end").touch()
    node.wait("resource", "driver-is-newer", "Offline")


def test_with_a_full_run_nothing_starts_and_what_runs_can_stop(node):
    node.sh("mount -t tmpfs -o size=64k,mode=700 tmpfs $(mkdir -p /run/holdfast-holds; "
            "echo /run/holdfast-holds)")
    start(node, "early", "script")
    node.wait("resource", "early", "Online")
    node.sh("! head -c 1M /dev/zero >/run/holdfast-holds/filling")
    start(node, "late", "script")
    assert "cannot write the resource's cleanup record" in cause(node, "late")
    node.holdfast("resource", "offline", "early", "--wait")
    assert not node.path("/tmp/early.up").exists() and not node.path("/tmp/late.up").exists()
    node.sh("umount /run/holdfast-holds")
