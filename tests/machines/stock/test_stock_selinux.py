"""Holdfast on a Debian 13 that enforces Debian's SELinux policy, which is not RHEL's."""
import json
import pathlib
from collections.abc import Iterator

import pytest
from machines import why_not
from stock_cluster import create_cluster, install
from stock_machine import StockMachine, stock_machines, wait_until

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not())

# Debian's policy does not let Podman's service, as podman_t, even open its storage. So the service
# runs as root's login does, which may enter that domain only through a shell. Containers are still
# confined.
UNCONFINED_ENGINE = """[Service]
SELinuxContext=unconfined_u:unconfined_r:unconfined_t:s0-s0:c0.c1023
ExecStart=
ExecStart=/bin/sh -c "exec podman system service"
"""


@pytest.fixture(scope="module")
def n1(files: pathlib.Path) -> Iterator[StockMachine]:
    """A cluster of one node. The policy is enforced from before Holdfast is installed."""
    with stock_machines("selinux", 1, files, selinux=True) as (machine,):
        machine.sh("systemctl disable --now nginx; setenforce 1")
        install(machine)
        create_cluster(machine)
        yield machine
        assert machine.sh("getenforce") == "Enforcing"


def domain_of(node: StockMachine, pid: str) -> str:
    return node.sh(f"cat /proc/{pid}/attr/current").split(":")[2]


def findings_about(node: StockMachine, resource: str) -> dict[str, str]:
    """The texts of the findings of `cluster validate`, by their reason."""
    report = json.loads(node.try_run("holdfast", "--json", "cluster", "validate").stdout)
    print(report)
    return {one["reason"]: one["text"] for one in report["findings"]
            if one["subject"] == resource}


def test_validation_does_not_blame_an_nginx_that_starts(n1: StockMachine) -> None:
    n1.sh("""holdfast group create web
             holdfast resource create web/nginx --type systemd:nginx""")
    assert set(findings_about(n1, "nginx")) <= {"inconclusive"}
    n1.sh("holdfast group online web --wait; curl --fail http://localhost/")
    assert domain_of(n1, n1.sh("cat /run/nginx.pid")) == "httpd_t"
    n1.sh("holdfast group offline web --wait; echo 'misspelt 1;' >>/etc/nginx/nginx.conf")
    assert set(findings_about(n1, "nginx")) in ({"cannot-start"}, {"inconclusive"})


def test_the_console_checks_a_password(n1: StockMachine) -> None:
    def log_in(password: str) -> str:
        return n1.try_run("curl", "--insecure", "--json",
                          json.dumps({"name": "olga", "password": password}),
                          "https://127.0.0.1:7443/api/v1/session").stdout

    n1.sh("useradd --groups holdfast-operator olga; echo olga:horse | chpasswd")
    wait_until(lambda: n1.try_run("curl", "-kf", "https://127.0.0.1:7443/ready").returncode == 0,
               "the console is ready")
    assert '"role":"operate"' in log_in("horse") and '"status":401' in log_in("mule")
    assert ":bin_t:" in n1.sh("stat --format=%C /usr/libexec/holdfast/holdfast-web-login")


def test_a_confined_container_reads_its_secrets(n1: StockMachine) -> None:
    n1.sh("mkdir /etc/systemd/system/podman.service.d")
    n1.write("/etc/systemd/system/podman.service.d/context.conf", UNCONFINED_ENGINE)
    n1.sh("""mkdir -p /tmp/image/bin; cp /usr/bin/busybox /tmp/image/bin
             tar -C /tmp/image -c . | podman import - localhost/busybox
             systemctl daemon-reload; systemctl start podman.socket
             holdfast group create box
             holdfast resource create box/box --type podman Image=localhost/busybox Network=none \\
                 Secrets=pw=open-sesame StopTimeout=0 'Command=/bin/busybox sleep 86400'
             holdfast group online box --wait""")
    pid = n1.sh("podman inspect --format '{{.State.Pid}}' holdfast-box")
    assert domain_of(n1, pid) == "container_t"
    # The policy does not let the container write to the pipes of `podman exec`.
    n1.sh("podman exec holdfast-box /bin/busybox grep -qx open-sesame /run/secrets/pw")
    assert ":container_file_t:" in n1.sh(f"stat --format=%C /proc/{pid}/root/run/secrets/pw")
    n1.sh("holdfast group offline box --wait")
    assert n1.sh("ls /run/holdfast-secrets") == ""
