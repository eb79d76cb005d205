"""Somebody's own cluster with its own services, broken at random and judged: the verb `random`
of clients/faults/faults/command.py.

The plan comes from the seed alone (plan.py). While it is played, watch.py sees where the groups
run, and clients (load.py) call through all nodes, on groups of their own that are gone at the
end. Whatever happens, all is healed.
"""

import contextlib
import pathlib
import random
import shutil
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, Optional

from faults import FaultError, Impossible, claim
from faults.identities import User
from faults.rpc import Broken, Refused, ask

from . import verdict
from .chronicle import Chronicle
from .history import History
from .load import Caller, Gone, Objects, Worker
from .nemesis import Nemesis
from .plan import Episode, gentle, has
from .progress import Progress
from .revocation import Revocations
from .setup import Maker
from .watch import PROBE_SECONDS, Watch

OURS = "holdfast-faults-"  # The groups that the clients work on begin so.
REST_SECONDS = 90
PLAYED = "the plan was played to its end"
INTERRUPTED = "interrupted"
# What is made unless others are named: faults that any service is to survive.
USUAL = ("kill", "kill_daemon", "stop", "freeze", "freeze_daemon", "partition", "drop",
         "slow_disk", "clock")
# Which verb each kind needs, for whether it can be had at all.
VERBS = {"slow_disk": "disk", "hang_disk": "disk", "full_disk": "disk", "fail_disk": "disk",
         "partition": "partition", "drop": "drop", "late_words": "drop", "clock": "clock",
         "kill": "kill", "kill_programs": "kill", "stop": "stop", "replace": "replace",
         "settings": "settings", "rewind": "rewind", "memory": "memory", "corrupt": "corrupt",
         "delete_log": "replace"}  # Only where a node that has lost its log can be replaced.


class Wish(NamedTuple):
    """What the user asks for."""
    seed: str
    minutes: float
    kinds: Optional[list[str]]
    groups: list[str]
    probes: dict[str, str]
    longest_gap: float
    clients: int


class Check(NamedTuple):
    """One claim of the verdict, and what speaks against it."""
    name: str
    wrong: list[str]
    notes: list[str] = []


class Quarantine(NamedTuple):
    """The nodes that took no groups before the faults, and after them."""
    before: list[str]
    after: list[str]

    def wrong(self) -> list[str]:
        return [f"{node} was quarantined and takes no groups: `holdfast node resume {node}` lifts "
                "the quarantine" for node in self.after if node not in self.before]

    def notes(self) -> list[str]:
        return [f"{node} is in quarantine, as it was before the faults" for node in self.after
                if node in self.before]


class Result(NamedTuple):
    wish: Wish
    kinds: list[str]
    seconds: float
    faults: list[dict[str, Any]]  # As they were made: at which second, kind, nodes, options.
    gaps: dict[str, float]
    calls: int
    checks: list[Check]
    events: list[dict[str, Any]]  # Of the groups that were judged.
    gaps_at: dict[str, float]  # At which second the longest gap of each began.

    def is_good(self) -> bool:
        return not any(check.wrong for check in self.checks)


def may_have_users(cluster: Any) -> bool:
    """Nobody is let into a cluster that others have made: its clients use the Unix sockets."""
    return bool(cluster.state.read().get("made", True) and cluster.is_secured())


def kinds_for(cluster: Any, asked: Optional[list[str]]) -> list[str]:
    """The usual kinds that this cluster can have; those that were asked for, or Impossible."""
    found = []
    for kind in asked or USUAL:
        try:
            cluster.possible(VERBS.get(kind, ""))
            if kind == "rekey":
                cluster.check_secured("key rotation")
            if kind == "revoke" and not may_have_users(cluster):
                raise Impossible("revoke needs a secured cluster that `up` has made")
            found.append(kind)
        except Impossible:
            if asked:
                raise
    return found


def planned(cluster: Any, wish: Wish) -> tuple[list[str], list[Episode]]:
    kinds = kinds_for(cluster, wish.kinds)
    return kinds, gentle(wish.seed, sorted(cluster.names), wish.minutes * 60, kinds)


