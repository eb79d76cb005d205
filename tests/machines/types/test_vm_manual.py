"""Types in docs/how-to/run-a-virtual-machine.md, with real libvirt."""
import pytest
from guests import Guest, give_libvirt, why_no_guests
from hosts import cluster
from typed_pages import Page, machine_shell

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())]


def test_a_guest_is_handed_over_moved_saved_changed_and_handed_back() -> None:
    with cluster(2) as (n1, n2), Page("how-to/run-a-virtual-machine.md",
                                      varying=[r"resource-\d+-\d+/guest\.\d+", "<uuid>.*"]) as page:
        on_n1, on_n2 = machine_shell(n1.machine.try_run), machine_shell(n2.machine.try_run)
        give_libvirt([n1, n2])
        guest = Guest([n1, n2], "mail")
        n1.sh(f"virsh define {guest.xml}; virsh start mail")
        guest.wait_until_it_counts()

        page.type(on_n2, "guest adopt")
        page.type(on_n2, "group move")
        guest.wait_until_it_counts()
        assert guest.pids(n2) and not guest.pids(n1)

        page.type(on_n2, "group offline")
        page.type(on_n2, "ls /shared/states")
        assert not guest.pids(n2)
        page.type(on_n2, "--node n1")
        page.type(on_n1, "virsh domstate")
        guest.wait_until_it_counts()
        assert guest.boots() == 1

        page.type(on_n1, "virsh desc")
        page.type(on_n2, "guest diff", repeat=True)
        page.type(on_n2, "resource restart")
        guest.wait_until_it_counts()
        assert "Mail server" in n1.sh("virsh desc mail --live --title")

        page.type(on_n2, "guest release")
        guest.wait_until_it_counts()
        assert guest.boots() == 2 and guest.pids(n1)
