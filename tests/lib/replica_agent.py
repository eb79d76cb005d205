"""A promotable OCF agent for machines, which records its actions and a second primary."""
import itertools

from hosts import wait_for, wait_for_type

numbers = itertools.count(1000)
PATIENCE = 90
AGENT_PATH = "/usr/lib/ocf/resource.d/test/Replica"
# A primary is a process with a lock that all machines share. With the file NAME.kernel it is a
# directory instead, which no kill removes. A file NAME.ACTION is run before that action.
AGENT = """#!/bin/sh
if [ $1 = meta-data ]; then
    echo '<resource-agent name="Replica"><actions><action name="promote"/><action name="demote"/>
          <action name="notify"/></actions></resource-agent>'
    exit
fi
cd /tmp; me=$OCF_RESOURCE_INSTANCE; action=$1
become_primary() {
    touch $me.primary
    if [ -e /shared/$me.kernel ]; then mkdir /shared/$me.role || touch /shared/$me.two; return; fi
    exec 9>/shared/$me.lock
    flock -n 9 || touch /shared/$me.two
    setsid sleep 9${me#r} &
    echo $! >$me.primary; exec 9>&-
}
is_alive() { [ -e /shared/$me.kernel ] || kill -0 $(cat $me.primary); }
resign() {
    [ -e $me.primary ] || return 0
    if [ -e /shared/$me.kernel ]; then rmdir /shared/$me.role
    else while kill $(cat $me.primary) 2>/dev/null; do sleep 0.01; done; fi
    rm $me.primary
}
[ $1 = notify ] && action=$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation
env | sed -n s/^OCF_RESKEY_CRM_meta_//p >$me.$action.meta
[ $1 = monitor ] || echo $HOLDFAST_NODE $action >>/shared/$me.calls
[ -e $me.$action ] && . ./$me.$action
case $1 in
start) touch $me.up; crm_master -l reboot -v 10 ;;
promote) become_primary ;;
demote) resign ;;
stop) resign; rm -f $me.up ;;
monitor) if [ -e $me.primary ]; then is_alive && exit 8; exit 9; fi; [ -e $me.up ] || exit 7 ;;
esac
"""


class Service:
    """A set with one resource, and a group with its promotion that prefers n1, then n2."""

    def __init__(self, nodes, agent="test:Replica", budget="1s"):
        self.nodes, self.client = nodes, nodes[2]
        self.name = name = f"r{next(numbers)}"
        self.set, self.group, self.promotion = f"{name}-set", f"{name}-group", f"{name}-primary"
        self.client.sh(f"""
            holdfast group create {self.set} --copies all
            holdfast resource create {self.set}/{name} --type ocf:{agent} StopTimeout=5min \
                StartTimeout=5min DemoteTimeout=5min NotifyTimeout=5min
            holdfast group create {self.group} --preferred n1,n2
            holdfast resource create {self.group}/{self.promotion} --type promotion Of={name} \
                TerminateBudget={budget} LooksAlivePollInterval=500ms""")

    def start_copies(self):
        self.client.holdfast("group", "online", self.set, "--wait")
        return self

    def start(self):
        self.start_copies()
        self.client.holdfast("group", "online", self.group, "--node", "n1", "--wait")
        return self

    def shared(self, ending):
        return self.client.path(f"/shared/{self.name}.{ending}")

    def file(self, ending, node=0):
        return self.nodes[node].path(f"/tmp/{self.name}.{ending}")

    def before(self, actions, script):
        for action in actions.split():
            self.file("draft").write_text(script)
            self.file("draft").rename(self.file(action))
        return self

    def calls(self, node="n1"):
        lines = self.shared("calls").read_text().splitlines()
        return [line.split()[1] for line in lines if node in (None, line.split()[0])]

    def wait_for_call(self, action, count=1, node="n1"):
        wait_for(lambda: self.calls(node).count(action) >= count, f"{self.name} has run {action}",
                 PATIENCE)

    def forget_calls(self):
        self.wait_for_call("post-promote", 3, None)
        self.shared("calls").write_text("")

    def meta(self, action, node=0):
        lines = self.file(f"{action}.meta", node).read_text().splitlines()
        return dict(line.split("=", 1) for line in lines)

    def wait_on(self, *owners):
        def has_arrived():
            shown = self.client.ask("group", "show", self.group)
            return shown and shown["state"] == "Online" and shown["owner"] in owners
        wait_for(has_arrived, f"{self.group} is online on {owners}", PATIENCE)
        assert not self.shared("two").exists(), self.shared("calls").read_text()

    def signal(self, signal, process):
        pattern = {"driver": "drivers/ocf serve", "guardian": "^hf-guardian"}[process]
        self.nodes[0].sh(f"kill -{signal} {self.nodes[0].pid(f'{pattern}.* {self.name}@n1')}")


def daemon_of(node):
    return node.sh("systemctl show --value -p MainPID holdfastd")


def install(nodes):
    for node in nodes:
        node.write(AGENT_PATH, AGENT, 0o755)
    wait_for_type(nodes, "ocf:test:Replica")
    return nodes
