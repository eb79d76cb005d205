"""The packages on a Debian 13 that has only systemd: the offline call saves a real guest.

Nothing of the build tree is on these machines but the packages, and libvirt runs as Debian sets it
up. The test needs a mirror: $MIRROR, or deb.debian.org.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import pytest
from guests import Guest, assemble_guest_image
from hosts import Host
from machines import Machine, at_once, site, wait_for, why_not
from nodes import are_up, invite
from paths import TOP
from typed_pages import Page, machine_shell

pytestmark = [pytest.mark.skipif(why_not() != "", reason=why_not()),
              pytest.mark.skipif(not shutil.which("debootstrap"), reason="needs debootstrap")]

BASE_SYSTEM = "systemd-sysv,dbus,iproute2,procps"
FOR_GUESTS = ("apt install -y --no-install-recommends ./holdfast-libvirt_*.deb "
              "libvirt-daemon-system qemu-system-x86 qemu-utils")
FOR_PROGRAMS = "apt install -y --no-install-recommends ./libclusapi*.deb gcc libc6-dev pkgconf"
# The machines share the kernel of the test, whose devices and cgroups libvirt cannot manage.
QEMU_CONF = "cgroup_controllers = []\nnamespaces = []\nremember_owner = 0\nmax_core = 0\n"


@pytest.fixture(name="image")
def debian_13_with_downloads(package: pathlib.Path) -> Iterator[pathlib.Path]:
    """The machines reach no mirror, so apt's cache has what they will install."""
    with tempfile.TemporaryDirectory(prefix="holdfast-bare-", dir="/var/tmp") as directory:
        root = pathlib.Path(directory) / "root"
        subprocess.run(["debootstrap", "--variant=minbase", f"--include={BASE_SYSTEM}", "trixie",
                        root, os.environ.get("MIRROR", "http://deb.debian.org/debian")], check=True)
        shutil.copytree(package.parent, root / "root", dirs_exist_ok=True)
        shutil.copy(TOP / "docs/examples/offline_demo.c", root / "root")
        subprocess.run(["chroot", root, "sh", "-ec", f"""cd /root; apt update
            apt install -y --download-only ./holdfast_*.deb
            {FOR_GUESTS} --download-only ./holdfast_*.deb
            {FOR_PROGRAMS} --download-only"""], check=True)
        yield root


def form_cluster(n1: Machine, n2: Machine) -> None:
    with Page("how-to/install.md", sections=["3. Install the package"]) as page:
        at_once([n1, n2], lambda node: page.type(machine_shell(node.try_run), "apt install"))
    n1.run("holdfast", "cluster", "create")
    n2.run("holdfast", "node", "join", invite(n1, n2), "--wait")
    wait_for(lambda: are_up(n1, 2), "both nodes are up")


def install_libvirt(host: Host) -> None:
    host.sh(f"cd /root; {FOR_GUESTS}")
    host.write("/etc/libvirt/qemu.conf", QEMU_CONF)
    host.sh("systemctl disable --now libvirt-guests; systemctl restart libvirtd")
    host.sh("virsh domcapabilities --emulatorbin /usr/bin/qemu-system-x86_64")


def test_the_offline_call_saves_a_guest(image: pathlib.Path) -> None:
    with site(2, image) as machines:
        n1, n2 = hosts = [Host(machine) for machine in machines]
        assert n1.sh("cat /etc/debian_version").startswith("13.")
        form_cluster(*machines)
        at_once(machines, lambda machine: install_libvirt(Host(machine)))
        n2.sh(f"cd /root; {FOR_PROGRAMS}\n"
              "cc -o offline_demo offline_demo.c $(pkg-config --cflags --libs clusapi)")

        assemble_guest_image(n1)
        guest = Guest(hosts, "mail", {"/run/@NAME@.keyboard": "/tmp/@NAME@.keyboard"})
        n1.holdfast("group", "create", "mail")
        # The guest is saved only because the call's buffer says so.
        n1.holdfast("resource", "create", "mail/guest", "--type", "vm", *guest.properties,
                    "OfflineAction=turn-off")
        n1.holdfast("group", "online", "mail", "--node", "n1", "--wait")
        guest.wait_until_it_counts()

        assert n2.sh("/root/offline_demo mail save") == "mail is offline."
        assert guest.states() == ["saved"] and not guest.pids(n1)
        saved_at = guest.console()[-1]

        n2.holdfast("group", "online", "mail", "--node", "n2", "--wait")
        guest.wait_until_it_counts()
        print(f"saved on n1 at {saved_at}, and counts on at n2: {guest.console()[-1]}")
        assert guest.pids(n2) and guest.boots() == 1
