"""What the nodes of docker-compose.yml can run, as their own user and as root."""

import json

import pytest
from waiting import wait_for

pytestmark = pytest.mark.docker
SCRIPT = """#!/bin/sh
case $1 in
online) touch /tmp/runs ;;
offline | terminate) rm -f /tmp/runs ;;
*) test -e /tmp/runs ;;
esac
"""


def states(project):
    return {group["name"]: group["state"]
            for group in json.loads(project.holdfast("--json", "group", "list"))
            if "@" not in group["name"]}


def test_the_user_can_change_on_existing_volumes(project):
    script = project.directory / "script"
    script.write_text(SCRIPT)
    script.chmod(0o755)
    override = project.directory / "override.yml"
    override.write_text(json.dumps({"services": {
        node: {"volumes": [f"{script}:/opt/script:ro"]} for node in ("n1", "n2", "n3")}}))
    project.compose("build", "n1")
    project.compose("-f", "docker-compose.yml", "-f", override, "up", "--detach")
    for words in (["group", "create", "web"], ["group", "create", "copies", "--copies", "2"],
                  ["group", "create", "foreign"],
                  ["resource", "create", "web/address", "--type", "address",
                   f"Address={project.compose('floating-ip').strip()}"],
                  ["resource", "create", "copies/script", "--type", "script",
                   "ScriptFilepath=/opt/script"],
                  ["resource", "create", "foreign/nobody", "--type", "process", "User=nobody",
                   "CommandLine=exec sleep 999"],
                  ["group", "online", "web", "--wait"], ["group", "online", "copies", "--wait"]):
        project.holdfast(*words)
    said = project.try_run("docker", "exec", f"{project.name}-n1", "holdfast", "cluster",
                           "validate").stdout
    assert "may not change to the user nobody, because it lacks CAP_SETUID: run it as root" in \
        " ".join(said.split())

    for user in ("root", "holdfast"):
        project.compose("up", "--detach", HOLDFAST_USER=user)
        wait_for(lambda: states(project), f"the groups run as {user}", 120,
                 until=lambda found: found["web"] == found["copies"] == "Online")
        assert project.run("docker", "exec", f"{project.name}-n1", "stat", "-c", "%U",
                           "/var/lib/holdfast/pid") == f"{user}\n"
        if user == "root":
            project.holdfast("group", "online", "foreign", "--wait")
            project.holdfast("group", "offline", "foreign", "--wait")
