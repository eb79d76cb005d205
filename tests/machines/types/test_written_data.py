"""Which writes of a running service are found to be data, and that none is reported after its stop.

The root of a machine is an overlay, whose events carry descriptors and say nothing of renames.
/mnt/disk is an ext4, whose events carry file handles. Each test works on both.
"""
import itertools

import engines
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
SCRIPT = """#!/bin/sh
case $1 in
online) {command} >/dev/null 2>&1 & echo $! >{top}/pid ;;
offline) kill $(cat {top}/pid); rm {top}/pid ;;
is-alive) {check}; test -e {top}/pid ;;
esac
"""
PORTS = itertools.count(9000)
each_disk = pytest.mark.parametrize("disk", ["/srv", "/mnt/disk"])


class Resource:
    """A running resource in a group of its own, whose directories are below `top`."""

    def __init__(self, node, name, top, definition):
        self.node, self.name, self.top = node, name, top
        node.holdfast("group", "create", name)
        node.holdfast("resource", "create", f"{name}/{name}", "--type", *definition)
        node.holdfast("group", "online", name, "--wait")

    def places(self):
        places = self.node.ask("resource", "show", self.name).get("data_places", [])
        return {place["path"].removeprefix(self.top + "/") for place in places}

    def wait_for_places(self, *wanted):
        wait_for(lambda: [self.places()], f"the places are {wanted}",
                 until=lambda found: found == [set(wanted)])

    def stop(self):
        self.node.holdfast("group", "offline", self.name, "--wait")


class Service(Resource):
    def __init__(self, node, disk, kind="process"):
        self.port = next(PORTS)
        name = f"app{self.port}"
        top = f"{disk}/{name}"
        node.sh(f"mkdir -p {top}/generated {top}/checked")
        command = f"/usr/bin/python3 /opt/server.py {self.port} {top}"
        node.write(f"/etc/systemd/system/{name}.service",
                   f"[Service]\nPrivateTmp=yes\nExecStart={command}\n")
        check = f"date >{top}/checked/time"
        node.write(f"/opt/{name}", SCRIPT.format(command=command, check=check, top=top), 0o755)
        definition = {
            "process": ["process", f"CommandLine=exec {command}", f"CheckCommand={check}"],
            "unit": [f"systemd:{name}", f"CheckCommand={check}"],
            "script": ["script", f"ScriptFilepath=/opt/{name}"]}[kind]
        super().__init__(node, name, top,
                         [*definition, f"ReadyTcp={self.port}", "IsAlivePollInterval=500"])

    def run(self, command):
        self.node.write("/run/request", command + "\n")
        assert self.node.sh(f"bash -c 'exec 3<>/dev/tcp/127.0.0.1/{self.port}; "
                            "cat /run/request >&3; cat <&3'") == "0"


@pytest.fixture(scope="module")
def docker(node):
    if why := engines.why_not("docker"):
        pytest.skip(why)
    return engines.Engine(node, "docker")


@pytest.fixture(scope="module")
def node():
    with cluster(1) as (host,), shared_disk([host.machine], megabytes=32):
        host.sh("mount --mkdir /dev/sdx /mnt/disk")
        host.write("/opt/server.py", SERVER)
        yield host


def test_a_btrfs_subvolume_is_on_the_own_disk():
    with cluster(1) as (host,), shared_disk([host.machine], "sdz", 128, "mkfs.btrfs -q"):
        host.write("/opt/server.py", SERVER)
        if not host.succeeds("mount --mkdir /dev/sdz /mnt/pool"):
            assert "btrfs" not in host.sh("cat /proc/filesystems")
            pytest.skip("the kernel has no btrfs")
        host.sh("btrfs subvolume create /mnt/pool/part; umount /mnt/pool; "
                "mount -o subvol=part /dev/sdz /mnt/pool")
        app = Service(host, "/mnt/pool")
        app.run("mkdir db; echo x >db/table; sleep 999 >>db/table 2>&1 &")
        app.wait_for_places("db")
        assert host.ask("resource", "show", app.name)["data_places"][0]["node"] == host.name
        app.stop()
        host.sh("umount /mnt/pool")


