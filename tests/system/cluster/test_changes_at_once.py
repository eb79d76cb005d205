"""Changes that are made at the same moment through different nodes all hold."""

import contextlib
import ctypes
import functools
import itertools
import os
import signal
import struct
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from c_programs import load_clusapi
from harness import Cluster, Refused, wait_for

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


def in_one_turn(cluster: Cluster, *calls: functools.partial[Any]) -> list[Any]:
    """Makes calls of setting() while the daemons are stopped. A daemon then finds all of its calls
    at once, and builds them from the same state, however the threads of a test would have run."""
    with contextlib.ExitStack() as stack:
        rpcs = [cluster.rpc(each.args[1]) for each in calls]
        for rpc in rpcs:
            stack.callback(rpc.close)
            rpc.call("cluster.status")  # The daemon has accepted the connection.
        with contextlib.ExitStack() as stopped:
            for pid in map(cluster.pid, cluster.names):
                os.kill(pid, signal.SIGSTOP)
                stopped.callback(os.kill, pid, signal.SIGCONT)
            numbers = [rpc.send(each.args[2], **each.keywords) for rpc, each in zip(rpcs, calls)]
        return [rpc.answer(number) for rpc, number in zip(rpcs, numbers)]


def through(node: str, round_number: int) -> str:
    """Calls through one node are sure to conflict. Those through several nodes only nearly are."""
    return node if round_number % 2 == 0 else "n2"


def create(cluster: Cluster, name: str, kind: str, **properties: Any) -> None:
    call(cluster, "n1", "group.create", name=name)
    call(cluster, "n1", "resource.create", name=name, group=name, type=kind, properties=properties)


def setting(cluster: Cluster, node: str, name: str, **properties: Any) -> functools.partial[Any]:
    """Returns a call of resource.set that is the same call each time that it is made."""
    return functools.partial(call, cluster, node, "resource.set", name=name, properties=properties,
                             client=next(CLIENTS), seq=1)


@pytest.mark.safety
def test_masks_do_not_bring_former_secrets_back(cluster: Cluster, tmp_path: Path) -> None:
    names, seen = cluster.names, tmp_path / "seen"
    create(cluster, "masks", "process", Secrets=[f"{n}=old" for n in names],
           CommandLine=f"cat $CREDENTIALS_DIRECTORY/* >{seen}.new; mv {seen}.new {seen}; sleep 600")
    for i in ROUNDS:
        calls = [setting(cluster, through(node, i), "masks",
                         Secrets=[f"{n}={i if n == node else MASK}" for n in names])
                 for node in names]
        answers = in_one_turn(cluster, *calls)
        assert [repeat() for repeat in calls] == answers  # A call that was built again, too.
        seen.unlink(missing_ok=True)
        call(cluster, "n1", "group.online", name="masks")
        wait_for(seen.exists)
        assert seen.read_text() == str(i) * len(names)
        cluster.cli("n1", "group", "offline", "masks", "--wait")


@pytest.mark.safety
def test_the_command_loses_no_item_that_another_adds(cluster: Cluster) -> None:
    create(cluster, "items", "process")
    for i in ROUNDS:
        at_once(*[functools.partial(cluster.cli, node, "resource", "set", "items",
                                    f"Secrets={node}-{i}=value") for node in cluster.names])
    shown = call(cluster, "n1", "resource.get", name="items")["properties"]["Secrets"]
    assert len(shown) == len(ROUNDS) * len(cluster.names)


@pytest.mark.safety
def test_a_budget_that_follows_does_not_replace_one_that_was_chosen(cluster: Cluster) -> None:
    for i in ROUNDS:
        name = f"budget-{i}"
        create(cluster, name, "script")
        in_one_turn(cluster, setting(cluster, through("n3", i), name, TerminateBudget=54321),
                    setting(cluster, "n2", name, StopTimeout=7000))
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


@pytest.mark.safety
def test_the_library_does_not_mix_two_lists(
        cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_SOCKET", str(cluster.socket("n1")))
    library = load_clusapi()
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
