"""Types in the how-tos about services with data. A client on another machine then writes while the
service moves and while its node loses power, and must find all its writes."""
import contextlib
import shutil
from collections.abc import Iterator

import engines
import pytest
from container_how_to import follow_the_page
from hosts import Host, cluster
from machines import NETWORK, ONLY_DEBIANS_LIBRARIES, PATH
from paths import TOP
from scsi_disks import ScsiDisk, scsi_disk, why_no_scsi_disks
from stored_numbers import Client, assert_data_survives, web_client
from typed_pages import Page, Shell, machine_shell

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())]

ADDRESSES = {"10.0.0.": f"{NETWORK}."}
SERVER = (TOP / "docs/examples/web/server.py").read_text()
REDIS = f"REDISCLI_AUTH=PASSWORD timeout 5 redis-cli -e -h {NETWORK}.83"


def needs(program: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(not shutil.which(program, path=PATH), reason=f"needs {program}")


def on(host: Host) -> Shell:
    return machine_shell(host.machine.try_run)


@contextlib.contextmanager
def cluster_with_disk() -> Iterator[tuple[list[Host], Host, ScsiDisk]]:
    """Three nodes, a machine for the client, and an empty disk."""
    with cluster(3, clients=1) as (*nodes, outside), \
            scsi_disk([node.machine for node in nodes], megabytes=512) as disk:
        yield nodes, outside, disk


def put_the_example_on_the_disk(nodes: list[Host]) -> None:
    with Page("how-to/where-data-lives.md", replaced=ADDRESSES) as page:
        for node in nodes:
            node.write("/usr/share/doc/holdfast/docs/examples/web/server.py", SERVER)
            page.type(on(node), "useradd")
        page.type(on(nodes[0]), "api.toml")
        page.type(on(nodes[0]), "cluster status", repeat=True)
        for words in "mkfs.ext4", "api-disk", "group move":
            page.type(on(nodes[0]), words)


def test_data_is_moved_to_a_shared_disk() -> None:
    with cluster_with_disk() as (nodes, outside, disk):
        put_the_example_on_the_disk(nodes)
        assert "stays on" not in nodes[0].holdfast("cluster", "status")
        assert_data_survives(web_client(outside, f"{NETWORK}.82"), nodes, "api", disk.cut_power)


def test_a_new_version_is_deployed_and_a_broken_one_is_taken_back() -> None:
    with cluster_with_disk() as (nodes, outside, disk), \
            Page("how-to/deploy-a-new-version.md", replaced=ADDRESSES,
                 varying=[r"\bn[123]\b"]) as page:
        n1, _, n3 = nodes
        put_the_example_on_the_disk(nodes)
        client = web_client(outside, f"{NETWORK}.82")

        def greeting() -> str:
            return outside.sh(f"curl -sSf -m 30 http://{NETWORK}.82:8000/").partition(" from")[0]

        def install(server: str) -> None:
            for node in nodes:
                node.sh("rm -rf /opt/api/2")
                node.write("/root/api-2/server.py", server)
                page.type(on(node), "cp -r")

        with client.writing():
            install("raise SystemExit('this version is broken')")
            page.type(on(n1), "holdfast export")
            assert greeting() == "Hello"
            assert not n1.succeeds("holdfast resource restart api-server --wait")
            page.type(on(n1), "apply api-1.toml")
        assert greeting() == "Hello"

        if n1.ask("group", "show", "api")["owner"] == "n3":  # The broken version has moved it.
            n1.holdfast("group", "move", "api", "--to", "n2", "--wait")
        with client.writing():
            install(SERVER.replace("Hello", "Hello again"))
            page.type(on(n1), "holdfast export")
            page.type(on(n1), "resource restart")
        page.type(on(n1), "cluster validate", repeat=True)

        n3.sh("mv /opt/api/2 /opt/api/forgotten")
        status, said = on(n1)("holdfast cluster validate")
        assert status != 0 and "/opt/api/2" in said, said
        n3.sh("mv /opt/api/forgotten /opt/api/2")

        assert_data_survives(client, nodes, "api", disk.cut_power)
        assert greeting() == "Hello again"


@needs("mariadbd")
def test_mariadb_on_a_shared_disk() -> None:
    with cluster_with_disk() as (nodes, outside, disk), \
            Page("how-to/shared-disks.md", sections=["Run MariaDB instead"],
                 replaced=ADDRESSES) as page:
        # What a new installation of the package leaves.
        nodes[0].sh("rm -rf /var/lib/mysql; mariadb-install-db --user=mysql --skip-test-db")
        for node in nodes:
            page.type(on(node), "systemctl disable")
        for words in "mkfs.ext4", "holdfast apply", "CREATE DATABASE", "group move":
            page.type(on(nodes[0]), words)
        sql = f"timeout 5 mariadb -h {NETWORK}.80 -u shop -pPASSWORD -N shop -e"
        client = Client(outside, write=f"{sql} 'INSERT INTO orders VALUES ({{}})'",
                        read=f"{sql} 'SELECT id FROM orders'")
        assert_data_survives(client, nodes, "mariadb", disk.cut_power)


@needs("redis-server")
def test_redis_on_a_shared_disk() -> None:
    with cluster_with_disk() as (nodes, outside, disk), \
            Page("how-to/redis.md", replaced=ADDRESSES, varying=[r"\bn[123]\b"]) as page:
        for node in nodes:
            node.sh(ONLY_DEBIANS_LIBRARIES)
            page.type(on(node), "appendfsync")
        for words in "mkfs.ext4", "redis-disk", "group move":
            page.type(on(nodes[0]), words)
        client = Client(outside, write=f"{REDIS} sadd numbers {{}}",
                        read=f"{REDIS} smembers numbers")
        assert_data_survives(client, nodes, "redis", disk.cut_power)


@pytest.mark.skipif(bool(engines.why_not("podman")), reason=engines.why_not("podman"))
def test_a_container_as_a_resource() -> None:
    follow_the_page("podman.socket", "--type podman")
