"""Clusters to look at: a small shop with six groups, and one with many."""

import contextlib

from harness import IO_PENDING, Client, wait_for

CALLS_UNDER_WAY = 128
DATABASE = ("echo 'database system is ready to accept connections'; i=0; "
            "while sleep 1; do i=$((i+1)); echo \"checkpoint $i complete\"; done")


def furnish(cluster):
    """postgres and web run on n1, mail on n2, files on n3; backup and reports are offline. reports
    fails to start until the file `mended` is in the cluster's directory. Returns a Client."""
    mended = cluster.dir / "mended"
    report = f"test -e {mended} && exec sleep 9999; echo 'no template /srv/monthly.tex'; exit 1"
    groups = {
        "postgres": (["n1", "n3"], {"pg-ip": {}, "pg-disk": {"OnlineDelay": 200},
                                    "pg-server": {"CommandLine": DATABASE}}),
        "web": (["n1", "n2"], {"web-ip": {}, "nginx": {"OnlineDelay": 100}}),
        "mail": (["n2"], {"postfix": {}}),
        "files": (["n3"], {"nfs": {"OnlineDelay": 300}}),
        "backup": (["n3"], {"backup-agent": {}}),
        "reports": (["n2"], {"report-job": {"CommandLine": report, "RestartAction": 0,
                                            "ReadyCommand": f"test -e {mended}"}}),
    }
    client = Client(cluster, "n2")
    for group, (preferred, resources) in groups.items():
        client.change("group.create", name=group, preferred=preferred)
        for name, properties in resources.items():
            client.change("resource.create", name=name, group=group, properties=properties,
                          type="process" if "CommandLine" in properties else "dummy")
    client.change("group.set", name="postgres", properties={"Description": "Orders database"})
    client.change("resource.dependencies", name="pg-server", expression="[pg-ip] and [pg-disk]")
    for group in ("postgres", "web", "mail", "files"):
        client.change("group.online", name=group, node=groups[group][0][0])
        client.wait_group(group, "Online")
    return client


def call_for_all(rpc, method, calls):
    sent = 0
    for params in [*calls, *[None] * CALLS_UNDER_WAY]:
        if sent == CALLS_UNDER_WAY or (params is None and sent > 0):
            error, sent = rpc.read()[2], sent - 1
            assert error is None or error["code"] == IO_PENDING, error
        if params is not None:
            rpc.send(method, **params)
            sent += 1


def crowd(cluster, count, seconds=120):
    """Spreads `count` groups of one resource evenly over the nodes, and waits until all run."""
    kinds = ("erp", "ci", "nfs", "vm", "db")
    names = [f"{kinds[i % len(kinds)]}-{i}" for i in range(count)]
    homes = [cluster.names[i % cluster.count] for i in range(count)]
    with contextlib.closing(cluster.rpc("n1")) as rpc:
        call_for_all(rpc, "group.create", [{"name": name, "preferred": [home]}
                                           for name, home in zip(names, homes)])
        call_for_all(rpc, "resource.create", [{"name": f"{name}-service", "group": name,
                                               "type": "dummy"} for name in names])
        call_for_all(rpc, "group.online", [{"name": name, "node": home}
                                           for name, home in zip(names, homes)])
        wait_for(lambda: rpc.call("cluster.overview")["counts"]["groups_as_wanted"] >= count,
                 seconds)
    return names
