"""The fault "lack": no node can start a service, and later only some can.

The service has the default policy for failovers and retries. The cluster is not told which nodes
have recovered, so only its timed retries can find them.
"""

import contextlib
import pathlib
import random
import time

from faults import FaultError
from faults.backend import Backend

from .setup import Maker

GROUP = "lacking"
RETRY_SECONDS = 300  # Far below RetryPeriodOnFailure.


class Lacks:
    def __init__(self, cluster: Backend, rng: random.Random, directory: pathlib.Path) -> None:
        """All services must be able to read `directory`."""
        self.maker = Maker(cluster, rng, None)
        self.directory = directory
        self.recovering: list[str] = []
        gate = f"[ -e {directory}/device-$HOLDFAST_NODE ]"
        self.maker.change("group.create", name=GROUP)
        self.maker.change("resource.create", name=f"{GROUP}-a", group=GROUP, type="process",
                          properties={"CommandLine": f"{gate} && exec sleep 9999",
                                      "ReadyCommand": gate, "RestartDelay": 0})

    def wait(self, state: str) -> None:
        end = time.monotonic() + RETRY_SECONDS
        while (group := self.maker.read("group.get", name=GROUP))["state"] != state:
            if time.monotonic() > end:
                raise FaultError(f"{GROUP} is not {state} after {RETRY_SECONDS} s: {group}")
            time.sleep(0.1)

    def begin(self, nodes: list[str]) -> None:
        """Needs a quorum. `nodes` get the device when the episode is healed."""
        self.maker.change("group.online", name=GROUP)
        self.recovering = nodes
        self.wait("Failed")

    def end(self) -> None:
        if not self.recovering:
            return
        with contextlib.ExitStack() as stack:
            for node in set(self.recovering):
                device = self.directory / f"device-{node}"
                device.touch()
                stack.callback(device.unlink)
            self.wait("Online")
            self.maker.change("group.offline", name=GROUP)
            self.wait("Offline")
        self.recovering = []

    def close(self) -> None:
        self.maker.caller.close()
