"""A node that outlives the majority ends what it runs. That is no failure of its services."""

import os
import pathlib
import shutil
import signal
import tempfile
import time

import faults
import pytest
from harness import IO_PENDING, MODE, Client, Cluster, Refused, wait_for


def test_services_begin_anew_however_often_the_majority_is_lost():
    with Cluster() as c:
        client = Client(c, first="n1")
        for group in ("a", "b"):
            assert client.change("group.create", name=group, preferred=["n1"]) == 0
            assert client.change("resource.create", name=f"r-{group}", group=group, type="process",
                                 properties={"CommandLine": f"echo >>{c.dir}/{group}; "
                                                            "exec sleep 1000",
                                             "LeaseLossAction": 2}) == 0
            assert client.change("group.online", name=group) == IO_PENDING
            client.wait_group(group, "Online")
        log = c.dir / "n1" / "monitor.log"
        for times in range(1, 4):
            lapses = log.read_text().count(" expired ")
            for name in ("n2", "n3"):
                c.script("kill", name)
            wait_for(lambda n=lapses: log.read_text().count(" expired ") > n, 20)
            for name in ("n2", "n3"):
                c.script("start", "--no-wait", name)
            for group in ("a", "b"):
                begun = c.dir / group
                wait_for(lambda f=begun, n=times: len(f.read_text()) > n, 30,
                         lambda g=group: client.group(g))
                client.wait_group(group, "Online")
        client.close()


def test_a_node_that_is_cut_off_dates_no_call():
    """Its clock of the cluster stands still: with its time, the others would take no change."""
    with Cluster() as c:
        client = Client(c, first="n1")
        assert client.ask("cluster.time")["for_ms"] > 0
        for name in ("n2", "n3"):
            c.script("kill", name)
        wait_for(lambda: not client.ask("cluster.status", stale=True)["quorum"], 20)
        with pytest.raises(Refused) as refused:
            client.rpc.call("cluster.time")
        assert refused.value.code == 5925  # ERROR_CLUSTER_NO_QUORUM
        client.close()


SLOW = "trap 'sleep 4; exit 0' TERM; echo >>{}; while :; do sleep 0.1; done"


def test_nobody_is_declared_down_when_the_network_comes_back():
    """Not even while a service still takes its time to stop."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-test-"))
    c = faults.make("loopback", folder, count=3, mode=MODE)
    try:
        client = Client(c, first="n1")
        for n in c.names:
            assert client.change("group.create", name=n, preferred=[n]) == 0
            assert client.change("resource.create", name=f"slow-{n}", group=n, type="process",
                                 properties={"CommandLine": SLOW.format(folder / f"{n}.begun"),
                                             "StopTimeout": 20000, "TerminateBudget": 20000}) == 0
            assert client.change("group.online", name=n, node=n) == IO_PENDING
            client.wait_group(n, "Online")
        lives = {n["name"]: n["incarnation"] for n in client.ask("node.list")}
        c.partition(["n1"], ["n2", "n3"])
        c.partition(["n2"], ["n3"])
        for n in c.names:
            log = folder / n / "monitor.log"
            wait_for(lambda f=log: " expired " in f.read_text(), 20)
        c.heal()
        client.close()
        for n in c.names:
            begun = folder / f"{n}.begun"
            wait_for(lambda f=begun: len(f.read_text()) > 1, 60, lambda g=n: client.group(g))
            client.wait_group(n, "Online")
        assert {n["name"]: n["incarnation"] for n in client.ask("node.list")} == lives
        client.close()
    finally:
        c.down(now=True)
        shutil.rmtree(folder, ignore_errors=True)


def test_nobody_is_declared_down_when_all_have_stood_still():
    """As virtual machines of one host that is suspended. Who wakes first heard of nobody."""
    with Cluster() as c:
        client = Client(c, first="n1")
        lives = {n["name"]: n["incarnation"] for n in client.ask("node.list")}
        lease_s = client.ask("node.get", name="n1")["lease_ms"] / 1000
        client.close()
        for _ in range(4):
            pids = [int(pid) for n in c.names for pid in (c.dir / n / "pid").read_text().split()]
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            time.sleep(2 * lease_s)
            for pid in pids:
                os.kill(pid, signal.SIGCONT)
            time.sleep(2 * lease_s)  # In which whoever is to be declared down would be.
            assert {n["name"]: n["incarnation"] for n in client.ask("node.list")} == lives
        client.close()


@pytest.mark.parametrize("needs", ["[db]", "[db] or [cache]"])
@pytest.mark.safety
def test_nothing_begins_anew_on_what_is_still_ending(needs):
    """A database takes longer to end than what needs it, which cannot start meanwhile. Neither has
    a fault, so no outage of the majority may count as one. Another one of the group has failed
    permanently, so that nothing of the group's state changes when the database has ended."""
    with Cluster() as c:
        client = Client(c, first="n1")
        ending, begun = c.dir / "ending", c.dir / "begun"
        fails = "" if "or" in needs else f"test ! -e {ending} || exit 3;"
        properties = {
            "db": {"CommandLine": f"trap 'touch {ending}; sleep 5; rm {ending}; exit 0' TERM; "
                                  "while :; do sleep 0.1; done",
                   "StopTimeout": 20000, "TerminateBudget": 20000},
            "cache": {"CommandLine": "exec sleep 1000"},
            "broken": {"CommandLine": "exit 1", "RestartAction": 0},
            "app": {"CommandLine": f"echo >>{begun}; {fails} exec sleep 1000"}}
        assert client.change("group.create", name="g", preferred=["n1"]) == 0
        for name, values in properties.items():
            assert client.change("resource.create", name=name, group="g", type="process",
                                 properties=values) == 0
        assert client.change("resource.dependencies", name="app", expression=needs) == 0
        assert client.change("group.online", name="g") == IO_PENDING
        client.wait_group("g", "Failed")
        wait_for(begun.exists)
        for node in ("n2", "n3"):
            c.script("kill", node)
        wait_for(ending.exists, 20)
        for node in ("n2", "n3"):
            c.script("start", "--no-wait", node)
        wait_for(lambda: len(begun.read_text()) > 1, 30, lambda: client.group("g"))
        wait_for(lambda: all(r["state"] == "Online" for r in client.group("g")["resources"]
                             if r["name"] != "broken"), 30, lambda: client.group("g"))
        assert len(begun.read_text()) == 2, "it was started while the other was ending"
        client.close()
