"""Labs of pair_lab.py whose witness is no share."""

from pair_lab import SHARE, PairLab, PairNode
from paths import TOP
from site_bucket import bucket_in
from storage_lab import Lab, Node, until


class BucketLab(PairLab):
    def add_witness(self):
        bucket = self.stack.enter_context(bucket_in(self.site))
        key = bucket.key_file.read_text()
        self.holdfast(f"cluster witness --bucket {bucket.location} --key stdin <<END\n{key}END")


class FencedNode(PairNode):
    """Its outlet is a file in the share. The agent only confirms that a killed guest is off."""

    def __init__(self, lab, number):
        super().__init__(lab, number)
        self.write("/opt/agent", (TOP / "tests/unit/node/fake_agent").read_text())
        self.write("/opt/is-killed", f"#!/bin/sh\ntest -e {SHARE}/$1.killed\n")
        lab.sh(f"chmod 755 {self.name}/own/opt/*")

    def kill(self):
        super().kill()
        self.lab.sh(f"touch share/{self.name}.killed")

    def boot(self):
        self.lab.sh(f"rm -f share/{self.name}.killed share/{self.name}")
        super().boot()


class FenceLab(PairLab):
    node_type = FencedNode

    def add_witness(self):
        for name in self.members:
            self.holdfast(f"fence create outlet-{name} agent=/opt/agent dir={SHARE} port={name} "
                          "on_off=/opt/is-killed")
            self.holdfast(f"fence level {name} 1 outlet-{name}")
        self.holdfast("cluster witness --fencing")


class InitiatorNode(PairNode):
    def boot(self):
        self.options = self.spare.qemu_options()
        Node.boot(self)


class DiskLab(PairLab):
    node_type = InitiatorNode
    start_target = Lab.start_target

    def add_witness(self):
        self.nodes[0].sh(f"holdfast cluster witness --disk {self.nodes[0].device()}")

    def wait_until_together(self):
        until(lambda: (self.ask("cluster status") or {}).get("voters_up") == 3, "three voters")
