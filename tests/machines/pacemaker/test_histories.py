"""Debian's Pacemaker, and a Holdfast with its imported CIB, go through the same histories.

After each, the same services run, and the same ones were started again. A history states each
difference, and the entry of the import's report that must name it. The eight configurations share
one pair of clusters, and the histories follow each other."""
import collections
import contextlib
import json
import pathlib
import time

import hosts
import pacemaker
import pytest
from machines import NETWORK, wait_for
from pacemaker import PATIENCE_S
from replicated.cib import pairs
from rival_packages import unpack

ROUTER = f"{NETWORK}.254"
DAMPEN_S = 45
TIMEOUT_S = 10
FAILURES_EXPIRE_S = 4 * TIMEOUT_S + 2  # Beyond each RestartPeriod, except that of `web`.


def service(name, meta=None, operations=""):
    return f"""<primitive id="{name}" class="ocf" provider="tests" type="Service">
        {pairs("meta_attributes", f"{name}-meta", meta or {})}
        <operations><op id="{name}-monitor" name="monitor" interval="4s"/>{operations}</operations>
    </primitive>"""


def scores(name, **nodes):
    return "".join(f'<rsc_location id="{name}-{node}" rsc="{name}" node="{node}" score="{score}"/>'
                   for node, score in nodes.items())


SLOW_START = '<op id="web-start" name="start" interval="0" timeout="1h"/>'
PROMOTED_MONITOR = '<op id="primary-monitor" name="monitor" interval="3s" role="Promoted"/>'
CONFIGURATIONS = {
    "no settings": (service("plain"), scores("plain", n1=9)),
    "a group": (
        f'<group id="site">{service("files")}{service("db")}{service("web", {}, SLOW_START)}'
        "</group>", scores("site", n1=9)),
    "a colocation without an order": (
        service("address") + service("proxy"), scores("address", n1=9)
        + '<rsc_colocation id="beside" rsc="proxy" with-rsc="address" score="INFINITY"/>'),
    "an order without a colocation": (
        service("queue") + service("worker"), scores("queue", n2=9) + scores("worker", n3=9)
        + '<rsc_order id="after" first="queue" then="worker"/>'),
    "failures that expire": (
        '<group id="sap">' + service("sap-address")
        + service("locks", {"migration-threshold": "1", "failure-timeout": "20s"}) + "</group>",
        scores("sap", n1=9)),
    "a dampened ping": (
        service("routed") + f"""<clone id="pings">
            <primitive id="ping" class="ocf" provider="pacemaker" type="ping">
            {pairs("instance_attributes", "ping-with",
                   {"host_list": ROUTER, "dampen": f"{DAMPEN_S}s", "attempts": "1"})}
            <operations><op id="ping-monitor" name="monitor" interval="5s" timeout="60s"/>
                <op id="ping-start" name="start" interval="0" timeout="60s"/></operations>
            </primitive></clone>""",
        """<rsc_location id="connected" rsc="routed"><rule id="r" score="-INFINITY" boolean-op="or">
            <expression id="unknown" attribute="pingd" operation="not_defined"/>
            <expression id="lost" attribute="pingd" operation="lt" value="1"/>
        </rule></rsc_location>"""),
    "finite bans": (service("east") + service("west"),
                    scores("east", n2=-50, n3=-50) + scores("west", n1=-50, n3=-50)),
    "a promoted role": (
        '<clone id="servers">' + pairs("meta_attributes", "servers-meta", {"promotable": "true"})
        + service("server", {}, PROMOTED_MONITOR) + "</clone>" + service("writer"),
        """<rsc_colocation id="with-primary" rsc="writer" with-rsc="servers"
                           with-rsc-role="Promoted" score="INFINITY"/>
           <rsc_order id="after-primary" first="servers" first-action="promote" then="writer"
                      then-action="start"/>"""),
}
ALL = collections.Counter("plain files db web address proxy queue worker sap-address locks routed "
                          "east west writer server server server server:promoted".split())


