"""The Ansible role, as the package installs it, against machines with systemd and sshd."""
import pathlib
import re
from collections.abc import Iterator

import pytest
from controller import Controller
from ipmi_lab import PASSWORD, controllers
from machines import NETWORK, Machine, at_once, site, wait_for, why_not
from nodes import CONFIG, are_up, ask, daemon_of, install, invite, is_online, service_on
from scsi_disks import scsi_disk, why_no_scsi_disks
from site_bucket import bucket_in
from typed_pages import Page, machine_shell
from witness_stores import KEY_ID, SECRET

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(why_not() != "", reason=why_not())]

Lab = tuple[Controller, list[Machine]]

WORK = """[group.work]
state = "online"
preferred = ["n1", "n2"]
[group.work.resource.sleep]
type = "process"
CommandLine = "exec sleep 86400"
"""


@pytest.fixture
def lab(package: pathlib.Path) -> Iterator[Lab]:
    with site(4) as (*hosts, machine):
        yield Controller(machine, hosts, package), hosts


def form_cluster(hosts: list[Machine], package: pathlib.Path) -> None:
    at_once(hosts, lambda host: install(host, package))
    hosts[0].run("holdfast", "cluster", "create", "holdfast")
    for host in hosts[1:]:
        host.run("holdfast", "node", "join", invite(hosts[0], host), "--wait")


def wait_for_three_voters(host: Machine) -> None:
    wait_for(lambda: ask(host, "cluster", "status")["voters_up"] == 3, "three nodes vote", 120)


def is_bare(host: Machine) -> bool:
    return not host.path("/usr/bin/holdfast").exists() and not host.path(CONFIG).exists()


def move_libraft_to_backports(host: Machine) -> None:
    host.run("sh", "-ec", """mkdir -p /shared/backports /tmp/raft/DEBIAN; cd /shared/backports
        dpkg --status libraft0 | grep -v ^Status: >/tmp/raft/DEBIAN/control
        dpkg --listfiles libraft0 | grep libraft.so | tar -c -T - | tar -x -C /tmp/raft
        dpkg-deb --build /tmp/raft .; dpkg-scanpackages . >Packages
        dpkg --purge libraft-dev libraft0""")


def test_bare_machines_become_a_cluster_and_a_second_run_changes_nothing(lab: Lab) -> None:
    ansible, hosts = lab
    n1, n2, n3 = hosts
    if "bookworm" in n2.run("cat", "/etc/os-release"):
        move_libraft_to_backports(n2)
    ansible.variables |= {"holdfast_definition": WORK, "holdfast_witness": "n3",
                          "holdfast_console": {"listen": "0.0.0.0:7443"}}
    run = ansible.play(hosts, "--check", "--diff")
    assert run.changed == {"n1", "n2", "n3"} and all(map(is_bare, hosts))
    assert run.output.count("Would create") == 1 and "Would add witness n3" in run.output

    ansible.play(hosts, "-vvvv", "--diff")
    status = ask(n2, "cluster", "status")
    assert status["secured"] and are_up(n2, 3) and is_online(n2, "work")
    assert [node["name"] for node in status["nodes"] if node["witness"]] == ["n3"]
    wait_for_three_voters(n1)
    for host in hosts:
        ansible.machine.run("curl", "-fk", "--noproxy", "*", f"https://{host.address}:7443/ready")
        journal = host.run("journalctl", "--all", "--output=json")
        assert "Invoked with" in journal and "hf1-" not in journal

    before = [(daemon_of(host), service_on(host)) for host in hosts]
    assert not ansible.play(hosts).changed
    assert not ansible.play(hosts[::-1], "--check").changed
    assert [(daemon_of(host), service_on(host)) for host in hosts] == before


