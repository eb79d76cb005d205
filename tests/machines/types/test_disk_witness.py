"""Two nodes with their witness on a shared disk. Each test leaves three voters behind."""
import contextlib
import json
import os
import time

import pytest
from database import Writer, repeating
from database_faults import MAKE_DATABASE, NATIVE, why_no_database
from hosts import DATA, cluster, wait_for
from scsi_disks import scsi_disk, why_no_scsi_disks

pytestmark = pytest.mark.skipif(bool(why_no_scsi_disks()), reason=why_no_scsi_disks())
PATIENCE = 120
PREEMPT_ABORT = REGISTRANTS_ONLY = 5


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as made:
        made[0].holdfast("cluster", "set", "QuarantineThreshold=0")
        for node in made:  # It stands for a default that the other node's kernel lacks.
            node.sh("sed -i 's/has_journal,/&inline_data,/' /etc/mke2fs.conf")
        yield made


@pytest.fixture(scope="module")
def disk(nodes):
    with scsi_disk([node.machine for node in nodes]) as made:
        nodes[1].sh("mv /dev/sdx /dev/sdq")
        made.set(hidden_paths=True)
        yield made


def settle(nodes, disk):
    """Waits for three voters that are well; returns the witness's host and the other node."""
    def host():
        seen = [node.ask("cluster", "status") for node in nodes]
        return all(s and s["quorum"] and s["voters_up"] == 3 and s["witness"]["votes"] and
                   s["witness"]["host"] == disk.holder() and
                   not any(n["trouble"] for n in s["nodes"]) for s in seen) and disk.holder()
    name = wait_for(host, "three voters", PATIENCE)
    return sorted(nodes, key=lambda node: node.name != name)


@pytest.fixture
def pair(nodes, disk):
    nodes[0].holdfast("cluster", "witness", "--disk", disk.path)
    yield settle(nodes, disk)
    settle(nodes, disk)


def refusal(node, *words):
    done = node.machine.try_run("holdfast", "cluster", "witness", *words)
    assert done.returncode == 1, done
    return " ".join(done.stderr.split())


def write(node, text):
    wait_for(lambda: node.ask("cluster", "set", f"Description={text}"), "quorum", PATIENCE)


def read(node):
    found = wait_for(lambda: node.ask("cluster", "get"), "quorum", PATIENCE)
    return found["Description"]


@contextlib.contextmanager
def firewall(node, rule="ip protocol { tcp, udp } drop"):
    node.sh(f"""nft add table inet cut
                nft 'add chain inet cut in {{ type filter hook input priority 0; }}'
                nft add rule inet cut in iifname eth0 '{rule}'""")
    try:
        yield
    finally:
        node.heal()


def test_an_unfit_disk_is_refused_and_left_unchanged(nodes):
    n1, n2 = nodes
    before = n1.ask("cluster", "witness")
    words = ["--disk", "/dev/sdy", "--replace", "--port", "7403"]
    with scsi_disk([n1.machine], "sdy") as unfit:
        assert "no disk with the WWID" in refusal(n1, *words)
        unfit.plug(n2.machine)
        with scsi_disk([n2.machine], "sdw", 16) as twin:
            twin.set(wwid=unfit.set()["wwid"])
            assert "2 disks of this node have the WWID" in refusal(n1, *words)
        with firewall(n2, "tcp dport 7403 reject with tcp reset"):
            assert "Open that TCP port" in refusal(n1, *words)
        unfit.set(enforces=False)
        assert "accepts this node's writes" in refusal(n1, *words)
        assert unfit.holder() is None
        unfit.set(enforces=True, keys={"other": 7}, holder="other")
        assert "reserved by a resource or another" in refusal(n1, *words, "--force")
        unfit.forget()
        n2.sh("mkfs.ext4 -q /dev/sdy")
        contents = os.pread(unfit.image, 1 << 20, 0)
        assert "is not empty" in refusal(n1, *words)
        claim = os.open(n2.path("/dev/sdy"), os.O_RDONLY | os.O_EXCL)
        assert "in use on this node" in refusal(n1, *words, "--force")
        os.close(claim)
        n1.sh("""holdfast group create files
                 holdfast resource create files/data --type filesystem Device=/dev/sdy \\
                     Directory=/srv/data Type=ext4 DiskFencing=none""")
        assert "resource data uses" in refusal(n1, *words, "--force")
        n1.sh("holdfast resource delete data; holdfast group delete files")
        assert os.pread(unfit.image, 1 << 20, 0) == contents
        n2.path(unfit.path).unlink()
    assert n1.ask("cluster", "witness") == before


