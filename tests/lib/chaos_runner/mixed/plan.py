"""The faults of a mixed run, in the form of ../plan.py. Each is a method of nemesis.py."""

from typing import Any

from chaos.plan import Episode

KINDS: dict[str, tuple[int, list[dict[str, Any]]]] = {
    "kill": (4, [{}]),
    "stop": (2, [{}]),
    "partition": (5, [{}]),
    "unplug": (3, [{}]),
    "freeze": (4, [{}]),
    "freeze_daemon": (2, [{}]),
    "freeze_monitor": (3, [{}]),
    "freeze_drivers": (2, [{}]),
    "kill_daemon": (2, [{}]),
    "kill_monitor": (3, [{}]),
    "kill_guardians": (3, [{}]),
    "kill_drivers": (4, [{}]),
    "kill_programs": (3, [{"restart": True}, {"restart": False}]),
    "hang_libvirt": (4, [{}]),
    "kill_libvirt": (2, [{}]),
    "hang_engine": (2, [{}]),
    "rekey": (2, [{}]),
    "revoke": (2, [{"how": how} for how in ("read", "deny", "remove")]),
    "freeze_all": (4, [{}]),
    "lose_switch": (6, [{}]),
    "lose_packets": (3, [{"share": 0.2}, {"share": 0.5}]),
    "block_udp": (3, [{}]),
    "lose_network": (4, [{"network": 1}, {"network": 2}]),
}
# These kinds are another kind on all machines, whomever the plan names.
EVERYWHERE = {"freeze_all": "freeze", "lose_switch": "unplug"}
# A double needs a lease to end and a guest to start, all within one episode.
STRETCH = 2


def stretched(episodes: list[Episode]) -> list[Episode]:
    return [e._replace(seconds=e.seconds * STRETCH, peace=e.peace * STRETCH) for e in episodes]
