"""What `make run` installs, when it uses sudo, and what it says if the guest cannot be shown.

The Makefile and the scripts are the real ones. The machine is made of small scripts that note their
calls. tests/machines/test_demo.py has the demonstration itself.
"""
import os
import pathlib
import pty
import shutil
import subprocess

import pytest
from paths import TOP

# The user is root if $UID_HERE is 0. This sudo runs a command only if $SUDO allows it.
PROGRAMS = {
    "id": 'echo "$UID_HERE"',
    "sudo": """case $SUDO:$1 in
        free:-n) shift ;;
        free:*) ;;
        password:-n | refuses:*) exit 1 ;;
        password:*) [ -t 0 ] || exit 1 ;;
        esac
        UID_HERE=0 exec "$@"
        """,
    "unshare": """[ -z "$NO_NAMESPACES" ] || { echo "$NO_NAMESPACES" >&2; exit 1; }
        case $* in *--apart) echo "guest as $UID_HERE" >>calls ;; esac
        """,
    "apt-get": 'echo "apt-get as $UID_HERE" >>calls; exit 1',
    "apt-cache": "",
}
DEPS = """case $* in
    --check*) exit 1 ;;
    --run) echo "guest's packages" >>calls; exit "${INSTALLATION_STATUS:-0}" ;;
    esac
    """


class Checkout:
    def __init__(self, top: pathlib.Path):
        self.top = top
        for name in ("Makefile", "packaging/install.mk", "scripts/demo"):
            (top / name).parent.mkdir(exist_ok=True)
            shutil.copy(TOP / name, top / name)
        makefile = top / "Makefile"
        text = makefile.read_text()
        rule = next(line for line in text.split("\n") if line.startswith("demo-build:"))
        makefile.write_text(text.replace(rule, "demo-build:\n\t@echo build >>calls"))
        for name, script in PROGRAMS.items():
            self.write(f"bin/{name}", script)
        self.write("scripts/deps", DEPS)
        self.write("scripts/cluster", 'echo "cluster $1" >>calls; exit 1')
        # Whether this machine has libvirt must not matter.
        demo = top / "scripts/demo"
        demo.write_text(demo.read_text().replace("$(why_no_libvirt)", "$(true)"))
        (top / "calls").touch()

    def write(self, name: str, script: str) -> None:
        path = self.top / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def run(self, *command: str, terminal: bool = False,
            **variables: str) -> subprocess.CompletedProcess[str]:
        env = {"PATH": f"{self.top}/bin:{os.environ['PATH']}", "UID_HERE": "0", **variables}
        ends = pty.openpty()
        try:
            return subprocess.run(command, cwd=self.top, env=env, text=True, capture_output=True,
                                  stdin=ends[1] if terminal else subprocess.DEVNULL, check=False)
        finally:
            for end in ends:
                os.close(end)

    def calls(self) -> list[str]:
        return (self.top / "calls").read_text().splitlines()


@pytest.fixture(name="checkout")
def checkout_on_a_mock_machine(tmp_path: pathlib.Path) -> Checkout:
    return Checkout(tmp_path)


@pytest.mark.parametrize("words", ["", "-j2", "-k --no-print-directory", "NAME=n"])
def test_root_gets_the_guest_whatever_the_options(checkout: Checkout, words: str) -> None:
    done = checkout.run("make", *words.split(), "run")
    assert done.returncode == 0, done.stderr
    assert sorted(checkout.calls()) == ["build", "guest as 0", "guest's packages"]


@pytest.mark.parametrize("words", ["-n", "--dry-run", "-kn NAME=x"])
def test_a_dry_run_does_nothing(checkout: Checkout, words: str) -> None:
    done = checkout.run("make", *words.split(), "run")
    assert done.returncode == 0 and checkout.calls() == []


@pytest.mark.parametrize("word, jobs", [("ARGS=-x -j9", "-j3"), ("-j2", "-j2")])
def test_only_an_option_sets_the_number_of_jobs(checkout: Checkout, word: str, jobs: str) -> None:
    checkout.write("scripts/demo", '[ -z "$1" ] || echo "$MFLAGS"')
    assert jobs in checkout.run("make", "JOBS=3", word, "run").stdout.split()


@pytest.mark.parametrize("sudo, terminal", [("free", False), ("free", True), ("password", True)])
def test_a_user_with_sudo_gets_the_guest(checkout: Checkout, sudo: str, terminal: bool) -> None:
    done = checkout.run("make", "run", terminal=terminal, UID_HERE="1000", SUDO=sudo)
    assert done.returncode == 0, done.stderr
    assert checkout.calls() == ["guest's packages", "build", "guest as 0"]


@pytest.mark.parametrize("uid", ["0", "1000"])
def test_a_failed_installation_is_an_error(checkout: Checkout, uid: str) -> None:
    done = checkout.run("make", "run", UID_HERE=uid, SUDO="free", INSTALLATION_STATUS="1")
    assert done.returncode != 0
    assert set(checkout.calls()) - {"build"} == {"guest's packages"}


@pytest.mark.parametrize("variables, terminal, words", [
    ({"UID_HERE": "1000", "SUDO": "password"}, False, 'Run "make run" in a terminal, or as root.'),
    ({"UID_HERE": "1000", "SUDO": "refuses"}, True, 'has not granted it. Run "make run" as root.'),
    ({"NO_NAMESPACES": "not permitted"}, False, "(not permitted). In a container, use --priv")])
def test_a_guest_that_cannot_run_is_explained_and_not_installed(
        checkout: Checkout, variables: dict[str, str], terminal: bool, words: str) -> None:
    done = checkout.run("make", "run", terminal=terminal, **variables)
    assert "The virtual machine is left out: " in done.stdout and words in done.stdout
    assert checkout.calls()[:2] == ["build", "cluster up"]


@pytest.mark.parametrize("sudo, terminal, installs", [
    ("free", False, True), ("password", True, True), ("password", False, False)])
def test_deps_uses_sudo_wherever_it_works(checkout: Checkout, sudo: str, terminal: bool,
                                          installs: bool) -> None:
    shutil.copy(TOP / "scripts/deps", checkout.top / "scripts/deps")
    checkout.write("bin/pkg-config", '[ "$2" != libuv ]')
    done = checkout.run("scripts/deps", terminal=terminal, UID_HERE="1000", SUDO=sudo)
    assert done.returncode == 1 and "    sudo make deps\n" in done.stderr
    assert set(checkout.calls()) == ({"apt-get as 0"} if installs else set())


def test_the_compiler_need_not_be_in_the_path_of_sudo(checkout: Checkout) -> None:
    shutil.copy(TOP / "scripts/deps", checkout.top / "scripts/deps")
    checkout.write("bin/pkg-config", '[ "$2" != libuv ]')
    checkout.write("bin/cc", f'[ "$UID_HERE" != 0 ] && exec {shutil.which("cc")} "$@"')
    done = checkout.run("scripts/deps", UID_HERE="1000", SUDO="free")
    assert "apt-get as 0" in checkout.calls() and "needs GCC" not in done.stderr


def test_an_older_compiler_is_refused_before_sudo_asks(checkout: Checkout) -> None:
    shutil.copy(TOP / "scripts/deps", checkout.top / "scripts/deps")
    checkout.write("bin/sudo", "echo sudo >>calls; exit 1")
    done = checkout.run("make", "run", "CC=cc -U__GNUC__ -D__GNUC__=12", terminal=True,
                        UID_HERE="1000")
    assert done.returncode != 0 and checkout.calls() == []
    assert done.stderr.count("needs GCC 16") == 1
