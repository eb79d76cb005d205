"""Debian's Pacemaker and Corosync on test machines, under their own systemd units.

    with pacemaker.cluster(3) as (n1, n2, n3):  # Pacemaker alone.
        pacemaker.configure(n1, resources='<primitive id="web" .../>')

    with hosts.cluster(3) as nodes:  # Pacemaker beside Holdfast.
        pacemaker.start(nodes)

Fencing is disabled, and all other options have Pacemaker's defaults.
"""
import contextlib
from collections.abc import Iterator
from xml.etree import ElementTree

from hosts import Host
from machines import at_once, site, wait_for
from rival_packages import Product, installation, unpack

PACEMAKER = Product("Pacemaker", ("pacemaker", "pacemaker-cli-utils", "corosync"), (
    "usr", "etc/corosync", "etc/pacemaker", "etc/default", "etc/passwd", "etc/group",
    "var/lib/corosync", "var/lib/pacemaker", "var/log/corosync", "var/log/pacemaker"))
PATIENCE_S = 240
# On a busy machine no node may be lost by chance. With real-time priority, three Corosyncs could
# starve a machine with few CPUs.
COROSYNC_CONF = """\
totem {
version: 2
cluster_name: tests
crypto_cipher: none
crypto_hash: none
token: 8000
}
system {
sched_rr: no
move_to_root_cgroup: no
}
logging {
to_syslog: yes
}
quorum {
provider: corosync_votequorum
}
"""


def install(host: Host, nodes: list[Host]) -> None:
    """Enables the units, and starts nothing."""
    unpack(PACEMAKER, host)
    entries = "".join(f"node {{\nname: {node.name}\nnodeid: {number}\n"
                      f"ring0_addr: {node.address}\n}}\n" for number, node in enumerate(nodes, 1))
    host.write("/etc/corosync/corosync.conf", f"{COROSYNC_CONF}nodelist {{\n{entries}}}\n")
    for unit in ("corosync", "pacemaker"):
        host.write(f"/etc/systemd/system/{unit}.service.d/priority.conf",
                   "[Service]\nRestrictRealtime=yes\n")
    # A Pacemaker of the machine below may have left its state in the overlay.
    host.sh("rm -f /var/lib/pacemaker/cib/* /var/lib/corosync/*; "
            "systemctl enable corosync pacemaker")


def ask(host: Host, *command: str) -> str:
    """The output of a tool, or "" after a failure. While nodes come or go, a tool may hang."""
    done = host.machine.try_run("timeout", "--signal=KILL", "30", *command)
    return done.stdout if done.returncode == 0 else ""


def status(host: Host) -> ElementTree.Element:
    """What crm_mon shows; an empty element while it gets no answer."""
    return ElementTree.fromstring(ask(host, "crm_mon", "--output-as=xml") or "<none/>")


def online(host: Host) -> set[str]:
    return {node.attrib["name"] for node in status(host).findall("nodes/node[@online='true']")}


def running(host: Host) -> dict[str, set[str]]:
    """The nodes of each primitive that runs and has not failed."""
    found: dict[str, set[str]] = {}
    for resource in status(host).findall("resources//resource[@active='true'][@failed='false']"):
        found.setdefault(resource.attrib["id"], set()).update(
            node.attrib["name"] for node in resource.findall("node"))
    return found


def wait_until_online(nodes: list[Host]) -> None:
    """Waits until exactly these nodes are members."""
    wait_for(lambda: online(nodes[0]) == {node.name for node in nodes},
             "Pacemaker's nodes are online", PATIENCE_S)


def settle(host: Host) -> None:
    """Waits until Pacemaker has nothing left to do."""
    host.machine.run("crm_resource", "--wait", f"--timeout={PATIENCE_S}s")


def set_option(host: Host, name: str, value: str) -> None:
    host.machine.run("crm_attribute", "--name", name, "--update", value)


def configure(host: Host, **sections: str) -> None:
    """Replaces the content of sections such as `resources` and `constraints` in one step."""
    configuration = ElementTree.fromstring(host.sh("cibadmin --query --scope configuration"))
    for name, content in sections.items():
        for old in configuration.findall(name):
            configuration.remove(old)
        configuration.append(ElementTree.fromstring(f"<{name}>{content}</{name}>"))
    host.write("/tmp/configuration.xml", ElementTree.tostring(configuration, encoding="unicode"))
    host.sh("cibadmin --replace --scope configuration --xml-file /tmp/configuration.xml")
    settle(host)


def start(nodes: list[Host]) -> None:
    """Makes a cluster without resources of these machines."""
    installation(PACEMAKER)  # Once, and not in each thread.
    at_once([node.machine for node in nodes], lambda machine: install(Host(machine), nodes))
    for node in nodes:
        node.sh("systemctl start --no-block pacemaker")
    wait_until_online(nodes)
    set_option(nodes[0], "stonith-enabled", "false")
    set_option(nodes[0], "load-threshold", "0%")  # The load is that of the machine below.


@contextlib.contextmanager
def cluster(count: int) -> Iterator[list[Host]]:
    with site(count) as machines:
        nodes = [Host(machine) for machine in machines]
        start(nodes)
        yield nodes
