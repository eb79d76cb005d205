"""What can go wrong with breaking things."""

import pathlib


def in_words(error: BaseException) -> str:
    """The text of an error, for people: of an OSError without its "[Errno 111]"."""
    if not isinstance(error, OSError) or not error.strerror:
        return str(error)
    return f"{error.filename}: {error.strerror}" if error.filename else error.strerror


class FaultError(Exception):
    """Not done: says what, why, and what to do about it."""


class Impossible(FaultError):
    """This machine, user or backend cannot do it at all; the message says why."""


class Wrong(FaultError):
    """Asked for what no cluster has: an unknown word, or a number out of its range."""


class Gone(FaultError):
    """The containers of a cluster that was broken are all gone, and what was noted with them.
    `folder`: where that was."""

    def __init__(self, why: str, folder: pathlib.Path):
        super().__init__(why)
        self.folder = folder