def lines(episodes: list[Episode]) -> list[str]:
    """The plan as it is printed: seconds into an episode, and what happens."""
    found = []
    for number, e in enumerate(episodes, 1):
        found += [f"{number:3} {f.at:6.2f} {f.kind} {','.join(f.target)}" +
                  "".join(f" {k}={v}" for k, v in f.options.items()) for f in e.faults]
        found.append(f"{number:3} {e.seconds:6.2f} heal")
    return found


# ---------------------------------------------------------------- before and after

def groups_of(cluster: Any) -> list[dict[str, Any]]:
    """As the first node that answers has them."""
    why = "no node runs"
    for node in cluster.names:
        try:
            found: list[dict[str, Any]] = ask(cluster.socket(node), "group.list", 10)
            return found
        except (Broken, Refused) as e:
            why = f"{node}: {e}"
    raise FaultError(f"no node of the cluster answers ({why}); {cluster.tool} status shows more")


def check_unbroken(cluster: Any) -> None:
    """FaultError for faults that waiting does not end. Asks no node: a broken one takes long."""
    wrong = [f"{node} is {kind}" for kind, node, _ in cluster.faults()
             if kind in ("down", "frozen")]
    wrong += [f"{node} is cut off" for node in cluster.cut_off()]
    if wrong:
        refuse_broken(cluster, wrong)


def refuse_broken(cluster: Any, wrong: list[str]) -> None:
    raise FaultError(f"the cluster is unhealthy before any fault: {'; '.join(wrong)}. Fix that "
                     f"first: {cluster.tool} heal")


def check_names(cluster: Any, wish: Wish) -> None:
    """FaultError if a group that the user names is not there, as far as a node answers."""
    if not wish.groups and not wish.probes:
        return
    try:
        there = [g["name"] for g in groups_of(cluster) if not g["name"].startswith(OURS)]
    except FaultError:
        return
    for name in [*wish.groups, *wish.probes]:
        if name not in there:
            raise FaultError(f"there is no group {name} in this cluster; there are: "
                             f"{', '.join(there) or 'none'}")


def check_online(cluster: Any, wish: Wish) -> None:
    """FaultError if a group that the user names does not run, and will not by waiting."""
    named = {*wish.groups, *wish.probes}
    for group in groups_of(cluster) if named else ():
        wanted = group["state"] != "Failed" and group["persistent"] != "Offline"
        if group["name"] in named and group["state"] != "Online" and not wanted:
            refuse_idle(group["name"], group["state"])


def check_probe(cluster: Any, group: str, command: str, seconds: float) -> None:
    """FaultError unless the probe finds the group on exactly one node. A service that is still
    starting gets `seconds`."""
    end = time.monotonic() + seconds
    while True:
        statuses = {node: cluster.inside(node, command) for node in cluster.names}
        found = sum(status == 0 for status in statuses.values())
        if found == 1:
            return
        missing = set(statuses.values()) <= {126, 127}
        if found or missing or time.monotonic() > end:
            said = ", ".join(f"{status} on {node}" for node, status in statuses.items())
            raise FaultError(f"the probe of {group} must exit with status 0 on one node only, but "
                             f"before any fault it exits with {said}" +
                             ("; the shell of the nodes cannot run its program" if missing else ""))
        time.sleep(PROBE_SECONDS)


def refuse_idle(group: str, state: str) -> None:
    raise FaultError(f"group {group} is {state}; it must be Online to be checked: holdfast group "
                     f"online {group}")


def sweep(cluster: Any) -> None:
    """Remove the groups and users of these clients, also those that an earlier run has left."""
    caller = Caller(cluster.names, cluster.socket, random.Random(0))
    with contextlib.closing(caller), told_as_fault(cluster):
        for group in groups_of(cluster):
            if not group["name"].startswith(OURS):
                continue
            caller.call("group.offline", 30, True, name=group["name"])
            while caller.call("group.get", 30, False, name=group["name"])[0]["state"] != "Offline":
                time.sleep(0.05)
            for resource in caller.call("resource.list", 30, False, group=group["name"])[0]:
                caller.call("resource.delete", 30, True, name=resource["name"])
            caller.call("group.delete", 30, True, name=group["name"])
        if may_have_users(cluster):
            for entry in caller.call("access.list", 30, False)[0]["entries"]:
                if entry["name"].startswith(OURS):
                    caller.call("access.remove", 30, True, name=entry["name"])


