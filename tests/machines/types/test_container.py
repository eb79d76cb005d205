"""Containers, with each engine that is installed. The engines run inside the test's machines."""
import itertools
import json
import pathlib
import re
import shlex

import engines
import pytest
from disks import shared_disk
from engines import IMAGE, Engine
from hosts import cluster, wait_for
from paths import TOP
from reports import lack

long = pytest.mark.long
KINDS = [pytest.param(kind, marks=[*marks, pytest.mark.skipif(bool(engines.why_not(kind)),
                                                              reason=engines.why_not(kind))])
         for kind, marks in [("podman", []), ("docker", [pytest.mark.docker])]]
# Notes each start in /box, which is /tmp/NAME outside, and then waits for a signal.
SERVICE = "echo start >>/box/starts; trap 'echo bye; exit 0' TERM; echo hello; sleep NUMBER & wait"
CHECK = {"Test": ["CMD", "/bin/cat", "/box/well"], "Interval": 10**9, "Retries": 1}
numbers = itertools.count(91000)


class Box:
    """A resource with a container, in a group of its own."""

    def __init__(self, engine, *properties, script=SERVICE, **options):
        self.engine = engine
        self.node = engine.host
        self.number = next(numbers)
        self.name = f"c{self.number}"
        self.container = f"holdfast-{self.name}"
        self.folder = self.node.path(f"/tmp/{self.name}")
        self.folder.mkdir()
        self.folder.chmod(0o777)
        command = shlex.join(["/bin/sh", "-c", script.replace("NUMBER", str(self.number))])
        given = {"Image": IMAGE, "Command": command, "Volumes": f"/tmp/{self.name}:/box",
                 "Network": "none", "RestartAction": 0, "Options": json.dumps(options),
                 **dict(p.split("=", 1) for p in properties)}
        self.node.holdfast("group", "create", f"g{self.name}")
        self.node.holdfast("resource", "create", f"g{self.name}/{self.name}", "--type", engine.kind,
                           *(f"{key}={value}" for key, value in given.items()))

    def do(self, verb, *more):
        return self.node.holdfast("resource", verb, self.name, *more)

    def online(self):
        self.do("online")
        self.wait("Online")
        wait_for(self.sleepers, "its command runs")
        return self

    def shown(self):
        return json.dumps(self.node.ask("resource", "show", self.name))

    def wait(self, state):
        return json.dumps(self.node.wait("resource", self.name, state))

    def failure(self):
        self.do("online")
        return self.wait("Failed")

    def sleepers(self):
        return self.node.pids(f"^sleep {self.number}$")

    def starts(self):
        file = self.folder / "starts"
        return len(file.read_text().split()) if file.exists() else 0

    def kill_driver(self):
        oldest = self.node.sh(f"pgrep -of '[d]rivers/container serve {self.name}$'")
        self.node.sh(f"kill -KILL {oldest}")


@pytest.fixture(scope="module", params=KINDS)
def running(request):
    with cluster(1) as (n1,):
        yield Engine(n1, request.param)


@pytest.fixture
def engine(running):
    yield running
    running.wake()


# ---------------------------------------------------------------- life cycle


def test_the_example_of_the_page_runs(engine):
    page = (TOP / "docs/types/container.md").read_text().replace("podman", engine.kind)
    engine.host.write("/srv/www/index.html", "welcome\n")
    engine.api("POST", f"/images/{IMAGE}/tag?repo=docker.io/library/busybox&tag=latest")
    said = engine.host.sh("\n".join(re.findall(r"^    (.*)", page, re.MULTILINE)))
    assert "welcome" in said


@pytest.mark.parametrize("properties, state", [([], "Online"), (["ContainerName=any"], "Failed")])
def test_storage_that_podman_has_forgotten_is_removed_only_if_it_is_ours(engine, properties, state):
    """A power cut can leave a container in Podman's storage, but not in its database."""
    if engine.kind != "podman":
        pytest.skip("only Podman has two lists of containers")
    box = Box(engine, *properties)
    name = "any" if properties else box.container
    engine.host.sh(f"""cd /var/lib/containers/storage
        podman create --name {name} --network none {IMAGE} /bin/sh
        cp *-containers/containers.json /tmp; podman rm {name}
        systemctl stop podman; cp /tmp/containers.json *-containers; systemctl start podman""")
    box.do("online")
    box.wait(state)
    box.do("offline")
    box.wait("Offline")


