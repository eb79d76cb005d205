"""`apply` starts no successor unless the stops before it are done, also when it is repeated."""

from harness import IO_PENDING, ROOMY_LEASE_MS, Cluster

DEFINITION = """
[group.blue]
state = "{blue}"
preferred = ["n1"]
[group.blue.resource.old]
type = "dummy"
{more}
[group.green]
state = "{green}"
[group.green.resource.new]
type = "dummy"
"""


def apply(c, online, more, *options):
    states = {name: "online" if name == online else "offline" for name in ("blue", "green")}
    (c.dir / "toml").write_text(DEFINITION.format(more=more, **states))
    return c.cli(c.names[-1], "apply", str(c.dir / "toml"), *options, check=False)


def assert_green_is_refused(c, more, words):
    for _ in range(2):
        done = apply(c, "green", more)
        assert done.returncode == 1 and words in done.stderr, done
        assert c.json(c.names[-1], "group", "show", "green")["persistent"] == "Offline"


def test_after_a_stop_that_was_undone():
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c:
        assert apply(c, "blue", "StayOnline = 112", "--wait").returncode == 0
        assert_green_is_refused(c, "StayOnline = 112", "could not be stopped")


def test_while_the_predecessor_may_still_run():
    budget = 'TerminateBudget = "5min"'
    with Cluster(3, lease_ms=ROOMY_LEASE_MS) as c:
        assert apply(c, "blue", budget, "--wait").returncode == 0
        c.cli("n3", "group", "move", "blue", "--to", "n1", "--wait")
        c.script("kill", "n1")
        c.cli("n3", "wait", "node", "n1", "down", "--timeout", "90")
        assert_green_is_refused(c, budget, "may still run on n1")
        assert c.json("n3", "group", "offline", "blue")["code"] == IO_PENDING
        assert apply(c, "green", budget, "--risk-running-twice").returncode == 0
        c.cli("n3", "wait", "group", "green", "online", "--timeout", "90")
