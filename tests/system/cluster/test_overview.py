"""The overview and the stories, as the nodes of a real cluster tell them."""

import contextlib
import re
import time
from datetime import datetime, timezone

import pytest

from harness import Client, Cluster, Refused, wait_for


def ask(cluster, node, method, **params):
    with contextlib.closing(Client(cluster, first=node)) as client:
        return client.ask(method, **params)


def make_group(client, name, node, resources=1, **properties):
    client.change("group.create", name=name, preferred=[node])
    for i in range(resources):
        assert client.change("resource.create", name=f"{name}-{i}", group=name, type="dummy",
                             properties=properties) == 0
    client.change("group.online", name=name)


def overview_when(client, condition, **params):
    def look():
        return client.ask("cluster.overview", **params)
    return wait_for(lambda: condition(seen := look()) and seen, 60, look)


def all_run(count):
    return lambda seen: seen["counts"]["groups_as_wanted"] == count


def story(client, title):
    stories = client.ask("stories.list", limit=500)
    found = [s for s in stories if s["title"] == title]
    assert found, [s["title"] for s in stories]
    return found[0]


def groups_of(seen):
    return {g["name"]: (n["name"], g["mark"], g["word"])
            for n in seen["nodes"] for g in n["groups"]}


def test_a_failure_is_red_until_its_action_has_mended_it():
    with Cluster(1, lease_ms=60000) as c, contextlib.closing(Client(c)) as client:
        for name in ("web", "db"):
            make_group(client, name, "n1", RestartAction=0)
        well = overview_when(client, all_run(2))
        assert well["verdict"] == {"mark": "ok", "text": "All is well"}
        assert not well["nodes"][0]["down"]
        known = well["nodes"][0]["digest"]
        assert client.ask("cluster.overview", known=f"0.{known}")["nodes"][0]["groups"] is None
        assert client.ask("cluster.overview")["nodes"][0]["groups"] is not None
        client.change("resource.maintenance", name="db-0", on=True)
        assert client.ask("cluster.overview", known=known)["nodes"][0]["groups"] is not None
        assert [r["name"] for n in client.ask("cluster.overview")["nodes"] for g in n["groups"]
                for r in g["resources"] if r.get("maintenance")] == ["db-0"]
        client.change("resource.maintenance", name="db-0", on=False)
        assert [g["name"] for g in well["nodes"][0]["groups"]] == ["db", "web"]

        client.change("resource.fail", name="db-0")
        seen = overview_when(client, lambda seen: seen["verdict"]["mark"] == "critical")
        assert seen["verdict"]["text"] == "1 group has failed"
        assert seen["nodes"][0]["groups"][0]["resources"] == [{"name": "db-0", "mark": "critical"}]
        item, failure = seen["attention"][0], seen["stories"][0]
        assert item["title"] == "db has failed" and item["text"].startswith("db-0 failed on n1")
        assert (failure["title"], failure["mark"]) == ("db-0 of db failed", "critical")
        assert "its RestartAction is none" in failure["text"]
        assert failure["effects"][0]["away_ms"] is None

        client.change(item["actions"][0]["method"], **item["actions"][0]["params"])
        start, failure = overview_when(client, all_run(2))["stories"][:2]
        assert start["title"] == "db was started" and start["by"] is not None
        assert failure["mark"] == "warning" and failure["effects"][0]["away_ms"] is not None
        steps = client.ask("events.list", since=start["index"] - 1)
        assert {e["operation"] for e in steps if e["to"] == "OnlinePending"} == {start["index"]}

        then = client.ask("history.get", index=seen["index"], detail="overview")
        assert then["past"] and then["verdict"] == seen["verdict"]
        assert then["stories"] == seen["stories"] and then["attention"][0]["actions"] == []
        assert "db-0 of db failed" in c.cli("n1", "stories").stdout
        with pytest.raises(Refused, match="has no event summary"):
            client.ask("stories.get", id=1 << 40)

        make_group(client, "loop", "n1", resources=2, RestartThreshold=9, RestartDelay=0)
        for count in range(3):
            client.wait_group("loop", "Online")
            client.change("resource.fail", name="loop-0")
            wait_for(lambda n=count: client.ask("resource.get", name="loop-0")["restarts"] > n)
        seen = overview_when(client, lambda seen: groups_of(seen)["loop"][1] != "busy")
        assert groups_of(seen)["loop"] == ("n1", "warning", "keeps failing")
        assert seen["verdict"] == {"mark": "warning", "text": "loop keeps failing"}
        assert seen["attention"][0]["resource"] == "loop-0"

        make_group(client, "tended", "n1")
        client.wait_group("tended", "Online")
        client.change("resource.maintenance", name="tended-0", on=True)
        client.change("resource.fail", name="tended-0")
        client.wait_group("tended", "Failed")
        seen = client.ask("cluster.overview")
        assert groups_of(seen)["tended"] == ("n1", "off", "down in maintenance")
        assert [(i["severity"], i["actions"]) for i in seen["attention"]
                if i["names"] == ["tended"]] == [("notice", [])]
        assert seen["verdict"]["text"] == "loop keeps failing"

        client.change("group.create", name="n1")
        client.change("resource.create", name="n1", group="db", type="dummy")
        told = c.cli("n1", "why", "n1").stdout
        assert told.startswith("group n1: ") and "\nnode n1" in told and "why db/n1`" in told
        assert "that name" not in c.cli("n1", "why", "db").stdout


