"""A copy of the type `postgresql` is judged by what it serves. In the shared cluster each node has
a self-signed certificate and a logging collector, and the role `app` needs a client certificate.
Each test leaves the cluster whole for the next."""
import contextlib
import os
import time

import psycopg2
import pytest
from hosts import wait_for
from replicated.database import (ADDRESS, CLIENT, DATA, PATIENCE_S, PROGRAMS, as_postgres, database,
                                 power_on)

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="PostgreSQL is not installed")
long = pytest.mark.long
TLS = "/var/lib/postgresql/tls"
NEW = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
SERVER = f"{NEW} -subj /CN=db -keyout server.key -out server.crt"
SETTINGS = [f"Settings={one}" for one in (
    "ssl=on", f"ssl_cert_file={TLS}/server.crt", "ssl_key_file=../tls/server.key",
    f"ssl_ca_file={TLS}/clients.crt", "logging_collector=on")]
ACCESS = ["Access=hostssl all app samenet cert", "Access=host all postgres samenet trust"]
SIGN = "openssl ca -batch -config /shared/pki/ca.cnf"
UNLIKE = "differently than the primary"
DIFFERENCE_SETTLES_S = 10


@pytest.fixture(scope="module")
def running():
    with database(3, "RestartThreshold=100", "Settings=logging_collector=on") as db:
        db.nodes[0].sh("install -d -o postgres /shared/pki")
        db.nodes[0].write("/shared/pki/ca.cnf",
                          "[ca]\ndefault_ca=c\n[c]\ndatabase=/shared/pki/index\n"
                          "certificate=/shared/pki/ca.crt\nprivate_key=/shared/pki/ca.key\n"
                          "default_md=sha256\ndefault_crl_days=9\n")
        as_postgres(db.nodes[0], f"""cd /shared/pki; touch index
            for ca in ca other; do {NEW} -subj /CN=ca -keyout $ca.key -out $ca.crt; done
            {NEW} -subj /CN=app -CA ca.crt -CAkey ca.key -keyout app.key -out app.crt
            {SIGN} -gencrl -out empty.crl
            {SIGN} -gencrl -crl_lastupdate 200101000000Z -crl_nextupdate 200102000000Z -out old.crl
            {SIGN} -revoke app.crt; {SIGN} -gencrl -out revoked.crl""")
        db.nodes[0].sh("chown root /shared/pki/app.key")
        for node in db.nodes:
            as_postgres(node, f"mkdir {TLS}; cd {TLS}; {SERVER}; cp /shared/pki/ca.crt clients.crt")
        db.sql("CREATE ROLE app LOGIN; CREATE ROLE shop LOGIN")
        db.set(*SETTINGS, *ACCESS)
        yield db


@pytest.fixture
def db(running):
    is_well(running)
    yield running
    running.set(*SETTINGS, *ACCESS)


def is_well(db):
    for node in db.nodes:
        wait_for(lambda n=node: admits(db, n.address), f"{node.name} admits the application",
                 PATIENCE_S)
        for words in "the server", "rule", UNLIKE:
            db.stops_saying(node, words)
    return db.whole()


def admits(db, host, user="app"):
    pki = db.nodes[0].path("/shared/pki")

    def attempt():
        with contextlib.suppress(psycopg2.Error):
            psycopg2.connect(f"host={host} {CLIENT} user={user} dbname=postgres sslmode=require "
                             f"sslcert={pki}/app.crt sslkey={pki}/app.key").close()
            return True
        return False
    return db.outside.submit(attempt).result(PATIENCE_S)


def in_tls(node, script):
    as_postgres(node, f"cd {TLS}; {script}")


def is_last_choice(db, node):
    wait_for(lambda: db.attributes("master")[node.name] == "550", "its score is low", PATIENCE_S)


@contextlib.contextmanager
def appended(name, line, *nodes):
    for node in nodes:
        node.sh(f"cat >>{DATA}/{name} <<'END'\n{line}\nEND")
    try:
        yield
    finally:
        for node in nodes:
            node.sh(f"sed -i '$d' {DATA}/{name}")


def test_a_standby_without_the_primarys_ca_is_named_and_refused_until_the_file_arrives(db):
    primary, target, other = db.whole()
    for node in primary, other:
        in_tls(node, "cp clients.crt new.crt")
    db.set(f"Settings+=ssl_ca_file={TLS}/new.crt")
    assert f"Correct the file {TLS}/new.crt" in db.says(target, "cannot load its TLS files")
    in_tls(target, "cp /shared/pki/other.crt new.crt")  # The name is the same, but not the key.
    db.says(target, "client certificates from different CAs")
    assert not admits(db, target.address)
    is_last_choice(db, target)
    refused = target.machine.try_run("holdfast", "group", "move", "db", "--to", target.name,
                                     "--wait")
    assert "differs from the primary in its TLS" in refused.stderr
    assert "TLS" not in db.notice(primary) + db.notice(other)
    in_tls(target, "cp clients.crt new.crt")
    is_well(db)
    db.switch_over(target)
    wait_for(lambda: admits(db, ADDRESS), "the application goes on")


