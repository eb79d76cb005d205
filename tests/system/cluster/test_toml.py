"""The reader and the writer of TOML (clients/definition/toml.h), judged by Python's tomllib."""
import json
import random
import re
import subprocess
import tomllib

from harness import BIN, TOP

CORPUS = [p.read_bytes() for p in sorted((TOP / "tests/fuzz/corpus/toml").iterdir())
          if p.name != "too-deep"]
PIECES = [*(bytes([c]) for c in b"\"'\\[]{}.,=#_-+ \t\r\n019axeu\0\x7f\xc3"),
          b'"""', b"'''", b"\\u", b"\\ud800", b"\r\n", b"true", "é\x85".encode()]


def reprint(documents):
    """For each document what was written of it, or the line of its error."""
    lines = subprocess.run([BIN / "tests/toml-reprint"], check=True, capture_output=True, text=True,
                           input="".join(d.hex() + "\n" for d in documents)).stdout.splitlines()
    assert len(lines) == len(documents)
    return [int(line[1:]) if line.startswith("!") else bytes.fromhex(line) for line in lines]


def is_for_us(value):
    if isinstance(value, dict):
        return is_for_us([*value, *value.values()])
    if isinstance(value, list):
        return all(map(is_for_us, value))
    if isinstance(value, str):
        return "\0" not in value
    return isinstance(value, int) and -2**63 <= value < 2**63


def meaning(document):
    """As a text, in which true is not 1; None for what our reader has to refuse."""
    try:
        tree = tomllib.loads(document.decode("utf-8-sig"))
    except ValueError:
        return None
    return json.dumps(tree, sort_keys=True) if is_for_us(tree) else None


def assert_agreement(documents):
    documents = [d for d in documents if not re.search(rb"(?m)^(\xef\xbb\xbf)?[ \t]*\[\[|0[ob]", d)]
    accepted = 0
    for document, ours in zip(documents, reprint(documents)):
        if isinstance(ours, int):
            assert meaning(document) is None, (document, ours)
        else:
            assert meaning(document) == meaning(ours) is not None, (document, ours)
            accepted += 1
    assert len(documents) / 10 < accepted < len(documents) * 9 / 10, "both outcomes are tried"


def test_documents_with_slips_are_read_as_tomllib_reads_them():
    dice = random.Random(1)

    def slip(document):
        for _ in range(dice.randint(1, 2)):
            at = dice.randrange(len(document))
            document = (document[:at] + dice.choice([b"", dice.choice(PIECES)])
                        + document[at + dice.randint(0, 1):])
        return document

    assert all(map(meaning, CORPUS))
    assert_agreement(CORPUS + [slip(dice.choice(CORPUS)) for _ in range(3000)])


def test_tables_are_extended_only_where_tomllib_allows_it():
    dice = random.Random(2)

    def line():
        key = ".".join(dice.choices("ab", k=dice.randint(1, 3)))
        return dice.choice(["[%s]", "[%s]", "%s = 1", "%s = {}", "%s = {a.a = 1, a.b = []}"]) % key

    assert_agreement(["\n".join(line() for _ in range(4)).encode() for _ in range(3000)])


def test_an_error_names_its_line():
    head = b'\xef\xbb\xbf# c\r\na = """\r\n\\\r\n"""\r\nl = [\r\n1]\r\n'
    wrong = [b"a = 1", b"b = 1.5", b"b = 30s", b'b = "open\nc = 1', b'b = """open\n\n', b"[[b]]",
             b"b = 0o7", b'b = "\\u0000"', b"# \xe9", b"b = 9223372036854775808",
             b"b = " + b"[" * 17 + b"]" * 17]
    assert reprint([head + line for line in wrong]) == [7] * len(wrong)
    assert reprint([b"b = " + b"[" * 16 + b"]" * 16]) == [b"b = " + b"[" * 16 + b"]" * 16 + b"\n"]
