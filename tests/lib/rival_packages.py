"""Debian's packages of another cluster manager.

They are downloaded, and installed only inside the machines. On the machine that runs the tests
they would start a cluster, and OCF agents behave differently once they find Pacemaker's tools.
"""

import functools
import pathlib
import re
import shutil
import subprocess
from typing import NamedTuple

import machines
from hosts import Host
from paths import TOP

LEAVE_OUT = "leave it out of a benchmark with ONLY=holdfast"


class Product(NamedTuple):
    title: str
    packages: tuple[str, ...]
    directories: tuple[str, ...]  # Where the packages and their scripts put what the daemons need.


def apt(product: Product, directory: pathlib.Path, *words: str) -> str:
    done = subprocess.run(["apt-get", *words], cwd=directory, capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, (f"apt cannot get {product.title}: {done.stderr.strip()}\n"
                                  f"Run apt-get update, or {LEAVE_OUT}.")
    return done.stdout


def download(product: Product) -> list[pathlib.Path]:
    """The packages that this machine lacks. apt does not fetch a file again that is there."""
    assert shutil.which("apt-get"), f"{product.title} comes from apt: {LEAVE_OUT}."
    directory = TOP / "build" / product.title.lower()
    directory.mkdir(parents=True, exist_ok=True)
    plan = apt(product, directory, "install", "--simulate", "--no-install-recommends",
               *product.packages)
    lacking = re.findall(r"^Inst (\S+) (?:\[\S+\] )?\((\S+)", plan, re.M)
    if lacking:
        apt(product, directory, "download", *(f"{name}={version}" for name, version in lacking))
    return [next(directory.glob(f"{name}_{version.replace(':', '%3a')}_*.deb"))
            for name, version in lacking]


@functools.cache
def installation(product: Product) -> tuple[bytes, str]:
    """Installs the packages on one machine. Gives an archive of the new files, and the versions."""
    files = download(product)
    with machines.site(1) as (machine,):
        host = Host(machine)
        for file in files:
            shutil.copy(file, host.path("/tmp"))
        host.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
        if files:
            host.sh("dpkg --install --no-triggers /tmp/*.deb")
        versions = machine.run("dpkg-query", "--show", "-f", "${Package} ${Version}, ",
                               *product.packages)
        changes = machine.site.inside(machine.folder / "changes")
        new = [name for name in product.directories if (changes / name).exists()]
        # Regular files, links and directories: the overlay notes a removed file as a device.
        listed = subprocess.run(["find", *new, "!", "-type", "c"], cwd=changes,
                                capture_output=True, check=True)
        packed = subprocess.run(["tar", "-c", "--numeric-owner", "--no-recursion", "-T", "-"],
                                cwd=changes, input=listed.stdout, capture_output=True, check=True)
    return packed.stdout, versions.rstrip(", ")


def unpack(product: Product, host: Host) -> None:
    host.path("/tmp/product.tar").write_bytes(installation(product)[0])
    host.sh("tar -x --numeric-owner -C / -f /tmp/product.tar; rm /tmp/product.tar")
