"""`holdfast init` for units that it knows nothing of, for containers and for guests."""
import json
import os
import pty
import subprocess
import tomllib
from collections.abc import Iterator
from typing import Any

import engines
import pytest
from disks import Disk
from guests import SHARED, Guest, give_libvirt, why_no_guests
from handing_over import FILE, Proposed, delete_groups, follow_steps, init, refusal
from hosts import Host, cluster, wait_for
from machines import NETWORK, PATH
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
long = pytest.mark.long

ADDRESS = f"{NETWORK}.80"
NO_ANSWERS = "--data none --address none"
CURL = "curl -sSf -m 20 --noproxy '*'"
SERVE_HTTP = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(STATUS.get(self.path, 404))
        self.end_headers()
http.server.ThreadingHTTPServer((HOST, PORT), Handler).serve_forever()
"""
SERVE_TCP = """
import socket
server, kept = socket.create_server((HOST, PORT)), []
while True:
    kept.append(server.accept()[0])
    kept[-1].send(GREETING)
"""


@pytest.fixture(scope="module")
def machines() -> Iterator[list[Host]]:
    with cluster(3) as three:
        yield three


@pytest.fixture
def hosts(machines: list[Host]) -> Iterator[list[Host]]:
    yield machines
    delete_groups(machines[0])


@pytest.fixture
def disk(machines: list[Host]) -> Iterator[Disk]:
    with scsi_disk([host.machine for host in machines], megabytes=32) as made:
        yield made
        delete_groups(machines[0])


def run_unit(nodes: list[Host], name: str, port: int, code: str, settings: str = "",
             host: str = "") -> None:
    """Installs and starts a unit whose Python `code` ends by listening on `port`."""
    for node in nodes:
        node.write(f"/opt/{name}.py", f"HOST, PORT = {host!r}, {port}\n{code}")
        node.write(f"/etc/systemd/system/{name}.service",
                   f"[Service]\nExecStart=/usr/bin/python3 /opt/{name}.py\n{settings}\n"
                   "[Install]\nWantedBy=multi-user.target\n")
        node.sh(f"systemctl enable --now {name}")
    for node in nodes:
        wait_for(lambda: node.sh(f"ss -Hltn sport = {port}"), f"{name} listens", 120)


def web(code: str = "", statuses: str = "{'/': 200}") -> str:
    return f"{code}\nSTATUS = {statuses}{SERVE_HTTP}"


def start_in_terminal(host: Host, terminal: int, words: str) -> subprocess.Popen[str]:
    return subprocess.Popen(["nsenter", "-t", str(host.machine.pid), "-m", "-n", "--root", "env",
                             f"PATH={PATH}", "holdfast", "init", *words.split()], stdin=terminal,
                            stderr=terminal, stdout=subprocess.PIPE, text=True)


def service_table(proposed: Proposed, group: str) -> dict[str, Any]:
    table: dict[str, Any] = proposed.resources(group)[f"{group}-app"]
    return table


def test_data_is_told_from_logs_and_caches_and_follows_the_group(hosts: list[Host],
                                                                 disk: Disk) -> None:
    n1, n2, _ = hosts
    for node in hosts:
        node.sh("""useradd --uid 2100 --system clerk
            install -d -o clerk "/opt/books/open ledger" /opt/index /opt/uploads /opt/books/logs""")
        node.write("/etc/ledger/ledger.conf", "uploads = /opt/uploads\n# old = /opt/books\n")
    run_unit(hosts, "ledger", 8001, web("""
import ctypes, os
files = [open(path, "a") for path in ["/opt/books/open ledger/book", "/opt/books/logs/requests",
         "/var/log/ledger/all", "/var/cache/ledger/pages", "/tmp/scratch"]]