@each_disk
@pytest.mark.parametrize("kind", ["process", "unit", "script"])
def test_only_the_data_of_the_services_own_processes_counts(node, disk, kind):
    app = Service(node, disk, kind)
    app.run("mkdir dovecot logs cache tagged spool run foreign tmp-shop kafka wal mail mail/tmp "
            "mail/new uploads uploads/2027 uploads/2027/01")
    node.sh(f"cd {app.top}; echo x >foreign/file; echo x >tagged/CACHEDIR.TAG")
    app.run("for f in logs/access.txt run/app.log run/app.pid run/app.conf run/clock.drift "
            "cache/page cache/page.php logs/app.json dovecot/instances tagged/page; "
            "do echo x >$f; done; touch run/empty; "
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
    app.stop()
    node.holdfast("group", "online", app.name, "--wait")
    app.stop()
    assert app.places() == {"queue"}, "a run that writes nothing still has the data"
    node.sh(f"rm {app.top}/queue/2")
    node.holdfast("group", "online", app.name, "--wait")
    app.wait_for_places()
    app.stop()


def test_no_link_on_the_way_to_a_file_is_followed(node):
    app = Service(node, "/srv")
    app.run("mkdir -p uploads/2027; echo x >uploads/2027/a")
    app.wait_for_places("uploads")
    node.sh(f"cd {app.top}; mv uploads/2027 foreign; ln -s ../foreign uploads/2027")
    app.wait_for_places()
    app.stop()


def test_a_stop_is_reported_only_after_the_last_writes(node):
    app = Service(node, "/srv")
    app.run("mkdir saved")
    recorder = node.pid("^hf-recorder")
    node.sh(f"kill -STOP {recorder}; (sleep 0.5; kill -CONT {recorder}) >/dev/null 2>&1 &")
    app.stop()
    assert app.places() == {"saved"} or "the recorder process is late" in node.sh(
        "journalctl --sync; journalctl -u holdfastd")


def test_writes_are_still_followed_after_a_restart_of_the_daemon(node):
    app = Service(node, "/srv", "unit")
    app.run("mkdir saved later")
    recorder = node.pid("^hf-recorder")
    node.sh(f"kill -KILL $(cat {DATA}/pid)")
    wait_for(lambda: set(node.pids("^hf-recorder")) - {recorder}, "there is another recorder")
    wait_for(lambda: node.ask("resource", "show", app.name), "the daemon answers")
    wait_for(lambda: app.run("date >later/file") or "later" in app.places(), "a write is seen")
    app.stop()
    assert app.places() == {"later", "saved"}


def test_an_accepted_tree_leaves_room_for_other_data(node):
    app = Service(node, "/srv")
    app.stop()
    node.holdfast("resource", "set", app.name, f"MayDiffer={app.top}/thumbs")
    node.holdfast("group", "online", app.name, "--wait")
    app.run("mkdir db; for i in $(seq 40); do mkdir -p thumbs/user$i; echo x >thumbs/user$i/a; "
            "done; echo x >db/table")
    app.stop()
    assert app.places() == {"db"}


def test_the_source_of_a_bind_is_data(node):
    node.sh("mkdir -p /srv/bound/source /srv/bound/view")
    bind = Resource(node, "bound", "/srv/bound", [
        "filesystem", "Device=/srv/bound/source", "Directory=/srv/bound/view", "Options=bind"])
    bind.wait_for_places("source")
    bind.stop()


def test_a_directory_below_etc_can_have_data(node):
    app = Service(node, "/etc")
    app.run("echo x >/etc/stamp; mkdir schema; echo x >schema/people.ldif; echo x >checked/a.conf")
    app.stop()
    assert app.places() == {"schema"}


def test_a_service_waits_for_its_groups_file_system_without_a_dependency(node):
    with shared_disk([node.machine], "sdw", 32):
        node.sh("""mount --mkdir /dev/sdw /srv/forgotten; echo 42 >/srv/forgotten/answer
            umount /srv/forgotten
            holdfast group create forgotten
            holdfast resource create forgotten/reader --type process \
                'CommandLine=cat /srv/forgotten/answer >/run/answer; exec sleep 998'
            holdfast resource create forgotten/files --type filesystem Device=/dev/sdw \
                Directory=/srv/forgotten DiskFencing=none
            holdfast group online forgotten --wait""")
        wait_for(lambda: node.succeeds("pgrep -xf 'sleep 998'"), "the service has read")
        node.holdfast("group", "offline", "forgotten", "--wait")
    assert node.sh("cat /run/answer").strip() == "42"


def test_a_start_fails_without_the_mount_that_it_has_made_before(node):
    node.write("/etc/systemd/system/mounter.service", """[Service]
ExecStartPre=-mount --mkdir /dev/sdy /srv/mounter
ExecStart=sh -c 'cd /srv/mounter; exec >>table; echo x; exec python3 -m http.server 8999'
ExecStopPost=-umount -l /srv/mounter
""")
    with shared_disk([node.machine], "sdy", 32):
        app = Resource(node, "mounter", "/srv", ["systemd:mounter", "ReadyTcp=8999"])
        recorder = node.pid("^hf-recorder")
        node.sh(f"kill -KILL $(cat {DATA}/pid)")
        wait_for(lambda: set(node.pids("^hf-recorder")) - {recorder}, "there is another recorder")
        wait_for(lambda: node.succeeds("holdfast resource restart mounter --wait"), "it restarts")
        app.stop()
        assert app.places() == set()
    assert "not mounted at /srv/mounter" in node.sh("! holdfast group online mounter --wait 2>&1")
    app.stop()
    assert app.places() == set(), "what it wrote to the empty mount point is not its data"


@each_disk
@pytest.mark.parametrize("kind", ["docker", "unit"])
def test_the_volume_of_a_container_is_its_place(node, docker, disk, kind):
    name = f"box{next(PORTS)}"
    top = f"{disk}/{name}"
    node.sh(f"mkdir -p {top}/db/tables {top}/idle {top}/spool")
    volumes = [f"{top}/db:/db", f"{top}/idle:/idle", f"{top}/spool:/var/log/spool"]
    node.write(f"{top}/idle/run", "trap exit TERM\nwhile :; do echo x >/layer; "
               "echo x >/var/log/spool/a; echo x >/db/tables/a; sleep 0.3; done\n")
    node.write(f"/etc/systemd/system/{name}.service", f"""[Service]
ExecStart=/usr/bin/docker run --rm --name {name} --network host -v {" -v ".join(volumes)} \\
    {engines.IMAGE} sh /idle/run
ExecStop=/usr/bin/docker stop {name}
SuccessExitStatus=143
""")
    definition = [f"systemd:{name}"] if kind == "unit" else [
        "docker", f"Image={engines.IMAGE}", "Network=host", "Command=sh /idle/run",
        *(f"Volumes+={volume}" for volume in volumes)]
    box = Resource(node, name, top, definition)
    box.wait_for_places("db")
    box.stop()
    assert box.places() == {"db"}
