"""Types in docs/how-to/upgrade-postgresql.md.

HOLDFAST_TEST_POSTGRESQL names the programs of the new major version. Without it, pg_upgrade goes
from Debian's version to the same one.
"""
import shutil

import pytest
from postgresql_manual import DATA, DEBIAN_MAJOR, Site, assert_as_shown, three_nodes, type_in
from replicated.database import OTHER_BIN

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not shutil.which("pgbackrest"),
                                 reason="needs pgbackrest: make deps FOR=test-all")]

PAGE, BACKUPS = "upgrade-postgresql.md", "back-up-postgresql.md"
NEW_BIN = OTHER_BIN or f"/usr/lib/postgresql/{DEBIAN_MAJOR}/bin"
NEW = {"/usr/lib/postgresql/17/bin": NEW_BIN}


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


def test_the_how_to() -> None:
    with three_nodes() as site:
        site.set_up('Settings = ["unix_socket_directories=/run/postgresql", "max_connections=200"]')
        for node in site.nodes:
            node.sh("mkdir -p /shared/backup; ln -s /shared/backup /backup")
            type_in(node, BACKUPS, "repo1-path")
        type_in(site.whole()[0], BACKUPS, "stanza-create")
        install_a_minor_version(site)

        primary, *standbys = site.whole()
        type_in(primary, PAGE, "initdb", NEW)
        type_in(primary, PAGE, "group offline")
        assert_as_shown(type_in(primary, PAGE, "pg_upgrade", NEW), PAGE, "Complete")
        type_in(primary, PAGE, "mv server.new")
        for node in standbys:
            type_in(node, PAGE, f"mv {DATA}")
        if OTHER_BIN:
            type_in(primary, PAGE, "BinDirectory=", NEW)
        type_in(primary, PAGE, "attribute delete")
        site.has_all_rows()
        type_in(primary, PAGE, "vacuumdb")
        type_in(primary, PAGE, "stanza-upgrade")

        site.switch_over(standbys[0])
        version = primary.sh(f"{NEW_BIN}/postgres -V").split(maxsplit=2)[2]
        assert ask_each(site, "SHOW server_version") == [[version]] * 3
        assert ask_each(site, "SHOW max_connections") == [["200"]] * 3
