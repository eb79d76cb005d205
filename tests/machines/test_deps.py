"""scripts/deps with the real apt and systemd, on a machine whose owner runs a service.

The packages are made here. `spin` stands for any package that a target needs: it brings a service,
and needs a newer version of `owners`, which has the owner's service.
"""
import shutil
from collections.abc import Iterator

import pytest
from machines import Machine, site, why_not
from paths import TOP

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(why_not() != "", reason=why_not())]

DEPS = TOP / "scripts/deps"
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
# What debhelper's scripts do for a unit, and the ways in which scripts by hand restart one.
POSTINST = """#!/bin/sh -e
if deb-systemd-helper --quiet was-enabled NAME.service; then
    deb-systemd-helper enable NAME.service
else
    deb-systemd-helper update-state NAME.service
fi
systemctl daemon-reload
deb-systemd-invoke restart NAME.service
if [ -n "$2" ] && systemctl --quiet is-active NAME.service; then
    invoke-rc.d NAME restart
    systemctl try-restart NAME.service
fi
"""


def publish(machine: Machine, name: str, version: int, *fields: str) -> None:
    """Makes a package, and apt's list of all that were made."""
    top = f"/srv/{name}-{version}"
    files = {
        "DEBIAN/control": "\n".join([f"Package: {name}", f"Version: {version}", "Architecture: all",
                                     "Maintainer: nobody", "Description: a test", *fields, ""]),
        "DEBIAN/postinst": POSTINST.replace("NAME", name),
        f"usr/lib/systemd/system/{name}.service": UNIT,
        f"usr/bin/{name}": "#!/bin/sh\n"}
    for file, text in files.items():
        path = machine.path(f"{top}/{file}")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
    machine.run("sh", "-ec", f"dpkg-deb -Znone --build {top} /srv/apt; cd /srv/apt; "
                             "dpkg-scanpackages --multiversion . >Packages")


def state(machine: Machine, name: str) -> dict[str, str]:
    said = machine.run("systemctl", "show", "-p", "ActiveState,UnitFileState,InvocationID", name)
    return dict(line.split("=") for line in said.split())


@pytest.fixture(name="machine")
def owners_machine() -> Iterator[Machine]:
    with site(1) as (machine,):
        machine.run("sh", "-ec", """
            rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/*
            mkdir -p /srv/apt /var/lib/apt/lists/partial
            echo 'deb [trusted=yes] file:/srv/apt ./' >/etc/apt/sources.list
            ! command -v spin || dpkg --purge spin""")
        shutil.copy(DEPS, machine.path("/srv/deps"))
        publish(machine, "owners", 1)
        machine.run("dpkg", "--install", "/srv/apt/owners_1_all.deb")
        yield machine


def test_no_service_is_started_restarted_or_enabled(machine: Machine) -> None:
    before = state(machine, "owners")
    assert (before["ActiveState"], before["UnitFileState"]) == ("active", "enabled")
    publish(machine, "owners", 2)
    publish(machine, "spin", 1, "Depends: owners (>= 2)")

    said = machine.run("/srv/deps", "--model")
    assert "with apt:\n    spin\n" in said and "upgrades them:\n    owners\n" in said
    assert machine.run("dpkg-query", "-Wf", "${Version}", "owners") == "2"
    assert state(machine, "owners") == before
    idle = {"ActiveState": "inactive", "UnitFileState": "disabled", "InvocationID": ""}
    assert state(machine, "spin") == idle

    # An upgrade by the owner does not enable it, either.
    publish(machine, "spin", 2)
    machine.run("dpkg", "--install", "/srv/apt/spin_2_all.deb")
    assert state(machine, "spin") == idle


def test_a_package_that_was_removed_does_not_come_back_enabled(machine: Machine) -> None:
    publish(machine, "spin", 1)
    machine.run("sh", "-ec", "dpkg --install /srv/apt/spin_1_all.deb; systemctl stop spin; "
                             "dpkg --remove spin")
    machine.run("/srv/deps", "--model")
    machine.run("systemctl", "daemon-reload")
    assert state(machine, "spin")["UnitFileState"] == "disabled"


def test_a_lost_terminal_starts_no_service(machine: Machine) -> None:
    """The package's preinst sends the signal, so that it comes between unpacking and postinst."""
    preinst = machine.path("/srv/spin-1/DEBIAN/preinst")
    preinst.parent.mkdir(parents=True)
    preinst.write_text('#!/bin/sh\nkill -HUP "$(cat /srv/pid)"; sleep 1\n')
    preinst.chmod(0o755)
    publish(machine, "spin", 1)
    machine.run("sh", "-c", "echo $$ >/srv/pid; exec env --default-signal=HUP /srv/deps --model")
    assert state(machine, "spin") == {"ActiveState": "inactive", "UnitFileState": "disabled",
                                      "InvocationID": ""}


def test_no_package_is_removed(machine: Machine) -> None:
    publish(machine, "spin", 1, "Conflicts: owners")
    done = machine.try_run("/srv/deps", "--model")
    assert done.returncode == 1 and "would have to remove a package" in done.stderr, done
    assert "owners" in done.stderr
    assert state(machine, "owners")["ActiveState"] == "active"
    assert not machine.path("/usr/bin/spin").exists()
