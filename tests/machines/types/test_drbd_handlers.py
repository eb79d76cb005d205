"""DRBD's handlers, with mocks of the agent and its programs. storage/test_drbd.py has real ones.

The mocks of DRBD 9 and of SELinux follow their sources; neither has run with Holdfast."""
import json

import pytest
from hosts import DATA, cluster, wait_for
from paths import TOP

AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="drbd"><parameters><parameter name="drbd_resource"/>
    </parameters><actions><action name="promote"/><action name="demote"/></actions>
    </resource-agent>' ;;
start | demote) echo 0 >/tmp/role; crm_master -l reboot -v 1000 ;;
promote) echo 8 >/tmp/role ;;
stop) rm -f /tmp/role ;;
monitor) test -e /tmp/role || exit 7; exit $(cat /tmp/role) ;;
esac
"""
DRBDADM = """#!/bin/sh
case $* in
*resume-io*) sed -i /suspended:fencing/d /tmp/events2; echo resume-io >>/tmp/calls ;;
*--force*) echo $1 >>/tmp/calls ;;
*) cat /shared/handler ;;
esac
"""
FREEZE = "echo exists resource name:r0 role:Primary suspended:fencing >>/tmp/events2"
HANDLERS = "/usr/local/lib/holdfast"


def set_state(node, text):
    node.write("/tmp/draft", text)
    node.path("/tmp/draft").rename(node.path("/tmp/events2"))


def set_peer(node, connection, disk, role="Secondary"):
    whom = "name:r0 peer-node-id:0 conn-name:peer"  # As DRBD 8.4 has it.
    set_state(node, f"exists connection {whom} connection:{connection} role:{role}\n"
              f"exists peer-device {whom} peer-disk:{disk}\n")


def handler(node, verb, *variables):
    """Calls it as the kernel does, with none of Holdfast's variables."""
    return node.machine.try_run("env", "-i", "DRBD_RESOURCE=r0", *variables,
                                f"{HANDLERS}/drbd-{verb}-peer").returncode


def status(node):
    return " ".join(node.machine.try_run("holdfast", "cluster", "status").stdout.split())


def install(nodes):
    for node in nodes:
        node.write("/usr/lib/ocf/resource.d/linbit/drbd", AGENT, 0o755)
        node.write("/usr/local/sbin/drbdsetup", "#!/bin/sh\ncat /tmp/$1", 0o755)
        node.write("/usr/local/sbin/drbdadm", DRBDADM, 0o755)
        node.write("/tmp/show", "fencing resource-and-stonith;")
        set_peer(node, "Connected", "UpToDate")
        for verb in ("fence", "unfence"):
            node.write(f"{HANDLERS}/drbd-{verb}-peer",
                       (TOP / "packaging/drbd-handler").read_text(), 0o755)


def start(nodes, settings=""):
    wait_for(lambda: (nodes[0].ask("type", "show", "ocf:linbit:drbd") or {}).get("nodes")
             == [node.name for node in nodes], "all nodes have the agent", 120)
    nodes[0].sh(f"""holdfast group create disks --copies all
        holdfast resource create disks/disk --type ocf:linbit:drbd drbd_resource=r0 \\
            IsAlivePollInterval=1s {settings}
        holdfast group create nfs --preferred n1
        holdfast resource create nfs/primary --type promotion Of=disk {settings}
        holdfast group online disks --wait; holdfast group online nfs --wait""")


def outdated(node):
    return {one["node"] for one in node.ask("attribute", "list")["attributes"]
            if one["name"] == "outdated-disk"}


