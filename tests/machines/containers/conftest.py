"""Compose clusters for these tests, which tests/tools/docker-test runs. They need root, and
scripts/docker-engine. If HOLDFAST_IMAGE names an image of this tree, its layers are reused."""

import os
import secrets
import shlex
import subprocess

import pytest
from paths import TOP


class Project:
    """A project of Compose with an image of its own."""

    def __init__(self, directory):
        self.name = f"hf-test-{secrets.token_hex(4)}"
        self.directory = directory
        self.image = f"holdfast:{self.name}"
        self.variables = {name: value for name, value in os.environ.items()
                          if name == "HOLDFAST_BUILD_NETWORK" or not name.startswith("HOLDFAST_")}
        self.variables.update(COMPOSE_PROJECT_NAME=self.name, HOLDFAST_IMAGE=self.image)
        # The engine chooses the ports, since a cluster may come up beside others.
        self.variables.update({f"HOLDFAST_PORT_N{i}": "0" for i in (1, 2, 3)})

    def try_run(self, *words, **variables):
        done = subprocess.run([str(word) for word in words], env=self.variables | variables,
                              cwd=self.directory, capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL)
        print(f"$ {shlex.join(done.args)}\n{done.stderr[-6000:]}{done.stdout[-6000:]}")
        return done

    def run(self, *words, **variables):
        done = self.try_run(*words, **variables)
        assert done.returncode == 0, done.args
        return done.stdout

    def compose(self, *words, **variables):
        return self.run(TOP / "scripts/compose", *words, **variables)

    def holdfast(self, *words):
        return self.run("docker", "exec", f"{self.name}-n1", "holdfast", "--timeout", "90", *words)

    def remove(self):
        self.try_run(TOP / "scripts/faults", "--project", self.name, "heal", "frozen")
        self.try_run(TOP / "scripts/compose", "down", "--volumes", "--timeout", "0")
        # An image that another test has built keeps its layers by its own name.
        self.try_run("docker", "image", "rm", self.image, f"{self.image}-build")


@pytest.fixture
def project(tmp_path):
    made = Project(tmp_path)
    yield made
    made.remove()
