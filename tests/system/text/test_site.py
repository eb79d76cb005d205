"""The manual builds as a site without a dead link, and the programs name pages that it has."""
import os
import pathlib
import pty
import re
import shutil
import subprocess
from collections.abc import Iterator

import pytest
from paths import BIN, TOP

# Tests make pages up, and the table of moves has the names that are gone.
NAMES_OTHER_PAGES = ("tests/", "packaging/site/moved.txt")


def build(top: pathlib.Path, site: pathlib.Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([top / "scripts/site", site], text=True, capture_output=True, check=False)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The build checks every link between pages, and every link of the site."""
    directory = tmp_path_factory.mktemp("manual") / "site"
    done = build(TOP, directory)
    assert done.returncode == 0, done.stderr
    return directory


def dead_names(text: str, site: pathlib.Path) -> Iterator[str]:
    """Yields each file of docs/ that a text names, if that file or its heading is missing."""
    joined = re.sub(r'"\s*\\?\n\s*"', "", text)  # A string may go on in the next line.
    for name in re.finditer(r"\b(docs/[-\w/]+\.\w+)(?:#([-\w]+))?", joined):
        page = site / name[1].removeprefix("docs/").replace("README", "index")
        if not (TOP / name[1]).exists() or (
                name[2] and f' id="{name[2]}"' not in page.with_suffix(".html").read_text()):
            yield name[0]


def source_files() -> Iterator[pathlib.Path]:
    for directory, below, files in os.walk(TOP):
        below[:] = set(below) - {".git", "build", "node_modules", "__pycache__"}
        for path in (pathlib.Path(directory, file) for file in files):
            if not str(path.relative_to(TOP)).startswith(NAMES_OTHER_PAGES) and path.is_file():
                yield path


@pytest.mark.xdist_group("site")
def test_every_page_and_heading_that_a_source_names_exists(site: pathlib.Path) -> None:
    assert [f"{file.relative_to(TOP)}: {name}" for file in source_files()
            for name in dead_names(file.read_text(errors="replace"), site)] == []


@pytest.mark.xdist_group("site")
def test_a_dead_name_is_found(site: pathlib.Path) -> None:
    text = 'docs/README.md#reference, docs/README.md#nothing; "see docs/how-to/"\n  "nothing.md"'
    assert list(dead_names(text, site)) == ["docs/README.md#nothing", "docs/how-to/nothing.md"]


@pytest.mark.xdist_group("site")
def test_the_site_has_no_links_to_other_files_and_no_path_of_this_machine(
        site: pathlib.Path) -> None:
    assert [path for path in site.rglob("*") if path.is_symlink() or (
        path.is_file() and f"{TOP}/docs".encode() in path.read_bytes())] == []


# ---------------------------------------------------------------- a manual of a few pages

INDEX = """\
# Manual

[First](a.md)

## Guides

**Set up**

- [another](how-to/b.md), [A](a.md)
"""


def small_site(top: pathlib.Path, files: dict[str, str]) -> subprocess.CompletedProcess[str]:
    """Builds a manual with these files into top/site."""
    shutil.copytree(TOP / "packaging/site", top / "packaging/site")
    for name in "scripts/site", "base/version.h", "clients/web/page/icon.svg":
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(TOP / name, top / name)
    usual = {"docs/README.md": INDEX, "docs/a.md": "# Page A\n", "packaging/site/moved.txt": "",
             "docs/how-to/b.md": "# Page B\n\n## Part\n", "tests/t.py": "def test_it():\n  a < b\n"}
    for name, text in {**usual, **files}.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    return build(top, top / "site")


def test_pages_look_as_on_a_code_host(tmp_path: pathlib.Path) -> None:
    done = small_site(tmp_path, {"CHANGELOG.md": "[A](docs/a.md#twice-1)", "docs/a.md": """\
# 1. The `--wait` option, and a [node's](how-to/b.md) key_file

## Twice
## Twice

1. A step:

   ```sh
   # no heading
   ```

2. See [the test](../tests/t.py#test_it:case), [all tests](../tests) and [news](../CHANGELOG.md).
"""})
    assert done.returncode == 0, done.stderr
    page = (tmp_path / "site/a.html").read_text()
    assert re.findall(r'<h\d id="(.*?)"', page) == [
        "1-the---wait-option-and-a-nodes-key_file", "twice", "twice-1"]
    assert page.count("<ol") == 1 and '<code class="language-sh"># no heading' in page
    assert 'href="source/tests/t.py.html#test_it:case"' in page
    assert '<span id="test_it:case">def test_it():</span>\n  a &lt; b' in (
        tmp_path / "site/source/tests/t.py.html").read_text()


def test_the_navigation_is_that_of_the_index(tmp_path: pathlib.Path) -> None:
    assert small_site(tmp_path, {}).returncode == 0
    navigation = (tmp_path / "site/a.html").read_text().split("<nav ")[1].split("</nav>")[0]
    assert re.findall(r">([^<>\n]+)</(a|summary)>", navigation) == [
        ("Contents", "a"), ("Page A", "a"), ("Guides", "summary"), ("Set up", "summary"),
        ("Page B", "a")]


def test_every_dead_link_fails_the_build(tmp_path: pathlib.Path) -> None:
    done = small_site(tmp_path, {"CHANGELOG.md": "[a](docs/lost.md)", "docs/a.md": """\
# Page A

[a](gone.md) [b](how-to/b.md#other) [c](#none) [d](../tests/t.py#test_gone) ![e](lost.png)
![f](https://example.org/f.png) <a href="raw.html">g</a> [h](../../outside.md)

These are sound: [i](how-to/b.md#part) [j](#page-a) [k](https://example.org/) `[l](code.md)`
"""})
    assert done.returncode == 1 and not (tmp_path / "site").exists()
    assert sorted(re.findall(r"(?m)^(\S+): (?:the link )?(\S+) (?:leads|would)", done.stderr)) == [
        ("CHANGELOG.md", "../lost.html"),
        *(("docs/a.md", link) for link in [
            "#none", "../../outside.md", "gone.html", "how-to/b.html#other",
            "https://example.org/f.png", "lost.png", "raw.html",
            "source/tests/t.py.html#test_gone"])]


@pytest.mark.parametrize("name, text, complaint", [
    ("docs/c.md", "# Page C\n", "does not list docs/c.md"),
    ("packaging/site/moved.txt", "docs/x.md docs/a.md#lost", "leads to docs/a.md#lost, which"),
    ("packaging/site/moved.txt", "docs/x.md docs/y.md\ndocs/y.md docs/x.md", "does not exist"),
    ("packaging/site/moved.txt", "docs/x.md", "write the old and the new path")])
def test_a_mistake_is_explained(
        tmp_path: pathlib.Path, name: str, text: str, complaint: str) -> None:
    done = small_site(tmp_path, {name: text})
    assert done.returncode == 1 and complaint in done.stderr and "Traceback" not in done.stderr


def test_a_page_that_moved_twice_leads_to_its_last_place(tmp_path: pathlib.Path) -> None:
    done = small_site(tmp_path, {"packaging/site/moved.txt": """\
docs/x.md\tdocs/y.md
docs/x.md#intro\tdocs/a.md
docs/y.md\tdocs/how-to/b.md#part
docs/a.md#old\tdocs/y.md#page-b
"""})
    assert done.returncode == 0, done.stderr

    def redirects(page: str) -> dict[str, str]:
        text = (tmp_path / "site" / page).read_text()
        return dict(re.findall(r'data-moved="(.*?)" href="(.*?)"', text))

    assert redirects("x.html") == {"": "how-to/b.html#part", "part": "how-to/b.html#part",
                                   "page-b": "how-to/b.html#page-b", "intro": "a.html"}
    assert redirects("a.html") == {"old": "how-to/b.html#page-b"}


def test_a_directory_that_is_no_site_is_not_replaced(tmp_path: pathlib.Path) -> None:
    (tmp_path / "notes").touch()
    done = build(TOP, tmp_path)
    assert done.returncode == 2 and "is no site" in done.stderr and (tmp_path / "notes").exists()


# ---------------------------------------------------------------- the command

def output_of(*command: object) -> str:
    return subprocess.run([str(word) for word in command], text=True, capture_output=True,
                          check=True).stdout


def test_the_help_of_each_command_names_a_file_of_the_manual() -> None:
    listed = output_of(BIN / "holdfast", "--help", "--verbose").split("\n\n")[1].split("\n")
    commands = [re.split(r" {2,}| [A-Z\[]", line.strip())[0].split() for line in listed]
    for words in [[], ["fence"], *commands]:
        named = re.findall(r"(?m)^Manual: ([^#\n]+)", output_of(BIN / "holdfast", *words, "--help"))
        assert len(named) == 1 and named[0].startswith(f"{TOP}/docs/"), words
        assert os.path.isfile(named[0])


def test_without_the_markdown_files_the_help_names_the_site(tmp_path: pathlib.Path) -> None:
    program, site = tmp_path / "usr/bin/holdfast", tmp_path / "usr/share/holdfast/manual"
    program.parent.mkdir(parents=True)
    shutil.copy(BIN / "holdfast", program)
    assert "\nManual: docs/README.md\nExit status" in output_of(program, "--help")
    site.mkdir(parents=True)
    for name in "index.html", "search-index.js":
        (site / name).touch()
    assert f"\nManual: {site}/index.html\n" in output_of(program, "--help")


def test_a_message_names_the_file_of_a_page_only_on_a_terminal(tmp_path: pathlib.Path) -> None:
    cib = tmp_path / "cib.xml"
    cib.write_text("""<cib><configuration><crm_config><cluster_property_set id="options">
        <nvpair id="w" name="have-watchdog" value="true"/>
        <nvpair id="t" name="stonith-watchdog-timeout" value="10"/>
        </cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
        <resources/><constraints/></configuration></cib>""")

    def report(errors: int) -> str:
        return subprocess.run([BIN / "holdfast", "import", "pacemaker", cib], env={"TERM": "xterm"},
                              text=True, stdout=subprocess.DEVNULL, stderr=errors,
                              check=False).stderr

    assert "(docs/" in report(subprocess.PIPE)
    screen, terminal = pty.openpty()
    try:
        report(terminal)
        os.write(terminal, b"END")
        shown = ""
        while not shown.endswith("END"):
            shown += os.read(screen, 4096).decode()
    finally:
        os.close(screen)
        os.close(terminal)
    assert f"({TOP}/docs/" in shown and "(docs/" not in shown
