"""What stock MessagePack-RPC clients send and expect: docs/api/wire.md."""

import contextlib
import re
import struct
import subprocess

import msgpack
import pytest
from harness import BIN, ROOMY_LEASE_MS, TOP, Client, Cluster, Refused, Rpc, Tls

# The order of positions is a promise to clients. A call's line may only grow at its end.
POSITIONS = TOP / "tests/system/cluster/data/positions.txt"
# One property, "Dummy", with the DWORD 2.
INSTRUCTIONS = (struct.pack("<III", 1, 0x40003, 12) + "Dummy\0".encode("utf-16-le")
                + struct.pack("<IIII", 0x10002, 4, 2, 0))


@pytest.fixture(scope="module")
def cluster():
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as made:
        yield made


@pytest.fixture
def rpc(cluster):
    with contextlib.closing(cluster.rpc("n1")) as made:
        yield made


def call(rpc, method, params, **packing):
    rpc.socket.sendall(msgpack.packb([0, 0xFFFFFFFF, method, params], **packing))
    return rpc.answer(0xFFFFFFFF)


def refusal(rpc, method, params):
    with pytest.raises(Refused) as refused:
        call(rpc, method, params)
    return refused.value


def test_no_position_has_changed():
    printed = subprocess.check_output([BIN / "print-tables"], text=True)
    now = {name: re.findall(r"param\t(\w+)", params)
           for name, params in re.findall(r"call\t(\S+).*\n((?:param.*\n)*)", printed)}
    lines = POSITIONS.read_text().splitlines()
    promised = {name: params for name, *params in map(str.split, lines)}
    assert {name: now[name][:len(params)] for name, params in promised.items()} == promised
    assert now == promised, "`make generate` adds new calls and parameters to the promise"


def test_the_manual_lists_parameters_in_the_order_of_their_positions():
    rows = re.findall(r"^\| (`\w+\.[^|]*)\|([^|]*)\|",
                      (TOP / "docs/api/calls.md").read_text(), re.M)
    listed = {name: re.findall(r"`(\w+)[?:`]", params)
              for names, params in rows for name in re.findall(r"`(\S+)`", names)}
    for name, *params in map(str.split, POSITIONS.read_text().splitlines()):
        assert [word for word in dict.fromkeys(listed[name]) if word in params] == params, name


@pytest.mark.parametrize("params", [None, {}, [], [{}], [None], [{"stale": True}]])
def test_all_ways_to_say_nothing(rpc, params):
    assert call(rpc, "cluster.status", params)["node"] == "n1"


def test_positions_are_those_of_the_row_and_nil_leaves_one_out(rpc):
    call(rpc, "group.create", ["row", None, {"Priority": 3000}])
    assert call(rpc, "group.get", ["row"])["Priority"] == 3000
    assert call(rpc, "group.list", [None, None, "name", "ro"])[0].keys() == {"id", "name"}
    assert call(rpc, "group.get", ["row", None, None])["name"] == "row"


def test_one_map_is_the_parameters_by_name_even_if_the_first_is_a_map(rpc):
    assert "has no parameter `Description`" in str(refusal(rpc, "cluster.set",
                                                           [{"Description": "x"}]))
    once = [{"name": "once", "client": 77, "seq": 1}]
    assert call(rpc, "group.create", once) == call(rpc, "group.create", once)


@pytest.mark.parametrize("method,params,code,words", [
    ("group.get", [], 87, "`name` of group.get is missing"),
    ("group.get", [5], 87, "`name` of group.get must be"),
    ("group.create", [""], 123, "must be a valid name"),
    ("group.get", ["a", {"stale": True}], 87, "by position it takes: name"),
    ("group.offline", ["a", 0, b"", "n1"], 87, "it takes: name flags instructions"),
    ("operation.list", [1], 87, "it takes: none"),
    ("group.get", ["a", *[None] * 100000, 1], 87, "too many parameters"),
    ("peer.keys", [], 87, "must be a map"),
    ("no.such", [], 1, "no such method"),
], ids=range(9))
def test_a_wrong_array_is_refused_and_the_connection_stays(rpc, method, params, code, words):
    refused = refusal(rpc, method, params)
    assert refused.code == code and words in str(refused)
    assert call(rpc, "node.get", ["n1"])["name"] == "n1"


def test_a_stranger_learns_nothing_from_an_array(cluster):
    """Its calls are held for a second look, so they outlive the frame that they came in."""
    with contextlib.closing(Rpc(("127.0.0.1", cluster.port("n1")), tls=Tls())) as stranger:
        for params in (["x"], [{"name": "x"}], [1, 2, 3, 4, 5]):
            assert refusal(stranger, "group.create", params).code == 5
        for params in ([], [{"stale": True}]):
            assert call(stranger, "identity.get", params)["you"]["access"] == "none"


def test_a_method_may_be_bytes(rpc):
    assert call(rpc, b"node.get", ["n1"])["name"] == "n1"


@pytest.mark.parametrize("group,params", [
    ("raw1", ["raw1", None, INSTRUCTIONS]),
    ("raw2", [{"name": "raw2", "instructions": INSTRUCTIONS}])], ids=["positions", "names"])
def test_a_library_without_a_type_for_bytes_can_send_instructions(cluster, rpc, group, params):
    with contextlib.closing(Client(cluster)) as client:
        call(rpc, "group.create", [group])
        call(rpc, "resource.create", [f"{group}-r", group, "dummy"])
        call(rpc, "group.online", [group])
        client.wait_group(group, "Online")
        call(rpc, "group.offline", params, use_bin_type=False)
        assert "Dummy=2" in client.wait_group(group, "Offline")["resources"][0]["text"]


def test_notifications_have_the_form_that_the_client_uses(cluster, rpc):
    with contextlib.closing(cluster.rpc("n1")) as by_map:
        call(rpc, "events.follow", [])
        call(by_map, "events.follow", {})
        cluster.cli("n1", "group", "create", "told")
        _, method, event = by_map.read()
        assert method == "event" and "number" in event
        while (told := rpc.read())[2][0]["number"] < event["number"]:
            pass
        assert told == [2, "event", [event]]


def test_a_call_that_is_sent_as_a_notification_is_dropped(rpc):
    rpc.socket.sendall(msgpack.packb([2, "group.create", ["unasked"]]))
    call(rpc, "group.create", ["asked"])
    assert call(rpc, "group.list", [{"prefix": "unasked"}]) == []
