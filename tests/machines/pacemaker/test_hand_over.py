"""From Pacemaker to Holdfast and back, while a client sends requests."""
import pytest

import pacemaker
from hosts import ROOMY_LEASE_MS, cluster, wait_for

ADDRESS = "10.99.0.80"
SERVER = """#!/usr/bin/python3 -IS
import socket, sys
with socket.create_server(("", int(sys.argv[1]))) as server:
    while True:
        with server.accept()[0] as connection:
            connection.sendall(b"ok")
"""
PORTS = {"agent": 8001, "unit": 8002, "script": 8003, "cloned": 8004}
CLIENT = f"""import os, socket, time
sent = failed = 0
while not os.path.exists("/tmp/enough"):
    for port in {list(PORTS.values())}:
        sent += 1
        try:
            with socket.create_connection(("{ADDRESS}", port), 20) as connection:
                failed += connection.recv(2) != b"ok"
        except OSError:
            failed += 1
    time.sleep(0.05)
    open("/tmp/running", "w").close()
print(sent, failed, file=open("/tmp/result", "w"), flush=True)
"""
UNIT = "[Service]\nExecStart=/usr/local/bin/server {}\n"
# Like Debian's own scripts, it has systemd start it.
INIT_SCRIPT = f"""#!/bin/sh
### BEGIN INIT INFO
# Provides: script
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
. /lib/lsb/init-functions
case $1 in
start) /usr/local/bin/server {PORTS["script"]} >/dev/null 2>&1 & echo $! >/run/script.pid ;;
stop) kill $(cat /run/script.pid); rm -f /run/script.pid ;;
status) kill -0 $(cat /run/script.pid) || exit 3 ;;
esac
"""
# It notes each change. With `port` it runs a daemon, and otherwise it has roles.
AGENT = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.state
case $1 in start | stop | promote | demote) echo "$1 $OCF_RESOURCE_INSTANCE" >>/run/changes ;; esac
case $1 in
meta-data) echo '<resource-agent name="Noted"><version>1.1</version><parameters>
    <parameter name="port"><content type="string"/></parameter></parameters><actions>
    <action name="promote" timeout="60"/><action name="demote" timeout="60"/>
    </actions></resource-agent>'; exit ;;
start) [ -z "$OCF_RESKEY_port" ] || setsid /usr/local/bin/server $OCF_RESKEY_port >/dev/null 2>&1 &
    echo 0 >$state ;;
promote) echo 8 >$state ;;
demote) echo 0 >$state ;;
stop) [ -z "$OCF_RESKEY_port" ] || fuser -k $OCF_RESKEY_port/tcp; rm -f $state; exit 0 ;;
esac
[ -e $state ] || exit 7
[ -n "$OCF_RESKEY_port" ] || crm_master -l reboot -v $((5 + $(cat $state)))
[ $1 != monitor ] || exit $(cat $state)
"""


def primitive(name, kind, roles=("",), **parameters):
    kinds = dict(zip(("class", "provider", "type") if kind.count(":") == 2 else ("class", "type"),
                     kind.split(":"), strict=True))
    attributes = " ".join(f'{key}="{value}"' for key, value in kinds.items())
    pairs = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
                    for key, value in parameters.items())
    operations = "".join(
        f'<op id="{name}-monitor{i}" name="monitor" interval="{20 + i}s" timeout="120s" {role}/>'
        for i, role in enumerate(roles))
    return (f'<primitive id="{name}" {attributes}><instance_attributes id="{name}-with">{pairs}'
            f'</instance_attributes><operations>{operations}</operations></primitive>')


RESOURCES = f"""<group id="web">
    {primitive("ip", "ocf:heartbeat:IPaddr2", ip=ADDRESS, cidr_netmask=24)}
    {primitive("agent", "ocf:test:Noted", port=PORTS["agent"])}
    {primitive("unit", "systemd:unit")} {primitive("script", "lsb:script")}</group>