class Side:
    """One of the two clusters, as its machines show it."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.asked = nodes[2]  # No history takes it away.
        self.actions = self.asked.path("/shared/actions")
        self.actions.touch()
        self.asked.machine.site.run(f"ip address add {ROUTER}/24 dev site")
        for node in nodes:
            node.sh("mkdir /run/services /run/faults")
            node.write("/usr/lib/ocf/resource.d/tests/Service",
                       pathlib.Path(__file__).with_name("service-agent").read_text(), 0o755)

    def places(self):
        found = collections.defaultdict(list)
        for node in self.nodes:
            for file in node.path("/run/services").iterdir() if node.machine.pid else ():
                with contextlib.suppress(FileNotFoundError):
                    if file.read_text() == "8\n":
                        found[f"{file.name}:promoted"].append(node)
                    found[file.name].append(node)
        return found

    def node_of(self, name):
        node, = self.places()[name]
        return node

    def running(self):
        return collections.Counter({name: len(nodes) for name, nodes in self.places().items()})

    def started(self):
        return set(self.actions.read_text().split())

    def crash(self, *names):
        for name in names:
            self.node_of(name).path(f"/run/services/{name.partition(':')[0]}").unlink()

    def wait_for(self, started="", stopped=""):
        wait_for(lambda: self.started() >= set(started.split())
                 and self.running() == ALL - collections.Counter(stopped.split()),
                 f"{type(self).__name__} has started `{started}`, and runs all but `{stopped}`",
                 PATIENCE_S)
        self.settle()


class Pacemaker(Side):
    def settle(self):
        pacemaker.settle(self.asked)

    def standby(self, node, is_on):
        self.asked.sh(f"crm_standby --node {node} --update {'on' if is_on else 'off'}")

    def reaches_router(self, node):
        return 'value="0"' not in node.sh("attrd_updater --query --name pingd")


class Holdfast(Side):
    def settle(self):
        self.asked.holdfast("wait", "idle", "--timeout", PATIENCE_S)

    def standby(self, node, is_on):
        self.asked.holdfast("node", *(("pause", node, "--drain") if is_on else ("resume", node)))

    def reaches_router(self, node):
        return not any((a["node"], a["name"], a["value"]) == (node.name, "pingd", "0")
                       for a in self.asked.ask("attribute", "list")["attributes"])


class Pair:
    def __init__(self, theirs, ours):
        self.theirs, self.ours = self.sides = theirs, ours
        for node, twin in zip(theirs.nodes, ours.nodes):
            # The state files of the agents, by which the adoption finds each service running.
            for file in node.sh("ls /run/services/* /run/ping-*").split():
                twin.write(file, node.path(file).read_text())
        host = ours.asked
        host.write("/root/cib.xml", theirs.asked.sh("cibadmin --query"))
        self.imported = json.loads(host.sh("holdfast --json import pacemaker /root/cib.xml"))
        host.sh("holdfast import pacemaker /root/cib.xml | holdfast apply - --yes")
        host.sh("\n".join(self.imported["hand_over"]))
        ours.wait_for()
        assert ours.started() == set()

    def begin(self):
        """Each cluster has chosen its own nodes. A lost node must hit the same services."""
        for name, group in self.imported["definition"]["group"].items():
            first = next(iter(group["resource"])).replace("-promoted", ":promoted")
            if "copies" not in group and self.ours.node_of(first).name != (
                    wanted := self.theirs.node_of(first).name):
                self.ours.asked.holdfast("group", "move", name, "--to", wanted, "--wait")
                self.ours.wait_for()  # Its dependents return later.
        for side in self.sides:
            side.wait_for()
        self.forget()

    def forget(self):
        for side in self.sides:
            side.actions.write_text("")

    def compare(self, hit="", stopped="", differs="", entry=None, ours_stopped=None):
        """Waits until both have recovered the services `hit`. Only one may have started `differs`,
        which the report's `entry`, an id and some words, must explain."""
        self.theirs.wait_for(hit, stopped)
        expected = self.theirs.started() ^ set(differs.split())
        self.ours.wait_for(" ".join(expected), stopped if ours_stopped is None else ours_stopped)
        print(f"\n  Pacemaker started: {' '.join(sorted(self.theirs.started()))}"
              f"\n  Holdfast started:  {' '.join(sorted(self.ours.started()))}", flush=True)
        assert self.ours.started() ^ self.theirs.started() == set(differs.split())
        assert (entry is not None) == (differs != "" or ours_stopped is not None)
        assert entry is None or any(e["result"] == "changed" and e["id"] == entry[0]
                                    and entry[1] in e["text"] for e in self.imported["report"])
        self.forget()


