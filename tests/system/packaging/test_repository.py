"""scripts/repository on tiny packages, judged by an apt and a dnf that have their own directories.

tests/machines/bare/test_bare_packages.py tampers with the real Debian packages.
"""
import functools
import hashlib
import http.server
import os
import pathlib
import shutil
import subprocess
import threading
from collections.abc import Callable, Iterator

import pytest
from paths import TOP
from releases import Publisher, change_last_byte, new_publisher, why_no_publisher

pytestmark = pytest.mark.skipif(why_no_publisher() != "", reason=why_no_publisher())
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="dnf needs root")

SCRIPT = TOP / "scripts/repository"
SPEC = """Name: holdfast
Version: 1
Release: 1
Summary: A test
License: MIT
BuildArch: noarch
%description
%install
echo installed >%{buildroot}/proof
%files
/proof
"""
RPM = "holdfast-1-1.noarch.rpm"


def attempt(*command: object, cwd: pathlib.Path | None = None) -> tuple[int, str]:
    done = subprocess.run([str(word) for word in command], cwd=cwd, text=True, check=False,
                          env=dict(os.environ, LC_ALL="C.UTF-8", no_proxy="127.0.0.1"),
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


def run(*command: object, cwd: pathlib.Path | None = None) -> str:
    status, output = attempt(*command, cwd=cwd)
    assert status == 0, output
    return output


def add_deb(directory: pathlib.Path, name: str, version: str, source: str = "holdfast") -> None:
    files = directory / "files"
    (files / "DEBIAN").mkdir(parents=True)
    (files / "DEBIAN").chmod(0o755)
    (files / "DEBIAN/control").write_text(
        f"Package: {name}\nSource: {source}\nVersion: {version}\nArchitecture: all\n"
        "Maintainer: Nobody <nobody@holdfast.example>\nDescription: a test\n")
    run("dpkg-deb", "--build", files, directory)
    shutil.rmtree(files)


def add_rpm(directory: pathlib.Path) -> None:
    work = directory / "work"
    work.mkdir()
    (work / "spec").write_text(SPEC)
    run("rpmbuild", "-bb", f"--define=_topdir {work}", f"--define=_dbpath {work}",
        f"--define=_tmppath {work}", work / "spec")
    shutil.copy(work / "RPMS/noarch" / RPM, directory)
    shutil.rmtree(work)


@pytest.fixture(name="publisher", scope="module")
def one_publisher() -> Iterator[Publisher]:
    with new_publisher() as publisher:
        yield publisher


@pytest.fixture(name="release")
def empty_release(tmp_path: pathlib.Path) -> pathlib.Path:
    (tmp_path / "release").mkdir()
    return tmp_path / "release"


@pytest.fixture(name="url")
def served_release(release: pathlib.Path) -> Iterator[str]:
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(release.parent))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/release/"
        server.shutdown()


def apt_get(release: pathlib.Path, *words: str) -> str:
    """Knows only this repository, and downloads into the directory `apt` beside it."""
    home = release.parent / "apt"
    (home / "lists/partial").mkdir(parents=True, exist_ok=True)
    options = [f"Dir::Etc::SourceList={release}/holdfast.sources", f"Dir::Etc::SourceParts={home}",
               f"Dir::State::Lists={home}/lists", f"Dir::Cache={home}", "APT::Sandbox::User=root"]
    # The machine's own configuration has hooks, which would change the machine.
    (home / "apt.conf").write_text(f'Dir::Etc::Parts "{home}/lists/partial";\n')
    return run("env", f"APT_CONFIG={home}/apt.conf", "apt-get",
               *(f"-o{option}" for option in options), *words, cwd=home)


def dnf_install(release: pathlib.Path) -> tuple[int, str]:
    """Installs into the directory `root` beside the repository."""
    root = release.parent / "root"
    result = attempt("dnf", "--assumeyes", "--releasever=9", f"--installroot={root}",
                     f"--setopt=reposdir={release}", "install", "holdfast")
    for keys in root.glob("var/cache/dnf/*/pubring"):  # dnf leaves an agent running for each.
        run("gpgconf", "--homedir", keys, "--kill", "gpg-agent")
    return result


def test_apt_gets_every_version_and_the_source_over_http(publisher: Publisher, url: str,
                                                         release: pathlib.Path) -> None:
    add_deb(release, "holdfast", "1")
    publisher.publish(release)
    add_deb(release, "holdfast", "2")
    add_deb(release / "libraft", "libraft0", "3~bpo12+1", source="raft")
    dsc, archive = release / "libraft/raft_3~bpo12+1.dsc", release / "libraft/raft_3.tar.gz"
    archive.write_text("source")
    dsc.write_text("Source: raft\nBinary: libraft0\nVersion: 3~bpo12+1\n" + "".join(
        f"{field}:\n {hashlib.new(kind, b'source').hexdigest()} 6 {archive.name}\n"
        for field, kind in [("Checksums-Sha256", "sha256"), ("Files", "md5")]))
    publisher.publish(release, "--url", url)

    assert "W:" not in apt_get(release, "update")
    apt_get(release, "download", "holdfast", "libraft0")
    apt_get(release, "download", "holdfast=1")
    assert sorted(file.name for file in release.parent.glob("apt/*.deb")) == [
        "holdfast_1_all.deb", "holdfast_2_all.deb", "libraft0_3~bpo12+1_all.deb"]

    sources = release / "holdfast.sources"
    sources.write_text(sources.read_text().replace("Types: deb", "Types: deb deb-src"))
    apt_get(release, "update")
    apt_get(release, "source", "--download-only", "libraft0")
    assert (release.parent / "apt" / archive.name).read_text() == "source"

    for damage in (change_last_byte, os.remove):
        damage(archive)
        refused = publisher.try_run(SCRIPT, "--key", publisher.key, release)
        assert refused.returncode == 1 and "must be published with its source" in refused.stderr


