"""Machines that are restored from images of different ages (consensus/fork.h), and replicas that
differ while no node holds a lease (node/quorum/lease/stall.c). Each test follows the advice that it
is given, until a client is served again."""

import contextlib
import re
import shutil
import socket
import struct
import sys

import pytest
from dir_copies import UNUSABLE, frozen_folder_of, moved, set_back_image, started
from forks import PAIR, boot, elect, fill, fork, images_of_pair
from harness import Broken, Client, Cluster, Refused, log_of, wait_for
from joining import add, replace
from ports import free_port
from recovery import has_quorum, stale
from replicas import snapshots, write

NO_QUORUM = 5925
VOUCHERS_MAX = 16  # net/auth/voucher.h
SERVER = """import os, socket
with socket.create_server(("127.0.0.1", {port})) as server:
    while True:
        with server.accept()[0] as client:
            client.sendall(str(os.getpid()).encode())
"""


class Web:
    """A service that tells each client its process id."""

    def __init__(self, c):
        self.port = free_port()
        (c.dir / "server.py").write_text(SERVER.format(port=self.port))
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/server", "--type", "process",
              f"CommandLine=exec {sys.executable} {c.dir}/server.py")
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        self.served()

    def ask(self):
        with contextlib.suppress(OSError), \
                socket.create_connection(("127.0.0.1", self.port), 30) as s:
            return s.recv(100)
        return None

    def served(self):
        return wait_for(self.ask, 90)


def status(c, node):
    """As one line, and "" while the daemon does not answer."""
    return " ".join(c.cli(node, "cluster", "status", "--stale", check=False).stdout.split())


def wait_status(c, node, *words):
    def shown():
        text = status(c, node)
        return all(w in text for w in words) and text
    return wait_for(shown, 90, describe=lambda: status(c, node))


def groups(c, node):
    return {g["name"] for g in c.json(node, "group", "list")}


def restart_all(c):
    c.script("kill")
    boot(c, *c.names)


def outgrow_the_log(c):
    """Until n3's log no longer has the entries that the pair will write again."""
    client = Client(c)
    while snapshots(c, "n3") < 3:
        write(client, "large", 60000)
    client.close()


def elect_thrice(c):
    for _ in range(3):
        elect(c)
        fill(c, 20)


def rejoin(c, node, at):
    c.script("kill", node)
    replace(c, node, c.invite("node", node, at=at))


def recover(c, node):
    wait_for(lambda: c.cli(node, "cluster", "recover", "--yes", check=False).returncode == 0, 90)


def assert_whole(c, web, at, kept):
    for n in c.names:
        c.wait_daemon(n)
        assert groups(c, n) == {"web", kept}
    web.served()
    wait_for(lambda: c.json(at, "group", "show", "web")["state"] == "Online")
    c.assert_equal_copies()


@pytest.mark.safety
@pytest.mark.parametrize("meanwhile, more", [
    (elect, 0),  # The same term, in which n3 has more entries.
    (elect, 200),  # The same term, and fewer: no index and no term shows the fork.
    pytest.param(elect_thrice, 0, marks=pytest.mark.long),
    pytest.param(restart_all, 0, marks=pytest.mark.long),  # n3 knows of later starts of the pair.
    pytest.param(outgrow_the_log, 0, marks=pytest.mark.long)])
def test_a_newer_image_that_boots_last_stops_alone(meanwhile, more):
    with Cluster() as c:
        web = Web(c)
        fork(c, meanwhile)
        fill(c, more)
        server, pids = web.served(), [c.pid(n) for n in PAIR]
        for _ in range(2):
            with started(c.dir / "n3" / "holdfast.conf") as n3:
                wait_for(lambda: n3.poll() is not None
                         or any((c.dir / n / "diverged").exists() for n in PAIR), 90)
                assert n3.poll() == UNUSABLE, "the majority has stopped"
                assert "LACKS changes that this node has acknowledged" in n3.stderr.read()
            for n in PAIR:
                wait_status(c, n, "node n3", "has forked", "node join --replace")
        assert [c.pid(n) for n in PAIR] == pids
        assert web.ask() == server
        rejoin(c, "n3", "n1")
        assert_whole(c, web, "n3", "after")


