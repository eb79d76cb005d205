"""Secrets of resources and fence devices reach their services, and nobody else.

Each planted value begins with MARK. The services here do their worst: they print their secrets,
and fail with them as their last words. The last tests search for the mark everywhere.
"""
import contextlib
import os
import pathlib
import pwd
import re
import shutil
import signal
import stat
import subprocess
import tempfile

import pytest
from harness import BIN, TOP, Cluster, Refused, wait_for

pytestmark = pytest.mark.xdist_group("secrets")

MARK = "pLaNtEd"
MASK = "********"
NUMBER = 918273645  # A secret of digits, which the command sends as a number.
VALUE_BYTES_MAX = 32768
IS_ROOT = os.geteuid() == 0
OTHER = "bin"  # The other local user. Not "nobody", who cannot be granted access.
SERVICE = "daemon" if IS_ROOT else pwd.getpwuid(os.geteuid()).pw_name

AGENT = """#!/bin/sh
case $1 in
meta-data) cat <<END
<?xml version="1.0"?>
<resource-agent name="x"><version>1.1</version><parameters>
<parameter name="password"/><parameter name="pin" private="1"/><parameter name="url"/>
</parameters></resource-agent>
END
;;
start) echo "$OCF_RESKEY_password|$OCF_RESKEY_pin|$OCF_RESKEY_url" >OUT/$OCF_RESOURCE_INSTANCE ;;
stop) echo "$OCF_RESKEY_password" >OUT/$OCF_RESOURCE_INSTANCE.stop
    rm -f OUT/$OCF_RESOURCE_INSTANCE ;;
monitor) [ -e OUT/$OCF_RESOURCE_INSTANCE ] || exit 7
    [ ! -e OUT/$OCF_RESOURCE_INSTANCE.sick ] ||
        { echo "ocf-exit-reason:refused $OCF_RESKEY_password $OCF_RESKEY_pin"; exit 1; } ;;
esac
"""
SCRIPT = """#!/bin/sh
case $1 in
online) id -un; printf '%0480d' 0; cat $CREDENTIALS_DIRECTORY/A; exit 1 ;;
terminate) cat $CREDENTIALS_DIRECTORY/A >OUT/terminated ;;
*) exit 1 ;;
esac
"""
FENCE = """#!/bin/sh
input=$(cat)
echo "$input" | grep password= >>OUT/fenced
echo "$input" | grep password=
exit 1
"""
NOTIFY = """#!/usr/bin/python3
import os, socket
text = open(os.environ["CREDENTIALS_DIRECTORY"] + "/A").read()
print("my password is", text, flush=True)
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.sendto(f"STATUS=uses {text}\\nREADY=1".encode(), "\\0" + os.environ["NOTIFY_SOCKET"][1:])
os.execvp("sleep", ["sleep", "1000"])
"""


class Site:
    def __init__(self, folder):
        self.folder, self.out, self.cluster = folder, folder / "out", None
        self.folder.chmod(0o755)
        self.out.mkdir()
        shutil.chown(self.out, SERVICE)
        self.out.chmod(0o700)

    def program(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text.replace("OUT/", f"{self.out}/"))
        path.chmod(0o755)
        return path

    def file(self, name, content):
        """Returns the value that names the file."""
        (self.folder / name).touch(0o600)
        (self.folder / name).write_bytes(content)
        return f"file:{self.folder / name}"

    def call(self, method, **params):
        with contextlib.closing(self.cluster.rpc("n1")) as rpc:
            return rpc.call(method, **params)

    def create(self, name, kind, **properties):
        self.call("group.create", name=f"g-{name}")
        self.call("resource.create", name=name, group=f"g-{name}", type=kind,
                  properties={"RestartAction": 0, **properties})

    def set(self, name, **properties):
        return self.call("resource.set", name=name, properties=properties)

    def get(self, name):
        return self.call("resource.get", name=name)

    def wait(self, name, state):
        return wait_for(lambda: (r := self.get(name))["state"] == state and r,
                        describe=lambda: self.get(name))

    def start(self, name, state="Online"):
        self.call("resource.online", name=name)
        return self.wait(name, state)

    def stop(self, name):
        self.call("resource.offline", name=name)
        self.wait(name, "Offline")

    def sleeper(self, name, **properties):
        """Starts a process; returns its $CREDENTIALS_DIRECTORY."""
        self.create(name, "process", CommandLine="exec sleep 1000", **properties)
        return self.directory(name)

    def directory(self, name):
        self.start(name)
        environ = pathlib.Path(f"/proc/{self.pid(name)}/environ")
        found = wait_for(lambda: re.search("CREDENTIALS_DIRECTORY=([^\0]*)", environ.read_text()))
        return pathlib.Path(found[1])

    def pid(self, name):
        return wait_for(lambda: self.get(name)["pid"])

    def refusal(self, method, **params):
        with pytest.raises(Refused) as refused:
            self.call(method, **params)
        assert MARK not in str(refused.value)
        return str(refused.value)


