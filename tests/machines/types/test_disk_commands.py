"""`holdfast disk test`, `disk release`, and the release at `resource delete`."""
import concurrent.futures
import contextlib
import json
import os
import re

import pytest
from hosts import SOCKET, cluster, wait_for
from mounts import numbers
from paths import TOP
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
CLEAR, REGISTER = 3, 6  # Actions of a fake disk.


def new_disk(nodes, name=None):
    return scsi_disk([node.machine for node in nodes], name or f"sd{next(numbers)}", 16,
                     "mkfs.ext4 -q")


class Data:
    """An offline file system, in a group of its own on n1."""

    def __init__(self, nodes, disk):
        self.nodes, self.disk, self.run = nodes, disk, nodes[0].holdfast
        self.name = f"data{next(numbers)}"
        self.group = f"g{self.name}"
        self.run("group", "create", self.group)
        self.do("move", "--to=n1")
        self.create()

    def create(self):
        self.run("resource", "create", f"{self.group}/{self.name}", "--type=filesystem",
                 f"Device={self.disk.path}", "Type=ext4", f"Directory=/srv/{self.name}",
                 "RestartAction=0")

    def add_lun(self, disk):
        self.run("resource", "create", f"{self.group}/{self.name}-lun", "--type=disk",
                 f"Device={disk.path}")
        return f"{self.name}-lun"

    def do(self, verb, *words):
        self.run("group", verb, self.group, *words, "--wait")

    def reserve(self):
        self.do("online")
        self.do("offline")
        assert self.disk.holder() == "n1"

    def refusal(self, *words):
        done = self.nodes[0].machine.try_run("holdfast", *words)
        assert done.returncode == 1, done
        return " ".join(done.stderr.split())

    def verdicts(self):
        events = str([event for event in self.nodes[0].ask("events", "--limit=1000")
                      if self.name in event.values()])
        return [word for word in ("passed", "failed") if f"the disk test {word}" in events]

    def assert_free(self):
        assert self.disk.set()["keys"] == {}
        for setting in "wait", "auto":  # A reserved resource refuses the first.
            self.run("resource", "set", self.name, f"DiskFencing={setting}")

    @contextlib.contextmanager
    def paused(self, node, action, *words):
        """Runs a command until `node` sends `action` to the disk. Gives its future."""
        self.disk.set(delays=[[node, action]])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            done = pool.submit(self.nodes[0].machine.try_run, "holdfast", *words)
            try:
                wait_for(lambda: self.disk.set()["delayed"], "the command reaches the disk")
                yield done
            finally:
                self.disk.set(delays=[])


@pytest.fixture(scope="module")
def nodes():
    with cluster(3) as made:
        yield made


@pytest.fixture
def data(nodes):
    with new_disk(nodes) as disk:
        made = Data(nodes, disk)
        yield made
        made.do("offline")


# ------------------------------------------------------------------ disk test

def test_a_pass_has_seen_each_node_refused_and_leaves_the_disk_as_it_was(data):
    before = os.pread(data.disk.image, 16 << 20, 0)
    result = json.loads(data.nodes[1].holdfast("--json", "disk", "test", data.name))
    assert [row["node"] for row in result["nodes"]] == ["n1", "n2", "n3"]
    assert result["persists"] and result["aborts"]
    assert set(data.disk.set()["refused"]) == {"n1", "n2", "n3"}
    assert os.pread(data.disk.image, 16 << 20, 0) == before
    assert data.verdicts() == ["passed"]
    data.assert_free()

    data.reserve()
    data.disk.set(persists=False, aborts=False)
    said = data.run("disk", "test", data.name)
    assert "forgets reservations" in said and "cannot abort" in said
    assert data.disk.holder() == "n1"
    data.do("online")
    assert "take it offline" in data.refusal("disk", "test", data.name)


@pytest.mark.parametrize("flaw,words", [
    ({"enforces": False}, "does not enforce"),
    ({"initiators": {"n3": "n1"}}, "share one initiator"),
    ({"supports": False}, "does not support reservations"),
])
def test_unfit_storage_fails(data, flaw, words):
    data.disk.set(**flaw)
    assert words in data.refusal("disk", "test", data.name)
    assert data.verdicts() == ["failed"]
    data.assert_free()


def test_a_reservation_that_failed_its_test_counts_as_wait_until_it_passes(data):
    def guard():
        case = data.nodes[0].ask("resource", "show", data.name)["disk_guard"]["cases"][0]
        return case["guard"], case["command"]

    data.disk.set(enforces=False)
    data.refusal("disk", "test", data.name)
    data.do("online")
    assert guard() == ("wait", f"holdfast disk test {data.name}")
    data.do("offline")
    data.disk.set(enforces=True)
    data.run("disk", "test", data.name)
    data.do("online")
    assert guard() == ("reservation", None)


def test_a_disk_that_is_used_unreachable_or_not_shared_is_not_touched(data):
    n3 = data.nodes[2]
    n3.sh(f"mount {data.disk.path} /mnt")
    assert "is mounted" in data.refusal("disk", "test", data.name)
    n3.sh("umount /mnt")
    data.disk.set(fails=["n2"])
    assert "on n2" in data.refusal("disk", "test", data.name)
    data.disk.set(fails=[])
    assert data.verdicts() == []
    with new_disk([n3], os.path.basename(data.disk.path)):
        assert "on n1, but" in data.refusal("disk", "test", data.name)
    assert data.disk.set()["log"] == []


