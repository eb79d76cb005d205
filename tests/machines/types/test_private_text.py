"""A service's output and configuration files reach only those who may read its log.

Each type has a row: a generator that plants a marker, lets the service fail, and yields the text
that an operator must then see. The text of each failure begins with the marker."""
import json
import secrets

import engines
import guests
import pytest
from hosts import cluster, wait_for
from ocf_site import PUPPET, PUPPET_PATH
from readers import reader_of

# The step $1 of a service. It fails, and prints its configuration, while the file fail-$1 exists.
STEP = """#!/bin/sh
. ${0%/*}/conf
test ! -e ${0%/*}/fail-$1 || { echo "cannot use $SAID-$1"; exit 1; }
"""
SCRIPT = """#!/bin/sh
case $1 in
online) ${0%/*}/step start && touch ${0%/*}/up ;;
offline) ${0%/*}/step stop && rm ${0%/*}/up ;;
terminate) rm -f ${0%/*}/up ;;
*) test -e ${0%/*}/up && ${0%/*}/step check ;;
esac
"""
QUICK = ("LooksAlivePollInterval=100", "IsAlivePollInterval=100")


class Service:
    def __init__(self, node, kind):
        self.node, self.kind = node, kind
        self.name, self.group, self.home = f"r-{kind}", f"g-{kind}", f"/opt/{kind}"
        self.marker = "m" + secrets.token_hex(6)
        self.step = f"{self.home}/step"
        self.explained = self.group  # What an operator asks `why` about.
        self.told = ""  # What the last command has printed.
        node.write(f"{self.home}/conf", f"SAID={self.marker}\n", 0o600)
        node.write(self.step, STEP, 0o755)

    def create(self, *properties, kind=None):
        given = dict(p.split("=", 1) for p in ("RestartAction=none", *properties))
        self.node.holdfast("group", "create", self.group)
        self.node.holdfast("resource", "create", f"{self.group}/{self.name}", "--type",
                           kind or self.kind, "RetryPeriodOnFailure=never",
                           *(f"{key}={value}" for key, value in given.items()))

    def do(self, verb):
        done = self.node.machine.try_run("holdfast", "group", verb, self.group, "--wait")
        self.told = done.stdout + done.stderr
        return done.returncode == 0

    def wait(self, state):
        self.node.wait("resource", self.name, state)

    def fail_at(self, step):
        self.node.sh(f"rm -f {self.home}/fail-*; touch {self.home}/fail-{step}")
        return f"{self.marker}-{step}"

    def fail_to_start(self):
        self.do("online")
        self.wait("Failed")

    def fail_each_step(self):
        said = self.fail_at("start")
        self.fail_to_start()
        yield said
        self.fail_at("nothing")
        assert self.do("online"), self.told
        said = self.fail_at("check")
        self.wait("Failed")
        yield said
        said = self.fail_at("stop")
        assert self.do("online"), self.told
        self.do("offline")
        yield said

    def log(self):
        return self.node.holdfast("resource", "logs", self.name, "--lines", "1000")


def process(s):
    s.create(f"CommandLine={s.step} start && exec sleep 999", f"CheckCommand={s.step} check",
             f"StopCommand={s.step} stop", f"EnvironmentFiles={s.home}/conf", *QUICK)
    yield from s.fail_each_step()


def script(s):
    s.node.write(f"{s.home}/script", SCRIPT, 0o755)
    s.create(f"ScriptFilepath={s.home}/script", *QUICK)
    yield from s.fail_each_step()


def ocf(s):
    s.node.write(PUPPET_PATH, PUPPET, 0o755)
    s.node.write(f"/tmp/{s.name}.start",
                 f'said=$({s.step} start) || {{ echo "ocf-exit-reason:$said" >&2; exit 1; }}\n')
    s.node.write(f"/tmp/{s.name}.monitor", f"{s.step} check || exit 1\n")
    s.node.write(f"/tmp/{s.name}.stop", f"{s.step} stop || {{ rm {s.home}/fail-*; exit 1; }}\n")
    s.node.write(f"/tmp/{s.name}.validate-all", f"echo {s.marker}; exit 1\n")
    s.create("Number=1", *QUICK, kind="ocf:test:Puppet")
    assert s.marker in s.node.sh("holdfast cluster validate || true")
    s.node.sh(f"rm /tmp/{s.name}.validate-all")
    yield from s.fail_each_step()


def systemd(s):
    s.node.write("/etc/systemd/system/loud.service", f"""[Service]
EnvironmentFile={s.home}/conf
ExecStartPre=/bin/sh -c '{s.step} start || ! sleep 1'
ExecStart=/bin/sh -c 'while {s.step} check; do sleep 0.1; done; ! sleep 1'
ExecStop=/bin/sh -c '{s.step} stop || ! sleep 1'
""")  # journald finds the unit of a line only while its writer runs.
    s.create("ServiceName=loud")
    yield from s.fail_each_step()


def container(s):
    if engines.why_not(s.kind):
        pytest.skip(engines.why_not(s.kind))
    engines.Engine(s.node, s.kind)
    check = {"Test": ["CMD", "/box/step", "check"], "Interval": 10**9, "Retries": 1}
    s.create(f"Image={engines.IMAGE}", f"Volumes={s.home}:/box", "Network=none", *QUICK,
             "Command=/bin/sh -c 'trap \"/box/step stop; exit\" TERM; /box/step start || exit; "
             "sleep 999 & wait'", "WaitUntilHealthy=1",
             f"Options={json.dumps({'Healthcheck': check})}", "RestartAction=1",
             "RestartThreshold=0")
    yield from s.fail_each_step()


