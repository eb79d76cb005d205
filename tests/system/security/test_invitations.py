"""Tokens: `node invite` and `node join`, `user invite` and `login`, and who is refused."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import signal

import pytest
from harness import Refused, Rpc, wait_for
from machines_here import Site
from middle import Middle, derived, secret_of

from faults.tls import Tls, key_name_in

pytestmark = pytest.mark.xdist_group("invitations")
KEYS = "keys"  # In a data directory.


@pytest.fixture(scope="module", name="s")
def three_nodes():
    """A cluster made as the first page says; each token is given in another way."""
    with Site() as s:
        said = s.run("cluster", "create", "site", "--name", "n1", *s.place("n1")).stdout
        assert said.endswith(f"  holdfast --socket {s.dir}/n1/api.sock node invite NAME\n"), said
        command = s.on("n1", "node", "invite", "n2").splitlines()[-1].split()
        assert command[:3] == ["holdfast", "node", "join"], command
        assert "node n2: Up as node 2" in s.run(*command[1:], *s.place("n2")).stdout
        s.tokens = [command[3], s.token("n2", "node", "n3")]
        s.run("node", "join", "-", "--witness", "--wait", *s.place("n3"), stdin=s.tokens[1])
        wait_for(lambda: s.ask("n1", "cluster", "status")["voters"] == 3)
        yield s


def refused(s, *words, **more):
    fault = json.loads(s.run("--json", *words, status=1, **more).stderr)
    assert fault["error"] == 5, fault
    return f"{fault['message']}; {fault['advice']}"


def at(s, token, name):
    return f"{token.split('@')[0]}@{s.address(name)}"


def test_a_token_that_was_used_is_in_no_file(s):
    assert [n["witness"] for n in s.ask("n3", "node", "list")] == [False, False, True]
    secrets = [form for token in s.tokens for form in
               (token.split("@")[0].encode(), secret_of(token), derived(token, "guest"))]
    for path in s.dir.rglob("*"):
        with contextlib.suppress(OSError):  # Directories, sockets, and files that are gone.
            data = path.read_bytes().rstrip(b"\0")  # Most of a segment of the log.
            assert not any(secret in data for secret in secrets), path


def test_join_may_be_repeated_only_where_it_has_succeeded(s):
    for words in (s.tokens[:1], []):
        said = s.run("node", "join", *words, "--config", s.config("n2"), "--wait").stdout
        assert "Up as node 2" in said
    assert "of n2 was used already" in refused(s, "node", "join", s.tokens[0], *s.place("n9"))


def test_who_may_not_join_is_told_why_and_writes_nothing(s):
    def join(*words):
        return refused(s, "node", "join", *words, *s.place("n9"))

    short, token = s.token("n1", "node", "n7", "--valid", "1s"), s.token("n1", "node", "n9")
    assert "`holdfast node invite n9`" in join(s.address("n1"), "--name", "n9")
    assert "invites n9, not n8" in join(token, "--name", "n8")
    assert "invites the user eve, not a node" in join(s.token("n1", "user", "eve"))
    assert "invites the node n9, not a user" in refused(s, "login", token)
    wrong = token[:8] + ("a" if token[8] != "a" else "b") + token[9:]
    said = s.run("node", "join", wrong, status=2).stderr
    assert "is damaged" in said and wrong[9:30] not in said
    s.on("n2", "access", "revoke", derived(token, "id")[:16].hex())
    assert "it was revoked" in join(token)
    wait_for(lambda: "expired" in s.on("n1", "access", "list", "--invitations"))
    assert "of n7 has expired" in join(at(s, short, "n1"))
    s.wait_for_log("n1", "peer.preview: the invitation of n7 has expired")
    assert not s.config("n9").exists() and not (s.dir / "n9").exists()


def test_a_daemon_without_a_token_waits_for_one(s):
    s.ask_to_join("n4", "n1", "")
    s.wait_for_log("n4", "holdfast node invite")
    (s.dir / "token").write_text(s.token("n1", "node", "n4"))
    s.run("node", "join", "--token-file", s.dir / "token", "--config", s.config("n4"), "--wait")
    assert not (s.dir / "n4" / "invitation").exists()

    # A node that has lost its directory needs a new token.
    s.kill("n4")
    shutil.rmtree(s.dir / "n4")
    said = refused(s, "node", "join", "--replace", "--config", s.config("n4"))
    assert "`holdfast node invite n4`" in said
    command = s.ask("n2", "node", "invite", "n4")["next"].split()
    assert "--replace" in command
    s.run(*command[1:], "--config", s.config("n4"))


def test_a_user_logs_in_and_out(s):
    token = s.token("n1", "user", "ops")
    said = s.run("login", at(s, token, "n3"), user="ops").stdout
    assert "as ops" in said and "cluster status" in said, said
    connect = ["--connect", s.address("n2")]
    assert "n3" in s.run(*connect, "node", "list", user="ops").stdout
    assert "may read" in refused(s, *connect, "user", "invite", "friend", user="ops")
    assert "of ops was used already" in refused(s, "login", token, user="thief")
    assert not list(s.dir.glob("logins-thief/*"))
    s.run("logout", user="ops")
    assert not list(s.dir.glob("logins-ops/*"))
    refused(s, *connect, "node", "list", user="ops")


def test_a_folder_that_cannot_be_written_does_not_use_the_token_up(s):
    token = s.token("n1", "user", "service", "--full")
    s.run("login", token, "--folder", s.config("n1") / "below a file", status=1)
    s.run("login", token, "--folder", s.dir / "logins-service" / "site")
    s.run("--connect", s.address("n1"), "group", "create", "web", user="service")


def test_a_login_overwrites_no_key(s):
    token, folder = s.token("n1", "user", "shop"), s.dir / "shop"
    folder.mkdir()
    (folder / "key.pem").write_text("the shop's own")
    assert "would overwrite" in s.run("login", token, "--folder", folder, status=1).stderr
    assert (folder / "key.pem").read_text() == "the shop's own"
    s.run("login", token, "--folder", folder / "login")
    s.run("logout", folder / "login")
    assert not (folder / "login").exists()


def test_of_many_with_one_token_one_gets_in(s):
    token = s.token("n1", "user", "many")
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        done = pool.map(lambda i: s.run("login", at(s, token, f"n{i % 3 + 1}"), status=None,
                                        user=f"many{i}"), range(6))
        assert sorted(d.returncode for d in done) == [0, 1, 1, 1, 1, 1]


def test_a_relayed_proof_is_refused_and_the_guest_says_nothing(s):
    middle = Middle(s.dir / "relay")
    token = s.token("n1", "user", "relayed")
    listed = []

    def relay(method, params):
        for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                listed.append(path.read_bytes())
        return member.call(method, **params)

    with contextlib.closing(Rpc(("127.0.0.1", s.ports["n1"]), tls=middle.tls)) as member, \
            middle.listening(token, relay) as there:
        assert "cannot prove that it is a member" in refused(s, "login", there)
    assert middle.heard == [("identity.prove", {"invitation": derived(token, "id")[:16]})]
    # The command that waited for this answer had its token out of the process list by then.
    assert [there.split("@")[0].encode() in words for words in listed
            if words.endswith(there[there.index("@"):].encode() + b"\0")] == [False]
    s.run("login", token, user="relayed")


def test_a_member_whose_copy_is_behind_knows_a_new_token(s):
    leader = s.ask("n1", "cluster", "status")["leader"]
    behind = next(name for name in ("n3", "n2") if name != leader)
    pid = int((s.dir / behind / "pid").read_text())
    tls = Middle(s.dir / "early").tls
    with contextlib.closing(Rpc(("127.0.0.1", s.ports[behind]), tls=tls)) as member:
        member.call("identity.get")
        os.kill(pid, signal.SIGSTOP)
        try:
            token = s.token(leader, "user", "early")
            asked = member.send("identity.prove", invitation=derived(token, "id")[:16])
        finally:
            os.kill(pid, signal.SIGCONT)
        assert len(member.answer(asked)["proof"]) == 32


def test_a_replayed_proof_is_refused_even_with_the_key_of_its_guest(s):
    middle, keys = Middle(s.dir / "replay"), s.dir / "n5" / KEYS
    token = s.token("n1", "node", "n5")

    def pose(*_):
        guest = bytes.fromhex(key_name_in(keys / "cert.pem").split(":")[1])
        return {"proof": middle.member_proof(token, guest)}

    with middle.listening(token, pose) as there:
        (s.dir / "n5").mkdir()
        (s.dir / "n5" / "invitation").write_text(token)
        s.write("n5", f"address = {s.address('n5')}\n", f"join = {there.split('@')[1]}\n")
        s.start("n5")
    s.kill("n5")
    method, params = middle.heard[1]
    assert method == "peer.join"
    for tls, words in ((Tls.of_key(keys), "is for another connection"), (Tls(), ""), (None, "")):
        with contextlib.closing(Rpc(("127.0.0.1", s.ports["n2"]), tls=tls)) as member, \
                pytest.raises(Refused) as refusal:
            member.call(method, **params)
        assert refusal.value.code == 5 and words in refusal.value.message
    s.wait_for_log("n2", "peer.join: the proof of the token or secret is wrong")
    assert "n5" not in s.on("n1", "node", "list")


def test_a_node_whose_answer_was_lost_asks_again(s):
    token, record = s.token("n1", "node", "n6"), s.dir / "n6" / "member.new"
    s.run("node", "join", token, "--no-start", *s.place("n6"))
    assert (s.dir / "n6" / "invitation").stat().st_mode & 0o77 == 0
    record.mkdir()  # In the way of its record of having joined.
    s.start("n6")
    assert s.daemons["n6"].wait(30) != 0
    assert "n6" in s.on("n1", "node", "list")
    record.rmdir()
    s.start("n6")
    s.wait_until_up("n6")
    assert not (s.dir / "n6" / "invitation").exists()


def test_a_second_invitation_ends_the_first_and_keeps_the_level(s):
    lost = s.token("n1", "user", "lisa", "--full")
    again = s.run("--socket", s.dir / "n1" / "api.sock", "user", "invite", "lisa", "--full")
    assert "earlier token for lisa is no longer valid" in again.stderr
    s.run("login", again.stdout.split()[-1], user="lisa")
    assert "it was revoked" in refused(s, "login", lost, user="finder")
    events = s.on("n1", "events").splitlines()
    assert " (invited by " in [line for line in events if "lisa" in line][-1]

    said = s.on("n1", "user", "invite", "lisa")
    assert "may then do everything" in said and "replaces that user's key" in said
    assert " 3 h " in s.on("n1", "access", "list", "--invitations").splitlines()[-1]
    s.on("n1", "access", "revoke", "lisa")
    assert "none is pending" in s.on("n1", "access", "revoke", "lisa", status=1)


def test_a_denial_is_lifted_and_a_removal_names_what_stays(s):
    chris = ["--connect", "login:site"]
    s.run("login", s.token("n1", "user", "chris", "--full"), user="chris")
    s.on("n1", "access", "deny", "chris")
    assert "try:" not in s.on("n1", "access", "grant", "chris", status=1)
    s.on("n1", "access", "undeny", "chris")
    s.run(*chris, "access", "grant", "uid:2005", user="chris")
    s.run("login", s.run(*chris, "user", "invite", "pal", user="chris").stdout.split()[-1],
          user="pal")
    s.on("n1", "group", "create", "logged")
    s.on("n1", "resource", "create", "logged/x", "--type", "dummy")
    assert "needs access to operate" in refused(s, *chris, "resource", "logs", "x", user="pal")
    assert "that chris gave them: pal, uid:2005" in s.on("n1", "access", "remove", "chris")
    listed = s.ask("n1", "access", "list", "--invitations")
    assert [i["by"] for i in listed if i["name"] == "pal"] == ["chris"]


def test_the_folders_above_a_login_for_a_service_let_it_through(s):
    folder = s.dir / "etc" / "clusters" / "site"
    s.run("login", s.token("n1", "user", "monitor"), "--folder", folder)
    assert [p.stat().st_mode & 0o777 for p in (folder.parent, folder)] == [0o755, 0o700]


@pytest.mark.parametrize("form", [[], ["--json"]], ids=["text", "json"])
def test_a_token_file_may_hold_all_that_invite_has_printed(s, form):
    user = f"saved{len(form)}"
    (s.dir / user).write_text(s.on("n1", *form, "user", "invite", user))
    assert f"logged in as {user}" in s.run("login", "--token-file", s.dir / user, user=user).stdout
