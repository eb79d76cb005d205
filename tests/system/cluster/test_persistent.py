"""`persistent` of group.set and resource.set, through a real node."""
import contextlib

from harness import Client, Cluster


def test_the_wanted_state_is_set_and_nothing_starts():
    with Cluster(1) as cluster, contextlib.closing(Client(cluster)) as client:
        assert client.change("group.create", name="g") == 0
        assert client.change("resource.create", name="r", group="g", type="dummy") == 0
        assert client.change("group.set", name="g", persistent=True) == 0
        group = client.group("g")
        assert (group["state"], group["persistent"]) == ("Offline", "Online")
        assert client.change("resource.set", name="r", persistent=False) == 0
        assert client.ask("resource.get", name="r")["persistent"] == "Offline"
        assert [e["text"] for e in client.ask("events.list")
                if e["command"].endswith("-set")] == ["PersistentState"] * 2
