"""`holdfast guest`, and held guests in definition files, with real libvirt."""
import json
import re
import shlex
import tomllib

import pytest
from guests import Guest, give_libvirt, why_no_guests
from hosts import cluster, wait_for

pytestmark = pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())

SCREEN = {"<panic": "<graphics type='vnc' passwd='sesame1'><listen type='none'/></graphics>"
                    "<video><model type='none'/></video><panic"}
MORE_MEMORY = "s|MiB'>2<|MiB'>4<|"
REJECTED = "s|machine='pc'|machine='none-such'|"


@pytest.fixture(scope="module")
def nodes():
    with cluster(2) as hosts:
        give_libvirt(hosts)
        yield hosts


@pytest.fixture
def n1(nodes):
    return nodes[0]


def run(host, script, status=0):
    """Returns both streams."""
    done = host.machine.try_run("sh", "-c", script)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def create(nodes, name, changes=None):
    guest = Guest(nodes, name, changes)
    nodes[0].holdfast("guest", "apply", name, guest.xml, f"StatePath={guest.state_path}")
    return guest


def names(host, noun):
    return [item["name"] for item in host.ask(noun, "list")]


def editor(script):
    return f"TMPDIR=/tmp EDITOR={shlex.quote(f'sed -i {shlex.quote(script)}')}"


def test_one_command_hands_a_running_guest_over_and_one_back(nodes, n1):
    guest, n2 = Guest(nodes, "mail", {"<driver type='raw'/>\n": "<driver type='qcow2'/>"},
                      "known"), nodes[1]
    n2.sh(f"qemu-img create -f qcow2 {guest.image} 1M; virsh -c qemu:///system "
          f"'define {guest.xml}; snapshot-create-as mail before; start mail'")
    guest.wait_until_it_counts()
    pids = guest.pids(n2)

    said = run(n1, f"holdfast guest adopt mail StatePath={guest.state_path}")
    assert "taken from n2" in said and "Online on n2" in said and "StatePath" not in said
    wait_for(lambda: re.search(r"mail +mail +mail +1 +2 MiB +n2", n1.holdfast("guest", "list")),
             "n2 has the definition")
    assert "before" in n2.sh("virsh -c qemu:///system snapshot-list mail")
    said = run(n1, f"{editor('s|<os>|<title>post</title>&|')} holdfast guest edit mail")
    assert "next boot" in said and "keeps running as it is" in said

    released = n1.ask("guest", "release", "mail")
    assert released["running"] and released["group_deleted"] and released["node"] == "n2"
    assert "mail" not in names(n1, "group")
    assert guest.pids(n2) == pids and guest.boots() == 1
    n2.sh("virsh -c qemu:///system destroy mail")

    adopted = n1.ask("guest", "adopt", "mail", "--group", "post")
    assert adopted["created"] and not adopted["running"] and adopted["group"] == "post"
    assert any("no StatePath" in warning for warning in adopted["warnings"])
    assert n1.ask("group", "show", "post")["owner"] == "n2"
    wait_for(lambda: n2.succeeds("virsh -c qemu:///system snapshot-list mail | grep before"),
             "the guest stays on n2 with its snapshot")


def test_a_refusal_leaves_nothing_behind(nodes, n1):
    guest = Guest(nodes, "odd")
    n1.holdfast("group", "create", "kept")
    before = names(n1, "group"), names(n1, "resource")
    assert run(n1, "holdfast guest adopt absent", 1).startswith(
        "holdfast: guest absent: no node has a definition of absent")
    run(n1, "holdfast guest adopt absent --group kept", 1)
    run(n1, f"holdfast guest apply odd {guest.xml} StatePat=/shared", 1)
    assert "none-such" in run(n1, f'sed "{REJECTED}" {guest.xml} | holdfast guest apply odd -', 1)
    assert "would be created" in run(n1, f"holdfast guest apply odd {guest.xml} --dry-run")
    assert (names(n1, "group"), names(n1, "resource")) == before

    n1.holdfast("resource", "create", "kept/managed", "--type", "vm", f"Domain={guest.xml}")
    assert "holdfast guest adopt managed" in run(n1, "holdfast guest adopt odd", 1)


