"""The packages that the tests in this directory install."""
import pathlib
import shutil
import subprocess

import pytest
from paths import TOP
from releases import new_publisher, why_no_publisher


@pytest.hookimpl(tryfirst=True)  # Before xdist reads the marks.
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """One after the other in one process: its machines and packages are made once. Ansible takes
    so long that it gets a process of its own."""
    for item in items:
        if item.path.parent == pathlib.Path(__file__).parent:
            group = "ansible" if item.path.stem == "test_ansible" else "machines"
            item.add_marker(pytest.mark.xdist_group(group))


def command(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True, capture_output=True)


@pytest.fixture(scope="session")
def package(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The package holdfast."""
    folder = tmp_path_factory.mktemp("package") / "deb"
    command(TOP / "scripts/deb", "--version", "0.1.0+1", "--to", folder)
    return next(folder.glob("holdfast_*.deb"))


def publish(packages: list[pathlib.Path], directory: pathlib.Path) -> pathlib.Path:
    if why_no_publisher():
        pytest.skip(why_no_publisher())
    directory.mkdir()
    for one in packages:
        shutil.copy(one, directory)
    with new_publisher() as publisher:
        publisher.publish(directory)
    return directory


@pytest.fixture(scope="session")
def release(package: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The Debian packages as a signed repository, without libraft."""
    return publish([*package.parent.glob("*.deb")], tmp_path_factory.mktemp("release") / "holdfast")


@pytest.fixture(scope="session")
def later(package: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The same as a later version."""
    folder = tmp_path_factory.mktemp("later")
    command("dpkg-deb", "--raw-extract", package, folder / "files")
    control = folder / "files/DEBIAN/control"
    control.write_text(control.read_text().replace("Version: 0.1.0+1\n", "Version: 0.1.0+2\n"))
    command("dpkg-deb", "--root-owner-group", "-Znone", "--build", folder / "files",
            folder / "later.deb")
    return folder / "later.deb"


@pytest.fixture(scope="session")
def later_release(later: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The later version as a signed repository."""
    return publish([later], tmp_path_factory.mktemp("later-release") / "holdfast")


@pytest.fixture(scope="session")
def cloned(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """What `make install` puts onto a machine that has a clone, below a directory."""
    folder = tmp_path_factory.mktemp("cloned") / "root"  # With the modes of a root directory.
    command("make", "-C", TOP, "MODE=release", f"DESTDIR={folder}", "install-files")
    return folder