def test_the_format_ignores_the_defaults_of_the_distribution(nodes, disk, pair):
    shown = nodes[0].sh(f"""dd if={disk.path} of=/tmp/head iflag=direct bs=1M count=1
                            debugfs -cn -R features /tmp/head""")
    assert "has_journal" in shown and "inline_data" not in shown


def test_a_validation_includes_the_witness(pair):
    for node in pair:
        answer = wait_for(lambda: node.ask("cluster", "validate"), "the validation passes")
        assert [n["checked"] for n in answer["nodes"]] == [True] * 3


def test_the_witness_disk_is_not_released(nodes, disk, pair):
    for node, path in zip(nodes, (disk.path, "/dev/sdq")):
        done = node.machine.try_run("holdfast", "disk", "release", path, "--force",
                                    "--node", node.name)
        assert done.returncode == 1 and "this cluster's witness disk" in done.stderr


def test_the_setting_of_a_member_cannot_be_edited(pair):
    key = r"holdfast\WITNESS"
    for words in (["delete", "Holdfast"], ["delete", key], ["delete", key, "Disk"],
                  ["set", key, "Disk", "other"]):
        done = pair[0].machine.try_run("holdfast", "registry", *words)
        assert done.returncode == 1 and "the disk witness needs" in done.stderr


@pytest.mark.safety
def test_the_host_defends_the_disk_against_a_node_that_is_cut_off(pair, disk):
    host, other = pair
    wait_for(lambda: [host.ask("what-if", "node-down", node.name).get("witness_moves")
                      for node in pair] == [True, None], "all voters are connected", PATIENCE)
    disk.set(log=[])

    def defends():
        """A takeover is one preempt with a new key."""
        keys = [key for _, action, key, _ in disk.set()["log"] if action == PREEMPT_ABORT]
        return len(keys) > len(set(keys))
    with firewall(other):
        wait_for(defends, "the host removes the challenger's keys", PATIENCE)
        wait_for(lambda: any("holds the witness disk" in
                             node.machine.try_run("holdfast", "cluster", "recover").stderr
                             for node in (other, host)), "a recovery is refused", PATIENCE)


@pytest.mark.safety
def test_a_preempted_witness_gives_its_host_no_majority(pair, disk):
    """The host's arbiter stays stopped, so only the disk stands in the old witness's way."""
    host, other = pair
    write(host, "before")
    arbiter, witness = host.sh("pgrep -x holdfast-arbit"), host.sh("pgrep -x holdfast-witn")
    host.sh(f"kill -STOP {arbiter}")
    disk.set(refused={})
    host.freeze()
    write(other, "after")
    assert disk.holder() == other.name
    with firewall(other):
        host.freeze(False)
        assert host.ask("cluster", "get", "--timeout", "1") is None
        wait_for(lambda: host.name in disk.set()["refused"], "a write is refused", PATIENCE)
    assert read(host) == "after"
    host.sh(f"kill -CONT {arbiter}")
    wait_for(lambda: not host.succeeds(f"kill -0 {witness}"), "the arbiter reaps it", PATIENCE)


def take_disk(disk, holder, challenger, waking=""):
    """Stops the holder's arbiter until it has lost the disk; returns its PID and the seconds."""
    arbiter = holder.sh("pgrep -x holdfast-arbit")
    holder.sh(f"kill -STOP {arbiter}")
    begun = time.monotonic()
    challenger.sh(f"kill -CONT {waking}" if waking else "true")
    wait_for(lambda: disk.holder() == challenger.name, "the disk is taken", PATIENCE)
    return arbiter, time.monotonic() - begun


def test_a_node_that_has_lost_the_disk_challenges_for_longer(pair, disk):
    """Otherwise two slow nodes would take the disk from each other for ever."""
    host, other = pair
    with firewall(other):
        stopped, _ = take_disk(disk, host, other)
        stopped, seconds = take_disk(disk, other, host, waking=stopped)
        other.sh(f"kill -CONT {stopped}")
    assert seconds >= 4


@pytest.mark.long
def test_a_longer_challenge_still_wins_against_a_holder_that_cannot_run_the_witness(pair, disk):
    """After two losses, the challenge outlasts the pause between the holder's attempts."""
    host, other = pair
    with firewall(other):
        stopped = ""
        for holder, challenger in ((host, other), (other, host), (host, other)):
            stopped, _ = take_disk(disk, holder, challenger, waking=stopped)
            write(challenger, "taken")
        disk.set(refuses=[other.name])
        try:
            host.sh(f"kill -CONT {stopped}")
            wait_for(lambda: not other.ask("cluster", "set", "Description=lost", "--timeout", "1"),
                     "the witness fails", PATIENCE)
            wait_for(lambda: disk.holder() == host.name, "the disk is taken", PATIENCE)
            write(host, "taken back")
        finally:
            disk.set(refuses=[])