@pytest.mark.safety
def test_a_fenced_peer_is_promoted_only_after_its_resync():
    with cluster(2) as (n1, n2):
        install([n1, n2])
        assert handler(n1, "fence") == 1, "no copy runs"
        start([n1, n2])
        wait_for(lambda: "without its peer" in status(n1), "the handler is missed")
        set_peer(n2, "Connected", "UpToDate", "Primary")  # As for ten seconds after a crash.
        moved = n1.machine.try_run(*"holdfast group move nfs --to n2 --wait".split())
        assert "may lack acknowledged writes" in moved.stdout + moved.stderr
        assert n2.sh("cat /tmp/role || true") != "8"
        set_peer(n2, "Connected", "UpToDate")
        wait_for(lambda: n1.succeeds("holdfast group move nfs --to n1 --wait && grep 8 /tmp/role"),
                 "n1 is the primary again")
        n1.sh(f"echo {HANDLERS}/drbd-fence-peer >/shared/handler")
        wait_for(lambda: "without its peer" not in status(n1), "the warning is gone")

        set_peer(n1, "Connecting", "DUnknown")  # n2 has not noticed yet.
        assert handler(n1, "fence") == 4
        wait_for(lambda: "peer is outdated" in status(n1), "the outdated peer needs attention")
        assert handler(n2, "fence") == 1
        set_peer(n1, "Connected", "Inconsistent")
        assert [handler(node, "unfence") for node in (n1, n2)] == [2, 0]
        assert not n1.succeeds("holdfast group move nfs --to n2")

        set_peer(n1, "Connected", "UpToDate")
        wait_for(lambda: "outdated-disk" not in n1.holdfast("attribute", "list"), "it is unfenced")
        n1.holdfast("group", "move", "nfs", "--to", "n2", "--wait")

        set_peer(n2, "Connecting", "DUnknown")
        n2.sh(FREEZE)
        wait_for(lambda: not n2.succeeds("grep suspended /tmp/events2"), "a check resumes writes")
        assert "fenced by n2" in n2.holdfast("attribute", "list")
        n1.sh(FREEZE)
        wait_for(lambda: "stay frozen: this node's own data is outdated" in n1.holdfast("events"),
                 "a copy that cannot fence fails")
        assert n1.succeeds("grep suspended /tmp/events2")


# ---------------------------------------------------- a restart without the peer

# The scores are those of the real agent. A disk that has failed works again after a stop.
RESTARTING_AGENT = AGENT.replace("case $1 in", """case $1 in
start)
    set -- ${OCF_RESKEY_adjust_master_score:-0 10 1000 10000}
    if grep -q disk:Consistent /tmp/events2; then score=$1; else score=$3; fi
    if [ $score = 0 ]; then crm_master -l reboot -D; else crm_master -l reboot -v $score; fi
    echo 0 >/tmp/role; exit ;;
demote | stop) ! grep -q :fencing /tmp/events2 || exit 1 ;;
esac
[ $1 != stop ] || { crm_master -l reboot -D; sed -i 's/ disk:.*/ disk:Consistent/' /tmp/events2; }
case $1 in""")
DETACHING_DRBDADM = DRBDADM.replace(
    "*--force*)", "*detach*) sed -i 's/ disk:.*/ disk:Diskless/' /tmp/events2 ;;\n*--force*)")


def set_disk(node, disk):
    set_peer(node, "Connected", "UpToDate")
    node.sh(f"echo exists device name:r0 volume:0 minor:0 disk:{disk} >>/tmp/events2")


def start_restarting(nodes):
    install(nodes)
    nodes[0].sh(f"echo {HANDLERS}/drbd-fence-peer >/shared/handler")
    for node in nodes:
        node.write("/usr/lib/ocf/resource.d/linbit/drbd", RESTARTING_AGENT, 0o755)
        node.write("/usr/local/sbin/drbdadm", DETACHING_DRBDADM, 0o755)
        set_disk(node, "UpToDate")
    start(nodes, "TerminateBudget=2s")


def score_once_online(node):
    node.wait("group", f"disks@{node.name}", "Online", 120)
    return next((one["value"] for one in node.ask("attribute", "list")["attributes"]
                 if (one["node"], one["name"]) == (node.name, "master-disk")), None)


def let_lease_expire(node, meanwhile=":"):
    node.cut()
    node.sh(meanwhile)
    wait_for(lambda: not node.path("/tmp/role").exists(), "the copy has stopped", 120)
    node.heal()
    wait_for(node.path("/tmp/role").exists, "the copy has started", 120)


@pytest.mark.safety
def test_a_restarted_copy_has_a_score_only_if_it_can_lack_no_write():
    with cluster(3, lease_ms=5000) as nodes:
        n1, n2, _ = nodes
        start_restarting(nodes)
        let_lease_expire(n2)
        assert score_once_online(n2) == "5"
        wait_for(lambda: n1.succeeds("holdfast group move nfs --to n2 --wait"), "n2 is promoted")

        set_disk(n2, "UpToDate")
        let_lease_expire(n2, FREEZE)
        assert score_once_online(n2) == "5", "the stop has detached a healthy disk"

        n1.wait("group", "nfs", "Online", 120)  # Until then its failover refuses an offline.
        set_disk(n2, "Diskless")
        n1.sh("""holdfast group offline nfs --wait; holdfast group offline disks --wait
                 holdfast group online disks --wait""")
        assert [score_once_online(node) for node in (n1, n2)] == ["5", None]


