"""An operator of certain groups, with the command: what it is told, and what it cannot cause."""

import json
import os
import re
import subprocess

import pytest
from harness import BIN, wait_for
from machines_here import Site

pytestmark = pytest.mark.xdist_group("limited-operators")


class Team(Site):
    """One node, and the user `deploy`."""

    def admin(self, *words, **options):
        return self.on("n1", *words, **options)

    def deploy(self, *words, status=0):
        done = self.run(*words, user="deploy", status=status)
        return done.stdout + done.stderr

    def create(self, group, *properties):
        self.admin("group", "create", group, *properties)
        self.admin("resource", "create", f"{group}/{group}", "--type", "dummy")

    def grant(self, groups):
        return self.admin("access", "grant", "deploy", "--operate", "--groups", groups)

    def state(self, group):
        return self.ask("n1", "group", "show", group)["state"]


@pytest.fixture(scope="module", name="s")
def team():
    with Team() as s:
        s.found("n1", ["n1"], s.secret())
        s.wait_until_up("n1")
        s.create("web")
        token = s.token("n1", "user", "deploy", "--operate", "--groups", "web")
        assert "who may operate web;" in s.run("login", token, user="deploy").stdout
        yield s


def test_the_groups_are_shown_and_follow_a_new_name(s):
    s.create("old")
    s.admin("access", "grant", "deploy", "--operate", "--groups", "web", "--groups", "old")
    s.admin("group", "rename", "old", "new")
    assert "may read, and operate web, new in cluster" in s.deploy("whoami")
    assert "operate web, new" in s.admin("access", "list")
    s.deploy("group", "online", "new", "--wait")
    assert "deploy no longer operates new" in s.grant("web")
    assert "lacks the access `operate` for the group new" in s.deploy("group", "offline", "new",
                                                                      status=1)
    assert s.state("new") == "Online"


@pytest.mark.parametrize("options", [[], ["--with-resources", "--yes"]])
def test_a_deletion_warns_of_the_grants_that_end(s, options):
    s.admin("group", "create", "gone")
    s.grant("web,gone")
    done = s.run("--socket", str(s.dir / "n1/api.sock"), "group", "delete", "gone", *options)
    assert "the right of deploy to operate gone ends with the group" in done.stdout + done.stderr
    s.admin("group", "create", "gone")
    refusal = json.loads(s.deploy("--json", "group", "offline", "gone", status=1))
    assert refusal["reason"] == "group-not-granted"
    assert "ends with the group" not in s.admin("group", "delete", "gone")


def test_a_new_login_keeps_the_limit(s):
    s.grant("web")
    assert "who may then operate web," in s.admin("user", "invite", "deploy")
    invited = s.ask("n1", "access", "list", "--invitations")[-1]
    assert (invited["role"], invited["groups"]) == ("operate", ["web"])


@pytest.mark.parametrize(("options", "words"), [
    (["--groups", "web"], "--groups needs --operate"),
    (["--full", "--groups", "web"], "--groups needs --operate"),
    (["--operate", "--groups", ""], "--groups is empty"),
    (["--operate", "--groups", ","], "`groups` is empty"),
    (["--operate", "--groups", "web,wbe"], "there is no group wbe"),
])
def test_a_mistaken_limit_grants_nothing(s, options, words):
    assert words in s.admin("access", "grant", "uid:4600", *options, status=None)
    assert "uid:4600" not in s.admin("access", "list")


def test_a_dependent_of_another_team_keeps_running(s):
    s.create("db")
    s.create("billing")
    s.admin("group", "depend", "billing", "--on", "db")
    for group in "db", "billing":
        s.admin("group", "online", group, "--wait")
    s.grant("db")
    for words in ["group", "offline"], ["group", "restart"], ["resource", "restart"]:
        assert "the group billing, a dependent" in s.deploy(*words, "db", status=1)
    assert "the group billing" in s.deploy("what-if", "offline", "db", status=None)
    assert [s.state("db"), s.state("billing")] == ["Online", "Online"]
    s.grant("db,billing")
    s.deploy("group", "restart", "db")


def test_a_start_waits_for_room_and_says_why(s):
    s.admin("node", "set", "n1", "Capacities=gpu=1")
    s.create("batch", "Priority=low", "Needs=gpu=1")
    s.create("urgent", "Priority=high", "Needs=gpu=1")
    s.admin("group", "online", "batch", "--wait")
    s.grant("urgent")
    assert "preempts no other group" in s.deploy("group", "online", "urgent")
    assert "cannot preempt" in s.admin("why", "urgent")
    assert "cannot preempt" in s.admin("cluster", "status", status=None)
    assert s.state("batch") == "Online"
    s.admin("group", "offline", "batch", "--wait")
    wait_for(lambda: s.state("urgent") == "Online")


