"""A replicated PostgreSQL that 0.3.0 has created is upgraded node by node, under load."""

import contextlib
import re
from collections.abc import Iterator

import psycopg2
import pytest
from hosts import Host, cluster, wait_for, why_not
from mixed import NEW_LEVEL, OLD, OLD_LEVEL
from replicated.database import ADDRESS, CLIENT, DATA, PATIENCE_S, Database, power_on
from safety import assert_safe

pytestmark = [pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it"),
              pytest.mark.skipif(OLD_LEVEL != 5, reason="of what only 0.3.0 has stored"),
              pytest.mark.skipif(why_not() != "", reason=why_not())]

ARCHIVE, BACKUP = "/shared/archive", "/var/lib/postgresql/backup"
RESTORE_COMMAND = f"cp {ARCHIVE}/%f %p"
OF_LEVEL_6 = [f"Settings=restore_command={RESTORE_COMMAND}", "ReplicationOptions=sslmode=prefer",
              "AsynchronousNodes=n3", "StatusAddress=8008"]


@contextlib.contextmanager
def released_database() -> Iterator[Database]:
    with cluster(3, release=OLD) as nodes:
        db = Database(nodes)
        try:
            db.define()
            nodes[0].holdfast("resource", "set", "server", "Access=host all postgres samenet trust")
            db.start()
            yield db
        finally:
            db.closed.set()
            db.outside.shutdown(wait=False)


def edit_own_files(db: Database) -> None:
    """0.3.0 ignores listen_addresses, so a line that was copied from one node does no harm."""
    first = db.nodes[0]
    first.sh(f"install -d -o postgres {ARCHIVE}")
    assert db.sql("CREATE ROLE app LOGIN PASSWORD 'change-me'") is not None
    assert not admits_app(db), "only the rule in pg_hba.conf may admit that role"
    for node in db.nodes:
        node.sh(f"""cat >>{DATA}/postgresql.conf <<END
listen_addresses = '{first.address}'
archive_mode = on
archive_command = 'test ! -f {ARCHIVE}/%f && cp %p {ARCHIVE}/%f'
END
echo 'host all app samenet scram-sha-256' >>{DATA}/pg_hba.conf""")
    first.holdfast("resource", "restart", "server", "--rolling", "--timeout", PATIENCE_S)


def admits_app(db: Database) -> bool:
    def log_in() -> bool:
        with contextlib.suppress(psycopg2.Error):
            psycopg2.connect(f"host={ADDRESS} {CLIENT} user=app password=change-me "
                             "dbname=postgres").close()
            return True
        return False
    return db.outside.submit(log_in).result(PATIENCE_S)


def inodes(db: Database) -> list[str]:
    """A clone replaces this file of template1, whereas a rewind keeps it."""
    return [node.sh(f"stat -c %i {DATA}/base/1/1259") for node in db.nodes]


def archive_segment(db: Database) -> None:
    segment, = wait_for(lambda: db.sql("SELECT pg_walfile_name(pg_switch_wal())"), "it answers")
    primary = db.primary()
    wait_for(lambda: primary.path(f"{ARCHIVE}/{segment}").exists()
             and not primary.path(f"{DATA}/pg_wal/archive_status/{segment}.ready").exists(),
             f"{primary.name} has archived {segment}", PATIENCE_S)


class Upgrade:
    """After each step, all commits are there, clients can log in, and no copy has been cloned."""

    def __init__(self, db: Database):
        self.db, self.inodes = db, inodes(db)

    def check(self, step: str) -> Host:
        """Returns the primary."""
        print(f"== {step}")
        primary = self.db.whole()[0]
        wait_for(lambda: admits_app(self.db), f"the role app logs in on {primary.name}", PATIENCE_S)
        assert inodes(self.db) == self.inodes, f"a copy was cloned: {step}"
        return primary

    def upgrade(self, node: Host) -> None:
        """These are the steps of the how-to's roll."""
        other = next(host for host in self.db.nodes if host is not node)
        other.holdfast("node", "pause", node.name, "--drain", "--wait", "--timeout", PATIENCE_S)
        node.install_programs()
        node.machine.reboot()
        node.wait("node", node.name, "Paused", PATIENCE_S)
        other.holdfast("node", "resume", node.name)
        self.check(f"{node.name} is upgraded")

    def switch_to(self, node: Host) -> None:
        def is_moved() -> bool:
            """The lock of a base backup outlasts it for a moment."""
            done = node.machine.try_run("holdfast", "group", "move", "db", "--to", node.name,
                                        "--wait", "--timeout", PATIENCE_S)
            assert done.returncode == 0 or "a base backup is running" in done.stderr, done.stderr
            return done.returncode == 0
        if self.db.primary() is not node:
            wait_for(is_moved, f"db moves to {node.name}", PATIENCE_S)
        assert self.check(f"switchover to {node.name}") is node

    def cut_power_of_primary(self) -> None:
        archive_segment(self.db)  # The archive_command could not repeat an interrupted copy.
        lost = self.db.primary()
        lost.machine.cut_power()
        self.db.goes_on()
        wait_for(lambda: self.db.primary() is not lost, "another copy takes over", PATIENCE_S)
        self.db.goes_on()
        power_on(lost)
        lost.wait("node", lost.name, "Up", PATIENCE_S)
        wait_for(lambda: self.db.sql("SELECT count(*) FROM pg_stat_replication "
                                     "WHERE state = 'streaming'") == [2], "it follows", PATIENCE_S)
        self.check(f"{lost.name} has lost power")


