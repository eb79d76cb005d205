"""Types in docs/how-to/postgresql-readers.md, with real HAProxy on a machine that is no node."""
import shutil

import pytest
from machines import NETWORK
from postgresql_manual import PATIENCE_S, Site, three_nodes, type_in
from waiting import wait_for

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not shutil.which("haproxy"),
                                 reason="needs haproxy: make deps FOR=test-all")]

PAGE = "postgresql-readers.md"
READERS = f"host={NETWORK}.81"
WRITERS_PROXY, READERS_PROXY = "host=127.0.0.1 port=5000", "host=127.0.0.1 port=5001"


def assert_that_clients_follow_the_roles(site: Site) -> None:
    primary, *standbys = site.whole()

    def reached(options: str) -> set[str]:
        """Four connections are enough for HAProxy to take each server in turn."""
        return {(site.ask("SELECT inet_server_addr()", options) or [""])[0] for _ in range(4)}
    wait_for(lambda: reached(WRITERS_PROXY), "writers reach only the primary", PATIENCE_S,
             until=lambda servers: servers == {primary.address})
    wait_for(lambda: reached(READERS_PROXY), "readers reach just the standbys", PATIENCE_S,
             until=lambda servers: servers == {node.address for node in standbys})
    wait_for(lambda: site.ask("SELECT pg_is_in_recovery()", READERS) == ["t"],
             "the readers' address leads to a standby", PATIENCE_S)
    site.commit(WRITERS_PROXY)
    for options in WRITERS_PROXY, READERS_PROXY, READERS:
        site.has_all_rows(options)


def test_readers_and_writers_follow_a_switchover_and_a_power_cut() -> None:
    with three_nodes(clients=1) as site:
        first, proxy = site.nodes[0], site.hosts[-1]
        site.set_up()
        type_in(first, PAGE, "group create readers")
        proxy.write("/root/.pgpass", "*:*:*:app:change-me\n", 0o600)
        assert type_in(proxy, PAGE, "pg_is_in_recovery") == "t\n"

        type_in(first, PAGE, "StatusAddress=")
        type_in(proxy, PAGE, "haproxy.cfg")
        assert_that_clients_follow_the_roles(site)
        assert type_in(proxy, PAGE, "curl").split() == [
            "200" if node is site.whole()[0] else "503" for node in site.nodes]

        owner = first.ask("group", "show", "readers")["owner"]
        site.switch_over(next(node for node in site.nodes if node.name == owner))
        assert_that_clients_follow_the_roles(site)

        type_in(first, PAGE, ">=800")
        site.whole()[0].machine.cut_power()
        assert_that_clients_follow_the_roles(site)
