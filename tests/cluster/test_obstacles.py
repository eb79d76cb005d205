"""If no other node can take a group, the command says of each node why not."""

from harness import Cluster, wait_for


def make(c, *properties):
    c.cli("n1", "group", "create", "g", *properties)
    c.cli("n1", "resource", "create", "g/app", "--type", "dummy")
    c.cli("n1", "group", "online", "g", "--node", "n1", "--wait")


def refused(c, *words):
    done = c.cli("n1", *words, check=False)
    assert done.returncode == 1, done
    return done.stderr


def test_a_refusal_names_the_other_nodes_and_not_this_one_as_down():
    with Cluster(3) as c:
        make(c)
        for node in ("n2", "n3"):
            c.cli("n1", "node", "pause", node)
        for noun, words, code in (("node", ("pause", "n1", "--drain"), 5050),
                                  ("group", ("move", "g"), 5005)):
            said = refused(c, noun, *words)
            assert "`holdfast node resume n2`" in said and "start holdfastd" not in said, said
            for text in (said, c.cli("n1", "what-if", *words).stdout):
                assert "n2 is paused" in text and "n3 is paused" in text, text
                assert f"({code} " in text and "the node is" not in text, text

        c.cli("n1", "resource", "owners", "app", "set", "n1", "n3")
        c.script("stop", "n3")
        wait_for(lambda: c.json("n1", "node", "show", "n3")["state"] == "Down")
        said = refused(c, "group", "move", "g")
        assert "n2 is no possible owner of app" in said and "n3 is down" in said, said
        assert "start holdfastd on n3" in said and "resume" not in said, said
        assert "the node is down" in refused(c, "node", "pause", "n3", "--drain")


def test_the_only_node_cannot_be_drained():
    with Cluster(1) as c:
        assert "there is no other node" in refused(c, "node", "pause", "n1", "--drain")