def test_a_pair_gets_its_witness_once_and_changes_it_only_when_asked(lab: Lab) -> None:
    ansible, (n1, n2, n3) = lab
    pair = [n1, n2]
    n1.run("mkdir", "/shared/first", "/shared/second")
    assert "Without a witness" in ansible.play(pair, "--check").output
    ansible.variables["holdfast_witness_share"] = "/shared/first"
    assert "exactly two hosts" in ansible.play([n1, n2, n3], fails=True).output
    assert "only one of" in ansible.play(pair, holdfast_witness_fencing=True, fails=True).output
    assert "witness --share /shared/first" in ansible.play(pair, "--check").output
    assert all(map(is_bare, pair))

    assert "holdfast_witness_force" in ansible.play(pair, fails=True).output
    ansible.variables["holdfast_witness_force"] = True  # The directories are no real shares.
    assert ansible.play(pair).changed and ask(n2, "cluster", "witness")["votes"]
    assert not ansible.play(pair).changed and not ansible.play(pair, "--check").changed
    ansible.variables["holdfast_witness_share"] = "/shared/second"
    assert "-e holdfast_witness_replace=true" in ansible.play(pair, fails=True).output
    assert ansible.play(pair, holdfast_witness_replace=True).changed
    assert ask(n2, "cluster", "witness")["location"] == "/shared/second"

    n1.run("systemctl", "stop", "holdfastd")
    wait_for(lambda: (ask(n2, "cluster", "witness") or {}).get("latest") == "n2", "n2 is alone")
    assert not ansible.play(pair, "--limit=n2").changed
    n2.cut_power()
    n1.run("systemctl", "start", "holdfastd")
    wait_for(lambda: ask(n1, "cluster", "status", "--stale")["tiebreaker"]["latest"], "n1 knows")
    run = ansible.play(pair, unreachable=n2, fails=True)
    assert "Only node n2 has the latest changes" in run.output


@pytest.mark.explore
def test_a_pair_gets_a_bucket_and_then_fencing(lab: Lab, package: pathlib.Path) -> None:
    ansible, (*pair, _) = lab
    n1 = pair[0]
    form_cluster(pair, package)
    with bucket_in(n1.site) as bucket:
        wanted = {"holdfast_witness_bucket": bucket.location,
                  "holdfast_witness_key": f"{KEY_ID}:{SECRET}"}
        run = ansible.play(pair, "-vvvv", **wanted)
        assert run.changed and ask(n1, "cluster", "witness")["kind"] == "bucket"
        assert SECRET not in run.output + n1.run("journalctl", "--all", "--output=json")
        assert not ansible.play(pair, **wanted).changed
        for host in pair:
            host.run("sh", "-ec", f"umask 077; echo {KEY_ID}:{SECRET} >/etc/holdfast/s3")
        wanted["holdfast_witness_key"] = "file:/etc/holdfast/s3"
        assert ansible.play(pair, **wanted).changed

    with controllers(pair) as devices:
        ansible.variables |= {"holdfast_witness_fencing": True, "holdfast_definition": "".join(
            f'[fence.{each.device}]\nagent = "fence_ipmilan"\n' +
            "".join(f'{name} = "{value}"\n' for name, value in
                    (each.parameters | {"password": "file:/shared/password"}).items()) +
            f'[node.{each.machine.name}.fence]\n1 = ["{each.device}"]\n' for each in devices)}
        n1.run("sh", "-ec", f"umask 077; echo {PASSWORD} >/shared/password")
        assert ansible.play(pair, holdfast_witness_replace=True).changed
        assert ask(n1, "cluster", "witness")["kind"] == "fencing"
        assert not ansible.play(pair).changed


@pytest.mark.explore
@pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
def test_a_pair_gets_a_disk_and_keeps_it(lab: Lab, package: pathlib.Path) -> None:
    ansible, (*pair, _) = lab
    form_cluster(pair, package)
    with scsi_disk(pair) as disk:
        assert ansible.play(pair, holdfast_witness_disk=disk.path).changed
        before = ask(pair[0], "cluster", "witness")
        assert before["votes"] and not ansible.play(pair, holdfast_witness_disk=disk.path).changed
        assert ask(pair[0], "cluster", "witness")["uuid"] == before["uuid"]