index = os.open("/opt/index/tree", os.O_RDWR | os.O_CREAT)
os.ftruncate(index, 4096)
ctypes.CDLL(None).mmap(None, 4096, 3, 1, index, 0)  # Python's own mmap would keep the file open.
os.close(index)"""), "User=clerk\nStateDirectory=tally\nLogsDirectory=ledger\n"
                     "CacheDirectory=ledger\nPrivateTmp=yes")
    n1.write("/opt/books/open ledger/book", "42")
    process = n1.sh("systemctl show -p MainPID ledger")

    proposed = init(n1, f"ledger --data {disk.path} --address {ADDRESS}")
    assert proposed.data() == ["/opt/books/open ledger", "/opt/index", "/opt/uploads",
                               "/var/lib/tally"]
    assert proposed.says("stay on each node: /var/cache/ledger, /var/log/ledger, /opt/books/logs")
    assert proposed.says("The user clerk needs the UID 2100")
    assert n1.ask("group", "list") == [] and not n1.succeeds(f"blkid --probe {disk.path}")
    assert process == n1.sh("systemctl show -p MainPID ledger")

    # The disk is too small for this copy.
    n1.sh(proposed.script("mkfs") + "yes | head -c 32M >/var/lib/tally/big")
    assert not n1.succeeds(proposed.script("cp -aT"))
    assert n1.sh("ls /srv/holdfast/ledger").split() == ["data.partial", "lost+found"]
    n1.sh(f"rm /var/lib/tally/big; umount {disk.path}; wipefs --all {disk.path}")

    follow_steps(hosts, proposed)
    n1.holdfast("group", "move", "ledger", "--to", "n2", "--wait")
    for command in "mkfs.ext4", "mount":  # The reservation would hide that the step has got there.
        again = proposed.script(f" {command} ").replace(f" {command} ", " echo reached ")
        assert "reached" not in n1.machine.try_run("sh", "-c", again).stdout
    run_unit([n1], "annex", 8002, web(), "StateDirectory=annex")
    n1.sh(f"ln -s {disk.path} /dev/alias")
    for name in "/dev/alias", "UUID=" + n2.sh(f"blkid --probe -s UUID -o value {disk.path}"):
        assert "belongs to the resource ledger-disk" in refusal(n1, f"annex --data {name}")
    assert n2.sh("cat '/opt/books/open ledger/book'") == "42"
    assert not n2.succeeds("runuser -u nobody -- ls /srv/holdfast/ledger/data")
    n1.sh(f"{CURL} http://{ADDRESS}:8001/")
    assert "belongs to the resource ledger-app" in refusal(n2, f"ledger {NO_ANSWERS}")


@pytest.mark.parametrize("port, code, check, gap", [
    (8010, web(statuses="{'/': 200, '/healthz': 200}"), "http://127.0.0.1:8010/healthz", ""),
    (8011, web(statuses="{'/': 401}"), "GET / HTTP/1.0", ""),
    (8012, f"GREETING = b'hello'{SERVE_TCP}", "read -r -n 1 </dev/tcp/127.0.0.1/8012", ""),
    pytest.param(8013, f"GREETING = b''{SERVE_TCP}", "127.0.0.1:8013",
                 "would not notice that it hangs", marks=long),
], ids=["health page", "login", "greeting", "silence"])
def test_the_proposed_check_passes_and_notices_a_hang(hosts: list[Host], port: int, code: str,
                                                      check: str, gap: str) -> None:
    n1, name = hosts[0], f"port{port}"
    run_unit([n1], name, port, code)
    proposed = init(n1, f"{name} {NO_ANSWERS}")
    table = service_table(proposed, name)
    kind, = (kind for kind in ("Http", "Command", "Tcp") if f"Check{kind}" in table)
    assert check in table[f"Check{kind}"] and table[f"Ready{kind}"] == table[f"Check{kind}"]
    assert proposed.says(gap) if gap else "Not found out" not in proposed.said
    if kind == "Command":
        n1.sh(table["CheckCommand"])
        n1.sh(f"systemctl kill --signal STOP {name}")
        assert not n1.succeeds(table["CheckCommand"].replace("timeout 10", "timeout 1"))
    n1.sh(f"systemctl kill --signal KILL {name}")


def test_what_is_not_known_is_said(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.sh("mkdir -p /media /opt/journal /opt/inside/log /opt/inside/all")
    run_unit([n1], "hermit", 8020, web("""
