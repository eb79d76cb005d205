"""Client files as people save and damage them, and settings that no longer fit the cluster."""

import codecs
import re
import socket

import pytest
from group_maker import group_maker
from wine import client_file, windows_path, with_nodes

pytestmark = pytest.mark.xdist_group("dll-settings")
NOT_FOUND, DENIED, DAMAGED, WAIT_TIMEOUT, UNAVAILABLE = 2, 5, 13, 258, 1722


def crlf(text):
    return text.replace("\n", "\r\n")


def without(word, text):
    return re.sub(rf"(?m)^{word} = .*\n", "", text)


@pytest.fixture
def open_with(wine, open_cluster):
    return lambda content, **more: open_cluster(file=wine.write("tried.conf", content), **more)


SAVED = {
    "CR LF": crlf,
    "UTF-8 with a mark": lambda text: codecs.BOM_UTF8 + crlf(text.partition("\n")[2]).encode(),
    "UTF-16": lambda text: codecs.BOM_UTF16_LE + crlf(text).encode("utf-16-le"),
    "UTF-16 BE": lambda text: codecs.BOM_UTF16_BE + crlf(text).encode("utf-16-be"),
    "ANSI": lambda text: crlf(f"# Büro\n{text}").encode("cp1252"),
    "pasted": lambda text: "\n" + text.replace(" = ", "\t=").replace("\n", " \n\n  ").rstrip(),
}

BROKEN = {
    "empty": (lambda text: "", "no node"),
    "cut short": (lambda text: text[:-10], "line 9: a token must be"),
    "no token": (lambda text: without("token", text), "no token"),
    "no key": (lambda text: without("key", text), "no key"),
    "wrapped key": (lambda text: re.sub(r"(sha256:.{40})", "\\1\n", text), "line 6: a key must be"),
    "URL": (lambda text: text.replace("node = ", "node = https://"), "line 3: a node must be"),
    "only the token": (lambda text: text.rpartition(" ")[2], "line 1"),
    "UTF-16 without a mark": (lambda text: text.encode("utf-16-le"), "not UTF-8"),
    "huge": (lambda text: text * 1000, "64 KiB"),
}


@pytest.mark.parametrize("form", SAVED)
def test_a_file_works_as_an_editor_saves_it(cluster, full, open_with, form):
    assert open_with(SAVED[form](full)) == (0, cluster.json("n1", "cluster", "status")["name"])


@pytest.mark.parametrize("form", BROKEN)
def test_a_damaged_file_is_named_with_its_flaw(full, open_with, form):
    damage, flaw = BROKEN[form]
    code, message = open_with(damage(full))
    assert code == DAMAGED and "tried.conf" in message and flaw in message, message
    assert not re.search("hft_[0-9a-f]", message)


def test_a_missing_file_is_named(wine, open_cluster):
    code, message = open_cluster(file=wine.dir / "missing.conf")
    assert code == NOT_FOUND and windows_path(wine.dir / "missing.conf") in message
    code, message = open_cluster()
    assert code == NOT_FOUND and "cluster.conf" in message


def test_paths_may_have_any_letters(wine, cluster, full, open_cluster):
    folder = wine.dir / "Антон Höß 张/Holdfast"
    folder.mkdir(parents=True)
    (folder / "prüfung.conf").write_text(full)
    assert open_cluster(file=folder / "prüfung.conf")[0] == 0
    (wine.appdata / "Holdfast").mkdir(exist_ok=True)
    own = wine.appdata / "Holdfast/prüfung.conf"
    own.write_text(full)
    try:
        assert open_cluster(cluster.json("n1", "cluster", "status")["name"])[0] == 0
    finally:
        own.unlink()


def test_servers_with_other_keys_are_refused(full, open_with):
    keys = re.findall(r"(?m)^key = (.*)$", full)
    code, message = open_with(f"{without('key', full)}key = sha256:{'ab' * 32}\n")
    assert code == DENIED and any(key in message for key in keys), message
    assert open_with(f"{without('key', full)}authority = system\n")[0] == DENIED
    assert open_with(f"{without('key', full)}key = {keys[-1]}\n")[0] == 0


def test_no_reachable_node_is_an_error_in_time(full, open_with):
    with socket.socket() as closed, socket.create_server(("127.0.0.1", 0)) as silent:
        closed.bind(("127.0.0.1", 0))
        for port in closed.getsockname()[1], silent.getsockname()[1]:
            code, message = open_with(with_nodes(full, port), env={"HOLDFAST_TIMEOUT_MS": "2000"})
            assert code == UNAVAILABLE and re.search(f"no node answers|:{port}", message), message


def test_a_program_outlives_a_restart_that_renews_the_certificate(wine, cluster, full):
    """The restarted server also asks for a client certificate, which the DLL does not have."""
    web = cluster.web("n3")
    with group_maker(wine, wine.write("one.conf", with_nodes(full, web.port))) as program:
        assert program.create("before") == (0, "")
        web.stop()
        web.settings |= {"hosts": "new.example", "client_certificates": "yes"}
        web.start()
        assert program.create("after") == (0, "")
        assert [program.notice(), program.notice()] == [(0, "before"), (0, "after")]


def test_a_revoked_token_stops_a_running_program_and_the_next(wine, cluster, open_with):
    text = client_file(cluster, "doomed", "--full")
    with group_maker(wine, wine.write("doomed.conf", text)) as program:
        assert program.create("allowed") == (0, "") and program.notice() == (0, "allowed")
        cluster.cli("n1", "token", "revoke", "doomed")
        for node in cluster.names:
            cluster.cli(node, "group", "create", f"secret-{node}")
        assert program.create("refused")[0] == DENIED
        assert program.notice(1)[0] == WAIT_TIMEOUT
    code, message = open_with(text)
    assert code == DENIED and "token" in message, message
