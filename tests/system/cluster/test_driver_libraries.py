"""A node lacks a type whose driver cannot load its shared libraries."""
import shutil
import subprocess

import pytest
from harness import BIN, Cluster, wait_for, wait_for_log

TYPE = "Virtual Machine"


@pytest.mark.parametrize("needed, unknown", [(b"libvirt.so.0", b"libnone.so.0"),
                                             (b"LIBVIRT_0.0.3", b"LIBNONE_0.0.3")],
                         ids=["library", "version"])
def test_a_type_is_missing_while_its_driver_cannot_load(tmp_path, needed, unknown):
    for program in ("holdfastd", "holdfast-monitor"):
        shutil.copy(BIN / program, tmp_path)
    (tmp_path / "drivers").mkdir()
    (tmp_path / "drivers/script").symlink_to(BIN / "drivers/script")

    def install(program):
        (tmp_path / "draft").write_bytes(program)
        (tmp_path / "draft").chmod(0o755)
        (tmp_path / "draft").rename(tmp_path / "drivers/vm")

    def listed(name):
        done = cluster.cli("n1", "type", "list", check=False)
        return next((line for line in done.stdout.splitlines() if line.startswith(name)), "")

    driver = (BIN / "drivers/vm").read_bytes()
    assert needed + b"\0" in driver
    install(driver.replace(needed + b"\0", unknown + b"\0"))
    with Cluster(1) as cluster:
        cluster.script("stop", "n1")
        config = cluster.dir / "n1/holdfast.conf"
        with subprocess.Popen([tmp_path / "holdfastd", "--config", config]) as daemon:
            try:
                wait_for(lambda: " n1 " in listed("File System"))  # Its driver is not there.
                assert " n1 " in listed(TYPE) and " n1 " not in listed("Generic Script")
                assert cluster.json("n1", "type", "show", "vm")["missing_on"] == ["n1"]
                wait_for_log(cluster.dir / "n1/log", unknown.decode())

                install(driver)
                wait_for(lambda: cluster.json("n1", "type", "show", "vm")["nodes"] == ["n1"])
            finally:
                daemon.terminate()
