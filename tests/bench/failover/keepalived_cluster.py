"""Debian's keepalived, which tracks Debian's HAProxy. systemd runs and restarts both."""

import pathlib

import proxies
from chaos_runner.trials.manual import ADDRESS
from hosts import Host
from rival_packages import Product, unpack

from .cluster import NAMES, Nodes

KEEPALIVED = Product("keepalived", ("keepalived",), ("usr", "etc/keepalived"))
ADVERTISEMENT_S = {"keepalived": 1.0, "keepalived-fast": 0.1}
UNFIT = "/run/unfit"  # While a node has this file, its tracked check fails.
CHECK, CHECK_FAILURES = f"/usr/bin/test ! -e {UNFIT}", 2
# The first script is that of the package's samples, at the default interval of 1 s instead of their
# 2 s. No script has a weight, so a master whose script fails resigns at once. Only VRRP 3 has
# intervals below a second.
CONFIGURATION = """global_defs {{
    script_user root
    enable_script_security
}}
vrrp_script proxy {{
    script "/usr/bin/killall -0 haproxy"
}}
vrrp_script tracked {{
    script "{check}"
    fall {failures}
}}
vrrp_instance web {{
    interface eth0
    virtual_router_id 80
    state {state}
    priority {priority}
    version {version}
    advert_int {interval:g}
    virtual_ipaddress {{
        {address}/24
    }}
    track_script {{
        proxy
        tracked
    }}
}}
"""


class Keepalived(Nodes):
    """As by default, the first node takes the address back when it can."""
    units = {"keepalived": "/etc/keepalived"}
    poll_s = 0.25
    period_s = 1.0  # Of its tracking script.

    def __init__(self, who: str, parent: pathlib.Path):
        super().__init__(parent, 1)
        self.title, self.interval_s = who, ADVERTISEMENT_S[who]

    def install(self, host: Host) -> None:
        unpack(KEEPALIVED, host)
        rank = NAMES.index(host.name)
        host.write("/etc/keepalived/keepalived.conf", CONFIGURATION.format(
            state="BACKUP" if rank else "MASTER", priority=102 - rank, address=ADDRESS,
            version=2 if self.interval_s >= 1 else 3, interval=self.interval_s, check=CHECK,
            failures=CHECK_FAILURES))
        proxies.write_config(host)
        host.sh("systemctl enable --now haproxy")

    def configure(self) -> None:
        """The file has it all."""

    def is_whole(self) -> bool:
        has = f"ip address show to {ADDRESS} | grep -q ."
        return all(host.succeeds("systemctl is-active haproxy; systemctl is-active keepalived; "
                                 + (has if name == NAMES[0] else f"! {has}"))
                   for name, host in self.hosts.items())

    def prepare(self, number: int) -> None:
        self.wait(self.is_whole, "the first node has the address")

    def drain(self, node: str, drained: bool) -> None:
        (self.stop if drained else self.start)(node)

    def restart_proxies(self, owner: str) -> bool:
        """As a careful playbook does: the owner comes last, and a failure ends it."""
        return all(self.hosts[name].succeeds("systemctl restart haproxy")
                   for name in sorted(NAMES, key=lambda name: name == owner))

    def start_proxies(self) -> None:
        for host in self.hosts.values():
            host.sh("systemctl reset-failed haproxy; systemctl start haproxy")
