"""What a run tells while it goes on: a line for what is broken, and for what is healed."""

import time
from collections.abc import Callable
from typing import Any

from .steps import describe_fault


class Progress:
    """To be called with each event of nemesis.py."""

    def __init__(self, say: Callable[[str], None], episodes: int = 0):
        self.say, self.episodes = say, episodes
        self.began = time.monotonic()
        self.making = ""
        self.broken: list[str] = []
        self.told: set[str] = set()  # By tell_once(), since the last tell().

    def __call__(self, event: dict[str, Any]) -> None:
        if event["what"] == "episode":
            self.tell(f"random faults, round {event['number']} of {self.episodes}")
        elif event["what"] == "fault":
            self.making = describe_fault(event)
            self.broken.append(self.making)  # Maybe half of it, if it fails.
        elif event["what"] == "made":
            self.tell(self.making)
        elif event["what"] == "not done":
            self.broken.remove(self.making)
            self.tell(f"{self.making}: left out")
        elif event["what"] == "healed" and self.broken:
            self.tell(f"healed: {'; '.join(self.broken)}")
            self.broken = []

    def tell(self, words: str) -> None:
        self.told = set()
        self.print(words)

    def tell_once(self, words: str) -> None:
        """For events. A service that fails again and again would bury what the run does."""
        if words not in self.told:
            self.told.add(words)
            self.print(words)

    def print(self, words: str) -> None:
        self.say(f"{time.monotonic() - self.began:5.0f} s  {words}")
