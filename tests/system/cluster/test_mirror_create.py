"""`holdfast mirror create` up to the first start of the mirror, which needs a kernel with DRBD."""
import contextlib
import json
import os
import shlex
import shutil
import subprocess
import tomllib

import msgpack
import pytest
from harness import BIN, ROOMY_LEASE_MS, Cluster

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists("/dev/loop-control"),
                                reason="needs root and loop devices")

# The real driver checks the disks and the data. The kernel's DRBD seems to be there unless the file
# `lacks` exists, and each start fails.
DRIVER = """#!/bin/sh
PATH={top}/bin:$PATH
[ "$1" = could-start ] || exec setpriv --euid 65534 {top}/mirror "$@"
{top}/mirror "$@" |
    if [ -e {top}/lacks ]; then cat; else grep -v '^obstacle=.* \\(DRBD\\|install\\)'; fi
"""
# The file `found` stands for what the node finds out about a service.
MONITOR = """#!/bin/sh
[ "$1" = discover ] || exec {top}/monitor "$@"
cat >/dev/null; cat {top}/found
"""


@contextlib.contextmanager
def loop_device(image, mebibytes):
    image.touch()
    os.truncate(image, mebibytes << 20)
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    try:
        yield device
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)


class Site:
    def __init__(self, cluster, top, disks):
        self.cluster, self.top, self.disks = cluster, top, disks
        self.data = top / "data"

    def cli(self, *words, check=True):
        return self.cluster.cli("n3", *map(str, words), check=check)

    def create(self, group, *words, disks=None, check=False):
        disks = disks or [f"n1:{self.disks[0]}", f"n2:{self.disks[1]}"]
        return self.cli("mirror", "create", group, *words, *disks, check=check)

    def refusal(self, group, *words, disks=None):
        before = self.cli("export").stdout
        done = self.create(group, *words, "--yes", disks=disks)
        assert done.returncode != 0 and self.cli("export").stdout == before
        return " ".join(done.stderr.split())

    def add_service(self, group, node):
        self.cli("group", "create", group, "--preferred", node)
        for name in ("a", "b", "app"):
            self.cli("resource", "create", f"{group}/{group}-{name}", "--type", "dummy")
        self.cli("resource", "depend", f"{group}-app", "--on", f"[{group}-a] or [{group}-b]")
        self.cli("group", "online", group, "--node", node, "--wait")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    top = tmp_path_factory.mktemp("mirror")
    for name in ("bin", "drivers", "data"):
        (top / name).mkdir()
    for program in ("holdfastd", "holdfast-monitor", "drivers/mirror"):
        shutil.copy(BIN / program, top / os.path.basename(program).removeprefix("holdfast-"))
    (top / "drivers/filesystem").symlink_to(BIN / "drivers/filesystem")
    for name, script in (("drivers/mirror", DRIVER), ("holdfast-monitor", MONITOR)):
        (top / name).write_text(script.format(top=top))
        (top / name).chmod(0o755)
    (top / "bin/modprobe").symlink_to("/bin/false")
    (top / "data/orders").write_text("42\n")
    with (pytest.MonkeyPatch.context() as patch, loop_device(top / "1", 32) as one,
          loop_device(top / "2", 32) as two):
        patch.setenv("HOLDFAST_DAEMON", str(top / "holdfastd"))
        with Cluster(3, lease_ms=ROOMY_LEASE_MS) as cluster:
            made = Site(cluster, top, [one, two])
            made.add_service("shop", "n2")
            yield made


def test_a_dry_run_prints_the_definition(site):
    before = site.cli("export").stdout
    done = site.create("shop", f"db={site.data}/", "Encryption=off", "--dry-run", "--json",
                       check=True)
    groups = json.loads(done.stdout)["group"]
    assert groups["shop-mirror"] == {"copies": "all", "state": "online", "resource": {
        "shop-mirror": {"type": "mirror", "Disks": [f"n1:{site.disks[0]}", f"n2:{site.disks[1]}"],
                        "Seed": [f"db={site.data}"], "SeedNode": "n2", "Port": 7700, "Minor": 100,
                        "Encryption": 0, "possible": ["n1", "n2"]}}}
    assert groups["shop"]["resource"] == {
        "shop-primary": {"type": "promotion", "Of": "shop-mirror"},
        "shop-disk": {"type": "filesystem", "Device": "/dev/drbd100", "Type": "ext4",
                      "Directory": "/srv/holdfast/shop", "needs": "[shop-primary]"},
        "shop-db": {"type": "filesystem", "Device": "/srv/holdfast/shop/data/db", "Options": "bind",
                    "Directory": str(site.data), "needs": "[shop-disk]"},
        "shop-a": {"type": "dummy", "needs": "[shop-db]"},
        "shop-b": {"type": "dummy", "needs": "[shop-db]"},
        "shop-app": {"type": "dummy", "needs": "([shop-a] or [shop-b]) and [shop-db]"}}
    assert site.cli("export").stdout == before


