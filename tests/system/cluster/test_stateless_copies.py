"""Copies that run on without a lease."""

import contextlib
import os
import signal
from pathlib import Path

import pytest
from harness import ROOMY_LEASE_MS, Cluster, wait_for, wait_for_log


class Sleepers:
    """Processes that note each of their starts, in a file NAME-NODE."""

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self.cluster, self.directory = cluster, directory

    def create(self, group: str, name: str) -> None:
        own = f"{name}-$HOLDFAST_NODE"
        self.cluster.cli(
            "n1", "resource", "create", f"{group}/{name}", "--type", "process",
            f"CommandLine=mkdir -p {own}.d; echo $$ >>{own}; cd {own}.d; exec sleep 1000",
            f"CurrentDirectory={self.directory}", f"ReadyCommand=test -s {own}")

    def starts(self, name: str) -> int:
        return len((self.directory / name).read_text().split())

    def is_running(self, name: str) -> bool:
        """Services may be in a PID namespace, so their directory identifies them."""
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):  # The process may end at any time.
                if os.readlink(f"/proc/{pid}/cwd") == str(self.directory / f"{name}.d"):
                    return True
        return False


@pytest.mark.safety
def test_a_copy_continues_without_a_lease_and_is_adopted_or_stopped(tmp_path: Path) -> None:
    def copy(name: str) -> tuple[str, bool]:
        found = c.json("n1", "resource", "show", name)
        return found["state"], found["may_still_run"]

    with Cluster() as c:
        sleepers = Sleepers(c, tmp_path)
        is_running = sleepers.is_running
        c.cli("n1", "cluster", "set", "QuarantineThreshold=0")
        for name, action in (("kept", "continue"), ("dropped", "continue"), ("leased", "stop")):
            c.cli("n1", "group", "create", f"{name}-set", "--copies", "all")
            sleepers.create(f"{name}-set", name)
            c.cli("n1", "group", "online", f"{name}-set", "--wait")
            c.cli("n1", "resource", "set", name, f"LeaseLossAction={action}")
        assert "continue" in c.cli("n3", "group", "show", "kept-set").stdout
        refused = c.cli("n1", "group", "set", "kept-set", "Copies=2", check=False)
        assert "rules out a limit of copies" in refused.stderr

        daemon = c.pid("n3")
        os.kill(daemon, signal.SIGSTOP)
        try:
            wait_for(lambda: copy("kept@n3") == ("Offline", True))
            wait_for(lambda: not is_running("leased-n3"))
            assert copy("leased@n3") == ("Offline", False)
            offline = c.cli("n1", "group", "offline", "dropped-set", "--wait", check=False)
            assert offline.returncode != 0 and "aborted: the lease of n3 expired" in offline.stderr
            assert copy("dropped") == ("Offline", True)
            assert is_running("kept-n3") and is_running("dropped-n3")
            refused = c.cli("n1", "resource", "delete", "dropped", check=False)
            assert "dropped@n3 may still run on n3" in refused.stderr
        finally:
            os.kill(daemon, signal.SIGCONT)
        wait_for(lambda: copy("kept@n3") == ("Online", False))
        wait_for(lambda: copy("dropped") == ("Offline", False))
        assert not is_running("dropped-n3")

        c.end_daemon("n3")  # The next daemon knows only what the monitor says.
        wait_for(lambda: copy("kept@n3") == ("Offline", True))
        c.script("start", "n3")
        wait_for(lambda: copy("kept@n3") == ("Online", False))
        wait_for_log(c.dir / "n3" / "monitor.log", "is adopted")
        assert sleepers.starts("kept-n3") == 1 and is_running("kept-n3")

        monitor = int((c.dir / "n3" / "monitor.pid").read_text())
        c.end_daemon("n3")
        wait_for(lambda: copy("kept@n3") == ("Offline", True))
        os.kill(monitor, signal.SIGKILL)  # Nothing could ever stop the copy after this.
        wait_for(lambda: not is_running("kept-n3"))


@pytest.mark.parametrize("with_leased", [False, True], ids=["alone", "beside-a-leased-copy"])
def test_a_copy_outlasts_a_shutdown_that_ends_the_quorum(tmp_path: Path, with_leased: bool) -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        sleepers = Sleepers(c, tmp_path)
        for name, action in (("kept", "continue"), ("leased", "stop"))[:1 + with_leased]:
            c.cli("n1", "group", "create", f"{name}-set", "--copies", "all")
            sleepers.create(f"{name}-set", name)
            c.cli("n1", "resource", "set", name, f"LeaseLossAction={action}", "RestartAction=0")
            c.cli("n1", "group", "online", f"{name}-set", "--wait")
        c.script("stop", "n3")
        c.script("stop", "n2")
        assert sleepers.is_running("kept-n1") and not sleepers.is_running("leased-n1")

        c.script("start", "n2")
        for name in ("kept", "leased")[:1 + with_leased]:
            c.cli("n2", "wait", "resource", f"{name}@n1", "online")
            wait_for(lambda name=name: sleepers.is_running(f"{name}-n1"), 60)
        assert sleepers.starts("kept-n1") == 1


