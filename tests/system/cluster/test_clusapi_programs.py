"""Programs written for Windows clusters, compiled as a user would compile them."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from c_programs import compile_program
from harness import BIN, IO_PENDING, ROOMY_LEASE_MS, TOP, Client, Cluster

ROUNDS = int(os.environ.get("HOLDFAST_TEST_ROUNDS", "20"))


@pytest.fixture(scope="module")
def arguments(tmp_path_factory):
    """Runs a wmain() that prints its arguments, in the locale `LC_ALL`; "latin" is ISO 8859-1."""
    folder = tmp_path_factory.mktemp("arguments")
    program = compile_program("arguments", folder)

    def run(locale, *texts):
        env = dict(os.environ, LD_LIBRARY_PATH=str(BIN), LC_ALL=locale)
        if locale == "latin":
            if not Path("/usr/share/i18n/charmaps").exists():
                pytest.skip("needs Debian's package locales")
            subprocess.run(["localedef", "-i", "de_DE", "-f", "ISO-8859-1", folder / locale],
                           check=True)
            env["LOCPATH"] = str(folder)
        return subprocess.run([program, *texts], env=env, capture_output=True, timeout=60,
                              check=False)
    return run


@pytest.mark.parametrize(("locale", "encoding"), [
    ("C", "utf-8"), ("POSIX", "utf-8"), ("C.UTF-8", "utf-8"), ("not_INSTALLED", "utf-8"),
    ("latin", "iso-8859-1")])
def test_arguments_are_read_in_the_encoding_of_the_locale(arguments, locale, encoding):
    done = arguments(locale, "group", "Büro".encode(encoding))
    assert done.stdout == "5:group\n4:Büro\n".encode(encoding), done
    assert done.returncode == 2


def test_an_argument_in_another_encoding_is_refused(arguments):
    done = arguments("C.UTF-8", "group", "Büro".encode("iso-8859-1"))
    assert (done.returncode, done.stdout) == (127, b"")
    assert b"argument 2 is not valid UTF-8: set LC_ALL" in done.stderr


@pytest.fixture(scope="module")
def cluster():
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        client = Client(c)
        assert client.change("group.create", name="DemoGroup") == 0
        for r in ("db", "app"):
            assert client.change("resource.create", name=r, group="DemoGroup", type="dummy",
                                 properties={"OfflineDelay": 20}) == 0
        assert client.change("resource.depend", name="app", on="db") == 0
        client.close()
        yield c


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_offline_sample_never_reports_a_failure(cluster, node, tmp_path):
    env = dict(os.environ, HOLDFAST_SOCKET=str(cluster.socket(node)), LD_LIBRARY_PATH=str(BIN))
    offline = compile_program("offline_demo", tmp_path, TOP / "docs/examples")
    online = Client(cluster, first=node)
    for _ in range(ROUNDS):
        assert online.change("group.online", name="DemoGroup") == IO_PENDING
        online.wait_group("DemoGroup", "Online")
        done = subprocess.run([offline], env=env, text=True, capture_output=True, timeout=60,
                              check=False)
        assert done.returncode == 0 and "ail" not in done.stdout, done
        assert online.group("DemoGroup")["state"] == "Offline"
    online.close()
    print(f"{ROUNDS} rounds through {node}", file=sys.stderr)
