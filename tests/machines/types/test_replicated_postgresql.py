"""The script replicated-postgresql, set up by the commands of its --help, under faults."""
import contextlib
import glob
import os
import pathlib
import re
import signal
import subprocess
import textwrap
import threading

import pytest
from faults import tracer
from hosts import cluster, wait_for
from paths import TOP
from safety import assert_safe

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not glob.glob("/usr/lib/postgresql/*/bin/postgres"),
                                 reason="PostgreSQL is not installed")]
ADDRESS = "10.99.0.80"
HELP = subprocess.check_output([TOP / "packaging/examples/replicated-postgresql", "--help"],
                               text=True).replace("10.0.0.80", ADDRESS)
EVERYWHERE, ON_N1, MOVE = map(textwrap.dedent, re.findall(r"(?:^    .*\n)+", HELP, re.MULTILINE))
FOLDER = "/var/lib/postgresql/replicated"
PATIENCE_S = 120


class Database:
    """Three nodes, and a client on a fourth machine that commits one number after the other."""

    def __init__(self, nodes, client):
        self.nodes = nodes
        self.client = client
        self.acknowledged = []
        self.done = threading.Event()

    def sql(self, statement, host=ADDRESS, seconds=5):
        """Gives the rows; None unless the server has answered that all went well."""
        done = self.client.machine.try_run(
            "timeout", "-s", "KILL", seconds, max(glob.glob("/usr/lib/postgresql/*/bin/psql")),
            "-XAtq", f"host={host} user=postgres password=change-me connect_timeout=2",
            "-c", statement)
        return done.stdout.split() if done.returncode == 0 and not done.stderr else None

    def ask(self, query, host=ADDRESS):
        """Repeats the query until it gives rows."""
        return wait_for(lambda: self.sql(query, host), f"{host} answers", PATIENCE_S)

    def is_standby(self, node):
        return self.ask("SELECT pg_is_in_recovery()", node.address) == ["t"]

    def write(self):
        number = 0
        while not self.done.wait(0.05):
            number += 1
            if self.sql(f"INSERT INTO numbers VALUES ({number})") is not None:
                self.acknowledged.append(str(number))

    def commits(self):
        count = len(self.acknowledged)
        wait_for(lambda: len(self.acknowledged) >= count + 5, "commits go on", PATIENCE_S)

    def has_all(self, host=ADDRESS):
        expected = set(self.acknowledged)
        return expected <= set(self.ask("SELECT n FROM numbers", host))

    def goes_on(self):
        self.commits()
        assert_safe(self.has_all(), "an acknowledged commit is lost")

    def roles(self):
        """Waits until both standbys follow; gives the primary, its partner and the third."""
        def found():
            states = dict(row.split("|") for row in self.sql(
                "SELECT sync_state, application_name FROM pg_stat_replication "
                "WHERE state = 'streaming'") or [])
            owners = self.nodes[0].ask("resource", "owners", "primary") or []
            if set(states) != {"sync", "async"} or states["sync"] not in owners:
                return None
            order = {states["sync"]: 1, states["async"]: 2}
            return sorted(self.nodes, key=lambda node: order.get(node.name, 0))
        return wait_for(found, "both standbys follow", PATIENCE_S)

    def is_whole(self):
        """All three copies have the same rows again, and none that only an old primary had."""
        primary = self.roles()[0]
        self.goes_on()
        query = f"SELECT n FROM numbers WHERE n <= {self.acknowledged[-1]} ORDER BY n"
        for node in self.nodes:
            wait_for(lambda: (rows := self.sql(query, node.address)) and rows == self.sql(query),
                     f"{node.name} has the primary's rows", PATIENCE_S)
            assert self.is_standby(node) == (node is not primary)


def power_on(node):
    node.machine.boot()
    node.start()


@contextlib.contextmanager
def without_log(node):
    """The node stays in the cluster, but its copy hears nothing from the primary."""
    node.sh("""nft 'add table inet log_cut
                    add chain inet log_cut in { type filter hook input priority 0; }
                    add rule inet log_cut in tcp sport 5432 drop'""")
    yield
    node.sh("nft delete table inet log_cut")


@pytest.fixture(scope="module")
def running():
    with cluster(3, lease_ms=6000, clients=1) as (*nodes, client):
        script = (TOP / "packaging/examples/replicated-postgresql").read_text()
        for node in nodes:
            node.write("/usr/share/holdfast/replicated-postgresql", script)
            node.sh(f"cd /tmp\n{EVERYWHERE}")
        nodes[0].holdfast("cluster", "set", "QuarantineThreshold=0")
        nodes[0].sh(ON_N1)
        db = Database(nodes, client)
        db.roles()
        assert db.sql("CREATE TABLE numbers (n int PRIMARY KEY)", seconds=60) is not None
        writer = threading.Thread(target=db.write)
        writer.start()
        try:
            yield db
        finally:
            db.done.set()
            writer.join()
            for node in nodes:
                node.tell_logs()


@pytest.fixture
def db(running):
    running.commits()
    return running