def test_it_gets_its_properties_and_stops_by_the_signal_of_its_image(engine):
    script = ("echo $(id -u) $A $HOLDFAST_RESOURCE $PWD >&2; trap 'echo bye; exit' USR1; "
              "sleep NUMBER & wait")
    box = Box(engine, "User=12", "Environment=A=b c", script=script, WorkingDir="/bin",
              StopSignal="SIGUSR1").online()
    box.do("offline", "--wait")
    assert box.do("logs").splitlines() == [f"12 b c {box.name} /bin", "bye"]
    assert not box.sleepers()
    wait_for(lambda: engine.inspect(box.container) is None, "it is removed")


@long
@pytest.mark.parametrize("how", ["kill", "overdue"])
def test_it_is_killed_by_instruction_or_after_its_time(engine, how):
    box = Box(engine, "StopTimeout=" + ("1h" if how == "kill" else "100"),
              script="sleep NUMBER & wait").online()
    instruction = ["--set", f"{engine.kind}=kill"] if how == "kill" else []
    answer = box.node.ask("group", "offline", f"g{box.name}", "--wait", *instruction)
    assert (answer is None) == (how == "overdue")
    assert not box.sleepers()
    assert ("within StopTimeout" in box.shown()) == (how == "overdue")


@long  # The engine has only a moment to report the status.
def test_a_kill_during_its_stop_fails_the_operation(engine):
    box = Box(engine, "StopTimeout=1h",
              script="trap 'touch /box/stopping' TERM; sleep NUMBER & wait; wait").online()
    box.do("offline")
    wait_for((box.folder / "stopping").exists, "it has got its signal")
    box.node.sh(f"kill -KILL {engine.inspect(box.container)['State']['Pid']}")
    assert "the graceful stop was interrupted" in box.wait("Offline")


def test_it_locks_its_own_resource_without_rights(engine):
    """The image has no client, so the container borrows the machine's."""
    lock = ("/bin/busybox chroot /host /usr/bin/setpriv --reuid nobody --regid nogroup "
            "--clear-groups holdfast resource lock $HOLDFAST_RESOURCE --reason busy --for 5min")
    box = Box(engine, "Volumes=/:/host:ro", "StopTimeout=1s",
              script=f"export PATH=/usr/local/bin:/usr/bin:/bin; {lock}; sleep NUMBER").online()
    assert "by its service: busy" in box.shown(), box.do("logs")
    box.do("offline", "--ignore-locked")


def test_it_gets_its_stop_signal_although_its_permit_was_removed(engine):
    box = Box(engine, "StopTimeout=1min",
              script="trap 'touch /box/stopped; exit' TERM; sleep NUMBER & wait").online()
    (permit,) = [mount["Source"] for mount in engine.inspect(box.container)["Mounts"]
                 if mount["Destination"] == "/.holdfast-permit"]
    box.node.path(permit).unlink()
    box.do("offline", "--wait")
    assert (box.folder / "stopped").exists()


def test_it_reads_secrets_that_the_engine_is_not_told(engine):
    box = Box(engine, "User=12", "Secrets=pw=open-sesame", "StopTimeout=0",
              script="cat $CREDENTIALS_DIRECTORY/pw >/box/got; sleep NUMBER & wait").online()
    assert (box.folder / "got").read_text() == "open-sesame"
    assert "sesame" not in str(engine.inspect(box.container))
    assert box.node.sh("setpriv --reuid 12 --regid 12 --clear-groups cat "
                       "$(find /run/holdfast-secrets -name pw) 2>&1 || true").endswith("denied")
    box.do("offline", "--wait")
    assert box.node.sh("ls /run/holdfast-secrets") == ""


