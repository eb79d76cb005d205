"""Each exemption of the simulation's oracles rests on words that the manual really has."""
import re

from paths import TOP

STRING = r'"(?:[^"\\]|\\.)*"'


def exemptions() -> dict[str, tuple[str, str, str]]:
    """Get the table of excuse.c: the name, the page and the words of each constant."""
    source = (TOP / "tests/sim/excuse.c").read_text()
    table = {}
    for constant, row in re.findall(rf"\[(EXCUSE_\w+)\] =\s*\{{((?:\s|,|{STRING})*)\}}", source):
        name, page, *words = (string[1:-1] for string in re.findall(STRING, row))
        table[constant] = name, page, "".join(words)
    return table


def test_each_exemption_has_a_row_with_its_name() -> None:
    declared = re.findall(r"^ +(EXCUSE_\w+),", (TOP / "tests/sim/excuse.h").read_text(), re.M)
    assert declared
    assert {constant: row[0] for constant, row in exemptions().items()} == {
        constant: constant.removeprefix("EXCUSE_").lower().replace("_", "-")
        for constant in declared}


def in_one_line(text: str) -> str:
    return " ".join(text.split())


def test_the_manual_has_the_words_of_each_exemption() -> None:
    missing = [f"{name}: docs/{page} does not say: {words}"
               for name, page, words in exemptions().values()
               if len(words.split()) < 3
               or in_one_line(words) not in in_one_line((TOP / "docs" / page).read_text())]
    assert not missing, "Correct the quotation, or remove the exemption:\n" + "\n".join(missing)
