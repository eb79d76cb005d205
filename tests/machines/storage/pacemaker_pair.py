"""The service of mirror_lab.py on the same two guests, but under Debian's Pacemaker with DRBD.

The set-up is the usual one: ocf:linbit:drbd, `resource-and-stonith` with crm-fence-peer.sh, and a
fence device. All else keeps its default, except resource-stickiness=1, because Holdfast does not
fail back either. The agents' operations have the intervals and timeouts that their metadata advise.
"""

import contextlib
import select
import subprocess
import time
from xml.etree import ElementTree

from database import repeating_beside
from machines import at_once
from mirror_lab import DIRECTORY
from pacemaker import PACEMAKER
from pair_lab import numbers_command
from paths import TOP
from rival_packages import installation
from storage_guest import CLIENTS, CLUSTER, OUTSIDE, address, socket_in
from storage_lab import until

DISK, DEVICE = "/dev/vdc", "/dev/drbd0"
TOKEN_MS = 3000  # Corosync's default. Its other timers follow from this one.
POWER_SWITCH = (address(CLIENTS, OUTSIDE), 7003)

# The rates and the timers are those of device.c and connect_request.c in resources/types/mirror.
DRBD_RESOURCE = f"""resource plain {{
    device {DEVICE}; disk {DISK}; meta-disk internal;
    on n1 {{ address {address(CLUSTER, 1)}:7789; }}
    on n2 {{ address {address(CLUSTER, 2)}:7789; }}
    disk {{
        fencing resource-and-stonith; on-io-error detach;
        c-fill-target 2048; c-min-rate 20480; c-max-rate 4194304;
    }}
    net {{
        protocol C; max-buffers 8000; connect-int 5; socket-check-timeout 5;
        ping-int 2; ping-timeout 20; timeout 50; ko-count 2;
    }}
    handlers {{
        fence-peer /usr/lib/drbd/crm-fence-peer.sh;
        after-resync-target /usr/lib/drbd/crm-unfence-peer.sh;
    }}
}}
"""

COROSYNC_CONF = """totem {{
version: 2
cluster_name: lab
crypto_cipher: none
crypto_hash: none
token: {token_ms}
}}
logging {{
to_syslog: no
to_logfile: yes
logfile: /var/log/corosync/corosync.log
timestamp: on
}}
quorum {{
provider: corosync_votequorum
two_node: 1
}}
nodelist {{
{nodes}}}
"""

FENCE_AGENT = f"""#!/bin/sh
while IFS== read -r name value; do
    case $name in action) action=$value ;; nodename) node=$value ;; esac
done
case $action in
metadata) echo '<resource-agent name="fence_lab"><parameters/><actions/></resource-agent>' ;;
off | reboot) [ "$(echo "$node" | busybox nc {POWER_SWITCH[0]} {POWER_SWITCH[1]})" = off ] ;;
esac
"""


def pairs(tag, owner, values):
    return f'<{tag} id="{owner}-{tag}">' + "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>'
        for name, value in values.items()) + f"</{tag}>"


def configuration(scale):
    def primitive(name, provider, agent, parameters, timeouts_s, monitors):
        operations = [(action, 'interval="0"') for action in timeouts_s if action != "monitor"]
        listed = "".join(
            f'<op id="{name}-{number}" name="{action}" {more} '
            f'timeout="{timeouts_s[action] * scale}s"/>' for number, (action, more)
            in enumerate(operations + [("monitor", more) for more in monitors]))
        return f"""<primitive id="{name}" class="ocf" provider="{provider}" type="{agent}">
            {pairs("instance_attributes", name, parameters)}<operations>{listed}</operations>
        </primitive>"""
    drbd = primitive(
        "drbd", "linbit", "drbd", {"drbd_resource": "plain"},
        {"monitor": 20, "start": 240, "stop": 100, "promote": 90, "demote": 90, "notify": 90},
        ['role="Promoted" interval="10s"', 'role="Unpromoted" interval="20s"'])
    mount = primitive(
        "mount", "heartbeat", "Filesystem",
        {"device": DEVICE, "directory": DIRECTORY, "fstype": "ext4"},
        {"monitor": 40, "start": 60, "stop": 60}, ['interval="20s"'])
    server = primitive(
        "server", "bench", "beat", {"command": numbers_command(DIRECTORY).removeprefix("exec ")},
        {"monitor": 20}, ['interval="10s"'])
    return f"""<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
<configuration>
    <crm_config/><nodes/>
    <resources>
        <primitive id="power" class="stonith" type="fence_lab">
            {pairs("instance_attributes", "power", {"pcmk_host_list": "n1 n2"})}
        </primitive>
        <clone id="disks">
            {pairs("meta_attributes", "disks", {"promotable": "true", "notify": "true",
                                                "clone-max": 2, "clone-node-max": 1})}
            {drbd}
        </clone>
        <group id="shop">{mount}{server}</group>
    </resources>
    <constraints>
        <rsc_colocation id="with" rsc="shop" with-rsc="disks" with-rsc-role="Promoted"
                        score="INFINITY"/>
        <rsc_order id="after" first="disks" first-action="promote" then="shop" then-action="start"/>
    </constraints>
    <rsc_defaults>{pairs("meta_attributes", "all", {"resource-stickiness": 1})}</rsc_defaults>
</configuration><status/></cib>
"""


