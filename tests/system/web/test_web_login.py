"""Logins by password, with real PAM: roles, refusals, sessions."""

import concurrent.futures
import itertools
import os
import shutil
import subprocess

import pytest
from accounts import GROUPS, PASSWORD, WEB_UID, Accounts, HelperSocket, hashed
from console import Web, WebCluster
from harness import BIN, wait_for

pytestmark = pytest.mark.xdist_group("web-login")
SESSION = "/api/v1/session"
# Each login comes from an address of its own, since an address has only five failures.
SOURCES = (f"127.0.1.{i}" for i in itertools.count(1))


@pytest.fixture(scope="module")
def accounts(tmp_path_factory):
    return Accounts(tmp_path_factory.mktemp("accounts"))


@pytest.fixture(scope="module")
def cluster():
    with WebCluster(1) as made:
        made.cli("n1", "group", "create", "shop")
        yield made


def web_with(accounts, cluster, node="n1", **settings):
    web = Web(cluster, node, **{"anonymous": None, "recheck_s": 0, **settings})
    web.wrapper = accounts.wrapper
    return web


@pytest.fixture(scope="module")
def web(accounts, cluster):
    with web_with(accounts, cluster) as made:
        yield made


def log_in(web, name, password=PASSWORD, source=None, **options):
    return web.post(SESSION, {"name": name, "password": password}, source=source or next(SOURCES),
                    **options)


def cookie(answer):
    assert answer.status == 200, answer
    return {"Cookie": answer.headers["Set-Cookie"].partition(";")[0]}


def role(web, headers):
    answer = web.get(SESSION, headers=headers)
    return answer.json["role"] if answer.status == 200 else answer.status


@pytest.mark.parametrize(("name", "groups", "has", "statuses"), [
    ("rita", ["holdfast-reader"], "read", [True, False, False]),
    ("olga", ["holdfast-reader", "holdfast-operator"], "operate", [True, True, False]),
    ("ada", ["holdfast-admin", "holdfast-reader"], "full", [True, True, True]),
    ("root", None, "full", [True, True, True]),
])
def test_groups_give_roles(web, accounts, name, groups, has, statuses):
    if groups:
        accounts.add(name, *groups)
    answer = log_in(web, name)
    assert answer.json == {"name": name, "role": has, "kind": "password", "node": "n1"}
    me = cookie(answer)
    got = [web.get("/api/v1/groups/shop", headers=me),
           web.post("/api/v1/groups/shop/offline", headers=me),
           web.put(f"/api/v1/groups/of-{name}", {}, headers=me)]
    assert [a.status // 100 if ok else a.status for a, ok in zip(got, statuses, strict=True)] == [
        2 if ok else 403 for ok in statuses], got
    assert f"logged in: {name} from 127.0.1." in web.log.read_text()


def test_a_change_names_the_visitor(web, cluster):
    me = cookie(log_in(web, "root"))
    assert web.post("/api/v1/nodes/n1/pause", {"drain": False}, headers=me,
                    source="127.0.0.9").status // 100 == 2
    assert "web:root (password login, from 127.0.0.9:" in cluster.cli("n1", "why", "n1").stdout
    cluster.cli("n1", "node", "resume", "n1")


def test_without_a_group_an_account_has_what_the_cluster_grants(web, accounts, cluster):
    uid = accounts.add("gus", "staff")
    refused = log_in(web, "gus")
    assert refused.status == 403 and "holdfast-reader" in refused.json["detail"]
    assert "Set-Cookie" not in refused.headers
    cluster.cli("n1", "access", "grant", f"gid:{GROUPS['staff']}", "--full")
    me = cookie(log_in(web, "gus"))
    assert role(web, me) == "full"
    cluster.cli("n1", "access", "deny", f"uid:{uid}")
    assert web.get("/api/v1/changes", headers=me).status == 403


