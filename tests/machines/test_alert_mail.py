"""The mail of an alert leaves the unit of holdfast-web."""
import pathlib

import pytest
from machines import site, wait_for, why_not
from nodes import CONFIG, install_clone

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())

# A sendmail as Postfix has one: a setgid program writes into a spool that is closed to others.
SETUP = rf"""
systemd-sysusers
install -d -m 1730 -g mail /var/spool/drop
install -m 2755 -g mail /bin/dd /usr/local/sbin/drop
printf '#!/bin/sh\nexec drop of=/var/spool/drop/mail\n' >/usr/local/sbin/sendmail
mkdir -p /etc/holdfast/alert.d
printf '#!/bin/sh\nexec /usr/local/lib/holdfast/alerts/mail ops\n' >/etc/holdfast/alert.d/mail
chmod 755 /usr/local/sbin/sendmail /etc/holdfast/alert.d/mail
printf '[node]\nname = n1\n[web]\nalert_delay_ms = 100\n' >{CONFIG}
systemctl start holdfast-web
"""


def test_a_sendmail_may_change_its_group_and_write_its_spool(cloned: pathlib.Path) -> None:
    with site(1) as (n1,):
        install_clone(n1, cloned)
        n1.run("bash", "-euc", SETUP)
        mail = n1.path("/var/spool/drop/mail")
        wait_for(lambda: mail.exists() and "the daemon of n1 does not answer" in mail.read_text(),
                 "the mail is in the spool", 120)
