"""What a run tells while it goes on: a line for what is broken, and for what is healed."""

import time
from collections.abc import Callable
from typing import Any


class Progress:
    """To be called with each event of nemesis.py."""

    def __init__(self, say: Callable[[str], None]):
        self.say = say
        self.began = time.monotonic()
        self.making = ""
        self.broken: list[str] = []

    def __call__(self, event: dict[str, Any]) -> None:
        if event["what"] == "fault":
            self.making = " ".join([event["kind"], ",".join(event["nodes"]),
                                    *(f"{k}={v}" for k, v in event["options"].items())])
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
        self.say(f"{time.monotonic() - self.began:5.0f} s  {words}")