def test_a_large_failover_keeps_its_beginning_and_no_majority_shows_nothing_as_running():
    names = {f"g{i}" for i in range(100)}
    with Cluster(3, lease_ms=4000) as c, contextlib.closing(Client(c, first="n1")) as client:
        for name in names:
            make_group(client, name, "n3", resources=3)
        before = overview_when(client, all_run(len(names)))
        on_n3 = {g["name"] for g in before["nodes"][2]["groups"]}
        assert not any("resources" in g for g in before["nodes"][2]["groups"])
        first = client.ask("events.list", limit=1)[0]["number"]

        c.script("kill", "n3")
        overview_when(client,
                      lambda seen: all_run(len(names))(seen) and not seen["nodes"][2]["groups"])
        brief = story(client, "n3 was lost")
        lost = client.ask("stories.get", id=brief["id"])
        assert brief["count"] == len(lost["effects"]) and brief["effects"] == lost["effects"][:8]
        assert {e["group"] for e in lost["effects"]} == on_n3
        assert all(e["from"] == "n3" and e["away_ms"] >= 4000 for e in lost["effects"])
        assert (lost["events"][0]["name"], lost["events"][0]["to"]) == ("n3", "Down")
        assert ask(c, "n2", "stories.get", id=brief["id"]) == lost
        assert f"n3 → {lost['effects'][-1]['to']}" in c.cli("n2", "stories", str(lost["id"])).stdout

        numbers = [e["number"] for e in c.json("n1", "events", "--since", "0")]
        assert numbers == list(range(1, len(numbers) + 1))
        assert numbers[-1] - first > 512 or on_n3 != names, "more than the state keeps"
        ended = client.ask("operation.get", ended=True, id=next(
            e["operation"] for e in client.ask("events.list", before=100) if e["operation"]))
        assert ended["ended"] and ended["since_ms"] > 0

        c.script("kill", "n2")
        with contextlib.closing(c.rpc("n1")) as rpc:
            alone = wait_for(
                lambda: not (o := rpc.call("cluster.overview", stale=True))["quorum"] and o)
        assert alone["verdict"]["mark"] == "critical" and alone["counts"]["groups_as_wanted"] == 0
        assert not [g for g in groups_of(alone).values() if g[1] == "ok" or g[2] == "Online"]
        assert not any(item["actions"] for item in alone["attention"])


def test_a_time_without_a_majority_has_a_story_and_shows_in_the_past():
    with Cluster(3, lease_ms=2000) as c, contextlib.closing(Client(c, first="n1")) as client:
        make_group(client, "web", "n1")
        c.cli("n1", "resource", "set", "web-0", "LeaseLossAction=stop")
        overview_when(client, all_run(1))
        c.script("kill", "n2")
        c.script("kill", "n3")
        with contextlib.closing(c.rpc("n1")) as rpc:
            wait_for(lambda: not (o := rpc.call("cluster.overview", stale=True))["quorum"]
                     and o["copy"]["ended_by_ms"])
        # Until now n1 may have stamped commands, which are committed after the outage.
        during_ms = int(time.time() * 1000) + 2100
        wait_for(lambda: time.time() * 1000 > during_ms)
        c.script("start", "n2")

        def told():
            stories = [s for s in client.ask("stories.list") if s["stamp_ms"] > during_ms]
            away = [e["group"] for s in stories for e in s["effects"] if e["away_ms"]]
            return away and any(s["kind"] == "outage" and "n2" in s["text"] for s in stories)
        wait_for(told, 60, lambda: client.ask("stories.list"))

        utc = datetime.fromtimestamp(during_ms / 1000, timezone.utc)
        at = f"{utc:%Y-%m-%dT%H:%M:%S}.{during_ms % 1000:03}Z"
        replayed = c.cli("n1", "replay", "--at", at).stdout
        assert "NO QUORUM" in replayed and re.search(r"^web +was ", replayed, re.M), replayed
        watched = c.cli("n1", "watch", "--at", at).stdout
        assert "has no quorum" in watched and "nodes up" not in watched, watched
        with pytest.raises(Refused, match="is in the future"):
            client.ask("history.get", time_ms=during_ms + 86400000, detail="overview")