@long
@pytest.mark.parametrize(("files", "library"), [
    ("sharedir/extension/hstore.control", "$libdir/hstore"),
    ("pkglibdir/hstore.so", "$libdir/hstore"),
    ("pkglibdir/hstore.so", "hstore")])
def test_a_standby_without_an_installed_extension_is_named_refused_and_chosen_last(db, files,
                                                                                   library):
    """A connection string needs quotes for this database's name."""
    primary, lacking, other = db.whole()
    directory, name = files.split("/", 1)
    path = f"$({PROGRAMS}/pg_config --{directory})/{name}"
    lacking.sh(f"mv {path} {path}.away")
    db.sql('CREATE DATABASE "my shop"')
    as_postgres(primary, f"psql -h $(sed -n 5p {DATA}/postmaster.pid) 'my shop' -X1 <<'END'\n"
                         f"CREATE EXTENSION hstore; UPDATE pg_proc SET probin = '{library}' "
                         "WHERE probin LIKE '%hstore';\nEND")
    assert "install its package" in db.says(lacking, "extension hstore, which the database my shop")
    refused = primary.machine.try_run("holdfast", "group", "move", "db", "--to", lacking.name,
                                      "--wait")
    assert "differs from the primary in its extensions" in refused.stderr
    assert "extension" not in db.notice(primary) + db.notice(other)
    assert db.attributes("master")[lacking.name] == "400"
    primary.machine.cut_power()
    db.goes_on()
    assert db.primary() is other
    power_on(primary)
    lacking.sh(f"mv {path}.away {path}")
    db.stops_saying(lacking, "extension")
    db.whole()
    db.sql('DROP DATABASE "my shop"')


@long
def test_a_standby_with_an_older_package_of_an_extension_is_named(db):
    _, older, newer = db.whole()
    directory = "cd /usr/share/postgresql/*/extension"
    older.sh(f"""{directory}; mkdir away; mv hstore--1.[7-9]--*.sql away
                 sed -i.away "s/^default_version.*/default_version = '1.7'/" hstore.control""")
    db.sql("CREATE EXTENSION hstore VERSION '1.7'; ALTER EXTENSION hstore UPDATE")
    assert "or update it" in db.says(older, "lacks the extension hstore")
    assert "extension" not in db.notice(newer)
    older.sh(f"{directory}; mv away/* .; rmdir away; mv hstore.control.away hstore.control")
    db.stops_saying(older, "extension")
    db.sql("DROP EXTENSION hstore")
    db.whole()


@long
def test_what_may_differ_between_nodes_is_no_warning(db):
    _, standby, _ = db.whole()
    with (appended("postgresql.conf", "work_mem = 77MB", standby),
          appended("postgresql.conf", "lc_messages = 'POSIX'", standby),
          appended("pg_hba.conf", "local all all reject", standby),
          appended("pg_hba.conf", f"host replication all {standby.address}/32 md5", standby)):
        in_tls(standby, f"{SERVER}; cat /shared/pki/ca.crt >>clients.crt")
        wait_for(lambda: db.sql("SHOW work_mem", standby.address) == ["77MB"], "it is reloaded")
        end = time.monotonic() + 2 * DIFFERENCE_SETTLES_S
        while time.monotonic() < end:
            assert UNLIKE not in db.notice(standby)
            time.sleep(1)
        db.whole()


@long
@pytest.mark.parametrize(("setting", "words", "cure"), [
    ("ssl_crl_file=../tls/list.crl", "list.crl", "cp /shared/pki/empty.crl list.crl"),
    (f"ssl_crl_dir={TLS}/lists", "no revocation list in ssl_crl_dir",
     "mkdir lists; cp /shared/pki/empty.crl lists; openssl rehash lists"),
    (f"ssl_dh_params_file={TLS}/dh.pem", "DH parameters", "cp /shared/pki/dh.pem ."),
    ("ssl_ciphers=nonsense", "cipher", None),
])
def test_a_failed_reload_is_named_on_the_primary_too_and_heals(db, setting, words, cure):
    primary = db.whole()[0]
    as_postgres(primary, "cd /shared/pki; openssl genpkey -genparam -algorithm DH -out dh.pem "
                         "-pkeyopt group:ffdhe2048")
    if "dh_params" in setting:  # PostgreSQL has parameters of its own if the file is missing.
        for node in db.nodes:
            in_tls(node, "echo nonsense >dh.pem")
    db.set(f"Settings+={setting}")
    for node in db.nodes:
        db.says(node, words)
    if cure is not None:
        for node in db.nodes:
            in_tls(node, cure)
        is_well(db)


@long
def test_a_new_revocation_list_takes_effect_and_is_compared(db):
    primary, standby, other = db.whole()
    for node in db.nodes:
        in_tls(node, "cp /shared/pki/empty.crl renewed.crl")
    db.set(f"Settings+=ssl_crl_file={TLS}/renewed.crl")
    wait_for(lambda: db.sql("SHOW ssl_crl_file") != [""], "it is reloaded")
    in_tls(primary, "cp /shared/pki/revoked.crl renewed.crl")
    in_tls(other, "cp /shared/pki/old.crl renewed.crl")
    wait_for(lambda: not admits(db, ADDRESS), "the revoked certificate is refused", PATIENCE_S)
    db.says(standby, "different client certificates as revoked")
    db.says(other, "has expired")


