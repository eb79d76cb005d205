"""The registry through the package, at a real node."""

import harness
import pytest

import holdfast
from holdfast import registry_value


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