def vm(s):
    if guests.why_no_guests():
        pytest.skip(guests.why_no_guests())
    guests.give_libvirt([s.node])
    guest = guests.Guest([s.node], "loud")
    good = s.node.path(guest.xml).read_text()
    s.create(*guest.properties)
    # libvirt quotes the definition in the first error, and the output of QEMU in the second.
    for step, wrong in (("xml", "<on_lockfailure>{}</on_lockfailure>"),
                        ("qemu", "<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>"
                                 "<arg value='-{}'/></commandline>")):
        said = f"{s.marker}-{step}"
        s.node.write(guest.xml, good.replace("</domain>", wrong.format(said) + "</domain>"))
        s.fail_to_start()
        yield said


def filesystem(s):
    s.node.write("/sbin/mount.fuse.loud", f"#!/bin/sh\nexec {s.step} start\n", 0o755)
    s.create("Device=server:/export", "Directory=/srv/loud", "Type=fuse.loud")
    said = s.fail_at("start")
    s.fail_to_start()
    yield said


def name(s):
    """nsupdate quotes a key file that it cannot read. The driver shows that to nobody."""
    s.node.write(f"{s.home}/key", f"key holdfast {{ {s.marker} }};\n", 0o600)
    s.create("Name=loud", "DnsSuffix=example.com", "DnsServers=127.0.0.1",
             f"Secrets=key=file:{s.home}/key")
    s.node.sh(f"""holdfast resource create {s.group}/ip --type address Address=10.99.0.80/24
                  holdfast resource depend {s.name} --on ip""")
    assert not s.do("online")
    yield None


def postgresql(s):
    data = f"/var/lib/postgresql/{s.name}"
    s.node.sh(f"""holdfast group create {s.group} --copies all
        holdfast resource create {s.group}/{s.name} --type postgresql RestartAction=none
        holdfast group create db
        holdfast resource create db/primary --type promotion Of={s.name}
        holdfast group online {s.group} --wait --timeout 120
        holdfast group online db --wait --timeout 120""")
    copy, s.explained = f"{s.name}@{s.node.name}", f"{s.group}@{s.node.name}"
    for file, line, notice in (
            ("postgresql.conf", "work_mem = 64 {}", "does not accept the line"),
            ("postgresql.conf", "work_mem = '{}'", "does not accept the settings"),
            ("pg_hba.conf", "host all all all {}", "pg_hba.conf is wrong"),
            ("postgresql.conf", "session_preload_libraries = '{}'", "refuses new connections")):
        said, good = f"{s.marker}-{len(notice)}", s.node.path(f"{data}/{file}").read_text()
        s.node.path(f"{data}/{file}").write_text(good + line.format(said) + "\n")
        wait_for(lambda n=notice: n in str(s.node.ask("resource", "show", copy)), notice, 60)
        yield said
        s.node.path(f"{data}/{file}").write_text(good)
        wait_for(lambda n=notice: n not in str(s.node.ask("resource", "show", copy)), "repair", 60)
    s.node.holdfast("group", "offline", "db", "--wait")
    assert s.do("offline"), s.told
    s.node.sh(f"echo \"shared_preload_libraries = '{s.marker}-start'\" >>{data}/postgresql.conf")
    s.do("online")
    s.node.holdfast("group", "online", "db")
    wait_for(lambda: "has exited" in s.node.holdfast("events"), "the server fails", 60)
    yield f"{s.marker}-start"


ROWS = {
    "dummy": "runs no program, and reads no file",
    "process": process,
    "script": script,
    "ocf": ocf,
    "systemd": systemd,
    "docker": container,
    "podman": container,
    "vm": vm,
    "address": "only asks the kernel",
    "name": name,
    "filesystem": filesystem,
    "disk": "runs only tools of the system, whose errors are about the devices",
    "postgresql": postgresql,
    "mirror": "runs only tools of the system, and needs a kernel with DRBD",
    "promotion": "runs nothing: the copy that it promotes has the output",
}
MARKS = {"docker": ("docker", "long"), "podman": ("long",), "vm": ("long",),
         "postgresql": ("long",)}

# These become Offline whatever their stop prints, so only the log has that.
NO_QUOTE_OF_STOP = {"process", "docker", "podman"}


@pytest.fixture(scope="module")
def reader():
    with cluster(1) as (node,), reader_of(node) as found:
        yield found


def test_each_type_has_a_row(reader):
    assert {kind["alias"] for kind in reader.node.ask("type", "list")
            if not kind["name"].startswith("ocf:")} == set(ROWS)


@pytest.mark.parametrize("kind", [
    pytest.param(kind, marks=[getattr(pytest.mark, mark) for mark in MARKS.get(kind, ())])
    for kind, row in ROWS.items() if callable(row)])
def test_only_an_operator_sees_what_a_service_has_said(reader, kind):
    s = Service(reader.node, kind)
    for said in ROWS[kind](s):
        if said is not None:
            wait_for(lambda said=said: said in s.log(), f"the log has {said}")
            shown = s.node.holdfast("why", s.explained) + s.told
            assert said in shown or (said.endswith("-stop") and kind in NO_QUOTE_OF_STOP), shown
        wait_for(lambda: s.group in reader.alerts.read_text(), "an alert is sent", 60)
        for source, text in reader.fetch_all(s.group).items():
            assert s.marker not in text, f"{source}: {text[text.find(s.marker) - 200:][:300]}"
