"""`cluster validate` names each fault of the standby n2 at once, and nothing once it is fixed."""
import json
import secrets
from collections.abc import Iterator
from typing import Any

import engines
import pytest
from faults.control import Control
from hosts import DATA, ROOMY_LEASE_MS, Host, cluster, wait_for
from paths import BIN, TOP
from validation import undisturbed

Found = set[tuple[str, str, str]]  # Reason, node and subject.

AGENT_PATH = "/usr/lib/ocf/resource.d/site/app"
AGENT = """#!/bin/sh
[ $1 = meta-data ] && exec echo '<resource-agent name="app"><parameters>
    <parameter name="password"><content type="string"/></parameter></parameters>
    <actions><action name="validate-all" timeout="20s"/></actions></resource-agent>'
echo $1 >>/tmp/actions
echo "some output"
crm_attribute -N $HOLDFAST_NODE -l reboot -n written -v 1
[ "$OCF_RESKEY_password" = "$(cat /etc/app.conf)" ] && exit 0
echo "ocf-exit-reason:$OCF_RESKEY_password is refused" >&2
exit 6
"""
PASSWORD = secrets.token_hex(8)
UNIT = "/etc/systemd/system/app.service"
DAEMON = "/usr/local/sbin/holdfastd"


def validate_once(host: Host) -> Any:
    done = host.machine.try_run("holdfast", "--json", "cluster", "validate")
    answer = json.loads(done.stdout)
    assert done.returncode == (0 if answer["ok"] else 1)
    assert all(finding["fix"] for finding in answer["findings"]) and PASSWORD not in done.stdout
    return answer


def validate(host: Host, *planted: tuple[str, str]) -> Any:
    return undisturbed(lambda: validate_once(host), *planted)


def found(host: Host, words: str = "", *planted: tuple[str, str]) -> Found:
    findings = validate(host, *planted)["findings"]
    print(*findings, sep="\n")
    assert words in " ".join(finding["text"] for finding in findings)
    return {(f["reason"], f["node"], f["subject"]) for f in findings}


def restart(host: Host) -> None:
    host.sh("systemctl daemon-reload; systemctl reset-failed; systemctl restart holdfastd")
    host.wait("node", host.name, "Up")


@pytest.fixture(scope="module")
def site() -> Iterator[list[Host]]:
    with cluster(3) as hosts:
        n1, n2, _ = hosts
        for host in hosts:
            host.write(AGENT_PATH, AGENT, 0o755)
            host.write(UNIT, "[Service]\nExecStart=/bin/sleep 9999\n")
            host.write("/etc/app.secret", PASSWORD, 0o600)
            host.write("/etc/app.conf", PASSWORD)
            host.write("/sbin/fence_file", (TOP / "tests/unit/node/fake_agent").read_text(), 0o755)
            host.sh("""useradd app; mkdir -p /srv/volume /srv/source /shared/pdu
                ln -s volume /srv/data; systemctl daemon-reload""")
        n2.path("/usr/lib/faults.so").write_bytes((BIN / "tests/faults-shim.so").read_bytes())
        Control(n2.path("/etc/faults")).create()
        n2.write("/etc/systemd/system/holdfastd.service.d/faults.conf", f"""[Service]
            Environment=LD_PRELOAD=/usr/lib/faults.so FAULTS_CONTROL=/etc/faults FAULTS_DATA={DATA}
            Environment=ASAN_OPTIONS=verify_asan_link_order=0\n""")
        n2.sh(f"sed -i s/n2={n2.address}/n2=node2.example/ /etc/holdfast/holdfast.conf")
        restart(n2)
        n1.sh(f"""holdfast group create web; holdfast group create idle
            holdfast resource create web/unit --type systemd ServiceName=app.service
            holdfast resource create web/ip --type address Address={n1.address[:-1]}99
            holdfast resource create web/app --type process 'CommandLine=sleep 9999' User=app
            holdfast resource create web/data --type filesystem Device=/srv/source \\
                Directory=/srv/data Options=ro,bind
            holdfast resource create idle/agent --type ocf:site:app password=file:/etc/app.secret
            holdfast fence create pdu agent=/sbin/fence_file dir=/shared/pdu
            holdfast fence level n2 1 pdu:2
            holdfast group online web --node n1""")
        n1.wait("group", "web", "Online")
        yield hosts


