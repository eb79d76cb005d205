"""Promoted agents after an operator or a lost lease has changed them without the cluster."""

import time

import pytest
from hosts import cluster, wait_for, wait_for_type
from replica_agent import AGENT, PATIENCE, Service, install

long = pytest.mark.long


@pytest.fixture(scope="module")
def nodes():
    with cluster(3) as hosts:
        yield install(hosts)


def promote_by_hand(s, node):
    s.file("primary", node).touch()


def service(nodes):
    s = Service(nodes)
    s.shared("kernel").touch()
    s.start().forget_calls()
    return s


def end_maintenance(s):
    return s.client.machine.try_run("holdfast", "cluster", "maintenance", "off", "--wait")


# The next two tests come first: end_maintenance() fails on the failed copies that later ones leave.
@long
def test_a_check_that_outlasts_the_start_of_maintenance_demotes_nothing(nodes):
    s = service(nodes)
    s.file("monitor", 1).write_text("touch $me.held; until [ -e $me.primary ]; do sleep 0.1; done")
    wait_for(s.file("held", 1).exists, "a check runs", PATIENCE)
    s.file("monitor", 1).unlink()
    s.client.holdfast("cluster", "maintenance", "on")
    nodes[1].wait_for_monitor_log(f"{s.name}@n2: health checks suspended")
    promote_by_hand(s, 1)
    assert "promoted by hand" in end_maintenance(s).stderr
    s.file("primary", 1).unlink()
    assert end_maintenance(s).returncode == 0
    assert s.calls(None) == []


def test_a_switchover_by_hand_is_not_undone(nodes):
    s = service(nodes)
    s.client.holdfast("cluster", "maintenance", "on")
    nodes[0].wait_for_monitor_log(f"{s.name}@n1: health checks suspended")
    nodes[1].wait_for_monitor_log(f"{s.name}@n2: health checks suspended")
    s.file("primary").unlink()
    promote_by_hand(s, 1)
    done = end_maintenance(s)
    advice = f"holdfast group move {s.group} --to n2"
    assert done.returncode != 0 and advice in done.stderr, done.stderr
    s.shared("role").rmdir()
    s.client.sh(f"{advice} --wait")
    assert end_maintenance(s).returncode == 0
    s.wait_on("n2")
    assert [call for call in s.calls("n2") if "-" not in call] == ["promote"]
    assert "promote" not in s.calls("n1")


def test_a_standby_that_was_promoted_in_a_stopped_set_replaces_the_last_primary(nodes):
    s = service(nodes)
    s.client.holdfast("group", "offline", s.set, "--wait")
    s.file("up", 1).touch()
    s.file("monitor", 1).write_text("crm_master -l reboot -v 5")
    s.shared("role").mkdir()
    promote_by_hand(s, 1)
    s.client.holdfast("group", "online", s.set, "--wait")
    s.wait_on("n2")
    assert "promote" not in s.calls("n1")
    assert "found-promoted" not in s.client.sh("holdfast attribute list")


def test_a_slow_recovery_in_place_is_no_failover(nodes):
    s = Service(nodes).start()
    s.forget_calls()
    s.before("stop", "until [ -e $me.go ]; do sleep 0.1; done")
    nodes[0].sh(f"kill $(cat /tmp/{s.name}.primary)")
    s.wait_for_call("pre-promote", node="n2")  # The promotion restarts while its copy still stops.
    s.wait_for_call("pre-promote", node="n3")
    time.sleep(1)  # A failover would begin now; a slow machine only makes this test lenient.
    s.file("go").touch()
    s.wait_for_call("promote", node=None)
    s.wait_on("n1")
    assert "promote" not in s.calls("n2")


def test_a_promotion_leaves_a_copy_that_still_stops_after_its_demote_timeout(nodes):
    s = Service(nodes)
    s.client.holdfast("resource", "set", s.name, "DemoteTimeout=4s")
    s.start().before("stop", "until [ -e $me.go ]; do sleep 0.1; done")
    nodes[0].sh(f"kill $(cat /tmp/{s.name}.primary)")
    s.wait_on("n2")
    assert s.meta("pre-promote", 1)["notify_stop_uname"] == "n1"
    s.file("go").touch()


@pytest.mark.safety
def test_a_role_is_not_given_up_on_a_probe_that_fails(nodes):
    s = Service(nodes)
    s.client.holdfast("resource", "set", s.name, "DemoteTimeout=1s", "RestartAction=none")
    s.start().forget_calls()
    s.before("monitor", "echo >>$me.checks")
    wait_for(lambda: s.file("checks").exists() and len(s.file("checks").read_text()) > 1,
             "a check has seen the server's process", PATIENCE)
    s.before("monitor demote stop", "[ -e $me.go ] || exit 1")
    s.client.holdfast("resource", "fail", f"{s.name}@n1")
    s.wait_for_call("stop")
    calls = s.calls()
    # The demote is repeated after the kill only while the copy still counts as promoted.
    assert calls[:calls.index("stop")].count("demote") == 2
    assert "promote" not in s.calls("n2")
    s.file("go").touch()
    s.wait_on("n2")