files = [open(path, "a") for path in ["/srv/hermit.db", "/opt/inside/log/1", "/opt/inside/all/2"]]
"""), "BindPaths=/opt/journal:/opt/inside/log /media:/opt/inside/all", host="127.0.0.1")
    proposed = init(n1, f"hermit {NO_ANSWERS}")
    assert proposed.data() == ["/opt/journal"] and proposed.says("data in its volume /media")
    assert proposed.says("Not found out: The file /srv/hermit.db seems to be data")
    assert proposed.says("listens only on the loopback address")
    n1.sh("systemctl stop hermit")
    proposed = init(n1, f"hermit {NO_ANSWERS}")
    assert proposed.says("Not found out: The service does not run")
    assert not any(key.startswith("Check") for key in service_table(proposed, "hermit"))


def test_only_the_units_of_the_service_are_disabled(hosts: list[Host]) -> None:
    n1 = hosts[0]
    for name, commands in {"umbrella": "ExecStart=/bin/true", "rules": "ExecStart=/bin/echo",
                           "firewall": "ExecStart=/bin/true\nExecStop=/bin/echo"}.items():
        n1.write(f"/etc/systemd/system/{name}.service",
                 f"[Service]\nType=oneshot\nRemainAfterExit=yes\n{commands}\n")
    for name in "needed", "loose":
        n1.write(f"/etc/systemd/system/{name}.socket",
                 f"[Socket]\nListenStream=/run/{name}.sock\nService=porter.service\n")
    n1.write("/etc/systemd/system/porter.service",
             "[Unit]\nRequires=needed.socket\n"
             "PartOf=umbrella.service rules.service firewall.service tmp.mount\n"
             "[Service]\nExecStart=/bin/sleep infinity\n")
    n1.sh("systemctl start loose.socket porter")
    proposed = init(n1, f"porter {NO_ANSWERS}")
    assert {word for word in proposed.script("disable").split() if "." in word} == {
        "needed.socket", "loose.socket", "umbrella.service", "porter.service"}
    assert proposed.says("listens without loose.socket") and "without needed" not in proposed.said


SERVE_UNIX = """
import socket
local = socket.socket(socket.AF_UNIX)
local.bind(PATH)
local.listen()
"""


def test_the_units_of_a_service_are_found_and_ordered(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.write("/etc/front.conf", "backend = unix:/run/back.sock\n# old = localhost:8075\n")
    run_unit([n1], "store", 8070, web(), "StateDirectory=store", host="127.0.0.1")
    run_unit([n1], "back", 8071, web(f"""PATH = "/run/back.sock"{SERVE_UNIX}
