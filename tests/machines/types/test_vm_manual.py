"""Types in docs/how-to/run-a-virtual-machine.md, with real libvirt."""
import pytest
from guests import Guest, give_libvirt, why_no_guests
from hosts import cluster
from typed_pages import Page, machine_shell

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]


def test_a_guest_is_handed_over_saved_and_moved_without_a_reboot() -> None:
    with cluster(2) as (n1, n2), Page("how-to/run-a-virtual-machine.md",
                                      varying=[r"\d+(?=\.saved)"]) as page:
        on_n1, on_n2 = machine_shell(n1.machine.try_run), machine_shell(n2.machine.try_run)
        give_libvirt([n1, n2])
        guest = Guest([n1, n2], "mail")
        n1.sh(f"virsh define {guest.xml}")

        page.type(on_n1, "virsh undefine")
        page.type(on_n2, "group create")
        page.type(on_n2, "--node n1")
        guest.wait_until_it_counts()

        page.type(on_n2, "group offline")
        page.type(on_n2, "ls /shared/states")
        assert not guest.pids(n1)
        page.type(on_n2, "--node n2")
        guest.wait_until_it_counts()
        assert guest.pids(n2)

        page.type(on_n2, "group move")
        page.type(on_n1, "virsh domstate")
        guest.wait_until_it_counts()
        assert not guest.pids(n2) and guest.boots() == 1
