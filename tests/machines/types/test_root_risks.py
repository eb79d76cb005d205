"""Programs and files that root uses, although another user can change them
(docs/reference/validation.md)."""
import json
import os
import struct

import pytest
from hosts import cluster, wait_for
from ocf_site import PUPPET

# /opt/own belongs to a service's user, and /opt/safe to root.
FILES = """
install -d -o daemon /opt/own /opt/safe/data
for file in /opt/own/x /opt/safe/theirs /tmp/theirs; do install -o daemon /bin/true $file; done
for file in /opt/safe/x /tmp/roots /opt/safe/acl; do install /bin/true $file; done
install -d -m 2775 -g staff /opt/staff; install /bin/true /opt/staff/x
install -m 775 -g daemon /bin/true /opt/safe/grouped
ln -s /opt/safe/x /opt/own/link; ln -s ../own/link /opt/safe/detour; ln -s x /opt/safe/link
ln -s /opt/safe/theirs /usr/local/bin/theirs; ln -s loop /opt/safe/loop
install -d /opt/own/below
"""
UNITS = {
    "plain.service": "ExecStart=/opt/own/x",
    "dropped.service": "User=daemon\nExecStart=/opt/own/x\nEnvironmentFile=/opt/safe/theirs",
    "plus.service": "User=daemon\nExecStartPre=-+/opt/own/x\nExecStart=/bin/true",
    "linked.service": "User=daemon\nExecStart=/bin/true\nEnvironmentFile=/opt/own/env",
    "later.service": "ExecStart=/opt/own/x",
    "later.service.d/user.conf": "User=daemon",
    "each@.service": "ExecStart=/bin/sh -c \\\n 'true; /opt/own/x %i'",
    "owned.service": "ExecStart=/bin/true",
    "amended.service": "ExecStart=/bin/true",
    "amended.service.d/owned.conf": "Nice=1",
    "noted.service": "#ExecStart=/bin/false \\\nUser=daemon\nExecStart=!!/opt/own/x",
    "wrapped.service": "ExecStart=/usr/bin/nice \\\r\n# -n 5\r\n  /opt/own/x\r",
    "site-web-a.service": "ExecStart=/opt/own/x",
    "site-.service.d/user.conf": "User=daemon",
    "single@one.service": "ExecStart=/opt/own/x",
    "single@.service.d/user.conf": "User=daemon",
}
GUEST = ("<domain type='qemu'><name>g</name><devices><disk type='file'><source file='{}'/></disk>"
         "</devices></domain>")
SLEEPS = "CommandLine=sleep 999"


@pytest.fixture(scope="module")
def node():
    with cluster(1) as (n1,):
        n1.sh(FILES)
        # The entries are the owner, the user 1, the group, the mask and the others.
        entries = (1, 7, 0), (2, 7, 1), (4, 5, 0), (16, 7, 0), (32, 5, 0)
        os.setxattr(n1.path("/opt/safe/acl"), "system.posix_acl_access",
                    struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *e) for e in entries))
        for name, text in UNITS.items():
            n1.write(f"/etc/systemd/system/{name}", f"[Service]\n{text}\n")
        n1.write("/etc/systemd/system/plain.timer", "[Timer]\nOnCalendar=daily\n")
        n1.write("/run/systemd/system.attached/far.service", "[Service]\nExecStart=/opt/own/x\n")
        n1.write("/opt/safe/good.xml", GUEST.format("/opt/safe/theirs"))
        n1.write("/opt/safe/bad.xml", GUEST.format("/opt/own/x"))
        for provider in "own", "safe":
            n1.write(f"/usr/lib/ocf/resource.d/{provider}/Puppet", PUPPET, 0o755)
        n1.sh("chown daemon /usr/lib/ocf/resource.d/own; cd /etc/systemd/system; "
              "chown daemon owned.service amended.service.d/owned.conf")
        wait_for(lambda: n1.ask("type", "show", "ocf:safe:Puppet"), "the agents are known")
        yield n1


def said(node, *words):
    done = node.machine.try_run("holdfast", *words)
    assert done.returncode == 0, done.stderr
    return done.stderr


def risks(node):
    answer = json.loads(node.machine.try_run("holdfast", "--json", "cluster", "validate").stdout)
    return {(f["object"], f["subject"]): f["text"] for f in answer["findings"]
            if f["reason"] == "risky-setup" and "another user" in f["text"]}