@pytest.mark.safety
def test_a_forced_recovery_gives_a_restarted_copy_no_score():
    with cluster(3, lease_ms=5000) as nodes:
        n1, n2, _ = nodes
        start_restarting(nodes)
        n2.cut()
        set_peer(n1, "Connecting", "DUnknown")
        wait_for(lambda: handler(n1, "fence") == 4, "n1 has marked n2", 120)
        wait_for(lambda: not n2.path("/tmp/role").exists(), "the copy has stopped", 120)
        wait_for(lambda: n2.succeeds("holdfast cluster recover --yes"), "n2 is recovered", 120)
        wait_for(n2.path("/tmp/role").exists, "the copy has started", 120)
        assert (score_once_online(n2), outdated(n2)) == (None, set())


# ---------------------------------------------------------------------- DRBD 9

def set_peers(node, role, lost=(), diskless=("tiebreaker",), domain=""):
    """The node has a connection to each other host. That to "tiebreaker" has the id 3."""
    disk = "Diskless" if node.name in diskless else "UpToDate"
    text = f"exists resource name:r0 role:{role} suspended:no\n" \
        f"exists device name:r0 volume:0 minor:0 disk:{disk}\n"
    for number, name in enumerate(["n1", "n2", "n3", "tiebreaker"]):
        if name == node.name:
            continue
        whom = f"name:r0 peer-node-id:{number} conn-name:{name}{domain}"
        disk = "DUnknown" if name in lost else "Diskless" if name in diskless else "UpToDate"
        text += f"exists connection {whom} " \
            f"connection:{'Connecting' if name in lost else 'Connected'} role:Secondary\n" \
            f"exists peer-device {whom} volume:0 peer-disk:{disk} " \
            f"peer-client:{'yes' if name in diskless else 'no'} resync-suspended:no\n"
    set_state(node, text + "exists -\n")


def fence(node, number):
    return handler(node, "fence", f"DRBD_PEER_NODE_ID={number}")


@pytest.fixture(scope="module")
def running():
    with cluster(3) as nodes:
        install(nodes)
        nodes[0].sh(f"echo {HANDLERS}/drbd-fence-peer >/shared/handler")
        start(nodes)
        yield nodes


@pytest.fixture
def three(running):
    """n1 is the primary, and all are in sync."""
    n1 = running[0]
    for node in running:
        set_peers(node, "Primary" if node is n1 else "Secondary")
    wait_for(lambda: not outdated(n1), "no node is outdated")
    if n1.ask("group", "show", "nfs")["owner"] != "n1":
        n1.holdfast("group", "move", "nfs", "--to", "n1", "--wait")
    return running


@pytest.mark.safety
@pytest.mark.parametrize("domain, fenced", [("", {"n2"}), (".example.org", {"n2"}),
                                            ("-renamed", {"n2", "n3"})])
def test_only_the_lost_replica_is_fenced(three, domain, fenced):
    n1, _, n3 = three
    set_peers(n1, "Primary", lost=["tiebreaker"], domain=domain)
    assert (fence(n1, 3), outdated(n1)) == (4, set())
    set_peers(n1, "Primary", lost=["n2", "tiebreaker"], domain=domain)
    assert (fence(n1, 1), outdated(n1)) == (4, fenced)
    wait_for(lambda: "n2" in outdated(n3), "n3 knows of it")
    handler(n3, "unfence")
    assert handler(n1, "unfence") == 2
    assert outdated(n1) == fenced, "n3 still sees n2 as UpToDate, but n1 writes without n2"
    set_peers(n1, "Primary", lost=["tiebreaker"], domain=domain)
    wait_for(lambda: not outdated(n1), "n2 is unfenced without the tiebreaker")


