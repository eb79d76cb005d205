"""A publisher with a throwaway key, who makes a directory of packages a repository."""
import contextlib
import dataclasses
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from paths import TOP

SERVED_AT = "/srv/holdfast"  # Where the manual has the release.
TOOLS = ["gpg", "gpg-agent", "apt-ftparchive", "createrepo_c", "rpmsign", "dnf"]


def why_no_publisher() -> str:
    missing = [tool for tool in TOOLS if not shutil.which(tool)]
    return f"repositories need {', '.join(missing)}: make deps FOR=test-all" if missing else ""


@dataclasses.dataclass
class Publisher:
    key: str
    gnupg_home: pathlib.Path

    def try_run(self, *command: object) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([str(word) for word in command], text=True, capture_output=True,
                              env=dict(os.environ, GNUPGHOME=str(self.gnupg_home)),
                              stdin=subprocess.DEVNULL, check=False)

    def run(self, *command: object) -> str:
        done = self.try_run(*command)
        assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
        return done.stdout

    def add_key(self, name: str, *options: str, usage: str = "sign",
                algorithm: str = "rsa2048") -> None:
        self.run("gpg", "--batch", "--passphrase", "", *options,
                 "--quick-generate-key", name, algorithm, usage, "1y")

    def publish(self, directory: pathlib.Path, *options: str) -> None:
        self.run(TOP / "scripts/repository", "--key", self.key, *options, directory)


@contextlib.contextmanager
def new_publisher(key: str = "publisher@holdfast.example") -> Iterator[Publisher]:
    # pytest's own directories can be too long for the path of the agent's socket.
    with tempfile.TemporaryDirectory(prefix="holdfast-gnupg-") as home:
        publisher = Publisher(key, pathlib.Path(home))
        try:
            publisher.add_key(key)
            yield publisher
        finally:
            publisher.run("gpgconf", "--kill", "all")


def change_last_byte(file: pathlib.Path) -> None:
    """The size stays, so only a checksum or a signature can show this."""
    content = file.read_bytes()
    file.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
