"""Faults that harm nothing until a failover: how each is set up, planted, named and repaired.

Each fault has a group and a standby of its own, so one cluster can have several at once. The group
runs on the first node, and may fail over only to that standby.
"""
import contextlib
import re
import time

from disks import shared_disk
from engines import IMAGE, Engine
from guests import Guest, give_libvirt
from hosts import Host, wait_for
from scsi_disks import scsi_disk

HAPROXY = """defaults
    mode http
    timeout client 5s
    timeout connect 5s
    timeout server 5s
frontend web
    bind :{port}
    http-request return status 200 content-type text/plain string ok
"""


class Fault:
    """A subclass has `named`: what a line of the status must match, besides naming the standby."""
    named = ""
    planting = repairing = ""  # Shell commands for the standby.

    def __init__(self, number: int, owner: Host, standby: Host, client: Host,
                 stack: contextlib.ExitStack):
        self.owner, self.standby, self.client, self.stack = owner, standby, client, stack
        self.name = type(self).__name__
        self.group, self.app, self.port = f"g{number}", f"app{number}", 8080 + number
        self.number = number
        self.resources: list[str] = []

    def on_both(self, script: str) -> None:
        self.owner.sh(script)
        self.standby.sh(script)

    def write_on_both(self, path: str, text: str, mode: int = 0o644) -> None:
        self.owner.write(path, text, mode)
        self.standby.write(path, text, mode)

    def create(self, name: str, kind: str, *properties: str) -> None:
        self.owner.holdfast("resource", "create", f"{self.group}/{name}", "--type", kind,
                            *properties)
        self.resources.append(name)

    def create_web_server(self) -> None:
        self.create(self.app, "process", f"ReadyTcp={self.port}",
                    f"CommandLine=exec /usr/bin/python3 -m http.server -d /usr/share {self.port}")

    def create_provider(self, name: str, kind: str, *properties: str) -> None:
        self.create(name, kind, *properties)
        self.owner.holdfast("resource", "depend", self.app, "--on", name)

    def prepare_machines(self) -> None:
        """Called before any group exists."""

    def set_up(self) -> None:
        self.create_web_server()

    def start(self) -> None:
        self.owner.holdfast("group", "create", self.group)
        self.set_up()
        for name in self.resources:
            self.owner.holdfast("resource", "owners", name, "set", self.owner.name,
                                self.standby.name)
        self.owner.holdfast("group", "online", self.group, "--node", self.owner.name, "--wait")

    def plant(self) -> None:
        self.standby.sh(self.planting)

    def repair(self) -> None:
        self.standby.sh(self.repairing)

    def fetch(self, url: str, options: str = "") -> str:
        return self.client.machine.try_run("sh", "-c", f"curl -fsm 2 {options} {url}").stdout

    def is_served_by(self, host: Host) -> bool:
        return self.fetch(f"http://{host.address}:{self.port}/") != ""

    def line_in(self, status: str) -> str:
        return next((line for line in status.splitlines() if line.startswith("!") and
                     self.standby.name in line and re.search(self.named, line)), "")


# ---------------------------------------------------------------- programs and files

class OtherUid(Fault):
    named = r"app\d.*shop"
    planting, repairing = "usermod -u 1501 shop", "usermod -u 1500 shop"

    def set_up(self) -> None:
        self.on_both("useradd -u 1500 -U -M shop; install -d -o shop -g shop -m 700 /shared/shop")
        self.create(self.app, "process", "User=shop", "CurrentDirectory=/shared/shop",
                    f"ReadyTcp={self.port}", "CommandLine=date >>started && "
                    f"exec /usr/bin/python3 -m http.server {self.port}")


class MissingLibrary(Fault):
    named = r"app\d.*liblua"
    planting = "mkdir -p /root/away; mv /usr/lib/*/liblua5.*.so.0* /root/away; ! haproxy -v"
    repairing = "mv /root/away/* /usr/lib/$(uname -m)-linux-gnu"

    def set_up(self) -> None:
        self.write_on_both("/etc/haproxy/own.cfg", HAPROXY.format(port=self.port))
        self.create(self.app, "process", f"ReadyTcp={self.port}",
                    "CommandLine=exec /usr/sbin/haproxy -db -f /etc/haproxy/own.cfg")


class ScriptNotExecutable(Fault):
    named = "/usr/local/bin/site is not executable"
    planting, repairing = "chmod 644 /usr/local/bin/site", "chmod 755 /usr/local/bin/site"

    def set_up(self) -> None:
        self.write_on_both("/usr/local/bin/site", """#!/bin/sh -e
            case $1 in
            online) ln -sfn /srv/shop.conf /run/site.conf ;;
            offline | terminate) rm -f /run/site.conf ;;
            *) test -L /run/site.conf ;;
            esac""", 0o755)
        self.create(self.app, "script", "ScriptFilepath=/usr/local/bin/site")

    def is_served_by(self, host: Host) -> bool:
        return host.path("/run/site.conf").is_symlink()


