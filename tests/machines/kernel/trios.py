"""The machines and settings of the cluster that the fixture `trio` starts."""

from typing import NamedTuple

from guest import Guest
from machines import Machine

LEASE_S = 10  # documented()
WATCHDOG = "/dev/tried"


class Trio(NamedTuple):
    n1: Machine
    n2: Machine
    n3: Guest
