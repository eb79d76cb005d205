"""A cluster of the type `postgresql` that archives its WAL into /shared, and restores from it."""
import contextlib
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hosts import Host, wait_for
from machines import Machine
from safety import assert_safe

from .database import DATA, PATIENCE_S, Database, as_postgres, database

ARCHIVE = "/shared/archive"
BASE = "/shared/backups/base"
TRIAL = "/var/tmp/trial"
ARCHIVING = ["archive_mode=on", f"archive_command=test ! -f {ARCHIVE}/%f && cp %p {ARCHIVE}/%f"]
RESTORE = f"restore_command=cp {ARCHIVE}/%f %p"
PGBACKREST_CONFIG = (f"[global]\nrepo1-path={ARCHIVE}\nrepo1-bundle=y\nrepo1-retention-full=1\n"
                     "compress-type=lz4\nstart-fast=y\nlog-level-file=off\n"
                     f"[db]\npg1-path={DATA}\n")


def recovery_script(directory: str, *settings: str) -> str:
    lines = "".join(f"{name} = '{value}'\n" for name, value in
                    (one.split("=", 1) for one in (RESTORE, *settings)))
    return (f"rm -rf {directory}; cp -a {BASE} {directory}; cd {directory}; "
            f"touch recovery.signal; cat >>postgresql.auto.conf <<'END'\n{lines}END")


class Tool(NamedTuple):
    settings: Sequence[str]
    backup: str  # A script that takes a base backup on the primary.
    restore: str  # A script that prepares TRIAL for a recovery from the last one.


# The commands of PostgreSQL's manual, which refuse a file that the archive has.
CP = Tool([*ARCHIVING, RESTORE],
          f"rm -rf {BASE}; pg_basebackup -h $(sed -n 5p {DATA}/postmaster.pid) -c fast -D {BASE}",
          recovery_script(TRIAL))
PGBACKREST = Tool(["archive_mode=on", "archive_command=pgbackrest --stanza=db archive-push %p",
                   "restore_command=pgbackrest --stanza=db archive-get %f %p"],
                  "pgbackrest --stanza=db stanza-create; pgbackrest --stanza=db --type=full backup",
                  f"rm -rf {TRIAL}; "
                  f"pgbackrest --stanza=db --pg1-path={TRIAL} --archive-mode=off restore")


def back_up(db: Database, tool: Tool) -> None:
    primary = db.whole()[0]
    as_postgres(primary, tool.backup)
    wait_for(lambda: not primary.ask("resource", "show", f"server@{primary.name}")["locked"],
             "the backup's lock has ended")


@contextlib.contextmanager
def archiving(count: int = 3, tool: Tool = CP, *properties: str,
              equip: Callable[[Machine], None] = lambda machine: None) -> Iterator[Database]:
    with database(count, *(f"Settings={one}" for one in tool.settings), *properties,
                  lease_ms=5000, started=False, equip=equip) as db:
        db.nodes[0].sh(f"install -d -o postgres {ARCHIVE} /shared/backups")
        for node in db.nodes:
            node.write("/etc/pgbackrest.conf", PGBACKREST_CONFIG)
        db.start()
        back_up(db, tool)
        yield db


@contextlib.contextmanager
def archive_away(db: Database) -> Iterator[None]:
    db.running()[0].sh(f"chmod 0 {ARCHIVE}")
    try:
        yield
    finally:
        db.running()[0].sh(f"chmod 755 {ARCHIVE}")


def fill_segments(db: Database, count: int) -> None:
    for _ in range(count):
        db.goes_on()
        db.sql("SELECT pg_switch_wal()")
    db.goes_on()


def archive_all(db: Database) -> set[int]:
    """Waits until the status calls the archive whole. Returns the commits that it must have."""
    primary = db.primary()
    expected = {number for _, number in list(db.commits)}
    last, = wait_for(lambda: db.sql("SELECT pg_walfile_name(pg_switch_wal() - 1)"),
                     "it answers") or []
    wait_for(lambda: primary.succeeds(f"test -e {DATA}/pg_wal/archive_status/{last}.done"),
             "the last segment is archived", PATIENCE_S)

    def is_settled(ledger: str) -> bool:
        fields = dict(field.split("=", 1) for field in ledger.split())
        segment = int(last[8:16], 16) * 256 + int(last[16:], 16)
        return (fields.get("owed") == "" and int(fields["timeline"]) >= int(last[:8], 16) and
                int(fields["next"]) > segment)
    wait_for(lambda: db.attributes("wal-archive").get(None, ""),
             "the cluster knows that nothing is owed", PATIENCE_S, until=is_settled)
    db.stops_saying(primary, "archive")
    return expected


def prepare_recovery(node: Host, directory: str, *settings: str) -> None:
    as_postgres(node, recovery_script(directory, *settings))


def assert_restore_has_all(db: Database, tool: Tool = CP) -> None:
    expected, node = archive_all(db), db.primary()
    psql = "psql -h /tmp -p 5499 -XAtc"
    as_postgres(node, tool.restore)
    as_postgres(node, f"pg_ctl -D {TRIAL} -l {TRIAL}.log -o '-p 5499 -k /tmp' -t {PATIENCE_S} "
                      f"start || {{ cat {TRIAL}.log; false; }}")
    wait_for(lambda: as_postgres(node, f"{psql} 'SELECT pg_is_in_recovery()'") == "f",
             "the recovery ends", PATIENCE_S)
    rows = set(map(int, as_postgres(node, f"{psql} 'TABLE numbers'").split()))
    as_postgres(node, f"pg_ctl -D {TRIAL} -m immediate stop; rm -r {TRIAL}")
    assert_safe(expected <= rows,
                f"a restore lacks {len(expected - rows)} of {len(expected)} commits")