def test_the_page_of_the_manual(lab: Lab, package: pathlib.Path) -> None:
    ansible, hosts = lab
    shell = machine_shell(ansible.machine.try_run)
    ansible.machine.run("install", "-D", "-m", "600", "/shared/key", "/root/.ssh/id_ed25519")
    with Page("how-to/automate-setup.md#use-ansible", replaced={"10.0.0.": f"{NETWORK}."},
              varying=[r"(ok|skipped)=\d+|changed=[1-9]\d*"]) as page:
        named, = re.findall(r"holdfast_\d\S+\.deb", page.path.read_text())
        ansible.machine.run("mv", f"/root/{package.name}", f"/root/{named}")
        for words in ">inventory", ">cluster.toml", ">site.yml", "site.yml\n", "grep changed":
            page.type(shell, words)
    assert are_up(hosts[2], 3) and is_online(hosts[2], "demo")


@pytest.mark.explore
def test_no_cluster_is_created_on_a_partial_view(lab: Lab) -> None:
    ansible, hosts = lab
    run = ansible.play(hosts, "--limit=n1", unreachable=hosts[2], fails=True)
    assert "may already have one. n3:" in run.output
    assert "Only n1 may" in ansible.play(hosts, "--limit=n2", fails=True).output
    assert "Only n1 may" in ansible.play(hosts[::-1], serial=1, fails=True).output
    assert "lacks n9" in ansible.play(hosts, holdfast_witness="n9", fails=True).output
    assert "is not on the controller" in ansible.play(
        hosts[:1], "--check", holdfast_package="missing.deb", fails=True).output
    assert all(map(is_bare, hosts))


@pytest.mark.explore
def test_a_reinstalled_first_host_rejoins_only_when_asked(lab: Lab, package: pathlib.Path) -> None:
    ansible, hosts = lab
    n1, n2, n3 = hosts
    form_cluster(hosts, package)
    wait_for_three_voters(n1)
    n1.run("dpkg", "--purge", "holdfast")
    run = ansible.play(hosts, unreachable=n1, fails=True, holdfast_definition="[group.kept]\n")
    assert run.failed == {"n1"} and ask(n2, "group", "show", "kept")
    run = ansible.play(hosts, "--limit=n1", fails=True)
    assert "-e holdfast_replace=n1" in run.output and is_bare(n1)

    ansible.play(hosts, "--limit=n1", holdfast_replace="n1")
    assert are_up(n1, 3) and ask(n1, "group", "show", "kept")
    wait_for_three_voters(n1)
    n3.run("systemctl", "stop", "holdfastd")
    run = ansible.play(hosts, holdfast_replace="n1", fails=True)
    assert run.failed == {"n3"} and not run.changed and daemon_of(n3) == 0


@pytest.mark.explore
def test_a_foreign_or_stopped_cluster_is_left_alone(lab: Lab, package: pathlib.Path) -> None:
    ansible, (n1, n2, n3) = lab
    form_cluster([n2], package)
    form_cluster([n3], package)
    assert "different clusters" in ansible.play([n1, n2, n3], fails=True).output
    assert "not shop" in ansible.play([n1, n2], holdfast_cluster_name="shop", fails=True).output
    n2.run("systemctl", "stop", "holdfastd")
    n2.path(CONFIG).unlink()
    assert "A cluster exists on n2" in ansible.play([n1, n2], fails=True).output
    assert is_bare(n1)


