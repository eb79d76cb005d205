"""The checkers of a mixed run fire when a double is planted, and only then."""
import contextlib
import itertools
import os
import time
import types
from unittest import mock

import disks
import engines
import guests
import hosts
import pytest
import scsi_disks
from chaos_runner.mixed import doubles, observer as observing, services
from chaos_runner.mixed.doubles import Excuse, Life
from chaos_runner.mixed.observer import Observer, Things

pytestmark = pytest.mark.xdist_group("mixed")
explore = pytest.mark.explore


def needs(why):
    return pytest.mark.skipif(bool(why), reason=why)


def life(node, start, end, kind="guest", blur=0.01, output=""):
    return Life(kind, "x", node, (start, start + blur), (end - blur, end), output, start)


def found(lives, excuses=()):
    return [(d.older.node, d.excuse is not None) for d in doubles.doubles(lives, list(excuses))]


def test_lives_that_follow_each_other_are_no_double():
    assert found([life("n1", 0, 5), life("n2", 5, 9), life("n1", 0, 9, "mount")]) == []


def test_a_double_is_reported_only_if_it_is_certain():
    assert found([life("n1", 0, 5), life("n2", 4.9, 9)]) == [("n1", False)]
    assert found([life("n1", 0, 5, blur=0.1), life("n2", 4.9, 9, blur=0.1)]) == []


def test_one_sighting_within_another_life_is_a_double():
    assert found([life("n1", 0, 5), life("n2", 3, 3.01)]) == [("n1", False)]


@pytest.mark.parametrize(("excuses", "excused"), [
    ([("n1", "guest", 2, 5)], True),
    ([("n1", "guest", 2, 4.5), ("n1", "guest", 4.4, 6)], True),
    ([("n1", "guest", 2, 4.5)], False),
    ([("n1", "guest", 4.5, 6)], False),
    ([("n1", "guest", 2, 4.3), ("n1", "guest", 4.4, 6)], False),
    ([("n1", "address", 2, 5)], False),
    ([("n2", "guest", 2, 5)], False),
])
def test_an_excuse_covers_the_whole_double_on_the_older_node(excuses, excused):
    made = [Excuse(node, (kind,), start, end, "") for node, kind, start, end in excuses]
    assert found([life("n1", 0, 5), life("n2", 4, 9)], made) == [("n1", excused)]


@pytest.mark.parametrize(("outputs", "resumed", "wrong"), [
    (["1\n2\n3", "\n4\n", "", "5\n", "1\n2\ngoodbye\n"], 2, 0),
    (["1\n2\n", "3\n4\n", "3\n4\n5\n", "6\n"], 2, 1),
    (["1\n2\n", "1\n", "3\n"], 0, 1),
])
def test_a_guest_boots_or_goes_on_where_it_last_stopped(outputs, resumed, wrong):
    count, said = doubles.resumes([life("n1", i, i + 1, output=text)
                                   for i, text in enumerate(outputs)])
    assert (count, len(said)) == (resumed, wrong)


# --------------------------------------------- real doubles, without Holdfast


@pytest.fixture(scope="module")
def pair():
    if hosts.why_not():
        pytest.skip(hosts.why_not())
    with hosts.site(2) as machines:
        yield [hosts.Host(machine) for machine in machines]


def plant(pair, things, start, end):
    """Has the thing on n1, then on n2, then on both. Gives the words of the doubles, and all
    lives."""
    n1, n2 = pair
    with contextlib.closing(Observer(pair, things, time.monotonic)) as observer:
        def await_on(*names):
            for _ in range(3):
                since = time.monotonic()
                hosts.wait_for(lambda: any(set(nodes) == set(names)
                                           for nodes in observer.places(since).values()),
                               f"it is seen on {names}", 60)
        observer.start()
        n1.sh(start)
        await_on("n1")
        n1.sh(end)
        n2.sh(start)
        await_on("n2")
        assert found(list(observer.lives)) == []
        n1.sh(start)
        await_on("n1", "n2")
        hosts.wait_for(lambda: found(list(observer.lives)), "the double is found")
    for host in pair:
        host.sh(end)
    return str(next(doubles.doubles(observer.lives, [])))


@pytest.mark.parametrize("address", [services.ADDRESS, services.ADDRESS_6])
def test_one_address_on_two_machines_is_found(pair, address):
    said = plant(pair, Things([address], None, {}), f"ip address add {address} dev lo",
                 f"ip address del {address}/{128 if ':' in address else 32} dev lo")
    assert said.startswith(f"one address on two machines: {address} on n2 and n1")


