"""What is noted of faults, for overlap.py to judge by."""

from chaos.nemesis import Nemesis


class Cluster:
    """Each freeze takes a while."""

    def __init__(self, clock):
        self.names = ["n1", "n2", "n3"]
        self.clock = clock

    def freeze(self, nodes, part):
        assert part == "all"
        self.clock.now += 1000 * len(nodes)

    def thaw(self, nodes):
        self.clock.now += 100 * len(nodes)


class Clock:
    now = 0


def test_each_node_is_frozen_from_its_own_moment(tmp_path, monkeypatch):
    clock = Clock()
    monkeypatch.setattr("chaos.nemesis.now_ns", lambda: clock.now)
    nemesis = Nemesis(Cluster(clock), None, tmp_path / "events", "g1")
    nemesis.do_freeze(["n1", "n2", "n3"])
    clock.now += 500
    nemesis.thawed(["n1", "n2", "n3"])
    assert [(f.node, f.start, f.end) for f in nemesis.freezes] == [
        ("n1", 1000, 3500), ("n2", 2000, 3500), ("n3", 3000, 3500)]


def test_each_node_wakes_within_bounds_of_its_own(tmp_path, monkeypatch):
    clock = Clock()
    monkeypatch.setattr("chaos.nemesis.now_ns", lambda: clock.now)
    nemesis = Nemesis(Cluster(clock), None, tmp_path / "events", "g1")
    nemesis.do_freeze(["n1", "n2"])
    nemesis.wake(["n1", "n2", "n3"])
    assert [(f.node, f.start, f.end) for f in nemesis.freezes] == [
        ("n1", 1000, 2000), ("n2", 2000, 2100)]
    assert [(f.node, f.start, f.end) for f in nemesis.woken] == [
        ("n1", 1000, 2100), ("n2", 2000, 2200)]
    assert not nemesis.frozen