def test_the_engine_is_asked_to_label_the_secrets_for_selinux_and_they_stay_read_only(engine):
    box = Box(engine, "Secrets=pw=open-sesame", "StopTimeout=0",
              script="touch /run/secrets/new 2>/box/said; sleep NUMBER & wait").online()
    if engine.kind == "podman":  # Its inspection omits the options that the start has applied.
        mounts = json.loads(box.node.sh(f"podman generate spec {box.container}"))["mounts"]
        options = {mount["destination"]: mount["options"] for mount in mounts}
    else:
        mounts = engine.inspect(box.container)["Mounts"]
        options = {mount["Destination"]: mount["Mode"].split(",") for mount in mounts}
    assert "Z" in options["/run/secrets"]
    assert "Read-only file system" in (box.folder / "said").read_text()
    box.do("offline", "--wait")


def test_its_exit_status_and_last_words_are_told(engine):
    box = Box(engine, script="echo no luck; exit 3")
    assert "exited with status 3" in box.failure()
    assert box.do("logs").count("no luck") == 1


@long
def test_a_signal_is_told_and_the_cluster_starts_it_again(engine):
    box = Box(engine, "RestartAction=1", "RestartDelay=0").online()
    box.node.sh(f"kill -KILL {engine.inspect(box.container)['State']['Pid']}")
    wait_for(lambda: box.starts() == 2, "it runs again")
    assert "killed by signal 9" in box.node.holdfast("events")


def test_running_out_of_memory_is_told(engine):
    if "memory" not in engine.host.path("/sys/fs/cgroup/cgroup.controllers").read_text():
        pytest.skip("cgroups of version 2 have no memory controller here")
    box = Box(engine, "MemoryLimit=16", script="a=a; while :; do a=$a$a; done")
    assert "ran out of memory" in box.failure()


@long
def test_its_health_check_delays_online_and_is_an_embedded_failure(engine):
    box = Box(engine, "WaitUntilHealthy=1", "LooksAlivePollInterval=100", "RestartAction=1",
              "RestartThreshold=0", "RetryPeriodOnFailure=never", Healthcheck=CHECK)
    box.do("online")
    wait_for(box.sleepers, "it runs")
    assert "OnlinePending" in box.shown().replace(" ", "")
    (box.folder / "well").touch()
    box.wait("Online")
    (box.folder / "well").unlink()
    box.wait("Failed")
    assert "health check fails: cat: can't open" in box.do("logs") and not box.sleepers()


@pytest.mark.parametrize(("wrong", "told"), [
    (r'Options={"\u0068ostconfig": {}}', "HostConfig is case-sensitive"),
    ('Options={"HostConfig": {"Binds": ["/not/mounted:/data"]}}', "does not exist"),
    ("Volumes=/not/mounted:/data", "/not/mounted in Volumes does not exist"),
    ("Socket=/tmp/none", "cannot reach the container engine at /tmp/none"),
    pytest.param("Command=/nonesuch", "/nonesuch", marks=long),
])
def test_a_wrong_property_is_named(engine, wrong, told):
    assert told in Box(engine, wrong).failure()


@long
def test_its_image_is_pulled_as_the_policy_says(engine):
    node = engine.host
    node.write("/tmp/registry.py", (pathlib.Path(__file__).parent / "registry.py").read_text())
    node.sh("systemd-run -u registry /usr/bin/python3 /tmp/registry.py")
    wait_for(node.path("/tmp/registry.listens").exists, "the registry listens")
    box = Box(engine, "Image=127.0.0.1:5000/made/up", "Pull=never")
    assert "is not on this node" in box.failure()
    box.do("set", "Pull=missing")
    box.do("online")
    wait_for(lambda: "cannot pull the image" in box.shown(), "the registry refuses")
    node.write("/tmp/login", "me:secret\n")
    box.do("set", "RegistryLogin=file:/tmp/login")
    box.online().do("offline", "--wait")
    node.sh("systemctl stop registry")
    box.do("set", "Pull=always")
    assert "this node's copy is used" in box.online().do("logs")


def test_a_range_of_ports_is_published(engine):
    box = Box(engine, "Network=", "Ports=8100-8102:80-82",
              script="echo hi >/box/page; httpd -p 81 -h /box; sleep NUMBER & wait").online()
    assert box.node.sh("curl -s --retry 5 --retry-all-errors 127.0.0.1:8101/page") == "hi"
    assert len(engine.inspect(box.container)["HostConfig"]["PortBindings"]) == 3