def test_a_healthy_cluster_has_no_finding_and_nothing_is_started(site: list[Host]) -> None:
    answer = validate(site[0])
    assert answer["ok"] and answer["findings"] == []
    assert [(n["paths"], n["fence_devices"], n["resources"]) for n in answer["nodes"]] == [
        (2, 1, 5), (2, 0, 5), (2, 1, 5)]
    assert site[1].sh("sort -u /tmp/actions") == "validate-all"
    assert site[1].sh("sort -u /shared/pdu/log") == "status 2 n2"
    assert "written" not in site[0].holdfast("attribute", "list")
    assert not site[1].pids("sleep 9999") and not site[1].path(f"{DATA}/sync-test").exists()


@pytest.mark.parametrize("path, resource, words", [
    (UNIT, "unit", "app.service"),
    ("/srv/source", "data", "/srv/source"),
    ("/srv/volume", "data", "mount point /srv/data"),
    ("/etc/app.secret", "agent", "secret file /etc/app.secret"),
    (AGENT_PATH, "agent", "ocf:site:app"),
    ("/etc/app.conf", "agent", "is refused"),
], ids=["unit", "device", "mount-point", "secret-file", "agent", "validate-all"])
def test_a_missing_file(site: list[Host], path: str, resource: str, words: str) -> None:
    n1, n2, _ = site
    n2.sh(f"mv {path} /srv/away")
    seen = found(n1, words)
    n2.sh(f"mv /srv/away {path}")
    assert seen == {("cannot-start", "n2", resource)} and not found(n1)


def test_files_that_differ_are_named_without_their_contents(site: list[Host]) -> None:
    n1, n2, n3 = site
    n1.holdfast("resource", "set", "unit", "SameFiles=/etc/app.secret,/etc/hosts.same")
    try:
        for host in (n1, n2):
            host.write("/etc/hosts.same", "")
        n2.write("/etc/app.secret", f"{PASSWORD}\n", 0o600)
        differs = "on node n2, /etc/app.secret of resource unit differs from the file on n1"
        assert found(n2, "/etc/hosts.same of resource unit is missing") == {
            ("files-differ", "n2", "n2"), ("files-differ", "n3", "n3")}
        wait_for(lambda: differs in n3.machine.try_run("holdfast", "cluster", "status").stdout,
                 "the status to name the file")
        n2.write("/etc/app.secret", PASSWORD, 0o600)
        n3.write("/etc/hosts.same", "")
        assert not found(n2)
    finally:
        n2.write("/etc/app.secret", PASSWORD, 0o600)
        n1.holdfast("resource", "set", "unit", "SameFiles=")


@pytest.mark.parametrize("lines", ["[node]\nlisen = x",
                                   "[tls]\nkey = /no\ncertificate = /no\nauthority = /no"],
                         ids=["typo", "tls"])
def test_a_configuration_that_would_not_start_again(site: list[Host], lines: str) -> None:
    n1, n2, _ = site
    file = n2.path("/etc/holdfast/holdfast.conf")
    good = file.read_text()
    file.write_text(f"{good}{lines}\n")
    seen = found(n1)
    file.write_text(good)
    assert seen == {("config-invalid", "n2", "n2")}


def test_a_unit_that_would_not_start_again(site: list[Host]) -> None:
    n1, n2, _ = site
    n2.sh("systemctl disable --no-reload holdfastd")
    seen = found(n1)
    n2.sh("systemctl enable --no-reload holdfastd")
    assert seen == {("not-enabled", "n2", "n2")} and not found(n1)


def test_a_missing_user(site: list[Host]) -> None:
    n1, n2, _ = site
    n2.sh("userdel -f app")
    seen = found(n1, "user app")
    n2.sh("useradd app")
    assert seen == {("cannot-start", "n2", "app")} and not found(n1)


def test_what_a_provider_might_create_is_a_notice(site: list[Host]) -> None:
    n1, n2, _ = site
    n2.sh("""holdfast resource create idle/base --type process CommandLine=true
        holdfast resource depend agent --on base; mv /etc/app.conf /srv/away""")
    assert found(n1) == {("inconclusive", "n2", "agent")} and validate(n1)["ok"]
    n2.sh("""holdfast resource create idle/top --type process CommandLine=true \\
        EnvironmentFiles=/etc/app.conf; holdfast resource depend top --on base""")
    assert ("inconclusive", "n2", "top") in found(n1, "environment file /etc/app.conf")
    n2.sh("""holdfast resource delete top; holdfast resource undepend agent --on base
        holdfast resource delete base; mv /srv/away /etc/app.conf""")


@pytest.mark.skipif(bool(engines.why_not("podman")), reason="needs podman")
def test_a_missing_image(site: list[Host]) -> None:
    n1, n2, _ = site
    engine = engines.Engine(n2, "podman")
    n2.sh("""holdfast group create box; holdfast group move box --to n2 --wait
        holdfast resource create box/image --type podman Image=localhost/later
        holdfast resource owners image set n2""")
    assert found(n1, "localhost/later") == {("image-missing", "n2", "image")}
    engine.api("POST", "/images/create?fromSrc=-&repo=localhost/later", "-T /tmp/image.tar")
    assert not found(n1)
    n1.holdfast("resource", "delete", "image")


