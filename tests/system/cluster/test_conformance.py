"""The conformance program (tests/unit/clusapi/programs/conformance) against a cluster of three."""

import os
import re
import subprocess
import sys

import pytest
from harness import BIN, ROOMY_LEASE_MS, TOP, Cluster, wait_for_reports

SOURCES = TOP / "tests/unit/clusapi/programs/conformance"
INCLUDE = TOP / "clients/clusapi/include"
CHECKS_MIN = 600

# The codes that Microsoft documents for the functions of the client API.
DOCUMENTED = {
    1, 5, 6, 8, 13, 14, 70, 87, 114, 123, 145, 183, 234, 258, 259, 997, 1059, 1372, 1722, 1745,
    1753, 5001, 5002, 5003, 5005, 5006, 5007, 5009, 5010, 5012, 5013, 5015, 5016, 5019, 5020, 5023,
    5024, 5026, 5037, 5042, 5045, 5047, 5050, 5058, 5069, 5071, 5078, 5079, 5896, 5908, 5909, 5928,
    5929, 5939, 5940, 5941, 5942, 5948, 5960, 5962, 5986}
# The codes that each run must meet, and those that need a node to stop or leave.
MET = {
    1, 5, 6, 13, 70, 87, 114, 123, 145, 183, 234, 258, 259, 997, 1059, 1722, 5001, 5002, 5003, 5005,
    5006, 5007, 5009, 5010, 5012, 5013, 5015, 5019, 5023, 5024, 5042, 5045, 5047, 5050, 5058, 5071,
    5078, 5908, 5929, 5942, 5960, 5962, 5986}
MET_BY_MEMBERSHIP = {5079, 5896}
CANNOT_OCCUR = {
    8: "it needs memory to run out",
    14: "as 8",
    1372: "there are no special groups",
    1745: "it needs a node of an older version",
    1753: "there is no endpoint mapper: a node that does not run gives 1722",
    5016: "any node serves the control codes of a group",
    5020: "there is no quorum resource",
    5026: "there are no core resources",
    5037: "no type needs all nodes to be up, and a move that finds no node gives 5005",
    5069: "there is no quorum resource",
    5909: "a type that is in use gives 145",
    5928: "there is no quorum resource",
    5939: "an eviction is refused only with 5009",
    5940: "no type is limited to one resource in a cluster",
    5941: "no type is limited to one resource in a group",
    5948: "there are no shared volumes",
}


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    path = tmp_path_factory.mktemp("conformance") / "conformance"
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", "clusapi"], check=True, text=True,
                           env=dict(os.environ, PKG_CONFIG_PATH=str(BIN)),
                           capture_output=True).stdout.split()
    sanitize = ["-fsanitize=address,undefined"] if BIN.name == "debug" else []
    subprocess.run(["gcc", "-Wall", "-Werror", *sanitize, "-o", path, *sorted(SOURCES.glob("*.c")),
                    *flags], check=True)
    return path


@pytest.fixture(scope="module")
def cluster():
    with Cluster(secured=False, lease_ms=ROOMY_LEASE_MS) as c:
        yield c


def run(program, cluster, node, *family):
    """Runs the program, and does what it asks for. Returns its number of checks and its codes."""
    env = dict(os.environ, HOLDFAST_SOCKET=str(cluster.socket(node)), LD_LIBRARY_PATH=str(BIN))
    output = ""
    with subprocess.Popen(["timeout", "300", program, *family], env=env, cwd=program.parent,
                          text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as running:
        for line in running.stdout:
            output += line
            if line.startswith("please: "):
                verb, subject = line.split()[1:]
                cluster.script(verb, subject)
                if verb == "join":
                    wait_for_reports(cluster, subject)
                print("done", file=running.stdin, flush=True)
    print(output, file=sys.stderr)
    assert running.returncode == 0, output
    report = dict(line.split(":", 1) for line in output.splitlines())
    return int(report["checks"]), {int(code) for code in report["codes"].split()}


def test_each_documented_code_is_met_or_cannot_occur():
    assert sorted([*MET, *MET_BY_MEMBERSHIP, *CANNOT_OCCUR]) == sorted(DOCUMENTED)


def test_the_program_calls_every_declared_function():
    headers = [INCLUDE / "ClusAPI.h", *INCLUDE.glob("clusapi_*.h"), *INCLUDE.glob("resapi*.h")]
    declared = {name for header in headers
                for name in re.findall(r"\bWINAPI\s+(\w+)\(", header.read_text())}
    called = {name for source in SOURCES.glob("*.c")
              for name in re.findall(r"(\w+)\(", source.read_text())}
    assert len(declared) > 250
    assert declared - called == set()


# All three runs share a cluster, so each also shows that the one before has cleaned up.
@pytest.mark.parametrize("node", ["n1", *(pytest.param(name, marks=pytest.mark.long)
                                          for name in ("n2", "n3"))])
def test_the_library_conforms(program, cluster, node):
    checks, codes = run(program, cluster, node)
    assert checks >= CHECKS_MIN
    assert MET - codes == set()
    assert codes & CANNOT_OCCUR.keys() == set()


def test_the_reasons_of_errors_are_told_on_request(program, cluster, monkeypatch, capfd):
    run(program, cluster, "n1", "habits")
    assert "clusapi:" not in capfd.readouterr().err
    monkeypatch.setenv("HOLDFAST_DEBUG_OUTPUT", "1")
    run(program, cluster, "n1", "habits")
    assert re.search(r"clusapi: resource.set: .*UseNetworkName.* \(87 ", capfd.readouterr().err)


def test_the_library_conforms_when_nodes_stop_leave_and_join(program, monkeypatch, tmp_path):
    with Cluster(secured=False, lease_ms=ROOMY_LEASE_MS) as own:
        monkeypatch.setenv("OCF_ROOT", str(tmp_path))  # The node that joins finds no agents.
        _, codes = run(program, own, "n1", "membership")
    assert MET_BY_MEMBERSHIP - codes == set()
