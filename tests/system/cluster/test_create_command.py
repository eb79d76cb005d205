"""`holdfast cluster create`: a cluster begins without a file written by hand.

These clusters are open; tests/system/security/test_invitations.py makes a secured one."""

import json
import os
import subprocess

import pytest
from harness import BIN, MODE, SLOW, Cluster, wait_for, wait_for_log
from joining import add, adopt, join, member, supervisors, words_for
from members import empty
from ports import free_port

DEADLINE = 60 * SLOW


def create(*words, timeout=DEADLINE):
    program = [BIN / "holdfast", "--timeout", str(timeout)]
    return subprocess.run([*program, "cluster", "create", "--open", *words], text=True,
                          capture_output=True, timeout=timeout + DEADLINE, check=False,
                          env={k: v for k, v in os.environ.items() if k != "HOLDFAST_SOCKET"})


def refused(code, *words):
    done = create("--json", *words)
    fault = json.loads(done.stderr)
    assert done.returncode == 1 and fault["error"] == code and fault["advice"], fault
    return fault["message"]


class Empty(Cluster):
    """A directory for nodes, of which there is none yet."""

    def __enter__(self):
        (self.dir / "mode").write_text(MODE)
        (self.dir / "n1").mkdir()
        self.names = ["n1"]
        return self


def test_a_cluster_from_nothing():
    with Empty() as c:
        words = words_for(c, "n1")
        done = create("production", *words)
        assert done.returncode == 0, done.stderr
        adopt(c, "n1")
        # It answers at once, and says how to go on.
        assert "cluster production," in c.cli("n1", "cluster", "status").stdout
        assert done.stdout.endswith(f"\n  holdfast node join {words[-1]} --wait\n"), done.stdout

        # What exists is not overwritten.
        conf = c.dir / "n1" / "holdfast.conf"
        text = conf.read_text()
        assert "already configures cluster production" in refused(183, "other", *words)
        assert "uses" in refused(170, *words_for(c, "n1"), "--config", str(c.dir / "other.conf"))
        assert conf.read_text() == text and not (c.dir / "other.conf").exists()

        # Another address after all.
        c.script("stop", "n1")
        assert "already configures cluster production" in refused(183, *words)
        conf.write_text(text.replace(words[-1], f"127.0.0.1:{free_port()}"))
        c.script("start", "n1")

        add(c, "n2")
        add(c, "n3")
        wait_for(lambda: all("voter" in member(c, name)["role"] for name in c.names), DEADLINE)
        c.assert_equal_copies()


def test_a_founder_without_its_folder_begins_no_second_cluster():
    with Empty() as c:
        assert create("production", *words_for(c, "n1")).returncode == 0
        adopt(c, "n1")
        add(c, "n2")
        add(c, "n3")
        wait_for(lambda: all("voter" in member(c, name)["role"] for name in c.names), DEADLINE)
        c.script("stop", "n1")
        empty(c, "n1")
        c.script("start", "--no-wait", "n1")
        log = c.dir / "n1" / "log"
        wait_for(lambda: "cluster production was created here earlier" in log.read_text(), DEADLINE)
        wait_for(lambda: not supervisors(c, "n1"), DEADLINE)
        conf = str(c.dir / "n1" / "holdfast.conf")
        join(c, member(c, "n2", "n2")["address"], "--replace", "--config", conf, "--wait")
        adopt(c, "n1")
        assert member(c, "n1", "n2")["state"] == "Up"


def test_a_founder_is_replaced_through_members_that_only_its_folder_knows():
    with Empty() as c:
        assert create("production", *words_for(c, "n1")).returncode == 0
        adopt(c, "n1")
        add(c, "n2")
        add(c, "n3")
        wait_for(lambda: all("voter" in member(c, name)["role"] for name in c.names), DEADLINE)
        c.script("stop", "n1")
        join(c, "--replace", "--config", str(c.dir / "n1" / "holdfast.conf"), "--wait")
        adopt(c, "n1")
        assert member(c, "n1", "n2")["id"] == 4


def test_who_joined_and_lost_its_folder_is_told_of_by_those_that_it_asks():
    with Empty() as c:
        assert create("production", *words_for(c, "n1")).returncode == 0
        adopt(c, "n1")
        add(c, "n2")
        add(c, "n3")
        wait_for(lambda: all("voter" in member(c, name)["role"] for name in c.names), DEADLINE)
        c.script("stop", "n3")
        empty(c, "n3")
        c.script("start", "--no-wait", "n3")
        remedy = "`holdfast node join --replace`"
        wait_for(lambda: any(f"the node's data directory is empty: run {remedy} there" in
                             c.cli(name, "cluster", "status").stdout for name in ("n1", "n2")),
                 DEADLINE)
        wait_for_log(c.dir / "n3" / "log", f"has lost the directory, run {remedy}")


# The daemon comes to `marks` when it has a record of a member, and to `epoch` before that.
@pytest.mark.parametrize(("name", "status"), [("marks", 4), ("epoch", 1)])
def test_what_does_not_start_is_taken_back(name, status):
    with Empty() as c:
        words = words_for(c, "n1")
        (c.dir / "n1" / name).mkdir()  # In the way of a file.
        done = create(*words, timeout=3 * SLOW if status == 4 else DEADLINE)  # 4 is a timeout.
        assert done.returncode == status and name in done.stderr, done.stderr
        assert not supervisors(c, "n1") and not (c.dir / "n1" / "holdfast.conf").exists()
        done = create("--json", *words)
        assert done.returncode == 0, done.stderr
        told = json.loads(done.stdout)
        assert told["state"] == "Up", told
        assert told["next"] == f"holdfast node join {words[-1]} --wait", told
        adopt(c, "n1")


def test_what_is_refused_and_why():
    with Cluster(1) as other:
        folder = other.dir / "n2"
        words = words_for(other, "n2")
        assert "is in use" in refused(170, *words[:-1], f"127.0.0.1:{other.port('n1')}")
        # An address for documentation: no machine has it.
        assert "cannot listen" in refused(1241, *words[:-1], "198.51.100.1:7400")
        other.script("stop", "n1")
        assert "another cluster" in refused(183, *words, "--data", str(other.dir / "n1"))
        # The file is written before the data directory is made, and does not stay.
        conf = other.dir / "n2.conf"
        said = refused(2, *words, "--data", str(folder / "data"), "--config", str(conf))
        assert "cannot create directory" in said and not conf.exists(), said
        assert not folder.exists()
