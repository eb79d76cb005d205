"""The registry through the package, at a real node."""

import asyncio
import contextlib

import harness
import msgpack
import pytest
from played_peers import Notifying, Played

import holdfast
import holdfast.aio
from holdfast import Gap, RegistryChange, registry_value


@pytest.fixture(scope="module")
def node():
    with harness.Cluster(1) as made:
        yield made


@pytest.fixture
def cluster(node):
    with holdfast.Cluster(node.socket("n1")) as opened:
        yield opened


def step(data, kind=None, do="set"):
    return {"do": do, "key": "K", "value": "v", "type": kind, "data": data}


def stored_value(cluster, name="v"):
    return cluster.registry.read([{"key": "K", "value": name}])[0]


@pytest.mark.parametrize("data,wanted,kind,encoded", [
    ("ä", None, 1, "e4000000"), ("", 2, 2, "0000"), (14, None, 4, "0e000000"),
    (True, None, 4, "01000000"), (1 << 32, 11, 11, "00000000 01000000"),
    (["a", "b"], None, 7, "61000000 62000000 0000"), ([], None, 7, "00000000"),
    (b"\7", None, 3, "07"), (b"\7", 0, 0, "07"), (b"\7", 4, 4, "07")])
def test_a_value_is_written_compared_and_read(cluster, data, wanted, kind, encoded):
    cluster.registry.write([step(data, wanted), step(data, wanted, do="equal")])
    assert stored_value(cluster) == {"type": kind, "data": bytes.fromhex(encoded)}
    assert registry_value(stored_value(cluster)) == data
    assert registry_value(stored_value(cluster, "absent")) is None


@pytest.mark.parametrize("data,wanted", [
    (1 << 32, None), (1 << 64, 11), (1.5, None), ("14", 4), (14, 1), (["a"], 1), ([""], None)])
def test_data_that_does_not_fit_its_type_is_refused(cluster, data, wanted):
    with pytest.raises((TypeError, ValueError), match="step 1"):
        cluster.registry.write([step(0), step(data, wanted)])


@pytest.mark.parametrize("data,meant", [
    (b"a\0", "a"), (b"a\0\0\0\0\xd8", "a"), (b"", ""), (b"a", b"a"), (b"\0\xd8", b"\0\xd8")])
def test_a_text_of_a_c_program_is_read_up_to_its_nul(data, meant):
    assert registry_value({"type": 1, "data": data}) == meant


def test_changes_come_in_order_between_the_events(cluster):
    cluster.registry.write([step(0)])
    with cluster.follow(registry=True) as events, cluster.follow() as plain:
        cluster.registry.write([step("first")])
        cluster.group.create("between")
        cluster.registry.write([step(None, do="delete")])
        seen = []
        while None not in seen:
            item = events.poll(30)
            if isinstance(item, RegistryChange):
                seen += map(registry_value, item["changes"])
            elif item["command"] == "group-create":
                seen.append(item["name"])
        assert seen == ["first", "between", None]
        assert RegistryChange not in map(type, iter(lambda: plain.poll(0), None))


def test_asyncio_follows_the_registry(node):
    async def main():
        async with holdfast.aio.Cluster(node.socket("n1")) as cluster:
            async with cluster.follow(registry=True) as events:
                await cluster.registry.write([step(["x"])])
                while not isinstance(item := await events.poll(30), RegistryChange):
                    assert isinstance(item, dict)
                return registry_value(item["changes"][-1])

    assert asyncio.run(main()) == ["x"]


def test_a_saved_position_says_nothing_of_the_registry(cluster):
    with cluster.follow(registry=True) as events:
        after, epoch = events.position
    with cluster.follow(after, epoch, registry=True) as events:
        assert events.poll(0) == Gap(None, registry=True)
    with cluster.follow(after, epoch + 1, registry=True) as events:
        assert [events.poll(0), events.poll(0)] == [Gap(None), Gap(None, registry=True)]


def test_changes_that_the_node_leaves_out_are_a_gap(tmp_path, monkeypatch):
    told = [{"number": number, "changes": changes}
            for number, changes in [(8, None), (9, [step(b"")]), (12, [step(b"")])]]

    def script(method, _):
        if method != "events.follow":
            return {"name": "c"}
        return Notifying({"number": 0, "epoch": 1, "registry_number": 5}, "registry", told)

    monkeypatch.setenv("HOLDFAST_LOGINS", str(tmp_path))
    with Played(script) as played, holdfast.Cluster(played.where) as cluster:
        with cluster.follow(registry=True) as events:
            assert [events.poll(30) for _ in range(4)] == [
                Gap(3, registry=True), told[1], Gap(2, registry=True), told[2]]


@pytest.mark.parametrize("form,code", [
    (lambda steps: [steps], None), (lambda steps: [{"steps": steps}], None),
    (lambda steps: {"steps": steps}, 87), (lambda steps: [[*steps, {}, 1]], 87),
], ids=["positions", "names", "no-array", "no-steps"])
def test_data_may_be_a_str_inside_an_array(node, cluster, form, code):
    cluster.registry.write([step(b"old")])
    with contextlib.closing(node.rpc("n1")) as rpc:
        rpc.socket.sendall(msgpack.packb([0, 1, "registry.write", form([step(b"\xff\0a", 3)])],
                                         use_bin_type=False))
        error = rpc.read()[2]
    assert (error and error["code"]) == code
    assert stored_value(cluster)["data"] == (b"old" if code else b"\xff\0a")
