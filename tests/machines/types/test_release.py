"""What `cluster adopt` and `cluster release` do to a machine."""
import pytest

from faults.rpc import Refused, Rpc
from hosts import ROOMY_LEASE_MS, SOCKET, cluster, wait_for
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.safety

ADDRESS = "10.99.0.85"
SCRIPT = """#!/bin/sh
case $1 in
online) setsid sleep 7002 & echo $! >/run/own.pid ;;
offline | terminate) kill $(cat /run/own.pid); rm -f /run/own.pid ;;
*) kill -0 $(cat /run/own.pid) || exit 1 ;;
esac
"""
INIT_SCRIPT = """#!/bin/sh
### BEGIN INIT INFO
# Provides: old
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
case $1 in
start) sleep 7003 >/dev/null 2>&1 & echo $! >/run/old.pid ;;
stop) kill $(cat /run/old.pid); rm /run/old.pid ;;
status) kill -0 $(cat /run/old.pid) || exit 3 ;;
esac
"""
DROP_INS = "ls /run/systemd/system/*.d/zz-holdfast.conf"


def refusal(host, command):
    done = host.machine.try_run("sh", "-c", command)
    assert done.returncode == 1, done.stdout
    return " ".join(done.stderr.split())


def test_released_services_outlive_holdfast_and_are_taken_back():
    with cluster(2, lease_ms=ROOMY_LEASE_MS) as nodes:
        n1, n2 = nodes
        for node in nodes:
            node.write("/etc/systemd/system/app.service", "[Service]\nExecStart=/bin/sleep 7001\n")
            node.write("/usr/local/bin/own", SCRIPT, 0o755)
            node.write("/etc/init.d/old", INIT_SCRIPT, 0o755)
            node.sh("mkdir /srv/files; systemctl daemon-reload")
        n2.sh(f"""ip address add {ADDRESS}/24 dev eth0; mount -t tmpfs files /srv/files
                  systemctl start app; /etc/init.d/old start""")
        n1.sh(f"""holdfast group create web
            holdfast resource create web/ip --type address Address={ADDRESS} Lifetime=5
            holdfast resource create web/files --type filesystem Device=files Type=tmpfs \\
                Directory=/srv/files
            holdfast resource create web/app --type systemd:app
            holdfast resource create web/old --type systemd:old
            holdfast resource create web/own --type script ScriptFilepath=/usr/local/bin/own""")
        assert "started without systemd" in refusal(n1, "holdfast cluster adopt --dry-run")
        n2.sh("/etc/init.d/old stop; systemctl start old")
        assert "TerminateBudget" in refusal(n1, "holdfast cluster adopt --dry-run")
        n1.sh("""holdfast resource set old TerminateBudget=5s
                 holdfast cluster adopt
                 holdfast group online web --wait""")
        pids = [n2.pid(f"sleep 700{i}$") for i in (1, 2, 3)]
        wait_for(lambda: n1.succeeds(DROP_INS), "the standby has a drop-in")

        def all_runs_on():
            assert [n2.pids(f"sleep 700{i}$") for i in (1, 2, 3)] == [[pid] for pid in pids]
            assert ADDRESS in n2.sh("mountpoint /srv/files; ip address show")
            assert not n1.pids("sleep 700[123]$")

        # A release that is given up leaves the other units their drop-ins.
        Rpc(str(n1.path(SOCKET))).call("cluster.management", mode="released")
        assert "would stop nothing" in refusal(n1, "holdfast resource offline app --wait")
        n1.holdfast("resource", "offline", "app", "--ignore-locked", "--wait")  # As a release does.
        assert n2.path("/run/systemd/system/old.service.d/zz-holdfast.conf").exists()
        n1.sh("holdfast cluster adopt")
        n1.wait("resource", "app", "Online")
        all_runs_on()

        stuck = "/run/systemd/system/app.service.d/zz-holdfast-stuck.conf"
        n1.path(stuck).mkdir(parents=True)
        assert f"on n1: cannot remove {stuck}" in refusal(n1, "holdfast cluster release --yes")
        n1.path(stuck).rmdir()
        n1.holdfast("cluster", "release", "--yes")
        for call in ("group offline web", "resource offline own --ignore-locked"):
            assert "`holdfast cluster adopt`" in refusal(n1, f"holdfast {call} --wait")
        assert not any(node.succeeds(DROP_INS) for node in nodes)
        assert "valid_lft forever" in n2.sh(f"ip -o address show to {ADDRESS}")
        n1.sh("systemctl start app; systemctl stop app")
        for node in (n2, n1):
            node.sh("systemctl stop holdfastd")
        all_runs_on()

        for node in nodes:
            node.start()
        n1.holdfast("wait", "nodes", "--timeout", "120")
        all_runs_on()
        n1.holdfast("cluster", "adopt")
        assert n1.wait("group", "web", "Online")["owner"] == "n2"
        all_runs_on()
        n1.holdfast("group", "offline", "web", "--wait")
        assert not n2.pids("sleep 700[123]$")


