"""The guards that services get at their starts, all with default settings."""
import pathlib

import file_server_mount
import pytest
from disks import shared_disk, why_no_disks
from hosts import Host, cluster, wait_for

pytestmark = pytest.mark.safety
PATIENCE_S = 90

SHARE = """mkdir -p /srv/files; test -e /dev/fuse || mknod -m 666 /dev/fuse c 10 229
    systemd-run --unit share python3 /opt/mount.py /srv/files
    until mountpoint -q /srv/files; do sleep 0.1; done"""
# It has its file open only for a moment, and its command line does not name that.
APPENDER = "while :; do date >>/srv/files/journal; sleep 1; done\n"
WRITERS = "named", "opened", "unit", "linked", "requiring", "bound", "job"
BYSTANDER = """grep -q root /etc/passwd # Not in /srv/files.
exec sleep 1000
; Nor in /srv/files/other.
"""
MOUNTER = """#!/bin/sh
case $1 in
online) mount /dev/sdx /mnt; sleep 7300 >/mnt/data 2>&1 & ;;
offline | terminate) pkill -xf 'sleep 7300'; while mountpoint /mnt; do umount /mnt; done ;;
*) mountpoint /mnt ;;
esac
"""
# A stand-in for Docker: the container is a unit of its own, which outlives the client.
ENGINE = """#!/bin/sh
case $1 in
run) trap '' TERM; systemd-run --unit container sleep 1000
     until test -e /run/engine-is-lost; do sleep 0.1; done; exit 125 ;;
stop) test ! -e /run/engine-hangs || exec sleep 1000
      test ! -e /run/engine-fails && systemctl stop container ;;
esac
"""
UNIT = "[Service]\nExecStart=/opt/docker run shop\nTimeoutStopSec=1\n"
WRAPPED_UNIT = "[Service]\nExecStart=/bin/sh /opt/wrapper\nTimeoutStopSec=1\n"
# The stand-in cannot reach systemd from a PID namespace.
WRAPPED_PROCESS = ("process", "CommandLine=exec sh /opt/wrapper", "HostProcesses=on")


def start(node: Host, group: str, *definition: str) -> None:
    node.holdfast("group", "create", group)
    node.holdfast("resource", "create", f"{group}/{group}-app", "--type", *definition)
    node.holdfast("resource", "owners", f"{group}-app", "set", "n1", "n2")
    node.holdfast("group", "online", group, "--node", "n1", "--wait")


def waiting_resources(node: Host) -> str:
    return " ".join(item["text"] for item in node.ask("cluster", "status")["warnings"]
                    if "the guard wait" in item["text"])


def waits_for_fencing(node: Host, group: str) -> bool:
    return bool((node.ask("group", "show", group) or {}).get("awaits_fencing"))


def waits_for_stop(node: Host) -> bool:
    status = node.sh("holdfast --json status || true")
    return "a successful stop action" in status or "a StopCommand that succeeds" in status


def wait_for_container(owner: Host, observer: Host) -> None:
    wait_for(lambda: owner.succeeds("systemctl is-active container"), "the container runs")
    wait_for(lambda: "the container that it runs" in waiting_resources(observer),
             "Holdfast has seen its client", PATIENCE_S)


def is_online_on(node: Host, group: str, owner: str) -> bool:
    shown = node.ask("group", "show", group) or {}
    return (shown.get("state"), shown.get("owner")) == ("Online", owner)


