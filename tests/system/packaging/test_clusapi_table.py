"""The table of the C API's functions says what the headers and the library have."""

import re
import subprocess

from paths import BIN, TOP

PAGE = TOP / "docs/api/c-functions.md"
LIBRARY = BIN / "libclusapi.so"


def output(*command):
    return subprocess.run(command, check=True, text=True, capture_output=True).stdout


def test_the_page_is_made_from_the_present_headers():
    assert PAGE.read_text() == output(TOP / "scripts" / "clusapi-table"), \
        "run scripts/clusapi-table --write"


def test_the_page_has_exactly_the_cluster_functions_that_the_library_exports():
    listed = {name for row in PAGE.read_text().splitlines() if row.startswith("| `")
              for name in re.findall(r"`(\w+)`", row.split("|")[1])}
    exported = set(re.findall(r" T (\w+)", output("nm", "-D", "--defined-only", LIBRARY)))
    assert listed - exported == set()
    assert {name for name in exported if re.search("Clus|ResUtil", name)} - listed == set()
