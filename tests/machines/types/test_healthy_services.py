"""Ten healthy services are used, moved, reloaded and have their logs rotated. The status must show
no warning, and no notice that is untrue.

HOLDFAST_TEST_HEALTHY_SECONDS sets the duration, which the steps share equally. With `-s`, the test
prints each step and each item when it first appears.
"""
import concurrent.futures
import contextlib
import os
import re
import threading
import time
from collections.abc import Callable, Iterator

import everyday_services
import pytest
from everyday_services import SERVICES, Service, address_of, answer
from faults.rpc import Rpc
from hosts import SOCKET, Host, at_once, cluster, wait_for, wait_for_type
from machines import ONLY_DEBIANS_LIBRARIES

WHY_NOT = everyday_services.why_missing()
pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(WHY_NOT), reason=WHY_NOT)]

SECONDS = float(os.environ.get("HOLDFAST_TEST_HEALTHY_SECONDS", "660"))
PATIENCE_S = 180

# These services keep data on the node's own disk, and move without it. No other may be pinned.
OWN_DATA = {"redis": ["/var/lib/redis"],
            "postfix": ["/var/mail", "/var/spool/postfix", "/var/lib/postfix"]}
# The notices that are true: the kind, a pattern for the whole statement, and why it is true.
TRUE_NOTICES = [
    ("standby-differs", r"sshd-server on n.: the file /etc/ssh/ssh_host_\S+ has other contents .*",
     "Each node has two pairs of host keys of its own, so clients complain after a move."),
    ("standby-differs", r"bind-server on n.: the file /etc/bind/rndc.key has other contents .*",
     "Each node has its own key, which a remote rndc would not know after a move."),
]


def is_true(severity: str, kind: str, statement: str) -> bool:
    return severity == "notice" and any(kind == true_kind and re.fullmatch(pattern, statement)
                                        for true_kind, pattern, _ in TRUE_NOTICES)


def statements(node: Host) -> set[tuple[str, str, str]]:
    """The node's attention items as (severity, kind, text). Each defect of an item counts alone,
    so that a true one cannot hide the others."""
    items = Rpc(str(node.path(SOCKET))).call("cluster.attention")["items"]
    return {(item["severity"], item["kind"], text) for item in items
            for text in [f"{defect['resource']} on {defect['node']}: {defect['text']}"
                         for defect in item.get("defects") or []] or [item["text"]]}


@contextlib.contextmanager
def repeating(work: Callable[[], None], pause_s: float) -> Iterator[None]:
    """Repeats `work` in a thread during the block. Its exception is raised at the block's end."""
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(pause_s):
            work()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
        result.result()


def make_individual(nodes: list[Host]) -> None:
    """Adds to the hostname, hosts file and machine-id, which each machine has of its own."""
    for node in nodes:
        node.sh(ONLY_DEBIANS_LIBRARIES)
        node.sh("""rm /etc/ssh/ssh_host_*
                   ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
                   ssh-keygen -q -t ecdsa -N '' -f /etc/ssh/ssh_host_ecdsa_key
                   rndc-confgen -a
                   hostname >/etc/mailname""")
    nodes[1].write("/tmp/tool/DEBIAN/control", "Package: backup-tool\nVersion: 1\n"
                   "Architecture: all\nMaintainer: Nobody\nDescription: a further package\n")
    nodes[1].write("/tmp/tool/usr/bin/backup-tool", "#!/bin/sh\n", 0o755)
    nodes[1].write("/tmp/tool/usr/lib/python3/dist-packages/backup_tool.py", "")
    nodes[1].write("/tmp/tool/etc/profile.d/backup-tool.sh", "BACKUP_TOOL=1\n")
    nodes[1].sh("""useradd --create-home --groups adm alice
                   echo '10.99.0.200 backup.example' >>/etc/hosts
                   cd /tmp
                   echo 'int backup;' | cc -shared -xc -o tool/usr/lib/libbackup.so.1 -
                   dpkg-deb --build tool
                   dpkg --install tool.deb
                   ldconfig""")