kept = socket.create_connection(("127.0.0.1", 8000 + 70))"""))
    run_unit([n1], "front", 8072, web("kept = __import__('socket').create_server(('', 8076))"),
             "Environment=CONFIG=/etc/front.conf")
    run_unit([n1], "indexer", 8073, web(), "ReadWritePaths=/var/lib/store")
    run_unit([n1], "sidecar", 8074, web(), "[Unit]\nPartOf=front.service")
    run_unit([n1], "stranger", 8075, web(),
             "StateDirectory=stranger\n[Unit]\nPartOf=sysinit.target")
    run_unit([n1], "syslog-relay", 8077, web(), "ReadWritePaths=/var/lib/store")

    proposed = init(n1, f"front {NO_ANSWERS}")
    assert {table["ServiceName"]: table.get("needs", [])
            for table in proposed.resources("front").values()} == {
        "front": ["front-back"], "back": ["front-store"], "store": [], "indexer": [],
        "sidecar": ["front-app"]}
    for tie in ("front is set up to use the socket /run/back.sock of back",
                "back connects to port 8070 of store", "store and indexer both use /var/lib/store",
                "systemd stops sidecar along with front"):
        assert proposed.says(tie)
    assert "/8076" in service_table(proposed, "front")["CheckCommand"]

    proposed = init(n1, f"front stranger --without back,sidecar {NO_ANSWERS}")
    assert list(proposed.resources("front")) == ["front-app", "front-stranger"]
    assert proposed.says("back is left out, although") and proposed.data() == ["/var/lib/stranger"]
    n1.sh("systemctl stop front back store indexer stranger syslog-relay")


def test_a_target_stands_for_its_services(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.write("/etc/systemd/system/suite.target",
             "[Unit]\nWants=left.service right.service\n[Install]\nWantedBy=multi-user.target\n")
    for port, name in enumerate(["left", "right"], 8078):
        run_unit([n1], name, port, web())
    n1.sh("systemctl enable --now suite.target")
    proposed = init(n1, f"suite.target --group suite {NO_ANSWERS}")
    assert {word for word in proposed.script("disable").split() if "." in word} == {
        "suite.target", "left.service", "right.service"}


def test_a_write_for_a_request_is_seen(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.sh("mkdir -p /opt/unnamed")
    run_unit([n1], "scribe", 8085, web().replace("def do_GET", """def do_PUT(self):
        with open(self.path, "w") as file:
            file.write("42")
        self.send_error(409)
    def do_GET"""))
    assert init(n1, f"scribe {NO_ANSWERS}").data() == []
    user, terminal = pty.openpty()
    with start_in_terminal(n1, terminal, f"scribe {NO_ANSWERS}") as running:
        said = b""
        while b"press Enter" not in said:
            said += os.read(user, 1 << 16)
        try:
            n1.sh("curl -s --noproxy '*' -X PUT http://localhost:8085/opt/unnamed/note")
        finally:
            os.write(user, b"\n")
        assert running.wait(300) == 0
    assert b"/opt/unnamed counts as data: it was seen to write there" in os.read(user, 1 << 16)
    os.close(user)
    os.close(terminal)
    wait_for(lambda: not n1.succeeds("pgrep -f 'monitor [d]iscover'"), "the watcher stops", 60)


def test_the_homes_that_a_service_may_serve_are_asked_about(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.sh("useradd --create-home carol; useradd --create-home dave; echo 42 >/home/carol/upload")
    logs_in = web("import ctypes; ctypes.CDLL('libpam.so.0')")
    run_unit([n1], "gate", 8086, logs_in, "StateDirectory=gate")
    run_unit([n1], "booth", 8087, logs_in, "StateDirectory=booth\nDynamicUser=yes")
    run_unit([n1], "plain", 8088, web(), "StateDirectory=plain")
    answers = "--data /shared --address none"
    asked = refusal(n1, f"gate {answers}")
    assert "give --directories" in asked and "/home/carol" in asked and "/home/dave" not in asked
    for unit in "booth", "plain":
        assert "did not write while it was watched" in init(n1, f"{unit} {answers}").said
    assert init(n1, f"gate {NO_ANSWERS}").data() == ["/var/lib/gate"]
    assert init(n1, f"gate {NO_ANSWERS} --directories none").data() == []

    user, terminal = pty.openpty()
    os.write(user, b"/var/lib/gate,/home/carol\n")
    definition, _ = start_in_terminal(n1, terminal, f"gate {answers} --watch 0").communicate(
        timeout=300)
    os.close(user)
    os.close(terminal)
    assert 'Directory = "/home/carol"' in definition
    n1.sh("systemctl stop gate booth plain")


def test_a_directory_that_another_program_writes_to_is_no_guess(hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.sh("mkdir /srv/theirs")
    n1.write("/etc/guest.conf", "pages = /srv/theirs\n")
    run_unit([n1], "guest", 8089, web(), "Environment=CONFIG=/etc/guest.conf")
    assert init(n1, f"guest {NO_ANSWERS}").data() == ["/srv/theirs"]
    n1.sh("systemd-run --unit syslog-theirs -p StandardOutput=file:/srv/theirs/db -p Type=exec "
          "sleep infinity")
    proposed = init(n1, f"guest {NO_ANSWERS}")
    assert proposed.data() == [] and proposed.says("keeps data there: /srv/theirs")
    n1.sh("systemctl stop guest syslog-theirs")


def test_what_the_data_needs_on_other_nodes_is_said(hosts: list[Host]) -> None:
    n1, n2, n3 = hosts
    n1.sh("""groupadd --system --gid 871 wiki; useradd --system --uid 870 --gid wiki wiki
        install -d -o wiki -g wiki /opt/wiki /opt/wiki/pages@$(hostname); touch /opt/wiki/app.py""")
    n3.sh("useradd --system --uid 860 wiki")
    run_unit([n1], "pedia", 8090, web(), "User=wiki")
    proposed = init(n1, "pedia --data /shared --address none")
    assert proposed.data() == ["/opt/wiki"] and proposed.says("a deployment to a standby has no")
    assert service_table(proposed, "pedia")["HostName"] == n1.sh("hostname")
    assert "needs the" not in n2.sh(proposed.script("sysusers"))
    assert n2.sh("id -u wiki; id -g wiki").split() == ["870", "871"]
    assert "The user wiki needs the UID 870" in n3.sh(proposed.script("sysusers"))
    assert "HostName" not in service_table(init(n1, "pedia --data each --address none"), "pedia")


@long
def test_a_unit_joins_the_group_that_it_belongs_to(hosts: list[Host], disk: Disk) -> None:
    n1, n2, _ = hosts
    run_unit(hosts, "inbox", 8091, web(), "StateDirectory=inbox")
    follow_steps(hosts, init(n1, f"inbox --data {disk.path} --address {ADDRESS}"))
    n1.holdfast("group", "set", "inbox", "Priority=high")
    settings = n1.holdfast("group", "get", "inbox")
    run_unit(hosts, "reader", 8092, web(), "StateDirectory=inbox reader")
    n1.write("/var/lib/reader/bookmark", "42")
    assert "is in the group inbox" in refusal(n1, "reader --group other")
    assert "does not run here" in refusal(n2, "reader")

    proposed = init(n1, "reader")
    assert list(proposed.resources("inbox")) == ["reader-var-lib-reader", "reader-app"]
    assert not n1.succeeds(proposed.script("holdfast apply")), "the copy was skipped"
    follow_steps(hosts, proposed)
    assert n1.holdfast("group", "get", "inbox") == settings
    n1.holdfast("group", "move", "inbox", "--to", "n2", "--wait")
    assert n2.sh("cat /var/lib/reader/bookmark") == "42"
    n1.sh(f"{CURL} http://{ADDRESS}:8091/ http://{ADDRESS}:8092/")


def test_a_path_cannot_add_lines_to_the_output(hosts: list[Host]) -> None:
    n1 = hosts[0]
    run_unit([n1], "odd", 8021, web("""