def parent_of(pid):
    return int(re.search(r"PPid:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def as_user(user, *words, **more):
    account = pwd.getpwnam(user)
    return subprocess.run(words, user=account.pw_uid, group=account.pw_gid, extra_groups=[],
                          capture_output=True, cwd="/", **more)


@pytest.fixture(scope="module")
def site():
    with tempfile.TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as patch:
        site = Site(pathlib.Path(folder))
        site.program("ocf/resource.d/test/Db", AGENT)
        site.program("ocf/resource.d/test/Mute", "#!/bin/sh\nexit 1\n")
        patch.setenv("OCF_ROOT", f"{folder}/ocf")
        with Cluster(1, lease_ms=10000) as site.cluster:
            for path in (site.cluster.dir, site.cluster.dir / "n1"):
                path.chmod(0o755)  # The data directory is as open as an administrator may leave it.
            yield site
            for group in site.call("group.list"):
                site.call("group.offline", name=group["name"])
            wait_for(lambda: all(g["state"] != "Pending" for g in site.call("group.list")))


# ------------------------------------------------------------------ to the service


def test_a_process_gets_files_of_its_own_until_it_ends(site):
    key = b"\0\xff" + MARK.encode() + b"-key\n"
    directory = site.sleeper("web", User=SERVICE,
                             Secrets=[f"A={MARK}=1", f"tls.key={site.file('key', key)}"],
                             StopCommand=f"cp $CREDENTIALS_DIRECTORY/tls.key {site.out}/stopped; "
                                         "kill $HOLDFAST_PID")
    assert (directory / "A").read_text() == f"{MARK}=1"
    made = (directory / "A").stat()
    assert (stat.S_IMODE(made.st_mode), made.st_uid) == (0o400, pwd.getpwnam(SERVICE).pw_uid)
    if os.path.ismount("/dev/shm"):
        assert subprocess.check_output(["stat", "-fc%T", directory]).strip() == b"tmpfs"
    assert MARK not in pathlib.Path(f"/proc/{site.pid('web')}/environ").read_text()

    site.file("key", MARK.encode() + b"-next")
    site.stop("web")
    assert (site.out / "stopped").read_bytes() == key
    assert not directory.parent.exists()
    assert (site.directory("web") / "tls.key").read_text() == f"{MARK}-next"


@pytest.mark.parametrize("kind", ["process", "script"])
def test_a_file_that_cannot_be_read_is_named(site, kind):
    os.mkfifo(site.folder / f"pipe-{kind}")
    site.file("large", bytes(2**20 + 1))
    name = f"lacks-{kind}"
    site.create(name, kind, **{"CommandLine" if kind == "process" else "ScriptFilepath": "true"})
    for file, words in [("missing", "no such file"), (f"pipe-{kind}", "not a regular file"),
                        ("large", "larger than 1 MiB")]:
        site.set(name, Secrets=f"A=file:{site.folder / file}")
        text = site.start(name, "Failed")["text"]
        assert f"the secret A cannot be read from {site.folder / file}" in text and words in text
        site.stop(name)


def test_the_status_and_the_log_of_a_process_are_struck(site):
    site.create("talker", "process", CommandLine=f"exec {site.program('notify', NOTIFY)}",
                ReadyNotify=1, Secrets=f"A={site.file('talker', MARK.encode() + b'-status')}")
    assert site.start("talker")["text"] == f"online: uses {MASK}"
    site.file("talker", b"another one")
    assert site.call("resource.logs", name="talker")["text"] == f"my password is {MASK}\n"


@pytest.mark.parametrize("kind", ["process", "script"])
def test_a_log_stays_masked_after_its_secret_is_gone(site, kind):
    name, prints = f"former-{kind}", 'echo "uses $(cat $CREDENTIALS_DIRECTORY/A)"; exit 1'
    script = site.program(name, f'#!/bin/sh\n[ "$1" != terminate ] || exit 0\n{prints}\n')
    runs = {"CommandLine": prints} if kind == "process" else {"ScriptFilepath": str(script)}
    site.create(name, kind, Secrets=f"A={MARK}-former", **runs)
    site.start(name, "Failed")
    site.stop(name)
    site.set(name, Secrets=[])
    whole = site.call("resource.logs", name=name)
    assert f"uses {MASK}\n" in whole["text"] and whole["next"] == len(whole["text"])
    for after in range(whole["next"]):
        assert site.call("resource.logs", name=name, after=after)["text"] == whole["text"][after:]


@pytest.mark.parametrize("kind", ["process", "script"])
def test_a_log_that_cannot_follow_a_rename_masks_a_new_secret(site, kind):
    old, new = f"stuck-{kind}", f"renamed-{kind}"
    prints = 'echo "uses $(cat $CREDENTIALS_DIRECTORY/A)"; exit 1'
    script = site.program(old, f'#!/bin/sh\n[ "$1" != terminate ] || exit 0\n{prints}\n')
    runs = {"CommandLine": prints} if kind == "process" else {"ScriptFilepath": str(script)}
    site.create(old, kind, Secrets=f"A={MARK}-before", **runs)
    site.start(old, "Failed")
    site.stop(old)
    obstacle = site.cluster.dir / f"n1/resources/{old}.log.1"
    obstacle.mkdir()  # A directory cannot get a hard link.
    site.cluster.cli("n1", "resource", "rename", old, new)
    site.set(new, Secrets=f"A={MARK}-after")
    site.cluster.cli("n1", "resource", "online", new, "--wait", check=False)
    site.cluster.cli("n1", "resource", "offline", new, "--wait")
    site.set(new, Secrets=[])
    obstacle.rmdir()
    text = site.call("resource.logs", name=new)["text"]
    assert text.count(f"uses {MASK}\n") >= 2 and MARK not in text


def test_a_secret_that_is_half_written_is_not_shown(site):
    gate, log = site.folder / "gate", site.cluster.dir / "n1/resources/slow.log"
    os.mkfifo(gate)
    site.create("slow", "process", Secrets=f"A={MARK}-slow",
                CommandLine=f"A=$CREDENTIALS_DIRECTORY/A; echo begun; head -c 9 $A; cat {gate}; "
                            "tail -c +10 $A; echo; exec sleep 1000")
    site.start("slow")
    wait_for(lambda: MARK in log.read_text())
    first = site.call("resource.logs", name="slow")
    assert first["text"] == "begun\n"
    gate.write_text("")
    wait_for(lambda: log.read_text().endswith("\n"))
    rest = wait_for(lambda: site.call("resource.logs", name="slow", after=first["next"])["text"])
    assert rest == f"{MASK}\n"
    site.stop("slow")


def test_a_script_has_them_for_its_clean_up_and_cannot_tell_a_part(site):
    site.create("script", "script", ScriptFilepath=str(site.program("script", SCRIPT)),
                User=SERVICE, Secrets=f"A={MARK}-that-reaches-beyond-the-end-of-a-message")
    assert "online exited with status 1" in site.start("script", "Failed")["text"]
    assert (site.out / "terminated").read_text().startswith(MARK)
    assert SERVICE in site.call("resource.logs", name="script")["text"]


def test_an_agent_gets_values_and_keeps_them_until_it_stops(site):
    password = site.file("password", f"{MARK}-agent\n".encode())
    site.create("db", "ocf:test:Db", password=password, pin=NUMBER, url=password,
                LooksAlivePollInterval=50)
    shown = site.start("db")["properties"]
    assert (shown["password"], shown["pin"], shown["url"]) == (password, MASK, password)
    assert (site.out / "db").read_text() == f"{MARK}-agent|{NUMBER}|{password}\n"

    (site.folder / "password").rename(site.folder / "away")
    (site.out / "db.sick").touch()
    assert "refused" not in site.wait("db", "Failed")["text"]
    assert f"(error): refused {MASK} {MASK}\n" in site.call("resource.logs", name="db")["text"]
    assert (site.out / "db.stop").read_text() == f"{MARK}-agent\n"
    (site.folder / "away").rename(site.folder / "password")


def test_a_fence_agent_gets_the_file_and_the_value_behind_the_mask(site):
    agent = str(site.program("fence", FENCE))
    values = {"ipmi": f"{MARK}-ipmi", "pdu": site.file("pdu", f"{MARK}-pdu\n".encode()),
              "lost": f"file:{site.folder}/missing"}
    for name, value in values.items():
        site.call("fence.create", name=name, properties={"agent": agent, "password": value})
    site.call("fence.create", name="ipmi", properties={"password": MASK})
    site.call("fence.level", name="n1", level=1, devices=list(values))
    told = str(site.call("fence.test", name="n1"))
    assert MARK not in told and f"password={MASK}'" in told and "no such file" in told
    assert (site.out / "fenced").read_text() == f"password={MARK}-ipmi\npassword={MARK}-pdu\n"
    assert "none is set" in site.refusal("fence.create", name="new",
                                         properties={"agent": agent, "password": MASK})


@pytest.mark.parametrize("victims", ["service", "guardian", "monitor", "monitor guardian"])
def test_the_files_are_gone_after_a_crash(site, victims):
    name = f"crash-{victims.replace(' ', '-')}"
    directory = site.sleeper(name, Secrets=f"A={MARK}-crash")
    pids = {"service": site.pid(name), "guardian": parent_of(site.pid(name)),
            "monitor": int((site.cluster.dir / "n1/monitor.pid").read_text())}
    first = (directory / "A").open()
    began = site.get(name)["since_ms"]
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for victim in victims.split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pids[victim], number)
    wait_for(lambda: site.get(name)["since_ms"] != began)  # Or the crash would fail the stop.
    site.call("resource.offline", name=name)
    with first:
        site.wait(name, "Offline")
        wait_for(lambda: os.fstat(first.fileno()).st_nlink == 0 and not directory.parent.exists())


# ---------------------------------------------------------------------- in answers


def test_what_was_read_can_be_written_back(site):
    site.sleeper("kept", Secrets=[f"A={MARK}-a", f"B={MARK}-b"])
    assert site.get("kept")["properties"]["Secrets"] == [f"A={MASK}", f"B={MASK}"]
    site.set("kept", **site.get("kept")["properties"])
    assert site.get("kept")["pending_properties"] == {}
    site.set("kept", Secrets=[f"C={MARK}-c", f"B={MASK}"])
    assert site.get("kept")["pending_properties"] == {"Secrets": [f"A={MASK}", f"B={MASK}"]}
    assert "none is set" in site.refusal("resource.set", name="kept",
                                         properties={"Secrets": f"D={MASK}"})
    site.stop("kept")
    assert {f.name: f.read_text() for f in site.directory("kept").iterdir()} \
        == {"B": f"{MARK}-b", "C": f"{MARK}-c"}
    site.set("kept", Secrets=f"C={MARK}-pending")

    site.create("db2", "ocf:test:Db", password=f"{MARK}-db2")
    site.set("db2", password=MASK)
    site.start("db2")
    assert (site.out / "db2").read_text() == f"{MARK}-db2||\n"


def test_the_command_takes_one_from_its_input(site):
    site.create("typed", "process", CommandLine="exec sleep 1000")
    subprocess.run([BIN / "holdfast", "resource", "set", "typed", "Secrets:stdin=A="], check=True,
                   input=f"{MARK}-typed\n", text=True,
                   env={**os.environ, "HOLDFAST_SOCKET": str(site.cluster.socket("n1"))})
    assert (site.directory("typed") / "A").read_text() == f"{MARK}-typed"


def set_by_command(site, name, *words, stdin=""):
    return subprocess.run([BIN / "holdfast", "--socket", site.cluster.socket("n1"), "resource",
                           "set", name, *words], input=stdin, text=True, capture_output=True,
                          check=False)


def test_the_command_changes_one_and_keeps_the_others(site):
    site.create("turned", "process", CommandLine="exec sleep 1000", Secrets=f"A={MARK}-a")
    set_by_command(site, "turned", f"Secrets=B={site.file('turned', b'b')}", "Secrets=C=c")
    assert set_by_command(site, "turned", "Secrets:stdin=C=", stdin="new").stderr == ""
    assert {f.name: f.read_text() for f in site.directory("turned").iterdir()} \
        == {"A": f"{MARK}-a", "B": "b", "C": "new"}
    for word, removed in (("Secrets=B=", "B"), ("Secrets:multi=C=c", "A"), ("Secrets=C=", "C")):
        assert set_by_command(site, "turned", word).stderr == f"! removed from Secrets: {removed}\n"
    assert not site.get("turned")["properties"].get("Secrets")


def test_a_password_in_base64_does_not_become_a_name(site):
    site.create("slip", "process", CommandLine="exec sleep 1000")
    for word in ("Secrets:stdin=db", "Secrets:stdin=", "Secrets=c2VjcmV0==", "Secrets=c2VjcmV0="):
        done = set_by_command(site, "slip", word, stdin="c2VjcmV0==\n")
        assert done.returncode == 2 and "c2Vj" not in done.stderr, word


def test_without_a_description_every_parameter_is_masked(site):
    site.create("mute", "ocf:test:Mute", anything=f"{MARK}-mute", StopTimeout=7000)
    shown = site.get("mute")["properties"]
    assert (shown["anything"], shown["StopTimeout"]) == (MASK, 7000)


def test_a_refusal_quotes_no_value(site):
    site.create("box", "docker", Image="none", RegistryLogin=f"me:{MARK}", Secrets=f"A={MARK}")
    for wrong in (MARK, f"{MARK}/x=y", f"A=file:{MARK}", [f"A={MARK}", f"A={MARK}"], [MARK, 1]):
        site.refusal("resource.set", name="box", properties={"Secrets": wrong})
    site.refusal("resource.set", name="box", properties={"RegistryLogin": f"file:{MARK}"})


def test_a_rehearsal_tells_neither_value_nor_length(site):
    site.sleeper("guessed", Secrets=[f"A={MARK}-right", f"B={MARK * 100}"])

    def rehearse(value):
        step = {"method": "resource.set", "name": "guessed", "properties": {"Secrets": value}}
        return site.call("whatif.run", steps=[step])["replies"][0]["code"]

    assert rehearse([f"A={MARK}-right", f"B={MASK}"]) == rehearse([f"A={MARK}-wrong", f"B={MASK}"])
    nearly_full = [f"B={MASK}", "C=" + "x" * (VALUE_BYTES_MAX - 100)]
    assert rehearse(nearly_full) == rehearse("A=short")
    assert "more than" in site.refusal("resource.set", name="guessed",
                                       properties={"Secrets": nearly_full})


def reading_calls(site):
    """Every call of the table that reads, for each object that it can be about."""
    table = (TOP / "api/calls.def").read_text()
    names = [o["name"] for kind in ("resource", "group", "node", "type")
             for o in site.call(f"{kind}.list")]
    index = site.call("cluster.digest")["index"]
    steps = [{"method": "group.offline", "name": g["name"]} for g in site.call("group.list")]
    special = {"history.get": [{"index": i} for i in range(1, index + 1, 7)],
               "whatif.run": [{"steps": steps}], "events.list": [{"limit": 10000}],
               "events.follow": [], "operation.get": [{"id": i} for i in range(index)],
               "stories.get": [{"id": s["id"]} for s in site.call("stories.list", limit=500)]}
    rows = re.findall(r'CALL\("([\w.]+)", (?:NONE|READ|OPERATE|FULL|LOCAL), READS,(.*)', table)
    for method, rest in rows:
        named = [{"name": name} for name in names] if re.search(r"\bNAME\b", rest) else [{}]
        for params in special.get(method, named):
            yield method, params


def test_no_answer_has_one(site):
    answers = {}
    with contextlib.closing(site.cluster.rpc("n1")) as rpc:
        for method, params in reading_calls(site):
            try:
                text = repr(rpc.call(method, **params))
                answers[method] = answers.get(method, "") + text
            except Refused as refused:
                text = str(refused)
            assert MARK not in text and str(NUMBER) not in text, (method, params)
    for method in ("resource.get", "resource.list", "resource.logs", "group.get", "why.get",
                   "history.get", "events.list", "fence.list"):
        assert MASK in answers[method], method
    for log in ("log", "monitor.log"):
        text = (site.cluster.dir / "n1" / log).read_text()
        assert MARK not in text and str(NUMBER) not in text


@pytest.mark.skipif(not IS_ROOT, reason="only root can be another user")
def test_another_user_finds_none_in_files_or_processes(site):
    site.call("resource.online", name="db2")
    folders = [site.cluster.dir, site.directory("web").parent, site.folder,
               *pathlib.Path("/run").glob("holdfast-holds")]
    files = [p for folder in folders for p in folder.rglob("*") if p.is_file()]
    # Only the descendants of this cluster's processes: others are not of this test.
    ours = {site.cluster.pid("n1"), int((site.cluster.dir / "n1/monitor.pid").read_text())}
    for pid in sorted(int(p) for p in os.listdir("/proc") if p.isdigit()) * 3:
        with contextlib.suppress(OSError):
            ours |= {pid} if parent_of(pid) in ours else set()
    assert site.pid("web") in ours
    files += [f"/proc/{pid}/{what}" for pid in ours for what in ("cmdline", "environ")]

    def found(user):
        return as_user(user, "grep", "-ls", MARK, *files).stdout.decode().split()

    assert found(OTHER) == []
    for place in ("/raft/", "/resources/", "/credentials/", ".holds"):
        assert any(place in path for path in found("root")), place
    assert not any(path.startswith("/proc/") for path in found("root"))
    assert [pathlib.Path(p).parent.name for p in found(SERVICE) if str(site.out) not in p] \
        == ["credentials"] * 2


@pytest.mark.skipif(not IS_ROOT, reason="only root can be another user")
def test_a_reader_gets_no_digest_to_try_guesses_on(site):
    site.call("access.grant", name=f"uid:{pwd.getpwnam(OTHER).pw_uid}", access="read")
    program = shutil.copy(BIN / "holdfast", site.folder)
    env = {"HOLDFAST_SOCKET": str(site.cluster.socket("n1"))}
    assert MASK.encode() in as_user(OTHER, program, "--json", "resource", "list", env=env).stdout
    assert b"reveal secrets" in as_user(OTHER, program, "cluster", "digest", env=env).stderr


def test_an_eviction_names_what_to_change():
    with Cluster(3, lease_ms=10000) as cluster:
        cluster.cli("n1", "group", "create", "web")
        cluster.cli("n1", "resource", "create", "web/db", "--type", "process",
                    f"Secrets=DB_PASSWORD={MARK}", "Secrets=KEY=file:/etc/db.key")
        cluster.cli("n1", "fence", "create", "ipmi", "agent=/bin/true", "ip=x", f"password={MARK}")
        told = cluster.cli("n1", "node", "evict", "n3", "--force").stderr
    assert told.rstrip().endswith("secrets stored on it: fence device ipmi password, "
                                  "web/db DB_PASSWORD, web/db KEY (if it had /etc/db.key)")
