"""The WAL archive of a PostgreSQL workload: pgBackRest, with a repository that all machines share.

A failover can leave a hole in the archive. No client notices that, and a restore ends there without
an error. So each trial ends with a restore.
"""

import json
import shlex
import time
from collections.abc import Callable, Collection
from typing import Optional

from chaos.lost_writes import lost_commits
from hosts import Host

from .lab import REPOSITORY, Lab
from .manual import postgresql_version
from .record import Look

DATA = "/var/lib/postgresql/server"
SCRATCH = "/var/tmp/restored"
EXAMPLE = "/usr/share/holdfast/postgresql.toml"
# A step that sets the property Settings must repeat these, since it replaces the whole list.
SETTINGS = ["archive_mode=on", "archive_command=pgbackrest --stanza=db archive-push %p",
            "restore_command=pgbackrest --stanza=db archive-get %f %p"]
CONFIG = f"""[global]
repo1-path={REPOSITORY}
repo1-bundle=y
repo1-retention-full=1
compress-type=lz4
start-fast=y
log-level-file=off
[db]
pg1-path={DATA}
"""
CATCH_UP_SECONDS = 180  # After a failure, PostgreSQL's archiver may rest for a minute.
SWITCH_SECONDS = 10


def as_postgres(script: str) -> str:
    path = f"/usr/lib/postgresql/{postgresql_version()}/bin:$PATH"
    return f"cd /; runuser -u postgres -- env PATH={path} sh -ec {shlex.quote(script)}"


class Archive:
    def __init__(self, lab: Lab):
        self.lab = lab
        self.settings = list(SETTINGS)

    def run(self, host: Host, script: str) -> Optional[str]:
        """Runs it as `postgres`. Returns its output, or None if it has failed."""
        done = host.machine.try_run("sh", "-ec", as_postgres(script))
        self.lab.note(f"postgres@{host.name}$ {script}\n{done.stdout}{done.stderr}"
                      f"[{host.name}: exit status {done.returncode}]")
        return done.stdout.strip() if done.returncode == 0 else None

    def prepare(self, host: Host) -> None:
        """The settings go into the manual's example, since a later change would need a restart."""
        host.write("/etc/pgbackrest.conf", CONFIG)
        line, example = 'type = "postgresql"\n', host.path(EXAMPLE).read_text()
        assert line in example, f"{EXAMPLE} has changed; adapt the workload"
        settings = f"Settings = {json.dumps(self.settings)}\n"
        host.write(EXAMPLE, example.replace(line, line + settings))

    def back_up(self, primary: Host) -> None:
        primary.sh(f"install -d -o postgres {REPOSITORY}")
        said = self.run(primary, "pgbackrest --stanza=db stanza-create; "
                                 "pgbackrest --stanza=db --type=full backup")
        assert said is not None, f"the first backup fails on {primary.name}; see the transcript"

    def switch_segment(self, primary: Host) -> Optional[str]:
        """Returns the name of the WAL segment that is complete now."""
        return self.run(primary, f"timeout {SWITCH_SECONDS} psql -XAtc "
                                 "'SELECT pg_walfile_name(pg_switch_wal())'")

    def lag(self, primary: Host, segment: Optional[str], look: Optional[Look]) -> str:
        """Why a restore need not have all commits yet; "" if it must."""
        if not segment or look is None:
            return f"{primary.name} does not answer"
        for item in look.items:
            if item["severity"] != "notice" and "archiv" in item["text"]:
                return f"the status says: {item['text']}"
        if primary.path(f"{DATA}/pg_wal/archive_status/{segment}.ready").exists():
            return f"{primary.name} has not archived {segment}"
        # The status bears with these files for a while, and a busy machine may need that time.
        settled = {"owed=", f"timeline={int(segment[:8], 16)}"}
        for found in (primary.ask("attribute", "list") or {}).get("attributes", []):
            if found["name"] == "wal-archive-server" and not settled <= set(found["value"].split()):
                return f"the files of a former primary are not archived: {found['value']}"
        return ""

    def restore(self, host: Host) -> Optional[list[int]]:
        """The client's numbers in a database that is made from the repository alone. A server in
        single-user mode has no port, and no process that the observer would take for a primary."""
        said = self.run(host, f"""
            pgbackrest --stanza=db --pg1-path={SCRATCH} --archive-mode=off restore
            echo "COPY t (n) TO '{SCRATCH}/numbers'" |
                postgres --single -D {SCRATCH} -c exit_on_error=on postgres""")
        if said is None:
            return None
        return list(map(int, host.path(f"{SCRATCH}/numbers").read_text().split()))

    def losses(self, acknowledged: Collection[int], primary: Callable[[], Host],
               look: Callable[[], Optional[Look]]) -> list[str]:
        """What a restore lacks. An archive that does not catch up counts as a loss."""
        end = self.lab.now() + CATCH_UP_SECONDS
        segments: dict[str, Optional[str]] = {}
        while True:
            host = primary()
            segments[host.name] = segments.get(host.name) or self.switch_segment(host)
            if not (lag := self.lag(host, segments[host.name], look())) or self.lab.now() > end:
                break
            time.sleep(0.5)
        late = [f"the WAL archive does not catch up: {lag}"] * bool(lag)
        if (restored := self.restore(host)) is None:
            return [*late, "the database cannot be restored from its archive; see the transcript"]
        self.lab.note(f"the restored database has {len(restored)} commits; "
                      f"{len(acknowledged)} were acknowledged before the switch")
        return late + [f"after a restore from the archive, {loss}"
                       for loss in lost_commits(acknowledged, restored)]
