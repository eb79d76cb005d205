"""The manual's shown output is compared with real output, and a difference is found."""
import re

import pytest
from pages import section_span
from paths import TOP
from typed_pages import Page, is_as_shown, local_shell

PAGE = """# Title

1. Greet:

   ```sh
   echo hello 10.0.0.1
   ```

   ```text
{}   ```
"""


@pytest.mark.parametrize("output, shown", [
    ("n1  Up  voter, leader  a\nn2  Up  voter  b\n", "n1 Up voter a\nn2 Up voter, leader b\n"),
    ("2027-01-03 06:10:11 +00:00 done in 1.9 s\n", "2026-05-01 12:00:00 +02:00 done in 350 ms\n"),
    ("one\ntwo\nthree\n", "one\n...\n"),
    ("join hf1-AbC_d-9 --wait\n", "join hf1-... --wait\n"),
])
def test_times_ids_and_omissions_make_no_difference(output, shown):
    assert is_as_shown(output, shown)


@pytest.mark.parametrize("output, shown", [
    ("web Online n1\n", "web Online n2\n"),
    ("3 groups\n", "5 groups\n"),
    ("one\nwarning: two\n", "one\n"),
    ("one\ntwo\n", "two\n...\none\n"),
    ("one\n", "...\n"),
    ("one\n", ""),
])
def test_anything_else_does(output, shown):
    assert not is_as_shown(output, shown)


def test_a_page_fails_if_its_output_differs_or_is_not_compared(tmp_path, monkeypatch):
    path, shell = tmp_path / "page.md", local_shell(tmp_path / "socket", tmp_path)
    path.write_text(PAGE.format("   goodbye\n"))
    with pytest.raises(AssertionError, match="The output was:\n *hello"), Page(path) as page:
        page.type(shell, "echo")
    with pytest.raises(AssertionError, match="not compared"), Page(path):
        pass

    monkeypatch.setenv("HOLDFAST_TEST_ACCEPT", "1")
    path.write_text(PAGE.format(""))
    with Page(path, replaced={"10.0.0.1": "127.0.0.1"}) as page:
        assert page.type(shell, "echo") == "hello 127.0.0.1\n"
    assert path.read_text() == PAGE.format("   hello 10.0.0.1\n")


def test_an_anchor_selects_a_section_with_its_subsections(tmp_path):
    def commands(*lines):
        return "".join(f"```sh\n{line}\n```\n" for line in lines)

    path = tmp_path / "page.md"
    path.write_text(f"# Title\n## One\n{commands('a')}## A node's key\n{commands('b', '# c')}"
                    f"### Below\n{commands('d')}## Three\n{commands('e')}")
    assert [step.script for step in Page(f"{path}#a-nodes-key").steps] == ["b\n", "# c\n", "d\n"]
    assert [step.script for step in Page(f"{path}#three").steps] == ["e\n"]
    with pytest.raises(LookupError):
        Page(f"{path}#four")


def test_each_section_that_shows_output_is_typed_in_by_a_test():
    tests = "".join(path.read_text() for path in (TOP / "tests").rglob("*.py"))
    typed = re.findall(r'Page\(\s*"([^"#]+)#?([^"]*)"', tests)
    untyped = []
    for page in (TOP / "docs").rglob("*.md"):
        name, text = str(page.relative_to(TOP / "docs")), page.read_text()
        spans = [section_span(text, anchor) for file, anchor in typed if file == name]
        untyped += [f"{name}: {shown[0]}" for shown in re.finditer(r"```text\n.*", text)
                    if not any(span.start <= shown.start() < span.stop for span in spans)]
    assert typed and untyped == []