def test_the_checksums_are_signed_and_name_every_file(publisher: Publisher,
                                                      release: pathlib.Path) -> None:
    add_deb(release, "holdfast", "1")
    add_rpm(release)
    for _ in range(2):
        publisher.publish(release)
    checked = run("sha256sum", "--check", "SHA256SUMS", cwd=release).replace(": OK", "").split()
    assert sorted([*checked, "SHA256SUMS", "SHA256SUMS.asc"]) == sorted(
        str(file.relative_to(release)) for file in release.rglob("*") if file.is_file())
    with new_publisher("reader@holdfast.example") as reader:
        reader.run("gpg", "--import", release / "holdfast.asc")
        reader.run("gpg", "--verify", release / "SHA256SUMS.asc", release / "SHA256SUMS")
        shown = reader.run("sh", "-c", "sed 's/^ \\.\\?//' \"$0\" | gpg --show-keys",
                           release / "holdfast.sources")
        assert publisher.key in shown


@needs_root
def test_dnf_installs_over_http(publisher: Publisher, release: pathlib.Path, url: str) -> None:
    add_rpm(release)
    publisher.publish(release, "--url", url)
    status, output = dnf_install(release)
    assert status == 0, output
    assert (release.parent / "root/proof").read_text() == "installed\n"


def change_the_package(_: Publisher, release: pathlib.Path) -> None:
    change_last_byte(release / RPM)


def change_the_package_and_the_index(_: Publisher, release: pathlib.Path) -> None:
    signature = (release / "repodata/repomd.xml.asc").read_bytes()
    add_rpm(release)
    run("createrepo_c", release)
    (release / "repodata/repomd.xml.asc").write_bytes(signature)


def sign_only_the_index(publisher: Publisher, release: pathlib.Path) -> None:
    change_the_package_and_the_index(publisher, release)
    publisher.run("gpg", "--yes", "--armor", "--detach-sign", release / "repodata/repomd.xml")


@needs_root
@pytest.mark.parametrize("tamper, reason", [
    (change_the_package, "checksum"),
    (change_the_package_and_the_index, "repomd.xml GPG signature verification error"),
    (sign_only_the_index, "is not signed")])
def test_dnf_refuses(publisher: Publisher, release: pathlib.Path, reason: str,
                     tamper: Callable[[Publisher, pathlib.Path], None]) -> None:
    add_rpm(release)
    publisher.publish(release, "--url", release.as_uri())
    tamper(publisher, release)
    status, output = dnf_install(release)
    assert status != 0 and reason in output, output
    assert not (release.parent / "root/proof").exists()


def test_an_old_subkey_that_does_not_sign_is_no_obstacle(release: pathlib.Path) -> None:
    add_deb(release, "holdfast", "1")
    with new_publisher() as publisher:
        listed = publisher.run("gpg", "--with-colons", "--list-keys", publisher.key)
        fingerprint = listed.partition("\nfpr:")[2].split(":")[8]
        for subkey in [("rsa1024", "encr"), ("ed25519", "sign")]:
            publisher.run("gpg", "--batch", "--passphrase", "", "--quick-add-key", fingerprint,
                          *subkey)
        publisher.publish(release, "--url", release.as_uri())
    assert "W:" not in apt_get(release, "update")


def test_nothing_is_written_without_one_key_that_can_sign(release: pathlib.Path) -> None:
    add_deb(release, "holdfast", "1")
    with new_publisher("good@holdfast.example") as publisher:
        publisher.add_key("expired@holdfast.example", "--faked-system-time", "20200101T000000")
        publisher.add_key("sha1@holdfast.example", "--cert-digest-algo", "SHA1")
        publisher.add_key("short@holdfast.example", algorithm="rsa1024")
        for options, reason in [
                ([], "no signing key was named"),
                (["--key", "other@holdfast.example"], "has no secret key"),
                (["--key", "holdfast.example"], "matches several keys"),
                (["--key", "expired@"], "cannot sign"),
                (["--key", "sha1@"], "certified with SHA-1"),
                (["--key", "short@"], "has only 1024 bits"),
                (["--key", "good@", "--url", "/srv/holdfast"], "cannot use the URL")]:
            refused = publisher.try_run(SCRIPT, *options, release)
            assert refused.returncode != 0 and reason in refused.stderr
    assert [file.name for file in release.iterdir()] == ["holdfast_1_all.deb"]