def test_the_witness_leaves_a_node_with_outdated_data(pair, disk):
    host, other = pair
    host.sh(f"""holdfast group create web; holdfast resource create web/data --type dummy
                holdfast group online web --node {host.name} --wait
                holdfast attribute set outdated-data=yes --node {host.name}""")
    wait_for(lambda: disk.holder() == other.name, "the witness has moved", PATIENCE)
    settle(pair, disk)
    host.sh(f"""holdfast group offline web --wait; holdfast resource delete data
                holdfast group delete web
                holdfast attribute delete outdated-data --node {host.name}""")


@pytest.mark.long
def test_a_roll_moves_the_witness_before_each_command(pair):
    pair[0].holdfast("cluster", "roll", "--until", "exit", "--settle", "0", "--timeout", "100",
                     "--", "sh", "-c", "holdfast --json cluster status >/tmp/roll.{node}")
    assert pair[0].sh("ls /tmp/roll.*").split() == ["/tmp/roll.n1", "/tmp/roll.n2"]
    for node, other in (("n1", "n2"), ("n2", "n1")):
        witness = json.loads(pair[0].sh(f"cat /tmp/roll.{node}"))["witness"]
        assert witness["votes"] and witness["host"] == other


def test_a_witness_on_its_way_to_the_other_node_is_foreseen_to_vote(pair):
    host, other = pair

    def outlives():
        return other.ask("what-if", "node-down", host.name)["quorum"]

    def has_arrived():
        answer = outlives()
        witness = other.ask("cluster", "status")["witness"]
        answers.append((answer, witness["host"]))
        return witness["host"] == other.name and witness["votes"]

    answers = []
    wait_for(outlives, "all voters are connected", PATIENCE)
    host.holdfast("node", "pause", host.name)
    try:
        wait_for(has_arrived, "the witness follows", PATIENCE)
    finally:
        host.holdfast("node", "resume", host.name)
    assert all(answer for answer, where in answers if where is None)


def test_a_stop_moves_the_witness_and_either_node_starts_alone(pair, disk):
    host, other = pair
    host.sh("systemctl stop holdfastd")
    assert disk.holder() == other.name
    assert "cannot flush" not in other.sh("journalctl -u holdfastd")  # Even if it was preempted.
    write(other, "only the disk knows")
    other.sh("systemctl stop holdfastd")
    wait_for(lambda: not other.pids("^holdfast-arbiter"), "the arbiter exits", PATIENCE)
    host.start()
    assert read(host) == "only the disk knows"
    assert disk.set()["type"] == REGISTRANTS_ONLY  # Although it knew no level at its start.
    host.wait("node", other.name, "Down", PATIENCE)
    assert "is down" in refusal(host, "--remove")
    other.start()


def test_the_host_is_not_fenced_if_the_other_node_cannot_take_the_disk(pair, disk):
    host, other = pair
    for node in pair:
        node.write("/usr/local/sbin/fence_test", "#!/bin/sh\ncat >/dev/null\n", 0o755)
    host.sh(f"""holdfast fence create switch agent=/usr/local/sbin/fence_test
                holdfast fence level {host.name} 1 switch""")
    disk.set(fails=[other.name])
    for node in pair:
        wait_for(lambda: f"{other.name}: the node cannot run the disk witness" in
                 node.machine.try_run("holdfast", "cluster", "status").stdout,
                 "a warning", PATIENCE)
    other.holdfast("fence", "node", host.name, "off")
    wait_for(lambda: any("quorum would be lost" in node.sh("journalctl -u holdfastd")
                         for node in pair), "the fencing is given up", PATIENCE)
    disk.set(fails=[])
    wait_for(lambda: other.succeeds(f"holdfast fence level {host.name} 1"), "quorum", PATIENCE)


def test_a_dead_disk_is_reported_and_replaced(pair, nodes, disk):
    n1 = nodes[0]
    disk.set(fails=["n1", "n2"])
    wait_for(lambda: "n2: the node cannot run the disk witness" in
             n1.machine.try_run("holdfast", "cluster", "status").stdout, "a warning", PATIENCE)
    write(n1, "without a disk")
    with scsi_disk([node.machine for node in nodes], "sdz", mkfs="mkfs.ext4 -q") as new:
        assert "--replace" in refusal(n1, "--disk", new.path, "--force")
        n1.holdfast("cluster", "witness", "--disk", new.path, "--force", "--replace")
        settle(nodes, new)
        n1.holdfast("cluster", "witness", "--remove")
        assert new.holder() is None and not any(os.pread(new.image, 1 << 20, 0))
    disk.set(fails=[])
    leftover = os.pread(disk.image, 4096, 0)
    for at, reused in (0x438, b"\0\0"), (510, b"\x55\xaa"):  # By wipefs, and by fdisk.
        os.pwrite(disk.image, reused, at)
        assert "is not empty" in refusal(n1, "--disk", disk.path)
        os.pwrite(disk.image, leftover, 0)
    n1.holdfast("cluster", "witness", "--disk", disk.path)  # Its own leftover needs no --force.


