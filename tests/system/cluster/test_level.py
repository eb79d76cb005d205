"""A rolling upgrade: nodes of two levels in one cluster, and the raising at its end.

A node that `functional_level` in its file holds back stands for one with older programs.
"""

import os
import shutil
import subprocess

import pytest
from harness import BIN, SCRIPT, SLOW, Client, Cluster, Refused, wait_for, wait_for_log
from joining import join, member, seed, words_for
from levels import hold_back, old_cluster, restart

INCOMPATIBLE = 5075
NEWEST = 7  # That these programs know.


def level(cluster, name="n1"):
    return cluster.json(name, "cluster", "get")["level"]


def test_a_rolling_upgrade():
    with Cluster(3, profile="fast", secured=False) as c:
        assert level(c) == NEWEST  # As its founder knows.
        old_cluster(c)
        assert level(c) == 1
        client = Client(c)
        assert client.change("group.create", name="web") == 0
        assert client.change("resource.create", group="web", name="r", type="dummy") == 0
        assert client.group("web")["changed_index"] is None
        assert client.change("group.delete", name="web", expect=1) == INCOMPATIBLE
        (c.dir / "web.toml").write_text('[group.web]\nPriority = "high"')
        assert "functional level 3" in c.cli("n1", "apply", c.dir / "web.toml", "--index", "1",
                                             check=False).stderr
        c.cli("n1", "apply", c.dir / "web.toml")

        # A file must not carry this level's default beyond the upgrade, nor change it before.
        exported = c.cli("n1", "export").stdout
        assert c.json("n1", "resource", "get", "r")["RetryPeriodOnFailure"] == 3600000
        assert "RetryPeriodOnFailure" not in exported
        for more in ("", 'RetryPeriodOnFailure = "1h"'):
            (c.dir / "web.toml").write_text(
                f'[group.web]\nPriority = "high"\n[group.web.resource.r]\ntype = "dummy"\n{more}')
            c.cli("n1", "plan", c.dir / "web.toml")
        # Five minutes are a change here, for an old resource as for a new one.
        (c.dir / "five.toml").write_text('[group.web]\nPriority = "high"\n' + "".join(
            f'[group.web.resource.{name}]\ntype = "dummy"\nRetryPeriodOnFailure = "5min"\n'
            for name in ("r", "s")))
        c.cli("n1", "apply", c.dir / "five.toml")
        for name in ("r", "s"):
            assert c.json("n1", "resource", "get", name)["RetryPeriodOnFailure"] == 300000
        c.cli("n1", "resource", "set", "r", "RetryPeriodOnFailure=1h")

        # What came with level 2, where these programs have it.
        new = "TerminateBudget" in c.json("n1", "resource", "get", "r")

        # One after the other; the cluster works all the while, and what is new is refused.
        for name in c.names:
            refused = c.cli("n1", "cluster", "update-level", "--level", str(NEWEST), check=False)
            assert refused.returncode == 1 and f"{name} (1" in refused.stderr, refused.stderr
            assert not new or new_is_refused(client)
            restart(c, name)
            assert member(c, name)["level_max"] == NEWEST
            c.assert_equal_copies()
        assert c.json("n1", "cluster", "status")["level_possible"] == NEWEST
        assert "cluster update-level" in c.cli("n2", "cluster", "status").stdout
        assert level(c) == 1

        # The last word of one that is down counts.
        restart(c, "n3", 1)
        c.script("stop", "n3")
        refused = c.cli("n1", "cluster", "update-level", "--level", str(NEWEST), check=False)
        assert refused.returncode == 1 and "n3 (1, down)" in refused.stderr, refused.stderr
        said = c.cli("n1", "cluster", "update-level").stdout
        assert f"level 1, not {NEWEST}: upgrade n3 first" in said, said
        hold_back(c, "n3", None)
        c.script("start", "n3")
        c.wait_daemon("n3")

        assert "RetryPeriodOnFailure" not in said
        assert "RetryPeriodOnFailure=1h" in c.cli("n2", "cluster", "update-level").stdout
        assert "RetryPeriodOnFailure" not in c.cli("n2", "cluster", "update-level").stdout
        assert [level(c, n) for n in c.names] == [NEWEST] * 3
        assert not new or not new_is_refused(client)
        assert c.json("n1", "resource", "get", "r")["RetryPeriodOnFailure"] == 299999  # auto
        # From now on a value that was set is exported and applied, whatever it is.
        assert c.cli("n1", "export").stdout.count('RetryPeriodOnFailure = "5min"') == 1
        for text, ms in (('"1h"', 3600000), ('"5min"', 300000), ('"auto"', 299999)):
            (c.dir / "r.toml").write_text(c.cli("n1", "export").stdout.replace(
                'RetryPeriodOnFailure = "5min"', 'RetryPeriodOnFailure = "1h"').replace(
                'RetryPeriodOnFailure = "1h"', f"RetryPeriodOnFailure = {text}"))
            c.cli("n1", "apply", c.dir / "r.toml")
            assert c.json("n1", "resource", "get", "s")["RetryPeriodOnFailure"] == ms
        refused = c.cli("n2", "cluster", "update-level", "--level", "1", check=False)
        assert refused.returncode == 1 and "never goes down" in refused.stderr
        client.close()

        # It outlasts a restart of all.
        c.script("stop")
        c.script("start")
        assert [level(c, n) for n in c.names] == [NEWEST] * 3
        c.assert_equal_copies()


def new_is_refused(client):
    """Something that came with level 2."""
    return client.change("resource.set", name="r",
                         properties={"TerminateBudget": 1000}) == INCOMPATIBLE


