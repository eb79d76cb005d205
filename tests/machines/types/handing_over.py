"""Runs `holdfast init` on a machine, and does what it prints, as its reader would."""
import dataclasses
import re
import tomllib
from typing import Any

from hosts import Host, wait_for

FILE = "/root/proposed.toml"
STEP = re.compile(r"^\d+\. On (?P<where>[^,]+),.*\n(?: {3,4}\S.*\n)*"
                  r"(?P<script>(?: {7}.*\n)*)", re.M)


@dataclasses.dataclass
class Proposed:
    definition: str
    said: str  # On standard error.

    def says(self, words: str) -> bool:
        """Whether both the command and the file's comments have these words."""
        comments = " ".join(line[1:] for line in self.definition.splitlines() if line[:1] == "#")
        return all(words in " ".join(text.split()) for text in (self.said, comments))

    def data(self) -> list[str]:
        return sorted(re.findall(r"(?m)^(/.*)\scounts\sas\sdata", self.said))

    def resources(self, group: str) -> dict[str, Any]:
        tables: dict[str, Any] = tomllib.loads(self.definition)["group"][group]["resource"]
        return tables

    def script(self, words: str) -> str:
        """The commands of the one step that has these words in them."""
        found: str
        found, = (step["script"] for step in STEP.finditer(self.said) if words in step["script"])
        return found


def try_init(host: Host, words: str) -> tuple[int, Proposed]:
    watch = "" if "--watch" in words else "--watch 0"
    done = host.machine.try_run("sh", "-c", f"holdfast init {words} {watch} >{FILE}")
    proposed = Proposed(host.path(FILE).read_text(), done.stderr)
    print(f"# holdfast init {words}\n{proposed.said}\n{proposed.definition}", flush=True)
    return done.returncode, proposed


def init(host: Host, words: str) -> Proposed:
    status, proposed = try_init(host, words)
    assert status == 0, proposed.said
    return proposed


def refusal(host: Host, words: str) -> str:
    status, proposed = try_init(host, words)
    assert status != 0 and proposed.definition == ""
    return " ".join(proposed.said.split())


def follow_steps(nodes: list[Host], proposed: Proposed) -> None:
    """Types the printed commands, up to the drill. init has run on the first node."""
    places = {"every node": nodes, "the other nodes": nodes[1:], nodes[0].name: nodes[:1]}
    scripts = [(step["where"], step["script"].strip()) for step in STEP.finditer(proposed.said)]
    for where, script in scripts:
        if " drill " in script:
            # A reader is slower than the standbys, which check a guest again once it is adopted.
            wait_for(lambda: "Failed" not in nodes[0].holdfast("what-if", "node-down", where),
                     "the standbys are ready", 120)
            script += " --yes --settle 2"
        for node in places[where] if script else []:
            done = node.machine.try_run("bash", "-c", script)
            print(f"{node.name}# {script}\n{done.stdout}{done.stderr}", flush=True)
            assert done.returncode == (5 if "holdfast plan" in script else 0), done.stderr
    assert "passed the drill" in done.stdout


def delete_groups(node: Host) -> None:
    for group in reversed(node.ask("group", "list")):
        if not group.get("set"):
            node.holdfast("group", "delete", group["name"], "--with-resources", "--yes")
