"""Maintenance stops nothing. The monitor sees to that for all drivers; a file system stands for
them here."""
import pytest
from hosts import cluster, wait_for
from test_filesystem import Mount, new_disk

from disks import why_no_disks  # isort: skip (hosts sets the path)

pytestmark = pytest.mark.skipif(bool(why_no_disks()), reason=why_no_disks())


@pytest.fixture(scope="module")
def node():
    with cluster(1, shared_mounts=True) as (n1,):
        yield n1


def shown(mount):
    return mount.node.ask("resource", "show", mount.name)


def maintain(mount, switch):
    line = f"{mount.name}: " + {"on": "no longer watched", "off": "watched again"}[switch]
    mount.node.holdfast("resource", "maintenance", mount.name, switch)
    wait_for(lambda: mount.node.succeeds(
        f"{{ journalctl; cat /var/lib/holdfast/monitor.log; true; }} | grep '{line}'"), line)


def in_maintenance(node, disk):
    mount = Mount(node, disk.path, "Type=ext4", "StopTimeout=200ms")
    mount.do("online", "Online")
    maintain(mount, "on")
    return mount


def disturb(mount, script):
    mount.sh(script)
    wait_for(lambda: shown(mount)["notice"], "the failure is noted")


def test_a_failure_is_only_noted_until_the_maintenance_ends(node):
    with new_disk(node) as disk:
        mount = in_maintenance(node, disk)
        mount.spawn('cd "$D"; exec nap')
        disturb(mount, 'mount -o remount,ro "$D"')
        assert mount.is_mounted() and mount.naps() and shown(mount)["state"] == "Online"
        for command in (f"resource show {mount.name}", "resource list", f"group show g{mount.name}",
                        f"why {mount.name}", f"resource online {mount.name} --wait"):
            assert "is read-only" in node.holdfast(*command.split()), command
        maintain(mount, "off")
        assert "is read-only" in mount.wait("Failed")
        assert not mount.is_mounted() and not shown(mount)["notice"]


def test_what_was_repaired_is_not_restarted_and_is_watched_again(node):
    with new_disk(node) as disk:
        mount = in_maintenance(node, disk)
        run = shown(mount)["operation"]
        disturb(mount, 'umount -l "$D"')
        mount.sh(f'mount {disk.path} "$D"')
        maintain(mount, "off")
        wait_for(lambda: not shown(mount)["notice"], "the mount is found")
        assert (shown(mount)["state"], shown(mount)["operation"]) == ("Online", run)
        mount.sh('umount -l "$D"')
        mount.wait("Failed")


def test_drivers_that_keep_dying_stop_nothing(node):
    with new_disk(node) as disk:
        mount = in_maintenance(node, disk)
        killed = set()
        for _ in range(3):  # Outside maintenance, the third fails the resource.
            (driver,) = wait_for(lambda: set(mount.drivers()) - killed, "a driver runs")
            killed.add(driver)
            node.sh(f"kill -KILL {driver}")
        wait_for(lambda: set(mount.drivers()) - killed, "the next driver runs")
        disturb(mount, 'mount -o remount,ro "$D"')
        mount.do("offline", "Offline")
        assert not mount.is_mounted()


def test_the_end_of_the_lease_still_unmounts():
    with cluster(1, lease_ms=None) as (n1,), new_disk(n1) as disk:
        mount = in_maintenance(n1, disk)
        disturb(mount, 'umount -l "$D"')
        mount.sh(f'mount -o ro {disk.path} "$D"')
        n1.sh("kill -STOP $(systemctl show -p MainPID --value holdfastd)")
        wait_for(lambda: not mount.is_mounted(), "it is unmounted")
        wait_for(lambda: not disk.is_claimed_by(n1.machine), "the disk is released")