def test_a_standby_tells_what_it_lacks(engine):
    def lack_for(*mounts, **more):
        return lack(engine.host, "container", engine.kind, mounts, **{"Image": IMAGE, **more})
    assert lack_for(Pull=0) == lack_for("/srv/disk", Volumes="/srv/disk/a:/a") == ""
    assert "does not exist" in lack_for(Volumes="/srv/disk/a:/a")
    assert "does not exist" in lack_for(Volumes="absent:/a")
    assert "is not on this node" in lack_for(Image="localhost/absent", Pull=0)
    assert "cannot reach the container engine" in lack_for(Socket="/tmp/none")


def test_a_container_just_started_by_hand_gets_its_stop_signal(engine):
    box = Box(engine, script="trap 'echo >/box/stopped; exit' TERM; sleep NUMBER & wait").online()
    box.do("maintenance", "on")
    wait_for(lambda: box.node.succeeds(
        f"grep '{box.name}: health checks suspended' /var/lib/holdfast/monitor.log"),
        "it is unwatched")
    engine.api("POST", f"/containers/{box.container}/kill")
    wait_for(lambda: "failed in maintenance" in box.shown(), "the failure is noted")
    engine.api("POST", f"/containers/{box.container}/restart")
    wait_for(box.sleepers, "its command runs")
    box.do("offline", "--wait")
    assert (box.folder / "stopped").exists()


def test_a_restart_by_hand_in_maintenance_is_taken_over(engine):
    box = Box(engine).online()
    box.do("maintenance", "on")
    box.node.wait_for_monitor_log(f"{box.name}: health checks suspended")
    engine.api("POST", f"/containers/{box.container}/restart")
    pid = engine.inspect(box.container)["State"]["Pid"]
    wait_for(lambda: box.node.ask("resource", "show", box.name)["pid"] == pid, "it is found")
    box.do("maintenance", "off")
    box.do("fail")
    box.wait("Failed")
    assert not box.sleepers()


# ------------------------------------------------------------------- volumes


def create_volume(engine, name, **options):
    body = json.dumps({"Name": name, "DriverOpts": options})
    engine.api("POST", "/volumes/create", f"-H 'Content-Type: application/json' -d '{body}'")


def test_a_missing_volume_is_refused_unless_it_may_start_empty(engine):
    create_volume(engine, "orders-old")
    mounts = [{"Type": "volume", "Source": "orders", "Target": "/data"}]
    assert "volume create orders" in Box(engine, HostConfig={"Mounts": mounts}).failure()
    box = Box(engine, "Volumes=orders:/box")
    assert "volume create orders" in box.failure()
    box.do("set", "ScratchVolumes=on")
    box.online()


# Counts its starts in a volume, and shows the count outside.
COUNTER = "echo start >>/data/starts; cat /data/starts >/box/starts; sleep NUMBER & wait"


def image_with_volume(engine):
    """Its volume belongs to the user 1000, and has a first line."""
    engine.host.sh(f"""cd /tmp; rm -rf seeded; cp -a image seeded; mkdir seeded/data
        echo seed >seeded/data/starts; chown -R 1000 seeded/data
        tar -C seeded -c . | {engine.kind} import -c 'VOLUME /data' - localhost/seeded:1""")
    return "Image=localhost/seeded:1"


def test_the_data_of_an_images_volume_outlasts_every_removal(engine):
    box = Box(engine, image_with_volume(engine), "User=1000", "StopTimeout=0",
              script="touch /data/new || exit; " + COUNTER).online()
    box.do("offline", "--wait")
    engine.host.sh(f"{engine.kind} system prune --force --volumes")
    box.do("set", "Environment=A=b")
    box.online()
    engine.host.sh(f"kill -KILL {box.sleepers()[0]}")
    box.wait("Failed")
    box.online()
    assert (box.folder / "starts").read_text().split() == ["seed", "start", "start", "start"]
    box.do("offline", "--wait")
    box.do("delete")
    assert engine.host.sh("cat $(find /var/lib/docker /var/lib/containers "
                          "-path '*/holdfast-volumes/*' -name starts) | wc -l") == "4"


