"""What the guests of the storage lab boot from: Debian's kernel, and Debian's storage tools.

The tools are unpacked for the guests and not installed, because open-iscsi and multipath-tools
would change how this machine boots. Remove build/storage-image to get newer packages.
"""

import fcntl
import lzma
import pathlib
import re
import shutil
import tempfile

from initramfs import copy, fetch_kernel, run, unpack
from paths import TOP

IMAGE = (TOP / "build/storage-image").resolve()
PACKAGES = ["udev", "open-iscsi", "multipath-tools", "dmsetup", "lvm2", "sg3-utils", "fdisk",
            "drbd-utils", "nfs-kernel-server", "resource-agents", "psmisc", "wireguard-tools"]
MODULES = ["virtio_pci", "virtio_net", "virtio_blk", "9pnet_virtio", "9p", "overlay",
           "crc32c_generic", "ext4"]

# The rest of the boot is in the guest's own files, so that it can change without a new image.
INIT = """#!/bin/busybox sh
set -e
/bin/busybox mkdir -p /proc /below /tools /own
/bin/busybox mount -t proc proc /proc
for module in /modules/*; do insmod $module; done
for share in below tools own; do
    mount -t 9p -o ro,trans=virtio,version=9p2000.L,msize=512000,cache=loose $share /$share
done
. /own/opt/boot
"""


def make_initramfs(root: pathlib.Path, kernel: pathlib.Path, version: str,
                   to: pathlib.Path) -> None:
    copy(str(shutil.which("busybox")), root / "bin/busybox")
    needed = run("modprobe", "--dirname", kernel, "--set-version", version, "--show-depends",
                 "--all", *MODULES)
    for number, module in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", needed, re.M))):
        if "/arch/" not in module:  # The emulated CPU lacks the instructions for these.
            copy(module, root / f"modules/{number:02}-{pathlib.Path(module).name}")
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    run("sh", "-c", 'find . | busybox cpio -o -H newc >"$0"', to, cwd=root)


def fill(image: pathlib.Path, work: pathlib.Path) -> None:
    kernel = work / "kernel"
    for directory in (image, kernel, work / "partial"):
        directory.mkdir()
    version = fetch_kernel(kernel)
    # An emulated CPU needs longer to decompress the kernel than to boot it.
    packed = next(kernel.glob("boot/vmlinuz-*")).read_bytes()
    (image / "vmlinux").write_bytes(
        lzma.LZMADecompressor().decompress(packed[packed.index(b"\xfd7zXZ\0"):]))
    make_initramfs(work / "initramfs", kernel, version, image / "initramfs")
    run("apt-get", "install", "--yes", "--download-only", "--reinstall", "--no-install-recommends",
        "-o", "Debug::NoLocking=1", "-o", f"Dir::Cache::archives={work}", *PACKAGES)
    for package in work.glob("*.deb"):
        unpack(package, image / "tools")
    (kernel / "lib/modules").rename(image / "tools/usr/lib/modules")


def make_image() -> None:
    """Makes `vmlinux`, `initramfs` and `tools` in IMAGE, unless they are up to date."""
    recipe = repr((PACKAGES, MODULES, INIT))
    with open(f"{IMAGE}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (IMAGE / "recipe").exists() and (IMAGE / "recipe").read_text() == recipe:
            return
        shutil.rmtree(IMAGE, ignore_errors=True)
        with tempfile.TemporaryDirectory(dir=IMAGE.parent) as work:
            fill(IMAGE, pathlib.Path(work))
        (IMAGE / "recipe").write_text(recipe)
