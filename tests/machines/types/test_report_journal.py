"""journald files the syslog lines of a resource under holdfastd's unit."""
import secrets

from hosts import cluster, wait_for


def test_a_report_that_withholds_the_logs_of_services_has_no_syslog_of_theirs() -> None:
    password = f"z{secrets.token_hex(8)}"
    report = "holdfast report --force --output /tmp/report; tar -xOzf /tmp/report"
    with cluster(1) as (n1,):
        n1.write("/srv/app", "#!/bin/sh\n{ echo says $PASSWORD; sleep 9999; } | logger\n", 0o755)
        n1.sh(f"""holdfast group create web
            holdfast resource create web/app --type process CommandLine=/srv/app \\
                Environment=PASSWORD={password}
            holdfast group online web --wait""")
        wait_for(lambda: f"says {password}" in n1.sh("journalctl -u holdfastd"), "it has logged")
        n1.sh("systemctl stop holdfastd")
        text = n1.sh(report)
        assert "holdfastd[" in text
        assert [line for line in text.splitlines() if password in line] == []
