"""Types in docs/how-to/replicated-postgresql.md. Its last section needs PostgreSQL 17."""
import pytest
from hosts import Host
from postgresql_manual import (ADDRESS, PATIENCE_S, SET_UP as PAGE, Site, as_postgres,
                               assert_as_shown, three_nodes, type_in)
from replicated.database import OTHER_BIN
from waiting import wait_for

pytestmark = pytest.mark.long

VERIFIED = "sslmode=verify-full sslrootcert=/shared/ca.crt"
NEW_KEY = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"


def wait_for_rows(node: Host, query: str, rows: str) -> None:
    wait_for(lambda: as_postgres(node, query), query, PATIENCE_S, until=lambda got: got == rows)


def change_a_setting(site: Site) -> None:
    first = site.nodes[0]
    type_in(first, PAGE, "work_mem")
    wait_for(site.status, "the status asks for a restart", PATIENCE_S,
             until=lambda status: status.count("restart pending") == 3)
    assert_as_shown(first.holdfast("resource", "show", "server@n1"), PAGE, "restart is needed")
    type_in(first, PAGE, "--rolling")
    for node in site.whole():
        assert site.ask("SHOW max_connections", f"host={node.address}") == ["200"]
        assert site.ask("SHOW work_mem", f"host={node.address}") == ["8MB"]
    assert "ready to accept" in type_in(site.nodes[1], PAGE, "resource logs")


def install_certificate(node: Host, unit: str) -> None:
    node.sh(f"""cd /tmp; cp /shared/ca.crt .
        {NEW_KEY} -CA ca.crt -CAkey /shared/ca.key -subj /CN={node.name}/OU={unit} \
            -addext subjectAltName=IP:{ADDRESS},IP:{node.address} \
            -addext basicConstraints=CA:FALSE -keyout server.key -out server.crt""")
    type_in(node, PAGE, "ca.crt server.crt")


def use_tls(site: Site) -> None:
    first = site.nodes[0]
    first.sh(f"cd /shared; {NEW_KEY} -subj /CN=CA -keyout ca.key -out ca.crt")
    for node in site.nodes:
        install_certificate(node, "first")
    type_in(first, PAGE, "ssl=on")
    for node in site.nodes:
        site.has_all_rows(f"host={node.address} {VERIFIED}")

    type_in(first, PAGE, "ReplicationOptions=")
    wait_for_rows(site.whole()[0], "SELECT count(*) FROM pg_stat_replication "
                  "JOIN pg_stat_ssl USING (pid) WHERE ssl AND state = 'streaming'", "2")
    type_in(first, PAGE, "hostnossl")
    wait_for(lambda: site.ask("SELECT 1", "sslmode=disable") is None, "TLS is required", PATIENCE_S)
    site.switch_over(site.whole()[1])
    site.commit(VERIFIED)

    install_certificate(first, "renewed")
    wait_for(lambda: first.succeeds(f"openssl s_client -starttls postgres {first.address}:5432 | "
                                    "grep -q renewed"), "the new certificate is served", PATIENCE_S)


def rotate_the_password(site: Site) -> None:
    primary, standby, _ = site.whole()
    query = "SELECT rolpassword FROM pg_authid WHERE rolname = 'holdfast_replication'"
    old = as_postgres(primary, query)
    type_in(primary, PAGE, "holdfast-secret-server")
    wait_for(lambda: as_postgres(standby, query) != old, "the password is new", PATIENCE_S)
    site.switch_over(standby)


def capture_changes(site: Site) -> None:
    type_in(site.nodes[0], PAGE, "wal_level=logical")
    primary, standby, _ = site.whole()
    assert site.ask("SHOW wal_level") == ["logical"]
    if int(as_postgres(primary, "SHOW server_version_num")) < 170000:
        return
    as_postgres(primary, "CREATE PUBLICATION everything FOR ALL TABLES")
    type_in(primary, PAGE, "failover => true")
    consume = ("SELECT count(*) FROM pg_logical_slot_get_binary_changes('changes', NULL, NULL, "
               "'proto_version', '1', 'publication_names', 'everything') "
               "WHERE get_byte(data, 0) = ascii('I')")

    def consume_until_all_have_the_slot(source: Host) -> None:
        def is_synchronized() -> bool:
            site.commit()
            as_postgres(source, "SELECT pg_log_standby_snapshot()")  # Lets the slot advance.
            as_postgres(source, consume)
            return all(as_postgres(node, "SELECT count(*) FROM pg_replication_slots WHERE synced "
                                   "AND NOT temporary") == "1"
                       for node in site.nodes if node is not source)
        wait_for(is_synchronized, "the standbys have the slot", PATIENCE_S)

    consume_until_all_have_the_slot(primary)
    site.commit()
    site.whole()
    type_in(standby, PAGE, "group move", {"n2": standby.name})
    site.commit()
    assert int(as_postgres(standby, consume)) >= 2, "the consumer gets both rows"
    consume_until_all_have_the_slot(standby)


def keep_a_distant_copy(site: Site) -> None:
    primary, standby, distant = site.whole()
    type_in(primary, PAGE, "AsynchronousNodes+=", {"=n3": f"={distant.name}"})
    wait_for(lambda: not site.scores().get(distant.name), "it has no score", PATIENCE_S)
    wait_for_rows(primary, "SELECT sync_state FROM pg_stat_replication "
                  f"WHERE client_addr = '{distant.address}'", "async")
    type_in(primary, PAGE, "group move", {"n2": standby.name})
    site.commit()
    site.has_all_rows(f"host={distant.address}")


def test_the_how_to() -> None:
    with three_nodes() as site:
        site.set_up(f'BinDirectory = "{OTHER_BIN}"\n'
                    'Settings = ["unix_socket_directories=/run/postgresql", "lock_timeout=1h"]')
        type_in(site.nodes[0], PAGE, "cluster status")
        site.switch_over(site.whole()[1])
        change_a_setting(site)
        use_tls(site)
        rotate_the_password(site)
        capture_changes(site)
        keep_a_distant_copy(site)
        assert site.ask("SHOW lock_timeout") == ["1h"], "a command has replaced the list"
        assert site.ask("SHOW work_mem") == ["8MB"], "a command has replaced the list"