def test_only_a_service_that_uses_a_file_server_waits() -> None:
    with cluster(3) as (n1, n2, n3):
        for node in n1, n2:
            node.write("/opt/mount.py", pathlib.Path(file_server_mount.__file__).read_text("ascii"))
            node.sh(SHARE)
            node.write("/opt/appender", APPENDER)
            node.write("/opt/holder", "exec sleep 1000 3>>$(echo %srv%files%held | tr % /)\n")
            node.write("/etc/systemd/system/appender.service",
                       "[Service]\nExecStart=/bin/sh /opt/appender\n")
            node.write("/etc/systemd/system/idle.service", "[Service]\nExecStart=sleep 1000\n")
            node.write("/etc/systemd/system/slow.service", """[Service]
                ExecStartPre=sh -c 'date >/srv/files/begun; sleep 1000'
                ExecStart=sleep 1000""")
            node.sh("ln -s /srv/files/cold /opt/link; useradd -M -d /srv/files/ann ann")
            for name, setting in (("requiring", "[Unit]\nRequiresMountsFor=/srv/files"),
                                  ("bound", "BindPaths=/srv/files:/mnt")):
                node.write(f"/etc/systemd/system/{name}.service",
                           f"[Service]\nExecStart=sleep 1000\n{setting}\n")
            node.write("/etc/systemd/system/job.service",
                       "[Service]\nType=oneshot\nExecStart=touch /srv/files/job\n")
            node.write("/etc/systemd/system/job.timer", "[Timer]\nOnCalendar=yearly\n")
            node.write("/opt/bystander", BYSTANDER)
            node.write("/opt/podman", "#!/bin/sh\nexec sleep 1000\n", 0o755)
        start(n1, "named", "process", "CommandLine=exec sh /opt/appender")
        start(n1, "opened", "process", "CommandLine=exec sh /opt/holder")
        start(n1, "unit", "systemd:appender")
        start(n1, "risked", "process", "CommandLine=exec sh /opt/appender", "DiskFencing=none")
        start(n1, "plain", "process", "CommandLine=exec sleep 1000")
        start(n1, "idle", "systemd:idle")
        start(n1, "linked", "process", "CommandLine=sleep 1000; date >/opt/link/journal")
        start(n1, "requiring", "systemd:requiring")
        start(n1, "bound", "systemd:bound")
        start(n1, "job", "systemd:job.timer")
        start(n1, "bystander", "process", "CommandLine=sh /opt/bystander --in /srv/docker start")
        start(n1, "address", "ocf:heartbeat:IPaddr", "ip=10.99.0.77")
        start(n1, "quadlet", "process", "CommandLine=exec /opt/podman run --cgroups=split shop")
        wait_for(lambda: "named-app, opened-app, unit-app" in waiting_resources(n3),
                 "the status foretells the wait")
        assert "file system /srv/files, which /opt/appender names" in waiting_resources(n3)
        n1.sh("""holdfast group create slow
            holdfast resource create slow/slow-app --type systemd:slow
            holdfast group online slow --node n1""")
        wait_for(lambda: n1.succeeds("test -e /srv/files/begun"), "a first start is under way")

        n1.machine.cut_power()
        for group in "risked", "plain", "idle", "bystander", "address", "quadlet":
            wait_for(lambda: is_online_on(n3, group, "n2"), f"{group} fails over", PATIENCE_S)
        assert [group for group in (*WRITERS, "slow") if not waits_for_fencing(n3, group)] == []
        n3.holdfast("fence", "confirm", "n1")
        for group in WRITERS:
            wait_for(lambda: is_online_on(n3, group, "n2"), f"{group} follows", PATIENCE_S)


def test_the_container_of_a_unit_is_stopped_before_its_group_leaves() -> None:
    with cluster(3) as (n1, n2, n3):
        for node in n1, n2:
            node.write("/opt/docker", ENGINE, 0o755)
            node.write("/etc/systemd/system/shop.service", UNIT + "ExecStop=/opt/docker stop\n")
            node.write("/etc/systemd/system/careless.service", UNIT)
        n1.sh("""holdfast group create careless
                 holdfast resource create careless/unit --type systemd:careless""")
        assert "give the unit an ExecStop=" in n1.sh(
            "! holdfast group online careless --node n1 --wait 2>&1")
        start(n1, "shop", "systemd:shop", "StopTimeout=2s")
        wait_for(lambda: n1.succeeds("systemctl is-active container"), "the container runs")
        n1.sh("touch /run/engine-hangs")
        n1.cut()
        wait_for(lambda: waits_for_fencing(n3, "shop"), "the group waits", PATIENCE_S)
        assert n1.succeeds("systemctl is-active container")
        n1.sh("rm /run/engine-hangs")
        wait_for(lambda: not n1.succeeds("systemctl is-active container"),
                 "the node stops the container without a lease", PATIENCE_S)
        assert not n2.succeeds("systemctl is-active container")


@pytest.mark.parametrize(("definition", "cure"), [
    (("systemd:stopped",), "rm /run/engine-fails"),
    (("systemd:bare",), "systemctl stop container; systemctl reset-failed bare"),
    ((*WRAPPED_PROCESS, "StopCommand=/opt/docker stop"), "rm /run/engine-fails"),
    (WRAPPED_PROCESS, "systemctl stop container; holdfast resource set shop-app DiskFencing=none"),
], ids=["unit", "unit-without-stop", "process", "process-without-stop"])
def test_a_container_that_a_script_has_left_holds_its_group(definition: tuple[str, ...],
                                                            cure: str) -> None:
    with cluster(3) as (n1, n2, n3):
        for node in n1, n2:
            node.write("/opt/docker", ENGINE, 0o755)
            node.write("/opt/wrapper", "/opt/docker run shop\n")
            node.write("/etc/systemd/system/bare.service", WRAPPED_UNIT)
            node.write("/etc/systemd/system/stopped.service",
                       WRAPPED_UNIT + "ExecStop=/opt/docker stop\n")
        start(n1, "shop", *definition, "StopTimeout=3s")
        wait_for_container(n1, n3)
        n1.sh("touch /run/engine-fails; holdfast group move shop --to n2")
        wait_for(lambda: waits_for_stop(n3), "the stop is repeated", PATIENCE_S)
        assert n1.succeeds("systemctl is-active container")
        assert not n2.succeeds("systemctl is-active container")
        n1.sh(cure)
        wait_for(lambda: is_online_on(n3, "shop", "n2"), "the move ends", PATIENCE_S)
        assert not n1.succeeds("systemctl is-active container")


