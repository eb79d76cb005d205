"""Examples of the manual that need a cluster, as they stand there."""

import re
import subprocess
import sys

from harness import TOP, Cluster, wait_for


def test_a_script_in_python():
    text = (TOP / "docs/api/calls.md").read_text()
    script = re.search(r"```python\n(.*?)```", text, re.S)[1]
    with Cluster(2) as c:
        c.cli("n1", "group", "create", "web")
        c.cli("n1", "resource", "create", "web/server", "--type", "dummy")
        c.cli("n1", "group", "online", "web", "--node", "n1", "--wait")
        here = script.replace("/run/holdfast/api.sock", str(c.socket("n1")))
        assert here != script
        done = subprocess.run([sys.executable, "-c", here], capture_output=True, text=True,
                              check=False, timeout=60)
        assert (done.stdout, done.stderr) == ("Online\n", "")
        wait_for(lambda: c.json("n1", "group", "show", "web")["owner"] == "n2")
