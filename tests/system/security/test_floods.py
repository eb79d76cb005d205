"""Callers that misbehave, in small numbers; `make bench-floods` has the large ones."""

import contextlib
import os
import pathlib
import resource

import floods
import pytest
from faults.tls import Tls
from harness import BIN, ROOMY_LEASE_MS, SLOW, Broken, Cluster, Refused, Rpc, wait_for

pytestmark = pytest.mark.xdist_group("floods")

TOO_BUSY = 1723
SECONDS = 5 if os.environ.get("HOLDFAST_TEST_LONG") else 1
SERVICE_FILES = 777


@pytest.fixture(scope="module")
def stage():
    """The nodes begin with a low limit of open files, as under systemd."""
    usual = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as stack:
        resource.setrlimit(resource.RLIMIT_NOFILE, (SERVICE_FILES, usual[1]))
        try:
            cluster = stack.enter_context(Cluster(3, lease_ms=ROOMY_LEASE_MS))
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, usual)
        yield floods.stage_of(cluster, BIN)


def log_of(stage, node):
    return (stage.cluster.dir / node / "log").read_text(errors="replace")


def connect(stack, stage, login):
    rpc = Rpc(("127.0.0.1", stage.cluster.port("n1")), tls=login and Tls.of_key(login))
    return stack.enter_context(contextlib.closing(rpc))


@pytest.mark.parametrize("kind, count, proof", [
    ("silent", 1000, "open_max"), ("deaf", 100, "sent_bytes"), ("garbage", 20, "closed_by_node"),
    ("reconnect", 100, "answered")])
def test_a_flood_costs_no_lease_no_call_and_no_memory(stage, kind, count, proof):
    node = stage.cluster.leader()
    lines = log_of(stage, node).count("\n")
    for factor in (1, 4, 16):  # On a busy machine a short flood may end before it has begun.
        outcome = floods.flood(stage, node, kind, count, SECONDS * SLOW * factor)
        if outcome.flood[proof] > 0 and outcome.flooded["calls_per_s"] > 0:
            break
    assert outcome.flood[proof] > 0, "the flood has reached the node"
    # Sanitizers keep freed memory. In a long flood, the other client's reads make the log grow.
    assert [harm for harm in outcome.harm() if SLOW * factor == 1 or "MB" not in harm] == []
    assert log_of(stage, node).count("\n") - lines < 50
    assert stage.cluster.lost_leases() == []


def blocked_nodes(cluster, node):
    with contextlib.closing(cluster.rpc(node)) as rpc:
        items = rpc.call("cluster.attention")["items"]
    return [(item["severity"], item["names"]) for item in items if item["kind"] == "udp-blocked"]


@pytest.fixture
def own_stage():
    """For a test that restarts nodes, which then lose their low limit of open files."""
    with Cluster(3, lease_ms=ROOMY_LEASE_MS) as cluster:
        yield floods.stage_of(cluster, BIN)


def test_neither_a_taken_udp_port_nor_a_flood_on_it_costs_a_lease(own_stage):
    stage, cluster = own_stage, own_stage.cluster
    with floods.udp_port_taken(stage, "n3"):
        for node in cluster.names:
            wait_for(lambda n=node: blocked_nodes(cluster, n) == [("notice", ["n3"])])
        assert f"open UDP port {cluster.port('n3')}" in " ".join(
            cluster.cli("n1", "cluster", "status").stdout.split())
    wait_for(lambda: not blocked_nodes(cluster, "n1") and not blocked_nodes(cluster, "n2"))

    # Without n2, n1 keeps its lease only by the answers of the flooded node.
    cluster.script("stop", "n2")
    pid, lines = cluster.pid("n3"), log_of(stage, "n3").count("\n")
    lease_s = (ROOMY_LEASE_MS or 2000) / 1000
    with floods.start_flood(stage, "n3", "udp", 0, lease_s + SECONDS) as rude:
        # A recorded packet never reached the daemon, so its first copy may be new to it.
        assert floods.report_of(rude)["answered"] <= len(stage.recorded["n3"])
    assert floods.datagrams(cluster, "n3")["rejected"] > 200
    assert cluster.pid("n3") == pid and cluster.lost_leases() == []
    assert log_of(stage, "n3").count("\n") - lines < 50


def test_a_node_comes_back_while_clients_crowd_the_leader(stage):
    cluster = stage.cluster
    leader = cluster.leader()
    other = next(n for n in cluster.names if n != leader)
    descriptors = pathlib.Path(f"/proc/{cluster.pid(leader)}/fd")
    with floods.start_flood(stage, leader, "reconnect", 300, 120) as rude:
        try:
            wait_for(lambda: len(list(descriptors.iterdir())) > 200)
            cluster.wait_daemon(other, not_pid=cluster.kill_daemon(other))
            assert rude.poll() is None
        finally:
            rude.kill()


def test_a_caller_without_rights_may_send_no_large_call(stage):
    with contextlib.ExitStack() as stack:
        with pytest.raises(Refused):
            connect(stack, stage, stage.polite).call("group.get", name="x" * 100000)
        with pytest.raises(Broken):
            connect(stack, stage, None).call("group.get", name="x" * 100000)


def test_one_identity_cannot_take_all_subscriptions(stage):
    with contextlib.ExitStack() as stack:
        with pytest.raises(Refused, match="too many connections subscribe to events") as refusal:
            for _ in range(129):
                connect(stack, stage, stage.rude).call("events.follow")
        assert refusal.value.code == TOO_BUSY
        connect(stack, stage, stage.polite).call("events.follow")


def test_the_daemon_takes_more_descriptors_and_its_services_do_not(stage):
    cluster = stage.cluster
    soft, hard = resource.prlimit(cluster.pid("n1"), resource.RLIMIT_NOFILE)
    assert soft == min(hard, 16384)
    told = cluster.dir / "told"
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        rpc.call("group.create", name="g")
        rpc.call("resource.create", name="r", group="g", type="process", properties={
            "CommandLine": f"(ulimit -n; env; echo end) > {told}; exec sleep 600"})
    cluster.cli("n1", "group", "online", "g")
    wait_for(lambda: told.exists() and told.read_text().endswith("end\n"))
    assert told.read_text().split()[0] == str(SERVICE_FILES)
    assert "OPEN_FILES" not in told.read_text()
