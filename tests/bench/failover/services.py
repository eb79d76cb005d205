"""How long real services are away, from their last answer to the next: the cases "services" and
"guests" of tests/bench/bench-failover. Three machines in namespaces (tests/lib/hosts.py), the
default profile.

PostgreSQL runs with DiskFencing=none on ext4 on an in-memory loop device, with one commit every
20 ms. The guests are emulated, and print a line every 55 ms. Each has a twin that only virsh moves.
The twins take turns, on the same route, so that a change of the machine's load affects both.
Holdfast migrates with its defaults, through its encrypted tunnel, and virsh over plain TCP."""
import statistics
import threading
import time
from collections.abc import Callable

import database_faults as faults
from guests import SHARED, Guest, give_libvirt, why_no_guests, with_used_memory
from hosts import Host, cluster, why_not

LOOK_S = 0.005
FILLED_MIB = 512
REWRITTEN_MIB = 256
BARE_STATE = f"{SHARED}/bare.state"
# The goals for Holdfast's median downtime, from that of plain libvirt in the same run.
SAVE_FACTOR = 1.1
MIGRATION_FACTOR = 0.6  # For a guest with memory in use.
MIGRATION_EXTRA_S = 0.1  # For one without: libvirt has no downtime limit to use up.
# Prints the nanoseconds from the mount to PostgreSQL's first answer.
BARE_POSTGRES = f"""
began=$(date +%s%N)
mount /dev/sdx /srv/db
runuser -u postgres -- {faults.PG_BIN}/postgres -D /srv/db/data >/dev/null 2>&1 &
until {faults.PG_BIN}/pg_isready -q; do sleep 0.005; done
echo $(($(date +%s%N) - began))
kill -INT $(head -n 1 /srv/db/data/postmaster.pid); wait; umount /srv/db
"""


def show(title: str, seconds: list[float], target_s: float | None = None) -> None:
    median = statistics.median(seconds)
    line = f"  {title:44s}" + "".join(
        f"{1000 * s:8.0f}" for s in (min(seconds), median, max(seconds)))
    if target_s is not None:
        line += f"   median within {1000 * target_s:.0f} {'PASS' if median <= target_s else 'FAIL'}"
    print(line, flush=True)


def postgresql(runs: int) -> None:
    # The fake SCSI disk is so slow that it would dominate the figures.
    with faults.running(faults.NATIVE, reserved=False) as database:
        for fault in (faults.power_cut, faults.move):
            for _ in range(runs):
                database.suffer(fault)
        node = database.owner()
        node.holdfast("group", "offline", "db", "--wait")
        bare = [int(node.sh(BARE_POSTGRES)) / 1e9 for _ in range(runs)]
        node.holdfast("group", "online", "db", "--wait")
    show("PostgreSQL, disk and address: power cut", database.away["power_cut"], 3.0)
    show("PostgreSQL, disk and address: moved", database.away["move"], 1.5)
    show("  bare: mounted and started by hand", bare)


def longest_silence(guest: Guest, act: Callable[[], object]) -> float:
    """The longest time between two lines of the guest's console, around `act`."""
    console = guest.living_host().path(f"{SHARED}/{guest.name}.console")
    times = [time.monotonic()]
    done = threading.Event()

    def watch() -> None:
        size = console.stat().st_size
        while not done.wait(LOOK_S):
            if (now := console.stat().st_size) != size:
                size = now
                times.append(time.monotonic())
    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        act()
        guest.wait_until_it_counts()
    finally:
        done.set()
        watcher.join()
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def save_with_virsh(guest: Guest, source: Host, target: Host) -> None:
    """One virsh does both steps, so that the start of a second one is not counted as downtime."""
    source.sh(f"virsh -q -c qemu:///system 'save {guest.name} {BARE_STATE}; "
              f"connect qemu+tcp://{target.address}/system; restore {BARE_STATE}'")


def migrate_with_virsh(guest: Guest, source: Host, target: Host) -> None:
    source.sh(f"virsh -q -c qemu:///system migrate --live {guest.name} "
              f"qemu+tcp://{target.address}/system tcp://{target.address}")


def start_managed(nodes: list[Host], name: str, changes: dict[str, str]) -> Guest:
    """Starts a guest on n1, in a group of its name, and hands it over to the cluster."""
    n1, guest = nodes[0], Guest(nodes, name, changes)
    n1.holdfast("group", "create", name)
    n1.holdfast("resource", "create", f"{name}/vm-{name}", "--type", "vm", f"Domain={guest.xml}",
                f"StatePath={guest.state_path}")
    n1.holdfast("group", "online", name, "--node", n1.name, "--wait")
    guest.wait_until_it_counts()
    n1.holdfast("guest", "adopt", f"vm-{name}")
    return guest