@pytest.mark.safety
@pytest.mark.long
def test_the_data_of_the_node_that_was_stopped_can_be_kept():
    with Cluster() as c:
        web = Web(c)
        fork(c)
        with started(c.dir / "n3" / "holdfast.conf") as n3:
            assert n3.wait(90) == UNUSABLE
        c.script("kill")
        (c.dir / "n3" / "diverged").unlink()
        c.script("start", "n3", "--no-wait")
        recover(c, "n3")
        for n in PAIR:
            rejoin(c, n, "n3")
        assert_whole(c, web, "n1", "before")


@pytest.mark.safety
@pytest.mark.long
def test_a_fork_without_a_majority_stops_no_node_and_shows_nothing_online():
    with Cluster() as c:
        web = Web(c)
        fork(c)
        c.script("kill", "n2")
        wait_for(lambda: not has_quorum(c, "n1"))
        c.script("start", "n3", "--no-wait")
        for n in ("n1", "n3"):
            text = wait_status(c, n, "has forked", "run `holdfast cluster recover` there")
            assert not re.search(r"web +Online", text)
            assert not (c.dir / n / "diverged").exists()
        c.script("kill", "n3")
        recover(c, "n1")
        for n in ("n2", "n3"):
            rejoin(c, n, "n1")
        assert_whole(c, web, "n3", "after")


@pytest.mark.safety
def test_two_rejected_nodes_of_three_advise_a_recovery():
    with Cluster() as c:
        web = Web(c)
        images = images_of_pair(c)
        elect(c)
        c.cli("n3", "group", "create", "before")
        c.assert_equal_copies()
        c.script("kill")
        c.script("start", "n3", "--no-wait")
        wait_status(c, "n3", "no quorum")
        for n in PAIR:
            set_back_image(c, n, images[n])
            with started(c.dir / n / "holdfast.conf") as daemon:
                assert daemon.wait(90) == UNUSABLE
                assert "first run `holdfast cluster recover`" in daemon.stderr.read()
        text = wait_status(c, "n3", "run `holdfast cluster recover` on this node", "node n1: its",
                           "node n2: its")
        assert "not answer" not in text
        recover(c, "n3")
        for n in PAIR:
            rejoin(c, n, "n3")
        assert_whole(c, web, "n1", "before")


# ------------------------------------------------------------------ replicas that differ


def raft_crc(data):
    crc = 0
    for byte in data:
        crc ^= byte << 24
        for _ in range(8):
            crc = (crc << 1 ^ 0x04c11db7 if crc & 1 << 31 else crc << 1) & 0xffffffff
    return crc


def edit_log(c, node, edit):
    """Passes the data of each write in the Raft log of a stopped node through `edit`."""
    for path in (c.dir / node / "raft").iterdir():
        if not re.fullmatch(r"open-\d+|\d+-\d+", path.name):
            continue
        data, at = bytearray(path.read_bytes()), 8
        while at < len(data) and (count := struct.unpack_from("<Q", data, at + 8)[0]):
            sizes = [struct.unpack_from("<I", data, at + 28 + 16 * i)[0] for i in range(count)]
            begin = at + 16 + 16 * count
            end = begin + sum(sizes)
            if (new := edit(bytes(data[begin:end]))) != data[begin:end]:
                data[begin:end] = new
                struct.pack_into("<I", data, at + 4, raft_crc(new))
            at = end
        path.write_bytes(data)


def stop_and_forget_comparisons(c):
    """Otherwise a node would find the difference in the old digests, while it reads its log."""
    c.assert_equal_copies()
    c.script("kill")
    for n in c.names:
        edit_log(c, n, lambda data: data.replace(b"\xa5votes", b"\xa5other"))


def test_replicas_are_compared_although_no_node_can_join():
    with Cluster() as c:
        c.cli("n1", "group", "create", "as-it-was")
        stop_and_forget_comparisons(c)
        edit_log(c, "n3", lambda data: data.replace(b"as-it-was", b"different"))
        for n in c.names:
            config = c.dir / n / "holdfast.conf"
            text = re.sub(r"(?m)^monitor *=.*\n", "", config.read_text())
            broken = f"[node]\nmonitor = {shutil.which('false')}\n"
            config.write_text(text.replace("[node]\n", broken))
            c.script("start", n, "--no-wait")
        wait_for((c.dir / "n3" / "diverged").exists, 90)
        assert "that of the majority (n" in log_of(c, "n3")
        assert not any((c.dir / n / "doubted").exists() for n in PAIR)


