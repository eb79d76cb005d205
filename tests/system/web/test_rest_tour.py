"""The tour of docs/api/rest.md, run as it is printed there."""

import json
import os
import re
import subprocess

from console import TIMEOUT_S
from harness import TOP, wait_for
from ports import free_port


def test_curl_alone_does_the_tour(cluster):
    tour = re.search(r"```bash\n(.*?)```", (TOP / "docs/api/rest.md").read_text(), re.DOTALL)[1]
    tour = tour.replace("/tmp/c1", str(cluster.dir))
    tour = tour.replace("http.server 8000", f"http.server {free_port()} --bind 127.0.0.1")
    env = dict(os.environ, N1=cluster.web("n1").url, N2=cluster.web("n2").url, no_proxy="*")

    done = subprocess.run(["bash", "-ec", tour], cwd=TOP, env=env, text=True, capture_output=True,
                          timeout=4 * TIMEOUT_S)

    assert done.returncode == 0, done.stderr + done.stdout[-2000:]
    ends = [json.loads(line) for line in done.stdout.splitlines() if '"outcome"' in line]
    assert [(end["outcome"], end.get("state"), end.get("node")) for end in ends] == [
        ("done", "Online", None), ("done", "Offline", None), ("done", "Online", None),
        ("done", None, "n2")]

    def where_it_came_online():
        return [e["node"] for e in cluster.web("n3").get("/api/v1/events?limit=500").json
                if e["object"] == "group" and e["to"] == "Online" != e["from"]]
    wait_for(lambda: where_it_came_online() == ["n1", "n1", "n2", "n3", "n2"],
             describe=where_it_came_online)