@pytest.fixture(scope="module")
def pair():
    with cluster(2, lease_ms=ROOMY_LEASE_MS) as nodes:
        yield nodes


def test_an_address_that_is_alone_in_its_subnet_is_taken_back(pair):
    n1, n2 = pair
    lone = "10.77.0.1/24 dev eth0"
    n1.sh(f"""ip address add {lone}; holdfast group create gate
        holdfast resource create gate/wan --type address Address=10.77.0.1/24 Interface=eth0""")
    assert "machine's own address" in refusal(n1, "holdfast cluster adopt --dry-run")
    n1.sh(f"""ip address del {lone}; holdfast group online gate --node n1 --wait
              holdfast cluster release --yes; holdfast cluster adopt""")
    assert n1.wait("group", "gate", "Online")["owner"] == "n1"

    n1.sh(f"holdfast cluster release --yes; ip address del {lone}")
    n2.sh(f"ip address add {lone}; holdfast cluster adopt")
    assert n1.wait("group", "gate", "Online")["owner"] == "n2"
    n1.sh("holdfast group offline gate --wait")


@pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
def test_running_and_offline_disks_lose_their_reservations(pair):
    n1 = pair[0]
    machines = [node.machine for node in pair]
    with scsi_disk(machines, "sdx", 16, "mkfs.ext4 -q") as used, \
            scsi_disk(machines, "sdy", 16, "mkfs.ext4 -q") as idle:
        for name, disk in (("used", used), ("idle", idle)):
            n1.sh(f"""holdfast group create {name}
                holdfast resource create {name}/{name}-fs --type filesystem Device={disk.path} \\
                    Type=ext4 Directory=/srv/{name}
                holdfast group online {name} --node n1 --wait""")
        n1.sh("holdfast group offline idle --wait")
        assert used.holder() == idle.holder() == "n1"

        idle.set(fails=["n1", "n2"])
        assert "holdfast disk release idle-fs" in refusal(n1, "holdfast cluster release --yes")
        idle.set(fails=[])
        n1.holdfast("cluster", "release", "--yes")
        assert used.set()["keys"] == idle.set()["keys"] == {}
        said = n1.sh("mountpoint /srv/used; holdfast cluster adopt")
        assert "! used-fs: " in said and "was mounted already" in said and "idle-fs" not in said
        assert n1.wait("group", "used", "Online")["owner"] == "n1"
        n1.sh("holdfast group offline used --wait")


@pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
def test_no_adoption_begins_while_a_disk_is_being_released(pair):
    n1 = pair[0]
    with scsi_disk([node.machine for node in pair], "sdz", 16, "mkfs.ext4 -q") as disk:
        n1.sh(f"""holdfast group create slow
            holdfast resource create slow/slow-fs --type filesystem Device={disk.path} \\
                Type=ext4 Directory=/srv/slow
            holdfast group online slow --node n1 --wait""")
        disk.set(delays=[["n1", action] for action in range(8)])
        release = n1.sh("holdfast cluster release --yes >/dev/null 2>&1 & echo $!")
        try:
            wait_for(lambda: disk.set()["delayed"], "the release reaches the disk")
            n1.sh(f"kill -KILL {release}")
            with pytest.raises(Refused, match="still being released"):
                Rpc(str(n1.path(SOCKET))).call("cluster.management", mode="adopting")
            assert "slow-fs is still being released" in refusal(n1, "holdfast cluster adopt")
        finally:
            disk.set(delays=[])
        n1.wait("group", "slow", "Offline")
        n1.sh("mountpoint /srv/slow; holdfast cluster adopt")
        assert n1.wait("group", "slow", "Online")["owner"] == "n1"
        n1.sh("holdfast group offline slow --wait")
