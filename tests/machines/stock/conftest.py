"""What each stock machine finds in its directory FILES."""
import pathlib
import shutil

import pytest
from stock_guest import write_guest_files
from stock_image import make_image


@pytest.fixture(scope="session")
def files(package: pathlib.Path, release: pathlib.Path,
          tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The release, its two packages for nodes, and the guest's floppy and definition. Also builds
    the image, if needed."""
    directory = tmp_path_factory.mktemp("files")
    packages = [package, *package.parent.glob("holdfast-libvirt_*.deb")]
    make_image(packages)
    for one in packages:
        shutil.copy(one, directory)
    shutil.copytree(release, directory / "release")
    write_guest_files(directory)
    return directory
