"""The conformance program of the Linux library, built for Windows."""

import subprocess

import pytest
from console import WebCluster
from harness import ROOMY_LEASE_MS, wait_for_reports
from paths import TOP
from wine import CC, client_file

SOURCES = TOP / "tests/unit/clusapi/programs/conformance"


@pytest.fixture(scope="module")
def program(wine):
    # Without the precompiled header, each of the files would take a second.
    header = wine.write("precompiled.h", "#include <windows.h>\n")
    subprocess.run([CC, header], check=True)
    return wine.compile(*sorted(SOURCES.glob("*.c")), flags=["-include", header])


def run(wine, program, cluster, *family):
    """Runs the program, and does what it asks for. Returns its number of checks."""
    file = wine.write("conformance.conf", client_file(cluster, "conformance", "--full"))
    output = ""
    with wine.popen(program, *family, file=file) as running:
        for line in running.stdout:
            output += line
            if line.startswith("please: "):
                verb, subject = line.split()[1:]
                cluster.script(verb, subject)
                if verb == "join":
                    wait_for_reports(cluster, subject)
                print("done", file=running.stdin, flush=True)
    print(output)
    assert running.returncode == 0, output
    return int(dict(line.split(":", 1) for line in output.splitlines())["checks"])


def test_the_dll_conforms(wine, program):
    with WebCluster(secured=False) as cluster:
        assert run(wine, program, cluster) >= 600


@pytest.mark.long
def test_the_dll_conforms_when_nodes_stop_leave_and_join(wine, program, monkeypatch, tmp_path):
    with WebCluster(secured=False, lease_ms=ROOMY_LEASE_MS) as cluster:
        monkeypatch.setenv("OCF_ROOT", str(tmp_path))  # The node that joins finds no agents.
        assert run(wine, program, cluster, "membership") >= 30