def test_no_copy_is_spared_if_a_group_would_wait_for_fencing_instead(tmp_path: Path) -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        sleepers = Sleepers(c, tmp_path)
        c.cli("n1", "group", "create", "kept-set", "--copies", "all")
        sleepers.create("kept-set", "kept")
        c.cli("n1", "resource", "set", "kept", "LeaseLossAction=continue")
        c.cli("n1", "group", "online", "kept-set", "--wait")
        c.cli("n1", "group", "create", "shop")
        sleepers.create("shop", "app")
        c.cli("n1", "group", "online", "shop", "--node", "n1", "--wait")
        c.cli("n1", "cluster", "set", "FencingRequired=on")
        for node in ("n3", "n2", "n1"):
            c.script("stop", node)
        for node in ("n2", "n3"):
            c.script("start", node, "--no-wait")
        wait_for(lambda: sleepers.is_running("app-n2") or sleepers.is_running("app-n3"), 120)


def test_a_copy_is_stopped_gracefully_by_a_daemon_that_has_started_without_quorum(
        tmp_path: Path) -> None:
    with Cluster(lease_ms=ROOMY_LEASE_MS) as c:
        c.cli("n1", "group", "create", "proxies", "--copies", "all")
        c.cli("n1", "resource", "create", "proxies/proxy", "--type", "process",
              "CommandLine=trap 'touch stopped-$HOLDFAST_NODE; exit' TERM; "
              "touch started-$HOLDFAST_NODE; while sleep 0.1; do :; done",
              f"CurrentDirectory={tmp_path}", "ReadyCommand=test -e started-$HOLDFAST_NODE",
              "LeaseLossAction=continue")
        c.cli("n1", "group", "online", "proxies", "--wait")
        for node in ("n2", "n3", "n1"):
            c.end_daemon(node)
        c.script("start", "n1", "--no-wait")
        wait_for(lambda: c.cli("n1", "cluster", "status", "--stale", check=False).stdout)
        assert not (tmp_path / "stopped-n1").exists()
        c.script("stop", "n1")
        assert (tmp_path / "stopped-n1").exists()


def test_the_resources_of_a_set_continue_and_restart_together(tmp_path: Path) -> None:
    def is_online(name: str) -> bool:
        return bool(c.json("n1", "group", "show", f"{name}-set@n3")["state"] == "Online")

    sets = ("whole", "renewed", "pruned", "spoilt")
    with Cluster() as c:
        sleepers = Sleepers(c, tmp_path)
        c.cli("n1", "cluster", "set", "QuarantineThreshold=0")
        for name in sets:
            c.cli("n1", "group", "create", f"{name}-set", "--copies", "all")
            sleepers.create(f"{name}-set", name)
            sleepers.create(f"{name}-set", f"{name}2")
            c.cli("n1", "resource", "depend", f"{name}2", "--on", name)
            if name != "whole":
                c.cli("n1", "resource", "set", name, "LeaseLossAction=continue")
            if name in ("renewed", "spoilt"):
                c.cli("n1", "resource", "set", f"{name}2", "LeaseLossAction=continue")
            c.cli("n1", "group", "online", f"{name}-set", "--wait")
        # Each of these changes decides about another resource, too.
        for name in ("whole", "whole2"):
            c.cli("n1", "resource", "set", name, "LeaseLossAction=continue")
        c.cli("n1", "resource", "offline", "pruned2", "--wait")
        c.cli("n1", "resource", "delete", "pruned2")
        c.cli("n1", "resource", "set", "spoilt2", "LeaseLossAction=stop")
        c.cli("n3", "group", "list")  # A read waits until n3 has applied all changes.

        daemon = c.pid("n3")
        os.kill(daemon, signal.SIGSTOP)
        try:
            wait_for(lambda: not any(is_online(name) for name in sets))
            wait_for(lambda: not sleepers.is_running("spoilt2-n3"))
            wait_for(lambda: not sleepers.is_running("spoilt-n3"))
            c.cli("n1", "resource", "set", "renewed", "Environment=EDITION=2")
        finally:
            os.kill(daemon, signal.SIGCONT)
        wait_for(lambda: all(is_online(name) for name in sets))
        expected = {"whole": 1, "whole2": 1, "pruned": 1, "renewed": 2, "renewed2": 2}
        assert {name: sleepers.starts(f"{name}-n3") for name in expected} == expected