import os
names = ["/opt/two\\nlines", "/opt/it's $HOME"]
files = [os.makedirs(name, exist_ok=True) or open(f"{name}/db", "a") for name in names]"""))
    proposed = init(n1, "odd --data /shared --address none")
    assert proposed.data() == ["/opt/it's $HOME"] and proposed.says("not printable")
    assert "cp -aT '/opt/it'\\''s $HOME' /shared/odd/data.partial/opt-it-s-HOME" in proposed.said
    assert tomllib.loads(proposed.definition)


def test_nothing_is_guessed_and_wrong_answers_are_refused(hosts: list[Host], disk: Disk) -> None:
    n1, n2, _ = hosts
    run_unit([n1], "till", 8030, web(), "StateDirectory=till")
    assert "give --data and --address" in refusal(n1, "till")
    assert "give --address" in refusal(n1, "till --data none")
    n1.holdfast("group", "create", "taken-app")
    n1.sh(f"mkswap {disk.path}")
    for words, reason in {
        f"nonesuch {NO_ANSWERS}": "no unit, container or guest is named nonesuch",
        f"till --node n2 {NO_ANSWERS}": "on n2: no unit",
        f"holdfastd {NO_ANSWERS}": "is Holdfast itself",
        f"systemd-journald.socket {NO_ANSWERS}": "is not a service",
        f"till --group taken {NO_ANSWERS}": "the name taken-app is taken",
        f"till nonesuch {NO_ANSWERS}": "no unit is named nonesuch",
        f"till --watch 2h {NO_ANSWERS}": "at most an hour",
        f"till --group a.b {NO_ANSWERS}": "letters, digits",
        "till --data elsewhere": "elsewhere is no place for data",
        "till --data /dev/nonesuch": "neither a block device nor a directory",
        "till --data /opt": "is on this node alone",
        f"till --data {disk.path}": "holds swap, which is no file system",
        "till --data /shared --directories /var/lib": "belong to the service alone",
        f"till --address {n2.address}": "is an address of the node n2",
        "till --address 192.0.2.1": "is in no subnet",
        "till --address shop": "shop is no floating IP",
    }.items():
        assert reason in refusal(n1, words)
    from_afar = json.loads(n2.sh(f"holdfast --json init till --node n1 {NO_ANSWERS}"))
    assert from_afar["directories"] == ["/var/lib/till"]
    assert "If the service writes some to /var/lib/till" in from_afar["notes"][0]


def test_a_terminal_is_asked_until_the_answers_fit(hosts: list[Host]) -> None:
    n1 = hosts[0]
    run_unit([n1], "kiosk", 8040, web(), "StateDirectory=kiosk")
    user, terminal = pty.openpty()
    os.write(user, f"\n\nelsewhere\n each \n{ADDRESS}\n".encode())
    definition, _ = start_in_terminal(n1, terminal, "kiosk").communicate(timeout=300)
    said = os.read(user, 1 << 16).decode()
    os.close(user)
    os.close(terminal)
    assert said.index("Then press Enter") < said.index("counts as data")
    assert said.count("/var/lib/kiosk counts as data") == 1 and "is no place for data" in said
    assert said.index("Where is the data to live?") < said.index("At which floating IP")
    assert 'MayDiffer = ["/var/lib/kiosk"]' in definition and ADDRESS in definition


@long
@pytest.mark.parametrize("port, answer", enumerate(["none", "each", "replicated", "/shared"], 8050))
def test_each_answer_passes_the_drill(hosts: list[Host], port: int, answer: str) -> None:
    n1, n2, _ = hosts
    name = f"port{port}"
    run_unit(hosts, name, port, web(), f"StateDirectory={name}\nDynamicUser=yes")
    n1.write(f"/var/lib/private/{name}/order", "42")
    follow_steps(hosts, init(n1, f"{name} --data {answer} --address {ADDRESS}"))
    n2.sh(f"{CURL} http://{ADDRESS}:{port}/")
    assert n2.succeeds(f"systemctl is-active {name}") == (answer == "replicated")
    if answer != "replicated":
        n1.holdfast("group", "move", name, "--to", "n2", "--wait")
        assert n2.succeeds(f"cat /var/lib/{name}/order") == (answer == "/shared")


def test_apply_runs_the_steps_of_its_node_until_one_fails(hosts: list[Host]) -> None:
    n1, n2, n3 = hosts
    run_unit(hosts, "ledger", 8056, web(), "StateDirectory=ledger")
    n1.write("/var/lib/ledger/order", "42")
    for node in n2, n3:
        node.sh("systemctl disable --now ledger")
    command = "cd /root; holdfast init ledger --data /shared --address none --watch 0 --apply"

    def failure(more: str) -> str:
        done = n1.machine.try_run("sh", "-c", f"{command} {more}")
        assert done.returncode != 0 and n1.ask("group", "show", "ledger") is None
        return " ".join(done.stderr.split())

    assert "runs commands on this machine" in failure("--yes --node n2")
    assert "repeat the command with --yes" in failure("")
    n1.write("/root/ledger.toml", "# Edited.")
    assert "ledger.toml exists" in failure("--yes")
    n1.sh("systemctl is-active ledger; rm /root/ledger.toml; mkdir -p /shared/ledger/data.partial")
    refusal_of_copy = failure("--yes")
    assert "File exists" in refusal_of_copy and "exited with status 1" in refusal_of_copy

    n1.sh("rmdir /shared/ledger/data.partial; rm /root/ledger.toml; systemctl start ledger")
    assert "holdfast group drill ledger" in n1.sh(f"{command} --yes")
    n1.holdfast("group", "move", "ledger", "--to", "n2", "--wait")
    assert n2.sh("cat /var/lib/ledger/order") == "42"


def test_the_definition_for_an_export_passes_the_plan(hosts: list[Host]) -> None:
    n1, export = hosts[0], f"{hosts[2].address}:/export"
    run_unit([n1], "album", 8055, web(), "StateDirectory=album")
    proposed = init(n1, f"album --data {export} --address none")
    assert proposed.says(f"mount {export} /srv/holdfast/album") and proposed.says("was not tried")
    assert n1.machine.try_run("holdfast", "plan", FILE).returncode == 5


@long
def test_a_disk_that_has_the_data_already_is_not_copied(hosts: list[Host], disk: Disk) -> None:
    n1, n2, _ = hosts
    n1.sh(f"mkfs.ext4 -q {disk.path}; mount --mkdir {disk.path} /srv/vault; mkdir /srv/vault/own")
    run_unit([n1], "other", 8061, web(), "StateDirectory=other")
    assert "is mounted at /srv/vault" in refusal(n1, f"other --data {disk.path}")
    for node in hosts[1:]:
        node.sh("mkdir -p /srv/vault/own")
    run_unit(hosts, "safe", 8060, web("book = open('/srv/vault/own/book', 'a')"))
    for node in hosts[1:]:
        node.sh("rm -r /srv/vault/own")
    n1.write("/srv/vault/own/book", "42")
    n1.write("/srv/vault/neighbour/book", "43")
    assert "holds other files" in refusal(n1, f"safe --data {disk.path}")
    n1.sh("rm -r /srv/vault/neighbour")
    proposed = init(n1, f"safe --data {disk.path} --address none")
    assert "cp " not in proposed.said and "mkfs" not in proposed.said
    follow_steps(hosts, proposed)
    n1.holdfast("group", "move", "safe", "--to", "n2", "--wait")
    assert n2.sh("cat /srv/vault/own/book") == "42"


@pytest.fixture(scope="module", params=["podman", pytest.param("docker", marks=pytest.mark.docker)])
def kind(request: pytest.FixtureRequest, machines: list[Host]) -> str:
    """The name of a container engine that runs on all machines."""
    name: str = request.param
    if engines.why_not(name):
        pytest.skip(engines.why_not(name))
    for host in machines:
        engines.Engine(host, name)
    return name


def run_container(host: Host, kind: str, name: str, options: str, script: str = "") -> None:
    host.sh(f"""{kind} run -d --name {name} {options} {engines.IMAGE} sleep 9999
                {kind} exec {name} sh -ec '{script}'""")


@long
def test_a_container_takes_its_volumes_and_its_layer_along(kind: str, hosts: list[Host],
                                                           disk: Disk) -> None:
    n1, n2, _ = hosts
    script = ('trap exit TERM; httpd -p 80 -h /www; echo "$TITLE" >/www/named/title; '
              "sleep 9999 & wait")
    n1.sh(f"""mkdir /srv/{kind}
        {kind} volume create -o type=none -o o=bind -o device=/srv/{kind} bound
        {kind} run -d --name pages --restart always -p 8080:80 -v site:/www/named \\
            -v /www/anonymous -v bound:/www/bound -v logs:/var/log/pages \\
            -e 'TITLE=a "shop"' {engines.IMAGE} sh -c '{script}'
        {kind} exec pages sh -c 'busybox mkdir -p /var/lib/pages/deep; echo 1 >/www/anonymous/a
            echo 2 >/www/bound/b; echo 3 >/var/lib/pages/deep/c'""")
    proposed = init(n1, f"{kind}:pages --data {disk.path} --address {ADDRESS}")
    assert len(proposed.data()) == 4 and proposed.says("stay on each node: /var/log/pages")
    assert n1.machine.try_run("holdfast", "plan", FILE).returncode not in (0, 5)
    edited = proposed.definition.replace("\nINCOMPLETE ", "\n")
    for before, value in {"TITLE=": 'a "shop"', "sh -c ": f"'{script}'"}.items():
        edited = edited.replace(f"{before}<withheld>", json.dumps(before + value)[1:-1])
    n1.write(FILE, edited)
    follow_steps(hosts, proposed)
    n1.holdfast("group", "move", "pages", "--to", "n2", "--wait")
    pages = f"http://{ADDRESS}:8080/{{named/title,anonymous/a,bound/b}}"
    assert n1.sh(f"{CURL} '{pages}'") == 'a "shop"\n1\n2'
    assert n2.sh(f"{kind} exec holdfast-pages-app cat /var/lib/pages/deep/c") == "3"
    policy = n1.sh(f"{kind} inspect --format '{{{{.HostConfig.RestartPolicy.Name}}}}' pages")
    assert policy == "no" if kind == "docker" else proposed.says("podman-restart.service")


