"""What the recorder notes of real starts and reloads, and that it harms none of them.

The root of a machine is an overlay, whose events carry descriptors. /tmp is a tmpfs, and /mnt/disk
an ext4, whose events carry file handles.
"""
import contextlib
import re
import socket
import subprocess

import msgpack
import pytest
from hosts import DATA, SOCKET, cluster, wait_for, wait_for_type

READ, RUN, LIST, WRITE, DEFINES, WORKS_IN = 1, 2, 4, 8, 16, 32
FAN_OPEN = 0x20
INTERRUPTED = "the recorder was interrupted while it started"
PLACES = ["/opt/app", "/tmp/app", "/mnt/disk/app"]

SCRIPT = """#!/bin/sh
. /opt/script/library
case $1 in
online) cat /opt/script/settings; %s ;;
offline|terminate) rm -f /run/$HOLDFAST_RESOURCE.up ;;
looks-alive) cat /opt/script/checked; touch /run/script.checked ;;
is-alive) test -e /run/$HOLDFAST_RESOURCE.up; exit ;;
esac
[ $1 != online ] || touch /run/$HOLDFAST_RESOURCE.up
"""

AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Noted"><parameters/><actions/></resource-agent>' ;;
start) su nobody -s /bin/sh -c 'cat /opt/agent/settings'; touch /run/agent.up ;;
stop) rm -f /run/agent.up ;;
monitor) test -e /run/agent.up || exit 7 ;;
esac
"""

# On SIGHUP it reads its settings and the files that they name. A child serves files all the time.
RELOADING = """import os, signal, time
def load(*_):
    time.sleep(0.2)
    for name in open("/opt/reload/etc/main").read().split():
        open(name).close()
load()
signal.signal(signal.SIGHUP, load)
if os.fork() == 0:
    while True:
        for name in os.listdir("/opt/reload/www"):
            open("/opt/reload/www/" + name).close()
        time.sleep(0.2)
open("/run/reload.pid", "w").write(str(os.getpid()))
while True:
    signal.pause()
"""


def create(node, name, kind, *properties):
    node.holdfast("group", "create", name)
    node.holdfast("resource", "create", f"{name}/{name}", "--type", kind, *properties)


def start(node, name):
    node.holdfast("group", "online", name)


def record_file(node, name):
    with socket.socket(socket.AF_UNIX) as daemon:
        daemon.connect(str(node.path(SOCKET)))
        daemon.sendall(msgpack.packb([0, 1, "resource.get", {"name": name}]))
        resource = next(msgpack.Unpacker(daemon.makefile("rb", 0)))[3]
    return node.path(f"{DATA}/observed/{resource['id']}.record")


def record_of(node, name, until=bool):
    """Waits for the record. Its `uses` and `users` are added, by path."""
    file = record_file(node, name)

    def read():
        with contextlib.suppress(FileNotFoundError):
            record = msgpack.unpackb(file.read_bytes())
            record["uses"] = {p["path"]: p["use"] for p in record["paths"]}
            record["users"] = {p["path"]: record["accounts"][p["account"]]["user"]
                               for p in record["paths"]}
            return record
        return None
    return wait_for(read, f"{name} has its record", 90, until=lambda r: r and until(r))


def marks(node):
    """The masks of the file systems on which each open is being watched."""
    text = node.sh("cat /proc/$(pgrep -x hf-recorder)/fdinfo/* 2>&1 || :")
    return [mask for mask in re.findall(r"fanotify sdev:.* mask:(\w+)", text)
            if int(mask, 16) & FAN_OPEN]


def add_services(node):
    for place in PLACES:
        for file in "settings", "foreign", "checked", "variables":
            node.write(f"{place}/{file}", "A=1\n")
        node.sh(f"install -d -o nobody {place}/data")
    reads = "; ".join(f"cat {place}/settings; echo >{place}/data/file" for place in PLACES)
    create(node, "app", "process", "User=nobody", "CurrentDirectory=/opt/app/data",
           f"CommandLine={reads}; exec /usr/bin/python3 -m http.server -b 127.0.0.1 8080",
           "EnvironmentFiles=/opt/app/variables", "IsAlivePollInterval=200",
           "CheckCommand=cat /opt/app/checked; touch /tmp/app/data/checked")

    for file in "before", "settings", "variables":
        node.write(f"/opt/unit/{file}", "A=1\n")
    node.write("/etc/systemd/system/shop.service", """[Service]
