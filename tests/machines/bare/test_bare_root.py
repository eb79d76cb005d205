"""The README's two commands, on a Debian that has only make and sudo. They need a mirror."""
import re
import shutil
import tempfile

import pytest
from demo_output import assert_shows_the_guest, output_of
from machines import why_not
from paths import TOP

pytestmark = [pytest.mark.skipif(why_not() != "", reason=why_not()),
              pytest.mark.skipif(not shutil.which("debootstrap"), reason="needs debootstrap")]


@pytest.mark.parametrize("account", ["root", "user"])
@pytest.mark.parametrize("codename", ["bookworm", "trixie"])
def test_the_two_commands(codename: str, account: str) -> None:
    """Debian 12 has make 4.3, and 13 has make 4.4. /tmp may be too small, or mounted nodev."""
    with tempfile.TemporaryDirectory(prefix="holdfast-bare-", dir="/var/tmp") as directory:
        run, test = (output_of(TOP / "tests/machines/bare/bare-root", f"{directory}/root", codename,
                               account, target) for target in ("run", "test"))
    assert re.search(r"(?s)going to install these packages.* libvirt-daemon\b", run)
    assert_shows_the_guest(run)
    assert re.search(r"(?m)^steps: [1-9]\d* passed, \d+ flaky, 0 failed$", test)
    assert account == "root" or re.search(r"(?m)^LEFT OUT .*\broot\b", test)
