"""Types in docs/how-to/back-up-postgresql.md, with real pgBackRest."""
import shutil
from pathlib import Path

import pytest
from hosts import Host
from postgresql_manual import (BACKUPS as PAGE, DATA, PATIENCE_S, Site, as_postgres,
                               assert_as_shown, configure_pgbackrest, three_nodes, type_in,
                               was_cloned)
from waiting import wait_for

pytestmark = pytest.mark.skipif(not shutil.which("pgbackrest"),
                                reason="needs pgbackrest: make deps FOR=test-all")

# A recovery without the cluster's Settings would refuse the WAL of such a server.
LIMIT = "max_connections=200"


def set_up_and_back_up(site: Site) -> None:
    site.set_up(f'Settings = ["{LIMIT}"]')
    configure_pgbackrest(site)
    type_in(site.whole()[0], PAGE, "stanza-create")
    assert_as_shown(type_in(site.whole()[0], PAGE, "--type=full"), PAGE, "status: ok")
    assert site.ask("SHOW max_connections") == ["200"]


def archive_all(primary: Host) -> None:
    primary.sh("runuser -u postgres -- pgbackrest --stanza=db check")


def test_a_restore_returns_to_a_point_in_time() -> None:
    with three_nodes() as site:
        set_up_and_back_up(site)
        site.commit()
        primary, restored, third = site.whole()
        # pgBackRest compares the target with the backup's end in whole seconds.
        target = as_postgres(primary, "SELECT clock_timestamp() FROM pg_sleep(1)")
        assert site.ask("DELETE FROM numbers; INSERT INTO numbers VALUES (-1)") == []

        type_in(restored, PAGE, "--type=time", {"2027-01-02 14:30:00+00": target})
        site.has_all_rows()
        assert site.whole()[0] is restored
        site.commit()
        for standby in primary, third:
            site.has_all_rows(f"host={standby.address}")
            assert was_cloned(standby)


@pytest.mark.long
def test_a_backup_serves_a_trial_a_standby_and_a_new_cluster(tmp_path: Path) -> None:
    with three_nodes() as site:
        set_up_and_back_up(site)
        site.switch_over(site.whole()[1])
        primary, seeded, third = site.whole()
        archive_all(primary)

        type_in(third, PAGE, "--archive-mode=off")
        rows = third.sh("runuser -u postgres -- psql -p 5499 -XAtc 'TABLE numbers'")
        assert set(map(int, rows.split())) == site.committed
        type_in(third, PAGE, "trial stop")

        seeded.holdfast("group", "offline", f"servers@{seeded.name}", "--wait")
        seeded.sh(f"rm -r {DATA}")
        site.commit()
        type_in(seeded, PAGE, "--type=standby", {"@n3": f"@{seeded.name}"})
        site.switch_over(seeded)
        assert not was_cloned(seeded)

        archive_all(seeded)
        wait_for(lambda: "archive" not in site.status(), "the archive is whole", PATIENCE_S)
        seeded.sh("tar -C /shared -cf /tmp/backup.tar backup")
        shutil.copy(seeded.path("/tmp/backup.tar"), tmp_path)

    with three_nodes() as new:
        first = new.nodes[0]
        shutil.copy(tmp_path / "backup.tar", first.path("/tmp"))
        first.sh("tar -C /shared -xf /tmp/backup.tar")
        configure_pgbackrest(new)
        type_in(first, PAGE, "apply /backup")
        new.committed = site.committed
        new.has_all_rows()
        new.switch_over(new.whole()[1])
        type_in(new.whole()[0], PAGE, "--type=full")
