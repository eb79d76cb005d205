"""A reservation adds at most 100 ms to a failover. This needs a quiet machine.

Two equal groups on two LUNs fail over in turns, in both directions. The time runs from the event
that the owner is down to the event that the file system is online. That leaves out where in its
lease the owner was lost, and a service's own recovery: both vary more than the limit.
"""

import contextlib
import statistics

import pytest
from rounds import count, progress
from storage_lab import storage_lab, until

LIMIT_MS = 100
SETTINGS = {"reservation": "", "none": "DiskFencing=none"}


@contextlib.contextmanager
def two_groups(logs, target):
    with storage_lab(logs, target, luns=2) as lab:
        for lun, group in enumerate(SETTINGS, 1):
            lab.sh(f"mkfs.ext4 -q -L {group} lun{lun}")
        lab.start()
        for group, setting in SETTINGS.items():
            lab.holdfast(f"group create {group}")
            lab.holdfast(f"resource create {group}/{group}-data --type filesystem Type=ext4 "
                         f"Device=LABEL={group} Directory=/srv/{group} {setting}")
            for node in lab.nodes:  # QEMU translates code when it first runs.
                lab.holdfast(f"group online {group} --node {node.name} --wait")
                assert lab.guards(f"{group}-data") == {group}
                lab.holdfast(f"group offline {group} --wait")
        yield lab


def failover_ms(lab, group, old):
    lab.holdfast(f"group online {group} --node {old.name} --wait")
    old.sh(f"date >/srv/{group}/file; sync /srv/{group}/file")
    old.cut()
    until(lambda: lab.is_online(group, lab.other(old)), f"{group} has failed over")
    stamps = {(event["name"], event["to"]): event["stamp_ms"]
              for event in lab.ask("events --limit 100") if event["from"] != event["to"]}
    old.reconnect()
    lab.holdfast(f"group offline {group} --wait")
    lab.wait_for_return(old)
    return stamps[f"{group}-data", "Online"] - stamps[old.name, "Down"]


@pytest.mark.parametrize("target", ["tgt", "lio"])
def test_cost(shared, target):
    lab = shared(two_groups, target)
    added = []
    for number in range(count(8)):
        with progress(f"round {number + 1}") as remarks:
            times = {group: failover_ms(lab, group, lab.nodes[number % 2])
                     for group in sorted(SETTINGS, reverse=number % 4 > 1)}
            added.append(times["reservation"] - times["none"])
            remarks += [f"{group} {times[group]} ms" for group in SETTINGS]
            remarks.append(f"median difference {statistics.median(added):+.0f} ms")
    assert statistics.median(added) <= LIMIT_MS, added
