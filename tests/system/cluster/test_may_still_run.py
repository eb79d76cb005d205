"""Edits that could double what a lost node may still run, although they touch no claim."""

from harness import ROOMY_LEASE_MS, Cluster

PROCESS = ("--type", "process", "CommandLine=sleep 1000")


def test_fencing_stays_required_and_a_second_process_gets_a_warning() -> None:
    with Cluster(3, lease_ms=ROOMY_LEASE_MS) as c:
        c.cli("n2", "cluster", "set", "FencingRequired=on")
        for group in ("db", "copy"):
            c.cli("n2", "group", "create", group)
        c.cli("n2", "resource", "create", "db/server", *PROCESS)
        c.cli("n2", "group", "online", "db", "--node", "n1", "--wait")
        c.script("kill", "n1")
        c.cli("n2", "wait", "node", "n1", "down")

        refused = c.cli("n2", "cluster", "set", "FencingRequired=off", check=False)
        assert refused.returncode == 1 and "server may still run on n1" in refused.stderr
        created = c.cli("n2", "resource", "create", "copy/second", *PROCESS)
        assert "server may still run on n1" in created.stderr
        definition = c.dir / "third.toml"
        definition.write_text('[group.third.resource.third]\ntype = "process"\n'
                              'CommandLine = "sleep 1000"\n')
        assert "server may still run on n1" in c.cli("n2", "plan", definition, check=False).stderr

        c.cli("n2", "fence", "confirm", "n1")
        c.cli("n2", "cluster", "set", "FencingRequired=off")
