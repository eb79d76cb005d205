"""A watchdog and a fence device for a test machine. The test plays the hardware: it sees when
either would act, and cuts the machine's power itself."""
import subprocess

from hosts import Host
from paths import TOP


class Watchdog:
    """A plain file stands for the device: a feed writes a NUL, and disarming writes a V."""

    def __init__(self, node: Host, timeout_s: int = 5):
        self.timeout_s = timeout_s
        self.device = node.path("/opt/dog")
        subprocess.run(["gcc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", node.path("/opt/shim.so"),
                        TOP / "tests/system/cluster/watchdog_shim.c"], check=True)
        node.write("/etc/systemd/system/holdfastd.service.d/shim.conf",
                   f"[Service]\nEnvironment=LD_PRELOAD=/opt/shim.so WATCHDOG_S={timeout_s} "
                   "WATCHDOG_BOOT=/proc/sys/kernel/random/boot_id "
                   "ASAN_OPTIONS=verify_asan_link_order=0\n")
        node.sh(r"""sed -i 's|self = none|self = watchdog\nwatchdog = /opt/dog|' \
                /etc/holdfast/holdfast.conf
            touch /opt/dog; systemctl daemon-reload; systemctl restart holdfastd""")
        node.wait("node", node.name, "Up")

    def resets_at(self) -> float:
        """When it resets the machine unless it is fed again, as time.time() counts. The kernel
        has dated the last feed, so the answer does not depend on how late the test looks."""
        assert self.device.read_bytes().endswith(b"\0"), "the watchdog is not armed"
        return self.device.stat().st_mtime + self.timeout_s


class PowerSwitch:
    """The fence device of nodes[0]. It fails until repair() is called."""
    AGENT = """#!/bin/sh
test -e /shared/switch-works || exit 1
case $(grep ^action=) in
action=off) touch /shared/switch-off; until [ -e /shared/is-off ]; do sleep 0.02; done ;;
action=status) [ ! -e /shared/is-off ] || exit 2 ;;
esac
"""

    def __init__(self, nodes: list[Host]):
        self.shared = nodes[1].path("/shared")
        for node in nodes:
            node.write("/usr/local/sbin/fence_test", self.AGENT, 0o755)
        nodes[0].sh(f"""holdfast fence create switch agent=/usr/local/sbin/fence_test FenceRetries=0
                        holdfast fence level {nodes[0].name} 1 switch""")

    def repair(self) -> None:
        (self.shared / "switch-works").touch()

    def is_told_to_cut(self) -> bool:
        return (self.shared / "switch-off").exists()

    def report_off(self) -> None:
        (self.shared / "is-off").touch()