def skip_command(word):
    """An edit that turns the command with `word` into one that is ignored, and not counted."""
    def edit(data):
        for batch in re.finditer(b"HFB1", data):
            at = batch.start() + 32
            for _ in range(struct.unpack_from("<I", data, batch.start() + 4)[0]):
                size = struct.unpack_from("<I", data, at)[0]
                at += 4
                if word in data[at:at + size]:
                    nothing = b"\x81\xa5check\xc5" + struct.pack(">H", size - 10)
                    return data[:at] + nothing.ljust(size, b"\0") + data[at + size:]
                at += size
        return data
    return edit


@pytest.mark.safety
def test_no_group_is_online_while_leases_have_stalled():
    """Each node counts another number of commands, so no two agree on an incarnation."""
    with Cluster() as c:
        web = Web(c)
        c.cli("n1", "group", "create", "before")
        for word in ("first-text", "second-text"):
            c.cli("n1", "group", "set", "before", f"Description={word}")
        stop_and_forget_comparisons(c)
        edit_log(c, "n2", skip_command(b"first-text"))
        for word in (b"first-text", b"second-text"):
            edit_log(c, "n3", skip_command(word))
        for n in c.names:
            c.script("start", n, "--no-wait")

        def claims(node):
            try:
                with contextlib.closing(c.rpc(node)) as rpc:
                    return rpc.call("group.get", name="web")["state"]
            except Refused as e:
                return e.code
            except Broken:
                return None

        for n in c.names:
            text = wait_status(c, n, "neither get a lease nor are declared down",
                               "run `holdfast cluster recover` there")
            assert not re.search(r"web +Online", text)
            assert claims(n) == NO_QUORUM
            assert stale(c, n, "cluster.overview")["counts"]["groups_as_wanted"] == 1  # `before`
            with contextlib.closing(c.rpc(n)) as rpc:
                metrics = rpc.call("node.metrics")
            assert not metrics["quorum"] and not metrics["current"]
        for n in ("n2", "n3"):
            c.script("kill", n)
        recover(c, "n1")
        for n in ("n2", "n3"):
            rejoin(c, n, "n1")
        assert_whole(c, web, "n3", "before")


# ------------------------------------------------------------------ other keys, and clones


@pytest.mark.long
def test_a_node_that_returns_after_its_peers_were_replaced_is_told_so():
    with Cluster() as c:
        web = Web(c)
        c.cli("n1", "group", "create", "before")
        add(c, "n4")
        c.script("kill", "n4")
        for _ in range(VOUCHERS_MAX):  # No chain of endorsements will lead back to n4's key list.
            wait_for(lambda: c.cli("n1", "node", "rekey", "n1", check=False).returncode == 0)
        for n, at in (("n2", "n1"), ("n3", "n1"), ("n1", "n2")):
            rejoin(c, n, at)
            wait_for(lambda at=at: sum(m["role"] == "voter" and m["state"] == "Up"
                                       for m in c.json(at, "node", "list")) == 3, 90)
        c.script("start", "n4", "--no-wait")
        text = wait_status(c, "n4", "does not accept the key there", "with `--replace`")
        assert "not answer" not in text
        wait_status(c, c.leader(), "node n4 has been Down", "refuses this node", "must be replaced")
        rejoin(c, "n4", "n1")
        assert_whole(c, web, "n4", "before")


def test_a_clone_is_told_how_to_become_a_node_and_the_original_is_not_blamed():
    with Cluster() as c:
        clone = frozen_folder_of(c, "n3")
        with started(moved(c, "n3", clone)) as daemon:
            assert daemon.wait(240) == UNUSABLE
            assert "its configuration file, which has the original's `name`" in daemon.stderr.read()
        told = [n for n in PAIR if "a clone of node n3 was started" in status(c, n)]
        assert told
        for n in PAIR:
            assert "rejected at startup" not in status(c, n)
            assert not c.json(n, "node", "show", "n3")["refused"]
        shutil.rmtree(clone)
        add(c, "n4")