def move(guest: Guest, target: Host, instruction: str) -> None:
    target.holdfast("group", "move", guest.name, "--to", target.name, "--set", f"vm={instruction}",
                    "--wait")


def twins(nodes: list[Host], filled_mib: int) -> tuple[Guest, Guest]:
    """Starts two equal guests on n1: one in a group of its name, and one that only libvirt has."""
    n1 = nodes[0]
    changes = with_used_memory(n1, filled_mib) if filled_mib else {}
    managed = start_managed(nodes, f"managed{filled_mib}", changes)
    bare = Guest(nodes, f"bare{filled_mib}", changes)
    n1.sh(f"virsh -q -c qemu:///system create {bare.xml}")
    bare.wait_until_it_counts()
    return managed, bare


def compare_moves(nodes: list[Host], filled_mib: int, runs: int) -> None:
    managed, bare = twins(nodes, filled_mib)
    n1, title = nodes[0], f"{filled_mib} MiB in use" if filled_mib else "2 MB guest"
    routes = ((nodes[turn % 3], nodes[(turn + 1) % 3]) for turn in range(2 * runs))

    def play(instruction: str,
             with_virsh: Callable[[Guest, Host, Host], None]) -> tuple[list[float], list[float]]:
        ours, plain = [], []
        for _ in range(runs):
            source, target = next(routes)
            ours.append(longest_silence(managed, lambda: move(managed, target, instruction)))
            plain.append(longest_silence(bare, lambda: with_virsh(bare, source, target)))
            if instruction == "save":
                # libvirt leaves out pages of zeros, so the file shows how much memory is in use.
                state = n1.path(BARE_STATE)
                assert state.stat().st_size >= filled_mib << 20, "the guest's memory is not in use"
                state.unlink()
        return ours, plain

    ours, plain = play("save", save_with_virsh)
    show(f"{title}: moved by saving", ours, SAVE_FACTOR * statistics.median(plain))
    show("  bare: virsh save and restore", plain)
    ours, plain = play("live-migrate", migrate_with_virsh)
    show(f"{title}: migrated live", ours, MIGRATION_FACTOR * statistics.median(plain)
         if filled_mib else statistics.median(plain) + MIGRATION_EXTRA_S)
    show("  bare: virsh migrate --live", plain)
    assert (managed.boots(), bare.boots()) == (1, 1), "a guest has booted again"
    n1.holdfast("group", "offline", managed.name, "--set", "vm=turn-off", "--wait")
    nodes[2 * runs % 3].sh(f"virsh -q -c qemu:///system destroy {bare.name}")


def migrate_busy_guest(nodes: list[Host], runs: int) -> None:
    """It has no twin: at libvirt's defaults, such a guest migrates only over a very fast link."""
    guest = start_managed(nodes, "busy", with_used_memory(nodes[0], FILLED_MIB, REWRITTEN_MIB))
    pauses, durations = [], []
    for turn in range(runs):
        began = time.monotonic()
        # With this instruction, the move fails unless the guest migrates.
        pauses.append(longest_silence(
            guest, lambda: move(guest, nodes[(turn + 1) % 3], "live-migrate")))
        durations.append(time.monotonic() - began)
    assert guest.boots() == 1, "the guest has booted again"
    show(f"{REWRITTEN_MIB} MiB being rewritten: migrated live", pauses)
    show("  the whole move", durations)
    print(f"  {'  migrated':44s}{runs:8d} of {runs} times PASS", flush=True)
    nodes[0].holdfast("group", "offline", guest.name, "--set", "vm=turn-off", "--wait")


def guests(runs: int) -> None:
    with cluster(3, lease_ms=None) as nodes:
        give_libvirt(nodes)
        for filled_mib in (0, FILLED_MIB):
            compare_moves(nodes, filled_mib, runs)
        migrate_busy_guest(nodes, runs)


def run(runs: int, with_database: bool) -> None:
    print(f"\nreal services, default profile: ms away{'min':>15s}{'median':>8s}{'max':>8s}")
    parts = [(postgresql, faults.why_no_database())] if with_database else []
    for measure, why in (*parts, (guests, why_no_guests())):
        if why_not() or why:
            print(f"  {measure.__name__}: left out, since {why_not() or why}")
        else:
            measure(runs)
