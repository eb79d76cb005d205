"""What earlier releases stored opens whole, and goes on.

data/level-N.tar.xz: the data directory of the only node of a cluster at functional level N, as the
programs of that time left it (tests/system/upgrade/record.py), with what they answered of it.
"""

import contextlib
import json
import pathlib
import tarfile
import uuid

import joining
import pytest
from harness import Client, Cluster, wait_for
from mixed import NEW_LEVEL
from old_data import answers
from pairs import assert_survives, refusal_of, set_witness

DATA = pathlib.Path(__file__).with_name("data")
EXISTS, REVISION_MISMATCH, LOCKED = 183, 1306, 5960


def level_of(archive: pathlib.Path) -> int:
    return int(archive.name[len("level-"):].partition(".")[0])


def assert_holds(told, before, where="all"):
    """Today's answers may say more."""
    if isinstance(before, dict):
        for key, value in before.items():
            assert key in told, f"{where}: {key} is gone"
            assert_holds(told[key], value, f"{where}, {key}")
    else:
        assert told == before, where


def unpack(cluster, archive):
    """In the place of what the cluster's only node has."""
    folder = cluster.dir / "n1"
    cluster.script("stop")
    for name in ("identity", "member", "marks"):
        (folder / name).unlink()
    for old in (folder / "raft").iterdir():
        old.unlink()
    with tarfile.open(archive) as tar:
        tar.extractall(folder)
    cluster.script("start")
    return json.loads((folder / "told.json").read_text())


def assert_work_goes_on(client: Client) -> None:
    """The node was killed during the offline of the set `cache`, while `vm` was locked."""
    client.wait_group("cache", "Offline")
    client.wait_group("store", "Online")
    assert [provider["name"] for provider in client.group("vm")["providers"]] == ["store"]
    client.wait_group("vm", "Online")
    wait_for(lambda: [lock["holder"] for lock in client.group("vm")["locks"]] == ["driver"])
    assert client.change("group.offline", name="store") == LOCKED
    wait_for(lambda: not client.ask("operation.list"))


def assert_level_5_goes_on(client: Client) -> None:
    """An operator had locked `web`, which ended with the node's run. `writer` was the primary."""
    client.wait_group("writer", "Online")
    assert client.group("web")["locks"] == []
    lock = client.ask("resource.lock", name="web-c", reason="backup", for_ms=600_000)["lock"]
    assert client.change("group.offline", name="web") == LOCKED
    client.ask("resource.unlock", name="web-c", lock=lock)


def assert_level_6_goes_on(client: Client) -> None:
    """`restored` was stopped and locked, and `repaired` was in maintenance. `tracked` runs only
    where its check passes."""
    # The lock follows the wall clock, so today's date decides whether it holds or has expired.
    reasons = [lock["reason"] for lock in client.group("restored")["locks"]]
    causes = [event["cause"] for event in client.ask("events.list", limit=2048)]
    assert reasons == ["restore"] or "lock-expired" in causes
    assert client.group("restored")["state"] == "Offline"
    client.wait_group("repaired", "Online")
    assert client.ask("resource.get", name="repaired-a")["maintenance"]
    client.wait_group("tracked", "Online")
    (grant,) = (e for e in client.ask("access.list")["entries"] if e["name"] == "uid:4505")
    assert (grant["access"], grant["groups"]) == ("operate", ["web"])


def assert_level_7_goes_on(client: Client) -> None:
    """What is named `early` is in the snapshot, and what is named `late` in the log after it."""
    for suffix in "early", "late":
        # However long ago the node was killed, that time has not counted against a lock.
        for name, abandoned in ("kept", None), ("failed", "failed"), ("silent", "expired"):
            (lock,) = client.group(f"{name}-{suffix}")["locks"]
            assert (lock["keep"], lock["needs_unlock"]) == ("stopped", True)
            assert (lock["abandoned"], lock["until_ms"] == 0) == (abandoned, abandoned is not None)
            assert client.change("group.online", name=f"{name}-{suffix}") == LOCKED

        guest = client.ask("guest.get", name=f"held-{suffix}-a")
        assert (guest["version"], guest["memory_mib"], guest["defined_on"]) == (3, 2048, "n1")
        assert guest["versions"][-1]["by"] == "libvirt on n1"
        assert client.change("guest.define", name=guest["resource"], xml=guest["xml"],
                             base=2) == REVISION_MISMATCH
        resource = client.ask("resource.get", name=guest["resource"])["id"]
        xml = client.ask("guest.local", resource=resource)["xml"]
        assert "passwd='of-old'" in xml
        # Only its MAC address is left to give this clone away.
        clone = xml.replace(guest["domain"], "clone").replace(guest["uuid"], str(uuid.uuid4()))
        assert client.change("guest.define", name="sized-a", xml=clone) == EXISTS
    assert client.ask("cluster.status")["tiebreaker"]["kind"] == "share"


def assert_all_goes_on(client: Client, level: int) -> None:
    for first_level, check in ((4, assert_work_goes_on), (5, assert_level_5_goes_on),
                               (6, assert_level_6_goes_on), (7, assert_level_7_goes_on)):
        if level >= first_level:
            check(client)


@pytest.mark.parametrize("archive", sorted(DATA.glob("level-*.tar.xz")), ids=lambda p: p.name)
@pytest.mark.safety
def test_what_is_stored_opens_whole(archive):
    level = level_of(archive)
    with Cluster(1, secured=False) as c, contextlib.closing(Client(c)) as client:
        before = unpack(c, archive)
        assert client.ask("cluster.get")["level"] == level
        assert_holds(answers(client.ask), before)
        for group in ("web", "db"):  # They were Online when it was stopped.
            client.wait_group(group, "Online")
        assert_all_goes_on(client, level)
        c.cli("n1", "cluster", "update-level")
        assert_all_goes_on(client, level)
        assert client.ask("cluster.get")["level"] == NEW_LEVEL >= level
        for resource in before["resource"].values():  # Level 5 has another default.
            if level < 5 and resource["RetryPeriodOnFailure"] == 3_600_000:
                resource["RetryPeriodOnFailure"] = 299_999  # auto
        assert_holds(answers(client.ask), before)
        c.script("stop")
        c.script("start")
        client.close()
        assert_holds(answers(client.ask), before)


@pytest.mark.parametrize("archive", sorted(DATA.glob("level-*.tar.xz")), ids=lambda p: p.name)
def test_what_is_stored_becomes_a_pair_with_a_witness(archive: pathlib.Path) -> None:
    with Cluster(1, secured=False) as c:
        unpack(c, archive)
        has_witness = level_of(archive) >= 7  # That of a former pair, whose share is gone.
        if not has_witness:
            assert "functional level 7" in refusal_of(c, "--fencing")

        def reaches_new_level() -> bool:
            """The state has the old program's levels until the node has come up again."""
            c.cli("n1", "cluster", "update-level", check=False)
            with contextlib.closing(Client(c)) as client:
                return bool(client.ask("cluster.get")["level"] == NEW_LEVEL)

        wait_for(reaches_new_level)
        joining.add(c, "n2")
        (c.dir / "share").mkdir()
        set_witness(c, "--share", str(c.dir / "share"), *(["--replace"] if has_witness else []))
        assert_survives(c, "n1", "n2")