@pytest.mark.explore
def test_interrupted_steps_are_finished_and_a_new_host_joins(
        lab: Lab, package: pathlib.Path) -> None:
    ansible, (n1, n2, n3) = lab
    install(n1, package)
    n1.run("holdfast", "cluster", "create", "holdfast", "--no-start")
    n2.path("/root/holdfast.deb").write_bytes(package.read_bytes())
    n2.run("dpkg", "--unpack", "/root/holdfast.deb")
    ansible.play([n1, n2], serial=1, holdfast_definition=WORK)
    assert are_up(n1, 2) and is_online(n1, "work")
    assert "install ok installed" in n2.run("dpkg", "--status", "holdfast")

    install(n3, package)
    n3.run("holdfast", "node", "join", invite(n1, n3), "--no-start")
    n3.path("/usr/local/bin/holdfast").write_text(
        '#!/bin/sh\ncat /proc/[0-9]*/cmdline >>/root/processes\nexec /usr/bin/holdfast "$@"\n')
    n3.path("/usr/local/bin/holdfast").chmod(0o755)
    n3.path("/usr/local/sbin/holdfastd").symlink_to("/usr/sbin/holdfastd")
    ansible.variables["holdfast_definition"] = WORK + '[node.n3]\nSite = "east"\n'
    assert "Would add node n3" in ansible.play([n3, n2, n1], "--limit=n3", "--check").output
    ansible.play([n3, n2, n1], "--limit=n3")
    assert are_up(n3, 3) and ask(n1, "node", "show", "n3")["site"] == "east"
    processes = n3.path("/root/processes").read_text()
    assert "node\0join" in processes and "hf1-" not in processes


@pytest.mark.explore
def test_nothing_is_restarted_upgraded_or_removed_unasked(
        lab: Lab, package: pathlib.Path, later: pathlib.Path) -> None:
    ansible, (n1, n2, _) = lab
    form_cluster([n1, n2], package)
    n1.path("/root/work.toml").write_text(WORK + '[group.work.resource.extra]\ntype = "dummy"\n')
    n1.run("holdfast", "apply", "/root/work.toml", "--wait")
    before = daemon_of(n1), service_on(n1), service_on(n2)
    ansible.machine.path("/root/later.deb").write_bytes(later.read_bytes())
    ansible.variables |= {"holdfast_package": "later.deb",
                          "holdfast_definition": WORK.replace("86400", "86401")}
    run = ansible.play([n1], "--check")
    assert run.changed and "86401" in run.output and "86401" not in n1.run("holdfast", "export")

    run = ansible.play([n1])
    for notice in "holdfast resource restart sleep", "does not upgrade", "data of node n2":
        assert notice in run.output
    assert are_up(n1, 2) and ask(n1, "resource", "show", "extra")
    assert "needs a restart" in ansible.play(
        [n1], holdfast_address=f"{n1.address}:7500", fails=True).output
    ansible.play([n1], holdfast_delete=True)
    assert not ask(n1, "resource", "show", "extra")
    assert (daemon_of(n1), service_on(n1), service_on(n2)) == before


@pytest.mark.explore
def test_failures_are_explained_without_secrets(lab: Lab, package: pathlib.Path) -> None:
    ansible, (n1, n2, _) = lab
    form_cluster([n1], package)
    install(n2, package)
    run = ansible.play([n1, n2], "--limit=n2", "-vvv", holdfast_address=f"{n2.address}:22",
                       fails=True)
    assert "in use by another program" in run.output
    assert "cannot be applied" in ansible.play(
        [n1], "--check", holdfast_definition="[group", fails=True).output
    run = ansible.play([n1], "-vvv", fails=True, holdfast_definition="""[group.bad]
        state = "online"
        resource.a = {type = "dummy", FailOnline = 1, RestartAction = "none"}
        resource.b = {type = "process", CommandLine = "sleep 99", Secrets = ["key=swordfish"]}""")
    assert "resource a failed" in run.output
    assert "swordfish" not in run.output + n1.run("journalctl", "--all", "--output=json")


@pytest.mark.explore
def test_the_console_gets_only_valid_settings(lab: Lab, package: pathlib.Path) -> None:
    ansible, (n1, _, _) = lab
    form_cluster([n1], package)
    ansible.play([n1], holdfast_console={"listen": n1.address, "client_certificates": False})
    config = n1.path(CONFIG).read_text()
    assert "lisen" in ansible.play([n1], holdfast_console={"lisen": "x"}, fails=True).output
    assert n1.path(CONFIG).read_text() == config

    # As after a run that was interrupted before the restart.
    n1.path(CONFIG).write_text(config.replace("client_certificates = no\n", ""))
    assert ansible.play([n1], holdfast_console={"listen": n1.address}).changed
    ansible.play([n1])
    wait_for(lambda: "127.0.0.1:7443" in n1.run("ss", "-ltn"), "the console is private again")