@contextlib.contextmanager
def told_as_fault(cluster: Any) -> Iterator[None]:
    try:
        yield
    except (Refused, Gone) as e:
        why = f"no answer to {e} in time" if isinstance(e, Gone) else e
        raise FaultError(f"groups {OURS}* of the clients are left: {why}. The next run, or "
                         f"{cluster.tool} heal, removes them") from e


def make_objects(cluster: Any) -> Objects:
    """What the clients call."""
    plain, worked = f"{OURS}r", f"{OURS}g"
    maker = Maker(cluster, random.Random(0), None)
    with contextlib.closing(maker.caller):
        maker.plain(plain, f"{OURS}a")
        maker.plain(worked, f"{OURS}b")
    return Objects((worked,), (), (f"{OURS}l",), (plain, worked))


# ---------------------------------------------------------------- the run

class Run:
    def __init__(self, cluster: Any, wish: Wish, folder: pathlib.Path,
                 say: Callable[[str], None]):
        self.cluster, self.wish, self.folder, self.say = cluster, wish, folder, say
        self.workers: list[Worker] = []
        self.ended: list[str] = []  # Why not all of the plan was played.

    def chosen(self) -> list[str]:
        """The groups that are to run all the time."""
        groups = {g["name"]: g["state"] for g in groups_of(self.cluster)}
        wanted = self.wish.groups or [n for n, state in groups.items() if state == "Online"]
        for name in [*wanted, *self.wish.probes]:
            if groups.get(name) != "Online":
                refuse_idle(name, groups.get(name, "not there"))
        return sorted({*wanted, *self.wish.probes})

    def wait(self, seconds: float) -> None:
        for worker in self.workers:
            if worker.fault:
                raise worker.fault
        if seconds > 0:
            time.sleep(seconds)

    def load(self, history: History) -> None:
        if not self.wish.clients:
            return
        objects = make_objects(self.cluster)
        where = User(self.cluster, f"{OURS}clients", self.folder / "logins").door \
            if may_have_users(self.cluster) else self.cluster.socket
        for i in range(self.wish.clients):
            self.workers.append(Worker(i + 1, self.wish.seed, self.cluster.names, where, objects,
                                       history))
            self.workers[-1].start()

    def unload(self) -> None:
        for worker in self.workers:
            worker.stopping.set()
        for worker in self.workers:
            worker.join(60)

    def play(self) -> Result:
        kinds, episodes = planned(self.cluster, self.wish)
        wrong = verdict.rest(self.cluster, 10, ())
        if wrong:
            refuse_broken(self.cluster, wrong)
        sweep(self.cluster)
        groups = self.chosen()
        for group, command in self.wish.probes.items():
            check_probe(self.cluster, group, command, self.wish.longest_gap)
        before = self.cluster.quarantined()
        with contextlib.ExitStack() as stack:
            history = stack.enter_context(contextlib.closing(
                History(self.folder / "history.jsonl")))
            nemesis = stack.enter_context(contextlib.closing(
                Nemesis(self.cluster, episodes, self.folder / "events.jsonl", "")))
            watch = Watch(self.cluster, groups, self.wish.probes, lambda: list(nemesis.frozen),
                          nemesis.woken)
            progress = Progress(self.say)
            nemesis.tell = progress
            chronicle = Chronicle(self.cluster, groups, progress.tell)
            began = time.monotonic()
            chronicle.start()
            watch.start()
            try:
                self.cluster.quarantine_off()
                self.load(history)
                if has(episodes, "revoke"):
                    nemesis.revocations = Revocations(self.cluster, self.folder / "logins",
                                                      f"{OURS}visitor")
                nemesis.run(self.wait, float("inf"))
            except FaultError as e:
                self.ended.append(str(e))
            except KeyboardInterrupt:
                self.ended.append(INTERRUPTED)
                self.say("interrupted: healing all faults, then checking the results")
            finally:
                self.unload()
                if nemesis.revocations:
                    nemesis.revocations.close()
                healed = self.heal(nemesis)
                if (self.workers or nemesis.revocations) and not healed:
                    try:
                        sweep(self.cluster)
                    except FaultError as e:
                        healed.append(str(e))
            seconds = time.monotonic() - began
            whole = healed or verdict.rest(self.cluster, REST_SECONDS, ())
            watch.stop()
            chronicle.stop()
            checks = self.judge(nemesis, watch, history, whole,
                                Quarantine(before, self.cluster.quarantined()))
        return Result(self.wish, kinds, seconds, made(nemesis), watch.gaps, len(history.calls),
                      checks, chronicle.events,
                      {group: at - began for group, at in watch.gap_began.items()})

    def heal(self, nemesis: Nemesis) -> list[str]:
        try:
            with contextlib.suppress(FaultError):  # It is tried again.
                nemesis.wake(self.cluster.names)
            self.cluster.heal()
            nemesis.note("healed")
            return []
        except FaultError as e:
            return str(e).splitlines()

    # ------------------------------------------------------------ judging

    def judge(self, nemesis: Nemesis, watch: Watch, history: History,
              whole: list[str], quarantine: Quarantine) -> list[Check]:
        gap = self.wish.longest_gap
        unseen = sorted(set(watch.gaps) - watch.seen)
        gaps = [f"{group} was down for {seconds:.1f} s, and the limit is {gap:g} s"
                for group, seconds in sorted(watch.gaps.items())
                if seconds > gap and group not in unseen]
        gaps += [f"{group} was never seen to run: no process of it has HOLDFAST_GROUP in its "
                 f"environment; name a command that detects where it runs: --probe {group}=COMMAND"
                 for group in unseen]
        clients = [f"client {w.number} failed: {w.fault!r}" for w in self.workers
                   if w.fault or w.is_alive()]
        return [
            Check(PLAYED, self.ended, played(nemesis)),
            Check("no group ran twice at once", watch.wrong(),
                  [*(["no group was Online, so none was watched"] if not watch.gaps else []),
                   *(f"after a thaw, which is allowed: {line}" for line in watch.excused())]),
            Check(f"no group stood still for more than {gap:g} s", gaps),
            Check("the answers of the API are linearizable",
                  clients + list(verdict.linearizable(history.calls, lambda *_: None))),
            Check("the cluster is whole again", nemesis.wrong + whole + quarantine.wrong(),
                  quarantine.notes()),
            Check("all nodes have the same state",
                  [] if whole else list(verdict.digests(self.cluster, 30))),
            *self.judge_identities(nemesis, bool(whole))]

    def judge_identities(self, nemesis: Nemesis, broken: bool) -> Iterator[Check]:
        if nemesis.revocations:
            yield Check("no change of a user was applied after the loss of its rights",
                        nemesis.revocations.wrong(), [str(nemesis.revocations)])
        if "rekey" in nemesis.done:
            yield Check("each change of a key has ended",
                        [] if broken else verdict.keys(self.cluster, 30))


