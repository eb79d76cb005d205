"""A service starts only where its data is. A client judges that, and all settings are defaults."""
import pathlib

import pytest
from disks import shared_disk, why_no_disks
from hosts import Host, cluster, wait_for

pytestmark = [pytest.mark.safety, pytest.mark.long]
PATIENCE_S = 90
SERVER = pathlib.Path(__file__).parents[3] / "docs/examples/web/server.py"
# A stand-in for shared storage: the machines have one kernel, so all get the same file system.
MOUNT = """test -e /dev/export || mknod /dev/export b $(cat /shared/device)
    mount --mkdir /dev/export /mnt/export; mkdir -p /mnt/export/data
    mount --mkdir --bind /mnt/export/data /srv/data; umount /mnt/export"""


def start_server(nodes: list[Host], directory: str) -> None:
    for node in nodes:
        node.write("/opt/server.py", SERVER.read_text("utf-8"))
        node.sh(f"mkdir -p {directory}")
    n1 = nodes[0]
    n1.holdfast("group", "create", "api", "--preferred", ",".join(node.name for node in nodes))
    n1.holdfast("resource", "create", "api/server", "--type", "process", "ReadyTcp=8000",
                f"CommandLine=exec python3 /opt/server.py {directory}/numbers 8000")
    n1.holdfast("group", "online", "api", "--node", "n1", "--wait")


def ask(client: Host, server: Host, options: str = "") -> list[str] | None:
    """Get the stored numbers, or None if the server does not answer."""
    url = f"http://{server.address}:8000/numbers"
    answer = client.sh(f"curl -sf -m 5 {options} {url} || echo silence").split()
    return None if "silence" in answer else answer


def data_places(node: Host) -> list[tuple[str, str | None]]:
    shown = node.ask("resource", "show", "server") or {}
    return [(place["path"], place["node"]) for place in shown.get("data_places", [])]


def status(node: Host) -> str:
    return " ".join(node.sh("holdfast status || true").split())


def test_a_service_waits_for_the_node_that_has_its_data() -> None:
    with cluster(3) as (n1, n2, n3):
        start_server([n1, n2, n3], "/var/lib/api")
        assert ask(n3, n1, "--data 42") is not None
        # The move is refused, or learns of the data with the stop.
        refusal = n3.sh("! holdfast group move api --to n2 --wait 2>&1")
        assert "MayDiffer+=/var/lib/api" in refusal
        assert wait_for(lambda: ask(n3, n1), "n1 answers", PATIENCE_S) == ["42"]
        assert data_places(n3) == [("/var/lib/api", "n1")]
        assert "group api stays on n1" in status(n3)

        n1.reboot()
        assert wait_for(lambda: ask(n3, n1), "n1 answers after its boot", PATIENCE_S) == ["42"]

        n1.machine.cut_power()
        wait_for(lambda: "api waits for n1" in status(n3), "the status names the wait", PATIENCE_S)
        assert "api waits for n1" in n3.holdfast("why", "api")
        assert ask(n3, n2) is None and ask(n3, n3) is None
        n3.holdfast("resource", "set", "server", "MayDiffer+=/var/lib/api")
        wait_for(lambda: ask(n3, n2) is not None, "n2 serves without the data", PATIENCE_S)


@pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())
def test_a_service_starts_only_with_its_mount() -> None:
    with cluster(3) as (n1, n2, n3), shared_disk([n1.machine]):
        n1.sh("stat -Lc '%Hr %Lr' /dev/sdx >/shared/device")
        for node in n1, n3:
            node.sh(MOUNT)
        start_server([n1, n2, n3], "/srv/data")
        assert ask(n2, n1, "--data 42") is not None
        wait_for(lambda: "n2 lacks a mount" in n2.sh("holdfast what-if move api --to n2 || true"),
                 "n2 has reported the missing mount", PATIENCE_S)
        assert data_places(n2) == [("/srv/data", None)]

        n1.sh("systemctl stop holdfastd")
        assert wait_for(lambda: ask(n2, n3), "n3 answers", PATIENCE_S) == ["42"]

        n2.holdfast("group", "offline", "api", "--wait")
        n3.sh("umount /srv/data")
        assert "is not mounted at /srv/data" in n2.sh("! holdfast group online api --wait 2>&1")
        assert ask(n2, n2) is None and ask(n2, n3) is None
        n2.sh(MOUNT)
        assert wait_for(lambda: ask(n3, n2), "n2 answers", PATIENCE_S) == ["42"]
