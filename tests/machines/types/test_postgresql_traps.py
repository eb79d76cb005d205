"""The status names what an operator has added, and what then fails or has no effect."""
from collections.abc import Iterator

import pytest
from replicated.database import DATA, Database, as_postgres, database

pytestmark = pytest.mark.long


@pytest.fixture(scope="module", name="db")
def shared_database() -> Iterator[Database]:
    with database() as db:
        yield db


def test_a_rule_that_access_overrides_is_named(db: Database) -> None:
    primary, *_ = db.whole()
    shared = "Access=host all all samenet trust"
    effective = ["Access=host all shop 10.0.0.0/8 reject", "Access=local all shop reject",
                 "Access=host replication shop samenet reject"]
    dead = f"Access=host all clerk {primary.address}/32 reject"
    db.set(shared, *effective, dead)
    notice = db.says(primary, "because `host all all samenet trust` of Access comes before it")
    assert db.local(primary, notice.split("`")[1].replace("*", "user_name")) == "{clerk}"
    db.set(dead, shared, *effective)
    db.stops_saying(primary, "has no effect")
    db.set(shared)
    for node in db.nodes:
        node.sh(f"echo 'host all clerk samehost reject' >>{DATA}/pg_hba.conf")
    db.says(primary, "has no effect")
    for node in db.nodes:
        node.sh(f"sed -i '$d' {DATA}/pg_hba.conf")
    db.stops_saying(primary, "has no effect")


def test_a_file_that_would_fail_each_rewind_is_named(db: Database) -> None:
    primary, *_ = db.whole()
    primary.sh(f"install -m 600 /dev/null {DATA}/notes")
    db.says(primary, "no copy can be rewound")
    primary.sh(f"rm {DATA}/notes")
    db.stops_saying(primary, "no copy can be rewound")
    as_postgres(primary, "/usr/bin/python3 -c 'import socket; "
                         f'socket.socket(socket.AF_UNIX).bind("{DATA}/.s.PGSQL.6432")\'')
    db.says(primary, "out of unix_socket_directories")
    primary.sh(f"rm {DATA}/.s.PGSQL.6432")
    db.stops_saying(primary, "no copy can be rewound")
