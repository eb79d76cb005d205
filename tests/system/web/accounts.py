"""Accounts and a PAM service that only the processes of a test see, in a mount namespace."""

import os
import shutil
import socket
import subprocess
import threading

import pytest
from harness import BIN, TOP

PASSWORD = "correct horse"
WEB_UID = 4100
GROUPS = {"root": 0, "users": 4200, "holdfast-admin": 4301, "holdfast-operator": 4302,
          "holdfast-reader": 4303, "staff": 4304}


def hashed(password):
    return subprocess.run(["openssl", "passwd", "-6", "-stdin"], input=password, text=True,
                          capture_output=True, check=True).stdout.strip()


def rewrite(path, text):
    """The file is mounted, so it cannot be replaced; and it is being read, so it is never empty."""
    path.touch()
    with path.open("r+") as file:
        file.write(text.ljust(path.stat().st_size, "\n"))


class Accounts:
    """`wrapper` runs a command that sees them. Changes reach commands that run already."""

    def __init__(self, folder):
        if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"]).returncode != 0:
            pytest.skip("needs root and a mount namespace")
        self.dir, self.hash, self.users = folder, hashed(PASSWORD), {}
        (folder / "pam.d").mkdir()
        shutil.copy(TOP / "packaging/pam/debian", folder / "pam.d/holdfast")
        # Debian's rules, which take empty passwords, without the delay after a failure.
        (folder / "pam.d/common-auth").write_text("auth required pam_unix.so nullok nodelay\n")
        (folder / "pam.d/common-account").write_text("account required pam_unix.so\n")
        (folder / "nsswitch.conf").write_text("passwd: files\ngroup: files\nshadow: files\n")
        self.add("root", uid=0)
        mounts = "".join(f"mount --bind {folder}/{name} /etc/{name} && "
                         for name in ("passwd", "shadow", "group", "nsswitch.conf", "pam.d"))
        self.wrapper = ["unshare", "--mount", "sh", "-c", mounts + 'exec "$@"', "sh"]

    def add(self, name, *groups, **facts):
        self.users[name] = {"uid": 4400 + len(self.users), "hash": self.hash, "expires": ""}
        self.change(name, groups=groups, **facts)
        return self.users[name]["uid"]

    def change(self, name, **facts):
        self.users[name].update(facts)
        users = self.users.items()
        rewrite(self.dir / "passwd",
                "".join(f"{n}:x:{u['uid']}:{GROUPS['users']}::/:/bin/sh\n" for n, u in users))
        rewrite(self.dir / "shadow",
                "".join(f"{n}:{u['hash']}:19000:0::::{u['expires']}:\n" for n, u in users))
        rewrite(self.dir / "group", "".join(
            f"{group}:x:{gid}:{','.join(n for n, u in users if group in u['groups'])}\n"
            for group, gid in GROUPS.items()))


class HelperSocket:
    """Starts a helper for each connection, as holdfast-web-login.socket does."""

    def __init__(self, path, accounts):
        self.path, self.accounts = path, accounts
        self.listener = socket.socket(socket.AF_UNIX)
        self.thread = threading.Thread(target=self.serve)

    def serve(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            with connection:
                subprocess.run([*self.accounts.wrapper, BIN / "holdfast-web-login"],
                               stdin=connection, check=False)

    def __enter__(self):
        self.listener.bind(str(self.path))
        os.chown(self.path, WEB_UID, -1)
        self.listener.listen()
        self.thread.start()
        return self

    def __exit__(self, kind, value, trace):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()
        self.path.unlink()
