"""Talks to programs/make_groups.c, a Windows program that stays connected."""

import contextlib
import threading

from wine import PROGRAMS, TIMEOUT_S


class GroupMaker:
    """Each call returns the code, and a name or a message."""

    def __init__(self, process):
        self.process = process

    def answer(self):
        line = self.process.stdout.readline()
        assert line, "the program has crashed or hung"
        code, _, text = line.strip().partition(" ")
        return int(code), text

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        return self.answer()

    def create(self, name):
        return self.ask(f"create {name}")

    def notice(self, seconds=TIMEOUT_S / 2):
        return self.ask(f"notice {int(seconds * 1000)}")


@contextlib.contextmanager
def group_maker(wine, file):
    """Also asserts that the program closes its handles and exits."""
    with wine.popen(wine.compile(PROGRAMS / "make_groups.c"), file=file) as process:
        watchdog = threading.Timer(2 * TIMEOUT_S, process.kill)
        watchdog.start()
        try:
            maker = GroupMaker(process)
            assert maker.answer() == (0, "")
            yield maker
            process.stdin.close()
            assert process.wait() == 0
        finally:
            watchdog.cancel()
            process.kill()
