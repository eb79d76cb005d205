"""The README is short, its tour and the tutorial work when pasted, and no link is broken."""
import os
import re
import subprocess
import sys
import tempfile
import urllib.parse

import pytest
from paths import TOP

PAGES = [TOP / "README.md", TOP / "CHANGELOG.md", *sorted((TOP / "docs").rglob("*.md"))]


def test_the_readme_has_at_most_700_words():
    assert len((TOP / "README.md").read_text().split()) <= 700


def prose(page):
    """The text of a page without its fenced blocks."""
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", page.read_text())


def anchors(page):
    """The anchors that GitHub gives to the headings of a page."""
    found = set()
    for heading in re.findall(r"(?m)^#+ +(.*)$", prose(page)):
        words = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading)
        anchor = first = re.sub(r"[^\w -]", "", words.lower()).replace(" ", "-")
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{first}-{repeats}"
        found.add(anchor)
    return found


def broken_links(page):
    text = re.sub(r"`[^`\n]*`", "", prose(page))
    for link in re.findall(r"\]\(([^)\s]+)\)", text):
        url = urllib.parse.urlsplit(link)
        if url.scheme:
            continue
        target = page.parent / url.path if url.path else page
        if not target.exists() or (url.fragment and url.fragment not in anchors(target)):
            yield link


def test_a_broken_link_is_found(tmp_path):
    page = tmp_path / "a.md"
    page.write_text("# The `one` page\n\n[a](#the-one-page) [b](a.md#other) [`c`](c.md)\n")
    assert list(broken_links(page)) == ["a.md#other", "c.md"]


def test_no_link_is_broken():
    assert [f"{page.relative_to(TOP)}: {link}"
            for page in PAGES for link in broken_links(page)] == []


def test_the_index_lists_every_page():
    index = (TOP / "docs/README.md").read_text()
    assert [page.name for page in (TOP / "docs").glob("*.md")
            if page.name != "README.md" and f"]({page.name})" not in index] == []


def paste(text):
    """Run the indented lines of `text` in one shell, with another directory and another port.
    Each must succeed. Returns what they printed."""
    if not (TOP / "build/release/holdfast").exists():
        pytest.skip("needs the release build")
    port = subprocess.run([sys.executable, TOP / "tests/lib/ports.py", "1"], text=True,
                          capture_output=True, check=True).stdout.strip()
    # Not tmp_path: the path of a Unix socket must be short.
    with tempfile.TemporaryDirectory(prefix="holdfast-tour.") as directory:
        script = "\n".join(re.findall(r"(?m)^    (.+)$", text))
        script = re.sub(r"\b8000\b", port, script).replace("/tmp/c1", f"{directory}/c")
        # A busy machine may hold a node up for longer than the default lease.
        script = script.replace("scripts/cluster up ", "scripts/cluster up --lease-ms 5000 ")
        env = dict(os.environ, HOLDFAST_LOGINS=f"{directory}/logins", MODE="release",
                   no_proxy="*")
        try:
            done = subprocess.run(["bash", "-evc", script], cwd=TOP, env=env, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, timeout=600, check=False)
        finally:
            subprocess.run([TOP / "scripts/cluster", "down", "--dir", f"{directory}/c"], env=env,
                           capture_output=True, check=False)
    print(done.stdout)
    assert done.returncode == 0
    assert f"http.server --bind 127.0.0.1 {port}" in script
    return done.stdout


def test_the_first_tour_works_as_pasted():
    tour = (TOP / "README.md").read_text().split("## A first tour\n")[1].split("\n## ")[0]
    failed_over = paste(tour).partition("cluster kill n1")[2]
    assert "200 OK" in failed_over
    assert "n1 lost its lease" in failed_over


def test_the_tutorial_works_as_pasted():
    said = paste((TOP / "docs/tutorial.md").read_text())

    def printed_by(command):
        return re.split(r"(?m)^(?:holdfast|scripts/cluster) ", said.partition(command)[2])[0]

    assert re.search(r"Online on n1 +Online on n[23]", printed_by("holdfast what-if"))
    assert "n1 was not heard of" in printed_by("holdfast events")
    assert re.search(r"group web moved to n[12] and is Online", printed_by("holdfast node pause"))
    assert "node n4 has joined" in printed_by("scripts/cluster join")
    assert "start holdfastd" not in printed_by("scripts/cluster join")