@pytest.mark.safety
def test_nothing_starts_before_a_late_write_and_the_test_outlives_its_caller(data):
    with data.paused("n2", "write", "disk", "test", data.name):
        assert "being tested" in data.refusal("disk", "release", data.name)
        assert "being tested" in data.refusal("resource", "online", data.name, "--wait")
        data.do("offline")
        data.nodes[0].sh(f"kill {data.nodes[0].pid('^holdfast disk test')}")
    wait_for(lambda: data.verdicts() == ["passed"], "the test is over")
    data.do("online")


def test_a_step_without_an_answer_keeps_the_lock(data):
    with data.paused("n2", REGISTER, "disk", "test", data.name) as done:
        data.nodes[1].sh(f"kill {data.nodes[1].pid('drivers/disk step$')}")
        assert "n2 gave no answer" in done.result().stderr
        assert "being tested" in data.refusal("resource", "online", data.name, "--wait")
    assert data.verdicts() == []


# --------------------------------------------------------------- disk release

@pytest.mark.safety
def test_a_disk_in_use_is_not_released_under_any_name(data):
    data.do("online")
    n2 = data.nodes[1]
    n2.sh(f"mv {data.disk.path} /dev/renamed")
    for words in [data.name], [data.disk.path], ["/dev/renamed", "--node=n2", "--force"]:
        assert f"{data.name} uses the disk" in data.refusal("disk", "release", *words)
    n2.sh(f"mv /dev/renamed {data.disk.path}")
    assert data.disk.holder() == "n1"
    data.do("offline")
    assert "on n2: released" in data.run("disk", "release", data.disk.path, "--node=n2")
    data.assert_free()
    assert "not reserved" in data.run("disk", "release", data.name)


def test_a_foreign_key_needs_force(data):
    data.disk.set(keys={"stranger": 7}, holder="stranger")
    assert "0x0000000000000007" in data.refusal("disk", "test", data.name)
    assert "--force" in data.refusal("disk", "release", data.name)
    assert data.disk.set()["log"] == []
    data.run("disk", "release", data.name, "--force")
    data.assert_free()


@pytest.mark.parametrize("command", ["disk test", "resource online --wait"])
def test_the_advice_for_a_foreign_key_works_as_pasted_on_another_node(data, command):
    data.disk.set(keys={"stranger": 7}, holder="stranger")
    said = data.nodes[0].machine.try_run("holdfast", *command.split(), data.name).stderr
    data.do("offline")
    data.nodes[1].sh(re.search("`(holdfast disk release .*?)`", " ".join(said.split()))[1])
    data.assert_free()


def test_rest_answers_as_described(data, monkeypatch):
    monkeypatch.syspath_prepend(TOP / "tests/system/web")
    from console import Web
    from described import Described

    web = Web(None, "n2")
    web.socket = data.nodes[1].path(SOCKET)
    data.reserve()
    with web:
        api = Described(web)
        api("POST", f"/resources/{data.name}/disk-test")
        api("POST", "/disk-release?dry_run=true", {"name": data.name}, status=400)
        assert len(api("POST", "/disk-release", {"name": data.name}).json["keys"]) == 1
    data.assert_free()


def test_another_node_releases_the_disk_if_the_owner_sees_no_reservations(data):
    data.reserve()
    data.do("move", "--to=n2")
    data.nodes[1].sh("rm /run/scsi-*")  # The device is a plain loop device there.
    assert ": released" in data.run("disk", "release", data.name)
    data.assert_free()


def test_storage_that_has_lost_its_reservations_can_get_another_guard(data):
    data.reserve()
    data.disk.set(keys={}, holder=None, supports=False)
    assert "does not support reservations" in data.run("disk", "release", data.name)
    data.assert_free()


# ------------------------------------------------------------ resource delete

def test_the_last_resource_on_a_disk_releases_it_for_another_group(data):
    lun = data.add_lun(data.disk)
    data.run("resource", "depend", data.name, "--on", lun)
    data.reserve()
    data.refusal("resource", "delete", lun)
    data.run("resource", "delete", data.name)
    assert data.disk.holder() == "n1"
    assert "warning" not in data.run("--json", "resource", "delete", lun)
    Data(data.nodes, data.disk).reserve()


def test_a_deletion_releases_only_its_own_disk_and_warns_if_it_cannot(data):
    with new_disk(data.nodes) as second:
        lun = data.add_lun(second)
        data.do("online")
        data.run("resource", "offline", lun, "--wait")
        data.run("resource", "delete", lun)
        assert (data.disk.holder(), second.holder()) == ("n1", None)
    data.do("offline")
    data.disk.set(fails=["n1"])
    assert "may still be reserved" in data.run("--json", "resource", "delete", data.name)
    data.run("disk", "release", data.disk.path, "--node=n2")
    assert data.disk.holder() is None


@pytest.mark.safety
def test_a_late_release_does_not_open_the_disk_of_a_new_resource(data):
    data.reserve()
    with data.paused("n1", CLEAR, "resource", "delete", data.name) as done:
        data.nodes[0].sh(f"kill {data.nodes[0].pid('drivers/disk step$')}")
        assert "may still be reserved" in done.result().stderr
        data.create()
        data.do("online")
    wait_for(lambda: not data.disk.set()["delayed"], "the late command has arrived")
    assert data.disk.holder() == "n1"
