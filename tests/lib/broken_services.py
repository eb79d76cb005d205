"""The web service of docs/examples/web, and six ways to break it. A default run of `holdfast-faults
random` must fail each, with a verdict that names the defect."""

import re
from typing import NamedTuple


class Defect(NamedTuple):
    """In `command`, {server} is the program, {shared} a directory of all nodes, and {own} a
    directory of the node's own. The service is first started on n1."""
    command: str
    check: str  # The beginning of the name of the check that must fail; empty: any.
    words: str  # A regular expression that the verdict must match.


SERVER = "python3 {server} %s/numbers {port}"
HEALTHY = "exec " + SERVER % "{shared}"
DEFECTS = {
    "file-missing-on-the-standbys": Defect(
        f"cat {{shared}}/$HOLDFAST_NODE.only-n1 && {HEALTHY}", "each service failed over",
        r"(?s)did not serve on another node within \d+ s after kill n1.*"
        r"failed on n[23]: exited with status 1; its log ends with: cat: .*No such file"),
    "file-missing-on-one-standby": Defect(
        f"cat {{shared}}/$HOLDFAST_NODE.not-n3 && {HEALTHY}", "each service served on every node",
        r"web did not serve on n3\n.*failed on n3: exited with status 1; its log ends with: cat: "),
    "slow-start": Defect(
        f"[ $HOLDFAST_NODE = n1 ] || sleep {{slow}}; {HEALTHY}", "each service failed over",
        r"Online on n[23], but did not begin to answer there .*: it starts too slowly"),
    "hangs-while-online": Defect(
        f"[ $HOLDFAST_NODE = n1 ] || {{{{ (until python3 -c 'import socket; "
        f"socket.create_connection((\"127.0.0.1\", {{port}}))' 2>&-; do sleep 0.1; done; "
        f"sleep 2; kill -STOP $$) & }}}}; {HEALTHY}", "",
        r"stopped answering on n[23] .*while the cluster reported it Online: it hangs"),
    "data-on-its-own-volume": Defect(
        "exec " + SERVER % "{own}", "no acknowledged write was lost",
        r"(?s)acknowledged writes are gone, .* after kill n1.*nothing that was written in .* on n1 "
        "is there: the data is in memory or on a node's own volume"),
    # What reaches the shared volume is always 2 to 4 s old.
    "asynchronous-replication": Defect(
        "cp {shared}/numbers {own}/; (while cp {own}/numbers {own}/sent; sleep 2; do "
        "cp {own}/sent {shared}/numbers; done) & exec " + SERVER % "{own}",
        "no acknowledged write was lost",
        r"the writes of the last .* on n1 are missing, and earlier ones are there: .*asynchronous"),
}
# What must exist in {shared} before the service starts.
FILES = ("numbers", "n1.only-n1", "n1.not-n3", "n2.not-n3")


def client_options(url: str) -> list[str]:
    curl = f"curl --silent --show-error --fail --noproxy '*' {url}numbers"
    return ["--url", url, "--write", f"{curl} --data $NUMBER", "--list", curl]


def assert_names(defect: Defect, status: int, verdict: str) -> None:
    assert status == 1, verdict
    assert f"WRONG {defect.check}" in verdict, verdict
    assert re.search(defect.words, verdict), verdict
