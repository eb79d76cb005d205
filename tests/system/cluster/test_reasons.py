"""The reasons and subjects that a real node gives its errors and events."""

import contextlib
import datetime
import json
import pickle

import holdfast
import pytest
from harness import ROOMY_LEASE_MS, Client, Cluster
from refusals import REFUSALS, prepare


@pytest.fixture(scope="module")
def cluster():
    with Cluster(1, lease_ms=ROOMY_LEASE_MS) as c, contextlib.closing(Client(c)) as client:
        prepare(c, client)
        yield c


def test_the_command_passes_on_reason_and_subject(cluster):
    for refusal in REFUSALS:
        done = cluster.cli("n1", "--json", *refusal.command.split(), check=False)
        assert done.returncode == 1, done
        error = json.loads(done.stderr)
        assert (error["reason"], error["subject"]) == (refusal.reason, refusal.subject), error


def test_python_has_the_fields_that_the_node_sends(cluster):
    with holdfast.Cluster(cluster.socket("n1")) as api:
        with pytest.raises(holdfast.Error) as refused:
            api.registry.write([{"do": "set", "key": "K", "value": "v", "data": 1}, {"do": "melt"}])
        error = pickle.loads(pickle.dumps(refused.value))
        assert (error.reason, error.subject) == ("step-refused", "1")
        with pytest.raises(holdfast.Error) as refused:
            api.history.get(time_ms=1)
        assert refused.value.reason == "before-history"
        assert datetime.datetime.strptime(refused.value.subject, "%Y-%m-%dT%H:%M:%S.%fZ")
    assert holdfast.Error(5013).reason == "group-not-found"


def test_events_have_reason_and_subject(cluster):
    for command in ("group create old", "group rename old new", "node invite n9", "node invite n9",
                    "user invite ann --full", "user invite bob --read", "token create ci",
                    "token revoke ci"):
        cluster.cli("n1", *command.split())
    with contextlib.closing(Client(cluster)) as client:
        found = {(e["reason"], e["subject"]) for e in client.ask("events.list", limit=1000)}
    assert found >= {("created", None), ("renamed", "old"), ("node-invited", "n9"),
                     ("invitation-voided", "n9"), ("administrator-invited", "ann"),
                     ("reader-invited", "bob"), ("token-created", "token:ci"),
                     ("access-removed", "token:ci")}
