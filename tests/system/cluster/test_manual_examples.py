"""Examples of the manual that need a cluster, as they stand there."""

import os
import re
import subprocess
import sys

from harness import BIN, TOP, Cluster, wait_for


def test_a_script_in_python():
    text = (TOP / "docs/api/calls.md").read_text()
    script = re.search(r"```python\n(.*?)```", text, re.S)[1]
    with Cluster(2, secured=False) as c:
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/server", "--type", "dummy")
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        here = script.replace('"10.0.0.1", 7400', f'"127.0.0.1", {c.port("n1")}')
        assert here != script
        done = subprocess.run([sys.executable, "-c", here], capture_output=True, text=True,
                              check=False, timeout=60)
        assert (done.stdout, done.stderr) == ("Online\n", "")
        wait_for(lambda: c.json("n1", "group", "show", "web")["owner"] == "n2")


def test_a_monitoring_system_hears_of_what_is_urgent():
    text = (TOP / "docs/how-to/monitoring.md").read_text()
    line, = re.findall(r"^(holdfast --json cluster status \| jq .*)$", text, re.M)
    with Cluster(3) as c:
        env = dict(os.environ, PATH=f"{BIN}:{os.environ['PATH']}",
                   HOLDFAST_SOCKET=str(c.socket("n1")))

        def said():
            return subprocess.run(["sh", "-c", line], env=env, capture_output=True, text=True,
                                  check=True, timeout=60)

        wait_for(lambda: said().stdout == "")
        c.script("kill", "n3")
        wait_for(lambda: "node n3 has been Down" in said().stdout)
        c.script("kill", "n2")
        wait_for(lambda: "NO_QUORUM" in said().stderr)
