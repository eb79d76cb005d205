"""Container engines inside a test machine (hosts.py), with an image made from busybox."""
import json
import shutil
from typing import Any

from hosts import Host, wait_for

IMAGE = "localhost/busybox:1"
SOCKETS = {"podman": "/run/podman/podman.sock", "docker": "/run/docker.sock"}

PODMAN_CONF = """[containers]
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
pids_limit = 0
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
service_timeout = 0
[engine.runtimes]
runc = ["/usr/local/sbin/runc"]
"""
DOCKER_CONF = {"live-restore": True, "iptables": False, "ip-masq": False}

# Both engines start containers through this. While /tmp/hang.VERB exists, the engine hangs there.
RUNC = """#!/bin/sh
for word; do
    case $word in create | start)
        while test -e /tmp/hang.$word; do touch /tmp/hangs.$word; sleep 0.05; done ;;
    esac
done
exec RUNC "$@"
"""


def why_not(kind: str) -> str:
    """Why this machine cannot run that engine; "" if it can."""
    needed = ["dockerd" if kind == "docker" else kind, kind, "runc", "busybox"]
    return next((f"{name} is not installed" for name in needed if not shutil.which(name)), "")


class Engine:
    """A running engine of `kind`, "podman" or "docker", that has IMAGE."""

    def __init__(self, host: Host, kind: str, cgroup_manager: str = "cgroupfs"):
        self.host = host
        self.kind = kind
        self.unit = "podman" if kind == "podman" else "engine"
        host.write("/usr/local/sbin/runc", RUNC.replace("RUNC", str(shutil.which("runc"))), 0o755)
        host.write("/etc/containers/containers.conf",
                   PODMAN_CONF.replace("cgroupfs", cgroup_manager))
        host.write("/etc/containers/registries.conf",
                   '[[registry]]\nlocation = "127.0.0.1:5000"\ninsecure = true\n')
        host.write("/etc/docker/daemon.json", json.dumps(DOCKER_CONF))
        host.write("/etc/systemd/system/engine.service",
                   f"[Service]\nType=notify\nExecStart={shutil.which('dockerd')}\n"
                   "KillMode=process\nDelegate=yes\n")
        # An overlay cannot lie on an overlay. The settings below /proc/sys/net are the machine's.
        store = "/var/lib/containers" if kind == "podman" else "/var/lib/docker"
        host.sh(f"""mkdir -p {store} /tmp/proc /tmp/image/bin; mount -t tmpfs tmpfs {store}
            mount -t proc proc /tmp/proc; mount --bind /tmp/proc/sys/net /proc/sys/net
            umount /tmp/proc
            cp {shutil.which("busybox")} /tmp/image/bin
            for library in $(ldd /tmp/image/bin/busybox 2>&1 | grep -o '/[^ ]*'); do
                cp -L --parents $library /tmp/image
            done
            for name in sh sleep httpd cat id touch; do ln -sf busybox /tmp/image/bin/$name; done
            tar -C /tmp/image -cf /tmp/image.tar .
            systemctl daemon-reload; systemctl start {self.unit}""")
        self.api("POST", f"/images/create?fromSrc=-&repo={IMAGE}", "-T /tmp/image.tar")

    def api(self, method: str, path: str, more: str = "") -> str:
        return self.host.sh(f"curl -sS --unix-socket {SOCKETS[self.kind]} -X {method} {more} "
                            f"'http://engine{path}'")

    def inspect(self, name: str) -> Any:
        """None if there is no such container."""
        found = json.loads(self.api("GET", f"/containers/{name}/json"))
        return found if "Id" in found else None

    def signal(self, name: str) -> None:
        self.host.sh(f"systemctl kill --kill-whom=main -s {name} {self.unit}")

    def hang_at(self, verb: str) -> None:
        """Lets the next start hang before the runtime's `verb`: "create" or "start"."""
        self.host.path(f"/tmp/hangs.{verb}").unlink(missing_ok=True)
        self.host.path(f"/tmp/hang.{verb}").touch()

    def await_hang(self, verb: str) -> None:
        wait_for(self.host.path(f"/tmp/hangs.{verb}").exists, f"the engine hangs at {verb}")

    def wake(self) -> None:
        for file in self.host.path("/tmp").glob("hang.*"):
            file.unlink()