class SyntaxErrorInConfiguration(Fault):
    named = r"app\d.*configuration"
    planting = "echo '    timeout clinet 30s' >>/etc/haproxy/haproxy.cfg"
    repairing = "sed -i /clinet/d /etc/haproxy/haproxy.cfg"

    def set_up(self) -> None:
        self.write_on_both("/etc/haproxy/haproxy.cfg", HAPROXY.format(port=self.port))
        self.create(self.app, "systemd:haproxy", f"ReadyTcp={self.port}")


class ExpiredCertificate(Fault):
    named = r"app\d.*certificate.*expired"
    planting = "cat /shared/ca/old.crt /shared/ca/site.key >/etc/haproxy/site.pem"
    repairing = """cat /shared/ca/new.crt /shared/ca/site.key >/etc/haproxy/site.pem
                   systemctl try-reload-or-restart haproxy"""

    def set_up(self) -> None:
        self.owner.sh("""mkdir /shared/ca; cd /shared/ca
            key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            openssl req -x509 $key -keyout ca.key -out ca.crt -subj /CN=ca -days 3650
            openssl req $key -keyout site.key -out site.csr -subj /CN=shop.example
            openssl x509 -req -in site.csr -CA ca.crt -CAkey ca.key -days 365 -out new.crt
            openssl x509 -req -in site.csr -CA ca.crt -CAkey ca.key -days 0 -out old.crt""")
        self.write_on_both("/etc/haproxy/haproxy.cfg", HAPROXY.format(port=self.port) +
                           "    bind :443 ssl crt /etc/haproxy/site.pem\n")
        self.on_both(self.repairing)
        self.create(self.app, "systemd:haproxy", "ReadyTcp=443")

    def is_served_by(self, host: Host) -> bool:
        return self.fetch("https://shop.example/", "--cacert /shared/ca/ca.crt "
                          f"--resolve shop.example:443:{host.address}") == "ok"


class MissingLogDirectory(Fault):
    named = r"app\d.*(validate-all|/var/log/nginx)"
    planting, repairing = "rm -rf /var/log/nginx", "mkdir /var/log/nginx"

    def set_up(self) -> None:
        self.port = 80
        self.create(self.app, "ocf:heartbeat:nginx", "StopTimeout=10s",
                    "configfile=/etc/nginx/nginx.conf", "httpd=/usr/sbin/nginx",
                    "status10url=http://localhost/")


class MissingImage(Fault):
    named = IMAGE
    planting, repairing = "podman image prune --all --force", "podman load -i /shared/image.tar"

    def set_up(self) -> None:
        for host in self.owner, self.standby:
            Engine(host, "podman")
        self.owner.sh(f"podman save -o /shared/image.tar {IMAGE}")
        self.repair()
        self.create(self.app, "podman", f"Image={IMAGE}", "Network=host", "StopTimeout=1s",
                    f"Command=httpd -f -p {self.port} -h /bin", f"ReadyTcp={self.port}")

    def is_served_by(self, host: Host) -> bool:
        return self.client.succeeds(f"curl -sm 2 http://{host.address}:{self.port}/")


class PortTaken(Fault):
    named = r"app\d.*uses port"
    repairing = "systemctl stop other"

    def plant(self) -> None:
        self.standby.sh("mkdir -p /srv/other; systemd-run --collect --unit other /usr/bin/python3 "
                        f"-m http.server -d /srv/other {self.port}")

    def is_served_by(self, host: Host) -> bool:
        return "doc/" in self.fetch(f"http://{host.address}:{self.port}/")


class ReadOnlyStateDirectory(Fault):
    named = "/var/lib/shop.*read-only"
    planting = "mount -o remount,ro /var/lib/shop"
    repairing = "mount -o remount,rw /var/lib/shop"

    def set_up(self) -> None:
        self.write_on_both("/etc/systemd/system/shop.service", f"""[Service]
            StateDirectory=shop
            WorkingDirectory=/var/lib/shop
            ExecStart=/bin/sh -c 'date >started && exec python3 -m http.server {self.port}'""")
        self.on_both("""mkdir /var/lib/shop; mount -t tmpfs tmpfs /var/lib/shop
                        systemctl daemon-reload""")
        self.create(self.app, "systemd:shop", f"ReadyTcp={self.port}")


