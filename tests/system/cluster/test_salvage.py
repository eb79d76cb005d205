"""An entry of the log crashes every daemon, and `holdfastd --salvage` gets the cluster back.

The crash is planted in a daemon that only tests have: tests/lib/planted/crash.c.
"""

import contextlib
import pathlib
import re
import shutil
import subprocess

import pytest
from harness import BIN, ROOMY_LEASE_MS, Broken, Client, Cluster, Refused, wait_for, wait_for_log
from joining import replace
from paths import MODE
from recovery import INVALID_STATE, refusal, stale
from replicas import has_snapshot, write
from workloads import make_groups


@pytest.fixture(name="planted")
def _planted(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> pathlib.Path:
    """Clusters run the faulty daemon. It looks for its monitor beside itself."""
    shutil.copy(BIN / "tests/holdfastd-planted", tmp_path / "holdfastd")
    (tmp_path / "holdfast-monitor").symlink_to(BIN / "holdfast-monitor")
    monkeypatch.setenv("HOLDFAST_DAEMON", str(tmp_path / "holdfastd"))
    return tmp_path / "holdfastd"


def salvage(daemon: pathlib.Path, cluster: Cluster, node: str, *args: str,
            status: int = 0) -> str:
    done = subprocess.run(
        [daemon, "--config", cluster.dir / node / "holdfast.conf", "--salvage", *args], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
    assert done.returncode == status, done.stdout
    return done.stdout


def crash_all(cluster: Cluster, group: str) -> None:
    crashes = {n: (cluster.dir / n / "log").read_text().count("killed by signal")
               for n in cluster.names}
    with contextlib.suppress(Broken, Refused), contextlib.closing(cluster.rpc("n1")) as rpc:
        rpc.call("group.create", name=group)
    wait_for(lambda: all((cluster.dir / n / "log").read_text().count("killed by signal") > count
                         for n, count in crashes.items()), 60)
    cluster.script("kill")


def start_salvaged(cluster: Cluster, node: str) -> None:
    def answers() -> bool:
        with contextlib.suppress(Broken, Refused):
            return not stale(cluster, node, "cluster.status")["quorum"]
        return False

    cluster.script("start", node, "--no-wait")
    wait_for(answers)
    wait_for_log(cluster.dir / node / "log", "stays inactive until you run")


def groups(client: Client) -> set:
    return {g["name"] for g in client.ask("group.list")}


@pytest.mark.safety
def test_the_cluster_comes_back_with_all_before_the_entry(planted: pathlib.Path) -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        make_groups(client, "web")
        token = client.group("web")["token"]
        assert "stop it first" in salvage(planted, c, "n1", "--yes", status=1)
        assert client.change("group.create", name="last") == 0
        crash_all(c, "poison")

        # The product has no such fault.
        assert "this node's Raft log causes a crash" in salvage(BIN / "holdfastd", c, "n1", "--yes",
                                                                status=1)
        shown = salvage(planted, c, "n1")
        assert re.search(r"crashes with signal 6.*stay.* last\n.*lost.* poison\n", shown, re.S)
        assert not [*(c.dir / "n1").glob("before-salvage-*")]
        assert salvage(planted, c, "n1") == shown

        # A careless operator salvages all nodes and starts them: none of them takes part.
        for node in c.names:
            salvage(planted, c, node, "--yes")
            start_salvaged(c, node)
        copy, = (c.dir / "n1").glob("before-salvage-*")
        assert any(b"poison" in path.read_bytes() for path in (copy / "raft").iterdir())
        assert (copy / "keys/key.pem").exists()
        assert not any(stale(c, n, "cluster.status")["leader"] for n in c.names)

        c.cli("n1", "cluster", "recover", "--yes", "--force")
        assert client.wait_group("web", "Online")["token"] > token
        assert groups(client) == {"web", "last"}
        for node in ("n2", "n3"):
            c.script("kill", node)
            replace(c, node, c.invite("node", node))
        c.assert_equal_copies()
        c.script("stop")
        c.script("start")
        assert groups(client) == {"web", "last"}
        assert client.ask("cluster.status")["epoch"] == 2


def test_an_earlier_command_that_causes_the_crash_is_dropped_by_its_entry(
        planted: pathlib.Path) -> None:
    with Cluster(1) as c, contextlib.closing(Client(c)) as client:
        make_groups(client, "web")
        crash_all(c, "fuse")
        said = salvage(planted, c, "n1", "--yes", status=1)
        assert "An earlier command has caused this" in said
        entry = re.search(r"entry (\d+) .* fuse\n", said)[1]
        assert "cannot be dropped" in salvage(planted, c, "n1", "--before", "99999", status=1)
        salvage(planted, c, "n1", "--before", entry, "--yes")
        start_salvaged(c, "n1")
        c.cli("n1", "cluster", "recover", "--yes")
        token = client.wait_group("web", "Online")["token"]
        assert groups(client) == {"web"}

        # Cut off the recovery itself: its epoch is not used again.
        c.script("stop")
        salvage(planted, c, "n1", "--before", entry, "--yes")
        start_salvaged(c, "n1")
        c.cli("n1", "cluster", "recover", "--yes")
        assert client.wait_group("web", "Online")["token"] > token
        assert client.ask("cluster.status")["epoch"] == 3


@pytest.mark.safety
def test_a_node_that_was_salvaged_without_need_does_not_split_the_cluster() -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        assert client.change("group.create", name="kept") == 0
        c.assert_equal_copies()
        c.script("stop", "n3")
        said = salvage(BIN / "holdfastd", c, "n3", status=1)
        entry = re.search(r"entry (\d+) .* kept\n", said)[1]
        salvage(BIN / "holdfastd", c, "n3", "--before", entry, "--yes")
        start_salvaged(c, "n3")
        assert refusal(c, "n3")[0] == INVALID_STATE
        assert c.json("n1", "node", "show", "n3")["state"] == "Down"
        assert c.json("n1", "group", "show", "kept")["name"] == "kept"


def test_a_state_of_which_no_snapshot_can_be_taken_is_not_kept(planted: pathlib.Path) -> None:
    """The log also begins with a snapshot here."""
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        make_groups(client, "web")
        while not has_snapshot(c, "n1"):
            write(client, "large", 250000)
        for name in ("last", "unwritable", "later"):
            assert client.change("group.create", name=name) == 0
        c.script("kill")
        said = salvage(planted, c, "n1", status=1)
        assert "An earlier command has caused this" in said
        for name, status in (("later", 1), ("unwritable", 0)):
            entry = re.search(rf"entry (\d+) .* {name}\n", said)[1]
            salvage(planted, c, "n1", "--before", entry, "--yes", status=status)
        start_salvaged(c, "n1")
        c.cli("n1", "cluster", "recover", "--yes")
        client.wait_group("web", "Online")
        assert groups(client) == {"web", "last"}


@pytest.mark.skipif(MODE != "release", reason="a build with sanitizers stops at such a mistake")
@pytest.mark.usefixtures("planted")
def test_all_nodes_restart_from_snapshots_with_a_mistake_of_policy_and_warn() -> None:
    def kinds(node: str) -> set:
        with contextlib.closing(c.rpc(node)) as rpc:
            return {item["kind"] for item in rpc.call("cluster.attention")["items"]}

    with Cluster(lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        assert client.change("group.create", name="g") == 0
        assert client.change("resource.create", name="misjudged", group="g", type="dummy") == 0
        while not all(has_snapshot(c, node) for node in c.names):
            write(client, "filler", 60000)
        c.script("kill")
        c.script("start")
        assert groups(client) == {"g"}
        for node in c.names:
            wait_for(lambda node=node: "state-fault" in kinds(node), 60)
        assert client.change("group.create", name="afterwards") == 0