@pytest.fixture(scope="module")
def pgsqlms(nodes):
    """The driver knows this agent by its name, and looks into the directory of its data."""
    for node in nodes:
        node.write("/usr/lib/ocf/resource.d/heartbeat/pgsqlms", AGENT, 0o755)
        node.sh("mkdir -p /var/lib/pgsql/data")
    wait_for_type(nodes, "ocf:heartbeat:pgsqlms")
    return lambda: Service(nodes, "heartbeat:pgsqlms")


def test_a_last_primary_that_was_restored_from_a_backup_is_refused(nodes, pgsqlms):
    s = pgsqlms().start()
    s.client.holdfast("group", "offline", s.set, "--wait")
    nodes[0].sh("touch /var/lib/pgsql/data/backup_label")
    done = s.client.machine.try_run("holdfast", "group", "online", f"{s.set}@n1", "--wait")
    nodes[0].sh("rm /var/lib/pgsql/data/backup_label")
    assert "the last primary was restored from a backup" in done.stderr


def test_a_refused_check_fails_a_server_whose_data_cannot_be_read(pgsqlms):
    s = pgsqlms().start()
    s.forget_calls()
    s.before("monitor", "exit 2").before("pre-demote", "rm -f $me.monitor")
    s.wait_for_call("stop")


def test_a_primary_leaves_a_full_disk(nodes, pgsqlms):
    s = pgsqlms().start()
    base = "/var/lib/pgsql/data/base"
    nodes[0].sh(f"mount --mkdir -t tmpfs -o size=4k tmpfs {base}")
    try:
        s.wait_on("n2")
        assert "is full, so commits fail" in s.client.sh("holdfast events --since -1h")
    finally:
        nodes[0].sh(f"umount {base}")


def test_the_creation_of_pgsqlms_points_to_the_type(nodes, pgsqlms):
    said = nodes[0].sh("""holdfast group create agent
        holdfast resource create agent/of-agent --type ocf:heartbeat:pgsqlms 2>&1""")
    assert "The type `postgresql`" in said


def test_an_election_is_held_again_without_a_copy_that_refuses_it(pgsqlms):
    s = pgsqlms()
    s.client.holdfast("resource", "set", s.name, "RestartAction=none")
    s.file("pre-promote", 1).write_text("exit 2")
    s.start()
    assert s.calls().count("pre-promote") == 2
    assert s.meta("promote")["notify_stop_uname"] == "n2"


def test_a_promote_after_a_graceful_demote_skips_a_copy_whose_stop_is_held_up(nodes):
    s = Service(nodes).start()
    s.forget_calls()
    s.client.holdfast("group", "offline", s.group, "--wait")
    s.file("stop", 1).write_text("until [ -e $me.go ]; do sleep 0.1; done")
    s.file("monitor", 1).write_text("exit 7")
    s.wait_for_call("stop", node="n2")
    s.client.holdfast("group", "online", s.group, "--node", "n1", "--wait")
    assert "pre-promote" not in s.calls("n2")
    assert s.meta("pre-promote")["notify_stop_uname"] == "n2"
    s.file("monitor", 1).unlink()
    s.file("go", 1).touch()


def test_maintenance_of_a_resource_warns_of_a_switchover_by_hand(nodes):
    s = service(nodes)
    for name in s.name, s.promotion:
        assert "promote by hand" in s.client.sh(f"holdfast resource maintenance {name} on 2>&1")
        s.client.holdfast("resource", "maintenance", name, "off")


@pytest.mark.safety
@long
def test_a_second_primary_is_demoted_outside_maintenance(nodes):
    s = service(nodes)
    promote_by_hand(s, 1)
    wait_for(lambda: not s.file("primary", 1).exists(), "n2 is demoted", PATIENCE)
    assert "demote" not in s.calls("n1")


@long
def test_what_a_stop_deletes_after_the_lease_does_not_come_back():
    """A node that is declared down loses all temporary attributes, so such a round is repeated."""
    for _ in range(5):
        with cluster(3, lease_ms=4000) as nodes:
            s = Service(install(nodes)).start()
            s.client.holdfast("attribute", "set", "untouched=1", "--node", "n1", "--temporary")
            s.before("stop", "crm_master -l reboot -D")
            s.before("start", "crm_master -l reboot -Gq -d none >$me.score").forget_calls()
            for node in reversed(nodes):  # n1 is cut off last, and is back first.
                node.cut()
            s.wait_for_call("stop", 3, None)
            for node in nodes:
                node.heal()
            s.wait_for_call("post-start")
            if "untouched" in s.client.holdfast("node", "attributes", "n1"):
                assert s.file("score").read_text() == "none\n"
                s.wait_on("n1", "n2")
                return
    pytest.fail("n1 was declared down in every round")