@pytest.mark.parametrize("definition", [
    ("systemd:shop",), (*WRAPPED_PROCESS, "StopCommand=/opt/docker stop")], ids=["unit", "process"])
def test_a_client_that_has_lost_its_engine_holds_its_group(definition: tuple[str, ...]) -> None:
    with cluster(3) as (n1, n2, n3):
        for node in n1, n2:
            node.write("/opt/docker", ENGINE, 0o755)
            node.write("/opt/wrapper", "/opt/docker run shop\n")
            node.write("/etc/systemd/system/shop.service", UNIT + "ExecStop=/opt/docker stop\n")
        start(n1, "shop", *definition, "RestartThreshold=0")
        wait_for_container(n1, n3)
        # An earlier exit of the client would count as a failure to create the container.
        n1.sh("sleep 3; touch /run/engine-fails /run/engine-is-lost")
        wait_for(lambda: waits_for_stop(n3), "the stop is repeated", PATIENCE_S)
        assert not n2.succeeds("systemctl is-active container")
        n1.sh("rm /run/engine-fails")
        wait_for(lambda: is_online_on(n3, "shop", "n2"), "the group fails over", PATIENCE_S)
        assert not n1.succeeds("systemctl is-active container")


@pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())
def test_a_service_mounts_no_disk_without_a_guard() -> None:
    with cluster(3) as (n1, _, n3), shared_disk([n1.machine], megabytes=16) as disk:
        n1.sh(f"ln -s {disk.path} /opt/disk")  # There is no udev, and so no unit for a device.
        n1.write("/etc/systemd/system/srv-data.mount", "[Mount]\nWhat=/opt/disk\nWhere=/srv/data\n")
        n1.write("/etc/systemd/system/app.service",
                 "[Unit]\nRequiresMountsFor=/srv/data\n[Service]\nExecStart=sleep 1000\n")
        n1.sh("holdfast group create app; holdfast resource create app/unit --type systemd:app")
        assert "would mount /opt/disk" in n1.sh("! holdfast group online app --node n1 --wait 2>&1")

        n1.write("/opt/mounter", MOUNTER, 0o755)
        start(n1, "mounter", "script", "ScriptFilepath=/opt/mounter")
        wait_for(lambda: "its start has mounted" in waiting_resources(n3), "the script would wait")
        n1.holdfast("group", "offline", "mounter", "--wait")


def test_the_only_copy_of_a_set_has_a_guard() -> None:
    with cluster(3, lease_ms=4000) as (n1, n2, n3):
        n1.sh("""holdfast group create one --copies 1
                 holdfast resource create one/copy --type process OneShot=on TerminateBudget=0 \
                     'CommandLine=touch /run/active' StopCommand=false
                 holdfast resource owners copy set n1; holdfast group online one --wait
                 holdfast resource owners copy set n1 n2""")
        n1.machine.cut_power()
        wait_for(lambda: waits_for_fencing(n3, "one@n1"), "the copy's slot waits", PATIENCE_S)
        assert n3.ask("resource", "show", "copy@n2")["state"] == "Offline"
        n3.holdfast("fence", "confirm", "n1")
        wait_for(n2.path("/run/active").exists, "the spare starts", PATIENCE_S)


def test_a_failed_stop_command_holds_its_group() -> None:
    def wait_for_repeated_stops() -> None:
        n1.sh(": >/run/stops")
        wait_for(lambda: len(n1.path("/run/stops").read_text()) >= 4, "the stop is repeated",
                 PATIENCE_S)
        assert n1.path("/run/active").exists() and not n2.path("/run/active").exists()

    with cluster(3) as (n1, n2, n3):
        start(n1, "g", "process", "OneShot=on", "CommandLine=touch /run/active", "StopTimeout=1s",
              "StopCommand=echo >>/run/stops; test ! -e /run/stop-fails && rm -f /run/active")
        n1.sh("touch /run/stop-fails; holdfast group move g --to n2")
        wait_for_repeated_stops()
        n1.cut()
        wait_for(lambda: waits_for_fencing(n3, "g"), "the group waits", PATIENCE_S)
        wait_for_repeated_stops()
        n1.sh("rm /run/stop-fails")
        wait_for(lambda: not n1.path("/run/active").exists(), "the stop succeeds", PATIENCE_S)


def test_the_user_can_give_up_on_a_stop_command() -> None:
    with cluster(3) as (n1, _, n3):
        start(n1, "g", "process", "OneShot=on", "CommandLine=true", "StopCommand=false")
        n1.holdfast("group", "offline", "g")
        wait_for(lambda: waits_for_stop(n3), "the status has the remedy", PATIENCE_S)
        n1.holdfast("resource", "set", "g-app", "DiskFencing=none")
        wait_for(lambda: n3.ask("resource", "show", "g-app")["state"] == "Failed", "the stop ends",
                 PATIENCE_S)