@pytest.mark.safety
def test_a_promotion_fences_a_replica_that_it_does_not_reach(three):
    n1, _, n3 = three
    set_peers(n1, "Secondary")
    set_peers(n3, "Primary", lost=["n2"])
    n1.holdfast("group", "move", "nfs", "--to", "n3", "--wait")
    assert outdated(n3) == {"n2"}


@pytest.mark.safety
def test_a_diskless_node_cannot_fence_with_outdated_data(three):
    n1, _, n3 = three
    set_peers(n1, "Primary", lost=["n2", "n3"], diskless=["n3", "tiebreaker"])
    set_peers(n3, "Secondary", lost=["n1"], diskless=["n3", "tiebreaker"])
    assert (fence(n1, 1), fence(n1, 2), outdated(n1)) == (4, 4, {"n2"})
    wait_for(lambda: outdated(n3), "n3 knows of it")
    assert (fence(n3, 0), outdated(n3)) == (1, {"n2"})


@pytest.mark.safety
def test_a_replica_whose_disk_has_failed_is_fenced(three):
    n1 = three[0]
    n1.sh("sed -i /conn-name:n2/s/UpToDate/Diskless/ /tmp/events2")
    assert wait_for(lambda: outdated(n1), "a check notices it") == {"n2"}


@pytest.mark.safety
def test_a_primary_whose_disk_has_failed_is_fenced_by_its_peer():
    with cluster(2) as (n1, n2):
        install([n1, n2])
        start([n1, n2])
        set_peer(n2, "Connected", "Diskless", "Primary")
        assert wait_for(lambda: outdated(n2), "a check notices it") == {"n1"}


def test_resumed_writes_leave_the_connected_replica_promotable(three):
    n1 = three[0]
    set_peers(n1, "Primary", lost=["n3"])
    n1.sh(f"DRBD_RESOURCE=r0 {HANDLERS}/drivers/ocf drbd-resume")
    assert outdated(n1) == {"n3"}


def test_a_secondary_unfences_beside_a_tiebreaker_with_a_copy(three):
    n1, _, n3 = three
    set_peers(n3, "Secondary", diskless=["n3", "tiebreaker"])
    set_peers(n1, "Primary", lost=["n2"], diskless=["n3", "tiebreaker"])
    assert (fence(n1, 1), outdated(n1)) == (4, {"n2"})
    set_peers(n1, "Secondary", diskless=["n3", "tiebreaker"])
    wait_for(lambda: not outdated(n1), "n2 is unfenced")


def test_each_connection_to_a_disk_needs_the_policy(three):
    n1 = three[0]
    fenced = "connection {\n net {\n fencing\tresource-and-stonith;\n }\n}\n"
    n1.write("/tmp/show", fenced + "connection {\n}\n")
    wait_for(lambda: "resource-and-stonith" in status(n1), "the policy is missed")
    n1.write("/tmp/show", fenced + "connection {\n volume 0 { disk {\n bitmap\tno;\n}}}\n")
    wait_for(lambda: "resource-and-stonith" not in status(n1), "a tiebreaker needs none")


def test_frozen_writes_without_drbds_quorum_need_attention(three):
    n1 = three[0]
    n1.sh("sed -i 1s/suspended:no/suspended:quorum/ /tmp/events2")
    wait_for(lambda: "lost its own quorum" in status(n1), "the freeze is shown")


# --------------------------------------------------------------------- SELinux

