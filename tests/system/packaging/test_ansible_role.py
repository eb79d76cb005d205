"""The text of the Ansible role. tests/machines/test_ansible.py runs it."""
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from paths import TOP

ROLE = TOP / "packaging/ansible/roles/holdfast"


@pytest.mark.skipif(not shutil.which("ansible-lint"), reason="needs ansible-lint")
@pytest.mark.long
def test_ansible_lint_passes(tmp_path: pathlib.Path) -> None:
    shutil.copytree(ROLE, tmp_path / "roles/holdfast")  # The linter leaves caches behind.
    done = subprocess.run(
        ["ansible-lint", "--offline", "--strict", "--profile=production", "--nocolor",
         "--enable-list=only-builtins", "roles/holdfast"],
        cwd=tmp_path, env={"PATH": os.environ["PATH"], "HOME": str(tmp_path), "LC_ALL": "C.UTF-8"},
        stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_every_variable_is_documented() -> None:
    def variables(file: str) -> list[str]:
        return re.findall(r"^ *(holdfast_\w+):", (ROLE / file).read_text(), re.M)

    assert variables("defaults/main.yml") == variables("meta/argument_specs.yml") != []
