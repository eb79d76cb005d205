"""The calls for guests that the cluster holds, with a stand-in for their driver and libvirt."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import time
from collections.abc import Iterator
from typing import Any

import pytest
from harness import BIN, ROOMY_LEASE_MS, Cluster, Refused, Rpc, Tls
from waiting import wait_for

ACCESS_DENIED, INVALID_DATA, INVALID_PARAMETER, BUSY, EXISTS, NOT_OWNER = 5, 13, 87, 170, 183, 288
NOT_FOUND, MISMATCH, UNAVAILABLE, NO_RESOURCE, INVALID_STATE = 1168, 1306, 5005, 5007, 5023
LOCKED = 5960
PASSWORD = "sesame-4711"
names = (f"vm{i}" for i in itertools.count())


def domain(name: str, mib: int = 512) -> str:
    return (f"<domain type='qemu'>\n  <name>{name}</name>\n  <memory unit='MiB'>{mib}</memory>\n"
            f"  <devices><interface type='user'/><graphics type='vnc' passwd='{PASSWORD}'/>"
            "</devices>\n</domain>\n")


class Site:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def call(self, method: str, on: str = "n1", **params: Any) -> Any:
        with contextlib.closing(self.cluster.rpc(on)) as rpc:
            return rpc.call(method, **params)

    def refusal(self, code: int, method: str, **params: Any) -> str:
        with pytest.raises(Refused) as refused:
            self.call(method, **params)
        assert refused.value.code == code, refused.value
        return str(refused.value)

    def create(self) -> tuple[str, int]:
        """Creates a stopped resource on n1, and returns its name and id."""
        name = next(names)
        self.call("group.create", name=name, preferred=["n1"])
        return name, self.call("resource.create", name=name, group=name, type="vm",
                               properties={"Domain": f"/etc/{name}.xml"})["index"]

    def answer(self, task: str, **by_node: str) -> None:
        for node in self.cluster.names:
            (self.cluster.dir / node / f"answer.{task}").write_text(by_node.get(node, ""))

    def questions(self, node: str, name: str) -> list[dict[str, Any]]:
        file = self.cluster.dir / node / "questions"
        lines = file.read_text().split("\n")[:-1] if file.exists() else []
        return [q for q in map(json.loads, lines) if q["resource"] == name]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    programs = tmp_path_factory.mktemp("programs")
    for program in "holdfastd", "holdfast-monitor":
        shutil.copy(BIN / program, programs)
    (programs / "drivers").mkdir()
    shutil.copy(pathlib.Path(__file__).with_name("guest_driver.py"), programs / "drivers/vm")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOLDFAST_DAEMON", str(programs / "holdfastd"))
        with Cluster(3, lease_ms=ROOMY_LEASE_MS) as made:
            yield made


@pytest.fixture
def site(cluster: Cluster) -> Site:
    for file in cluster.dir.glob("n*/answer.*"):
        file.unlink()
    return Site(cluster)


def test_a_definition_has_versions_and_keeps_its_secrets(site: Site) -> None:
    name, resource = site.create()
    assert "guest adopt" in site.refusal(NOT_FOUND, "guest.get", name=name)
    for _ in range(2):
        defined = site.call("guest.define", name=name, xml=domain(name))
        assert (defined["version"], defined["warnings"]) == (1, [])

    first = site.call("guest.get", on="n2", name=name)
    assert f"<uuid>{first['uuid']}</uuid>" in first["xml"] and "passwd='********'" in first["xml"]
    edit = {"name": name, "xml": first["xml"].replace(">512<", ">1024<"), "base": 1}
    checked = site.call("guest.define", **edit, check_only=True)
    assert (checked["version"], checked["xml"]) == (2, edit["xml"])
    assert site.call("guest.define", **edit)["version"] == 2
    site.refusal(MISMATCH, "guest.define", **edit)
    assert PASSWORD in site.call("guest.local", resource=resource)["xml"]
    assert "xml" not in site.call("guest.local", resource=resource, known=2)

    old = site.call("guest.get", name=name, version=1)
    assert (old["memory_mib"], old["newest"], len(old["versions"])) == (512, 2, 2)
    assert "1 to 2" in site.refusal(NOT_FOUND, "guest.get", name=name, version=3)
    shown = site.call("resource.get", name=name)
    assert (shown["definition_version"], shown["properties"]["Domain"]) == (2, name)
    assert "guest edit" in site.refusal(INVALID_STATE, "resource.set", name=name,
                                        properties={"Domain": "other"})

    steps = [{"method": "group.online", "name": name}]
    public = [site.call(method) for method in ("guest.list", "events.list", "stories.list")]
    public += [shown, site.call("whatif.run", steps=steps),
               site.call("history.get", index=shown["changed_index"]),
               *((site.cluster.dir / node / "log").read_text() for node in site.cluster.names)]
    assert "the definition (version 2)" in repr(public)
    assert PASSWORD not in repr(public) and "<devices>" not in repr(public)
    site.cluster.assert_equal_copies()

    log = site.cluster.dir / f"n1/resources/{name}.log"
    log.parent.mkdir(exist_ok=True)
    log.write_text(f"libvirt refuses {PASSWORD}\n")
    assert "refuses ********" in repr(site.call("resource.logs", name=name, node="n1"))


def test_a_reader_gets_neither_a_definition_nor_its_digest(site: Site) -> None:
    name, _ = site.create()
    site.call("guest.define", name=name, xml=f"<domain><name>{name}</name></domain>")
    login = site.cluster.dir / "reader"
    token = site.cluster.invite("user", "reader", "--read")
    site.cluster.cli("n1", "login", token, "--folder", login)
    with contextlib.closing(Rpc(("127.0.0.1", site.cluster.port("n1")),
                                tls=Tls.of_login(login))) as reader:
        assert name in [guest["resource"] for guest in reader.call("guest.list")["guests"]]
        for method, params in ("guest.get", {"name": name}), ("cluster.digest", {}):
            with pytest.raises(Refused) as refused:
                reader.call(method, **params)
            assert refused.value.code == ACCESS_DENIED


def test_what_is_too_large_or_taken_is_refused(site: Site) -> None:
    name, clone = site.create()[0], site.create()[0]
    site.call("guest.define", name=name, xml=domain(name))
    xml = site.call("guest.get", name=name)["xml"].replace(name, clone)
    assert "masked" in site.refusal(INVALID_PARAMETER, "guest.define", name=clone, xml=xml)
    xml = xml.replace("********", PASSWORD)
    assert name in site.refusal(EXISTS, "guest.define", name=clone, xml=xml)

    xml = xml.replace(clone, name)
    largest = xml + " " * (256 * 1024 - len(xml))
    assert "is the limit" in site.refusal(INVALID_PARAMETER, "guest.define", name=name,
                                          xml=largest + " ")
    assert site.call("guest.define", on="n2", name=name, xml=largest)["warnings"] == []


def with_disk(name: str, device: str) -> str:
    return domain(name).replace("<devices>", f"<devices><disk><source dev='{device}'/></disk>")


def test_a_disk_that_a_guest_writes_to_is_refused_to_others(site: Site) -> None:
    (first, _), (copy, resource) = site.create(), site.create()
    site.call("guest.define", name=first, xml=with_disk(first, "/dev/lun-1"))
    for check_only in True, False:
        assert f"guests {copy} and {first} both use /dev/lun-1" in site.refusal(
            INVALID_PARAMETER, "guest.define", on="n2", name=copy,
            xml=with_disk(copy, "/dev/lun-1"), check_only=check_only)

    site.call("guest.define", name=copy, xml=with_disk(copy, "/dev/lun-2"))
    edit = site.call("guest.claim", resource=resource)["xml"].replace("lun-2", "lun-1")
    assert "give each its own" in site.refusal(INVALID_PARAMETER, "guest.hand_in",
                                               resource=resource, base=1, xml=edit)
    site.call("guest.define", name=first, xml=with_disk(first, "/dev/lun-3"))
    assert site.call("guest.hand_in", resource=resource, base=1, xml=edit) == {"version": 2}


def test_each_possible_owner_checks_a_version(site: Site) -> None:
    name, _ = site.create()
    define = {"name": name, "xml": domain(name)}
    site.answer("check", n1="bad CPU\n", n2="bad CPU\n", n3="no bridge\n")
    assert "n1, n2: bad CPU; n3: no bridge" in site.refusal(INVALID_DATA, "guest.define", **define,
                                                            force=True)
    site.answer("check", n2="risk=it is unsafe\n", n3="no bridge\n")
    assert "n3: no bridge. --force" in site.refusal(INVALID_DATA, "guest.define", **define)
    assert site.call("guest.define", **define, force=True)["warnings"] == [
        "n2: it is unsafe", "the guest could not start on n3: no bridge"]
    asked = next(q for q in site.questions("n3", name) if q.get("proposed"))
    assert PASSWORD in asked["definition"]

    site.call("resource.set", name=name, possible=["n1"])
    assert site.call("guest.define", name=name, xml=domain(name, 600))["warnings"] == []


def test_a_new_version_repeats_the_standby_checks(site: Site) -> None:
    name, _ = site.create()
    site.call("group.set", name=name, persistent=True)
    for mib in 512, 600:
        site.call("guest.define", name=name, xml=domain(name, mib))
        wait_for(lambda: any(f">{mib}<" in q["definition"] for q in site.questions("n2", name)
                             if "thorough" not in q and "task" not in q and "definition" in q),
                 "n2 checks the version")
    site.call("group.set", name=name, persistent=False)


def test_only_the_node_with_the_claim_hands_in_an_edit(site: Site) -> None:
    name, resource = site.create()
    site.call("guest.define", name=name, xml=domain(name))
    claimed = site.call("guest.claim", resource=resource)
    assert (claimed["defined_on"], claimed["owner"]) == ("n1", "n1")
    edit = {"resource": resource, "base": 1, "xml": claimed["xml"].replace(">512<", ">600<")}

    site.call("group.move", name=name, node="n2")
    site.refusal(BUSY, "guest.claim", on="n2", resource=resource)
    site.refusal(NOT_OWNER, "guest.hand_in", on="n2", **edit)
    for _ in range(2):
        assert site.call("guest.hand_in", **edit) == {"version": 2}
    site.answer("sync", n1="libvirt is down\n")
    assert site.call("guest.get", on="n3", name=name)["versions"][-1]["by"] == "libvirt on n1"
    defined = site.call("guest.define", name=name, xml=domain(name))
    assert "libvirt is down" in defined["warnings"][0]
    assert site.call("guest.claim", resource=resource, give_up=True)["defined_on"] == ""
    assert site.call("guest.claim", on="n2", resource=resource)["version"] == 3


def test_adopt_takes_the_copy_that_counts(site: Site) -> None:
    def export(**by_node: str) -> str:
        name, _ = site.create()
        texts = {"small": domain(name), "same": domain(name).replace("  ", " "),
                 "large": domain(name, 600)}
        site.answer("export", **{node: said.replace(" {", "\n{").format(**texts)
                                 for node, said in by_node.items()})
        return name

    def adopt(name: str, **params: str) -> tuple[str, bool, int]:
        answer = site.call("guest.adopt", on="n2", name=name, **params)
        held = site.call("guest.get", name=name)
        assert held["defined_on"] == answer["node"]
        return answer["node"], answer["running"], held["memory_mib"]

    name = export(n1="defined {small}", n2="defined {large}", n3="none\n")
    assert "--node" in site.refusal(INVALID_STATE, "guest.adopt", name=name)
    site.refusal(NOT_FOUND, "guest.adopt", name=name, node="n3")
    assert adopt(name, node="n2") == ("n2", False, 600)
    site.refusal(EXISTS, "guest.adopt", name=name)

    name = export(n1="defined {small}", n2="defined {same}", n3="error libvirt is down\n")
    assert "n3: libvirt is down" in site.refusal(UNAVAILABLE, "guest.adopt", name=name)
    assert adopt(export(n1="defined {small}", n2="defined {same}", n3="none\n"))[0] == "n1"
    name = export(n1="defined {small}", n2="none\n", n3="running {large}")
    assert adopt(name, node="n1") == ("n3", True, 600)
    name = export(n1="running {small}", n2="none\n", n3="running {small}")
    assert "both n1 and n3" in site.refusal(INVALID_STATE, "guest.adopt", name=name)


def test_a_repeated_call_gets_its_first_answer_on_any_node(site: Site) -> None:
    name, _ = site.create()
    site.answer("export", n1=f"defined\n{domain(name)}", n2="none\n", n3="none\n")
    for seq, (method, params) in enumerate([("guest.adopt", {}),
                                            ("guest.define", {"xml": domain(name, 9), "base": 1}),
                                            ("guest.release", {})], 1):
        first, again = (site.call(method, on=node, name=name, client=77, seq=seq, **params)
                        for node in ("n2", "n3"))
        assert first == again
    assert first == {"node": "n1", "running": False}
    site.refusal(NO_RESOURCE, "resource.get", name=name)


def test_a_guest_stays_held_until_libvirt_has_it(site: Site) -> None:
    name, _ = site.create()
    site.call("guest.define", name=name, xml=domain(name))
    site.answer("hand-back", n1="libvirt is down\n")
    assert "n1: libvirt is down" in site.refusal(UNAVAILABLE, "guest.release", on="n2", name=name)
    assert site.call("guest.get", name=name)["version"] == 1


def test_no_sync_undoes_a_hand_back(site: Site) -> None:
    name, resource = site.create()
    site.call("guest.define", name=name, xml=domain(name))
    site.call("guest.claim", resource=resource)
    # A lock that comes during the hand-back keeps the release from following it.
    pipe = site.cluster.dir / "n1/answer.hand-back"
    os.mkfifo(pipe)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        release = pool.submit(site.refusal, LOCKED, "guest.release", name=name)
        with open(pipe, "w"):
            site.call("resource.lock", name=name, reason="work", for_ms=60000, keep="stopped")
            handed_back = time.monotonic()
        release.result()
    site.call("guest.define", name=name, xml=domain(name), check_only=True)
    assert time.monotonic() - handed_back > 4, "the sync of guest.define has waited"


def test_a_node_that_is_down_is_only_a_warning(site: Site) -> None:
    name, _ = site.create()
    site.cluster.script("stop", "n3")
    try:
        assert site.call("guest.define", name=name, xml=domain(name))["warnings"] == [
            "n3 has not checked the definition: it is down"]
    finally:
        site.cluster.script("start", "n3")
    site.cluster.wait_daemon("n3")
    assert site.call("guest.get", on="n3", name=name)["version"] == 1