<clone id="proxies">{primitive("cloned", "systemd:cloned")}</clone>
<clone id="servers"><meta_attributes id="roles"><nvpair id="on" name="promotable" value="true"/>
    </meta_attributes>
    {primitive("db", "ocf:test:Noted", ('role="Promoted"', 'role="Unpromoted"'))}</clone>"""
CONSTRAINTS = '<rsc_location id="away" rsc="web" node="n2" score="50"/>'


def footprint(nodes):
    """All that a restart or a change of roles would alter."""
    return {node.name: (node.pids("bin/server 800"), node.sh("cat /run/changes /run/db.state"),
                        ADDRESS in node.sh("ip address show")) for node in nodes}


def start_pacemaker(nodes):
    for node in nodes:
        node.write("/usr/local/bin/server", SERVER, 0o755)
        node.write("/etc/init.d/script", INIT_SCRIPT, 0o755)
        node.write("/usr/lib/ocf/resource.d/test/Noted", AGENT, 0o755)
        for name in ("unit", "cloned"):
            node.write(f"/etc/systemd/system/{name}.service", UNIT.format(PORTS[name]))
        node.sh("systemctl daemon-reload")
    pacemaker.start(nodes)
    pacemaker.configure(nodes[0], resources=RESOURCES, constraints=CONSTRAINTS)
    wait_for(lambda: any(node.succeeds("grep 8 /run/db.state") for node in nodes),
             "a copy is promoted", pacemaker.PATIENCE_S)
    pacemaker.settle(nodes[0])


def go_to_holdfast(nodes):
    n1 = nodes[0]
    n1.sh("""cd /srv; cibadmin --query >cib.xml
             holdfast import pacemaker cib.xml >cluster.toml || [ $? = 5 ]
             holdfast apply cluster.toml""")
    adopt = "holdfast cluster adopt --cib cib.xml"
    pacemaker.set_option(n1, "maintenance-mode", "true")
    pacemaker.settle(n1)
    n1.sh(f"cd /srv; cibadmin --query >cib.xml; {adopt} --dry-run")
    assert "Pacemaker runs on" in n1.machine.try_run("sh", "-c", f"cd /srv; {adopt}").stderr
    for node in nodes:
        node.sh("systemctl disable --now pacemaker corosync")
    print(n1.sh(f"cd /srv; {adopt}"))
    for group in ("web", "proxies", "servers"):
        n1.wait("group", group, "Online")
    assert n1.wait("resource", "db-promoted", "Online")


def go_back(nodes):
    print(nodes[0].holdfast("cluster", "release", "--yes"))
    for node in nodes:
        node.sh("systemctl disable --now holdfastd")
    for node in nodes:
        node.sh("systemctl enable --now --no-block corosync pacemaker")
    pacemaker.wait_until_online(nodes)
    wait_for(lambda: len(pacemaker.running(nodes[0]).get("db", ())) == len(nodes),
             "Pacemaker finds the services", pacemaker.PATIENCE_S)
    pacemaker.settle(nodes[0])
    pacemaker.set_option(nodes[0], "maintenance-mode", "false")
    pacemaker.settle(nodes[0])


@pytest.mark.safety
def test_no_request_fails_and_no_service_restarts():
    with cluster(3, clients=1, lease_ms=ROOMY_LEASE_MS) as (*nodes, client):
        start_pacemaker(nodes)
        placement = pacemaker.running(nodes[0])
        wait_for(lambda: nodes[1].sh("ss -ltn | grep -c ':800[1-4] '") == "4", "all servers listen")
        before = footprint(nodes)
        client.write("/tmp/client.py", CLIENT)
        client.sh("systemd-run /usr/bin/python3 -IS /tmp/client.py")
        wait_for(client.path("/tmp/running").exists, "the client sends requests")

        go_to_holdfast(nodes)
        assert footprint(nodes) == before
        go_back(nodes)
        assert footprint(nodes) == before and pacemaker.running(nodes[0]) == placement

        client.sh("touch /tmp/enough")
        sent, failed = wait_for(lambda: client.sh("cat /tmp/result || :").split(),
                                "the client ends")
        print(f"{failed} of {sent} requests failed")
        assert failed == "0"

        # Pacemaker can start the units on a node where Holdfast has guarded them.
        nodes[0].sh("crm_resource --move --resource web --node n3")
        wait_for(lambda: pacemaker.running(nodes[0]).get("script") == {"n3"}, "the group moves",
                 pacemaker.PATIENCE_S)