def test_a_refusal_changes_nothing(site):
    one, two = site.disks
    assert "name two nodes" in site.refusal("shop", site.data, disks=[f"n1:{one}"])
    assert "overlap" in site.refusal("shop", site.data, site.data / "inner")
    assert "needs the name shop-app" in site.refusal("shop", f"app={site.data}")
    assert "the data is on n2" in site.refusal("shop", site.data, disks=[f"n1:{one}", f"n3:{two}"])
    assert "data is on n2" in site.refusal("shop", site.data, "--node", "n1")
    assert "leave --no-bind out" in site.refusal("shop", site.data, "--no-bind")
    assert "choose one with --node" in site.refusal("new", site.data)
    assert "on n2, the directory" in site.refusal("shop", site.top / "missing")
    with loop_device(site.top / "used", 32) as used:
        subprocess.run(["mkswap", "-q", used], check=True)
        assert "contains swap" in site.refusal("shop", site.data, disks=[f"n1:{used}", f"n2:{two}"])
    with open(site.data / "orders", "a"):
        assert f"(pid {os.getpid()}) has" in site.refusal("new", site.data, "--node", "n1")
    (site.top / "large").mkdir()
    (site.top / "large/file").write_bytes(b"1" * (24 << 20))
    assert "give a larger one" in site.refusal("shop", site.top / "large")
    if not os.path.exists("/proc/drbd"):
        (site.top / "lacks").touch()
        refusal = site.refusal("shop", site.data)
        (site.top / "lacks").unlink()
        assert "on n1, this kernel has no DRBD" in refusal


def test_a_guest_needs_its_state_path_on_the_mirror(site):
    site.cli("group", "create", "desk")
    site.cli("resource", "create", "desk/desk", "--type", "vm:desk", f"StatePath={site.top}/bin")
    assert "without its StatePath" in site.refusal("desk", site.data)
    site.cli("group", "delete", "desk", "--with-resources", "--yes")


@pytest.mark.parametrize("kind, key, needs", [("systemd", "ServiceName", "wiki-pages"),
                                              ("docker", "Image", "wiki-disk")])
def test_the_steps_of_init_create_what_its_file_needs(site, kind, key, needs):
    (site.top / "found").write_bytes(msgpack.packb({
        "type": kind, "name": "wiki", "running": True, "properties": {key: "wiki"},
        "data": [{"path": str(site.data), "target": "/pages"}], "storage": {"kind": "mirror"},
        "volumes": [{"source": "pages", "path": str(site.data), "target": "/pages"}]}))
    init = "init", "wiki", "--node", "n2", "--watch", "0", "--data"
    assert "a blank disk of n2" in site.cli(*init, "mirror", check=False).stderr
    proposal = site.cluster.json("n3", *init, "mirror:n1:{},n2:{}".format(*site.disks))
    check, create = (shlex.split(command)[1:-1] for step in proposal["steps"]
                     for command in step["commands"] if "mirror create" in command)
    with open(site.data / "orders", "a"):
        assert "must be stopped before the copy" in site.cli(*check).stderr
    storage = site.cli(*create, "--dry-run").stdout
    (site.top / "wiki.toml").write_text(storage + proposal["definition"])
    assert site.cli("plan", site.top / "wiki.toml", check=False).returncode == 5
    groups = tomllib.loads((site.top / "wiki.toml").read_text())["group"]
    assert groups["wiki-mirror"]["resource"]["wiki-mirror"]["SeedNode"] == "n2"
    resources = groups["wiki"]["resource"]
    assert resources["wiki-app"]["needs"] == [needs] and proposal["group_exists"]
    if kind == "docker":
        assert resources["wiki-app"]["Volumes"] == ["/srv/holdfast/wiki/data/pages:/pages"]
        assert "wiki-pages" not in resources


def test_an_interrupted_command_is_repeated(site):
    def create(*words):
        return site.create("mail", f"spool={site.data}", "--yes", *words)

    site.add_service("mail", "n2")
    site.cli("attribute", "set", "mirror-mail-mirror=id=1")
    with open(site.data / "orders", "a"):
        assert "holdfast group online mail" in create().stderr
    assert "mail-mirror" not in site.cli("export").stdout

    wanted = tomllib.loads(create("--dry-run").stdout)["group"]
    for first in (True, False):
        done = create()
        assert done.returncode != 0 and ("stopping the group" in done.stdout) == first
        assert "mail-mirror" in done.stderr and "Repeat the command" in done.stderr
        groups = tomllib.loads(site.cli("export").stdout)["group"]
        assert groups["mail"] == wanted["mail"]
        assert site.cluster.json("n1", "resource", "show", "mail-app")["state"] != "Online"
    assert "mirror-mail-mirror" not in site.cli("attribute", "list").stdout
    assert "other disks or directories" in site.refusal("mail", site.top / "bin")
    assert "the resource mail-spool mounts" in site.refusal("shop", site.data)
    assert "Minor = 101" in site.create("shop", "--dry-run", check=True).stdout
