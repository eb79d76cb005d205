"""Voters that are not known as living nodes: founders that have never been up, nodes whose
data is lost, and leaders that a new node has not heard of."""

import contextlib
import os
import re
import shutil
import signal

import pytest
from harness import wait_for
from keyed import Refused, Rpc, Tls
from machines_here import Site

THREE = ["n1", "n2", "n3"]
FOUR = [*THREE, "n4"]
EVICT_TO_REPLACE = 3


def keys_of(s, name):
    path = s.dir / name / "keys" / "list"
    return path.read_text() if path.exists() else ""


def found_without_n3(s):
    """n3 proves the secret to n1, and dies before there is a majority."""
    for name in ("n1", "n3"):
        s.found(name, FOUR, s.secret())
    wait_for(lambda: "founder 3" in keys_of(s, "n1") and "founder 1" in keys_of(s, "n3"))
    s.kill("n3")
    for name in ("n2", "n4"):
        s.found(name, FOUR, s.secret())
    s.wait_until_up("n1", "n2", "n4")
    wait_for(lambda: "member 3" in keys_of(s, "n1"))
    shutil.move(s.dir / "n3", s.dir / "stolen")
    s.config("n3").unlink()
    call_with_stolen_key(s)


def call_with_stolen_key(s):
    tls = Tls.of_key(s.dir / "stolen" / "keys")
    with contextlib.closing(Rpc(("127.0.0.1", s.ports["n1"]), tls=tls)) as rpc:
        rpc.call("peer.hello", cluster="site", id=3, to=1,
                 disk=(s.dir / "stolen" / "identity").read_text().strip())


def expect_revoked(s):
    wait_for(lambda: " 3 sha256" not in keys_of(s, "n1"))
    with pytest.raises(Refused):
        call_with_stolen_key(s)


def test_evicting_a_founder_that_has_never_been_up_takes_its_key_and_its_vote():
    with Site() as s:
        found_without_n3(s)
        s.on("n1", "what-if", "evict", "n3")
        call_with_stolen_key(s)
        s.on("n1", "node", "evict", "n3")
        expect_revoked(s)
        wait_for(lambda: "is removed" in "".join(s.log(name) for name in ("n1", "n2", "n4")))
        assert "5042" in s.on("n1", "node", "evict", "n3", status=None)


def test_a_founder_loses_its_key_when_a_node_joins_at_its_address():
    with Site() as s:
        found_without_n3(s)
        s.run("node", "join", s.token("n1", "node", "n3"), *s.place("n3"), "--no-start")
        s.start("n3")
        s.wait_until_up("n3")
        expect_revoked(s)


def test_a_founder_loses_its_key_when_a_node_joins_under_its_name_elsewhere():
    with Site() as s:
        found_without_n3(s)
        s.ports["former"] = s.ports.pop("n3")
        s.run("node", "join", s.token("n1", "node", "n3"), *s.place("n3"), "--no-start")
        s.start("n3")
        s.wait_until_up("n3")
        assert s.address("n3") != s.address("former")
        expect_revoked(s)


def test_a_founder_is_known_by_its_name_when_addresses_in_peers_are_swapped():
    with Site() as s:
        for name in ("n1", "n2"):
            s.found(name, THREE, s.secret())
        s.wait_until_up("n1", "n2")
        wait_for(lambda: (s.dir / "n2" / "peers").exists())
        first = s.address("n3")
        s.kill("n2")
        s.ports["n2"], s.ports["n3"] = s.ports["n3"], s.ports["n2"]
        s.found("n2", THREE, s.secret())
        wait_for(lambda: s.ask("n1", "node", "show", "n2")["address"] == first)
        s.wait_until_up("n1", "n2")
        s.on("n2", "what-if", "evict", "n3")
        assert "is evicted" not in s.log("n1")
        assert "have never been up" in s.on("n1", "cluster", "secure", "--check")


def test_the_id_of_a_founder_without_a_key_is_retired_when_it_is_replaced_or_evicted():
    five = [*FOUR, "n5"]
    with Site() as s:
        for name in THREE:
            s.found(name, five, s.secret())
        s.wait_until_up(*THREE)
        s.run("node", "join", s.token("n1", "node", "n4"), *s.place("n4"), "--no-start")
        s.start("n4")
        wait_for(lambda: "retired 8\n" in keys_of(s, "n1"))
        s.on("n1", "node", "evict", s.address("n5"))
        wait_for(lambda: "retired 18\n" in keys_of(s, "n1"))


def test_securing_names_the_founder_that_has_never_been_up():
    with Site() as s:
        for name in ("n1", "n2"):
            s.found(name, THREE, s.secret())
        s.wait_until_up("n1", "n2")
        s.ask("n1", "cluster", "secure", "--off")
        assert s.ask("n1", "cluster", "secure", "--check")["never_up"] == [s.address("n3")]
        assert f"never been up: {s.address('n3')}" in s.on("n1", "cluster", "secure")


def replace_n3_and_lose_n2(s):
    """Returns whether n3 still has its vote: the leader may take it away before n2 is killed."""
    (s.dir / "n3" / "keys" / "list.new").mkdir(parents=True)  # So n3 announces no key.
    for name in THREE:
        s.found(name, THREE, "")
    s.wait_until_up(*THREE)
    wait_for(lambda: all(s.ask("n1", "node", "show", n)["keys"] for n in ("n1", "n2")))
    s.kill("n3")
    wait_for(lambda: s.ask("n1", "node", "show", "n3")["state"] == "Down")
    n2 = s.processes("n2")
    with contextlib.closing(Rpc(("127.0.0.1", s.ports["n1"]))) as rpc:
        rpc.call("node.evict", name="n3", flags=EVICT_TO_REPLACE)
        for pid in n2:
            os.kill(pid, signal.SIGKILL)
    s.kill("n2")
    s.start("n3")
    wait_for(lambda: re.search("must keep voting|n3 is removed", s.log("n1") + s.log("n2")))
    return "must keep voting" in s.log("n1")


def test_securing_waits_for_a_replaced_node_whose_vote_is_needed():
    for _ in range(10):
        with Site() as s:
            if replace_n3_and_lose_n2(s):
                assert "n3 is being replaced" in s.on("n1", "cluster", "secure", status=None)
                return
    pytest.fail("in every round, n3 lost its vote before n2 was killed")


def test_a_node_without_a_log_takes_all_later_members_that_know_its_folder():
    with Site() as s:
        s.found("n1", ["n1"], "")
        s.wait_until_up("n1")
        # n2 does not listen where it says, so it joins and gets no log.
        s.write("n2", f"address = {s.address('unused')}\nlisten = {s.address('n2')}\n",
                f"join = {s.address('n1')}\n")
        s.start("n2")
        s.wait_for_log("n2", "is running")

        def connect(node, **more):
            with contextlib.closing(Rpc(("127.0.0.1", s.ports["n2"]))) as rpc:
                rpc.call("raft.connect", cluster="site", id=node, to=2, disk=str(node) * 32,
                         address=s.address("unused"), wire=2, **more)

        with pytest.raises(Refused, match="not one of the members"):
            connect(5, to_disk="0" * 32)
        for node in (5, 6):
            connect(node, to_disk=(s.dir / "n2" / "identity").read_text().strip())
        connect(5)