@needs(disks.why_no_disks())
def test_one_disk_mounted_on_two_machines_is_found(pair):
    with disks.shared_disk([host.machine for host in pair], megabytes=16) as disk:
        said = plant(pair, Things([], disk, {}), f"mount -o ro {disk.path} /mnt", "umount /mnt")
    assert said.startswith("one disk mounted on two machines")


def test_a_frozen_process_is_a_double_only_if_it_resumes(pair):
    def beat(host):
        os.write(files[host.name], b"\n")
        observer.look()
        observer.look()

    n1, n2 = pair
    files = {h.name: os.open(h.path("/var/tmp/beat"), os.O_CREAT | os.O_WRONLY) for h in pair}
    things = Things([], None, {"/var/tmp/beat": ("process", "beat")})
    with contextlib.closing(Observer(pair, things, time.monotonic)) as observer:
        for host in (n1, n1, n2, n2):
            beat(host)
        assert found(observer.lives) == []
        beat(n1)
        assert found(observer.lives) == [("n1", False)]
    for descriptor in files.values():
        os.close(descriptor)


@pytest.mark.parametrize(("steps", "double"), [
    ([("n1", "n1"), ("n2", "n1 n2"), ("n2", "n2")], False),
    ([("n1", "n1"), ("n2", "n1 n2"), ("n1", "n1")], True),
    ([("n1", "n1"), ("n2", "n1 n2"), (None, "n1")], True),
    ([("n1", "n1"), ("n2", "n1 n2"), ("n2", "n2"), ("n1", "n1")], False),
    ([("n1", "n1"), ("n1", "n1 n2")], True),
])
def test_a_suspended_mount_is_no_double_while_the_disk_refuses_it(monkeypatch, steps, double):
    """Each step has the holder of the reservation, and the machines that have a mount."""
    disk = mock.Mock(scsi_disks.ScsiDisk, path="/dev/sdx")
    nodes = [types.SimpleNamespace(name=name) for name in ("n1", "n2")]
    observer = Observer(nodes, Things([], disk, {}), itertools.count(0, 0.001).__next__)
    for disk.holder.return_value, mounted in steps:
        monkeypatch.setattr(observing, "has_mount", lambda host, _: host.name in mounted)
        observer.look()
        observer.look()
    assert bool(found(observer.lives)) == double


@explore
@needs(guests.why_no_guests())
def test_two_guests_of_one_disk_are_found(pair):
    guests.give_libvirt(pair)
    guest = guests.Guest(pair, "g", {"@DIR@/@NAME@.console": "/var/tmp/g"})
    said = plant(pair, Things([], None, {"/var/tmp/g": ("guest", "g")}),
                 f"virsh -c qemu:///system create {guest.xml}", "virsh -c qemu:///system destroy g")
    assert said.startswith("two guests of one disk")


@explore
@needs(engines.why_not("podman"))
def test_one_container_on_two_machines_is_found(pair):
    for host in pair:
        engines.Engine(host, "podman")
    said = plant(pair, Things([], None, {"/var/tmp/box": ("container", "box")}),
                 f"podman run -d --name box --network none -v /var/tmp:/seen {engines.IMAGE} "
                 f"/bin/sh -c '{services.BEATS}'", "podman rm -f -t 0 box")
    assert said.startswith("one container on two machines")


@explore
def test_two_primaries_are_found(pair):
    for host in pair:
        services.install_agent(host)
        host.sh(f"mkdir -p {services.SEEN}")
    said = plant(pair, Things([], None, {f"{services.SEEN}/role": ("primary", "role")}),
                 f"{services.AGENT} promote", f"{services.AGENT} demote")
    assert said.startswith("two primaries")


@pytest.mark.parametrize("goes_on", [False, True])
def test_what_was_written_during_a_power_cut_is_not_dated_after_the_boot(tmp_path, goes_on):
    nodes = [types.SimpleNamespace(name=name, path=lambda _, name=name: tmp_path / name)
             for name in ("n1", "n2")]
    things, off = Things([], None, {"box": ("container", "box")}), set()

    def beat(*files):
        for _ in range(4):
            for file in files:
                file.write(b"\n")
            observer.look()

    with contextlib.closing(Observer(nodes, things, itertools.count().__next__, off)) as observer:
        observer.look()
        off.add("n1")
        with open(tmp_path / "n1", "wb", 0) as first, open(tmp_path / "n2", "wb", 0) as second:
            beat(first)
            beat(second)
            off.clear()
            beat(second, *[first] * goes_on)
    assert bool(found(observer.lives)) == goes_on
