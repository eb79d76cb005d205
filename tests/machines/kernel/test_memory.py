"""The kernel's out-of-memory killer, with the unit's cgroup as systemd makes it."""

import pytest
from guest import why_not
from machines import wait_for
from nodes import ask, daemon_of, owner_of, service_on
from trios import Trio

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())
UNIT = "holdfastd.service"
# Takes whatever there is, but only once there is a file /tmp/go, and only once.
GREEDY = "until rm /tmp/go 2>/dev/null; do sleep 1; done; exec tail /dev/zero"


def killed(trio: Trio) -> int:
    """How many processes of the unit the kernel has ended for want of memory."""
    events = trio.n3.run("cat", f"/sys/fs/cgroup/system.slice/{UNIT}/memory.events")
    return int(events.partition("oom_kill ")[2].split()[0])


@pytest.mark.parametrize("limit", ["150M", "infinity"], ids=["of the unit", "of the machine"])
def test_want_of_memory_ends_one_service_alone(trio: Trio, limit: str) -> None:
    n1, _, n3 = trio
    n1.run("holdfast", "group", "create", "memory")
    for name, line in (("modest", "exec sleep 86400"), ("greedy", GREEDY)):
        n1.run("holdfast", "resource", "create", f"memory/{name}", "--type", "process",
               f"CommandLine={line}")
    n1.run("holdfast", "group", "online", "memory", "--node", "n3", "--wait")
    n3.run("systemctl", "set-property", "--runtime", UNIT, f"MemoryMax={limit}")
    daemon, monitor = daemon_of(n3), n3.run("cat", "/var/lib/holdfast/monitor.pid")
    modest = service_on(n3)
    before = killed(trio)

    n3.run("touch", "/tmp/go")
    wait_for(lambda: killed(trio) > before, "the kernel has ended what wants too much", 90)

    def again() -> bool:
        greedy = ask(n1, "resource", "show", "memory/greedy")
        return (greedy["state"], greedy["restarts"]) == ("Online", 1)
    wait_for(again, "it was started again", 60)
    assert killed(trio) == before + 1
    assert daemon_of(n3) == daemon
    assert n3.run("cat", "/var/lib/holdfast/monitor.pid") == monitor
    assert service_on(n3) == modest
    assert owner_of(n1, "memory") == "n3"
    n1.run("holdfast", "group", "offline", "memory", "--wait")
    for name in ("modest", "greedy"):
        n1.run("holdfast", "resource", "delete", f"memory/{name}")
    n1.run("holdfast", "group", "delete", "memory")
    n3.run("systemctl", "set-property", "--runtime", UNIT, "MemoryMax=infinity")
