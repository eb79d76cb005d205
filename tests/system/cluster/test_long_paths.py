"""A data directory may have a path that is longer than the name of a Unix socket."""

import subprocess

import ports
import pytest
from harness import BIN, wait_for


@pytest.mark.parametrize("by_link", [False, True])
def test_node_runs_in_a_folder_with_a_long_path(tmp_path, by_link):
    deep = tmp_path / ("d" * 20) / ("e" * (60 if not by_link else 250))
    deep.mkdir(parents=True)
    data = tmp_path / "link" if by_link else deep
    if by_link:
        data.symlink_to(deep)
    conf, log = tmp_path / "conf", tmp_path / "log"
    conf.write_text(f"[node]\nname = n1\ndata = {data}\nsocket = {data}/api.sock\nlog = {log}\n"
                    "[fencing]\nself = none\n"
                    f"[cluster]\nname = x\npeers = n1=127.0.0.1:{ports.free_ports(1)[0]}\n")
    daemon = subprocess.Popen([BIN / "holdfastd", "--config", conf, "--foreground"])
    try:
        wait_for(lambda: log.exists() and "monitor ready" in log.read_text(),
                 describe=lambda: (deep / "monitor.log").read_text())
        holdfast = [BIN / "holdfast", "--socket", data / "api.sock"]
        wait_for(lambda: subprocess.run([*holdfast, "group", "create", "g"], check=False,
                                        capture_output=True).returncode == 0)
        subprocess.run([*holdfast, "resource", "create", "g/r", "--type", "process",
                        "CommandLine=exec sleep 1000"], check=True)
        subprocess.run([*holdfast, "group", "online", "g", "--wait"], check=True)
    finally:
        daemon.terminate()
        daemon.wait()
    assert not (deep / "monitor.pid").exists(), "the monitor has ended in order"
