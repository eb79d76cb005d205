"""Every process of Holdfast on a node gets SIGKILL at the same moment, as from `pkill -9
holdfast` or the out-of-memory killer: its services do not go on while others start them."""

import contextlib
import os
import pathlib
import shutil
import signal
import time

import pytest
from faults.processes import NodeProcesses, is_alive, read
from harness import IO_PENDING, Client, Cluster, bound, wait_for
from workloads import BEAT, beats, strays

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("unshare"),
                                reason="needs root and unshare")

# Out of the guardian's sight, as far as a process can get by itself; the main process only waits.
HIDDEN = "(setsid sh -c '(setsid sh -c \"$BEAT\" &)' &) ; exec sleep 100000"


def make_hidden(client, journal):
    assert client.change("group.create", name="g") == 0
    assert client.change("resource.create", name="beat", group="g", type="process",
                         properties={"CommandLine": HIDDEN,
                                     "Environment": ["BEAT=" + BEAT.format(path=journal)]}) == 0
    assert client.change("group.online", name="g") == IO_PENDING
    client.wait_group("g", "Online")
    wait_for(lambda: beats(journal))


def of_service(journal):
    """All processes that have its environment, guardians and the monitor not among them."""
    mark = f"BEAT={BEAT.format(path=journal)}".encode()
    return [int(p) for p in os.listdir("/proc")
            if p.isdigit() and mark in read(f"/proc/{p}/environ").split(b"\0")]


def kill_all(cluster, owner):
    """Returns when."""
    node = NodeProcesses(cluster.dir / owner)
    assert len(node.of("programs")) >= 4, "supervisor, daemon, monitor, guardian"
    node.kill("programs")
    return time.time_ns()


def survivor(cluster, owner):
    """A client that asks the other nodes only."""
    others = [n for n in cluster.names if n != owner]
    view = type("View", (), {"names": others, "socket": staticmethod(cluster.socket)})
    return Client(view)


@pytest.mark.safety
@pytest.mark.quiet
def test_services_end_with_the_last_process_of_holdfast(tmp_path):
    journal = pathlib.Path(tmp_path / "journal")
    with Cluster(mounts="shared") as c:
        client = Client(c)
        make_hidden(client, journal)
        owner = client.group("g")["owner"]
        client.close()
        assert "PID namespace" in (c.dir / owner / "monitor.log").read_text()
        service = of_service(journal)
        assert len(service) >= 2
        killed_ns = kill_all(c, owner)
        wait_for(lambda: not any(is_alive(p) for p in service))
        gone_ms = (time.time_ns() - killed_ns) / 1e6
        wait_for(lambda: beats(journal)[-1][1] != owner)
        last_ms = (max(t for t, n, _ in beats(journal) if n == owner) - killed_ns) / 1e6
        print(f"all gone after {gone_ms:.0f} ms, last beat after {last_ms:.0f} ms")
        assert last_ms < bound(100)
        assert not strays(beats(journal), owner)
        client = survivor(c, owner)
        client.wait_group("g", "Online")
        client.close()
        c.script("start", owner)
        c.assert_equal_copies()


def test_where_no_namespace_is_allowed_the_node_says_so(tmp_path):
    journal = pathlib.Path(tmp_path / "journal")
    with Cluster(mounts="private") as c:
        client = Client(c)
        make_hidden(client, journal)
        owner = client.group("g")["owner"]
        client.close()
        remedy = "mount --make-rshared /"
        log = (c.dir / owner / "monitor.log").read_text()
        assert len([line for line in log.splitlines() if remedy in line]) == 1
        for n in c.names:  # Whoever is asked.
            wait_for(lambda n=n: remedy in c.cli(n, "node", "show", owner).stdout)
            assert remedy in c.cli(n, "why", "g").stdout
            assert remedy in c.cli(n, "why", owner).stdout
        service = of_service(journal)
        kill_all(c, owner)
        try:
            wait_for(lambda: strays(beats(journal), owner))  # It is as the node said.
        finally:
            for p in service:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(p, signal.SIGKILL)
