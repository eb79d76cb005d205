"""Debian's Patroni and etcd, under their own systemd units."""

import json
import pathlib
from typing import Any

from hosts import Host
from rival_packages import Product, unpack

from .cluster import NAMES, Nodes

PATRONI = Product("Patroni", ("patroni", "python3-etcd", "etcd-server"),
                  ("usr", "etc/patroni", "etc/passwd", "etc/group", "var/lib/etcd"))
DATABASES = "/var/lib/postgresql"
# In seconds: the defaults, and the minimums of Patroni's manual.
TIMINGS = {"patroni": {"ttl": 30, "loop_wait": 10, "retry_timeout": 10},
           "patroni-fast": {"ttl": 20, "loop_wait": 1, "retry_timeout": 3}}


class Patroni(Nodes):
    """It has no floating IP, so its client tries all nodes."""
    units = {"etcd": "/var/lib/etcd", "patroni": DATABASES}
    poll_s = 0.5

    def __init__(self, who: str, parent: pathlib.Path):
        super().__init__(parent, 1)
        self.title, self.timings = who, TIMINGS[who]
        self.period_s = float(self.timings["loop_wait"])

    def configuration(self, host: Host) -> dict[str, Any]:
        programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        return {
            "scope": "bench", "name": host.name, "watchdog": {"mode": "off"},
            "restapi": dict.fromkeys(("listen", "connect_address"), f"{host.address}:8008"),
            "etcd3": {"hosts": [f"{other.address}:2379" for other in self.hosts.values()]},
            "bootstrap": {"initdb": ["data-checksums"],
                          "dcs": {**self.timings, "synchronous_mode": True,
                                  "postgresql": {"use_pg_rewind": True,
                                                 "parameters": {"wal_level": "logical"}}}},
            "postgresql": {
                "listen": "0.0.0.0:5432", "connect_address": f"{host.address}:5432",
                "data_dir": f"{DATABASES}/bench", "bin_dir": str(programs),
                "authentication": {"superuser": {"username": "postgres", "password": "bench"},
                                   "replication": {"username": "replicator", "password": "bench"}},
                "pg_hba": ["local all all peer", "host all all samenet trust",
                           "host replication replicator samenet scram-sha-256"]}}

    def install(self, host: Host) -> None:
        unpack(PATRONI, host)
        host.sh(f"rm -rf /var/lib/etcd/* {DATABASES}/*")
        host.write("/etc/resolv.conf", "")
        host.write("/etc/patroni/config.yml", json.dumps(self.configuration(host)))
        peer, client = (f"http://{host.address}:{port}" for port in (2380, 2379))
        members = ",".join(f"{h.name}=http://{h.address}:2380" for h in self.hosts.values())
        host.write("/etc/default/etcd", "".join(f"ETCD_{key}={value}\n" for key, value in {
            "NAME": host.name, "INITIAL_CLUSTER": members, "LISTEN_PEER_URLS": peer,
            "INITIAL_ADVERTISE_PEER_URLS": peer, "LISTEN_CLIENT_URLS": client,
            "ADVERTISE_CLIENT_URLS": client}.items()))

    def configure(self) -> None:
        """The file has it all."""

    def roles(self, node: str) -> dict[str, str]:
        """Of the running members, as this node sees them."""
        host = self.hosts[node]
        done = host.machine.try_run("curl", "-fsm", 5, f"http://{host.address}:8008/cluster")
        return {member["name"]: member["role"]
                for member in json.loads(done.stdout or "{}").get("members", [])
                if member.get("state") in ("running", "streaming")}

    def is_whole(self) -> bool:
        return all(sorted(self.roles(node).values()) == ["leader", "replica", "sync_standby"]
                   for node in NAMES)

    def addresses(self) -> list[str]:
        return [host.address for host in self.hosts.values()]

    def synchronous_standby(self, primary: str) -> str:
        return next(name for name, role in self.roles(primary).items() if role == "sync_standby")

    def switch_over(self, primary: str, standby: str) -> None:
        """This is the call of `patronictl switchover`. It stops waiting after 20 s, while the
        switchover goes on."""
        host = self.hosts[primary]
        done = host.machine.try_run("curl", "-sS", "--fail-with-body",
                                    f"http://{host.address}:8008/switchover",
                                    "-d", json.dumps({"leader": primary, "candidate": standby}))
        assert done.returncode == 0 or "status unknown" in done.stdout, done.stdout + done.stderr
