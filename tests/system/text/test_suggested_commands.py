"""Each command that a message suggests can be pasted into a shell.

The test reads the format strings of the C sources. A `%s` within a command must be filled by a
function of base/format/shell_quote.h, or by words of the program itself. Name a variable `..._word`
if it holds such a text."""
import re

import pytest
from paths import TOP

PARTS = "api base clients consensus groupmgr net node resources".split()

STRING = r'"(?:\\.|[^"\\\n])*"'
CHARACTER = r"'(?:\\.|[^'])'"
TOKEN = re.compile(rf"/\*.*?\*/|{CHARACTER}|((?:{STRING}\s*(?:[A-Z][A-Za-z_0-9]+\s*)*)+)", re.S)
# A command is in backquotes, or begins with a program that is no English word.
COMMAND = re.compile(
    r"(?:(?<![^ (])`(?=[a-z][-a-z/]* )|\b(?=(?:holdfast|systemctl|journalctl|virsh|chmod|chown|mv) "
    r"))(?:[^`;,:()\\]|\\\"|:(?=\S))*")
CONVERSION = re.compile(r"%[-#0-9.*]*[a-z]*?[sduxXcfgo%]")
OWN_WORDS = re.compile(
    rf'.*\? {STRING} : {STRING}|[A-Z_]+|.*(noun|verb|kind|_word|nouns\[.*|verbs\[.*|"id"\))')
# These put commands together from the table of commands.
SYNOPSES = {"clients/cli/help.c", "clients/cli/call/properties.c"}


def arguments(source, at):
    """The spans of the arguments that follow a format which ends at `at`."""
    depth, marks = 0, []
    for token in re.compile(rf"{STRING}|{CHARACTER}|[][(){{}},;]").finditer(source, at):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if depth < 0 or (depth == 0 and token[0] in ",;"):
            marks.append(token.start())
            if token[0] != ",":
                break
    return [(start + 1, end) for start, end in zip(marks, marks[1:])]


def is_quoted(argument, before, after, is_replicated):
    if (OWN_WORDS.fullmatch(argument) or before.endswith("--")
            or re.search(r"shell_(path|text)\(", argument)):
        return True
    if "shell_operand" in argument:
        return " --" not in after
    # The texts of the state machine are the same in all releases, so they cannot get a "--".
    is_operand = "holdfast " in before and not re.search(r"(--[-a-z]+ |[=:])$", before)
    return "shell_word(" in argument and (is_replicated or not is_operand)


def unquoted(source, is_replicated=False):
    """Yields the span of each argument that is not quoted, and its command before and after it."""
    for token in TOKEN.finditer(source):
        if "%" not in (token[1] or ""):
            continue
        text = "".join(part[1:-1] if part[0] == '"' else "u"
                       for part in re.findall(rf"{STRING}|PRI\w+", token[1]))
        for command in COMMAND.finditer(text):
            spans, position = arguments(source, token.end()), -1
            for found in CONVERSION.finditer(text, 0, command.end()):
                position += (found[0] != "%%") + found[0].count("*")
                if found.start() < command.start() or found[0][-1] != "s":
                    continue
                span = spans[position] if position < len(spans) else token.span()
                around = text[command.start():found.start()], text[found.end():command.end()]
                if not is_quoted(" ".join(source[slice(*span)].split()), *around, is_replicated):
                    yield span, *around


def sources():
    paths = (str(p.relative_to(TOP)) for part in PARTS for p in (TOP / part).rglob("*.[ch]"))
    return sorted(set(paths) - SYNOPSES)


@pytest.mark.parametrize("call, count", [
    ('"%s failed: `holdfast why %s`", name, name', 1),
    ('"%.*s: %" PRIu64 " `holdfast " "why %s` %s", 1, f(a, b), 2, shell_operand(n).text, n', 0),
    ('"holdfast why %s", shell_word(name).text', 1),
    ('"holdfast group move %s --to %s", shell_operand(name).text, shell_word(to).text', 1),
    ('"run `umount %s`, or chmod 600 %s", path, path', 2),
])
def test_the_search_finds_what_is_not_quoted(call, count):
    assert len(list(unquoted(f"printf({call});"))) == count


def test_all_suggested_commands_are_quoted():
    found = []
    for path in sources():
        source = (TOP / path).read_text()
        for (start, end), before, after in unquoted(source, path.startswith("groupmgr/")):
            line = source.count("\n", 0, end) + 1
            found.append(f"{path}:{line}: {before}<{source[start:end].strip()}>{after}")
    assert not found, "see base/format/shell_quote.h:\n" + "\n".join(found)