@long
def test_a_key_with_a_passphrase_is_named_unless_a_reload_may_ask_for_it(db):
    _, standby, _ = db.whole()
    in_tls(standby, f"{SERVER.replace('-nodes', '-passout pass:sesame')}")
    assert "server.key" in db.says(standby, "cannot load its TLS files")
    db.set("Settings+=ssl_passphrase_command=echo sesame")
    db.says(standby, "may not ask for the key's passphrase")
    standby.holdfast("resource", "restart", f"server@{standby.name}", "--wait")
    is_well(db)
    in_tls(standby, "cat /shared/pki/other.crt >>clients.crt")
    db.says(standby, "may not ask for the key's passphrase")
    db.set("Settings+=ssl_passphrase_command_supports_reload=on")
    db.says(standby, "client certificates from different CAs")
    in_tls(standby, f"{SERVER}; cp /shared/pki/ca.crt clients.crt")


@long
def test_a_certificate_that_has_expired_or_is_from_another_ca_is_named(db):
    _, standby, _ = db.whole()
    in_tls(standby, "openssl x509 -in server.crt -signkey server.key -days 0 -out server.crt")
    db.says(standby, "certificate or one of its CAs has expired")
    in_tls(standby, f"{SERVER} -CA /shared/pki/other.crt -CAkey /shared/pki/other.key")
    db.says(standby, "certificates come from different CAs")
    in_tls(standby, SERVER)


@long
def test_a_file_that_a_rule_includes_is_awaited_and_followed(db):
    primary, standby, other = db.whole()
    for node in primary, other:
        in_tls(node, "echo shop >users")
    db.set(f"Access+=host all @{TLS}/users samenet trust")
    db.says(standby, f"{TLS}/users")
    in_tls(standby, "echo nobody >users")
    db.stops_saying(standby, "last good")
    db.says(standby, "lacks the rule of pg_hba.conf")
    in_tls(standby, "echo shop >users")
    wait_for(lambda: admits(db, standby.address, "shop"), "the new list is in force", PATIENCE_S)
    in_tls(primary, "rm users")
    db.says(primary, "cannot load its rules")


@long
def test_a_map_a_keytab_and_a_setting_of_one_node_are_named(db):
    primary, standby, other = db.whole()
    db.set("Access+=hostssl all shop samenet cert map=apps")
    with appended("pg_ident.conf", "apps app shop", primary, other):
        wait_for(lambda: admits(db, ADDRESS, "shop"), "the map is in force", PATIENCE_S)
        db.says(standby, "lacks the mapping of pg_ident.conf")
    db.set(*ACCESS, "Access=host all shop samenet gss",
           f"Settings+=krb_server_keyfile={TLS}/keytab")
    db.says(primary, "cannot read the keytab")
    db.set(*ACCESS)
    db.local(standby, "ALTER SYSTEM SET statement_timeout = '1min'")
    db.local(standby, "SELECT pg_reload_conf()")
    db.says(standby, "statement_timeout has another value")
    db.local(standby, "ALTER SYSTEM RESET statement_timeout")
    db.local(standby, "SELECT pg_reload_conf()")


@long
@pytest.mark.skipif(not os.path.exists("/usr/share/i18n/locales/de_DE"), reason="needs locales")
def test_the_language_of_a_server_neither_hides_a_difference_nor_makes_one(db):
    standby = db.whole()[1]
    standby.sh("localedef --no-archive -i de_DE -f UTF-8 de_DE.UTF-8")
    db.set("Settings+=lock_timeout=1h")
    db.local(standby, "ALTER SYSTEM SET lc_messages = 'de_DE.UTF-8'")
    db.local(standby, "ALTER SYSTEM SET xmloption = 'document'")
    db.local(standby, "SELECT pg_reload_conf()")
    db.says(standby, "xmloption has another value")
    db.local(standby, "ALTER SYSTEM RESET xmloption")
    db.local(standby, "SELECT pg_reload_conf()")
    db.stops_saying(standby, UNLIKE)
    db.local(standby, "ALTER SYSTEM RESET lc_messages")


@long
def test_a_failover_avoids_the_standby_that_lacks_a_rule(db):
    primary, lacking, other = db.whole()
    with appended("pg_hba.conf", "host all shop samenet trust", primary, other):
        notice = db.says(lacking, "this copy lacks the rule of pg_hba.conf")
        assert db.local(primary, notice.split("`")[1].replace("*", "user_name")) == "{shop}"
        is_last_choice(db, lacking)
        primary.machine.cut_power()
        wait_for(lambda: db.record().get("primary") != primary.name, "it fails over", PATIENCE_S)
        wait_for(lambda: admits(db, ADDRESS, "shop"), "the application goes on", PATIENCE_S)
        power_on(primary)