def install(node, scale):
    """Gives a guest its files, before it boots. `scale` multiplies the token and the timeouts."""
    subprocess.run(["tar", "-x", "--numeric-owner", "--keep-directory-symlink", "-C", node.own],
                   input=installation(PACEMAKER)[0], check=True)
    nodes = "".join(f"node {{\nname: n{number}\nnodeid: {number}\n"
                    f"ring0_addr: {address(CLUSTER, number)}\n}}\n" for number in (1, 2))
    node.write("/etc/corosync/corosync.conf",
               COROSYNC_CONF.format(token_ms=TOKEN_MS * scale, nodes=nodes))
    node.write("/etc/drbd.d/plain.res", DRBD_RESOURCE)
    node.write("/opt/cib.xml", configuration(scale))
    for path, text in {"/usr/sbin/fence_lab": FENCE_AGENT,
                       "/usr/lib/ocf/resource.d/bench/beat":
                       (TOP / "tests/bench/failover/beat-agent").read_text()}.items():
        node.write(path, text)
        (node.own / path[1:]).chmod(0o755)


def create_device(lab, primary):
    """Makes a new DRBD device with a file system, and leaves it secondary on both guests."""
    at_once(lab.nodes, lambda node: node.sh("""modprobe drbd
        drbdadm create-md --force plain
        drbdadm up plain"""))
    primary.sh(f"""drbdadm wait-connect plain
        drbdadm -- --clear-bitmap new-current-uuid plain
        drbdadm primary plain
        mkfs.ext4 -qF -E nodiscard {DEVICE}
        drbdadm secondary plain""")


def start(node):
    """A boot loses the CIB, so the guest begins with the first one, and gets its peer's."""
    node.sh("""install -o hacluster -g haclient -m 600 /opt/cib.xml /var/lib/pacemaker/cib/cib.xml
        corosync
        setsid pacemakerd >/dev/null 2>&1 &""")


def wait_until_ready(lab):
    """Waits until either node could take over, and Pacemaker has nothing left to do."""
    def is_ready(node):
        cib = ElementTree.fromstring(node.try_sh("timeout 30 cibadmin --query").stdout or "<none/>")
        return len(cib.findall("status//nvpair[@name='master-drbd']")) == 2 and \
            cib.find("configuration/constraints/rsc_location") is None and \
            "S_IDLE" in node.try_sh(f"crmadmin -t 10s --status n{cib.get('dc-uuid')}").stdout
    for node in lab.nodes:
        until(lambda: "UpToDate/UpToDate" in node.try_sh("busybox cat /proc/drbd").stdout or
              time.sleep(2), f"{node.name} is connected")
    until(lambda: is_ready(lab.nodes[0]) or time.sleep(3), "Pacemaker is idle")


def keep_logs(node):
    node.try_sh("busybox cat /var/log/corosync/corosync.log /var/log/pacemaker/pacemaker.log "
                f">>/var/log/lab/{node.name}.pacemaker")


@contextlib.contextmanager
def power_switch(lab):
    """The fence device. It switches a guest off, confirms that at once, and leaves it off."""
    def serve():
        if select.select([listener], [], [], 0.5)[0]:
            with listener.accept()[0] as caller:
                node = {one.name: one for one in lab.nodes}[caller.recv(16).decode().strip()]
                if node.is_on():
                    print(f"Pacemaker has switched {node.name} off", flush=True)
                    node.kill()
                caller.sendall(b"off\n")
    with socket_in(lab.site) as listener:
        listener.bind(POWER_SWITCH)
        listener.listen()
        with repeating_beside(lab.site.pid, serve, 0):
            yield