class ForgottenBan(Fault):
    def plant(self) -> None:
        self.standby.holdfast("resource", "owners", self.app, "remove", self.standby.name)

    def repair(self) -> None:
        self.standby.holdfast("resource", "owners", self.app, "add", self.standby.name)

    def line_in(self, status: str) -> str:
        return next((line for line in status.splitlines() if line.startswith("!") and
                     f"{self.group} cannot fail over" in line), "")


# ---------------------------------------------------------------- the clients' network

class BehindFloatingIp(Fault):
    def set_up(self) -> None:
        self.address = f"10.98.0.{80 + self.number}"
        self.on_both(f"ip route replace default via {self.client.machine.second_address}")
        self.create_web_server()
        self.create_provider(f"ip{self.number}", "address", f"Address={self.address}/24",
                             "Interface=eth1")

    def is_served_by(self, host: Host) -> bool:
        return (f" {self.address}/" in host.sh("ip -o address") and
                self.fetch(f"http://{self.address}:{self.port}/") != "")


class RenamedInterface(BehindFloatingIp):
    named = r"ip\d.*eth1"

    def rename(self, old: str, new: str) -> None:
        self.standby.sh(f"""ip link set {old} down; ip link set {old} name {new} up
            ip route replace default via {self.client.machine.second_address}""")

    def plant(self) -> None:
        self.rename("eth1", "ens19")

    def repair(self) -> None:
        self.rename("ens19", "eth1")


class MissingFirewallRule(BehindFloatingIp):
    planting = "nft flush chain inet wall services"

    def set_up(self) -> None:
        self.named = f"port {self.port}"
        self.repairing = f"nft add rule inet wall services tcp dport {self.port} accept"
        self.on_both(f"""nft add table inet wall
            nft add chain inet wall services
            {self.repairing}
            nft 'add chain inet wall in {{ type filter hook input priority 0; }}'
            nft add rule inet wall in jump services
            nft 'add rule inet wall in iifname "eth1" tcp flags & (syn|ack) == syn drop'""")
        super().set_up()


class RejectedPort(Fault):
    """To a program, "port unreachable" looks like a closed port. There is no floating IP."""
    repairing = "nft delete table inet strict"
    named = "firewall blocks TCP port"

    def plant(self) -> None:
        self.standby.sh(f"""nft add table inet strict
            nft 'add chain inet strict in {{ type filter hook input priority 0; }}'
            nft add rule inet strict in iifname eth0 tcp dport {self.port} reject""")


class WrongVlan(BehindFloatingIp):
    named = r"eth1|10\.98\.0\.0/24"

    def plant(self) -> None:
        self.standby.machine.site.run(f"ip link set {self.standby.name}-2 nomaster")

    def repair(self) -> None:
        self.standby.machine.site.run(f"ip link set {self.standby.name}-2 master site-2")


# ---------------------------------------------------------------- storage and guests

class OnSharedDisk(Fault):
    device = ""

    def prepare_machines(self) -> None:
        self.disk = self.stack.enter_context(scsi_disk(
            [self.owner.machine, self.standby.machine], self.device,
            mkfs=f"mkfs.ext4 -q -L {self.device}"))
        for host in self.owner, self.standby:  # Only a new process loads the disk's shim.
            host.sh("systemctl restart holdfastd")
            host.wait("node", host.name, "Up")


class FileSystemInFstab(OnSharedDisk):
    device, named = "sdy", "data.*/etc/fstab"
    planting = "echo 'LABEL=sdy /srv/data ext4 defaults 0 2' >>/etc/fstab"
    repairing = ": >/etc/fstab"

    def set_up(self) -> None:
        self.create_web_server()
        self.create_provider("data", "filesystem", "Device=LABEL=sdy", "Directory=/srv/data",
                             "Type=ext4")


class CloneWithTheSameLabel(FileSystemInFstab):
    named = "data.*(/dev/sdw|LABEL=sdy)"

    def plant(self) -> None:
        self.stack.enter_context(shared_disk([self.standby.machine], name="sdw",
                                             mkfs="mkfs.ext4 -q -L sdy"))

    def repair(self) -> None:
        self.standby.sh("wipefs -a /dev/sdw")


class OtherUidOnSharedDisk(OnSharedDisk):
    device, named = "sdz", "books has the UID 1601"
    planting, repairing = "usermod -u 1601 books", "usermod -u 1600 books"

    def set_up(self) -> None:
        self.on_both("useradd -u 1600 -U -M books")
        self.owner.sh("mount /dev/sdz /mnt; install -d -o books -m 700 /mnt/db; umount /mnt")
        self.create(self.app, "process", "User=books", "CurrentDirectory=/srv/books/db",
                    f"ReadyTcp={self.port}",
                    f"CommandLine=exec /usr/bin/python3 -m http.server {self.port}")
        self.create_provider("books", "filesystem", "Device=/dev/sdz", "Directory=/srv/books",
                             "Type=ext4")


