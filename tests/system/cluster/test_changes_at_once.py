"""Changes that are made at the same moment through different nodes all hold."""

import contextlib
import ctypes
import functools
import itertools
import struct
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from harness import BIN, Cluster, Refused, wait_for

MASK = "********"
ROUNDS = range(1, 9)
REVISION_MISMATCH = 1306
SET_GROUP_PROPERTIES = 0x0340005E  # CLUSCTL_GROUP_SET_COMMON_PROPERTIES
CLIENTS = itertools.count(1000)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with Cluster(3, lease_ms=10000) as made:
        yield made


def call(cluster: Cluster, node: str, method: str, **params: Any) -> Any:
    with contextlib.closing(cluster.rpc(node)) as rpc:
        return rpc.call(method, **params)


def at_once(*actions: Callable[[], Any]) -> list[Any]:
    with ThreadPoolExecutor(len(actions)) as pool:
        return [begun.result() for begun in [pool.submit(action) for action in actions]]


def create(cluster: Cluster, name: str, kind: str, **properties: Any) -> None:
    call(cluster, "n1", "group.create", name=name)
    call(cluster, "n1", "resource.create", name=name, group=name, type=kind, properties=properties)


def setting(cluster: Cluster, node: str, name: str, **properties: Any) -> Callable[..., Any]:
    """Returns a call of resource.set that is the same call each time that it is made."""
    return functools.partial(call, cluster, node, "resource.set", name=name, properties=properties,
                             client=next(CLIENTS), seq=1)


def test_masks_do_not_bring_former_secrets_back(cluster: Cluster, tmp_path: Path) -> None:
    names, seen = cluster.names, tmp_path / "seen"
    create(cluster, "masks", "process", Secrets=[f"{n}=old" for n in names],
           CommandLine=f"cat $CREDENTIALS_DIRECTORY/* >{seen}.new; mv {seen}.new {seen}; sleep 600")
    for i in ROUNDS:
        calls = [setting(cluster, node, "masks",
                         Secrets=[f"{n}={i if n == node else MASK}" for n in names])
                 for node in names]
        answers = at_once(*calls)
        assert [repeat() for repeat in calls] == answers  # A call that was built again, too.
        seen.unlink(missing_ok=True)
        call(cluster, "n1", "group.online", name="masks")
        wait_for(seen.exists)
        assert seen.read_text() == str(i) * len(names)
        cluster.cli("n1", "group", "offline", "masks", "--wait")


def test_the_command_loses_no_item_that_another_adds(cluster: Cluster) -> None:
    create(cluster, "items", "process")
    for i in ROUNDS:
        at_once(*[functools.partial(cluster.cli, node, "resource", "set", "items",
                                    f"Secrets={node}-{i}=value") for node in cluster.names])
    shown = call(cluster, "n1", "resource.get", name="items")["properties"]["Secrets"]
    assert len(shown) == len(ROUNDS) * len(cluster.names)


def test_a_budget_that_follows_does_not_replace_one_that_was_chosen(cluster: Cluster) -> None:
    for i in ROUNDS:
        name = f"budget-{i}"
        create(cluster, name, "script")
        at_once(setting(cluster, "n2", name, StopTimeout=7000),
                setting(cluster, "n3", name, TerminateBudget=54321))
        assert cluster.json("n1", "resource", "get", name)["TerminateBudget"] == 54321


def test_a_caller_that_expects_hears_of_the_conflict(cluster: Cluster) -> None:
    create(cluster, "expects", "process", Secrets=["a=old"])
    read = call(cluster, "n1", "resource.get", name="expects")["changed_index"]
    setting(cluster, "n2", "expects", Secrets=["a=new"])()
    with pytest.raises(Refused) as refused:
        setting(cluster, "n3", "expects", Secrets=[f"a={MASK}"])(expect=read)
    assert refused.value.code == REVISION_MISMATCH
    assert cluster.cli("n3", "resource", "set", "expects", "Secrets=b=new", "--expect", str(read),
                       check=False).returncode == 1


def property_list(numbers: dict[str, int]) -> bytes:
    """In the layout of the C library, whose characters have four bytes."""
    items = b""
    for name, number in numbers.items():
        wide = f"{name}\0".encode("utf-32-le")
        items += struct.pack("<II", 0x40003, len(wide)) + wide
        items += struct.pack("<IIII", 0x10002, 4, number, 0)
    return struct.pack("<I", len(numbers)) + items + bytes(4)


def test_the_library_does_not_mix_two_lists(
        cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_SOCKET", str(cluster.socket("n1")))
    library = ctypes.CDLL(str(BIN / "libclusapi.so"))
    library.OpenCluster.restype = library.OpenClusterGroup.restype = ctypes.c_void_p
    call(cluster, "n1", "group.create", name="lists")
    sessions = [ctypes.c_void_p(library.OpenCluster(None)) for _ in range(2)]
    groups = [ctypes.c_void_p(library.OpenClusterGroup(s, "lists")) for s in sessions]
    names = ("FailoverThreshold", "FailoverPeriod")

    def write(group: ctypes.c_void_p, *numbers: int) -> None:
        data = property_list(dict(zip(names, numbers, strict=True)))
        assert library.ClusterGroupControl(group, None, SET_GROUP_PROPERTIES, data, len(data), None,
                                           0, None) == 0

    for _ in ROUNDS:
        write(groups[0], 1, 1)
        at_once(lambda: write(groups[0], 2, 1), lambda: write(groups[1], 1, 2))
        shown = call(cluster, "n1", "group.get", name="lists")["properties"]
        assert tuple(shown[name] for name in names) in ((2, 1), (1, 2))
    for group, session in zip(groups, sessions, strict=True):
        assert library.CloseClusterGroup(group) and library.CloseCluster(session)