def test_older_programs_end_and_harm_nothing():
    with Cluster(3, profile="fast", secured=False) as c:
        old = member(c, "n3")
        c.script("stop", "n3")
        hold_back(c, "n3", 1)
        done = subprocess.run([BIN / "holdfastd", "--config", c.dir / "n3" / "holdfast.conf"],
                              timeout=60 * SLOW, capture_output=True, text=True, check=False)
        assert done.returncode == 78
        wait_for_log(c.dir / "n3" / "log", "its data is intact")
        # Put right, it goes on from where it was.
        hold_back(c, "n3", None)
        c.script("start", "n3")
        c.wait_daemon("n3")
        assert member(c, "n3")["disk"] == old["disk"] and member(c, "n3")["id"] == 3
        c.assert_equal_copies()


def test_a_new_property_of_an_old_type_waits_for_its_level():
    with Cluster(1, profile="fast", secured=False) as c:
        old_cluster(c)
        client = Client(c)
        assert client.change("group.create", name="web") == 0
        new = {"group": "web", "name": "r", "type": "process"}
        for later in ({"TasksMax": 5}, {"readytcp": "80"}, {"Secrets": ["a=b"]}):
            assert client.change("resource.create", **new, properties=later) == INCOMPATIBLE
        assert client.change("resource.create", **new, properties={"User": "bin"}) == 0
        assert client.change("resource.set", name="r", properties={"TasksMax": 5}) == INCOMPATIBLE
        assert client.change("resource.set", name="r", properties={"ReadyTcp": ""}) == 0
        unit = {"group": "web", "name": "u"}
        assert client.change("resource.create", **unit, type="systemd:a.timer") == INCOMPATIBLE
        assert client.change("resource.run", name="r") == INCOMPATIBLE

        restart(c, "n1")
        c.cli("n1", "cluster", "update-level")
        c.cli("n1", "resource", "set", "r", "TasksMax=unlimited")


def test_a_new_node_must_know_the_level():
    with Cluster(1, profile="fast", secured=False) as c:
        (c.dir / "n2").mkdir()
        join(c, seed(c), *words_for(c, "n2"), "--no-start")
        hold_back(c, "n2", 1)
        rpc = c.rpc("n1")
        with pytest.raises(Refused) as fault:
            rpc.call("peer.join", cluster="local", name="n2", address="127.0.0.1:1", disk="d" * 32,
                     witness=False, lease_ms=800, level=1, level_min=1)
        assert fault.value.code == INCOMPATIBLE
        with pytest.raises(Refused) as fault:  # A build from before levels.
            rpc.call("peer.join", cluster="local", name="n2", address="127.0.0.1:1", disk="d" * 32,
                     witness=False, lease_ms=800)
        assert fault.value.code == INCOMPATIBLE
        rpc.close()
        daemon = subprocess.Popen([BIN / "holdfastd", "--foreground", "--config",
                                   c.dir / "n2" / "holdfast.conf"], stderr=subprocess.PIPE)
        try:
            wait_for(lambda: "upgrade that node's programs" in
                     ((c.dir / "n2" / "log").read_text()
                      if (c.dir / "n2" / "log").exists() else ""))
            assert [n["name"] for n in c.json("n1", "node", "list")] == ["n1"]
        finally:
            daemon.kill()
            daemon.communicate()


def test_what_a_restart_finds_in_a_snapshot():
    """The level is in snapshots, too: a new node gets one, and the log after it."""
    with Cluster(3, profile="fast", secured=False) as c:
        old_cluster(c)
        for name in c.names:
            restart(c, name)
        c.cli("n1", "cluster", "update-level")
        (c.dir / "n4").mkdir()
        join(c, seed(c), *words_for(c, "n4"), "--no-start")
        c.script("start", "n4")
        c.names.append("n4")
        c.wait_daemon("n4")
        assert level(c, "n4") == NEWEST
        c.assert_equal_copies()


def version_of(program):
    done = subprocess.run([program, "--version"], text=True, capture_output=True, check=True)
    return done.stdout.removeprefix("holdfastd ").strip()


def other_build(folder):
    """scripts/cluster above programs that differ from today's in nothing but their build id."""
    script, programs = folder / "scripts" / "cluster", folder / "build" / BIN.name
    script.parent.mkdir()
    shutil.copy(SCRIPT, script)
    programs.mkdir(parents=True)
    for name in ("holdfast", "holdfast-monitor"):
        (programs / name).symlink_to(BIN / name)
    build = bytes.fromhex(version_of(BIN / "holdfastd").split()[1])
    code = (BIN / "holdfastd").read_bytes()
    at = code.index(b"GNU\0" + build) + 4
    (programs / "holdfastd").write_bytes(code[:at] + bytes(4) + code[at + 4:])
    (programs / "holdfastd").chmod(0o755)
    return script


def test_every_node_tells_which_program_each_node_runs(tmp_path):
    today = version_of(BIN / "holdfastd")
    script = other_build(tmp_path)
    other = version_of(tmp_path / "build" / BIN.name / "holdfastd")
    assert other == today.split()[0] + " 00000000"

    def versions(cluster, name):
        return [n["version"] for n in cluster.json(name, "node", "list")]

    # With private mounts nodes have more to say to each other, and so more connections.
    with Cluster(3, profile="fast", mounts="shared" if os.geteuid() == 0 else None,
                 secured=False) as c:
        for name in c.names:
            wait_for(lambda: versions(c, name) == [today] * 3, describe=lambda: versions(c, name))
        c.script("stop", "n2")
        subprocess.run([*c.mounts, script, "start", "n2", "--dir", c.dir], check=True)
        for name in c.names:
            wait_for(lambda: versions(c, name) == [today, other, today],
                     describe=lambda: versions(c, name))
            for words in (("cluster", "status"), ("node", "list"), ("node", "show", "n2")):
                assert other in c.cli(name, *words).stdout
