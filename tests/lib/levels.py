"""Runs today's programs as if they knew only a lower functional level."""

import subprocess


def hold_back(cluster, name, level):
    conf = cluster.dir / name / "holdfast.conf"
    lines = [line for line in conf.read_text().splitlines()
             if not line.startswith("functional_level")]
    if level is not None:
        lines.insert(lines.index("[node]") + 1, f"functional_level = {level}")
    conf.write_text("\n".join(lines) + "\n")


def restart(cluster, name, level=None):
    """With other programs, as it were."""
    cluster.script("stop", name)
    hold_back(cluster, name, level)
    cluster.script("start", name)
    cluster.wait_daemon(name)


def old_cluster(cluster, level=1):
    """All stopped, then founded again by nodes that know only that level."""
    cluster.script("stop")
    for name in cluster.names:
        for part in ("raft", "identity", "member", "marks"):
            subprocess.run(["rm", "-rf", cluster.dir / name / part], check=True)
        hold_back(cluster, name, level)
    cluster.script("start")
