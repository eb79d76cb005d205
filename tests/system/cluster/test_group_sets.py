"""Groups with copies, with real processes on three nodes."""
from harness import ROOMY_LEASE_MS, Cluster, wait_for


def test_copies_start_stop_and_replace_each_other():
    with Cluster(3, profile="fast", lease_ms=ROOMY_LEASE_MS) as c:
        def run(*words, check=True):
            done = c.cli("n1", *words, check=check)
            return done.stdout + done.stderr

        def running():
            return [n for n in ("n1", "n2", "n3")
                    if c.json(n, "resource", "show", f"proxy@{n}")["pid"]]

        run("group", "create", "proxies", "--copies", "all", "--preferred", "n3,n2")
        run("resource", "create", "proxies/proxy", "--type", "process", "ReadyCommand=true",
            "CommandLine=echo I am $HOLDFAST_RESOURCE; exec sleep 1000")
        assert "one node only" in run("resource", "create", "proxies/ip", "--type", "IP Address",
                                      "Address=127.0.0.9/8", check=False)
        assert "Online on n" in run("group", "online", "proxies", "--wait")
        assert running() == ["n1", "n2", "n3"]
        wait_for(lambda: "I am proxy@n2" in run("resource", "logs", "proxy", "--node", "n2"))
        assert "proxies " in run("group", "list")
        assert "change its set" in run("resource", "set", "proxy@n1", "RestartDelay=1s",
                                       check=False)

        run("group", "set", "proxies", "Copies=2")
        wait_for(lambda: running() == ["n2", "n3"])
        assert "Online on n1" in run("what-if", "node-down", "n3")
        run("node", "pause", "n2", "--drain", "--wait")
        wait_for(lambda: running() == ["n1", "n3"])
        assert "drained" in run("why", "proxies")

        c.script("kill", "n3")
        wait_for(lambda: "runs 1 of 2 copies" in run("cluster", "status", check=False))
        assert c.cli("n1", "group", "online", "proxies", "--wait", check=False).returncode != 0
        run("node", "resume", "n2")
        wait_for(lambda: c.json("n1", "group", "show", "proxies")["state"] == "Online")

        run("group", "offline", "proxies", "--wait")
        run("resource", "delete", "proxy")
        run("group", "delete", "proxies")
        assert c.json("n1", "group", "list") == []