@pytest.mark.parametrize(("properties", "options", "starts"), [
    ([], {"HostConfig": {"Mounts": [{"Type": "volume", "Target": "/data"}]}}, 2),
    (["ScratchVolumes=on"], {"Volumes": {"/data": {}}}, 1),
])
def test_an_unmapped_volume_is_kept_unless_it_is_scratch(engine, properties, options, starts):
    box = Box(engine, "StopTimeout=0", *properties, script=COUNTER, **options).online()
    box.do("offline", "--wait")
    assert box.online().starts() == starts


@pytest.mark.parametrize("is_on_another_mount", [False, True])
def test_the_anonymous_volume_of_an_older_container_is_reused(engine, is_on_another_mount):
    """Version 0.5.0 made containers like this one."""
    box = Box(engine, script=COUNTER, Volumes={"/data": {}})
    engine.host.sh(f"""{engine.kind} run --name {box.container} --network none --volume /data \\
        --label holdfast.resource={box.name} --label holdfast.folder=/var/lib/holdfast \\
        {IMAGE} /bin/sh -c 'echo old >/data/starts'""")
    if is_on_another_mount:
        (mount,) = engine.inspect(box.container)["Mounts"]
        kept = pathlib.Path(mount["Source"]).parents[2] / "holdfast-volumes"
        engine.host.sh(f"mkdir -p {kept}; mount --bind {kept} {kept}")
        (advice,) = set(re.findall("`(mv .*?)`", box.failure()))
        engine.host.sh(advice)
    box.online()
    if is_on_another_mount:
        engine.host.sh(f"umount --lazy {kept}")
    assert (box.folder / "starts").read_text().split() == ["old", "start"]


@pytest.mark.skipif(bool(engines.why_not("podman")), reason=engines.why_not("podman"))
def test_data_in_a_local_volume_keeps_the_group_on_its_node():
    """The engine's directory moves to a disk, since nothing in a tmpfs counts as data."""
    script = "httpd; while :; do echo x >/named/a; echo x >/unmapped/a; sleep 0.2; done"
    with cluster(2) as (n1, n2), shared_disk([n1.machine], megabytes=32):
        engine = Engine(n1, "podman")
        create_volume(Engine(n2, "podman"), "orders")
        n1.sh("""systemctl stop podman; mount /dev/sdx /mnt; cp -a /var/lib/containers/. /mnt
            umount /mnt; umount -R /var/lib/containers; mount /dev/sdx /var/lib/containers
            systemctl start podman""")
        create_volume(engine, "orders")
        box = Box(engine, "Volumes=orders:/named", script=script, Volumes={"/unmapped": {}})
        n1.holdfast("group", "online", f"g{box.name}", "--node", "n1", "--wait")
        wait_for(lambda: n1.ask("resource", "show", box.name).get("data_places"),
                 "both volumes are found", until=lambda places: len(places) == 2)
        refused = n1.machine.try_run("holdfast", "group", "move", f"g{box.name}", "--to", "n2")
        assert refused.returncode != 0 and "has data in" in refused.stderr, refused


@pytest.mark.parametrize("network", ["host", "none"])
def test_a_container_has_its_host_name(engine, network):
    engine.host.sh("echo '192.0.2.1 first' >>/etc/hosts")
    box = Box(engine, "HostName=first", f"Network={network}", script=(
        "cat /proc/sys/kernel/hostname /etc/hosts >/box/seen; sleep NUMBER & wait")).online()
    seen = (box.folder / "seen").read_text()
    assert seen.split()[0] == "first"
    assert re.findall(r"(?m)^(\S+)[ \t]+first$", seen)[:1] in ([], ["127.0.0.1"]), seen


# ------------------------------------------------------ other engines' habits