class Site:
    """The services on three nodes, their client, and all that the status has said."""

    def __init__(self, nodes: list[Host], client: Host):
        self.nodes = nodes
        self.client = client
        self.owners: dict[str, Host] = {}
        self.edition = 1
        self.began = time.monotonic()
        self.seen: set[tuple[str, str, str]] = set()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:5.0f} s  {text}", flush=True)

    def collect(self) -> None:
        now = set().union(*map(statements, self.nodes))
        for new in sorted(now - self.seen):
            self.say(f"  {'true' if is_true(*new) else 'UNEXPECTED'}: {': '.join(new)}")
        self.seen |= now

    def use(self) -> None:
        for service in SERVICES:
            if service.name in self.owners:
                answer(self.client, service)

    def wait_for_answers(self) -> None:
        for service in SERVICES:
            wait_for(lambda: f"edition-{self.edition}" in answer(self.client, service),
                     f"{service.name} serves edition {self.edition}", PATIENCE_S)

    def first_owner(self, service: Service) -> Host:
        return self.nodes[SERVICES.index(service) % 2]

    def wait_for_comparisons(self) -> None:
        for service in SERVICES:
            line = rf"{service.name}-server +files +n., n. +(passed|differs) "
            wait_for(lambda: self.nodes[0].holdfast("cluster", "readiness", service.name),
                     f"both standbys have compared the files of {service.name}", PATIENCE_S,
                     until=lambda text: re.search(line, text))

    # ------------------------------------------------------------ the steps

    def start(self) -> None:
        for service in SERVICES:
            name, owner = service.name, self.first_owner(service)
            accepted = " ".join(f"MayDiffer={path}" for path in OWN_DATA.get(name, []))
            owner.sh(f"""holdfast group create {name}
                holdfast resource create {name}/{name}-ip --type address \\
                    Address={address_of(service)}
                holdfast resource create {name}/{name}-server --type {service.definition} {accepted}
                holdfast resource depend {name}-server --on {name}-ip
                holdfast group online {name} --node {owner.name} --wait""")
            self.owners[name] = owner

    def edit_and_reload(self) -> None:
        self.edition += 1
        at_once([node.machine for node in self.nodes],
                lambda machine: everyday_services.edit(Host(machine), self.edition))
        for service in SERVICES:
            self.owners[service.name].sh(service.reload)

    def rotate_logs(self) -> None:
        for node in self.nodes:
            node.sh("logrotate -f /etc/logrotate.conf")

    def move(self, target_of: Callable[[Service], Host]) -> None:
        for service in SERVICES:
            target = target_of(service)
            target.holdfast("group", "move", service.name, "--to", target.name, "--wait")
            self.owners[service.name] = target

    def swap_first_two_nodes(self) -> None:
        n1, n2, _ = self.nodes
        self.move(lambda service: n2 if self.owners[service.name] is n1 else n1)

    def move_to_unused_node(self) -> None:
        self.move(lambda _: self.nodes[2])

    def move_to_first_owners(self) -> None:
        self.move(self.first_owner)


def test_healthy_services_raise_no_warning_and_no_untrue_notice() -> None:
    with cluster(3, clients=1) as (*nodes, client):
        everyday_services.make_keys(client)
        for host in *nodes, client:
            host.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        make_individual(nodes)
        for node in nodes:
            everyday_services.set_up(node)
            everyday_services.edit(node, 1)
        wait_for_type(nodes, everyday_services.APACHE)

        site = Site(nodes, client)
        steps = [site.start, site.edit_and_reload, site.rotate_logs,
                 site.swap_first_two_nodes, site.edit_and_reload, site.swap_first_two_nodes,
                 site.rotate_logs, site.move_to_unused_node, site.edit_and_reload,
                 site.rotate_logs, site.move_to_first_owners]
        with repeating(site.collect, 2), repeating(site.use, 5):
            for number, step in enumerate(steps, 1):
                site.say(step.__name__)
                step()
                site.wait_for_answers()
                time.sleep(max(0, site.began + SECONDS * number / len(steps) - time.monotonic()))
            site.wait_for_comparisons()
        assert sorted(seen for seen in site.seen if not is_true(*seen)) == []

        # The status must not have been quiet because it is blind.
        nodes[2].sh("rm /srv/shop/settings.py")
        defect = "gunicorn-server on n3: the file /srv/shop/settings.py is missing"
        wait_for(lambda: statements(nodes[0]), "a real defect is a warning", PATIENCE_S,
                 until=lambda now: ("warning", "standby-unfit", defect) in now)