def test_a_blocked_path_of_the_second_network(site: list[Host]) -> None:
    n1, n2, n3 = site
    n1.machine.site.add_network()
    subnet = n1.sh("ip -4 route show dev eth1").split()[0]
    wait_for(lambda: n1.succeeds(f"holdfast network add {subnet}"), "the network is known")
    wait_for(lambda: (a := validate(n1))["ok"] and all(n["paths"] == 4 for n in a["nodes"]),
             "the network is in use")
    n2.sh(f"""nft add table inet cut
        nft 'add chain inet cut out {{ type filter hook output priority 0; }}'
        nft add rule inet cut out oifname eth1 tcp dport 7400 drop
        nft add rule inet cut out ip daddr {n3.address} udp dport 7400 drop""")
    seen = found(n1, "", ("udp-blocked", "n3"))
    n2.heal()
    assert seen == {("path-blocked", "n2", "n1"), ("path-blocked", "n2", "n3"),
                    ("udp-blocked", "n2", "n3")}
    assert not found(n1)


@pytest.mark.parametrize("edit", ["/node2.example/d", "s/.*node2.example/127.0.1.1 node2.example/"])
def test_a_name_that_is_missing_or_wrong(site: list[Host], edit: str) -> None:
    n1, _, n3 = site
    n3.sh(f"cp /etc/hosts /srv/hosts; sed '{edit}' /srv/hosts >/etc/hosts")
    seen = found(n1)
    n3.sh("cat /srv/hosts >/etc/hosts")
    assert seen == {("name-unresolved", "n3", "node2.example")} and not found(n1)


def test_a_slow_disk(site: list[Host]) -> None:
    n1, n2, _ = site
    Control(n2.path("/etc/faults")).disk("slow", ROOMY_LEASE_MS // 8 + 10)
    wait_for(lambda: [(f["node"], f["subject"]) for f in validate_once(n1)["findings"]
                      if f["reason"] == "disk-slow"] == [("n2", DATA)], "only that disk is slow")
    Control(n2.path("/etc/faults")).disk("ok")
    wait_for(lambda: not found(n1), "the Raft log has caught up")


def test_a_wrong_clock_also_needs_attention(site: list[Host]) -> None:
    n1, n2, n3 = site
    Control(n2.path("/etc/faults")).clock(-20)
    assert found(n1, "behind") == found(n2, "behind") == {("clock-differs", "n2", "n2")}
    wait_for(lambda: "clocks of n2 and n1" in n3.holdfast("cluster", "status"), "it is shown")
    Control(n2.path("/etc/faults")).clock(0)
    assert not found(n1)
    wait_for(lambda: "clocks" not in n3.holdfast("cluster", "status"), "it has passed")


def test_a_dead_or_miswired_fence_device(site: list[Host]) -> None:
    n1 = site[0]
    n1.holdfast("fence", "create", "pdu", "mode=echo")
    assert found(n1) == {("fence-device-failed", "n2", "pdu")}
    n1.sh("holdfast fence create pdu mode=; echo off >/shared/pdu/2")
    assert found(n1) == {("fence-device-wrong", "n2", "pdu")}
    n1.sh("rm /shared/pdu/2")
    assert not found(n1)


def test_an_older_version_also_needs_attention(site: list[Host]) -> None:
    n1, n2, _ = site
    release = n2.sh("holdfastd --version").split()[1]
    older = "0.0.".ljust(len(release), "1")
    n2.sh(f"sed -i.new 's/{release.replace('.', '[.]')}/{older}/g' {DAEMON}")
    restart(n2)
    assert found(n1, older) == {("version-differs", "n2", "n2")}
    assert "the release on n2 is older" in n1.holdfast("cluster", "status")
    n2.sh(f"mv {DAEMON}.new {DAEMON}")
    restart(n2)
    assert not found(n1)


def test_a_missing_watchdog(site: list[Host]) -> None:
    n1, _, n3 = site
    n3.sh(r"""touch /srv/watchdog
        sed -i 's|self = none|watchdog = /srv/watchdog|' /etc/holdfast/holdfast.conf""")
    restart(n3)
    n3.sh("rm /srv/watchdog")
    assert found(n1) == {("watchdog-unusable", "n3", "/srv/watchdog")}
    n3.sh("touch /srv/watchdog")
    assert not found(n1)