@long
def test_what_a_container_leaves_behind_is_said(kind: str, hosts: list[Host]) -> None:
    n1 = hosts[0]
    run_container(n1, kind, "brief", "--rm -v /data")
    assert "was started with --rm" in refusal(n1, f"{kind}:brief --data each")

    n1.sh(f"{kind} volume create -o type=tmpfs -o device=tmpfs mounted")
    run_container(n1, kind, "app", "-v /srv:/data -v wal:/var/lib/app/log -v mounted:/mounted",
                  """busybox mkdir -p /usr/src/app /app /tmp
                     for file in /usr/src/app/db /app/users.xml /tmp/x; do echo 1 >$file; done""")
    proposed = init(n1, f"{kind}:app --data each --address none")
    data, = proposed.data()
    assert "/wal/" in data and "/tmp/x" not in proposed.said
    for words in ("/usr/src/app/db", "/app/users.xml", "may keep data in its volume /srv",
                  "The engine mounts the volume mounted", "Create the volume wal"):
        assert proposed.says(words)

    n1.sh(f"""{kind} volume create -o type=nfs -o o=addr={hosts[2].address} -o device=:/e export
              {kind} create --name client -v export:/data:nocopy -v logs:/var/log/client \\
                  {engines.IMAGE} sleep 9999""")
    proposed = init(n1, f"{kind}:client --address none")
    assert proposed.says("Create the volume export")
    assert "ScratchVolumes" not in service_table(proposed, "client")


