"""What the tests of OCF agents have in common: an agent that does as it is told, and a way to run
the commands of a page."""
import itertools
import json
import re
import textwrap
from typing import Any

from hosts import Host
from paths import TOP

PUPPET_PATH = "/usr/lib/ocf/resource.d/test/Puppet"
# The file NAME.up stands for what the agent has in the machine, a sleep for its daemon. A file
# NAME.ACTION is run before that action.
PUPPET = """#!/bin/sh
if [ $1 = meta-data ]; then
    echo run >>${0%/*}/../../meta-data.calls
    cat <<END

<?xml version="1.0"?>
<resource-agent name="Puppet"><version>1.1</version>
<shortdesc lang="de">Puppe</shortdesc><shortdesc lang="en">Does as
   it is told</shortdesc>
<parameters>
<parameter name="Number" required="1">
<longdesc>Long</longdesc><shortdesc>Short</shortdesc></parameter>
<parameter name="colour" required="1"><content default="red"/></parameter>
<parameter name="db_password"/><parameter name="pin" private="1"/><parameter name="role"/>
</parameters>
<actions>
<action name="start" timeout="2min"/><action name="stop" timeout="45"/>
<action name="monitor" timeout="30s"/><action name="monitor" depth="10" timeout="40000ms"/>
<action name="validate-all"/>
</actions>
</resource-agent>
END
    exit
fi
cd /tmp; me=$OCF_RESOURCE_INSTANCE; action=$1
[ $action = monitor ] && [ $OCF_RESKEY_CRM_meta_interval = 0 ] && action=probe
echo $action >>$me.calls
test -e $me.$action && . ./$me.$action
case $action in
start) touch $me.up; sleep 9$OCF_RESKEY_Number & ;;
stop) rm -f $me.up ;;
probe | monitor) test -e $me.up || exit 7 ;;
esac
"""
numbers = itertools.count(1000)


class Resource:
    """A resource in a group of its own, which is not restarted unless `properties` say so."""

    def __init__(self, node: Host, agent: str, *properties: str):
        self.node = node
        self.name = f"r{next(numbers)}"
        self.group = f"g{self.name}"
        if not any(p.startswith("RestartAction=") for p in properties):
            properties += ("RestartAction=none",)
        node.holdfast("group", "create", self.group)
        node.holdfast("resource", "create", f"{self.group}/{self.name}", "--type", f"ocf:{agent}",
                      *properties)

    def set(self, *properties: str) -> None:
        self.node.holdfast("resource", "set", self.name, *properties)

    def online(self) -> None:
        self.node.holdfast("resource", "online", self.name, "--wait")

    def offline(self) -> None:
        self.node.holdfast("resource", "offline", self.name, "--wait")

    def state(self) -> Any:
        return self.node.ask("resource", "show", self.name)["state"]

    def failure(self) -> str:
        """Waits until it is Failed; gives all that an operator learns about that."""
        shown = self.node.wait("resource", self.name, "Failed")
        return self.node.with_quotes(json.dumps([shown, self.node.ask("why", self.group)]))

    def fails_to_start(self) -> str:
        assert not self.node.succeeds(f"holdfast resource online {self.name} --wait")
        return self.failure()


class Puppet(Resource):
    def __init__(self, node: Host, *properties: str):
        self.number = next(numbers)
        super().__init__(node, "test:Puppet", f"number={self.number}", *properties)

    def file(self, ending: str) -> Any:
        return self.node.path(f"/tmp/{self.name}.{ending}")

    def before(self, actions: str, script: str) -> None:
        for action in actions.split():
            self.file("draft").write_text(script)
            self.file("draft").rename(self.file(action))

    def calls(self) -> list[str]:
        return self.file("calls").read_text().split() if self.file("calls").exists() else []

    def daemons(self) -> list[int]:
        return self.node.pids(f"^sleep 9{self.number}$")

    def kill_driver(self) -> None:
        (driver,) = self.node.pids(f"drivers/ocf serve {self.name}$")
        self.node.sh(f"kill -KILL {driver}")


def commands_of(page: str) -> list[str]:
    """The indented blocks of a page of docs/. Fenced blocks are other programs' commands."""
    text = re.sub(r"(?ms)^```.*?^```$", "", (TOP / "docs" / page).read_text())
    return [textwrap.dedent(block) for block in re.findall(r"\n\n((?:    .*\n)+)", text)]
