#!/usr/bin/python3
"""Writes calls.py and codes.py of the package from what print_tables.c prints.

  clients/python/generate.py PROGRAM DIR [POSITIONS]

`make generate` runs it. The file POSITIONS has the order in which each call takes its parameters in
an array. New calls and parameters are added to it. What it has is a promise, and is never changed.
"""

import dataclasses
import json
import keyword
import pathlib
import subprocess
import sys
import textwrap

HEAD = "# Written by `make generate` from {}. Do not edit.\n"
# The keys are those of param_type_text().
TYPES = {"true or false": "bool", "an integer": "int", "a string": "str", "a valid name": "str",
         "bytes": "bytes", "a list of strings": "Texts", "a list": "Sequence[Any]",
         "a map": "Mapping[str, Any]"}
# A follower needs a connection of its own: Cluster.follow() makes this call.
BY_HAND = {"events.follow"}


@dataclasses.dataclass
class Param:
    name: str
    required: bool
    type: str

    def declared(self) -> str:
        hint = "Instructions" if self.name == "instructions" else self.type
        return f"{identifier(self.name)}: {hint}" + ("" if self.required else " | None = None")


@dataclasses.dataclass
class Call:
    name: str
    kind: str
    params: list[Param] = dataclasses.field(default_factory=list)


def identifier(name: str) -> str:
    name = name.replace(".", "_")
    return name + "_" if keyword.iskeyword(name) else name


def wrapped(head: str, items: list[str], tail: str) -> str:
    """Returns `head`, the items with commas and `tail`, in lines of at most 100 columns."""
    line = head + ", ".join(items) + tail
    if len(line) <= 100:
        return line + "\n"
    indent = head[:len(head) - len(head.lstrip())]
    return head + "\n" + "".join(f"{indent}    {item},\n" for item in items) + indent + tail + "\n"


def method_of(call: Call) -> str:
    reads = call.kind == "reads"
    params = call.params + [Param("stale", False, "bool")] * reads
    optional = [p.declared() for p in params if not p.required]
    declared = ["self", *(p.declared() for p in params if p.required),
                *(["*", *optional] if optional else [])]
    sent = [f'"{p.name}": {identifier(p.name)}' for p in params]
    result, through = ("Read", "read") if reads else ("Changed", "change")
    return (wrapped(f"    def {identifier(call.name.partition('.')[2])}(", declared,
                    f") -> {result}:")
            + wrapped(f'        return self._{through}("{call.name}", {{', sent, "})"))


def class_of(family: str) -> str:
    return family.title().replace("_", "") + "Calls"


def calls_module(calls: list[Call]) -> str:
    families: dict[str, list[str]] = {}
    for call in calls:
        families.setdefault(call.name.partition(".")[0], []).append(method_of(call))
    own = families.pop("cluster")
    own += [f"    @property\n    def {identifier(name)}(self) -> {class_of(name)}[Read, Changed]:\n"
            f"        return {class_of(name)}(self._read, self._change)\n" for name in families]
    text = HEAD.format("api/calls.def") + textwrap.dedent('''\
        """One method for each call. docs/api/calls.md says what they do and answer."""

        from collections.abc import Mapping, Sequence
        from typing import Any

        from .family import Changed, Family, Instructions, Kind, Read, Texts

        KINDS = {
        ''')
    text += "".join(f'    "{call.name}": Kind.{call.kind.upper()},\n' for call in calls) + "}\n"
    for name, methods in [*families.items(), ("cluster", own)]:
        text += f"\n\nclass {class_of(name)}(Family[Read, Changed]):\n" + "\n".join(methods)
    return text


def codes_module(codes: list[list[str]]) -> str:
    text = HEAD.format("base/error_list.h")
    text += '"""The error codes, which are those of Windows."""\n\nimport enum\n\n\n'
    text += "class Code(enum.IntEnum):\n"
    text += "".join(f"    {name} = {number}\n" for name, number, _ in codes) + "\n\nTEXTS = {\n"
    for _, number, meaning in codes:
        lines = textwrap.wrap(meaning, 80, drop_whitespace=False)
        glue = "\n" + " " * len(f"    {number}: ")
        text += f"    {number}: {glue.join(json.dumps(line) for line in lines)},\n"
    return text + "}\n"


def read_tables(program: str) -> tuple[list[Call], list[list[str]]]:
    calls: list[Call] = []
    codes = []
    for line in subprocess.check_output([program], text=True).splitlines():
        what, *fields = line.split("\t")
        if what == "call":
            calls.append(Call(fields[0], fields[1]))
        elif what == "code":
            codes.append(fields)
        elif fields[2] in TYPES:
            calls[-1].params.append(Param(fields[0], fields[1] == "required", TYPES[fields[2]]))
        else:
            sys.exit(f"{calls[-1].name}: add {fields[2]!r} to TYPES in {__file__}")
    return calls, codes


def extend_positions(file: pathlib.Path, calls: list[Call]) -> None:
    now = {call.name: [p.name for p in call.params] for call in calls}
    for name, *promised in map(str.split, file.read_text().splitlines()):
        if name not in now or now[name][:len(promised)] != promised:
            sys.exit(f"{file}: clients rely on {name} with [{', '.join(promised)}]; "
                     "a new parameter goes to the end of its row")
    file.write_text("".join(" ".join([name, *now[name]]) + "\n" for name in sorted(now)))


def main() -> None:
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    calls, codes = read_tables(sys.argv[1])
    folder = pathlib.Path(sys.argv[2])
    if len(sys.argv) == 4:
        extend_positions(pathlib.Path(sys.argv[3]), calls)
    (folder / "calls.py").write_text(calls_module([c for c in calls if c.name not in BY_HAND]))
    (folder / "codes.py").write_text(codes_module(codes))


if __name__ == "__main__":
    main()
