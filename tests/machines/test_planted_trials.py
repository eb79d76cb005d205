"""Each judge of the trials fails when a fault is planted for it in a real cluster. Without the
planted fault, each of these trials is one that the judge passes."""

import pytest
from chaos_runner.trials import catalog, images
from chaos_runner.trials.archive import DATA
from chaos_runner.trials.judges import judge
from chaos_runner.trials.lab import REPOSITORY
from chaos_runner.trials.line import parse
from chaos_runner.trials.play import Play
from machines import why_not
from waiting import wait_for

pytestmark = pytest.mark.skipif(why_not() != "", reason=why_not())

# The rule, the trial, and the commands that run on n1 just before its event.
PLANTED = [
    ("no-loss", "disk-db: power-cut owner",
     """runuser -u postgres -- psql -c "ALTER SYSTEM SET synchronous_commit = off" \\
            -c "ALTER SYSTEM SET wal_writer_delay = '10s'" -c "SELECT pg_reload_conf()"
        sleep 3"""),
    ("never-two", "nginx: move",
     "ip address add 10.99.0.80/32 dev lo; holdfast resource set ip ProbeTime=0"),
    ("served", "nginx: crash owner", "holdfast resource set nginx RestartAction=none"),
    ("served/budget", "nginx: power-cut owner",
     "holdfast resource set nginx TerminateBudget=45s; holdfast resource restart nginx --wait"),
    ("served/aftershock", "nginx: crash owner",
     "holdfast resource set nginx RestartAction=restart RetryPeriodOnFailure=never"),
    ("truthful", "nginx: closed-udp other",
     "nft 'table inet no { chain in { type filter hook input priority 0; tcp dport 80 drop; }; }'"),
    ("truthful/healed", "nginx: move", "holdfast cluster maintenance on"),
    ("truthful/exit", "nginx: offline",
     "printf '#!/bin/sh\\ncase $* in *offline*) ;; *) exec /usr/bin/holdfast \"$@\" ;; esac' "
     ">/usr/local/bin/holdfast; chmod +x /usr/local/bin/holdfast"),
    ("foreseen", "nginx: power-cut owner", "holdfast node pause n2"),
    ("no-harm", "nginx: apply", "holdfast resource restart nginx --wait"),
]


@pytest.mark.parametrize("rule, line, commands", [
    pytest.param(rule, line, commands, id=rule,
                 marks=pytest.mark.long if rule == "served/budget" else pytest.mark.explore)
    for rule, line, commands in PLANTED])
def test_the_judge_finds_its_planted_fault(rule, line, commands, tmp_path):
    trial = parse(line)
    play = Play(trial, images.provide([trial.workload])[trial.workload], tmp_path)
    play.plant = lambda: play.lab.hosts[0].sh(commands)
    record = play.run()
    findings = judge(record, catalog.budget_of(trial, record))
    print(findings, (tmp_path / "transcript").read_text())
    assert rule in [finding.rule for finding in findings]


@pytest.mark.explore
def test_the_restore_finds_a_hole_in_the_archive(tmp_path):
    trial = parse("postgresql: apply")
    play = Play(trial, images.provide([trial.workload])[trial.workload], tmp_path)

    def remove_a_segment():
        primary = play.scene.owner()
        segment = play.workload.archive.switch_segment(primary)
        wait_for(lambda: primary.succeeds(
            f"test -e {DATA}/pg_wal/archive_status/{segment}.done"), "it is archived", 120)
        primary.sh(f"rm {REPOSITORY}/archive/db/*/*/{segment}-*")
    play.plant = remove_a_segment
    record = play.run()
    print((tmp_path / "transcript").read_text())
    assert "no-loss" in [f.rule for f in judge(record, catalog.budget_of(trial, record))]
    loss, = record.losses
    assert loss.startswith("after a restore from the archive") and "commits are gone" in loss
