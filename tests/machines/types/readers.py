"""Everything that a user with the role `read` can fetch from a node, and the replicated state."""
import contextlib
import json
import re
import time
from collections.abc import Iterator

from console import Web
from hosts import DATA, SOCKET, Host
from paths import TOP

READ_CALLS = set(re.findall(r'^CALL\("([\w.]+)", READ,', (TOP / "api/calls.def").read_text(), re.M))
ROUTES = re.findall(r'\bGET\("([^"]+)"', (TOP / "clients/web/rest/endpoints.c").read_text())
# Makes the calls of a file, and prints the replies with the notifications between them.
CALLER = f"""import json, msgpack, socket
node = socket.socket(socket.AF_UNIX)
node.connect("{SOCKET}")
messages = msgpack.Unpacker(node.makefile("rb", 0), strict_map_key=False)
for number, (method, params) in enumerate(json.load(open("/tmp/calls.json"))):
    node.sendall(msgpack.packb([0, number, method, params]))
    for message in messages:
        is_reply = message[:2] == [1, number]
        print("failed" if is_reply and message[2] else "got", method, message)
        if is_reply:
            break
"""
AS_READER = ("runuser", "-u", "daemon", "--")


class Reader:
    def __init__(self, node: Host, web: Web):
        self.node, self.web = node, web
        self.alerts = web.dir / "alerts"

    def holdfast(self, *words: str) -> str:
        done = self.node.machine.try_run(*AS_READER, "holdfast", *words)
        return done.stdout + done.stderr

    def objects(self, group: str) -> dict[str, list[dict]]:
        """The parameters of the calls that need some."""
        shown = self.node.ask("group", "show", group)
        resources = [r["name"] for r in self.node.ask("resource", "list")]
        resources += [f"{r['name']}@{self.node.name}" for r in shown["resources"]]
        interfaces = self.node.ask("node", "list")[0]["interfaces"]
        stories = self.web.get("/api/v1/stories").json
        events = self.web.get("/api/v1/events?limit=200").json
        return {
            "node.get": [{"name": self.node.name}],
            "group.get": [{"name": group}],
            "resource.get": [{"name": name} for name in resources],
            "type.get": [{"name": r["type"]} for r in shown["resources"]],
            "network.get": [{"name": n["name"]} for n in self.node.ask("network", "list")],
            "interface.get": [{"name": i["name"] if isinstance(i, dict) else i}
                              for i in interfaces],
            "operation.get": [{"id": e["index"], "ended": True} for e in events],
            "stories.get": [{"id": story["id"]} for story in stories],
            "why.get": [{"name": name} for name in (group, self.node.name, *resources)],
            "history.get": [{"index": e["index"]} for e in events[-10:]]
            + [{"time_ms": int(time.time() * 1000)}],
            "whatif.run": [{"steps": [{"method": f"group.{verb}", "name": group}]}
                           for verb in ("online", "offline")],
            "registry.get": [{"key": "", "data": True}, {"key": "Holdfast\\Alerts", "data": True}],
            "registry.read": [{"reads": []}],
            "events.follow": [{"since": 0}],
        }

    def calls(self, objects: dict[str, list[dict]]) -> str:
        calls = [(method, params) for method in sorted(READ_CALLS)
                 for params in objects.get(method, [{}])]
        self.node.write("/tmp/calls.json", json.dumps(calls))
        said = self.node.machine.run(*AS_READER, "/usr/bin/python3", "-c", CALLER)
        unanswered = READ_CALLS - set(re.findall(r"^got (\S+) \[1,", said, re.M))
        assert unanswered <= {"stories.get"}, re.findall("^failed .*", said, re.M)
        return said

    def rest(self, group: str, objects: dict[str, list[dict]]) -> str:
        paths = ["/metrics", f"/api/v1/why/group/{group}"]
        for route in ROUTES:
            noun = route.split("/")[1]
            given = objects.get(f"{noun}.get") or objects.get(f"{noun[:-1]}.get") or [{}]
            paths += {"/api/v1" + re.sub(r"{(\w+)}", lambda m, p=params: str(p.get(m[1])), route)
                      for params in given[-20:]}
        answers = [self.web.get(path.replace(" ", "%20")) for path in paths]
        assert answers[0].status == answers[1].status == 200, answers[:2]
        return "".join(answer.text for answer in answers)

    def state(self) -> str:
        files = [f for f in self.node.path(DATA).glob("raft/**/*") if f.is_file()]
        found = b""
        for file in files:
            with contextlib.suppress(FileNotFoundError):  # A segment is renamed when it is full.
                found += file.read_bytes().rstrip(b"\0")
        return found.decode("latin-1")

    def fetch_all(self, group: str) -> dict[str, str]:
        objects = self.objects(group)
        found = {"calls": self.calls(objects), "REST": self.rest(group, objects),
                 "why": self.holdfast("why", group), "state": self.state()}
        assert all(group in text for text in found.values())
        return {**found, "alerts": self.alerts.read_text()}


@contextlib.contextmanager
def reader_of(node: Host) -> Iterator[Reader]:
    node.holdfast("access", "grant", "uid:1", "--read")
    web = Web(None, node.name, anonymous="read", alert_delay_ms=100, alert_severity="notice")
    web.socket = node.path(SOCKET)
    reader = Reader(node, web)
    reader.alerts.touch()
    (web.dir / "alert.d").mkdir()
    (web.dir / "alert.d/keep").write_text(f"#!/bin/sh\ncat >>{reader.alerts}\n")
    (web.dir / "alert.d/keep").chmod(0o755)
    with web:
        yield reader
