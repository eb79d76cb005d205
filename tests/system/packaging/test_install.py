"""What `make install` and `make deb` put on a machine, without a machine to put it on."""
import os
import pathlib
import re
import shutil
import subprocess
from typing import Optional

import pytest
from paths import RELEASE_BIN, TOP


def run(*command: object, env: Optional[dict[str, str]] = None) -> str:
    done = subprocess.run([str(word) for word in command], cwd=TOP, text=True, timeout=300,
                          capture_output=True, check=False, env=env)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


def make(*words: object) -> str:
    env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "MFLAGS")}
    return run("make", "MODE=release", *words, env=env)


@pytest.fixture(scope="module")
def manuals(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("manuals")
    run("scripts/manuals", RELEASE_BIN, folder)
    return folder


def test_the_sample_has_every_key_and_none_in_force(manuals: pathlib.Path) -> None:
    sample = (manuals / "holdfast.conf").read_text()
    table = (TOP / "node/host/config/config_keys.c").read_text()
    known = set(re.findall(r'^    \{"(\w+)", "(\w+)", set_', table, re.M))
    told, section = set(), ""
    for line in sample.split("\n"):
        section = line.strip("[]") if line.startswith("[") else section
        assert line == "" or line[0] in "[#"
        if key := re.match(r"#(\w+) =", line):
            told.add((section, key[1]))
    assert known and told == known


def test_the_sample_is_a_configuration_without_its_marks(manuals: pathlib.Path) -> None:
    text = (manuals / "holdfast.conf").read_text()
    # A node has peers or joins; and what has no value in the sample stays out.
    text = re.sub(r"(?m)^#(?!join|address)(\w+ = .)", r"\1", text)
    file = manuals / "tried.conf"
    file.write_text(text)
    assert ": good: node n1 of cluster production" in run(
        RELEASE_BIN / "holdfastd", "--check", "--config", file)


def test_the_check_counts_one_peer_in_the_singular(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "alone.conf"
    file.write_text(f"[node]\nname = n1\ndata = {tmp_path}\n"
                    "[cluster]\nname = c\npeers = n1=127.0.0.1:7400\n")
    assert ", 1 peer\n" in run(RELEASE_BIN / "holdfastd", "--check", "--config", file)


@pytest.mark.parametrize("option", ["--check", "--print"])
def test_the_daemon_checks_the_default_file(option: str) -> None:
    """Whether this machine has that file or not, naming it changes nothing."""
    def said(*words: str) -> tuple[int, str, str]:
        done = subprocess.run([RELEASE_BIN / "holdfastd", *words], text=True, timeout=60,
                              capture_output=True, check=False)
        return done.returncode, done.stdout, done.stderr

    assert said(option) == said(option, "--config", "/etc/holdfast/holdfast.conf")
    status, _, error = said(option, "other.conf")
    assert status == 2 and "unexpected argument `other.conf`" in error


@pytest.mark.skipif(shutil.which("man") is None, reason="man is not installed")
def test_the_manual_has_every_command_and_is_well_formed(manuals: pathlib.Path) -> None:
    env = {**os.environ, "MANWIDTH": "80", "LC_ALL": "C.UTF-8", "MAN_KEEP_FORMATTING": ""}
    for file in manuals.glob("*.[158]"):
        text = run("man", "--warnings", "-l", file, env=env)
        assert "warning" not in text and "NAME" in text, text
        assert str(TOP) + "/" not in file.read_text().replace("\\-", "-")
        if file.name == "holdfast.1":
            overview = run(RELEASE_BIN / "holdfast", "--help", "--verbose").split("\n\n")[1]
            for line in overview.split("\n"):
                command = re.split(r" {2,}| [A-Z\[]", line.strip())[0]
                assert re.search(rf"^ +holdfast +{command.replace(' ', ' +')}\b", text, re.M)


def test_uninstall_takes_away_what_install_brought(tmp_path: pathlib.Path) -> None:
    to = f"DESTDIR={tmp_path}"
    make("install-files", to)
    said = run(tmp_path / "usr/local/bin/holdfast", "--version")
    assert said.startswith("holdfast ")
    unit = (tmp_path / "usr/local/lib/systemd/system/holdfastd.service").read_text()
    assert "ExecStart=/usr/local/sbin/holdfastd " in unit
    assert (tmp_path / "usr/local/lib/systemd/system/libpod-.scope.d/holdfast.conf").exists()
    shown = run(tmp_path / "usr/local/bin/holdfast", "--help")
    assert f"Manual: {tmp_path}/usr/local/share/doc/holdfast/docs/README.md\n" in shown
    assert f"With search: {tmp_path}/usr/local/share/holdfast/manual/index.html," in shown
    # An import leaves compiled files, and a directory that stayed could still be imported.
    (packages,) = tmp_path.glob("usr/local/lib/python3.*/dist-packages")
    assert f"/{packages.relative_to(tmp_path)}" in run(
        "/usr/bin/python3", "-c", "import site; print(site.getsitepackages())")
    run("/usr/bin/python3", "-c", "import holdfast.aio, holdfast.windll",
        env={"PYTHONPATH": str(packages)})
    make("uninstall", to)
    assert list(packages.iterdir()) == []
    assert [path for path in tmp_path.rglob("*") if not path.is_dir()] == []


def test_systemd_starts_only_programs_that_selinux_labels_as_such(tmp_path: pathlib.Path) -> None:
    """A file below lib is labelled as a library. The old helper is that of version 0.4.0."""
    prefix = tmp_path / "usr/local"
    old_helper = prefix / "lib/holdfast/holdfast-web-login"
    old_helper.parent.mkdir(parents=True)
    old_helper.touch()
    make("install-files", f"DESTDIR={tmp_path}")
    units = "".join(unit.read_text() for unit in prefix.glob("lib/systemd/system/*.service"))
    programs = set(re.findall(r"(?m)^Exec\w+=\W*/usr/local/(\S+)", units))
    assert "libexec/holdfast/holdfast-web-login" in programs
    for program in programs:
        assert program.startswith(("bin/", "sbin/", "libexec/")) and (prefix / program).is_file()
    assert old_helper.samefile(prefix / "libexec/holdfast/holdfast-web-login")
    make("uninstall", f"DESTDIR={tmp_path}")
    assert not (prefix / "libexec/holdfast").exists() and not old_helper.parent.exists()


def test_everybody_may_read_what_is_installed_whatever_the_umask(tmp_path: pathlib.Path) -> None:
    run("env", "-u", "MAKEFLAGS", "sh", "-c",
        f"umask 077; make MODE=release install-files DESTDIR={tmp_path}")
    assert [path for path in tmp_path.rglob("*") if not path.stat().st_mode & 0o004] == []


def test_the_installed_tool_makes_breaks_and_ends_a_cluster(tmp_path: pathlib.Path) -> None:
    make("install-files", f"DESTDIR={tmp_path}")
    installed = sorted(tmp_path.rglob("*"))
    folder = tmp_path / "cluster"

    def faults(*words: str) -> str:
        return run(tmp_path / "usr/local/bin/holdfast-faults", *words,
                   env={**os.environ, "HOLDFAST_CLUSTER_DIR": str(folder)})

    assert "Usage: holdfast-faults " in faults("--help")
    assert "heal" in faults("--complete", "h").split()
    faults("up", "--profile", "fast")
    try:
        assert faults("--complete", "kill", "n").split() == ["n1", "n2", "n3"]
        faults("disk", "n2", "slow", "5")
        assert "slow 5 ms" in faults("status")
        for words in ("group create web", "resource create web/nothing --type dummy",
                      "group online web --wait"):
            run(tmp_path / "usr/local/bin/holdfast", "--socket", folder / "n1/api.sock",
                *words.split())
        said = faults("random", "--seed", "1", "--minutes", "0.05", "--faults", "kill_daemon")
        assert "\nall is well\n" in said  # Progress is told beside it.
        assert "nothing is broken" in faults("status")
    finally:
        faults("down", "--now")
    shutil.rmtree(folder)
    assert sorted(tmp_path.rglob("*")) == installed


def test_rotation_signals_a_daemon_and_no_other_program(tmp_path: pathlib.Path) -> None:
    """The daemon's file outlives it if it was killed, and its number is given out again."""
    text = (TOP / "packaging/debian/holdfast.logrotate").read_text()
    script = text.split("postrotate\n")[1].split("endscript")[0]
    script = script.replace("/var/lib/holdfast", str(tmp_path))
    assert run("sh", "-c", script) == ""  # No daemon has ever run.
    for name in ("stranger", "holdfastd"):
        program = tmp_path / name
        program.write_text("#!/bin/sh\ntrap 'echo told; exit' HUP\necho ready\nread -r line\n")
        program.chmod(0o755)
        # A shell cannot trap a signal that was ignored before it began, as under nohup.
        with subprocess.Popen(["env", "--default-signal=HUP", program], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout and process.stdout.readline() == "ready\n"
            (tmp_path / "pid").write_text(f"{process.pid}\n")
            assert run("sh", "-c", script) == ""
            said, _ = process.communicate("\n" if name == "stranger" else None)
        assert said == ("told\n" if name == "holdfastd" else "")


@pytest.mark.skipif(shutil.which("dpkg-shlibdeps") is None, reason="dpkg-dev is not installed")
@pytest.mark.long
def test_the_packages_are_sound(tmp_path: pathlib.Path) -> None:
    run("scripts/deb", "--version", "0.1.0+test", "--to", tmp_path / "deb")
    debs = sorted((tmp_path / "deb").iterdir())
    assert [deb.name.split("_")[0] for deb in debs] == [
        "holdfast-libvirt", "holdfast", "libclusapi-dev", "libclusapi0", "python3-holdfast"]
    assert "./usr/lib/python3/dist-packages/holdfast/py.typed" in run("dpkg-deb", "-c", debs[4])
    assert "./usr/share/holdfast/manual/search.html" in run("dpkg-deb", "-c", debs[1])
    assert "./usr/lib/holdfast/sealed/rules-7.so" in run("dpkg-deb", "-c", debs[1])
    assert "./usr/lib/holdfast/pam_holdfast.so" in run("dpkg-deb", "-c", debs[1])
    assert "python3/" not in run("dpkg-deb", "-c", debs[1])
    depends = run("dpkg-deb", "-f", debs[1], "Depends")
    assert re.search(r"libraft0 \(>= 0\.22\.1", depends)
    if shutil.which("lintian"):
        run("lintian", "--fail-on", "error", "--allow-root", *debs)
