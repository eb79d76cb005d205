"""Today's clients lock safely on an older daemon, and locks gain their purposes at level 7."""

import contextlib

import holdfast
import pytest
from harness import Client
from mixed import NEW, OLD, OLD_LEVEL, Mixed

pytestmark = [pytest.mark.skipif(not (OLD / "built").exists(), reason="make upgrade builds it"),
              pytest.mark.skipif(OLD_LEVEL != 6, reason="of what only the locks of 0.4.0 do")]

REVISION_MISMATCH, INCOMPATIBLE = 1306, 5075


def test_a_lock_is_never_guessed_below_level_7() -> None:
    def lock(name: str, *words: str) -> tuple[int, str]:
        done = c.cli("n1", "resource", "lock", name, "--reason", "work", *words, check=False)
        return done.returncode, done.stdout + done.stderr

    def holders(name: str) -> int:
        return len(c.json("n1", "resource", "show", name)["locks"])

    with Mixed(1) as c:
        for name, delay_ms in (("runs", 0), ("starts", 150_000), ("stopped", 0)):
            c.cli("n1", "group", "create", f"g-{name}")
            c.cli("n1", "resource", "create", f"g-{name}/{name}", "--type", "dummy",
                  f"OnlineDelay={delay_ms}")
        c.cli("n1", "group", "online", "g-runs", "--wait")
        c.cli("n1", "group", "online", "g-starts")

        for programs in (OLD, NEW):
            if programs == NEW:
                c.cli("n1", "resource", "offline", "starts", "--force")
                c.restart("n1", NEW)
                c.cli("n1", "group", "online", "g-runs", "--wait")
                c.cli("n1", "group", "online", "g-starts")
            assert lock("runs", "--", "echo", "ran") == (0, "ran\n")
            status, said = lock("stopped", "--", "true")
            assert status == 0 and "the lock ends even if the command fails" in said
            status, said = lock("stopped", "--keep", "stopped", "--", "true")
            assert status == 1 and "--keep needs functional level 7" in said
            status, said = lock("starts", "--", "true")
            assert status == 1 and "the command has not begun" in said
            with holdfast.Cluster(c.socket("n1")) as cluster:
                with cluster.locked("stopped", "restore") as held:
                    assert held.keep == "stopped"
                with pytest.raises(holdfast.Error), cluster.locked("runs", "x", keep="stopped"):
                    pass
                with pytest.raises(holdfast.Error, match="5023"), cluster.locked("starts", "x"):
                    pass
            assert [holders(name) for name in ("runs", "starts", "stopped")] == [0, 0, 0]

        c.cli("n1", "cluster", "update-level")
        assert lock("stopped", "--keep", "stopped", "--", "false")[0] == 1
        assert holders("stopped") == 1


def test_the_cluster_holds_guests_only_at_level_7() -> None:
    define = {"name": "vm", "xml": "<domain><name>mail</name></domain>"}
    with Mixed(1) as c, contextlib.closing(Client(c)) as client:
        client.ask("group.create", name="mail")
        client.ask("resource.create", name="vm", group="mail", type="vm",
                   properties={"Domain": "mail"})
        c.restart("n1", NEW)
        assert client.ask("guest.list") == {"guests": []}
        assert client.change("guest.define", **define) == INCOMPATIBLE
        assert client.change("guest.adopt", name="vm") == INCOMPATIBLE

        c.cli("n1", "cluster", "update-level")
        assert client.change("guest.define", **define, base=1) == REVISION_MISMATCH
