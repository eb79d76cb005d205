"""PostgreSQL on an iSCSI disk fails over without a person, and keeps every acknowledged row."""

import pathlib
import shlex
import time

import pytest
from rounds import count, in_lab, progress
from served_database import served_database
from storage_guest import PATH_1, PATH_2
from storage_lab import Node, until

FAULTS = {"paused": (Node.pause, Node.resume), "killed": (Node.kill, Node.boot),
          "cut": (Node.cut, Node.reconnect), "frozen": (Node.freeze, Node.thaw)}
ONE_PATH = [in_lab(f"{target}-single", (target, 1)) for target in ("tgt", "lio")]
TWO_PATHS = [in_lab(f"{target}-multipath", (target, 2)) for target in ("tgt", "lio")]
STALL = shlex.quote(str(pathlib.Path(__file__).with_name("stall.c")))


@pytest.fixture
def db(shared, request):
    return shared(served_database, *request.param)


def lose_owner(db, fault, text):
    begin, end = FAULTS[fault]
    with progress(text) as remarks:
        old = db.owner()
        db.writes(old)
        begin(old)
        begun = time.monotonic()
        first = db.writes(db.lab.other(old))
        end(old)
        db.check_takeover(old, first)
        remarks += [f"{first.node} took over after {first.acknowledged - begun:.1f} s",
                    f"all {len(db.commits)} rows are there"]


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("db", ONE_PATH, indirect=True)
def test_owner(db, fault):
    for number in range(count(5)):
        lose_owner(db, fault, f"round {number + 1}")
    db.check_disk()


@pytest.mark.parametrize("db", ONE_PATH + TWO_PATHS[1:], indirect=True)
def test_pause_within_start(db):
    lab = db.lab
    stalled = lab.directory / "logs/stalled"
    owner = db.owner()
    late = lab.other(owner)
    lab.sh(f"cc -shared -fPIC -o logs/stall.so {STALL}")
    late.sh("cp /var/log/lab/stall.so /opt; echo /opt/stall.so >/etc/ld.so.preload")
    for step in ("register", "preempt", "mount"):
        with progress(f"before the {step}"):
            db.writes(db.owner())
            stalled.with_name(f"stall-{step}").touch()
            lab.holdfast(f"group move db --to {late.name}")
            until(stalled.exists, f"{late.name} is about to {step}")
            late.pause()
            stalled.unlink()
            first = db.writes(owner)
            late.cut()  # Its start continues, and no peer can stop it.
            late.resume()
            db.writes(owner)
            late.reconnect()
            db.check_takeover(late, first)
    late.sh("rm /etc/ld.so.preload")
    db.check_disk()


def wait_for_paths(node, wanted):
    until(lambda: node.sh("sleep 1; dmsetup status").count(" F ") == 2 - wanted,
          f"{node.name} has {wanted} working paths")


@pytest.mark.parametrize("db", TWO_PATHS, indirect=True)
def test_failing_path(db):
    old = db.owner()
    new = db.lab.other(old)
    with progress("both nodes lose a path"):
        server = db.writes(old).server
        for node in (old, new):
            node.cut(PATH_1)
        for node in (old, new):
            wait_for_paths(node, 1)
        assert db.writes(old).server == server
    lose_owner(db, "paused", "a failover over the other path")
    with progress("the path returns, and the other one fails"):
        server = db.writes(new).server
        for node in (old, new):
            node.reconnect(PATH_1)
        for node in (old, new):
            wait_for_paths(node, 2)
        for node in (old, new):
            node.cut(PATH_2)
        for node in (old, new):
            wait_for_paths(node, 1)
        assert db.writes(new).server == server
        assert not old.can_write()
        for node in (old, new):
            node.reconnect(PATH_2)
        for node in (old, new):
            wait_for_paths(node, 2)
    old.cut(PATH_1)
    lose_owner(db, "frozen", "a failover before the successor has noticed a dead path")
    old.reconnect(PATH_1)
    wait_for_paths(old, 2)
    db.check_disk()


def test_control_without_fencing_loses_rows(shared):
    """The checks of the other tests can fail. Holdfast is frozen too, so that it cannot win the
    race against the late writes."""
    db = shared(served_database, "tgt", 1, "DiskFencing=none")
    with progress("DiskFencing=none") as remarks:
        old = db.owner()
        new = db.lab.other(old)
        db.writes(old)
        assert not db.lost_rows(old)
        old.freeze()
        old.pause()
        first = db.writes(new)
        old.resume()
        db.writes(old)
        assert old.can_write() and db.since(first.acknowledged, old)
        lost = db.lost_rows(new)
        assert lost
        remarks.append(f"{len(lost)} acknowledged rows are lost")
