"""The README's two commands, on a Debian that has only make and sudo. They need a mirror."""
import re
import shutil
import subprocess
import tempfile

import pytest
from demo_output import assert_shows_the_guest, output_of
from machines import why_not
from paths import TOP

pytestmark = [pytest.mark.skipif(why_not() != "", reason=why_not()),
              pytest.mark.skipif(not shutil.which("debootstrap"), reason="needs debootstrap")]
BARE_ROOT = TOP / "tests/machines/bare/bare-root"


@pytest.mark.parametrize("account", ["root", "user"])
@pytest.mark.parametrize("codename", ["bookworm", "trixie", "forky"])
def test_the_two_commands(codename: str, account: str) -> None:
    """Debian 12 has make 4.3, 13 has make 4.4, and 14 has GCC 16. /tmp may be too small, or mounted
    nodev."""
    compiler = "none" if codename == "forky" else "conda"
    if compiler == "conda" and not shutil.which("micromamba"):
        pytest.skip("needs micromamba")
    with tempfile.TemporaryDirectory(prefix="holdfast-bare-", dir="/var/tmp") as directory:
        run, test = (output_of(BARE_ROOT, f"{directory}/root", codename, compiler, account, target)
                     for target in ("run", "test"))
        daemon = output_of("readelf", "--dynamic", f"{directory}/root/src/build/release/holdfastd")
    assert "libc.so.6" in daemon and not re.search("R(UN)?PATH|libgcc", daemon)
    assert re.search(r"(?s)going to install these packages.* libvirt-daemon\b", run)
    assert_shows_the_guest(run)
    assert re.search(r"(?m)^steps: [1-9]\d* passed, \d+ flaky, 0 failed$", test)
    assert account == "root" or re.search(r"(?m)^LEFT OUT .*\broot\b", test)


def test_the_two_commands_refuse_what_debian_12_has() -> None:
    with tempfile.TemporaryDirectory(prefix="holdfast-bare-", dir="/var/tmp") as directory:
        for compiler, reason in ("none", "apt's GCC is older"), ("debian", "cc is GCC 12"):
            for target in "run", "test":
                done = subprocess.run([BARE_ROOT, f"{directory}/root", "bookworm", compiler, "user",
                                       target], text=True, capture_output=True, check=False)
                assert done.returncode != 0 and reason in done.stderr, done.stderr
                assert done.stderr.count("scripts/deps:") == 1 and "  CC " not in done.stdout
