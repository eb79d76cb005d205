"""The status names a fault that would spoil the next failover, although nobody runs a validation.
Run with -s to see how long each took."""
import contextlib
import time

import engines
import latent_faults as latent
import pytest
from guests import why_no_guests
from hosts import Host, cluster, wait_for
from latent_faults import status_of
from scsi_disks import why_no_scsi_disks

LIMIT_S, FENCE_LIMIT_S = 120, 600
SETTLE_S = 35  # Each resource has been checked by then.


def scene(name, *kinds, why_not=""):
    return pytest.param(list(kinds), id=name, marks=pytest.mark.skipif(bool(why_not),
                                                                       reason=why_not))


SCENES = [
    scene("programs", latent.OtherUid, latent.MissingLibrary, latent.ScriptNotExecutable,
          latent.SyntaxErrorInConfiguration, latent.MissingLogDirectory),
    scene("nodes", latent.ExpiredCertificate, latent.MissingImage, latent.PortTaken,
          latent.ReadOnlyStateDirectory, latent.ForgottenBan, why_not=engines.why_not("podman")),
    scene("network", latent.RenamedInterface, latent.WrongVlan, latent.MissingFirewallRule,
          latent.RejectedPort),
    scene("disks", latent.FileSystemInFstab, latent.UnmappedLun, latent.OtherUidOnSharedDisk,
          why_not=why_no_scsi_disks()),
    scene("twins", latent.CloneWithTheSameLabel, why_not=why_no_scsi_disks()),
    scene("guests", latent.UnmountedGuestStorage, latent.MissingBridge, why_not=why_no_guests())]


def runs_of(faults):
    return [fault.owner.ask("resource", "show", name)["operation"]
            for fault in faults for name in fault.resources]


def wait_until_served(faults, host_of):
    for fault in faults:
        wait_for(lambda: fault.is_served_by(host_of(fault)), f"{fault.name} serves", LIMIT_S)


@pytest.mark.long
@pytest.mark.parametrize("kinds", SCENES)
def test_the_status_names_each_fault_until_it_is_repaired(kinds):
    with cluster(len(kinds) + 1, clients=1) as hosts, contextlib.ExitStack() as stack:
        faults = latent.start_all(kinds, hosts, stack)
        time.sleep(SETTLE_S)
        healthy, runs = status_of(hosts[0]), runs_of(faults)
        assert not any(fault.line_in(healthy) for fault in faults), healthy
        assert "could not" not in healthy
        for fault in faults:
            fault.plant()
        unnamed = latent.watch(faults, hosts[0], LIMIT_S)
        assert runs_of(faults) == runs
        assert not unnamed
        for fault in faults:
            fault.repair()
        wait_for(lambda: status_of(hosts[0]), "the warnings have passed", LIMIT_S,
                 until=lambda status: not any(fault.line_in(status) for fault in faults))


@pytest.mark.explore
@pytest.mark.parametrize("kinds", SCENES)
def test_each_fault_spoils_a_failover_until_it_is_repaired(kinds):
    """This shows that the warnings of the test above are true."""
    with cluster(len(kinds) + 1, clients=1) as hosts, contextlib.ExitStack() as stack:
        faults = latent.start_all(kinds, hosts, stack)
        for fault in faults:
            fault.plant()
        hosts[0].machine.cut_power()
        hosts[1].wait("node", "n1", "Down")
        time.sleep(30)
        assert not [fault.name for fault in faults if fault.is_served_by(fault.standby)]
        for fault in faults:
            fault.repair()
            fault.standby.machine.try_run("holdfast", "group", "online", fault.group)
        wait_until_served(faults, lambda fault: fault.standby)


@pytest.mark.long
def test_what_the_owner_does_not_have_either_is_no_fault():
    kinds = [latent.ReadOnlyEverywhere, latent.RuleForTheFloatingIp, latent.FilteredLoopbackService]
    with cluster(len(kinds) + 1, clients=1) as hosts, contextlib.ExitStack() as stack:
        latent.start_all(kinds, hosts, stack)
        time.sleep(LIMIT_S)
        assert "take over" not in status_of(hosts[0])


def wait_for_line(host: Host, seconds: int, *words: str) -> None:
    began = time.monotonic()

    def lines():
        time.sleep(1)
        return [line for line in status_of(host).splitlines() if line.startswith("!")]
    seen = wait_for(lines, f"the status names {words}", seconds,
                    until=lambda seen: any(all(word in line for word in words) for line in seen))
    print(f"after {time.monotonic() - began:.0f} s:", *seen, sep="\n")


@pytest.mark.long
def test_the_status_names_followers_that_cannot_reach_each_other():
    with cluster(3) as hosts:
        name = hosts[0].ask("cluster", "status")["leader"]
        leader, first, second = sorted(hosts, key=lambda host: host.name != name)
        assert "reach" not in status_of(leader)
        first.sh(f"""nft add table inet split
            nft 'add chain inet split in {{ type filter hook input priority 0; }}'
            nft 'add chain inet split out {{ type filter hook output priority 0; }}'
            nft add rule inet split in ip saddr {second.address} drop
            nft add rule inet split out ip daddr {second.address} drop""")
        wait_for_line(leader, LIMIT_S, first.name, second.name, "cannot")


@pytest.mark.long
def test_the_status_names_a_firewall_that_passes_only_established_connections():
    with cluster(3) as hosts:
        assert "new connections" not in status_of(hosts[0])
        for host in hosts:
            host.sh("""nft add table inet wall
                nft 'add chain inet wall in { type filter hook input priority 0; }'
                nft 'add rule inet wall in tcp dport 7400 tcp flags & (syn|ack) == syn drop'""")
        wait_for_line(hosts[0], LIMIT_S, "new connections to node n2")


FENCE_AGENT = r"""#!/bin/sh
[ ! -e /etc/library-is-gone ] || { echo "cannot load the library" >&2; exit 1; }
[ $# -gt 0 ] && asked="action=$2" || asked=$(cat)
get() { printf '%s\n' "$asked" | sed -n "s/^$1=//p" | head -n 1; }
if [ "$(get action)" = metadata ]; then
    echo '<resource-agent name="fence_mock"><parameters><parameter name="password"/>
        <parameter name="plug"/><parameter name="port"/></parameters><actions/></resource-agent>'
elif [ "$(get password)" != "$(cat /shared/password)" ]; then
    echo "the login has failed" >&2
    exit 1
fi
"""


@pytest.mark.explore
@pytest.mark.parametrize("planting", ["echo second >/shared/password", ": >/etc/library-is-gone"],
                         ids=["password", "library"])
def test_the_status_names_a_fence_device_that_the_standbys_cannot_use(planting):
    with cluster(3) as hosts:
        for host in hosts:
            host.write("/usr/sbin/fence_mock", FENCE_AGENT, 0o755)
            host.write("/etc/holdfast/bmc-password", "first\n", 0o600)
        hosts[0].sh("""echo first >/shared/password
            holdfast fence create bmc agent=fence_mock password=file:/etc/holdfast/bmc-password
            for node in n1 n2 n3; do holdfast fence level $node 1 bmc:$node; done
            holdfast cluster set FencingRequired=on
            holdfast fence test n1""")
        time.sleep(60)  # All nodes have asked the device by now, so the longest pause follows.
        assert "bmc" not in status_of(hosts[0])
        for host in hosts[1:]:
            host.sh(planting)
        wait_for_line(hosts[0], FENCE_LIMIT_S, "bmc", "fence node n1")