@long
def test_a_container_keeps_its_settings_but_not_its_passwords(kind: str, hosts: list[Host]) -> None:
    n1 = hosts[0]
    n1.sh(f"""{kind} create --name secretive -e URL=db://u:hunter2@h -e X=hunter2 -e DB_PWD=4711 \\
        -e HOSTNAME=0.0.0.0 -e CONTAINER=1 --stop-signal SIGQUIT --stop-timeout 70 --shm-size 1g \\
        --dns-option a:1 --health-cmd 'login hunter2' --entrypoint 'login hunter2' \\
        {engines.IMAGE} serve --port 80 -a hunter2 -phunter2 --login=hunter2 --requirepass 4711""")
    proposed = init(n1, f"{kind}:secretive {NO_ANSWERS}")
    answer = n1.sh(f"holdfast --json init {kind}:secretive {NO_ANSWERS}")
    assert "hunter2" not in answer and "4711" not in answer
    assert proposed.says("HostConfig.DnsOptions")
    proposed.definition = proposed.definition.replace("\nINCOMPLETE ", "\n")
    table = service_table(proposed, "secretive")
    assert {"HOSTNAME=0.0.0.0", "CONTAINER=1", "X=<withheld>"} <= set(table["Environment"])
    assert table["Command"].startswith("serve --port 80 -a <withheld>")
    options = json.loads(table["Options"])
    assert options["StopSignal"] in ("SIGQUIT", "3") and table["StopTimeout"] == 70000
    assert options["HostConfig"]["ShmSize"] == 1 << 30