@pytest.mark.parametrize(("status", "told"), [(137, "ran out of memory"), (3, "exited with")])
def test_an_engine_that_needs_versions_and_remembers_an_oom_kill(engine, status, told):
    node, socket = engine.host, f"/tmp/proxy{status}.sock"
    node.write("/tmp/proxy.py", (pathlib.Path(__file__).parent / "engine_proxy.py").read_text())
    node.sh(f"systemd-run /usr/bin/python3 /tmp/proxy.py {socket} {engines.SOCKETS[engine.kind]}")
    wait_for(node.path(socket).exists, "the proxy listens")
    assert told in Box(engine, f"Socket={socket}", script=f"exit {status}").failure()


# ------------------------------------------------------------- found running


def run_by_hand(box, labels):
    body = {"Image": IMAGE, "Cmd": ["/bin/sleep", "1000"], "Labels": labels,
            "HostConfig": {"NetworkMode": "none"}}
    box.engine.api("POST", f"/containers/create?name={box.container}",
                   f"-H 'Content-Type: application/json' -d '{json.dumps(body)}'")
    box.engine.api("POST", f"/containers/{box.container}/start")
    return box.engine.inspect(box.container)["State"]["Pid"]


def test_a_container_of_somebody_else_is_refused_and_left_alone(engine):
    box = Box(engine)
    pid = run_by_hand(box, {})
    assert "did not create for this resource" in box.failure()
    assert box.node.ask("resource", "show", box.name)["cause"] == "cannot-online-anywhere"
    assert engine.inspect(box.container)["State"]["Pid"] == pid and box.starts() == 0


@long
def test_its_own_container_with_another_configuration_is_replaced(engine):
    labels = engine.inspect(Box(engine).online().container)["Config"]["Labels"]
    box = Box(engine)
    pid = run_by_hand(box, {**labels, "holdfast.resource": box.name})
    box.online()
    assert not box.node.succeeds(f"kill -0 {pid}")


def test_a_new_driver_takes_over_what_the_last_one_has_started(engine):
    box = Box(engine, "WaitUntilHealthy=1", Healthcheck=CHECK)
    box.do("online")
    wait_for(lambda: "hello" in box.do("logs"), "it runs")
    box.kill_driver()
    (box.folder / "well").touch()
    assert "taken over" in box.wait("Online")
    assert box.starts() == 1 and box.do("logs").count("hello") == 1


# --------------------------------------------------------- never on two nodes


@pytest.mark.safety
def test_it_runs_and_stops_without_its_engine_and_cannot_be_started_again(engine):
    box = Box(engine, "IsAlivePollInterval=100").online()
    engine.signal("STOP")
    try:
        box.kill_driver()
        wait_for(lambda: "health is unknown" in box.do("logs"), "the engine is missed")
        assert box.sleepers() and '"Online"' in box.shown()
        box.node.sh(f"kill -KILL {box.node.pid(f'^hf-guardian: {box.name}$')}")
        wait_for(lambda: not box.sleepers(), "the container is killed")
        box.wait("Failed")
    finally:
        engine.signal("CONT")
    assert "permit" in engine.api("POST", f"/containers/{box.container}/start")
    assert box.starts() == 1


@long
def test_an_engine_that_restarts_is_no_failure_and_loses_no_output(engine):
    script = "echo one; sleep NUMBER & until test -e /box/go; do sleep 0.05; done; echo two; wait"
    box = Box(engine, "IsAlivePollInterval=100", script=script).online()
    wait_for(lambda: "one" in box.do("logs"), "it has printed")
    sleepers = box.sleepers()
    engine.host.sh(f"systemctl restart {engine.unit}")
    (box.folder / "go").touch()
    wait_for(lambda: "two" in box.do("logs").splitlines(), "its output is copied again")
    assert box.do("logs").splitlines().count("one") == 1
    assert box.sleepers() == sleepers and '"Online"' in box.shown()


