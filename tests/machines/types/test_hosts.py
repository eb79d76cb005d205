"""The machines of these tests behave like real ones, where a difference would hide faults."""
from hosts import cluster


def test_after_a_reboot_the_node_runs_with_logind_and_the_sysctl_defaults():
    with cluster(1) as (n1,):
        n1.reboot()
        assert "/session-" in n1.sh("su -s /bin/sh daemon -c 'grep ^0:: /proc/self/cgroup'")
        n1.sh("ip link add later type bridge")
        for interface in "eth0", "later":
            settings = f"cd /proc/sys/net/ipv4/conf/{interface}; cat promote_secondaries rp_filter"
            assert n1.sh(settings).split() == ["1", "2"]