@pytest.mark.explore
def test_an_orderly_move_goes_to_the_partner(db):
    primary, partner, _ = db.roles()
    primary.sh(MOVE)
    db.is_whole()
    assert db.roles()[0] is partner


@pytest.mark.explore
def test_a_reboot_of_the_primary_hands_over(db):
    primary, partner, _ = db.roles()
    primary.machine.reboot()
    db.goes_on()
    primary.start()
    db.is_whole()
    assert db.roles()[0] is partner


@pytest.mark.explore
def test_after_a_power_cut_the_old_primary_is_rewound(db):
    primary, partner, third = db.roles()
    # The machine's network namespace outlives the power cut, and its sockets go on sending what
    # was not acknowledged. So the cut is made there, and stays until the machine is back.
    primary.sh(f"""nft 'add table inet log_cut
        add chain inet log_cut out {{ type filter hook output priority 0; }}
        add rule inet log_cut out tcp sport 5432 ip daddr {partner.address} drop
        add rule inet log_cut out tcp sport 5432 ip daddr {third.address} drop'""")
    assert db.sql("SET synchronous_commit = local; INSERT INTO numbers VALUES (-1)",
                  seconds=60) == []
    primary.machine.cut_power()
    db.goes_on()
    power_on(primary)
    primary.sh("nft delete table inet log_cut")
    db.is_whole()
    assert db.ask("SELECT count(*) FROM numbers WHERE n < 0", primary.address) == ["0"]
    assert "pg_rewind: Done" in primary.sh("cat /var/lib/holdfast/resources/copy-*.log")


@pytest.mark.safety
@pytest.mark.explore
def test_a_copy_that_has_run_ahead_acknowledges_nothing(db):
    primary, partner, third = db.roles()
    with without_log(partner):
        assert db.sql("SET synchronous_commit = local; CREATE TABLE ballast AS "
                      "SELECT generate_series(1, 20000)", seconds=60) == []
        db.ask("SELECT count(*) FROM ballast", third.address)
        primary.machine.cut_power()
    db.goes_on()
    # On a slow machine the third copy may have become the partner in time.
    with without_log(partner if db.is_standby(partner) else third):
        assert db.sql("CREATE TABLE unconfirmed ()", seconds=3) is None
    power_on(primary)
    db.is_whole()


@pytest.mark.safety
@pytest.mark.explore
def test_a_primary_that_thaws_commits_nothing(db):
    primary = db.roles()[0]
    primary.freeze()
    db.goes_on()
    # Its server wakes up alone, with nobody there to end it.
    machine = primary.machine.site.cgroup / primary.name
    ours = [int(pid) for procs in machine.rglob("cgroup.procs") for pid in procs.read_text().split()
            if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith(("holdfast", "hf-guard"))]
    for pid in ours:
        if tracer.status(pid, "Name").startswith("holdfast-mon"):
            tracer.hold(pid)
        os.kill(pid, signal.SIGSTOP)
    primary.freeze(False)
    assert not db.is_standby(primary)
    assert db.sql("INSERT INTO numbers VALUES (-2)", primary.address, seconds=3) is None
    for pid in ours:
        tracer.release(pid)
    db.is_whole()


def test_a_primary_that_is_cut_off_gives_way(db):
    primary, partner, _ = db.roles()
    primary.cut()
    wait_for(lambda: not db.is_standby(partner), "the partner is promoted", PATIENCE_S)
    assert_safe(db.sql("SELECT pg_is_in_recovery()", primary.address) != ["f"], "two primaries")
    db.goes_on()
    primary.heal()
    db.is_whole()


@pytest.mark.safety
@pytest.mark.explore
def test_a_copy_that_lacks_commits_is_never_promoted(db):
    primary, partner, third = db.roles()
    with without_log(partner):
        wait_for(lambda: third.name in (third.ask("resource", "owners", "primary") or []),
                 "the third copy is the partner now", PATIENCE_S)
        db.commits()
        assert not db.has_all(partner.address)
        # With its partner paused, the group would go to any other node that may have it.
        third.holdfast("node", "pause", third.name)
        primary.machine.cut_power()
        third.wait("node", primary.name, "Down")
        assert partner.name not in third.ask("resource", "owners", "primary")
        assert db.is_standby(partner)
    third.holdfast("node", "resume", third.name)
    db.goes_on()
    power_on(primary)
    db.is_whole()
    assert db.roles()[0] is third


@pytest.mark.explore
def test_a_server_that_crashes_and_a_copy_that_is_lost_come_back(db):
    primary, _, third = db.roles()
    third.sh(f"holdfast group offline pg-{third.name} --wait; rm -r {FOLDER}/data;"
             f"holdfast group online pg-{third.name} --wait")
    primary.sh("pkill -KILL -x postgres")
    db.is_whole()


@pytest.mark.explore
def test_all_nodes_lose_power(db):
    db.roles()
    for node in db.nodes:
        node.machine.cut_power()
    for node in db.nodes:
        power_on(node)
    db.is_whole()
