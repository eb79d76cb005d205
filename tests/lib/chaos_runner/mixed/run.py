"""A mixed run and its verdict. ../run.py uses it as it uses its own class Chaos."""

import argparse
import collections
import contextlib
import dataclasses
import json
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from chaos import verdict
from chaos.plan import Episode, has
from chaos.revocation import Revocations
from guests import LIBVIRT
from hosts import DATA

from . import doubles
from .caller import Caller
from .nemesis import Nemesis
from .observer import Observer
from .services import Site, site

REST_SECONDS = 120
PEACE_SECONDS = 10
SEEN_SECONDS = 1.0  # A thing that runs is seen many times in this time.


class Mixed:
    def __init__(self, options: argparse.Namespace, episodes: list[Episode]):
        self.options, self.episodes = options, episodes
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-chaos-"))
        self.wrong: list[str] = []
        self.figures: dict[str, Any] = {}
        self.began = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self.began

    def note(self, what: str, **more: object) -> None:
        line = {"at": round(self.now(), 3), "wall": round(time.time(), 3), "what": what, **more}
        with open(self.dir / "events.jsonl", "a", encoding="utf-8") as file:
            file.write(json.dumps(line) + "\n")

    def sleep_until(self, second: float) -> None:
        time.sleep(max(0.0, second - self.now()))

    # ------------------------------------------------------------------- doing

    def run(self) -> None:
        try:
            with site(self.options.nodes) as place, contextlib.closing(
                    Observer(place.hosts, place.things, self.now, place.off)) as observer:
                try:
                    self.play(place, observer)
                finally:
                    self.save_logs(place, place.names)
                    (self.dir / "lives.json").write_text(json.dumps(
                        [dataclasses.asdict(life) for life in list(observer.lives)], indent=1))
        except (AssertionError, subprocess.SubprocessError) as e:
            raise RuntimeError(str(e)) from e
        self.wrong += verdict.logs(self.dir / "cluster")

    def play(self, place: Site, observer: Observer) -> None:
        if has(self.episodes, "lose_network"):
            place.add_network()
        observer.start()
        place.bring_online()
        revocations = Revocations(place, self.dir / "logins", "visitor")
        nemesis = Nemesis(place, self.options.seed, self.now, self.note, revocations)
        began, played = self.now(), 0
        with contextlib.closing(revocations), \
                contextlib.closing(Caller(place, self.options.seed, self.note)) as caller:
            caller.start()
            for episode in self.episodes:
                start = self.now()
                if start - began > self.options.minutes * 60:
                    break
                for fault in episode.faults:
                    self.sleep_until(start + fault.at)
                    if fault.kind == "kill":  # Its journal and libvirt's log end with a machine.
                        self.save_logs(place, [n for n in place.names if n not in nemesis.open])
                    nemesis.make(fault)
                self.sleep_until(start + episode.seconds)
                nemesis.heal()
                self.recover(place, observer, episode.peace)
                played += 1
        self.wrong += sorted(caller.wrong) + revocations.wrong()
        self.figures["rights"] = str(revocations)
        self.figures.update(seconds=self.now() - began, episodes=played, faults=nemesis.done,
                            calls=caller.calls, accepted=caller.accepted, left_out=place.left_out)
        self.judge(place, observer, nemesis.excuses)

    def recover(self, place: Site, observer: Observer, peace: float) -> None:
        """A peace lasts until all things have been seen, if that is soon: faults that find nothing
        running prove nothing."""
        since, wanted = self.now(), sum(map(len, place.groups.values()))
        time.sleep(peace)
        while peace and len(observer.places(since)) < wanted and self.now() < since + PEACE_SECONDS:
            time.sleep(0.1)

    def save_logs(self, place: Site, names: list[str]) -> None:
        for host in map(place.host, names):
            to = self.dir / "cluster" / host.name
            to.mkdir(parents=True, exist_ok=True)
            with contextlib.suppress(OSError):
                shutil.copy(host.path(f"{DATA}/monitor.log"), to)
                shutil.copytree(host.path(f"{DATA}/resources"), to / "resources",
                                dirs_exist_ok=True, ignore=shutil.ignore_patterns(".*"))
                said = host.machine.try_run(
                    "journalctl", "-q", "-o", "short-precise", "-u", "holdfastd",
                    "--cursor-file=/run/saved.cursor")
                with open(to / "log", "a", encoding="utf-8") as file:
                    file.write(said.stdout)
                shutil.copy(host.path(f"{LIBVIRT}/log/libvirtd.log"), to)

    # ----------------------------------------------------------------- judging

    def rest(self, place: Site) -> list[str]:
        """Asks for all groups until they are Online; gives what is wrong still after that time."""
        end = self.now() + REST_SECONDS
        while True:
            asked = [place.hosts[0].machine.try_run("holdfast", "group", "online", group)
                     for group in place.groups]
            wrong = [done.stderr.partition("\n")[0] for done in asked if done.returncode != 0]
            wrong += verdict.rest(place, 5, at_home=())
            if not wrong or self.now() > end:
                return wrong

    def running(self, place: Site, observer: Observer) -> Iterator[str]:
        """Each thing is where the state says, and nowhere else."""
        for _ in range(10):
            since = self.now()
            time.sleep(SEEN_SECONDS)
            seen = observer.places(since)
            wanted = {thing: [group["owner"]]
                      for group in verdict.ask(place, place.names[0], "group.list")
                      for thing in place.groups.get(group["name"], [])}
            if seen == wanted:
                return
        yield f"there is {seen}, and the state says {wanted}"

    def check_replicas(self, place: Site) -> Iterator[str]:
        """Each node has a copy, and the dependent group is on the primary's node."""
        for host in place.hosts:
            if not host.path("/run/replica.started").exists():
                yield f"the copy on {host.name} is not started"
        owners = {g["name"]: g["owner"] for g in verdict.ask(place, place.names[0], "group.list")}
        if owners["dependent"] != owners["primary"]:
            yield f"the dependent is on {owners['dependent']}, its provider on {owners['primary']}"

    def check_disk(self, place: Site) -> Iterator[str]:
        assert place.disk is not None
        place.hosts[0].holdfast("group", "offline", "data", "--wait", "--timeout", "60")
        owner = place.host(place.hosts[0].ask("group", "show", "data")["owner"])
        done = owner.machine.try_run("e2fsck", "-fn", place.disk.path)
        if done.returncode != 0:
            yield f"the file system is damaged: {done.stdout}"
            return
        rows = owner.machine.run("debugfs", "-R", "cat /rows", place.disk.path)
        tokens = [int(row) for row in rows.replace("\0", "").split()]
        if not tokens or tokens != sorted(tokens):
            yield f"the owners' rows are missing or out of order: {tokens}"

    def judge(self, place: Site, observer: Observer, excuses: list[doubles.Excuse]) -> None:
        began = self.now()
        unrest = self.rest(place)
        self.figures["rest"] = self.now() - began
        self.wrong += unrest + list(verdict.digests(place, 30)) + verdict.keys(place, 30)
        if not unrest:
            self.wrong += self.running(place, observer)
            self.wrong += self.check_replicas(place)
        if not observer.is_alive():
            self.wrong.append("the observer has not lasted")
        observer.close()
        found = list(doubles.doubles(observer.lives, excuses))
        resumed, stale = doubles.resumes(observer.lives)
        self.wrong += [str(d) for d in found if d.excuse is None] + stale
        disk = "not checked"
        if place.disk is not None and not unrest:
            damage = list(self.check_disk(place))
            disk = "damaged" if damage else "e2fsck finds nothing"
            # A reserved disk stays sound even if a frozen machine has kept it mounted.
            if "reservations" not in place.left_out or all(d.older.kind != "mount" for d in found):
                self.wrong += damage
        self.figures.update(
            lives=collections.Counter(life.kind for life in observer.lives), resumed=resumed,
            doubles=sum(d.excuse is None for d in found), disk=disk,
            excused=[f"{d}: {d.excuse.why}" for d in found if d.excuse is not None],
            longest_break=observer.longest_break)

    # ----------------------------------------------------------------- telling

    def tell(self) -> None:
        f = self.figures
        if "lives" in f:
            def counts(counter: dict[str, int]) -> str:
                return ", ".join(f"{kind} {n}" for kind, n in sorted(counter.items()))
            print(f"load       {f['calls']} calls in {f['seconds']:.0f} s, "
                  f"{f['accepted']} accepted")
            print(f"faults     {sum(f['faults'].values())} in {f['episodes']} episodes: "
                  f"{counts(f['faults'])}")
            print(f"rights     {f['rights']}")
            for what, why in f["left_out"].items():
                print(f"left out   {what}: {why}")
            print(f"services   lives: {counts(f['lives'])}; guests resumed {f['resumed']} times")
            print(f"overlap    {f['doubles']}; {len(f['excused'])} that only fencing prevents")
            for line in f["excused"]:
                print(f"           {line}")
            print(f"disk       {f['disk']}")
            print(f"observer   looked away for at most {f['longest_break'] * 1000:.0f} ms")
            print(f"rest       after {f['rest']:.1f} s")
        for line in self.wrong:
            print(f"WRONG      {line[:2000]}")
