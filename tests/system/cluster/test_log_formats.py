"""log_format: lines of JSON, and entries of a real journal that runs in namespaces of its own."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess

import pytest

from harness import BIN, Client, Cluster, wait_for, wait_for_log

PATIENT_MS = 60000
GROUP = 'w"e\\b ü'
JOURNALD = "/lib/systemd/systemd-journald"
# The journal gets an empty /run, keeps its entries there, and leaves the kernel's logs alone.
OWN_JOURNAL = f"""mount -t tmpfs none /run && mkdir -p /run/systemd/journald.conf.d &&
printf '[Journal]\\nStorage=volatile\\nReadKMsg=no\\nAudit=\\nRateLimitBurst=0\\n' \\
    >/run/systemd/journald.conf.d/own.conf && SYSTEMD_LOG_TARGET=null exec {JOURNALD}"""
needs_journal = pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists(JOURNALD),
                                   reason="needs root and systemd-journald")


def restart_with(c, log_format):
    c.script("stop", "n1")
    conf = c.dir / "n1" / "holdfast.conf"
    conf.write_text(conf.read_text().replace("[node]\n", f"[node]\nlog_format = {log_format}\n"))
    for name in ("log", "monitor.log"):
        (c.dir / "n1" / name).unlink()
    c.script("start", "n1")


def run_group(c, name=GROUP, resource="server"):
    c.cli("n1", "group", "create", name)
    c.cli("n1", "resource", "create", f"{name}/{resource}", "--type", "dummy")
    c.cli("n1", "group", "online", name)


def test_every_line_of_daemon_and_monitor_is_json_and_transitions_have_fields():
    with Cluster(1, lease_ms=PATIENT_MS) as c:
        restart_with(c, "json")
        run_group(c)
        for name, program in (("log", "holdfastd"), ("monitor.log", "holdfast-monitor")):
            log = c.dir / "n1" / name
            wait_for_log(log, "server: OnlinePending -> Online")
            lines = [json.loads(line) for line in log.read_text().split("\n")[:-1]]
            assert {(x["program"], x["source"]) for x in lines} == {(program, "n1")}
            line = next(x for x in lines if " -> OnlinePending" in x["message"])
            started = next(e for e in c.json("n1", "events") if e["to"] == "OnlinePending")
            assert [line[key] for key in ("level", "group", "resource", "node", "index")] == [
                "info", GROUP, "server", "n1", started["index"]]


def test_a_wrong_format_is_refused_in_the_file_and_as_an_argument(tmp_path):
    conf = tmp_path / "holdfast.conf"
    good = (f"[cluster]\nname = c\npeers = n1=127.0.0.1:1\n"
            f"[node]\nname = n1\ndata = {tmp_path}\nsocket = {tmp_path}/api.sock\n")
    for text, option, status in ((good + "log_format = xml\n", "--check", 78),
                                 (good, "--log-format=xml", 2)):
        conf.write_text(text)
        done = subprocess.run([BIN / "holdfastd", "--config", conf, option], text=True,
                              capture_output=True, timeout=60)
        assert done.returncode == status and '"text", "json" or "journal"' in done.stderr


@contextlib.contextmanager
def own_journal():
    with subprocess.Popen(["unshare", "--mount", "--net", "sh", "-c", OWN_JOURNAL]) as journald:
        try:
            proc = pathlib.Path(f"/proc/{journald.pid}")
            wait_for(lambda: (proc / "comm").read_text().startswith("systemd-journal"))
            wait_for((proc / "root/run/systemd/journal/socket").exists)
            yield journald
        finally:
            journald.kill()


@needs_journal
def test_the_journal_finds_a_group_and_holds_up_nothing_when_it_hangs_or_is_gone():
    with own_journal() as journald, Cluster(1, lease_ms=PATIENT_MS) as c:
        c.mounts = ["nsenter", "--mount", "--target", str(journald.pid)]

        def entries(*matches):
            found = subprocess.run([*c.mounts, "journalctl", "-D", "/run/log/journal", "-o", "json",
                                    *matches], text=True, capture_output=True).stdout
            return [json.loads(line) for line in found.splitlines()]

        try:
            restart_with(c, "journal")
            run_group(c)
            run_group(c, "mail", "smtp")
            for program in ("holdfastd", "holdfast-monitor"):
                found = wait_for(lambda: [
                    e for e in entries(f"HOLDFAST_GROUP={GROUP}", f"SYSLOG_IDENTIFIER={program}")
                    if "server: OnlinePending -> Online" in e["MESSAGE"]])
                assert [(e["HOLDFAST_RESOURCE"], e["HOLDFAST_NODE"], e["PRIORITY"])
                        for e in found] == [("server", "n1", "6")]
            assert not any("smtp" in e["MESSAGE"] for e in entries(f"HOLDFAST_GROUP={GROUP}"))
            assert (c.dir / "n1" / "log").read_text() == ""

            journald.send_signal(signal.SIGSTOP)
            with contextlib.closing(Client(c)) as client:
                for i in range(1500):  # More than the journal's socket and the pipe hold.
                    assert client.change("group.create", name=f"{i:0255}") == 0
        finally:
            c.mounts = []
        journald.kill()
        wait_for_log(c.dir / "n1" / "log", " INFO n1 state: [")
        wait_for(lambda: c.cli("n1", "group", "offline", "mail") and
                 c.cli("n1", "group", "online", "mail") and
                 "log lines are missing here" in (c.dir / "n1" / "log").read_text())
        assert "\x1f" not in (c.dir / "n1" / "log").read_text()
