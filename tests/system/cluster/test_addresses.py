"""Clients that know several nodes go on when theirs dies, hangs or is cut off."""

import contextlib
import ctypes
import re
import select
import socket
import socketserver
import subprocess
import threading
import time

import pytest
from c_programs import load_clusapi
from fault_clusters import cluster_of
from harness import BIN, Cluster, bound, wait_for

ERROR_IO_PENDING = 997
ONLINE, OFFLINE = 0, 1


def addresses(cluster):
    """The way a tester types them: 127.0.0.1:7401,7402,7403."""
    first, *more = [n["address"] for n in cluster.json("n1", "node", "list")]
    return ",".join([first, *(a.rpartition(":")[2] for a in more)])


# A command that waits for a node for as long as for an answer does not end within the test.
PATIENT = ("--timeout", "3600")


def command(where, *words):
    return subprocess.run([BIN / "holdfast", "--connect", where, *words], capture_output=True,
                          text=True, check=False, timeout=120)


def test_the_command_asks_the_next_one():
    with Cluster(3) as c:
        where = addresses(c)
        for i, break_it, mend_it in ((1, "kill", "start"), (2, "freeze", "thaw"),
                                     (3, "kill", "start")):
            c.script(break_it, f"n{i}")
            done = command(where, "group", "create", f"g{i}")
            assert done.returncode == 0, done.stderr
            c.script(mend_it, f"n{i}")
            wait_for(lambda: all(n["state"] == "Up" for n in c.json("n1", "node", "list")))
        assert [g["name"] for g in c.json("n1", "group", "list")] == ["g1", "g2", "g3"]

        c.script("kill", "n1")
        c.script("kill", "n2")
        done = command(where, "group", "list")
        assert done.returncode == 1 and "no quorum" in done.stderr, done.stderr


@pytest.mark.quiet
def test_one_that_says_nothing_is_not_waited_for_long():
    """So is a published port behind which the container has not started yet."""
    with Cluster(1, profile="fast") as c, socket.create_server(("127.0.0.1", 0)) as silent:
        where = f"127.0.0.1:{silent.getsockname()[1]},{c.port('n1')}"
        began = time.monotonic()
        done = command(where, *PATIENT, "group", "create", "g")
        assert done.returncode == 0, done.stderr
        assert time.monotonic() - began < bound(5), "it was waited for as for a node that answered"


@contextlib.contextmanager
def black_hole():
    """The address of one that is gone: nothing answers, not even with a refusal."""
    with contextlib.ExitStack() as full:
        server = full.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
        for _ in range(4):
            waiting = full.enter_context(socket.socket())
            waiting.setblocking(False)
            waiting.connect_ex(server.getsockname())
        yield f"127.0.0.1:{server.getsockname()[1]}"


@pytest.mark.quiet
def test_one_that_is_gone_is_passed_over_quickly_and_named():
    with Cluster(1, profile="fast") as c, black_hole() as gone, black_hole() as lost:
        where = f"127.0.0.1:{c.port('n1')}"
        began = time.monotonic()
        done = command(f"{gone},{lost},{where}", *PATIENT, "cluster", "status")
        assert time.monotonic() - began < bound(2), "less than for one that may be far away"
        assert done.returncode == 0, done.stderr
        assert done.stderr == f"! {gone} does not answer\n! {lost} does not answer\n"
        began = time.monotonic()
        done = command(gone, *PATIENT, "cluster", "status")
        assert done.returncode == 3 and gone in done.stderr, done
        assert time.monotonic() - began < bound(15), "not the time that an answer may take"


@pytest.fixture
def clusapi():
    library = load_clusapi()
    for name in ("OpenCluster", "OpenClusterGroup"):
        getattr(library, name).restype = ctypes.c_void_p
    library.OpenCluster.argtypes = [ctypes.c_wchar_p]
    library.OpenClusterGroup.argtypes = [ctypes.c_void_p, ctypes.c_wchar_p]
    library.GetClusterGroupState.argtypes = [ctypes.c_void_p] * 3
    for name in ("OnlineClusterGroup", "CloseClusterGroup", "CloseCluster"):
        getattr(library, name).argtypes = [ctypes.c_void_p]
    library.OnlineClusterGroup.argtypes = [ctypes.c_void_p] * 2
    library.OfflineClusterGroup.argtypes = [ctypes.c_void_p]
    return library


def test_a_program_goes_on_through_the_death_of_any_node(clusapi):
    with Cluster(3) as c:
        where = addresses(c)
        c.cli("n1", "group", "create", "g")
        c.cli("n1", "resource", "create", "g/r", "--type", "dummy")
        c.script("kill", "n1")  # The first that is named does not even have to be there.
        cluster = clusapi.OpenCluster(where)
        assert cluster
        group = clusapi.OpenClusterGroup(cluster, "g")
        c.script("start", "n1")
        for node in ("n2", "n3", "n1"):
            wait_for(lambda: all(n["state"] == "Up" for n in c.json("n1", "node", "list")))
            accepted = {0, ERROR_IO_PENDING}
            if c.json("n1", "group", "show", "g")["owner"] == node:
                accepted.add(995)  # Aborted: the owner may be declared down while the call waits.
            c.script("kill", node)
            assert clusapi.OnlineClusterGroup(group, None) in accepted
            wait_for(lambda: clusapi.GetClusterGroupState(group, None, None) == ONLINE)
            assert clusapi.OfflineClusterGroup(group) in (0, ERROR_IO_PENDING)
            wait_for(lambda: clusapi.GetClusterGroupState(group, None, None) == OFFLINE)
            c.script("start", node)
        clusapi.CloseClusterGroup(group)
        clusapi.CloseCluster(cluster)


def test_one_that_accepts_and_hangs_up_is_passed_over():
    """So does the published port of a container whose daemon does not run."""
    with Cluster(1) as c, \
            socketserver.TCPServer(("127.0.0.1", 0), socketserver.BaseRequestHandler) as port:
        threading.Thread(target=port.serve_forever, daemon=True).start()
        done = command(f"127.0.0.1:{port.server_address[1]},{addresses(c)}", "group", "create", "g")
        port.shutdown()
        assert done.returncode == 0, done.stderr


def test_clients_leave_a_node_that_is_cut_off(clusapi, monkeypatch):
    monkeypatch.setenv("HOLDFAST_TIMEOUT_MS", "4000")
    with cluster_of("loopback") as c:
        c.log_in()
        where = ",".join(re.search(r"listen = (.*)", (c.dir / n / "holdfast.conf").read_text())[1]
                         for n in c.names)
        handle = clusapi.OpenCluster(where)
        assert handle
        with subprocess.Popen([BIN / "holdfast", "--connect", where, "events", "--follow",
                               "--timeout", "40"], stdout=subprocess.PIPE, text=True) as follower:
            select.select([follower.stdout], [], [])
            c.partition(["n1"])
            assert command(where.partition(",")[2], "group", "create", "during").returncode == 0
            assert clusapi.OpenClusterGroup(handle, "during")
            assert any("during" in line for line in follower.stdout)
            follower.terminate()


def test_an_error_names_an_address_once(tmp_path):
    with socket.socket() as closed:  # Bound and not listening: connections are refused.
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        for words in (["--connect", address, "group", "list"],
                      ["node", "join", address, "--name", "n2", "--no-start", "--data",
                       tmp_path / "data", "--config", tmp_path / "holdfast.conf"]):
            done = subprocess.run([BIN / "holdfast", *words], text=True, capture_output=True,
                                  timeout=120, check=False)
            assert f"cannot connect to {address}: Connection refused" in done.stderr, done
            assert done.stderr.count(address) == 1, done
