"""HostName: a service and all that acts for it see one name, and the node keeps its own."""
import pytest
from hosts import cluster, wait_for, wait_for_type

# Records what its caller sees, in a file that is named after the arguments.
LOOK = """#!/bin/sh
echo $(hostname) $(cat /etc/hostname) $(getent ahostsv4 first | cut -d' ' -f1 | sort -u) \\
    $(getent ahostsv4 other | cut -d' ' -f1 | sort -u) >/srv/seen/.$$
mv /srv/seen/.$$ /srv/seen/$1.$2
"""
SEEN = "first first 127.0.0.1 192.0.2.1"
ACTIONS = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="named"><parameters/><actions/></resource-agent>' ;;
online | start) look $HOLDFAST_RESOURCE start; touch /tmp/$HOLDFAST_RESOURCE.up
    [ $1 = online ] || crm_node -n >/srv/seen/node ;;
offline | stop | terminate) look $HOLDFAST_RESOURCE stop; rm -f /tmp/$HOLDFAST_RESOURCE.up ;;
validate-all) ;;
*) test -e /tmp/$HOLDFAST_RESOURCE.up || exit 7 ;;
esac
"""
UNIT = """[Service]
ExecStart=/bin/sh -c 'look %N start; exec sleep 1000'
ExecReload=/usr/local/bin/look %N reload
ExecStop=/usr/local/bin/look %N stop
"""
SANDBOX = """ProtectHostname=yes
ProtectSystem=strict
ReadWritePaths=/srv/seen
PrivateTmp=yes
RestrictNamespaces=yes
CapabilityBoundingSet=
SystemCallFilter=@system-service
"""
FORKING = """Type=forking
ExecStart=
ExecStart=/bin/sh -c 'look %N start; sleep 1000 &'
"""
UNITS = {"root": "", "forking": FORKING, "sandboxed": "User=nobody\n" + SANDBOX,
         "dynamic": "DynamicUser=yes\n" + SANDBOX, "sparing": "KillMode=process\n"}
TYPES = {"process": ["process", "User=nobody", "CommandLine=look process start; exec sleep 1000",
                     "StopCommand=look process stop; kill $HOLDFAST_PID"],
         "script": ["script", "ScriptFilepath=/usr/lib/ocf/resource.d/test/named"],
         "agent": ["ocf:test:named"],
         **{name: [f"systemd:{name}"] for name in UNITS}}


@pytest.fixture(scope="module")
def node():
    with cluster(1) as (n1,):
        n1.write("/usr/local/bin/look", LOOK, 0o755)
        n1.write("/usr/lib/ocf/resource.d/test/named", ACTIONS, 0o755)
        for name, settings in UNITS.items():
            n1.write(f"/etc/systemd/system/{name}.service", UNIT + settings)
        n1.sh("mkdir -pm 777 /srv/seen; echo n1 >/etc/hostname; "
              "echo '192.0.2.1 First other # a node' >>/etc/hosts")
        wait_for_type([n1], "ocf:test:named")
        yield n1


def create(node, name, kind, *properties):
    node.holdfast("group", "create", f"g{name}")
    node.holdfast("resource", "create", f"g{name}/{name}", "--type", kind, "HostName=first",
                  "RestartAction=none", *properties)


@pytest.mark.parametrize("name", TYPES)
def test_all_commands_of_a_service_see_its_name(node, name):
    create(node, name, *TYPES[name], f"ReadyCommand=look {name} check")
    node.holdfast("resource", "online", name, "--wait")
    wait_for(node.path(f"/srv/seen/{name}.start").exists, "the service runs")
    if name in UNITS:
        node.sh(f"systemctl reload {name}")
    node.sh("look node itself")
    node.holdfast("resource", "offline", name, "--wait")

    for command in ["start", "check", "stop"] + ["reload"] * (name in UNITS):
        assert node.sh(f"cat /srv/seen/{name}.{command}") == SEEN, command
    assert node.sh("cat /srv/seen/node.itself") == "n1 n1 192.0.2.1 192.0.2.1"
    if name == "agent":
        assert node.sh("cat /srv/seen/node") == "n1"


def test_init_does_not_take_the_pam_service_for_the_units_own(node):
    node.write("/etc/systemd/system/known.service", UNIT)
    create(node, "known", "systemd:known")
    node.holdfast("resource", "online", "known", "--wait")
    said = node.machine.try_run("holdfast", "init", "known", "--watch", "0")
    assert "gknown" in said.stdout + said.stderr, said


def test_a_user_that_a_unit_gets_later_is_not_overridden(node):
    unit = "[Service]\nType=exec\nKillMode=none\nExecStart=/bin/sleep 4711\n"
    create(node, "later", "systemd:later")
    for user, setting in [("root", ""), ("nobody", "User=nobody\n")]:
        node.write("/etc/systemd/system/later.service", unit + setting)
        node.holdfast("resource", "online", "later", "--wait")
        assert node.sh(f"ps -o user= -p {node.pid('^/bin/sleep 4711')}") == user
        node.holdfast("resource", "offline", "later", "--wait")
    files = "grep -l later.service /etc/pam.d/*"
    assert node.succeeds(files)
    node.holdfast("resource", "delete", "later")
    wait_for(lambda: not node.succeeds(files), "the PAM service is removed")


@pytest.mark.parametrize(("name", "settings", "reason"), [
    ("plus", "ExecStart=+/bin/sleep 1000", "remove the prefix"),
    ("owned", "ExecStart=/bin/sleep 1000\nStateDirectory=owned", "needs a User="),
])
def test_a_unit_that_cannot_get_the_name_is_refused(node, name, settings, reason):
    node.sh("install -d -o nobody /var/lib/owned")
    node.write(f"/etc/systemd/system/{name}.service", f"[Service]\n{settings}\n")
    create(node, name, f"systemd:{name}")
    node.holdfast("resource", "online", name)
    assert reason in str(node.wait("resource", name, "Failed"))
    assert node.sh("stat -c %U /var/lib/owned") == "nobody"


def test_a_node_that_may_not_make_the_namespace_says_so(node):
    node.write("/etc/systemd/system/holdfastd.service.d/weak.conf",
               "[Service]\nRestrictNamespaces=~uts\n")
    node.sh("systemctl daemon-reload; systemctl restart holdfastd")
    node.wait("node", "n1", "Up")
    for name in ("process", "script"):
        create(node, f"no-{name}", *TYPES[name])
        node.holdfast("resource", "online", f"no-{name}")
        assert "CAP_SYS_ADMIN" in str(node.wait("resource", f"no-{name}", "Failed"))
    checked = node.machine.try_run("holdfast", "cluster", "validate").stdout
    assert "HostName needs a UTS" in checked, checked