def test_a_share_replaces_the_disk_and_the_disk_the_share(pair, nodes, disk):
    n1 = nodes[0]
    n1.sh("mkdir /shared/witness")
    share = "--share", "/shared/witness"
    assert "add --replace" in refusal(n1, *share)
    assert "not on an NFS or SMB share" in refusal(n1, *share, "--replace")
    settle(nodes, disk)

    said = n1.holdfast("cluster", "witness", *share, "--replace", "--force")
    assert "Either node can fail" in said
    assert disk.holder() is None and n1.ask("cluster", "status")["witness"] is None
    assert "add --replace" in refusal(n1, "--disk", disk.path)
    refusal(n1, "--disk", "/dev/no-such-disk", "--replace")
    assert n1.ask("cluster", "witness")["kind"] == "share"
    n1.holdfast("cluster", "witness", "--disk", disk.path, "--replace")
    assert n1.ask("cluster", "status")["tiebreaker"] is None


@pytest.mark.long
def test_the_advice_after_a_restore_brings_all_voters_back(pair, nodes, disk):
    def restart(script):
        for node in reversed(settle(nodes, disk)):
            node.sh("systemctl stop holdfastd")
        for node in nodes:
            wait_for(lambda: not node.pids("^holdfast-arbiter"), "the arbiter exits", PATIENCE)
            node.sh(script)
        n1.start()

    n1, n2 = nodes
    write(n1, "saved")
    restart(f"cp -a {DATA} /var/lib/backup")
    write(n1, "lost")  # The witness now knows of this start.
    n2.start()
    restart(f"find {DATA} -mindepth 1 -delete; cp -aT /var/lib/backup {DATA}")
    wait_for(lambda: f"delete `diverged` and `witness` from {DATA}" in
             n1.sh("journalctl -u holdfastd"), "the advice", PATIENCE)
    n1.sh(f"systemctl stop holdfastd; rm -f {DATA}/diverged {DATA}/witness")
    wait_for(lambda: not n1.pids("^holdfast-arbiter"), "the arbiter exits", PATIENCE)
    n1.start()
    wait_for(lambda: n1.succeeds("holdfast cluster recover --yes"), "a recovery", PATIENCE)
    wait_for(lambda: "so it is not restarted" in n1.sh("journalctl -u holdfastd"),
             "the arbiter gives the old witness up", PATIENCE)
    token = wait_for(lambda: n1.ask("node", "invite", "n2"), "an invitation", PATIENCE)["token"]
    n2.holdfast("node", "join", token, "--replace", "--no-start")
    n2.start()
    n1.wait("node", "n2", "Up", PATIENCE)
    wait_for(lambda: n1.succeeds(f"holdfast cluster witness --disk {disk.path}"), "a new witness",
             PATIENCE)
    assert read(n2) == "saved"


@pytest.mark.skipif(bool(why_no_database()), reason=why_no_database())
@pytest.mark.long
def test_the_survivor_of_the_host_keeps_its_database_running():
    """The default lease expires before the survivor has the witness."""
    def commit():
        before = len(writer.commits)
        with repeating(client, writer.step, 0.1):
            wait_for(lambda: len(writer.commits) > before + 1, "a row is committed", PATIENCE)
        resources = survivor.wait("group", "db", "Online")["resources"]
        return writer.session, [resource["operation"] for resource in resources]

    writer = Writer(PATIENCE)
    with cluster(2, lease_ms=None, clients=1) as (*two, client), \
            scsi_disk([node.machine for node in two], "sdw") as vote, \
            scsi_disk([node.machine for node in two], megabytes=512):
        two[0].sh(MAKE_DATABASE)
        for node in two:  # The witness would follow the only group.
            node.sh(f"""holdfast group create of-{node.name}
                        holdfast resource create of-{node.name}/on-{node.name} --type dummy
                        holdfast group online of-{node.name} --node {node.name} --wait""")
        two[0].holdfast("cluster", "witness", "--disk", vote.path)
        host, survivor = settle(two, vote)
        survivor.sh(NATIVE.replace("online db", f"online db --node {survivor.name}"))
        before = commit()
        host.machine.site.run(f"ip link set {host.name} down")
        vote.cut_power(host.machine)
        survivor.wait("node", host.name, "Down", PATIENCE)
        survivor.wait_for_monitor_log("postgres: resumed after")
        assert commit() == before