def test_selinux_that_blocks_the_handlers_needs_attention(three):
    n1, n2, _ = three

    def denied(reason="selinux-denies"):
        done = n1.machine.try_run("holdfast", "--json", "cluster", "validate")
        return [(one["node"], one["subject"]) for one in json.loads(done.stdout)["findings"]
                if one["reason"] == reason]

    n2.sh("""cd /tmp; mkdir -p selinux/class/unix_stream_socket/perms fs/cgroup fs/selinux
        cd selinux; echo 1 >enforce; echo 0 ffffffff 0 ffffffff 1 0 >access
        cd class/unix_stream_socket; echo 23 >index; echo 22 >perms/connectto
        mount --rbind /sys/fs/cgroup /tmp/fs/cgroup; mount --bind /tmp/selinux /tmp/fs/selinux
        mount --rbind /tmp/fs /sys/fs""")
    wait_for(lambda: "semanage permissive -a drbd_t" in status(n1), "the status warns")
    assert denied() == [("n2", "disk@n2")]
    assert "\nsystem_u:system_r:drbd_t:s0 " in n2.path("/tmp/selinux/access").read_text()
    n2.write("/tmp/selinux/access", "200000 ffffffff 0 ffffffff 2 0\n")
    assert not denied(), "a policy allows the connection"
    n2.write("/tmp/selinux/access", "0 ffffffff 0 ffffffff 3 1\n")
    wait_for(lambda: "SELinux" not in status(n1), "a permissive domain is denied nothing")

    n2.sh("""cd /tmp/selinux; mkdir -p class/dir/perms; echo 0 ffffffff 0 ffffffff 4 0 >access
        echo 7 >class/dir/index; echo 27 >class/dir/perms/remove_name
        holdfast group create files --preferred n2
        holdfast resource create files/mount --type filesystem Device=tmpfs Type=tmpfs \\
            Directory=/srv/files
        holdfast resource create files/job --type process 'CommandLine=/bin/sleep 1d'
        holdfast group online files --node n2 --wait""")
    n2.machine.run("/usr/bin/python3", "-c", "import os; os.setxattr('/srv/files', "
                   "'security.selinux', b'system_u:object_r:unlabeled_t:s0')")
    assert ("n2", DATA) in denied()
    assert denied("selinux-unlabeled") == [("n2", "/srv/files")]
    assert denied("selinux-unconfined") == [("n2", "n2")]


# ----------------------------------------------------------- a cut-off primary

# Like the kernel's NFS server it survives all kills, and answers each write once DRBD resumes.
SERVER = """import os, socket, time
with socket.create_server(("", 2049)) as listener:
    connection, _ = listener.accept()
    open("/tmp/accepted", "w").close()
    while not os.path.exists("/tmp/calls") or "resume-io" not in open("/tmp/calls").read():
        time.sleep(0.05)
    try:
        connection.sendall(b"done")
    except OSError:
        pass
    open("/tmp/answered", "w").close()
    while True:
        listener.accept()[0].sendall(b"done")
"""


@pytest.mark.safety
@pytest.mark.parametrize("version", [8, pytest.param(9, marks=pytest.mark.long)])
def test_a_cut_off_primary_acknowledges_no_discarded_write(version):
    with cluster(3, lease_ms=5000) as nodes:
        n1, n2, _ = nodes
        client = f"bash -c 'head -c4 >>/tmp/got </dev/tcp/{n1.address}/2049'"
        install(nodes)
        n1.sh(f"echo {HANDLERS}/drbd-fence-peer >/shared/handler")
        n1.write("/usr/lib/ocf/resource.d/linbit/drbd", AGENT.replace(
            "case $1 in", "case $1 in demote | stop) ! grep -q :fencing /tmp/events2 || exit 1;"
            " esac\ncase $1 in"), 0o755)
        start(nodes, "TerminateBudget=2s")
        n1.write("/tmp/server.py", SERVER)
        n1.sh("systemd-run --unit server /usr/bin/python3 /tmp/server.py")
        wait_for(lambda: n1.sh("ss -Hltn sport = :2049"), "the server listens")
        n2.sh(f"systemd-run {client}")
        wait_for(n1.path("/tmp/accepted").exists, "the client is connected")

        # The warning about an outdated peer must not hide that about the blocked client.
        n1.holdfast("attribute", "set", "outdated-disk=fenced by n1", "--node", "n2")
        n1.cut()
        if version == 9:
            set_peers(n1, "Primary", lost=["n2", "n3"])
        n1.sh(FREEZE)
        assert handler(n1, "fence") == 1, "n1 has no quorum"
        wait_for(n1.path("/tmp/answered").exists, "DRBD has given up its writes", 120)
        assert n1.sh("cat /tmp/calls").split() == ["secondary"] * (version == 9) + [
            "disconnect", "detach", "resume-io"]
        assert not n2.succeeds(f"timeout 1 {client}"), "a repeated request gets no answer either"
        assert n2.sh("cat /tmp/got") == ""

        set_peer(n1, "Connected", "UpToDate")
        n1.heal()
        wait_for(lambda: f"client {n2.address} is blocked" in status(n2), "the block is shown", 120)
        n1.sh("systemctl stop server")
        wait_for(lambda: "blackhole" not in n1.sh("ip rule"), "the client is unblocked")
