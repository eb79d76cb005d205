"""Debian's OCF agents whose packages would bring Pacemaker along, unpacked only on machines."""
import functools
import pathlib
import shutil
import subprocess

from hosts import Host
from paths import TOP

DOWNLOADS = TOP / "build/agents"


@functools.cache
def download(package: str) -> pathlib.Path:
    DOWNLOADS.mkdir(parents=True, exist_ok=True)
    if not any(DOWNLOADS.glob(f"{package}_*.deb")):
        done = subprocess.run(["apt-get", "download", package], cwd=DOWNLOADS, capture_output=True,
                              text=True)
        assert done.returncode == 0, f"apt cannot get {package}: {done.stderr}"
    return next(DOWNLOADS.glob(f"{package}_*.deb"))


def install_agents(host: Host) -> None:
    for package in ("pacemaker-resource-agents", "resource-agents-paf"):
        shutil.copy(download(package), host.path("/tmp/agents.deb"))
        host.sh("dpkg-deb --fsys-tarfile /tmp/agents.deb | tar -x -C / ./usr/lib/ocf")