@pytest.mark.safety
@pytest.mark.parametrize("verb", ["create", "start"])
def test_an_engine_that_wakes_up_in_a_start_does_not_run_it(engine, verb):
    """Before "create" only the permit is in the way, before "start" only the hold on the process or
    its cgroup: the clean-up, which would remove the container, is kept from the engine."""
    node, socket = engine.host, pathlib.Path(engines.SOCKETS[engine.kind])
    link = node.path(f"/tmp/{verb}.sock")
    link.symlink_to(socket)
    box = Box(engine, f"Socket=/tmp/{verb}.sock")
    engine.hang_at(verb)
    box.do("online")
    engine.await_hang(verb)
    link.unlink()
    box.do("fail")
    if (engine.kind, verb) == ("podman", "start"):  # Its process is held already.
        box.wait("Failed")
    else:
        wait_for(lambda: "cannot remove the container yet" in box.do("logs"), "the holds are ended")
        assert '"Failed"' not in box.shown()
    engine.wake()
    # The engine answers this only when the start is over.
    assert not engine.inspect(box.container)["State"]["Running"]
    link.symlink_to(socket)
    box.wait("Failed")
    assert box.starts() == 0


@pytest.mark.safety
@long
def test_with_the_pid_namespace_of_the_host_all_its_processes_end(engine):
    box = Box(engine, HostConfig={"PidMode": "host"}).online()
    engine.signal("STOP")
    try:
        box.node.sh("kill -STOP $(pgrep -x 'conmon|containerd-shim')")
        box.do("fail")
        box.wait("Failed")
        assert not box.sleepers()
    finally:
        box.node.sh("kill -CONT $(pgrep -x 'conmon|containerd-shim')")
        engine.signal("CONT")


@pytest.mark.safety
@long
def test_it_is_ended_after_all_of_holdfast_was_killed(engine):
    box = Box(engine).online()
    sleepers = box.sleepers()
    pids = " ".join(map(str, box.node.pids("holdfast-monitor|hf-guardian|drivers/container")))
    box.node.sh(f"kill -STOP {pids} || :; kill -KILL {pids} || :")  # Some may end by themselves.
    wait_for(lambda: not set(sleepers) & set(box.sleepers()), "it is killed")
    box.node.wait("node", "n1", "Up")


@pytest.mark.safety
@pytest.mark.parametrize("kind", KINDS)
def test_a_node_that_is_cut_off_ends_it_before_another_starts_it(kind):
    script = "while :; do echo $HOLDFAST_TOKEN >>/box/tokens; sleep 0.02; done"
    with cluster(3, lease_ms=5000) as nodes:
        all_engines = {node.name: Engine(node, kind) for node in nodes}
        box = Box(all_engines["n1"], "Volumes=/shared:/box", "RestartAction=2", script=script)
        box.node.holdfast("group", "online", f"g{box.name}", "--wait")
        owner = all_engines[box.node.ask("group", "show", f"g{box.name}")["owner"]]
        file = box.node.path("/shared/tokens")
        wait_for(lambda: file.exists() and file.read_text(), "it writes")
        owner.signal("STOP")
        owner.host.cut()
        first = file.read_text().split()[0]
        wait_for(lambda: sum(token != first for token in file.read_text().split()) > 20,
                 "another node runs it", 60)
        tokens = [int(token) for token in file.read_text().split()]
        assert tokens == sorted(tokens)


@pytest.mark.skipif(bool(engines.why_not("podman")), reason=engines.why_not("podman"))
@long
def test_a_shutdown_leaves_it_running_until_its_dependent_has_stopped():
    """By default Podman puts a container into a scope, which systemd stops at a shutdown."""
    script = "trap 'echo container >>/box/stops; exit' TERM; sleep NUMBER & wait"
    with cluster(1, enabled=False) as (n1,):
        if not n1.succeeds("systemctl start dbus"):
            pytest.skip("dbus is not installed")
        box = Box(Engine(n1, "podman", cgroup_manager="systemd"), "Volumes=/shared:/box",
                  "StopTimeout=1min", script=script).online()
        n1.holdfast("resource", "create", f"g{box.name}/user", "--type", "process", "OneShot=on",
                    "CommandLine=true", "StopCommand=sleep 2; echo user >>/shared/stops",
                    "StopTimeout=1min")
        n1.sh(f"holdfast resource depend user --on {box.name}; holdfast resource online user")
        n1.wait("resource", "user", "Online")
        n1.machine.reboot()
        assert n1.sh("cat /shared/stops").split() == ["user", "container"]
