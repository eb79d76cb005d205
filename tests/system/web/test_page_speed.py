"""How fast the page is. All is real: daemons, holdfast-web and Chromium share this machine's
processors; only the resources are dummies. `-s` prints the times.

Medians on two cores, where the 64 daemons use slower timing: a failover is shown 31 ms after its
decision, with three nodes. 8,000 groups on 64 nodes are first painted after 0.6 s with an empty
cache, and the cards below the window after 0.9 s. A change among them takes 0.16 s.
"""

import os
import statistics
import time

import pytest

from browser import Browser
from console import WebCluster
from harness import CROWDED_TIMES, Client, wait_for
from shop import crowd, furnish

pytestmark = [pytest.mark.explore, pytest.mark.quiet]

NODES = int(os.environ.get("HOLDFAST_TEST_NODES", 64))
GROUPS = int(os.environ.get("HOLDFAST_TEST_GROUPS", 8000))
ROUNDS = 9
LAST_IN_VIEW = f"n{min(NODES, 20)}"  # A node whose card ends below the window.
VOTERS_MAX = 7

# Sets `painted` to a promise of the time at which the first frame with the selector was painted.
AWAIT_PAINT = """window.painted = new Promise(resolve => {
    const observer = new MutationObserver(() => {
        if (!document.querySelector(%r))
            return;
        observer.disconnect();
        requestAnimationFrame(() => setTimeout(() => resolve(Date.now())));
    });
    observer.observe(document, {subtree: true, childList: true, attributes: true});
});"""


def ms_since_decision(page, client, selector, act, name, state):
    """From the stamp of the command that puts `name` into `state`, until `selector` is painted."""
    page.run(AWAIT_PAINT % selector)
    since = client.ask("cluster.get")["index"]
    act()
    painted_ms = page.run("return window.painted")
    return painted_ms - next(event["stamp_ms"] for event in client.ask("events.list", since=since)
                             if (event["name"], event["to"]) == (name, state))


def tell(capsys, what, times):
    with capsys.disabled():
        print(f"\n{what}: median {statistics.median(times):.0f} ms, of {sorted(map(round, times))}")
    return statistics.median(times)


def test_a_failover_is_on_the_page_within_300_ms_of_the_decision(capsys):
    with WebCluster(lease_ms=None) as cluster, Browser() as page:
        client = furnish(cluster)
        page.open(cluster.web("n2"))
        times = []
        for owner, heir in [("n1", "n3"), ("n3", "n1"), ("n1", "n3")]:
            page.wait_text("3 of 3 nodes up", "All is well")
            times.append(ms_since_decision(
                page, client, f"[data-node={heir}] [data-focus=postgres]",
                lambda: cluster.script("kill", owner), owner, "Down"))
            cluster.script("start", owner)
        assert tell(capsys, "a failover is on the page after", times) < 300


def test_a_large_cluster_is_painted_within_1_s_and_updated_within_200_ms(capsys):
    with WebCluster(NODES, lease_ms=60000, times=CROWDED_TIMES) as cluster:
        names = crowd(cluster, GROUPS, seconds=900)
        client, web = Client(cluster), cluster.web("n1")
        # All founders vote at first, and the leader makes one of them a stand-by with each pulse.
        wait_for(lambda: client.ask("cluster.status")["voters"] <= VOTERS_MAX, 600)
        with Browser() as page:
            page.run_first(AWAIT_PAINT % f"[data-focus={names[-1]}]" + "window.whole = painted;" +
                           AWAIT_PAINT % f"[data-node={LAST_IN_VIEW}] .tile")
            first, whole, updates = [], [], []
            for _ in range(ROUNDS):
                page.driver.get("about:blank")
                page.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
                page.open(web)
                first.append(page.run("return painted.then(ms => ms - performance.timeOrigin)"))
                whole.append(page.run("return whole.then(ms => ms - performance.timeOrigin)"))
                page.wait_count("#risk", 1)
            assert page.count("[data-focus]") == GROUPS
            assert page.run(f"return document.querySelector('[data-node={LAST_IN_VIEW}]')"
                            ".getBoundingClientRect().bottom > innerHeight")
            for name in names[:ROUNDS]:
                time.sleep(1)  # Each change is to meet a page at rest.
                updates.append(ms_since_decision(
                    page, client, f"[data-focus={name}]:not([data-mark=ok])",
                    lambda: client.change("group.offline", name=name), name, "Pending"))
            assert page.errors() == []
    size = f"{GROUPS} groups on {NODES} nodes"
    first_ms = tell(capsys, f"{size}: first paint after", first)
    tell(capsys, f"{size}: all cards below the window are drawn after", whole)
    update_ms = tell(capsys, f"{size}: a change is on the page after", updates)
    assert first_ms < 1000 and update_ms < 200
