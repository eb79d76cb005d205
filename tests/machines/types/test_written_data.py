"""Which writes of a running service are found to be data, and that none is reported after its stop.

The root of a machine is an overlay, whose events carry descriptors and say nothing of renames.
/mnt/disk is an ext4, whose events carry file handles. Each test works on both.
"""
import itertools
import re

import pytest
from disks import shared_disk
from hosts import DATA, cluster, wait_for

# Runs each line that a client sends with a shell, and answers when that has exited. It saves its
# state when it is told to stop, as Redis does.
SERVER = """import os, signal, socket, subprocess, sys
def save(*_):
    if os.path.isdir(sys.argv[2] + "/saved"):
        with open(sys.argv[2] + "/saved/temp-1.rdb", "w") as file:
            file.write("state")
        os.rename(file.name, sys.argv[2] + "/saved/dump.rdb")
    os._exit(0)
signal.signal(signal.SIGTERM, save)
os.chdir(sys.argv[2])
with open("generated/table", "w") as file:
    file.write("each start writes this")
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    with server.accept()[0] as client:
        if line := client.makefile().readline():
            client.send(b"%d" % subprocess.call(line, shell=True))
"""
PORTS = itertools.count(9000)
each_disk = pytest.mark.parametrize("disk", ["/srv", "/mnt/disk"])


class Service:
    def __init__(self, node, disk, kind="process"):
        self.node, self.port = node, next(PORTS)
        self.name = f"app{self.port}"
        self.top = f"{disk}/{self.name}"
        node.sh(f"mkdir -p {self.top}/generated {self.top}/checked")
        command = f"/usr/bin/python3 /opt/server.py {self.port} {self.top}"
        node.write(f"/etc/systemd/system/{self.name}.service",
                   f"[Service]\nPrivateTmp=yes\nExecStart={command}\n")
        definition = (["process", f"CommandLine=exec {command}"] if kind == "process"
                      else [f"systemd:{self.name}"])
        node.holdfast("group", "create", self.name)
        node.holdfast("resource", "create", f"{self.name}/{self.name}", "--type", *definition,
                      f"ReadyTcp={self.port}", "IsAlivePollInterval=500",
                      f"CheckCommand=date >{self.top}/checked/time")
        node.holdfast("group", "online", self.name, "--wait")

    def run(self, command):
        self.node.write("/run/request", command + "\n")
        assert self.node.sh(f"bash -c 'exec 3<>/dev/tcp/127.0.0.1/{self.port}; "
                            "cat /run/request >&3; cat <&3'") == "0"

    def places(self):
        found = set()
        log = self.node.sh("journalctl --sync; journalctl -u holdfastd")
        for verb, path in re.findall(r"has( no more)? data in (\S+)", log):
            (found.discard if verb else found.add)(path)
        return {path.removeprefix(self.top + "/") for path in found if self.name in path}

    def wait_for_places(self, *wanted):
        wait_for(lambda: [self.places()], f"the places are {wanted}",
                 until=lambda found: found == [set(wanted)])

    def stop(self):
        self.node.holdfast("group", "offline", self.name, "--wait")


@pytest.fixture(scope="module")
def node():
    with cluster(1) as (host,), shared_disk([host.machine], megabytes=32):
        host.sh("mount --mkdir /dev/sdx /mnt/disk")
        host.write("/opt/server.py", SERVER)
        yield host


@each_disk
@pytest.mark.parametrize("kind", ["process", "unit"])
def test_only_the_data_of_the_services_own_processes_counts(node, disk, kind):
    app = Service(node, disk, kind)
    app.run("mkdir logs cache tagged spool run foreign tmp-shop kafka wal mail mail/tmp mail/new "
            "uploads uploads/2027 uploads/2027/01")
    node.sh(f"cd {app.top}; echo x >foreign/file; echo x >tagged/CACHEDIR.TAG")
    app.run("for f in logs/access.txt run/app.log run/app.pid run/app.conf run/clock.drift "
            "cache/page tagged/page; do echo x >$f; done; touch run/empty; "
            "exec 3>spool/0001; rm spool/0001; echo body >&3")
    app.run("sh -c 'cp /etc/passwd uploads/2027/01/a.xml'; echo x >tmp-shop/data.db; "
            r"echo x >kafka/0000.log; printf 'a\0b' >wal/journal.log; "
            "echo x >mail/tmp/1; ln mail/tmp/1 mail/new/1; rm mail/tmp/1")
    data = {"uploads", "tmp-shop", "kafka", "wal", "mail/new"}
    app.wait_for_places(*data)
    app.stop()
    assert app.places() == data


@each_disk
@pytest.mark.parametrize("kind", ["process", "unit"])
def test_what_is_saved_at_the_stop_is_known_when_the_stop_is(node, disk, kind):
    app = Service(node, disk, kind)
    app.run("mkdir saved")
    app.stop()
    assert app.places() == {"saved"}


@each_disk
def test_a_busy_directory_causes_no_events_and_hides_no_data(node, disk):
    app = Service(node, disk)
    app.run("mkdir spool; (i=0; until [ -e done ]; do i=$((i+1)); echo x >spool/$i.tmp; "
            "rm spool/$i.tmp; done) >/dev/null 2>&1 &")
    wait_for(lambda: node.succeeds("cat /proc/$(pgrep -x hf-recorder)/fdinfo/* 2>/dev/null | "
                                   "grep -q 'fanotify ino.*ignored_mask:[1-9a-f]'"), "it is muted")
    app.run("echo x >spool/kept; touch done")
    app.stop()
    assert app.places() == {"spool"}


@each_disk
def test_a_place_is_withdrawn_when_it_is_emptied(node, disk):
    app = Service(node, disk)
    app.run("mkdir queue; echo x >queue/1")
    app.wait_for_places("queue")
    app.run("rm queue/1")
    app.wait_for_places()
    app.run("echo x >queue/2")
    app.wait_for_places("queue")
    app.stop()


def test_writes_are_still_followed_after_a_restart_of_the_daemon(node):
    app = Service(node, "/srv", "unit")
    app.run("mkdir saved later")
    recorder = node.pid("^hf-recorder")
    node.sh(f"kill -KILL $(cat {DATA}/pid)")
    wait_for(lambda: set(node.pids("^hf-recorder")) - {recorder}, "there is another recorder")
    wait_for(lambda: app.run("date >later/file") or "later" in app.places(), "a write is seen")
    app.stop()
    assert app.places() == {"later", "saved"}
