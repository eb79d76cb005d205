"""A service starts only where its data is. A client judges that, and all settings are defaults."""
import pathlib

import file_server_mount
import pytest
from hosts import Host, cluster, wait_for

pytestmark = pytest.mark.safety
PATIENCE_S = 90
SERVER = pathlib.Path(__file__).parents[3] / "docs/examples/web/server.py"
MOUNT = """mkdir -p /srv/files; test -e /dev/fuse || mknod -m 666 /dev/fuse c 10 229
    systemd-run --collect python3 /opt/mount.py /srv/files
    until mountpoint -q /srv/files; do sleep 0.1; done"""


def start_server(nodes: list[Host], directory: str, before: str = "") -> None:
    for node in nodes:
        node.write("/opt/server.py", SERVER.read_text("utf-8"))
        node.sh(f"mkdir -p {directory}")
    n1 = nodes[0]
    n1.holdfast("group", "create", "api", "--preferred", ",".join(node.name for node in nodes))
    n1.holdfast("resource", "create", "api/server", "--type", "process", "ReadyTcp=8000",
                f"CommandLine={before}exec python3 /opt/server.py {directory}/numbers 8000")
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
        assert "holdfast mirror create api /var/lib/api n1:/dev/DISK n2:/dev/DISK" in status(n3)

        n1.reboot()
        assert wait_for(lambda: ask(n3, n1), "n1 answers after its boot", PATIENCE_S) == ["42"]

        n1.machine.cut_power()
        wait_for(lambda: "api waits for n1" in status(n3), "the status names the wait", PATIENCE_S)
        assert "api waits for n1" in n3.holdfast("why", "api")
        assert ask(n3, n2) is None and ask(n3, n3) is None
        n3.holdfast("resource", "set", "server", "MayDiffer+=/var/lib/api")
        wait_for(lambda: ask(n3, n2) is not None, "n2 serves without the data", PATIENCE_S)

        n3.wait("group", "api", "Online")
        assert ask(n3, n2, "--data 43") is not None
        n3.sh("""holdfast resource set server MayDiffer-=/var/lib/api
            holdfast group create store
            holdfast resource create store/idle --type process 'CommandLine=exec sleep 9999'
            holdfast group online store --node n2 --wait
            holdfast group depend api --on store --same-node
            holdfast group move store --to n3""")
        wait_for(lambda: "holdfast group move --to n2 store" in status(n3),
                 "the status advises to bring the provider back", PATIENCE_S)


def test_a_service_starts_only_with_its_mount() -> None:
    with cluster(3) as (n1, n2, n3):
        for node in n1, n2, n3:
            node.write("/opt/mount.py", pathlib.Path(file_server_mount.__file__).read_text("ascii"))
        for node in n1, n3:
            node.sh(MOUNT)
        n2.sh("mkdir /srv/files")
        start_server([n1, n2, n3], "/tmp/api", before="date >>/srv/files/journal; ")
        wait_for(lambda: "n2 lacks a mount" in n2.sh("holdfast what-if move api --to n2 || true"),
                 "n2 has reported the missing mount", PATIENCE_S)
        assert data_places(n2) == [("/srv/files", None)]

        n1.sh("systemctl stop holdfastd")
        wait_for(lambda: ask(n2, n3) is not None, "n3 answers, although n2 is preferred",
                 PATIENCE_S)

        n2.wait("group", "api", "Online")
        n2.holdfast("group", "offline", "api", "--wait")
        n3.sh("umount /srv/files")
        assert "is not mounted at /srv/files" in n2.sh("! holdfast group online api --wait 2>&1")
        assert ask(n2, n2) is None and ask(n2, n3) is None
        assert n2.sh("ls /srv/files") == n3.sh("ls /srv/files") == ""
        n2.sh(MOUNT)
        wait_for(lambda: ask(n3, n2) is not None, "n2 answers with the mount", PATIENCE_S)
