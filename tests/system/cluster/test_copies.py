"""A text that changes in one process's memory costs nobody else anything: that node alone
ends, reads its disk again, and comes back; the others and all services go on."""

import concurrent.futures
import contextlib
import pathlib
import re

from harness import ROOMY_LEASE_MS, Client, Cluster, wait_for, wait_for_log, wait_for_rest
from workloads import make_service

GOOD, WRONG = "as it should be", "as it SHOULD be"
PIECE = 16 << 20


def change_memory(pid, old, new):
    """Returns in how many places. The process may find it, and end, before all are changed."""
    places = 0
    with open(f"/proc/{pid}/mem", "r+b", buffering=0) as mem, \
            contextlib.suppress(ProcessLookupError):
        for line in pathlib.Path(f"/proc/{pid}/maps").read_text(encoding="ascii").splitlines():
            found = re.match(r"([0-9a-f]+)-([0-9a-f]+) rw", line)
            start, end = (int(x, 16) for x in found.groups()) if found else (0, 0)
            if "[v" in line or end - start > 1 << 32:  # Shadow of a sanitizer.
                continue
            for at in range(start, end, PIECE):
                try:
                    mem.seek(at)
                    data = mem.read(min(PIECE + len(old), end - at))
                except OSError:
                    continue
                for match in re.finditer(re.escape(old), data):
                    mem.seek(at + match.start())
                    mem.write(new)
                    places += 1
    return places


def node_log(cluster, node):
    return (cluster.dir / node / "log").read_text(errors="replace")


def change_copy(cluster, client, node):
    """The group's text in this node's memory, and then the group, whose digest is recomputed."""
    pid = cluster.pid(node)
    assert change_memory(pid, GOOD.encode(), WRONG.encode()) > 0
    # Set first to another value: setting it to what it has changes nothing.
    for delay in (1, 0):
        assert client.change("group.set", name="web", properties={"FailoverPeriod": 7 + delay}) == 0
    return pid


def prepare(cluster, client, tmp_path):
    make_service(client, "web", tmp_path / "journal")
    assert client.change("group.set", name="web", properties={"Description": GOOD}) == 0
    # The last block of the log is kept in memory and written again with what follows: it must
    # not be the one with the text.
    assert client.change("group.create", name="padding") == 0
    assert client.change("group.set", name="padding", properties={"Description": "x" * 9000}) == 0
    wait_for(lambda: len({d["digest"] for d in cluster.digests()}) == 1)


def deviant_comes_back(tmp_path, pick):
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        prepare(c, client, tmp_path)
        node = pick(c, c.leader())
        others = {n: c.pid(n) for n in c.names if n != node}
        pid = change_copy(c, client, node)
        c.wait_daemon(node, not_pid=pid)
        wait_for(lambda: "the data on disk was intact" in node_log(c, node))
        assert {n: c.pid(n) for n in others} == others, "a good copy was condemned"
        c.assert_equal_copies()
        assert client.group("web")["state"] == "Online"
        assert (tmp_path / "journal").read_text().count("start") == 1, "the service was moved"
        assert not c.lost_leases()
        wait_for(lambda: not any(n["deviant"] for n in client.ask("node.list")))
        client.close()


def test_a_leader_with_a_wrong_copy_ends_alone(tmp_path):
    deviant_comes_back(tmp_path, lambda c, leader: leader)


def test_a_follower_with_a_wrong_copy_ends_alone(tmp_path):
    deviant_comes_back(tmp_path, lambda c, leader: next(n for n in c.names if n != leader))


def test_a_wrong_copy_is_found_where_nothing_changes(tmp_path):
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        prepare(c, client, tmp_path)
        wait_for_rest(c)
        node = c.followers()[0]
        pid = c.pid(node)
        assert change_memory(pid, GOOD.encode(), WRONG.encode()) > 0
        c.wait_daemon(node, not_pid=pid)
        c.assert_equal_copies()
        wait_for(lambda: "this node's replica has digest" in node_log(c, node))
        client.close()


def test_a_copy_that_is_wrong_on_disk_as_well_is_given_up(tmp_path):
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        prepare(c, client, tmp_path)
        node = next(n for n in c.names if n not in (c.leader(), client.group("web")["owner"]))
        # As if it had been outvoted and had read its disk again already.
        (c.dir / node / "doubted").write_text(f"{10**12}\n")
        c.wait_daemon(node, not_pid=c.kill_daemon(node))
        change_copy(c, client, node)
        wait_for((c.dir / node / "diverged").exists)
        wait_for_log(c.dir / node / "log", "holdfast node join --replace")
        # The others learn it from the ballot, or from the node if the ballot lacked its vote.
        told = re.compile(f"node {node} exited because its replica|"
                          f"{node}.*its data must not be used")
        wait_for(lambda: any(told.search(c.cli(other, "cluster", "status").stdout)
                             for other in c.names if other != node))
        assert client.group("web")["state"] == "Online"
        client.close()


def test_two_nodes_that_differ_both_go_on_and_say_so(tmp_path):
    with Cluster(2, lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        prepare(c, client, tmp_path)
        pids = {n: c.pid(n) for n in c.names}
        leader = c.leader()
        change_copy(c, client, leader)
        for n in c.names:
            wait_for(lambda n=n: "neither has a majority" in node_log(c, n))
            assert "differ" in c.cli(n, "cluster", "status").stdout
        assert {n: c.pid(n) for n in c.names} == pids
        # What the message advises.
        c.kill_daemon(leader)
        c.wait_daemon(leader, not_pid=pids[leader])
        wait_for(lambda: client.ask("cluster.status")["copies_differ"] is None)
        c.assert_equal_copies()
        assert client.group("web")["state"] == "Online"
        client.close()


def test_one_digest_is_made_at_a_time():
    """Each takes as much memory again as the daemon has."""
    def digests(c):
        with contextlib.closing(c.rpc("n1")) as rpc:
            return {rpc.call("cluster.digest")["objects"] for _ in range(5)}

    def children(pid):
        tasks = pathlib.Path(f"/proc/{pid}/task").glob("*/children")
        return {child for task in tasks for child in task.read_text().split()}

    with Cluster(1) as c:
        client = Client(c)
        client.change("group.create", name="g")
        for i in range(100):
            client.change("resource.create", name=f"r{i}", group="g", type="process",
                          properties={"CommandLine": "a" * 32000})
        client.close()
        daemon = c.pid("n1")
        before, most = children(daemon), 0
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            asked = [pool.submit(digests, c) for _ in range(16)]
            while not all(a.done() for a in asked):
                most = max(most, len(children(daemon) - before))
        assert most == 1
        assert len(set.union(*(a.result() for a in asked))) == 1