@long
@pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
@pytest.mark.parametrize("is_shared", [True, False], ids=["shared", "local"])
def test_a_guest_is_handed_over(is_shared: bool) -> None:
    with cluster(3) as hosts, scsi_disk([host.machine for host in hosts]) as disk:
        n1 = hosts[0]
        for host in hosts:
            host.sh("systemctl set-environment MOUNT_PROPAGATION=slave")
        give_libvirt(hosts)
        changes = {} if is_shared else {"@DIR@/@NAME@.img": "/srv/images/mail.img"}
        guest = Guest(hosts, "mail", changes, disk="known")
        n1.sh(f"""mkdir /srv/images; cp {SHARED}/mail.img /srv/images
                  touch /srv/images/other.img
                  virsh define {guest.xml}; virsh autostart mail; virsh start mail""")
        wait_for(guest.console, "the guest counts", 120)
        if not is_shared:
            said = refusal(n1, f"mail --data {disk.path}")
            assert "has other files than this guest's disks" in said
            n1.sh("rm /srv/images/other.img")
            assert "give --data" in refusal(n1, "mail")
        proposed = init(n1, f"mail --data {'/shared' if is_shared else disk.path}")
        assert ("virsh shutdown" in proposed.said) != is_shared
        assert proposed.says("Not found out: No guest agent answers")
        follow_steps(hosts, proposed)
        n1.holdfast("group", "move", "mail", "--to", "n2", "--wait")
        assert hosts[1].sh("virsh domstate mail") == "running"
