"""A floating IP that follows a check, as a client sees it. Holdfast does not run the service."""
import contextlib
import time

import pytest
from hosts import cluster, wait_for

ADDRESS = "10.99.0.80"
PATIENCE = 60
SERVER = """
import http.server, os, socket
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name = socket.gethostname()
        is_fit = os.path.exists("/shared/" + name)
        self.send_response(200 if is_fit or self.path == "/" else 503)
        self.end_headers()
        self.wfile.write(name.encode())
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
"""


@contextlib.contextmanager
def site(*properties):
    """A node is fit while /shared has a file with its name."""
    with cluster(3, clients=1) as (*nodes, client):
        for node in nodes:
            node.write("/root/server.py", SERVER)
            node.sh("systemd-run python3 /root/server.py")
        nodes[0].holdfast("group", "create", "web", "TrackInterval=100ms", *properties)
        nodes[0].holdfast("resource", "create", "web/ip", "--type", "address", f"Address={ADDRESS}")
        yield *nodes, client


def wait_until_served(client, name):
    def answer():
        return client.machine.try_run("curl", "-s", "-m", "1", "--noproxy", "*",
                                      f"http://{ADDRESS}:8080/").stdout
    wait_for(lambda: answer() == name, f"the client reaches '{name}'", PATIENCE)


def results(node):
    return {one["node"]: one["result"] for one in node.ask("group", "show", "web")["tracked"]}


def wait_for_status(node, words):
    wait_for(lambda: words in node.machine.try_run("holdfast", "cluster", "status").stdout,
             f"the status says '{words}'", PATIENCE)


def test_a_required_check_takes_the_address_to_the_primary_or_nowhere():
    with site("TrackHttp=http://localhost:8080/primary", "TrackRequired=on") as (n1, *_, client):
        n1.sh("touch /shared/n2; holdfast group online web --wait")
        wait_until_served(client, "n2")
        n1.sh("rm /shared/n2")
        wait_until_served(client, "")
        wait_for_status(n1, "web has been Offline")
        assert "fails on n2: http://localhost:8080/primary: HTTP status 503" in n1.machine.try_run(
            "holdfast", "why", "web").stdout
        n1.sh("touch /shared/n3")
        wait_until_served(client, "n3")
        n1.sh("holdfast wait group web online")  # The address serves before its start has ended.
        assert "does not pass on n1" in n1.machine.try_run("holdfast", "group", "move", "web",
                                                           "--to", "n1").stderr


def test_a_result_without_room_holds_up_no_other():
    with site("TrackHttp=http://localhost:8080/primary") as (n1, _, _, client):
        n1.sh("cd /shared; touch n1 n2 n3")
        wait_for(lambda: set(results(n1).values()) == {"passes"}, "each node passes", PATIENCE)
        n1.holdfast("group", "online", "web", "--node", "n1", "--wait")
        n1.sh("for i in $(seq 256); do holdfast attribute set a$i=1 --node n1 || break; done; "
              "holdfast group create two TrackCommand=true TrackInterval=100ms; "
              "holdfast group online two; rm /shared/n3")
        wait_for_status(n1, "cannot run on n1")
        n1.sh("rm /shared/n1")
        wait_until_served(client, "n2")


def test_the_address_stays_if_the_check_fails_everywhere():
    check = "TrackCommand=test $(id -un) = nobody -a -e /shared/$(uname -n) -a ! -e /shared/outage"
    with site(check, "TrackUser=nobody", "TrackFailures=20") as (n1, _, _, client):
        n1.sh("cd /shared; touch n1 n2 n3")
        wait_for(lambda: set(results(n1).values()) == {"passes"}, "each node passes", PATIENCE)
        n1.holdfast("group", "online", "web", "--node", "n1", "--wait")
        started = n1.ask("resource", "show", "ip")["operation"]
        n1.sh("touch /shared/outage")
        wait_for_status(n1, "fails on n1, its owner: TrackCommand exited with status 1")
        assert n1.ask("resource", "show", "ip")["operation"] == started
        n1.sh("rm /shared/n1 /shared/n2 /shared/outage")
        wait_until_served(client, "n3")


def test_a_check_that_cannot_run_stops_nothing_and_one_that_hangs_fails():
    with site("TrackCommand=true", "TrackRequired=on") as (n1, _, _, client):
        n1.holdfast("group", "online", "web", "--wait")
        started = n1.ask("resource", "show", "ip")["operation"]
        n1.holdfast("group", "set", "web", "TrackCommand=/no/such/program")
        wait_for(lambda: set(results(n1).values()) == {"unknown"}, "no node can run it", PATIENCE)
        wait_for_status(n1, "the program of TrackCommand is missing")
        assert n1.ask("resource", "show", "ip")["operation"] == started
        n1.holdfast("group", "set", "web", "TrackCommand=sleep 987 | cat", "TrackTimeout=200ms")
        wait_until_served(client, "")
        n1.holdfast("group", "set", "web", "TrackCommand=")
        wait_for(lambda: n1.ask("group", "show", "web")["state"] == "Online", "it runs", PATIENCE)
        wait_for(lambda: "holdfast-track" not in n1.holdfast("attribute", "list") and
                 not n1.succeeds("pgrep -f 'monitor [t]rack|sleep [9]87'"), "all is gone", PATIENCE)
        assert "set TrackTcp on its group" in n1.sh("holdfast resource set ip CheckTcp=8080 2>&1")
        assert "TrackHttp: wants http://" in n1.machine.try_run(
            "holdfast", "group", "set", "web", "TrackHttp=https://localhost/").stderr


@pytest.mark.long
def test_a_steady_result_is_written_once_and_outlasts_the_daemon():
    with site("TrackTcp=8080", "TrackRequired=on") as (n1, n2, _, client):
        wait_for(lambda: set(results(n1).values()) == {"passes"}, "each node passes", PATIENCE)
        n1.holdfast("group", "online", "web", "--node", "n1", "--wait")
        before = n1.ask("group", "show", "web")["tracked"]
        time.sleep(3)
        assert n1.ask("group", "show", "web")["tracked"] == before
        n1.sh("systemctl kill --kill-whom=main --signal=KILL holdfastd")
        wait_for(lambda: "restarted" in n2.holdfast("events"), "the daemon is back", PATIENCE)
        wait_for(lambda: len(n1.pids("holdfast-monitor track")) == 1, "one check runs", PATIENCE)
        wait_until_served(client, n2.ask("group", "show", "web")["owner"])
