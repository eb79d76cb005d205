"""What a node without a majority says of itself and of what it shows."""

import re

from harness import Cluster, wait_for


def status(cluster, node):
    return cluster.cli(node, "cluster", "status", "--stale").stdout


def test_one_that_lost_the_others_does_not_say_that_all_is_well():
    with Cluster(count=3) as c:
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/r", "--type", "process",
              "CommandLine=exec sleep 1000", "LeaseLossAction=stop")
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        assert "was Online" not in c.cli("n1", "group", "list", "--stale").stdout
        c.script("kill", "n2")
        c.script("kill", "n3")
        text = wait_for(lambda: "n1 itself stopped its services by" in (t := status(c, "n1")) and t)
        for other in ("n2", "n3"):
            assert f"{other} (127.0.0.1:{c.port(other)})" in text, text
        assert "As it was " in text, text
        copy = c.json("n1", "cluster", "status", "--stale")["copy"]
        assert copy["runs_services"] is False and copy["had_services"] is True, copy
        why = c.cli("n1", "why", "web", "--stale").stdout
        assert "group web: was Online on n1" in why and "stays as it is" not in why, why
        assert "n1 itself stopped" in c.cli("n1", "group", "list", "--stale").stderr
        for words in ("cluster status", "group list", "group show web", "resource list",
                      "resource show r"):
            shown = c.cli("n1", *words.split(), "--stale").stdout
            present = re.sub(r"was Online( +n1 +Online)?|persistent +Online", "", shown)
            assert "was Online" in shown and "Online" not in present, shown
        assert "was Up" in c.cli("n1", "node", "list", "--stale").stdout


def test_the_first_after_a_shutdown_of_all_has_its_data():
    with Cluster(count=3) as c:
        c.cli("n1", "group", "create", "web")
        c.script("stop")
        c.script("start", "n1", "--no-wait")
        text = wait_for(lambda: (d := c.cli("n1", "cluster", "status", "--stale", check=False))
                        .returncode == 0 and "n3" in d.stdout and d.stdout)
        assert "node n1 waits for a quorum" in text and "nothing is lost" in text, text
        assert f"start holdfastd on n2 (127.0.0.1:{c.port('n2')}), n3 (" in text, text
        for words in (("why", "web"), ("group", "show", "web"), ("why", "n2")):
            done = c.cli("n1", *words, "--stale", check=False)
            assert done.returncode == 1 and "not found" not in done.stderr, done
            assert "reads its data when enough of the others are up" in done.stderr, done
        c.script("start")
        text = wait_for(lambda: "web" in (t := status(c, "n1")) and t)
        assert "As it was" not in text, text
