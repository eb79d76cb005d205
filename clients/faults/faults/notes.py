"""In which directory it is noted what is broken of containers that others started.

There is one for each cluster. It is found by the containers that it speaks of, so all commands
know of the same faults, whether a cluster is named by its project, by labels or by containers.
"""

import contextlib
import itertools
import os
import pathlib
import re
import stat
from typing import Any, Optional

from .engine import PROJECT, name_of
from .errors import FaultError
from .freezer import Details
from .state import State

ROOT = pathlib.Path("/tmp")
PREFIX = "holdfast-faults-"
NO_NETWORKS = ("", "default", "bridge", "host", "none")  # Of one cluster alone.


def is_ours(folder: pathlib.Path) -> bool:
    """In /tmp anybody could have made it."""
    there = folder.lstat()
    return stat.S_ISDIR(there.st_mode) and there.st_uid == os.geteuid()


def kept() -> dict[pathlib.Path, dict[str, Any]]:
    """What is noted now, by directory. A cluster that `up` made can be in one of them, too."""
    found = {}
    for folder in sorted(ROOT.glob(f"{PREFIX}*")):
        with contextlib.suppress(FaultError, OSError):  # Nothing noted; removed meanwhile.
            if is_ours(folder):
                found[folder] = {"made": True, "labels": [], "names": [], **State(folder).read()}
    return found


def containers_in(noted: dict[str, Any]) -> set[str]:
    return {place[0] for place in noted["nodes"].values()} if not noted["made"] else set()


def called(name: str) -> pathlib.Path:
    return ROOT / (PREFIX + re.sub(r"[^\w.-]", "_", name))


def folder_of(labels: list[str], names: list[str], found: list[Details]) -> Optional[pathlib.Path]:
    """Where something is noted of the containers that were found by labels and names; or, if none
    is there any more, of those that were. None if nothing is."""
    containers = {*names, *map(name_of, found)}
    for folder, noted in kept().items():
        named_so = [noted["labels"], noted["names"]] == [labels, names]
        if containers & containers_in(noted) or (named_so and (noted["made"] or not found)):
            return folder
    for label in labels if not found else ():
        key, _, project = label.partition("=")
        if key == PROJECT and called(project).is_dir():
            return called(project)
    return None


def new_folder(found: list[Details], nodes: dict[str, Any]) -> pathlib.Path:
    """For nodes of which nothing is noted, in the containers that were found: named after what
    the cluster's containers have in common, so that its other nodes come into the same one."""
    projects = {d["Config"]["Labels"].get(PROJECT) or "" for d in found}
    networks = {d["HostConfig"]["NetworkMode"] for d in found}
    name = "-".join(sorted(map(name_of, found)))
    for common, none in ((networks, NO_NETWORKS), (projects, ("",))):
        if len(common) == 1 and not common & {*none}:
            name, = common
    noted = kept()
    for i in itertools.count(1):
        folder = called(name if i == 1 else f"{name}-{i}")
        there = noted.get(folder)
        if not there or not (there["made"] or {*there["nodes"]} & {*nodes}):  # Of another cluster.
            return folder
    raise AssertionError
