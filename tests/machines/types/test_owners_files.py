"""Standbys are compared with the files that the owner's start has really used."""
import json
import re
from collections.abc import Iterator

import pytest
from hosts import DATA, Host, cluster, wait_for

PATIENCE_S = 120
WORDS = {"unfit": "is not ready to take over", "differs": "differs from the owner",
         "stays-behind": "whose own disk has the data"}
IDLE = "import time\ntime.sleep(9999)\n"


@pytest.fixture(scope="module", name="machines")
def fixture_machines() -> Iterator[list[Host]]:
    with cluster(3) as hosts:
        yield hosts


@pytest.fixture(name="hosts")
def fixture_hosts(machines: list[Host]) -> Iterator[list[Host]]:
    yield machines
    for group in machines[2].ask("group", "list"):
        if "@" not in group["name"]:
            machines[2].holdfast("group", "delete", group["name"], "--with-resources", "--yes")


def install(nodes: list[Host], name: str, code: str) -> None:
    """Installs a Python program as a unit that is ready when it has run `code`."""
    ready = ("import os, socket\nsocket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)"
             ".sendto(b'READY=1', os.environ['NOTIFY_SOCKET'])\n")
    for node in nodes:
        node.write(f"/opt/{name}/run.py", f"{code}\n{ready}{IDLE}")
        node.write(f"/etc/systemd/system/{name}.service",
                   f"[Service]\nType=notify\nExecStart=/usr/bin/python3 -B /opt/{name}/run.py\n")


def start(node: Host, name: str, definition: str = "") -> None:
    """Starts the group `name` on n1. Its resource `name`-app may also run on n2."""
    node.sh(f"""holdfast group create {name}
        holdfast resource create {name}/{name}-app {definition or f'--type systemd:{name}'}
        holdfast resource owners {name}-app set n1 n2
        holdfast group online {name} --node n1 --wait""")


def defects(node: Host, kind: str) -> list[dict[str, str]]:
    warnings = node.ask("cluster", "status")["warnings"]
    return [defect for warning in warnings for defect in warning.get("defects", [])
            if WORDS[kind] in warning["text"]]


def paths(node: Host, kind: str) -> set[tuple[str, str]]:
    return {(defect["node"], defect["path"]) for defect in defects(node, kind)}


def wait_for_paths(node: Host, kind: str, *expected: tuple[str, str]) -> None:
    wait_for(lambda: paths(node, kind) == set(expected), f"{kind}: {expected}", PATIENCE_S)


def validation(node: Host) -> list[dict[str, str]]:
    return json.loads(node.machine.try_run("holdfast", "--json", "cluster", "validate")
                      .stdout)["findings"]


def follow_advice(node: Host) -> None:
    command = re.search(r"`(holdfast resource set [^`]*)`", node.holdfast("cluster", "status"))
    assert command
    node.sh(command[1])


def test_a_missing_module_reaches_the_validation_the_status_and_the_predictions(hosts):
    n1, n2, n3 = hosts
    install([n1, n2], "till", "import prices")
    n1.write("/opt/till/prices.py", "\n")
    start(n1, "till")
    found = [f for f in validation(n3) if f["subject"] == "till-app" and f["severity"] != "notice"]
    assert [(f["reason"], f["node"]) for f in found] == [("differs-from-owner", "n2")]
    assert "/opt/till/prices.py" in found[0]["text"]

    wait_for_paths(n3, "unfit", ("n2", "/opt/till/prices.py"))
    assert n3.ask("what-if", "node-down", "n1")["groups"][0]["state"] != "Online"
    assert "If n1 fails now, till cannot start again" in n3.holdfast("watch", "--once")
    n2.write("/opt/till/prices.py", "\n")
    wait_for_paths(n3, "unfit")
    assert n3.ask("what-if", "node-down", "n1")["groups"][0]["state"] == "Online"


