"""Debian's kernel, and an initramfs that has this machine's root directory as its root."""

import pathlib
import re
import shutil
import subprocess
import tempfile

# The generic kernel: the one for clouds has no driver of a real watchdog.
PACKAGE = "linux-image-amd64"
NEEDED = ["virtio_pci", "virtio_console", "virtio_net", "virtio_blk", "9pnet_virtio", "9p",
          "overlay", "ext4", "lpc_ich"]
STORAGE = ["nfsd", "nfsv4", "dm_mod", "dm_snapshot", "dm_raid", "raid1", "loop"]
# A guest cannot load modules later, and SMB asks for these ciphers only when it mounts.
STORAGE += ["nfsv3", "autofs4", "cifs", "nls_utf8", "cmac", "ccm", "gcm", "ctr", "ghash_generic",
            "sha512_generic"]
WATCHDOGS = ["softdog", "i6300esb", "iTCO_wdt"]
PROGRAMS = ["sh", "mount", "mkdir", "rm", "ip", "modprobe", "switch_root"]

# Its first process. $address comes from the kernel's command line.
INIT = f"""#!/bin/sh -e
export PATH=/bin
mkdir -p /proc /sys /dev /run /below /own /changes /root
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
modprobe -a {" ".join(NEEDED + STORAGE + WATCHDOGS)}
ip link set lo up
ip address add "$address" dev eth0
ip link set eth0 up
for share in below own; do
    mount -t 9p -o ro,trans=virtio,version=9p2000.L,msize=512000,cache=loose $share /$share
done
mount -t tmpfs tmpfs /changes
mkdir /changes/files /changes/work
mount -t overlay overlay /root \\
    -o lowerdir=/own:/below,upperdir=/changes/files,workdir=/changes/work
rm -f /root/.dockerenv  # It is no container, even if this machine is one.
mount -t tmpfs -o mode=1777 tmpfs /root/tmp
mount -t tmpfs -o mode=1777 tmpfs /root/var/tmp
mkdir -p /root/var/lib/holdfast
mount -t ext4 /dev/vda /root/var/lib/holdfast
exec switch_root /root /lib/systemd/systemd
"""


def run(*command: object, cwd: object = None) -> str:
    done = subprocess.run([str(word) for word in command], cwd=cwd, capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def copy(file: str, to: pathlib.Path) -> None:
    to.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(file, to)


def unpack(package: pathlib.Path, root: pathlib.Path) -> None:
    """Puts the files of a Debian package below `root`, which gets a merged /usr."""
    for name in ("bin", "sbin", "lib"):
        (root / "usr" / name).mkdir(parents=True, exist_ok=True)
        if not (root / name).is_symlink():
            (root / name).symlink_to(f"usr/{name}")
    run("bash", "-o", "pipefail", "-c",
        'dpkg-deb --fsys-tarfile "$0" | tar --extract --keep-directory-symlink --directory "$1"',
        package, root)


def fetch_kernel(folder: pathlib.Path) -> str:
    """Debian's present kernel with its modules, as it would be below "/". Returns its version."""
    run("apt-get", "update")
    image = re.search(r"Depends: (linux-image-\S+)", run("apt-cache", "depends", PACKAGE))
    assert image is not None
    run("apt-get", "download", image[1], cwd=folder)
    unpack(next(folder.glob("*.deb")), folder)
    version = next((folder / "lib/modules").iterdir()).name
    run("depmod", "--basedir", folder, version)
    return version


def fill(root: pathlib.Path, kernel: pathlib.Path, version: str) -> None:
    """What the initramfs consists of."""
    for program in PROGRAMS:
        found = shutil.which(program)
        assert found is not None, program
        copy(found, root / "bin" / program)
        for library in re.findall(r"(/\S+) \(0x", run("ldd", found)):
            copy(library, root / library[1:])
    needed = run("modprobe", "--dirname", kernel, "--set-version", version, "--show-depends",
                 "--all", *NEEDED, *STORAGE, *WATCHDOGS)
    for module in re.findall(r"^insmod (\S+)", needed, re.M):
        copy(module, root / pathlib.Path(module).relative_to(kernel))
    run("depmod", "--basedir", root, version)
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)


def make_kernel(folder: pathlib.Path) -> None:
    """Files `vmlinuz` and `initramfs` in `folder`, unless they are newer than this one."""
    made = folder / "initramfs"
    if made.exists() and made.stat().st_mtime > pathlib.Path(__file__).stat().st_mtime:
        return
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder) as there:
        kernel, root = pathlib.Path(there, "kernel"), pathlib.Path(there, "root")
        kernel.mkdir()
        fill(root, kernel, fetch_kernel(kernel))
        next((kernel / "boot").glob("vmlinuz-*")).replace(folder / "vmlinuz")
        run("sh", "-c", f"find . | cpio --quiet -o -H newc >{there}/initramfs", cwd=root)
        pathlib.Path(there, "initramfs").replace(made)