# Each case has what the warning must name, or None, then a type and its properties.
CASES = [
    (None, "process", "CommandLine=/tmp/roots /opt/own/x 2>&1 >/opt/own/log"),
    (None, "process", "CommandLine=/opt/safe/link; /opt/staff/x; /opt/safe/loop"),
    (None, "process", "CommandLine=runuser -u daemon -- sh -c 'true && /opt/own/x'"),
    (None, "process", "CommandLine=/opt/own/x", "User=daemon", "Environment=PATH=/opt/own"),
    (None, "process", SLEEPS, "Secrets=a=file:/opt/safe/theirs", "EnvironmentFiles=/dev/null"),
    (None, "process", "CommandLine=cat $(hostname) /opt/own/x `id -u` /opt/own/x"),
    (None, "process", "CommandLine=A=$(pwd)/opt/own/x cat"),
    ("/opt/own/x", "process", "CommandLine=A=$(echo $(id -u)) /opt/own/x"),
    ("/opt/own/x", "process", "CommandLine=cat `/opt/own/x`"),
    ("/opt/own/x", "process", "CommandLine=timeout -s KILL 5 /opt/own/x"),
    ("/opt/own/x", "process", "CommandLine=bash -euo pipefail -c /opt/own/x"),
    ("/tmp/theirs", "process", "CommandLine=/tmp/theirs"),
    ("/tmp", "process", "CommandLine=/tmp/missing"),
    (None, "process", "CommandLine=flock -w 5 /opt/own/lock /opt/safe/x"),
    ("/opt/own/x", "process", "CommandLine=flock -n /run/job.lock nice -n 5 /opt/own/x"),
    ("/opt/own", "process", "CommandLine=/opt/safe/detour"),
    ("/opt/safe/grouped", "process", "CommandLine=/opt/safe/grouped"),
    ("/opt/safe/acl", "process", "CommandLine=/opt/safe/acl"),
    ("/opt/safe/theirs", "process", "CommandLine=theirs"),
    ("/opt/own/x", "process", "CommandLine=./x", "CurrentDirectory=/opt/own"),
    ("/opt/own/x", "process", "CommandLine=bash -ec 'cd /opt/own && exec python3 -u x'"),
    ("/opt/own/x", "process", SLEEPS, "StopCommand=/opt/own/x"),
    ("/opt/own/x", "process", SLEEPS, "ControlCommand=/opt/own/x"),
    ("/opt/own", "process", SLEEPS, "Environment=PATH=/bin:/opt/own"),
    ("/tmp", "process", SLEEPS, "EnvironmentFiles=-/tmp/missing"),
    ("/opt/own", "process", SLEEPS, "User=daemon", "EnvironmentFiles=/opt/own/link"),
    ("/opt/own", "process", SLEEPS, "User=daemon", "Secrets=a=file:/opt/own/link"),
    (None, "script", "ScriptFilepath=/opt/own/x", "User=daemon"),
    ("/opt/own/x", "script", "ScriptFilepath=/opt/own/x"),
    (None, "ocf:safe:Puppet", "Number=1"),
    ("/usr/lib/ocf/resource.d/own", "ocf:own:Puppet", "Number=1"),
    (None, "systemd:dropped"),
    (None, "systemd:later"),
    (None, "systemd:systemd-journald"),
    (None, "systemd:noted"),
    (None, "systemd:site-web-a"),
    (None, "systemd:single@one"),
    ("/opt/own/x", "systemd:wrapped"),
    ("/opt/own/x", "systemd:far"),
    ("/opt/own/x", "systemd:plain"),
    ("/opt/own/x", "systemd:plain.timer"),
    ("/opt/own/x", "systemd:plus"),
    ("/opt/own/x", "systemd:each@one"),
    ("/opt/own", "systemd:linked"),
    ("/etc/systemd/system/owned.service", "systemd:owned"),
    ("/etc/systemd/system/amended.service.d/owned.conf", "systemd:amended"),
    (None, "vm", "Domain=/opt/safe/good.xml", "StatePath=/opt/safe"),
    ("/opt/safe/theirs", "vm", "Domain=/opt/safe/theirs"),
    ("/opt/own", "vm", "Domain=/opt/safe/bad.xml"),
    ("/opt/safe/data", "vm", "Domain=other", "StatePath=/opt/safe/data"),
    (None, "podman", "Image=i", "Volumes=/opt/safe/data:/data", "Command=/opt/own/x"),
    ("/opt/own", "podman", "Image=i", "Volumes=/opt/own/below:/data"),
    ("/opt/own/x", "podman", "Image=i", "User=daemon", "ReadyCommand=/opt/own/x"),
    (None, "filesystem", "Device=/opt/safe/x", "Directory=/opt/safe/data"),
    ("/opt/safe/theirs", "filesystem", "Device=/opt/safe/theirs", "Directory=/mnt/a"),
    ("/opt/own", "filesystem", "Device=none", "Type=tmpfs", "Directory=/opt/own/below"),
    ("/opt/own", "disk", "Device=/opt/own/missing"),
    ("/opt/own", "name", "DnsName=a.invalid", "DnsServers=127.0.0.1", "Secrets=k=file:/opt/own/k"),
]


