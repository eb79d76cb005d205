"""What the cluster did with the groups that are judged."""

from chaos import chronicle
from faults import FaultError


def change(index, group, before, after):
    return {"index": index, "object": "group", "name": group, "from": before, "to": after,
            "node": "n1", "cause_text": "for a test"}


class Cluster:
    """Keeps only its last events, as a real one does."""

    KEPT = 3

    def __init__(self):
        self.events = []
        self.answers = True

    def ask_any(self, method, seconds, since):
        assert method == "events.list" and seconds > 0
        if not self.answers:
            raise FaultError("no node answers")
        return [e for e in self.events[-self.KEPT:] if e["index"] > since]


def test_changes_are_kept_when_the_cluster_has_forgotten_them(monkeypatch):
    monkeypatch.setattr(chronicle, "PAUSE_SECONDS", 3600)
    cluster, said = Cluster(), []
    cluster.events = [change(1, "web", "Offline", "Online")]
    told = chronicle.Chronicle(cluster, ["web"], said.append)
    told.start()
    cluster.events.append(change(2, "web", "Online", "Pending"))
    told.look()
    cluster.answers = False
    told.look()
    cluster.answers = True
    cluster.events += [change(3, "web", "Pending", "Pending"), change(4, "other", "a", "b")]
    told.look()
    cluster.events += [change(i, "other", "a", "b") for i in (5, 6, 7)]
    told.stop()
    assert [e["index"] for e in told.events] == [2]
    assert said == ["web: Online -> Pending on n1, for a test"]


def test_a_resource_that_its_node_stopped_at_lease_expiry_has_not_failed(monkeypatch):
    monkeypatch.setattr(chronicle.Chronicle, "last_output", lambda *_: "")
    cluster = Cluster()
    cluster.events = [{**change(index, "app", "Online", "Failed"), "object": "resource",
                       "group": "web", "command": "report", "code": code, "text": text}
                      for index, code, text in [(1, 5050, "lease expired"), (2, 5038, "exited")]]
    told = chronicle.Chronicle(cluster, ["web"], print)
    told.look()
    assert [str(failure) for _, failure in told.failures] == ["app failed on n1: exited"]