def played(nemesis: Nemesis) -> list[str]:
    """How much of the plan was, and what was not."""
    planned_ones = sum(len(e.faults) for e in nemesis.plan)
    done = sum(nemesis.done.values())
    rest = planned_ones - done - len(nemesis.skipped)
    return [f"{done} of {planned_ones} faults were injected",
            *(f"left out: {kind}: {why}" for kind, why in nemesis.skipped),
            *([f"{rest} were still pending when the run stopped"] if rest else [])]


def made(nemesis: Nemesis) -> list[dict[str, Any]]:
    """The faults that were made, from the record of what happened."""
    found = []
    start = nemesis.events[0]["at"] if nemesis.events else 0
    for event, after in zip(nemesis.events, [*nemesis.events[1:], None]):
        if event["what"] == "fault":
            found.append({"second": round((event["at"] - start) / 1e9, 1), "kind": event["kind"],
                          "nodes": event["nodes"], "options": event["options"],
                          "made": after is not None and after["what"] == "made"})
    return found


def run(cluster: Any, wish: Wish, say: Callable[[str], None]) -> Result:
    """Plays and judges; an interrupt ends only the playing. `say` is told what is done meanwhile.
    FaultError if it could not begin."""
    folder = pathlib.Path(cluster.state.path).parent / claim.FOLDER
    shutil.rmtree(folder, ignore_errors=True)  # Of a run that was killed.
    folder.mkdir()
    try:
        return Run(cluster, wish, folder, say).play()
    finally:
        shutil.rmtree(folder)


def unjudged(wish: Wish, why: str) -> Result:
    """Of a run that could not begin, or was interrupted while it healed or judged."""
    return Result(wish, wish.kinds or [], 0, [], {}, 0, [Check(PLAYED, [why])], [], {})
