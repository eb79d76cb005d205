"""A cluster as the tests of `export`, `plan` and `apply` use it."""
import json
import subprocess

from harness import BIN, Client


class Site:
    def __init__(self, cluster):
        self.cluster = cluster
        self.client = Client(cluster)

    def run(self, *args, text="", status=0):
        data = text if isinstance(text, bytes) else text.encode()
        done = subprocess.run([BIN / "holdfast", "--socket", self.cluster.socket("n1"), *args],
                              input=data, capture_output=True, timeout=120)
        out = (done.stdout + done.stderr).decode() if status else done.stdout.decode()
        assert done.returncode == status, (args, done.stdout.decode(), done.stderr.decode())
        return out

    def change(self, method, **params):
        assert self.client.change(method, **params) in (0, 997, 5024), (method, params)

    def apply(self, text, *options):
        """Also asserts that one apply is enough."""
        out = self.run("apply", "-", "--wait", *options, text=text)
        assert self.run("plan", "-", *options, text=text) == ""
        return out

    def plan(self, text, *options):
        return json.loads(self.run("plan", "-", "--json", *options, text=text, status=5))

    def states(self, group):
        return {r["name"]: r["state"] for r in self.client.group(group)["resources"]}

    def objects(self):
        return self.client.ask("cluster.digest")["objects"]
