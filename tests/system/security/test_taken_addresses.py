"""A node joins at an address that raft's configuration has under another id."""

from harness import wait_for
from machines_here import Site

THREE = ["n1", "n2", "n3"]


def join(s, name):
    s.run("node", "join", s.token("n1", "node", name), *s.place(name), "--no-start")
    s.start(name)
    s.wait_until_up(name)


def test_a_founder_that_has_never_been_up_is_invited_and_votes():
    with Site() as s:
        for name in ("n1", "n2"):
            s.found(name, THREE, s.secret())
        s.wait_until_up("n1", "n2")
        join(s, "n3")
        wait_for(lambda: "node n3 becomes a voter" in s.log("n1") + s.log("n2"))
        assert ("is removed: the node is an initial member that has never"
                in s.log("n1") + s.log("n2"))


def test_a_node_joins_at_the_address_that_a_member_has_left():
    with Site() as s:
        for name in THREE:
            s.found(name, THREE, s.secret())
        s.wait_until_up(*THREE)
        s.kill("n3")
        s.ports["n4"] = s.ports.pop("n3")
        s.found("n3", THREE, s.secret())
        wait_for(lambda: s.ask("n1", "node", "show", "n3")["address"] == s.address("n3"))
        join(s, "n4")

        # The configuration is read again from the disks.
        for name in s.ports:
            s.kill(name)
        for name in s.ports:
            s.start(name)
        s.wait_until_up(*s.ports)
