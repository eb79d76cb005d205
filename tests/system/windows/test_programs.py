"""Programs for Windows against a cluster, through ClusAPI.dll under Wine."""

import os
import re
import subprocess
import uuid

import pytest
from guests import CACHE, FILES, why_no_guests
from harness import wait_for
from wine import PROGRAMS, with_nodes

TOKEN = re.compile(r"hft_\w+")


@pytest.fixture(scope="module")
def locked_group(cluster):
    """Returns a function that brings DemoGroup online, where its resource locks it."""
    cluster.cli("n1", "group", "create", "DemoGroup")
    cluster.cli("n1", "resource", "create", "DemoGroup/db", "--type", "dummy", "Locked=1",
                "OfflineDelay=20")

    def start():
        cluster.cli("n1", "group", "online", "DemoGroup", "--wait")
        wait_for(lambda: cluster.json("n1", "resource", "show", "db")["locks"])
    return start


@pytest.fixture(scope="module")
def offline_demo(wine):
    program = wine.kit / "offline_demo.exe"
    return lambda text, *words: wine.run(program, *words, file=wine.write("demo.conf", text))


def state_of(cluster, group):
    return cluster.json("n1", "group", "show", group)["state"]


@pytest.mark.parametrize("cxx", [False, True], ids=["C", "C++"])
def test_a_locked_group_goes_offline_through_each_node(wine, cluster, full, locked_group, cxx):
    program = wine.compile(PROGRAMS / "visual_studio.c", cxx=cxx, flags=["-Wall"])
    for node in cluster.names:
        locked_group()
        file = wine.write("one.conf", with_nodes(full, cluster.web(node).port))
        assert wine.run(program, file=file).stdout == "997 offline\n"
        assert state_of(cluster, "DemoGroup") == "Offline"


def test_a_lock_refuses_the_example(cluster, full, locked_group, offline_demo):
    locked_group()
    done = offline_demo(full, "DemoGroup", "save", "heed-locks")
    assert (done.returncode, state_of(cluster, "DemoGroup")) == (1, "Online")
    assert "error 5960." in done.stdout


@pytest.mark.parametrize("role", ["read", "operate"])
def test_the_example_needs_full_access(cluster, full, locked_group, offline_demo, role):
    locked_group()
    token = TOKEN.search(cluster.cli("n1", "token", "create", role, f"--{role}").stdout)[0]
    done = offline_demo(TOKEN.sub(token, full))
    assert (done.returncode, state_of(cluster, "DemoGroup")) == (1, "Online")
    assert "error 5." in done.stdout


@pytest.fixture
def guest(cluster, tmp_path):
    """The group Guest, with a counting guest in a libvirtd of its own. Returns its directory."""
    subprocess.run(["nasm", "-f", "bin", "-o", tmp_path / "counter.img", FILES / "counter.asm"],
                   check=True)
    xml = (FILES / "counter.xml").read_text().replace("@NAME@", "counter")
    xml = xml.replace("@DIR@", str(tmp_path)).replace("@UUID@", str(uuid.uuid4()))
    (tmp_path / "counter.xml").write_text(xml)
    (tmp_path / "states").mkdir()
    socket = cluster.dir / "libvirt/run/libvirt/libvirt-sock"
    uri = f"qemu+unix:///system?socket={socket}"
    with subprocess.Popen([FILES / "libvirtd", cluster.dir / "libvirt", CACHE]) as libvirtd:
        try:
            wait_for(socket.exists, 120)
            cluster.cli("n1", "group", "create", "Guest")
            cluster.cli("n1", "resource", "create", "Guest/counter", "--type", "vm", f"Uri={uri}",
                        f"Domain={tmp_path}/counter.xml", f"StatePath={tmp_path}/states",
                        "RestartAction=0")
            yield tmp_path
        finally:
            cluster.cli("n1", "group", "offline", "Guest", "--set", "vm=turn-off", "--wait",
                        check=False)
            libvirtd.terminate()


@pytest.mark.skipif(os.geteuid() != 0, reason="libvirtd needs root")
@pytest.mark.skipif(bool(why_no_guests()), reason=why_no_guests())
def test_the_example_saves_a_guest(cluster, full, guest, offline_demo):
    console = guest / "counter.console"

    def numbers():
        return console.read_text().split("\n")[:-1] if console.exists() else []

    cluster.cli("n1", "group", "online", "Guest", "--wait")
    wait_for(lambda: len(numbers()) > 2, 120)
    # The default action is also to save, so only the program's instruction may ask for it here.
    cluster.cli("n1", "resource", "set", "counter", "OfflineAction=turn-off")
    done = offline_demo(full, "Guest", "save")
    assert (done.returncode, done.stdout) == (0, "Guest is offline.\n")
    assert len(list(guest.glob("states/*/*.saved"))) == 1
    before = len(numbers())
    cluster.cli("n1", "group", "online", "Guest", "--wait")
    wait_for(lambda: len(numbers()) > before + 2, 120)
    counted = numbers()
    assert counted == [str(number) for number in range(1, len(counted) + 1)]


def test_names_and_property_lists_arrive_unchanged(wine, cluster, full):
    description = "\U00020BB7\U0010FFFD!"
    cluster.cli("n1", "group", "create", "Linux \U0001F427")
    cluster.cli("n1", "group", "set", "Linux \U0001F427", f"Description={description}")
    done = wine.run(wine.compile(PROGRAMS / "widths.c"), file=wine.write("widths.conf", full))
    assert (done.returncode, done.stdout) == (0, "done\n")
    group = cluster.json("n1", "group", "show", "\U0001D54Eindows ü")
    assert group["properties"]["Description"] == description
