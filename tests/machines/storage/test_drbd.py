"""NFS on DRBD under faults: as the how-to sets it up, and as imported from Pacemaker."""

import contextlib
import pathlib

import pytest
from drbd_lab import Clients, drbd_lab, manual, until
from rounds import in_lab
from storage_guest import CLUSTER, PATH_1

CIB = pathlib.Path(__file__).with_name("drbd_nfs.xml")
WARNING = "no copy is promoted without its peer"


def set_up(lab, origin):
    n1 = lab.nodes[0]
    until(lambda: {"n1", "n2"}
          <= set((lab.ask("type show ocf:linbit:drbd") or {}).get("nodes", [])),
          "both nodes have reported the agent")
    if origin == "how-to":
        n1.sh(manual("group create"))
    else:
        lab.holdfast(f"import pacemaker {CIB} >cluster.toml")
        lab.holdfast("apply --yes cluster.toml")
    # On emulated CPUs each action of an agent takes many seconds. The budget stays the how-to's.
    for name in ["disk", "server", "export"] + ["files", "address"] * (origin == "cib"):
        lab.holdfast(f"resource set {name} StartTimeout=4min StopTimeout=3min MonitorTimeout=2min "
                     + "TerminateBudget=30s" * (name != "address"))
        time = "2min" if name == "disk" else "10min"
        lab.holdfast(f"resource set {name} LooksAlivePollInterval={time} "
                     f"IsAlivePollInterval={time}")
    lab.holdfast("cluster set QuarantineThreshold=0")
    n1.sh(manual("group online"))
    lab.wait_until_in_sync()


@contextlib.contextmanager
def served(logs, origin):
    with drbd_lab(logs) as lab:
        set_up(lab, origin)
        yield lab


def set_up_by(*origins):
    return pytest.mark.parametrize("origin", [in_lab(f"drbd-{one}", one) for one in origins])


@contextlib.contextmanager
def writing(lab):
    """Gives the lab, its clients, the primary and the secondary."""
    primary, = until(lambda: [node for node in lab.nodes if lab.is_online("nfs", node)],
                     "nfs is online")
    with Clients(lab) as clients:
        clients.wait_for_writes(primary)
        yield lab, clients, primary, lab.other(primary)


@pytest.fixture
def scene(shared, origin):
    with writing(shared(served, origin)) as made:
        yield made


@set_up_by("cib", "how-to")
def test_hand_over(scene):
    lab, clients, old, new = scene
    status = lab.try_holdfast("cluster status").stdout
    assert "disks" in status and WARNING not in status and "fencing" not in status
    old.sh(manual("group move").replace("n2", new.name))
    clients.check(old, new)


@set_up_by("cib", "how-to")
def test_killed_primary(scene):
    lab, clients, old, new = scene
    old.kill()
    clients.wait_for_writes(new)
    assert lab.attributes("outdated-disk") == {old.name}
    old.boot()
    lab.wait_until_in_sync()
    clients.check(old, new)


def cut_off(scene, networks):
    lab, clients, old, new = scene
    for network in networks:
        old.cut(network)
    clients.wait_for_writes(new)
    for network in networks:
        old.reconnect(network)
    lab.wait_until_in_sync()
    until(lambda: "blackhole" not in old.sh("ip rule"), "no client of the old primary is blocked")
    clients.check(old, new)


@set_up_by("cib", "how-to")
def test_cut_off_primary(scene):
    cut_off(scene, [CLUSTER, PATH_1])


@set_up_by("cib")
def test_cut_off_primary_that_still_replicates(scene):
    cut_off(scene, [CLUSTER])


@pytest.mark.safety
@set_up_by("how-to")
def test_a_stale_replica_is_not_promoted(scene):
    lab, clients, primary, stale = scene
    stale.cut(PATH_1)
    until(lambda: lab.attributes("outdated-disk") == {stale.name}, "the peer is fenced")
    clients.wait_for_writes(primary)
    assert stale.name in lab.attributes("master-disk"), "the agent alone would allow it"
    assert lab.try_holdfast(f"group move nfs --to {stale.name}").returncode != 0
    primary.cut()
    until(lambda: "outdated" in lab.try_holdfast("why nfs").stdout
          and "Primary" not in primary.drbd(), "the group waits")
    assert stale.try_sh("drbdadm primary nfs").returncode != 0
    primary.reconnect()
    clients.wait_for_writes(primary)
    stale.reconnect(PATH_1)
    lab.wait_until_in_sync()
    lab.holdfast(f"group move nfs --to {stale.name} --wait")
    clients.check(primary, stale)


@set_up_by("how-to")
def test_writes_resume_after_a_failed_handler(scene):
    lab, clients, primary, stale = scene
    primary.sh("sed -i.good 's, fence-peer .*, fence-peer /bin/false;,' /etc/drbd.d/nfs.res")
    stale.cut(PATH_1)
    until(lambda: lab.attributes("outdated-disk") == {stale.name}, "a check fences the peer")
    clients.wait_for_writes(primary)
    primary.sh("dmesg | grep 'fence-peer helper broken'; cd /etc/drbd.d; mv nfs.res.good nfs.res")
    stale.reconnect(PATH_1)
    lab.wait_until_in_sync()
    clients.check(primary)


@set_up_by("how-to")
def test_missing_fencing_needs_attention(scene):
    lab, _, _, node = scene
    for edit, advice in (("/ fence-peer/d", "drbd-fence-peer"), ("s/and-stonith/only/", "stonith")):
        node.sh(f"sed -i.good '{edit}' /etc/drbd.d/nfs.res; drbdadm adjust nfs")
        until(lambda: advice in lab.try_holdfast("cluster status").stdout, f"it advises {advice}")
        node.sh("mv /etc/drbd.d/nfs.res.good /etc/drbd.d/nfs.res; drbdadm adjust nfs")
    until(lambda: WARNING not in lab.try_holdfast("cluster status").stdout, "the warning is gone")
