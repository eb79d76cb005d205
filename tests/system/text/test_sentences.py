"""Only base/format/reason.c looks into messages, and its table agrees with code and manual."""

import fnmatch
import re

from paths import TOP

PRODUCT = ("api", "base", "clients", "consensus", "groupmgr", "net", "node", "resources")
TABLE = (TOP / "base/format/reason.c").read_text()
STRING = r'"((?:\\.|[^"\\\n])*)"'
WORDS = set(re.findall(r', \d, "([a-z-]+)"}}', TABLE))


def sources(directories, pattern="*.c"):
    """Each file's text, with adjacent string literals joined."""
    return {path: re.sub(r'"\s*\n\s*"', "", path.read_text())
            for directory in directories for path in (TOP / directory).rglob(pattern)}


def as_glob(pattern):
    return re.sub(r"%[.*\d]*[suw]", "*", pattern)


def test_no_other_code_searches_a_message():
    message = r'(?:\w+(?:->|\.))*(?:message|detail|refusal|fault|why)|(?:e|event)->text'
    in_c = rf'\b(?:strstr|strcasestr|strncmp|sscanf|scan_text)\(&?(?:{message}),\s*".*'
    in_scripts = (r"\b(?:message|detail|trouble)\??\.(?:match|includes|split|starts[wW]ith)\(.*"
                  r'|" in \w+\.message\b')
    found = [f"{path}: {line}"
             for files, search in (("*.c", in_c), ("*.js", in_scripts), ("*.py", in_scripts))
             for path, text in sources(PRODUCT, files).items() for line in re.findall(search, text)]
    assert not found, "read the reason instead: base/format/reason.h"


def test_the_state_machine_writes_each_refusal_of_the_table():
    code = "".join(sources(["groupmgr"]).values())
    written = re.findall(rf"\brefuse\(\s*\w+,\s*([\w.]+),\s*{STRING}", code)
    rows = re.findall(rf"{{(ERROR_\w+),\s*{{{STRING},", TABLE)
    assert rows
    for error, pattern in rows:
        assert any((name == error or name.islower()) and fnmatch.fnmatchcase(text, as_glob(pattern))
                   for name, text in written), pattern


def test_released_programs_find_their_words():
    header = (TOP / "base/format/reason.h").read_text()
    for words in (" refuses this node", "secured", r' has no property \"', r'"no fence agent \"',
                  '"there is no such node', r'resource type \"', '"step %u: ', "begins at %s",
                  '"not yet: %s; asking again"', '"preferred owners"', '"possible owners"'):
        assert words in header
    code = "".join(sources(["node", "resources"]).values())
    assert all(name in code for name in re.findall(r"#define (FORMAT_\w+)", header))


def test_the_code_asks_only_for_reasons_that_exist():
    code = "".join(sources(PRODUCT).values())
    assert set(re.findall(rf"\breason_is\([^,]+,\s*{STRING}", code)) <= WORDS


def test_the_manual_lists_each_reason_with_its_code():
    page = (TOP / "docs/reference/errors.md").read_text()
    assert set(re.findall(r"[a-z-]+", " ".join(re.findall(r"^\| (`.*?) \|", page, re.M)))) == WORDS
    codes = "".join(sources(["base"], "error_list*.h").values())
    for word, number in re.findall(r"^\| `(\S+)` \| (\d+) \|", page, re.M):
        name = re.search(rf"ERROR_ENTRY\({number}, (\w+)", codes)[1]
        assert re.search(rf'{{{name},\s*{{.*"{word}"', TABLE), word