def refusal(node: Host, assignment: str) -> str:
    done = node.machine.try_run("holdfast", "resource", "set", "server", assignment)
    assert done.returncode != 0, f"{node.name} accepts {assignment} at level {OLD_LEVEL}"
    return " ".join(done.stderr.split())


def as_postgres(node: Host, script: str) -> str:
    """With the programs of the server that runs there."""
    programs = node.sh("dirname $(readlink /proc/$(pgrep -o -x postgres)/exe)")
    return node.machine.run("runuser", "-u", "postgres", "--", "sh", "-ec",
                            f"cd /; PATH={programs}:$PATH; {script}")


def restored_numbers(node: Host) -> set[int]:
    as_postgres(node, f"""
        touch {BACKUP}/recovery.signal
        echo "COPY numbers TO '{BACKUP}/numbers'" | postgres --single -D {BACKUP} \\
            -c exit_on_error=on -c archive_mode=off -c 'restore_command={RESTORE_COMMAND}' postgres
        """)
    return set(map(int, node.path(f"{BACKUP}/numbers").read_text().split()))


def wait_until_nothing_is_owed(db: Database) -> None:
    def status() -> str:
        return db.nodes[0].machine.try_run("holdfast", "cluster", "status").stdout

    def is_whole() -> bool:
        ledger = db.attributes("wal-archive").get(None, "").split()
        return {"owed=", f"timeline={timeline}"} <= set(ledger) and "archiv" not in status()
    segment, = wait_for(lambda: db.sql("SELECT pg_walfile_name(pg_current_wal_lsn())"), "a read")
    timeline = int(segment[:8], 16)
    try:
        wait_for(is_whole, "the archive is whole", PATIENCE_S)
    except AssertionError:
        print(status(), db.attributes("wal-archive"), db.nodes[0].sh(f"ls {ARCHIVE}"), sep="\n")
        raise


def test_a_database_is_upgraded_without_a_lost_commit_a_clone_or_a_locked_out_client() -> None:
    with released_database() as db:
        n1, n2, n3 = db.nodes
        db.whole()
        steps = Upgrade(db)
        edit_own_files(db)
        steps.switch_to(n1)
        archive_segment(db)

        steps.upgrade(n2)
        for node in (n2, n3, n2):  # From old to new, back to old, and to new again.
            steps.switch_to(node)
        steps.cut_power_of_primary()  # Only old nodes can take over.
        for node in db.nodes:
            for assignment in OF_LEVEL_6:
                refusal(node, assignment)

        steps.upgrade(n3)
        for node in (n3, n1):
            steps.switch_to(node)
        steps.cut_power_of_primary()  # Only new nodes can take over.
        steps.switch_to(n1)
        steps.upgrade(n1)  # Its drain is a switchover.

        for assignment in OF_LEVEL_6:
            said = refusal(n1, assignment)
            assert assignment.removeprefix("Settings=").partition("=")[0] in said
            assert "needs functional level 6: `holdfast cluster update-level`" in said
        n1.holdfast("cluster", "update-level")
        assert n1.ask("cluster", "status")["level"] == NEW_LEVEL
        primary = steps.check("the level is raised")

        # 0.3.0 may have left holes in the archive, so it counts from a new base backup. The
        # command still has no restore_command that would show which files are there already.
        as_postgres(primary, f"pg_basebackup -D {BACKUP} -c fast -X none --no-sync")
        for node in db.nodes:
            steps.switch_to(node)
            archive_segment(db)
        wait_until_nothing_is_owed(db)

        steps.switch_to(n2)
        n1.holdfast("resource", "set", "server", *OF_LEVEL_6)
        n1.holdfast("resource", "set", "server", "AsynchronousNodes=")
        steps.check("the new properties are set")
        wait_for(lambda: re.fullmatch(r"n1-[0-9a-f]{8} n3-[0-9a-f]{8}", " ".join(
            db.sql("SELECT application_name FROM pg_stat_replication ORDER BY 1") or [])),
            "the standbys have their new names", PATIENCE_S)

        acknowledged = {number for _, number in list(db.commits)}
        archive_segment(db)
        wait_until_nothing_is_owed(db)
        lost = acknowledged - restored_numbers(primary)
        assert_safe(not lost, f"a restore lacks the acknowledged commits {sorted(lost)}")