@pytest.fixture(scope="module")
def clusters():
    with pacemaker.cluster(3) as their_nodes, hosts.cluster(3) as our_nodes:
        for node in our_nodes:
            unpack(pacemaker.PACEMAKER, node)  # For its agent ping.
        theirs, ours = Pacemaker(their_nodes), Holdfast(our_nodes)
        pacemaker.configure(
            theirs.asked, resources="".join(each for each, _ in CONFIGURATIONS.values()),
            constraints="".join(each for _, each in CONFIGURATIONS.values()),
            rsc_defaults=pairs("meta_attributes", "all", {"resource-stickiness": "100"}),
            op_defaults=pairs("meta_attributes", "each", {"timeout": f"{TIMEOUT_S}s"}))
        theirs.wait_for()
        yield Pair(theirs, ours)


@pytest.fixture
def pair(clusters):
    clusters.begin()
    return clusters


def test_repeated_crashes(pair):
    victims = "plain db address queue locks routed east server:promoted"
    for count in (1, 2, 3):
        pair.begin()
        for side in pair.sides:
            side.crash(*victims.split())
        if count < 3:
            pair.compare(victims)
        else:
            pair.compare(victims, differs="sap-address",
                         entry=("locks-meta-failure-timeout", "first retried on its node"))
        time.sleep(FAILURES_EXPIRE_S)


def test_a_hung_monitor(pair):
    victims = "plain db address queue routed west writer"
    for side in pair.sides:
        for name in victims.split():
            side.node_of(name).write(f"/run/faults/{name}.hangs", "")
    pair.compare(victims)


def test_a_lost_ping_target(pair):
    owners = {side: side.node_of("routed") for side in pair.sides}

    def set_route(is_lost):
        for node in owners.values():
            node.sh(f"ip route {'add' if is_lost else 'delete'} unreachable {ROUTER}")
        for side, node in owners.items():
            wait_for(lambda: side.reaches_router(node) != is_lost, "ping notices", PATIENCE_S)

    set_route(is_lost=True)
    time.sleep(7)  # Longer than the default ConditionDelay.
    set_route(is_lost=False)
    pair.compare()
    set_route(is_lost=True)
    pair.compare("routed")
    assert all(side.node_of("routed") != node for side, node in owners.items())
    set_route(is_lost=False)


def test_two_crashes_within_the_restart_period(pair):
    for side in pair.sides:
        side.crash("web")
    pair.compare("web")
    for side in pair.sides:
        side.crash("web")
    pair.compare("web", differs="files db", entry=("migration-threshold", "two failures within"))


def test_a_start_that_fails_on_one_node(pair):
    for side in pair.sides:
        side.node_of("plain").write("/run/faults/plain.broken", "")
        side.crash("plain")
    pair.compare("plain")


def test_standby(pair):
    entry = ("standby", "stops no group that has nowhere to go")
    for side in pair.sides:
        side.standby("n2", True)
    pair.compare("queue", stopped="server west", ours_stopped="server", entry=entry)
    for side in pair.sides:
        side.standby("n2", False)
    pair.compare("server west", differs="west", entry=entry)


def test_a_lost_node(pair):
    for side in pair.sides:
        side.nodes[0].machine.cut_power()
    pair.compare("files address", stopped="server east")
