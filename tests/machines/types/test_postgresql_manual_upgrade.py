"""Types in docs/how-to/upgrade-postgresql.md.

HOLDFAST_TEST_POSTGRESQL names the programs of the new major version. Without it, pg_upgrade goes
from Debian's version to the same one. Only then is there an archive, because Debian's pgBackRest
does not know newer versions.
"""
import shutil

import pytest
from hosts import Host
from postgresql_manual import (BACKUPS, DATA, DEBIAN_MAJOR, Site, assert_as_shown,
                               configure_pgbackrest, three_nodes, type_in)
from replicated.database import OTHER_BIN

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not shutil.which("pgbackrest"),
                                 reason="needs pgbackrest: make deps FOR=test-all")]

PAGE = "upgrade-postgresql.md"
OLD_BIN, SHOWN_BIN = f"/usr/lib/postgresql/{DEBIAN_MAJOR}/bin", "/usr/lib/postgresql/17/bin"
NEW_BIN = OTHER_BIN or OLD_BIN
NEW = {SHOWN_BIN: NEW_BIN}


def ask_each(site: Site, query: str) -> list[list[str] | None]:
    return [site.ask(query, f"host={node.address}") for node in site.nodes]


def install_a_minor_version(site: Site) -> None:
    """The machines have no SSH and no newer package, so the roll's command does nothing."""
    before = ask_each(site, "SELECT pg_postmaster_start_time()")
    type_in(site.nodes[0], PAGE, "cluster roll", {"-- ssh": "--settle 1s -- true"})
    site.whole()
    after = ask_each(site, "SELECT pg_postmaster_start_time()")
    assert all(new and new != old for old, new in zip(before, after, strict=True))
    site.commit()
    site.has_all_rows()


def start_version(site: Site, node: Host, programs: str) -> None:
    """Follows steps 6 to 8, and then commits a row on another node."""
    if OTHER_BIN:
        type_in(node, PAGE, "BinDirectory=", {SHOWN_BIN: programs})
    type_in(node, PAGE, "attribute delete")
    site.has_all_rows()
    type_in(node, PAGE, "vacuumdb")
    if not OTHER_BIN:
        type_in(node, PAGE, "stanza-upgrade")
    site.switch_over(site.whole()[1])
    version = node.sh(f"{programs}/postgres -V").split(maxsplit=2)[2]
    assert ask_each(site, "SHOW server_version") == [[version]] * 3
    assert ask_each(site, "SHOW max_connections") == [["200"]] * 3


def test_the_how_to() -> None:
    with three_nodes() as site:
        site.set_up('Settings = ["unix_socket_directories=/run/postgresql", "max_connections=200"]')
        if not OTHER_BIN:
            configure_pgbackrest(site)
            type_in(site.whole()[0], BACKUPS, "stanza-create")
        install_a_minor_version(site)

        primary, *standbys = site.whole()
        type_in(primary, PAGE, "initdb", NEW)
        type_in(primary, PAGE, "group offline")
        assert_as_shown(type_in(primary, PAGE, "pg_upgrade", NEW), PAGE, "Complete")
        type_in(primary, PAGE, "mv server.new")
        for node in standbys:
            type_in(node, PAGE, f"mv {DATA}")
        rows_before = set(site.committed)
        start_version(site, primary, NEW_BIN)

        type_in(primary, PAGE, "group offline")
        for node in site.nodes:
            type_in(node, PAGE, "server.abandoned")
        site.committed = rows_before
        start_version(site, primary, OLD_BIN)
