"""A running cluster moves from the last release, which has no identities, to being secured."""

import pytest
from harness import in_thread, wait_for
from keyed import Keyed, call_without_retry, client_of, lives, long, wait_for_tls
from mixed import NEW, Mixed, beats_of, released, service


def call_any_node(stop, cluster):
    """A client that goes on with another node when its own restarts. Each call must succeed."""
    with client_of(cluster) as client:
        assert client.change("group.create", name="load") == 0
        while not stop.wait(0.005):
            text = str(client.seq)
            assert client.change("group.set", name="load", properties={"Description": text}) == 0
            assert client.group("load")["properties"]["Description"] == text


def pid_of(cluster, client, resource, group):
    with client_of(cluster, client.group(group)["owner"]) as owner:
        return owner.ask("resource.get", name=resource)["pid"]


@pytest.mark.quiet  # The nodes must keep the default lease.
@long
def test_node_by_node_under_load_no_call_fails_and_no_lease_is_lost():
    with Mixed(first=released()) as c, client_of(c) as client:
        path = service(client, c, "web")
        with in_thread(call_any_node, c):
            for name in c.names:
                c.restart(name, NEW)
            client.wait_group("web", "Online")
            before, runs, since = lives(c), pid_of(c, client, "web-svc", "web"), len(beats_of(path))
            with in_thread(call_without_retry, c):
                c.cli("n1", "cluster", "update-level")
                wait_for_tls(c)
                c.cli("n1", "cluster", "secure")
                wait_for(lambda: all(Keyed.refuses_plain(c, n) for n in c.names))
                c.cli("n1", "node", "rekey", c.leader())
        assert lives(c) == before and not c.lost_leases()
        assert pid_of(c, client, "web-svc", "web") == runs != 0 and len(beats_of(path)) > since
        c.assert_equal_copies()