User=nobody
PrivateTmp=yes
ProtectSystem=strict
StateDirectory=shop
EnvironmentFile=/opt/unit/variables
ExecStartPre=/bin/cat /opt/unit/before /mnt/disk/app/settings
ExecStart=/bin/sh -c 'cat /opt/unit/settings; echo >/tmp/own; exec sleep 1000 3>/var/lib/shop/log'
""")
    node.write("/etc/systemd/system/shop.service.d/more.conf", "[Service]\nNice=1\n")
    create(node, "shop", "systemd:shop")

    for file in "library", "settings", "checked", "inner":
        node.write(f"/opt/script/{file}", "A=1\n")
    node.write("/opt/script/plain", SCRIPT % "sleep 1000 3>/opt/script/log &\n:", 0o755)
    create(node, "plain", "script", "ScriptFilepath=/opt/script/plain",
           "LooksAlivePollInterval=1000")
    node.write("/etc/systemd/system/inner.service",
               "[Service]\nExecStartPre=/bin/sleep 2\n"
               "ExecStart=/bin/sh -c 'cat /opt/script/inner; exec sleep 1000'\n")
    node.write("/opt/script/outer", SCRIPT % "systemctl start inner", 0o755)
    create(node, "outer", "script", "ScriptFilepath=/opt/script/outer")

    node.write("/opt/agent/settings", "\n")
    wait_for_type([node], "ocf:test:Noted")
    create(node, "agent", "ocf:test:Noted")

    node.write("/opt/reload/main.py", RELOADING)
    node.write("/opt/reload/etc/main", "\n")
    node.write("/opt/reload/elsewhere/added", "\n")
    node.sh("mkdir /opt/reload/www; cd /opt/reload/www; touch $(seq 300)")
    create(node, "reload", "process", "CommandLine=exec /usr/bin/python3 /opt/reload/main.py")
    return ["app", "shop", "plain", "outer", "agent", "reload"]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """A node whose services have started side by side, while a foreign process opened files."""
    image = tmp_path_factory.mktemp("recorder") / "disk"
    subprocess.run(["mkfs.ext4", "-q", image, "16M"], check=True, capture_output=True)
    with cluster(1) as (host,), loop_device(image) as device:
        host.write("/usr/lib/ocf/resource.d/test/Noted", AGENT, 0o755)
        host.sh(f"mknod /dev/disk0 b 7 {device.removeprefix('/dev/loop')}; "
                "mount --mkdir /dev/disk0 /mnt/disk")
        names = add_services(host)
        foreign = " ".join(f"{place}/foreign" for place in PLACES)
        host.sh(f"systemd-run -u foreign sh -c 'while cat {foreign}; do sleep 0.1; done'")
        for name in names:
            start(host, name)
        for name in names:
            record_of(host, name)
        host.sh("systemctl stop foreign")
        yield host


@contextlib.contextmanager
def loop_device(image):
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    try:
        yield device
    finally:
        subprocess.run(["losetup", "--detach", device], check=False)


def test_a_process_has_what_its_short_lived_children_used_on_each_file_system(node):
    record = record_of(node, "app")
    for place in PLACES:
        assert record["uses"][f"{place}/settings"] == READ
        assert record["uses"][f"{place}/data/file"] & WRITE
    assert record["uses"]["/usr/bin/cat"] & RUN
    assert record["uses"]["/opt/app/variables"] == DEFINES
    assert record["uses"]["/opt/app/data"] & WORKS_IN
    assert record["users"]["/opt/app/settings"] == "nobody"
    assert record["gap"] == ""
    record_of(node, "app", lambda r: r["ports"] == [
        {"protocol": "tcp", "address": "127.0.0.1", "port": 8080}])


def test_a_unit_with_its_own_mounts_has_its_commands_and_its_definition(node):
    record = record_of(node, "shop")
    uses = record["uses"]
    assert uses["/opt/unit/before"] == uses["/opt/unit/settings"] == READ
    assert uses["/mnt/disk/app/settings"] == READ
    assert uses["/var/lib/shop/log"] & WRITE
    assert {path for path, use in uses.items() if use & DEFINES} == {
        "/etc/systemd/system/shop.service", "/etc/systemd/system/shop.service.d/more.conf",
        "/opt/unit/variables"}
    assert not [path for path in uses if path.startswith("/tmp")]
    assert record["gap"] == ""


def test_scripts_and_agents_are_followed_through_su_and_systemctl(node):
    uses = record_of(node, "plain")["uses"]
    assert uses["/opt/script/plain"] & RUN and uses["/opt/script/log"] & WRITE
    assert uses["/opt/script/library"] == uses["/opt/script/settings"] == READ
    uses = record_of(node, "agent")["uses"]
    assert "/usr/lib/ocf/resource.d/test/Noted" in uses and "/opt/agent/settings" in uses
    uses = record_of(node, "outer")["uses"]
    assert "/opt/script/inner" in uses and "/etc/systemd/system/inner.service" in uses


def test_no_record_has_the_files_of_others_or_of_health_checks(node):
    for sign in "/tmp/app/data/checked", "/run/script.checked":
        wait_for(node.path(sign).exists, "the health check has run")
    for name, own in {"app": "/opt/app", "shop": "/opt/unit", "plain": "/opt/script",
                      "agent": "/opt/agent"}.items():
        assert not [path for path in record_of(node, name)["uses"]
                    if path.endswith(("/foreign", "checked")) or "holdfast" in path
                    or path.startswith("/opt/") and not path.startswith(own)]


def test_the_recorder_is_killed_before_a_service_when_memory_runs_out(node):
    assert node.sh("cat /proc/$(pgrep -x hf-recorder)/oom_score_adj").strip() == "1000"


def test_a_reload_adds_what_it_reads_and_served_files_do_not_flood_the_record(node):
    wait_for(lambda: not marks(node), "nothing is watched after the starts", 90)
    node.write("/opt/reload/etc/main", "/opt/reload/elsewhere/added\n")
    wait_for(lambda: marks(node), "the change arms a window")
    node.sh("kill -HUP $(cat /run/reload.pid)")
    record = record_of(node, "reload", lambda r: "/opt/reload/elsewhere/added" in r["uses"])
    assert 0 < len([path for path in record["uses"] if "/www/" in path]) < 100
    wait_for(lambda: not marks(node), "the reload ends the window", 90)


def test_a_record_survives_the_daemon_and_a_lost_one_is_made_from_proc(node):
    before = record_of(node, "app")
    record_file(node, "shop").unlink()
    node.sh(f"kill -KILL $(cat {DATA}/pid)")
    wait_for(lambda: node.ask("resource", "show", "shop"), "the daemon is back")
    again = record_of(node, "shop")
    assert again["gap"] == "it was started before Holdfast could watch"
    assert again["uses"]["/usr/bin/sleep"] & RUN and "/opt/unit/variables" in again["uses"]
    after = record_of(node, "app")
    assert after["gap"] == "" and after["uses"].keys() >= before["uses"].keys()


def test_processes_that_are_gone_before_the_recorder_looks_are_attributed(node):
    node.sh("mkdir /opt/quick; cd /opt/quick; touch $(seq 40)")
    files = [f"/opt/quick/{number}" for number in range(1, 41)]
    node.write("/etc/systemd/system/quick.service", "[Service]\nExecStart=sleep 1000\n"
               + "".join(f"ExecStartPre=cat {file}\n" for file in files[:20]))
    create(node, "quick-unit", "systemd:quick")
    create(node, "quick", "process", "CurrentDirectory=/shared", "CommandLine="
           + "".join(f"cat {file}; " for file in files[20:]) + "exec sleep 1001")
    recorder = node.pid("^hf-recorder")
    node.sh(f"kill -STOP {recorder}")
    start(node, "quick")
    start(node, "quick-unit")
    node.pid("^sleep 1001")
    node.sh(f"kill -CONT {recorder} || :")  # On a slow machine, the daemon has replaced it.
    for name, own in ("quick-unit", files[:20]), ("quick", files[20:]):
        record = record_of(node, name)
        assert record["gap"] == INTERRUPTED or own == [p for p in record["uses"] if p in files]
    assert record["gap"] in (INTERRUPTED,
                             "below /shared, only the files that it keeps open are seen")


def test_a_frozen_recorder_delays_no_start_and_no_unmount(node):
    create(node, "late", "process", "CommandLine=cat /mnt/disk/app/settings && exec sleep 1002")
    frozen = node.pid("^hf-recorder")
    node.sh(f"kill -STOP {frozen}")
    start(node, "late")
    node.pid("^sleep 1002")
    node.sh("cat /mnt/disk/app/foreign; umount /mnt/disk")
    record = record_of(node, "late")
    assert record["gap"] == INTERRUPTED
    assert "/usr/bin/sleep" in record["uses"]
    assert frozen not in node.pids("^hf-recorder")


def restart_daemon_without(node, capability):
    recorder = node.pid("^hf-recorder")
    node.write("/etc/systemd/system/holdfastd.service.d/less.conf",
               f"[Service]\nCapabilityBoundingSet=~{capability}\n")
    node.sh(f"systemctl daemon-reload; kill -KILL $(cat {DATA}/supervisor.pid {DATA}/pid)")
    wait_for(lambda: recorder not in node.pids("^hf-recorder"), "the recorder dies with the daemon")
    node.wait("node", "n1", "Up")


def test_a_record_has_a_gap_if_handles_may_not_be_opened(node):
    restart_daemon_without(node, "CAP_DAC_READ_SEARCH")
    create(node, "boxed", "process", "CommandLine=cat /tmp/app/settings && exec sleep 1003")
    start(node, "boxed")
    assert record_of(node, "boxed")["gap"] in ("this node may not use open_by_handle_at",
                                               INTERRUPTED)


def test_a_node_without_the_privilege_starts_its_services_and_no_recorder(node):
    restart_daemon_without(node, "CAP_SYS_ADMIN")
    create(node, "blind", "process", "CommandLine=exec sleep 1000")
    start(node, "blind")
    assert not node.succeeds("ls -l /proc/[0-9]*/fd/ 2>&1 | grep -q 'fanotify\\]'")
    assert not record_file(node, "blind").exists()