class UnmappedLun(OnSharedDisk):
    device, named = "sdx", "could not start.*(lun|/dev/sdx)"

    def set_up(self) -> None:
        self.create_web_server()
        self.create_provider("lun", "disk", "Device=/dev/sdx")

    def plant(self) -> None:
        self.disk.set(fails=[self.standby.name])

    def repair(self) -> None:
        self.disk.set(fails=[])


class WithGuest(Fault):
    def create_guest(self, changes: dict[str, str], disk: str = "") -> None:
        self.guest = Guest([self.owner, self.standby], self.app, changes, disk)
        self.create(self.app, "vm", *self.guest.properties)

    def is_served_by(self, host: Host) -> bool:
        return bool(self.guest.pids(host))


class UnmountedGuestStorage(WithGuest):
    named = r"app\d.*/srv/vmstore"
    planting = "umount /srv/vmstore; systemctl restart guests"
    repairing = "mount --bind /shared/guests /srv/vmstore; systemctl restart guests"

    def set_up(self) -> None:
        self.on_both(f"mkdir /srv/vmstore; {self.repairing}")
        self.create_guest({"@DIR@/@NAME@.img": f"/srv/vmstore/{self.app}.img"}, "known")


class MissingBridge(WithGuest):
    named = r"app\d.*br0"
    planting, repairing = "ip link delete br0", "ip link add br0 up type bridge"

    def set_up(self) -> None:
        self.on_both(f"""mkdir -p /dev/net; mknod -m 666 /dev/net/tun c 10 200; {self.repairing}
                         systemctl restart guests""")
        self.create_guest({"</devices>": """<interface type='bridge'><source bridge='br0'/>
            <model type='virtio'/><driver name='qemu'/><rom enabled='no'/></interface>
            </devices>"""})


# ---------------------------------------------------------------- what only looks like a fault

class ReadOnlyEverywhere(Fault):
    def set_up(self) -> None:
        self.on_both("mkdir /srv/fixed; mount -t tmpfs -o ro tmpfs /srv/fixed")
        self.create(self.app, "process", "User=nobody", "CurrentDirectory=/srv/fixed",
                    f"CommandLine=exec /usr/bin/python3 -m http.server {self.port}")


class RuleForTheFloatingIp(BehindFloatingIp):
    def set_up(self) -> None:
        super().set_up()
        self.on_both(f"""nft add table inet exact
            nft 'add chain inet exact in {{ type filter hook input priority 0; }}'
            nft add rule inet exact in iifname eth1 ip daddr != {self.address} \\
                tcp dport {self.port} drop""")


class FilteredLoopbackService(RejectedPort):
    def set_up(self) -> None:
        self.create(self.app, "process", f"ReadyTcp={self.port}",
                    f"CommandLine=exec /usr/bin/python3 -m http.server -b 127.0.0.1 {self.port}")
        self.plant()


def start_all(kinds: list[type[Fault]], hosts: list[Host],
              stack: contextlib.ExitStack) -> list[Fault]:
    """`hosts` are the owner, a standby for each fault, perhaps further nodes, and the client."""
    owner, *nodes, client = hosts
    if any(issubclass(kind, WithGuest) for kind in kinds):
        give_libvirt([owner, *nodes])
    if any(issubclass(kind, BehindFloatingIp) for kind in kinds):
        owner.machine.site.add_network()
        wait_for(lambda: all(len(node["interfaces"]) == 2 for node in owner.ask("node", "list")),
                 "all nodes have reported the network")
    faults = [kind(number, owner, nodes[number - 1], client, stack)
              for number, kind in enumerate(kinds, 1)]
    for fault in faults:
        fault.prepare_machines()
    for fault in faults:
        fault.start()
    return faults


def status_of(host: Host) -> str:
    return host.machine.try_run("holdfast", "cluster", "status").stdout


def watch(faults: list[Fault], host: Host, seconds: float) -> list[str]:
    """Prints when the status first names each fault. Returns the faults that it has not named."""
    began, unnamed = time.monotonic(), list(faults)
    while unnamed and time.monotonic() - began < seconds:
        status = status_of(host)
        for fault in [fault for fault in unnamed if fault.line_in(status)]:
            print(f"{fault.name}: after {time.monotonic() - began:.0f} s: {fault.line_in(status)}")
            unnamed.remove(fault)
        time.sleep(1)
    if unnamed:
        print("not named:", *(fault.name for fault in unnamed), "\n" + status_of(host))
    return [fault.name for fault in unnamed]