def test_versions_are_shown_compared_and_brought_back(nodes, n1):
    create(nodes, "wiki", SCREEN)
    first = n1.holdfast("guest", "show", "wiki")
    assert "passwd='********'" in first
    assert "unchanged" in run(n1, "holdfast guest show wiki | holdfast guest apply wiki -")
    changed = f'holdfast guest show wiki | sed "{MORE_MEMORY}" | holdfast guest apply wiki -'
    assert "+  <memory unit='MiB'>4</memory>" in run(n1, changed + " --dry-run")
    assert "version 2 is stored" in run(n1, changed)
    assert ("-  <memory unit='MiB'>2</memory>\n+  <memory unit='MiB'>4</memory>\n"
            in n1.holdfast("guest", "diff", "wiki"))
    back = n1.sh("holdfast guest show wiki --version 1 | holdfast guest apply wiki - --json")
    assert json.loads(back)["changed"]
    assert n1.holdfast("guest", "show", "wiki") == first
    assert n1.ask("guest", "diff", "wiki", 1) == {"from": 1, "to": 3, "diff": ""}
    assert [v["version"] for v in n1.ask("guest", "history", "wiki")] == [1, 2, 3]
    assert n1.holdfast("--complete", "guest", "edit", "wi") == "wiki\n"


def test_an_edit_is_never_lost_and_overwrites_no_other(nodes, n1):
    def kept_text(said):
        path = re.search(r"holdfast guest apply shop (\S+?\.xml)", said)[1]
        assert n1.sh(f"stat -c %a $(dirname {path})") == "700"
        return n1.sh(f"cat {path}; rm -r $(dirname {path})")

    create(nodes, "shop")
    untouched = n1.sh("EDITOR=false VISUAL=true holdfast guest edit shop --json")
    assert not json.loads(untouched)["changed"]
    run(n1, "EDITOR=false holdfast guest edit shop", 1)
    assert "none-such" in kept_text(run(n1, f"{editor(REJECTED)} holdfast guest edit shop", 1))
    said = run(n1, f"{editor('s|</os>|<unclosed>&|')} holdfast guest edit shop --json", 1)
    assert "<unclosed>" in kept_text(json.loads(said)["advice"])

    n1.write("/tmp/slow-editor", f"""#!/bin/sh
        {editor(MORE_MEMORY)} holdfast guest edit shop
        sed -i 's|<os>|<title>mine</title>&|' "$1"
        """, 0o755)
    said = run(n1, "EDITOR=/tmp/slow-editor holdfast guest edit shop", 1)
    assert "while you were editing" in said and "mine" in kept_text(said)
    assert "MiB'>4<" in n1.holdfast("guest", "show", "shop")
    assert not list(n1.path("/tmp").glob("holdfast-guest.*"))


def test_an_export_rebuilds_a_guest_and_shows_no_password(nodes, n1):
    create(nodes, "desk", SCREEN)
    exported = n1.holdfast("export", "desk")
    table = tomllib.loads(exported)["group"]["desk"]["resource"]["desk"]
    assert table["definition"] == n1.ask("guest", "show", "desk")["xml"]
    assert "sesame1" not in exported and "\n  <name>desk</name>\n" in exported
    in_clear = exported.replace("********", "sesame1")

    def command(verb, text, status=0):
        n1.write("/tmp/desk.toml", text)
        return run(n1, f"holdfast {verb} /tmp/desk.toml", status)

    assert command("plan", exported) == command("plan", in_clear) == ""
    assert command("plan", re.sub(r"  <uuid>.*\n", "", exported)) == ""
    without = exported.partition("definition =")[0]
    assert command("plan", without + 'definition = "********"') == ""
    said = command("apply", without.replace('Domain = "desk"', 'Domain = "/shared/desk.xml"'))
    assert "nothing to do" in said and "Domain is ignored" in said
    said = command("apply", exported.replace("'pc'", "'none-such'") + "StopTimeout = 9000\n", 1)
    assert "none-such" in said and "StopTimeout" not in n1.holdfast("export", "desk")
    said = command("apply", exported.replace("********", "sesame2").replace("MiB'>2<", "MiB'>4<") +
                   '[group.desk.resource.next]\ntype = "dummy"\n')
    assert "+  <memory unit='MiB'>4</memory>" in said and "sesame" not in said
    n1.holdfast("report", "--output", "/tmp/report.tar.gz")
    assert "<domain" not in n1.sh("tar -xzOf /tmp/report.tar.gz")

    n1.holdfast("group", "delete", "desk", "--with-resources", "--yes", "--discard-state")
    assert "write the password itself" in command("apply", exported, 1)
    command("apply --wait", in_clear.replace('Domain = "desk"\n', "").replace("offline", "online"))
    assert n1.ask("guest", "show", "desk")["xml"] == table["definition"]
    n1.holdfast("group", "offline", "desk", "--set", "vm=turn-off", "--wait")