def test_an_account_operates_the_groups_of_its_grants(web, accounts, cluster):
    uid = accounts.add("lena", "holdfast-reader")
    for group in "wiki", "blog":
        cluster.cli("n1", "group", "create", group)
    entries = {f"uid:{uid}": "wiki", f"gid:{GROUPS['holdfast-reader']}": "blog"}
    for entry, group in entries.items():
        cluster.cli("n1", "access", "grant", entry, "--operate", "--groups", group)
    answer = log_in(web, "lena")
    got = [web.post(f"/api/v1/groups/{group}/offline", headers=cookie(answer))
           for group in ("wiki", "blog", "shop")]
    for entry in entries:
        cluster.cli("n1", "access", "remove", entry)
    assert answer.json["operates"] == ["wiki", "blog"]
    assert [a.status // 100 for a in got[:2]] == [2, 2] and got[2].status == 403, got


@pytest.mark.parametrize(("entry", "warns"), [
    ("uid:wide", True), ("gid:holdfast-operator", True), ("uid:narrow", False)])
def test_a_limit_that_a_group_role_overrides_gives_a_warning(accounts, cluster, entry, warns):
    if entry.startswith("uid:"):
        accounts.add(entry[4:], "holdfast-operator" if warns else "holdfast-reader")

    def access(*words):
        return subprocess.run(
            [*accounts.wrapper, BIN / "holdfast", "--socket", cluster.socket("n1"), "access",
             *words], text=True, capture_output=True, check=True).stderr
    said = access("grant", entry, "--operate", "--groups", "shop")
    access("remove", entry)
    assert ("the Unix group holdfast-operator may operate all groups" in said) == warns, said


def test_in_an_open_cluster_each_account_reads(accounts):
    accounts.add("otto")
    with WebCluster(1, secured=False) as cluster, web_with(accounts, cluster) as web:
        assert log_in(web, "otto").json["role"] == "read"
        assert role(web, {}) == 401


def test_all_refusals_look_alike_and_the_log_tells_them_apart(web, accounts):
    accounts.add("wrong", "holdfast-admin")
    accounts.add("empty", "holdfast-admin", hash="")
    accounts.add("locked", "holdfast-admin", hash="!" + accounts.hash)
    accounts.add("expired", "holdfast-admin", expires=1)
    got = [log_in(web, *words) for words in [
        ("wrong", "guess-me"), ("wrong", ""), ("wrong", PASSWORD + "\0x"), ("wrong", "x" * 512),
        ("wrong", 5), ("empty", ""), ("empty", "any"), ("locked",), ("expired",), ("guess-me",),
        ("",), ("a\nb",), ("x" * 65,)]]
    assert {(a.status, a.body, a.headers["Set-Cookie"]) for a in got} == {(401, got[0].body, None)}
    log = web.log.read_text()
    assert "guess-me" not in log and PASSWORD not in log
    assert all(words in log for words in ("failed: wrong from", "no such account", "has expired"))
    assert web.post(SESSION, {"name": "wrong"}).status == 400
    assert web.put(SESSION, {}).status == 405


def test_an_address_has_five_failures_also_at_once_and_despite_a_success(web, accounts):
    accounts.add("tim", "holdfast-reader")
    source = next(SOURCES)
    assert log_in(web, "root", "guess", source).status == 401
    me = cookie(log_in(web, "tim", source=source))
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        got = list(pool.map(lambda _: log_in(web, "root", "guess", source), range(6)))
    assert sorted(a.status for a in got) == [401] * 4 + [429] * 2
    late = log_in(web, "tim", source=source)
    assert late.status == 429 and 0 < int(late.headers["Retry-After"]) <= 60
    assert web.get(SESSION, headers=me, source=source).status == 200
    assert log_in(web, "tim").status == 200


def test_a_login_that_finds_no_room_is_no_failure(cluster, tmp_path):
    accounts, held, gate = Accounts(tmp_path), tmp_path / "held", tmp_path / "gate"
    held.mkdir()
    (tmp_path / "hold").write_text(f"touch {held}/$$; until test -e {gate}; do sleep 0.05; done\n")
    rules = tmp_path / "pam.d/common-auth"
    rules.write_text(f"auth optional pam_exec.so /bin/sh {tmp_path}/hold\n{rules.read_text()}")
    with web_with(accounts, cluster) as web, concurrent.futures.ThreadPoolExecutor(4) as pool:
        source = next(SOURCES)
        try:
            for _ in range(4):
                pool.submit(log_in, web, "root", "guess", next(SOURCES))
            wait_for(lambda: len(list(held.iterdir())) == 4)
            assert {log_in(web, "root", source=source).status for _ in range(6)} <= {503, 200}
        finally:
            gate.touch()
        pool.shutdown()
        assert log_in(web, "root", source=source).status == 200


def test_the_cookie_is_guarded_and_ends_with_the_logout(web, accounts, cluster):
    answer = log_in(web, "root")
    me = cookie(answer)
    assert me["Cookie"].startswith("__Host-")
    assert set(answer.headers["Set-Cookie"].split("; ")[1:]) == {
        "Path=/", "Max-Age=43200", "Secure", "HttpOnly", "SameSite=Strict"}
    mapped = cookie(log_in(web, "root", headers={"Host": "127.0.0.1:1"}))
    assert mapped["Cookie"].partition("=")[0] != me["Cookie"].partition("=")[0]
    assert role(web, {"Authorization": "Bearer " + me["Cookie"].partition("=")[2]}) == 401
    again = cookie(log_in(web, "root", headers=me))
    assert (role(web, me), role(web, again)) == (401, "full")
    assert "Max-Age=0" in web.delete(SESSION, headers=again).headers["Set-Cookie"]
    assert role(web, again) == 401


def test_a_session_follows_the_groups(web, accounts):
    accounts.add("moe", "holdfast-admin")
    me = cookie(log_in(web, "moe"))
    accounts.change("moe", groups=["holdfast-reader"])
    assert role(web, me) == "read"
    accounts.change("moe", groups=[])
    assert role(web, me) == 403


@pytest.mark.parametrize("how", ["locked", "expired", "password", "uid"])
def test_a_session_ends_for_good_with_its_account(web, accounts, how):
    name = f"ends-{how}"
    accounts.add(name, "holdfast-admin")
    me, before = cookie(log_in(web, name)), dict(accounts.users[name])
    accounts.change(name, **{"locked": {"hash": "!" + accounts.hash}, "expired": {"expires": 1},
                             "password": {"hash": hashed("new")}, "uid": {"uid": 4999}}[how])
    assert role(web, me) == 401
    accounts.change(name, **before)
    assert role(web, me) == 401


@pytest.mark.parametrize("include",
                         ["@include ", "account include ", "account substack /etc/pam.d/"])
def test_a_session_clears_no_lockout_and_keeps_the_other_rules(cluster, tmp_path, include):
    site, faillock = Accounts(tmp_path), f"pam_faillock.so dir={tmp_path} deny=1 nodelay"
    (tmp_path / "pam.d/holdfast").write_text(
        f"auth requisite {faillock} preauth\nauth sufficient pam_unix.so nodelay\n"
        f"auth [default=die] {faillock} authfail\n# Rules to include\n{include}common-account\n")
    (tmp_path / "pam.d/common-account").write_text(
        f"account required {faillock}\naccount required pam_succeed_if.so user ingroup staff\n")
    site.add("lou", "holdfast-admin", "staff")
    with web_with(site, cluster) as web:
        me = cookie(log_in(web, "lou"))
        assert log_in(web, "lou", "typo").status == 401
        assert role(web, me) == "full"
        assert log_in(web, "lou").status == 401
        site.change("lou", groups=["holdfast-admin"])
        assert role(web, me) == 401


def test_an_unprivileged_server_asks_the_helper_through_its_socket(accounts):
    accounts.add("una", "holdfast-operator")
    with WebCluster(1) as cluster:
        web = Web(cluster, "n1", anonymous=None, recheck_s=0)
        path = web.settings["login_socket"] = web.dir / "login.sock"
        os.chown(web.dir, WEB_UID, -1)
        for folder in cluster.dir, cluster.dir / "n1":
            folder.chmod(0o755)
        # The build directory may be closed to other users, so the wrapper runs a copy.
        copy = shutil.copy(BIN / "holdfast-web", web.dir)
        web.wrapper = ["setpriv", f"--reuid={WEB_UID}", f"--regid={WEB_UID}", "--clear-groups",
                       "sh", "-c", f'shift; exec {copy} "$@"', "sh"]
        with web:
            with HelperSocket(path, accounts):
                conf = cluster.dir / "n1/holdfast.conf"
                conf.write_text(conf.read_text().replace("[node]", f"[node]\nweb_user = {WEB_UID}"))
                me = cookie(log_in(web, "una"))
                untrusted = web.get("/api/v1/groups", headers=me)
                assert untrusted.status == 503 and "web_user" in untrusted.json["detail"]
                cluster.script("down")
                cluster.script("start")
                wait_for(lambda: web.get("/api/v1/groups", headers=me).status == 200)
            gone = log_in(web, "una")
            assert gone.status == 503 and "holdfast-web-login.socket" in gone.json["detail"]
            assert role(web, me) == 503
