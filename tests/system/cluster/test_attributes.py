"""Attributes, and the conditions on them (docs/reference/placement.md#attributes)."""

from harness import Cluster, wait_for


def test_attributes_steer_a_group_and_keep_their_lifetimes():
    with Cluster(3, lease_ms=60000) as c:
        def run(line, **options):
            return c.cli("n1", *line.split(), **options)

        def place():
            group = c.json("n1", "group", "show", "db")
            return group["state"], group["owner"]

        run("node set n3 Attributes=cache=yes")
        run("group create db --preferred n1 ConditionDelay=100ms")
        run("group set db Requires=pingd>=1 Prefers=cache=yes")
        run("resource create db/server --type dummy")
        assert "Requires" in run("group set db Requires=pingd=>1", check=False).stderr
        run("group online db")
        assert "n2 does not meet pingd>=1: the attribute is missing" in run("why db").stdout
        for node in c.names:
            run(f"attribute set pingd=1 --node {node} --temporary")
        wait_for(lambda: place() == ("Online", "n1"))

        assert "n3" in run("what-if attribute pingd=0 --node n1 --temporary").stdout
        assert "stays in effect" in run("attribute set pingd=0 --node n1").stderr
        run("attribute delete pingd --node n1 --temporary")
        wait_for(lambda: place() == ("Online", "n3"))
        assert "n1 does not meet pingd>=1" in run("group move db --to n1", check=False).stderr
        assert "db was taken off an unsuitable node" in run("stories").stdout
        assert run("attribute delete pingd --node n3", check=False).returncode == 1
        assert "node set" in run("attribute delete cache --node n3", check=False).stderr

        run("attribute set lsn=7 --node n3")
        c.script("stop", "n3")
        wait_for(lambda: place() == ("Online", "n2"))
        wait_for(lambda: c.json("n1", "node", "show", "n3")["state"] == "Down")
        listed = c.json("n2", "node", "attributes", "n3")["attributes"]
        assert {a["name"]: a["lifetime"] for a in listed} == {
            "cache": "configured", "lsn": "forever"}
        exported = run("export").stdout
        assert '"cache=yes"' in exported and "lsn" not in exported