def test_other_contents_are_a_notice_but_an_edit_of_all_nodes_is_not(hosts):
    n1, n2, n3 = hosts
    install([n1, n2], "desk", "open('/etc/desk/all').read(), open('/etc/desk/own').read()")
    for node in n1, n2:
        node.sh("mkdir /etc/desk; echo 1 >/etc/desk/all; echo 1 >/etc/desk/own")
    start(n1, "desk")
    assert not [f for f in validation(n3) if f["subject"] == "desk-app"]
    # The standby first compares with a description from before the edit.
    for node in n1, n2:
        node.sh("echo 22 >/etc/desk/all")
    n2.sh("echo hunter2 >/etc/desk/own")
    seen = wait_for(lambda: paths(n3, "differs"), "a notice", PATIENCE_S)
    assert seen == {("n2", "/etc/desk/own")}
    assert re.search(r"files +n2 +differs .*/etc/desk/own", n3.holdfast("cluster", "readiness"))
    assert "n2 has other files" in n3.ask("what-if", "node-down", "n1")["reservation"]
    assert "hunter2" not in json.dumps([n3.ask("cluster", "status"), validation(n3)])
    follow_advice(n3)
    wait_for_paths(n3, "differs")


def test_a_full_disk_a_missing_mount_and_data_that_stays_behind(hosts):
    n1, n2, n3 = hosts
    install([n1, n2], "ledger", "book = open('/var/lib/ledger/book', 'a')\n"
            "book.write('opened'), book.flush()")
    install([n1, n2], "album", "import os\nos.listdir('/srv/album')")
    for node in n1, n2:
        node.sh("mkdir /var/lib/ledger /srv/album")
    n1.sh("mkdir /shared/album; touch /shared/album/cover; mount --bind /shared/album /srv/album")
    n2.sh("""mount -t tmpfs -o size=1m tmpfs /var/lib/ledger
        cat /dev/zero >/var/lib/ledger/ballast || :""")
    start(n1, "ledger")
    start(n1, "album")
    wait_for(lambda: {(d["group"], d["node"]) for d in defects(n3, "unfit")} ==
             {("ledger", "n2"), ("album", "n2")}, "both are named", PATIENCE_S)
    behind = wait_for(lambda: defects(n3, "stays-behind"), "the data is named", PATIENCE_S)
    assert [(d["resource"], d["node"]) for d in behind] == [("ledger-app", "n1")]
    n2.sh("umount /var/lib/ledger; mount --bind /shared/album /srv/album")
    wait_for_paths(n3, "unfit")
    wait_for(lambda: "ledger has nowhere to go" in n3.holdfast("watch", "--once"),
             "the risk names the data", PATIENCE_S)
    follow_advice(n3)
    wait_for_paths(n3, "stays-behind")


@pytest.mark.long
def test_the_status_promises_a_safe_failover_only_while_the_files_are_equal(hosts):
    n1, n2, n3 = hosts
    install([n1, n2], "desk", "")
    start(n1, "desk")

    def await_claim(claim: str) -> str:
        return wait_for(lambda: n3.holdfast("watch", "--once"), claim, 2 * PATIENCE_S,
                        until=lambda said: claim in said)
    await_claim("Any single node can fail safely")
    n2.sh("echo '# edited' >>/opt/desk/run.py")
    assert "safely" not in await_claim("n2 has other files than the owner of resource desk-app")
    follow_advice(n3)
    await_claim("Any single node can fail safely")


def test_a_standby_that_cannot_store_the_specification_still_compares(hosts):
    n1, n2, n3 = hosts
    n2.sh(f"mkdir -p {DATA}/observed; mount -t tmpfs -o size=4k tmpfs {DATA}/observed")
    try:
        n2.sh(f"cat /dev/zero >{DATA}/observed/ballast || :")
        n1.write("/opt/kiosk.py", IDLE)
        start(n1, "kiosk", "--type process 'CommandLine=exec python3 /opt/kiosk.py'")
        wait_for_paths(n3, "unfit", ("n2", "/opt/kiosk.py"))
    finally:
        n2.sh(f"umount -l {DATA}/observed")


def test_twenty_defects_of_one_node_are_all_named(hosts):
    n1, _, n3 = hosts
    names = [f"job{number}" for number in range(20)]
    for name in names:
        n1.write(f"/opt/{name}.sh", "sleep 9999\n")
    n1.sh(f"""holdfast group create jobs
        for name in {' '.join(names)}; do
            holdfast resource create jobs/$name --type process "CommandLine=exec sh /opt/$name.sh"
        done
        holdfast resource owners job0 set n1 n2
        holdfast group online jobs --node n1 --wait""")
    wait_for_paths(n3, "unfit", *[("n2", f"/opt/{name}.sh") for name in names])
    status = n3.holdfast("cluster", "status")
    assert all(f"/opt/{name}.sh is missing" in status for name in names), status


