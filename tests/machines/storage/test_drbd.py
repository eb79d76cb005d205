"""NFS on DRBD under faults: as the how-to sets it up, and as imported from Pacemaker."""

import contextlib
import os
import pathlib

import pytest
from drbd_lab import Clients, drbd_lab, manual
from rounds import in_lab
from storage_guest import CLUSTER, PATH_1
from storage_lab import until

pytestmark = pytest.mark.skipif(not os.environ.get("HOLDFAST_TEST_DRBD"),
                                reason="needs a core for each guest: HOLDFAST_TEST_DRBD=1")

CIB = pathlib.Path(__file__).with_name("drbd_nfs.xml")
WARNING = "can lose acknowledged writes"


def set_up(lab, origin):
    n1, n2 = lab.nodes
    until(lambda: {"n1", "n2"}
          <= set((lab.ask("type show ocf:linbit:drbd") or {}).get("nodes", [])),
          "both nodes have reported the agent")
    if origin == "how-to":
        n1.sh(manual("group create"))
    else:
        lab.holdfast(f"import pacemaker {CIB} >cluster.toml")
        lab.holdfast("apply --yes cluster.toml")
    for name in ("disk", "server", "export"):  # For emulated CPUs.
        lab.holdfast(f"resource set {name} StartTimeout=4min MonitorTimeout=2min "
                     "LooksAlivePollInterval=30s")
    lab.holdfast("cluster set QuarantineThreshold=0")
    n1.sh(manual("group online"))
    lab.wait_until_in_sync()
    if origin == "how-to":
        n1.sh(manual("group move"))
        assert lab.is_online("nfs", n2)


@contextlib.contextmanager
def served(logs, origin):
    with drbd_lab(logs) as lab:
        set_up(lab, origin)
        yield lab


@pytest.fixture(scope="module", params=[in_lab(f"drbd-{one}", one) for one in ("cib", "how-to")])
def origin(request):
    return request.param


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


def test_hand_over(scene):
    lab, clients, old, new = scene
    status = lab.try_holdfast("cluster status").stdout
    assert "disks" in status and WARNING not in status and "fencing" not in status
    lab.holdfast(f"group move nfs --to {new.name} --wait")
    clients.check(old, new)


def test_killed_primary(scene):
    lab, clients, old, new = scene
    old.kill()
    clients.wait_for_writes(new)
    assert lab.attributes("outdated-disk") == {old.name}
    old.boot()
    lab.wait_until_in_sync()
    clients.check(old, new)


@pytest.mark.parametrize("networks", [[CLUSTER], [CLUSTER, PATH_1]], ids=["cluster", "both"])
def test_cut_off_primary(scene, networks):
    lab, clients, old, new = scene
    for network in networks:
        old.cut(network)
    clients.wait_for_writes(new)
    for network in networks:
        old.reconnect(network)
    lab.wait_until_in_sync()
    clients.check(old, new)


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


def test_missing_fencing_needs_attention(scene):
    lab, _, _, node = scene
    for edit, advice in (("/ fence-peer/d", "drbd-fence-peer"), ("s/and-stonith/only/", "stonith")):
        node.sh(f"sed -i.good '{edit}' /etc/drbd.d/nfs.res; drbdadm adjust nfs")
        until(lambda: advice in lab.try_holdfast("cluster status").stdout, f"it advises {advice}")
        node.sh("mv /etc/drbd.d/nfs.res.good /etc/drbd.d/nfs.res; drbdadm adjust nfs")
    until(lambda: WARNING not in lab.try_holdfast("cluster status").stdout, "the warning is gone")
