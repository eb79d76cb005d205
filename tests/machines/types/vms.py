"""A resource of the type Virtual Machine, for the tests of that type."""
import contextlib
import itertools

from guests import LIBVIRT, Guest, signal_libvirt
from hosts import wait_for

numbers = itertools.count(1)

# With /tmp/older-cpu, the node's CPU lacks AVX2. libvirt's capabilities do not show that.
OLDER_CPU_EMULATOR = """#!/bin/bash
for word; do
    [ "$last" = -cpu ] && [ -e /tmp/older-cpu ] && word=${word/,avx2=on/},avx2=off
    last=$word words+=("$word")
done
exec /usr/bin/qemu-system-x86_64 "${words[@]}"
"""


class Vm(Guest):
    """A guest in a group of its own, on n1."""

    def __init__(self, nodes, *properties, changes=None, disk="known"):
        super().__init__(nodes, f"vm{next(numbers)}", changes, disk)
        self.group = f"g{self.name}"
        self.n1 = nodes[0]
        self.n1.holdfast("group", "create", self.group)
        self.move(self.n1)
        self.n1.holdfast("resource", "create", f"{self.group}/{self.name}", "--type", "vm",
                         *self.properties, "RestartAction=0")
        if properties:
            self.set(*properties)

    def set(self, *properties):
        self.n1.holdfast("resource", "set", self.name, *properties)

    def call(self, verb, *words, instruction=None):
        words += ("--set", f"vm={instruction}") if instruction else ()
        return self.n1.machine.try_run("holdfast", "group", verb, self.group, *words)

    def must(self, verb, *words, instruction=None):
        done = self.call(verb, *words, "--wait", instruction=instruction)
        assert done.returncode == 0, done.stdout + done.stderr

    def refuses(self, verb, *words, instruction=None):
        """Gives what the group says then."""
        assert self.call(verb, *words, "--wait", instruction=instruction).returncode != 0
        return self.said()

    def online(self):
        self.must("online")
        self.wait_until_it_counts()

    def loses_its_memory(self):
        """Starts it. Gives what `cluster status` says of the loss, and acknowledges that."""
        boots = self.boots()
        done = self.call("online", "--wait")
        assert done.returncode != 0 and "has lost its state" in done.stderr
        self.wait_until_it_counts()
        (told,) = self.losses()
        assert self.boots() == boots + 1
        self.must("online")
        assert self.losses() == []
        return told

    def losses(self):
        items = self.n1.machine.try_run("holdfast", "cluster", "status").stdout.split("!")
        items = [" ".join(item.split()) for item in items]
        return [item for item in items if f"of {self.group} was not resumed" in item]

    def offline(self, instruction=None):
        self.must("offline", instruction=instruction)
        assert self.places() == []

    def move(self, to, instruction=None):
        self.must("move", "--to", to.name, instruction=instruction)

    def wait(self, state):
        self.n1.wait("resource", self.name, state)
        return self.said()

    def said(self):
        return self.n1.holdfast("group", "show", self.group)

    def notice(self):
        return (self.n1.ask("resource", "show", self.name)["notice"] or {"text": ""})["text"]

    def wait_for_notice(self, text, present=True):
        wait_for(lambda: (text in self.notice()) == present, f"'{text}' is shown: {present}", 60)

    def edit(self, old, new):
        self.n1.sh(f'sed -i "s|{old}|{new}|" {self.xml}')

    def crash_and_boot_on(self, node):
        """As in a failover, its driver gets no call to stop."""
        self.n1.holdfast("resource", "fail", self.name)
        self.wait("Failed")
        self.offline()
        self.move(node)
        self.must("online")

    def places(self):
        return [host.name for host in self.hosts if self.pids(host)]

    def virsh(self, words, host=None):
        return (host or self.n1).sh(f"virsh -q -c qemu:///system {words}")

    def drivers(self):
        return self.n1.pids(f"drivers/vm serve {self.name}$")

    def crash_driver(self):
        before = self.drivers()
        self.n1.sh(f"kill -KILL {before[0]}")
        # The next one may have completed an offline before anybody sees it.
        wait_for(lambda: self.drivers() not in ([], before) or
                 self.n1.ask("resource", "show", self.name)["state"] == "Offline",
                 "there is another driver")

    def directory(self):
        return f"{self.state_path}/{self.n1.ask('resource', 'show', self.name)['state_directory']}"

    def file(self, pattern):
        (found,) = self.n1.path(self.state_path).glob(f"*/{pattern}")
        return found


@contextlib.contextmanager
def libvirt_waits(host, step):
    """libvirtd stands still at that step of its hook. Gives a function that waits for that."""
    host.write(f"{LIBVIRT}/hook", f"""[ "$2" = {step} ] || exit 0
        touch /tmp/waits; while [ -e {LIBVIRT}/hook ]; do sleep 0.05; done; rm /tmp/waits""")
    try:
        yield lambda: wait_for(host.path("/tmp/waits").exists, f"libvirtd is at {step}", 60)
    finally:
        host.path(f"{LIBVIRT}/hook").unlink()


@contextlib.contextmanager
def libvirt_hangs(host):
    signal_libvirt(host, "STOP")
    try:
        yield
    finally:
        signal_libvirt(host, "CONT")


def while_all_are_stopped(hosts, script):
    hosts[0].holdfast("cluster", "stop", "--yes")
    for host in hosts:
        host.sh("systemctl stop holdfastd")
    for host in hosts:
        host.sh(script)
        host.start()
    hosts[0].holdfast("wait", "nodes", "--timeout", "120")
    hosts[0].holdfast("cluster", "start")


def wait_for_lock(vm, job):
    """`job` is a part of the lock's reason; None waits until the driver has no lock."""
    def holds():
        shown = vm.n1.ask("resource", "show", vm.name)
        if job is None:
            return all(lock["holder"] != "driver" for lock in shown.get("locks", []))
        return any(job in lock["reason"] for lock in shown["locks"])
    wait_for(holds, f"the lock of {vm.name} is: {job}", 60)


def is_refused_for_a_lock(done):
    return done.returncode != 0 and "5960" in done.stderr


def runs_on_with_its_memory(vm, node):
    vm.n1.wait("group", vm.group, "Online")
    vm.wait_until_it_counts()
    assert vm.boots() == 1 and vm.places() == [node.name] and vm.states() == []
    assert vm.losses() == []


@contextlib.contextmanager
def vm_maker(nodes):
    """Gives a function that makes a Vm. All are turned off at the end."""
    made = []

    def make(*properties, **details):
        made.append(Vm(nodes, *properties, **details))
        return made[-1]
    yield make
    for vm in made:
        vm.call("offline", "--ignore-locked", instruction="turn-off")
