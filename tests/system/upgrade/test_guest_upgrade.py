"""A guest that the last release has saved resumes under today's programs, with real libvirt."""

import pathlib

import hosts
import pytest
from guests import LIBVIRT, Guest, give_libvirt, give_swtpm, why_no_guests, with_uefi
from mixed import NEW_LEVEL, OLD, OLD_LEVEL, needs_release

pytestmark = [needs_release,
              pytest.mark.skipif(bool(hosts.why_not()), reason=hosts.why_not()),
              pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]


def start(nodes: list[hosts.Host], name: str) -> Guest:
    guest = Guest(nodes, name, disk="known")
    nodes[0].holdfast("group", "create", name)
    nodes[0].holdfast("resource", "create", f"{name}/{name}-guest", "--type", "vm",
                      *guest.properties)
    nodes[0].holdfast("group", "online", name, "--wait")
    guest.wait_until_it_counts()
    return guest


def assert_it_has_resumed(node: hosts.Host, guest: Guest) -> None:
    node.wait("group", guest.name, "Online", 120)
    guest.wait_until_it_counts()
    assert (guest.boots(), guest.states()) == (1, [])


def test_saved_guests_resume(monkeypatch: pytest.MonkeyPatch) -> None:
    """`running` is saved by its node's stop, and resumes below the new level. `offline` is saved by
    an operator, and resumes at the new level. Both are then handed over, one running and one
    saved."""
    monkeypatch.setattr(hosts, "BUILD", OLD / "build/release")
    with hosts.cluster(1) as nodes:
        monkeypatch.undo()
        (n1,) = nodes
        assert n1.ask("node", "show", "n1")["level_max"] == OLD_LEVEL
        give_libvirt(nodes)
        running, offline = start(nodes, "running"), start(nodes, "offline")
        n1.holdfast("group", "offline", "offline", "--wait")
        n1.sh("systemctl stop holdfastd")
        assert running.states() == offline.states() == ["saved"]

        n1.install([n1.machine], hosts.ROOMY_LEASE_MS)
        n1.start()
        assert_it_has_resumed(n1, running)
        n1.holdfast("cluster", "update-level")
        assert n1.ask("cluster", "get")["level"] == NEW_LEVEL
        n1.holdfast("group", "online", "offline", "--wait")
        assert_it_has_resumed(n1, offline)

        n1.holdfast("guest", "adopt", "running-guest")
        n1.holdfast("group", "offline", "offline", "--wait")
        n1.holdfast("guest", "adopt", "offline-guest")
        n1.holdfast("group", "offline", "running", "--wait")
        for guest in running, offline:
            n1.path(guest.xml).unlink()
            n1.holdfast("group", "online", guest.name, "--wait")
            assert_it_has_resumed(n1, guest)


def variables(node: hosts.Host, name: str) -> pathlib.Path:
    return node.path(f"{LIBVIRT}/lib/libvirt/qemu/nvram/{name}_VARS.fd")


def tpm_state(node: hosts.Host, guest: Guest) -> bytes:
    (file,) = node.path(f"{LIBVIRT}/lib/libvirt/swtpm/{guest.uuid}").glob("tpm*/*.permall")
    return file.read_bytes()


def upgrade(node: hosts.Host) -> None:
    node.sh("systemctl stop holdfastd")
    node.install_programs()
    node.start()
    node.wait("node", node.name, "Up")


def test_guests_with_uefi_and_a_tpm_go_on_under_either_release_and_at_the_new_level() -> None:
    """`mail` is saved and resumed at each step. `idle` is off from before the upgrade."""
    with hosts.cluster(2, release=OLD) as nodes:
        n1, n2 = nodes
        give_libvirt(nodes)
        for node in nodes:
            give_swtpm(node)
        changes = {**with_uefi(n1), "</devices>": "<tpm><backend type='emulator'/></tpm></devices>"}
        mail, idle = Guest(nodes, "mail", changes), Guest(nodes, "idle", changes)
        for guest in mail, idle:
            name = guest.name
            n1.sh(f"virsh define {guest.xml}; virsh start {name}; virsh destroy {name}")
            variables(n1, name).write_bytes(name.encode() * 1024)
            n1.sh(f"virsh start {name}; holdfast guest adopt {name} StatePath={guest.state_path}")
        n1.holdfast("group", "offline", "idle", "--set", "vm=turn-off", "--wait")

        def save() -> None:
            n1.holdfast("group", "offline", "mail", "--wait")
            assert mail.states() == ["saved"]

        def resume(node: hosts.Host) -> None:
            n1.holdfast("group", "online", "mail", "--node", node.name, "--wait")
            assert "resumed from its saved state" in n1.holdfast("group", "show", "mail")
            assert variables(node, "mail").read_bytes() == b"mail" * 1024 and mail.states() == []

        save()
        upgrade(n2)
        resume(n2)
        save()
        resume(n1)
        save()
        upgrade(n1)
        hosts.wait_for(lambda: n1.succeeds("holdfast cluster update-level"), "the level rises", 60)
        assert n1.ask("group", "show", "mail")["saved"]
        assert not n1.ask("group", "show", "idle")["saved"]
        resume(n2)
        n1.holdfast("group", "online", "idle", "--node", "n2", "--wait")
        assert variables(n2, "idle").read_bytes() == b"idle" * 1024
        assert tpm_state(n2, idle) == tpm_state(n1, idle)
        for guest in mail, idle:
            assert [path.name for path in n1.path(guest.state_path).iterdir()] == [
                n1.ask("resource", "show", guest.name)["state_directory"]]