def test_each_type_warns_when_it_is_set_and_in_a_validation(node):
    node.holdfast("group", "create", "all")
    for number, (writable, kind, *properties) in enumerate(CASES):
        text = said(node, "resource", "create", f"all/r{number}", "--type", kind, *properties)
        assert (f"another user can change {writable}," in text if writable
                else "another user" not in text), (kind, properties, text)
    found = risks(node)
    for number, (writable, *case) in enumerate(CASES):
        text = found.pop(("resource", f"r{number}"), None)
        assert f"can change {writable}," in str(text) if writable else text is None, (case, text)
    assert not found
    node.holdfast("group", "delete", "all", "--with-resources", "--yes")


def test_a_database_and_its_promotion_use_their_files_as_their_user(node):
    node.holdfast("group", "create", "servers", "--copies", "all")
    node.holdfast("group", "create", "db")
    assert "another user" not in said(
        node, "resource", "create", "servers/server", "--type", "postgresql",
        "BinDirectory=/opt/own", "DataDirectory=/opt/own/data", "CheckCommand=/opt/own/x")
    assert "another user" not in said(node, "resource", "create", "db/primary", "--type",
                                      "promotion", "Of=server", "CheckCommand=/opt/own/x")
    assert not risks(node)
    for name in "server", "primary":
        assert "change /opt/own/x," in said(node, "resource", "set", name, "CheckUser=root")
    assert "another user" not in said(node, "resource", "set", "primary", "Description=unrelated")
    assert len(risks(node)) == 2
    for name in "db", "servers":
        node.holdfast("group", "delete", name, "--with-resources", "--yes")


def test_a_tracked_check_of_root_raises_a_warning(node):
    assert "set TrackUser" in said(node, "group", "create", "tracked", "TrackCommand=/opt/own/x")
    assert "TrackCommand runs /opt/own/x as root" in risks(node)["group", "tracked"]
    assert said(node, "group", "set", "tracked", "TrackUser=daemon") == ""
    assert not risks(node)
    assert "change /opt/own/x," in said(node, "group", "set", "tracked", "TrackUser=")
    node.holdfast("group", "delete", "tracked", "--yes")


@pytest.mark.parametrize("settings, warning", [
    (["agent=/opt/safe/x", "password_script=/opt/safe/x", "password=file:/opt/safe/theirs"], None),
    (["agent=/opt/own/x"], "the fence device runs /opt/own/x as root"),
    (["agent=/opt/safe/x", "password=file:/opt/own/x"], "can change /opt/own,"),
    (["agent=/opt/safe/x", "password_script=/tmp/theirs -a"], "for password_script"),
    (["agent=/opt/safe/x", "ipmitool_path=/tmp/theirs"], "for ipmitool_path")])
def test_a_fence_device_raises_a_warning_that_quotes_no_secret(node, settings, warning):
    texts = said(node, "fence", "create", "power", *settings), risks(node).get(("device", "power"))
    node.holdfast("fence", "delete", "power")
    for text in texts:
        assert warning in text and "/tmp/theirs" not in text if warning else not text


def test_a_file_that_root_reads_for_a_user_raises_a_warning(node):
    node.holdfast("group", "create", "own")
    assert said(node, "resource", "create", "own/app", "--type", "process", "User=daemon",
                "CommandLine=/opt/own/x", "EnvironmentFiles=/opt/safe/theirs") == ""
    assert "change /opt/own," in said(node, "resource", "set", "app",
                                      "EnvironmentFiles+=-/opt/own/x")
    assert said(node, "resource", "set", "app", "User=", "EnvironmentFiles=/opt/safe/theirs",
                "CommandLine=cat /opt/own/x").count("another user can change") == 1
    node.holdfast("group", "delete", "own", "--with-resources", "--yes")


def test_a_hanging_file_system_holds_up_no_change(node):
    """The file system has no server, so each access waits until its descriptor is closed."""
    def threads():
        return len(node.sh(f"ls /proc/{daemon}/task").split())
    node.sh("""mknod /dev/fuse-test c 10 229; mkdir /srv/far; exec 3<>/dev/fuse-test
               mount -it fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 far /srv/far
               sleep 999 </dev/null >/dev/null 2>&1 & echo $! >/run/far.pid""")
    daemon = node.sh("systemctl show --value -p MainPID holdfastd").strip()
    try:
        before = threads()
        node.holdfast("group", "create", "far")
        for number in range(20):
            assert said(node, "resource", "create", f"far/f{number}", "--type", "process",
                        "CommandLine=/srv/far/x") == ""
        assert before < threads() < before + 16
    finally:
        node.sh("kill $(cat /run/far.pid); umount -l /srv/far")
    change = "resource", "set", "f0", "CommandLine=/opt/own/x"
    wait_for(lambda: "another user" in said(node, *change), "the warnings are back")
    node.holdfast("group", "delete", "far", "--with-resources", "--yes")
