"""A service on a mirror, on the real DRBD: its faults, and the changes of its life."""

import os
import random

import pytest
from mirror_lab import (DIRECTORY, FAULTS, MIRROR, freeze_holdfast, kill_primary, mirror_lab,
                        survive, wait_for_state, wait_until_in_sync)
from pair_lab import SPARE, Writer
from rounds import count, in_lab, progress
from safety import Violation
from storage_lab import until


def with_quorum(*kinds):
    return pytest.mark.parametrize("quorum", [in_lab(f"mirror-{one}", one) for one in kinds])


@pytest.fixture
def scene(shared, quorum):
    """Gives the lab, its client, the primary and the standby."""
    lab = shared(mirror_lab, quorum)
    wait_until_in_sync(lab)
    with Writer(lab, DIRECTORY) as writer:
        primary = writer.wait_for_writes()
        yield lab, writer, primary, lab.other(primary)


def assert_file_system_is_clean(lab):
    lab.holdfast("group offline shop --wait")
    lab.holdfast(f"group offline {MIRROR} --wait")
    for node in lab.nodes:
        node.sh(f"e2fsck -fn {SPARE}")
    lab.holdfast(f"group online {MIRROR} --wait")
    lab.holdfast("group online shop --wait")


@with_quorum("three")
def test_one_command_and_a_power_cut(scene):
    lab, writer, *_ = scene
    survive(lab, writer, kill_primary)


@with_quorum("pair", "three")
@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.__name__)
def test_no_acknowledged_write_is_lost(scene, fault):
    lab, writer, *_ = scene
    survive(lab, writer, fault)


@with_quorum("pair")
def test_random_faults(scene):
    """ROUNDS= gives their number, and HOLDFAST_TEST_SEED= their order."""
    lab, writer, *_ = scene
    chance = random.Random(os.environ.get("HOLDFAST_TEST_SEED", "1"))
    for fault in chance.choices(FAULTS, k=count(10)):
        with progress(fault.__name__):
            survive(lab, writer, fault)
    assert_file_system_is_clean(lab)


@with_quorum("three")
def test_a_copy_that_is_behind_is_promoted_only_by_force(scene):
    lab, writer, lost, behind = scene
    behind.kill()
    writer.check(lost)
    lost.kill()
    behind.boot()
    until(lambda: f"accept-loss-{MIRROR}" in lab.try_holdfast("why shop").stdout, "the group waits")
    assert not lab.is_online("shop", behind)
    lab.holdfast(f"attribute set accept-loss-{MIRROR}=yes --node {behind.name}")
    writer.wait_for_writes(behind)
    missing = writer.lost(behind)
    lost.boot()
    wait_for_state(lab, lost, "diverged")
    rescued = lost.sh(f"mount --mkdir -t ext4 -o ro {SPARE} /run/rescue\n"
                      "cat /run/rescue/data/*/numbers; umount /run/rescue")
    assert missing and all(str(one.number) in rescued for one in missing)
    lab.holdfast(f"attribute set discard-{MIRROR}=yes --node {lost.name}")
    wait_until_in_sync(lab)


@with_quorum("three")
def test_a_blank_disk_replaces_a_failed_one(scene):
    lab, writer, primary, standby = scene
    standby.spare.fail()
    wait_for_state(lab, standby, "disk-failed")
    standby.spare.erase()
    standby.spare.repair()
    wait_until_in_sync(lab)
    lab.holdfast(f"group move shop --to {standby.name} --wait")
    writer.check(standby)


@with_quorum("three")
def test_the_file_system_grows_with_both_disks(scene):
    lab, writer, primary, standby = scene

    def size(node):
        return int(node.sh(f"stat -fc %b {DIRECTORY}"))
    before = size(primary)
    for node in lab.nodes:
        node.spare.grow(16)
    until(lambda: size(primary) > before, "the file system has grown")
    survive(lab, writer, kill_primary)
    assert size(standby) > before


@with_quorum("control")
def test_without_the_freeze_writes_are_lost(scene):
    lab, writer, primary, standby = scene
    primary.sh("drbdsetup disk-options 100 --fencing=dont-care")
    with pytest.raises(Violation, match="lacks .* acknowledged writes"):
        freeze_holdfast(lab, writer, primary, standby)