def test_an_instruction_cannot_carry_a_command(s):
    script, ran = s.dir / "service", s.dir / "ran"
    script.write_text(f"""#!/bin/bash
case $1 in
online) touch {s.dir}/up ;;
offline) [[ $HOLDFAST_INSTRUCTION -eq 1 ]] 2>/dev/null; rm {s.dir}/up ;;
terminate) rm -f {s.dir}/up ;;
*) test -e {s.dir}/up ;;
esac
""")
    script.chmod(0o755)
    s.admin("group", "create", "scripted")
    s.admin("resource", "create", "scripted/scripted", "--type", "script",
            f"ScriptFilepath={script}")
    s.admin("access", "grant", "deploy", "--operate")
    offline = ["group", "offline", "scripted", "--wait", "--set"]
    s.deploy("group", "online", "scripted", "--wait")
    assert "needs full access" in s.deploy(*offline, f"script=a[$(touch {ran})]", status=1)
    s.deploy(*offline, "script=flush all")
    assert not ran.exists()

    # The same text from an administrator shows what was prevented.
    s.admin("group", "online", "scripted", "--wait")
    s.admin(*offline, f"script=a[$(touch {ran})]")
    assert ran.exists()


def test_only_its_own_operator_sees_what_a_failed_service_has_said(s, tmp_path):
    script = tmp_path / "script"
    script.write_text('#!/bin/sh\n'
                      '[ $1 = terminate ] || { echo "no login for hunter2"; exit 1; }\n')
    script.chmod(0o755)
    s.admin("group", "create", "loud")
    s.admin("resource", "create", "loud/loud", "--type", "script", f"ScriptFilepath={script}",
            "RestartAction=none", "RetryPeriodOnFailure=never")
    s.grant("loud")
    quote = "exited with status 1: no login for hunter2"
    assert quote in s.deploy("group", "online", "loud", "--wait", status=1)
    assert quote in s.deploy("why", "loud")
    s.grant("web")
    shown = s.deploy("why", "loud")
    assert "status 1: see `holdfast resource logs loud --node n1`" in shown
    assert "hunter2" not in shown + s.deploy("events", "--verbose")


def test_a_restore_keeps_its_lock_when_another_team_begins_to_wait(s):
    s.create("vault")
    s.create("teller")
    s.admin("group", "depend", "teller", "--on", "vault")
    s.grant("vault")
    lock = re.search(r"lock (\d+)", s.deploy("resource", "lock", "vault", "--reason", "restore",
                                             "--for", "1h"))[1]
    s.admin("group", "online", "teller")
    s.deploy("resource", "lock", "vault", "--lock", lock, "--for", "2h")
    assert "the group teller" in s.deploy("resource", "lock", "vault", "--reason", "more",
                                          "--for", "1h", status=1)


@pytest.mark.parametrize(("other", "words"), [
    ('[group.theirs]\nstate = "offline"', "lacks the access `operate` for the group theirs"),
    ("[group.fresh]", "may operate, but not change the configuration")])
def test_an_apply_that_lacks_a_right_changes_nothing(s, other, words):
    file = s.dir / "team.toml"
    both = '[group.ours]\nstate = "{0}"\n[group.theirs]\nstate = "{0}"\n'
    for group in {"ours", "theirs"} - {g["name"] for g in s.ask("n1", "group", "list")}:
        s.create(group)
    file.write_text(both.format("online"))
    s.admin("apply", str(file), "--wait")
    s.grant("ours")
    file.write_text(f'[group.ours]\nstate = "offline"\n{other}\n')
    assert words in s.deploy("plan", str(file), status=None)
    refusal = s.deploy("apply", str(file), status=1)
    assert words in refusal and "again" not in refusal
    assert [s.state("ours"), s.state("theirs")] == ["Online", "Online"]
    s.grant("ours,theirs")
    file.write_text(both.format("offline"))
    s.deploy("apply", str(file), "--wait")
    assert [s.state("ours"), s.state("theirs")] == ["Offline", "Offline"]


@pytest.mark.parametrize("line", ["node pause n1", "group set web Priority=high", "group create x",
                                  "resource delete web", "cluster validate"])
def test_a_refusal_does_not_advise_wider_access(s, line):
    s.grant("web")
    refusal = s.deploy(*line.split(), status=1)
    assert "Ask an administrator" in refusal
    assert not re.search("root|--full|--operate", refusal)


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root to become somebody else")
@pytest.mark.parametrize("line", ["node pause n1", "group create x", "cluster validate"])
def test_a_local_operator_is_not_told_to_become_root(s, line):
    s.admin("access", "grant", "uid:4601", "--operate", "--groups", "web")
    s.dir.chmod(0o711)
    done = subprocess.run(["./holdfast", "--socket", s.dir / "n1/api.sock", *line.split()], cwd=BIN,
                          user=4601, text=True, capture_output=True, check=False)
    assert done.returncode == 1 and "Ask an administrator" in done.stderr, done.stderr
    assert not re.search("root|--full|--operate", done.stderr)