def test_a_former_owner_is_a_standby_and_new_settings_outdate_the_specification(hosts):
    n1, n2, n3 = hosts
    for node in n1, n2:
        node.write("/opt/first.py", IDLE)
    start(n1, "relay", "--type process 'CommandLine=exec python3 /opt/first.py'")
    n1.holdfast("group", "move", "relay", "--to", "n2", "--wait")
    n1.sh("rm /opt/first.py")
    wait_for_paths(n3, "unfit", ("n1", "/opt/first.py"))
    n1.holdfast("resource", "set", "relay-app", "CommandLine=exec sleep 9999")
    wait_for_paths(n3, "unfit")

    own = str(n1.ask("resource", "show", "relay-app")["id"])
    assert list(n1.path(f"{DATA}/observed").glob(f"{own}.*"))
    n1.holdfast("group", "delete", "relay", "--with-resources", "--yes")
    wait_for(lambda: not any(list(node.path(f"{DATA}/observed").glob(f"{own}.*"))
                             for node in (n1, n2)), "the cached files are deleted")


def test_a_spare_copy_is_compared_with_a_running_one(hosts):
    n1, _, n3 = hosts
    n1.write("/opt/worker.py", IDLE)
    n1.sh("""holdfast group create pool --copies 1 --preferred n1
        holdfast resource create pool/worker --type process \\
            'CommandLine=exec python3 /opt/worker.py'
        holdfast group online pool --wait""")
    wait_for_paths(n3, "unfit", ("n2", "/opt/worker.py"), ("n3", "/opt/worker.py"))


def test_running_copies_are_compared_only_in_their_same_files(hosts):
    n1, n2, n3 = hosts
    install(hosts, "proxy", "open('/etc/proxy.own').read()")
    for node in hosts:
        node.write("/etc/proxy.own", node.name)
        node.write("/etc/proxy.same", "other" if node is n3 else "same", 0o600)
    n1.sh("""holdfast group create proxy --copies all
        holdfast resource create proxy/proxy-app --type systemd:proxy SameFiles=/etc/proxy.same
        holdfast group online proxy --wait""")

    def status() -> str:
        return " ".join(n2.holdfast("cluster", "status").split())

    wait_for(lambda: "on node n3, /etc/proxy.same of resource proxy-app differs from the file on n1"
             in status(), "the status names the file", PATIENCE_S)
    assert "on node n2" not in status() and "proxy.own" not in status()
    n3.write("/etc/proxy.same", "same", 0o600)
    wait_for(lambda: "proxy.same" not in status(), "the warning ends", PATIENCE_S)


def test_the_last_specification_outlives_its_owner_and_failed_starts():
    with cluster(3, lease_ms=None) as (n1, n2, n3):
        n1.write("/opt/api.py", IDLE)
        n1.sh("""holdfast group create api --preferred n1,n2
            holdfast resource create api/api-app --type process RestartThreshold=1000 \\
                RestartDelay=200 'CommandLine=exec python3 /opt/api.py'
            holdfast group online api --node n1 --wait""")
        wait_for_paths(n2, "unfit", ("n2", "/opt/api.py"), ("n3", "/opt/api.py"))
        assert [line for line in n2.holdfast("cluster", "status").splitlines() if "api.py" in line
                ] == ["! node n2 is not ready to take over resource api-app of group api: the file "
                      "/opt/api.py is missing (also on n3): on the standby, run "
                      "`ssh n1 tar cP /opt/api.py | tar xP`"]
        n1.machine.cut_power()
        wait_for(lambda: n2.sh(f"cat {DATA}/resources/*.log || :").count("can't open file") >= 5,
                 "the service keeps failing on n2", PATIENCE_S)
        assert [f["node"] for f in validation(n2) if f["reason"] == "differs-from-owner"
                and f["node"] == "n3"]
        assert ("n3", "/opt/api.py") in paths(n2, "unfit")
