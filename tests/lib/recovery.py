"""Takes the quorum from a cluster, for tests of `holdfast cluster recover`."""

from harness import Broken, Refused, wait_for

INVALID_STATE = 5023


def stale(cluster, node, method, **params):
    rpc = cluster.rpc(node)
    try:
        return rpc.call(method, stale=True, **params)
    finally:
        rpc.close()


def has_quorum(cluster, node):
    """True as long as it is not known, too: it may still be starting."""
    try:
        return stale(cluster, node, "cluster.status")["quorum"]
    except (Broken, Refused):
        return True


def lose(cluster, *names):
    """Permanently, as far as the others can tell."""
    for name in names:
        cluster.script("kill", name)
    left = [n for n in cluster.names if n not in names]
    wait_for(lambda: not any(has_quorum(cluster, n) for n in left))
    return left


def refusal(cluster, node, *args):
    """What `cluster recover` says against it, as a code."""
    done = cluster.cli(node, "cluster", "recover", "--yes", *args, check=False)
    assert done.returncode == 1, (done.stdout, done.stderr)
    return int(done.stderr.rpartition("(")[2].split()[0]), done.stderr
