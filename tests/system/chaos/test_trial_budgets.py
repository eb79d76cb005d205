"""The budgets for a trial's summed gaps, on synthetic records."""

import dataclasses

import pytest
from chaos.gaps import Span, find_gaps
from chaos_runner.trials import catalog
from chaos_runner.trials.budget import Budget, budget_for, estimate, retry_delay
from chaos_runner.trials.exemptions import Exemption
from chaos_runner.trials.judges import judge
from chaos_runner.trials.line import parse
from chaos_runner.trials.record import Answer, Duty, Record

FIRST_EVENT = 10


def record(gaps, duties=(), healed=100):
    """The client is answered four times a second, but for the gaps."""
    times = [quarter / 4 for quarter in range(4 * (healed + 30))]
    return Record("", [], 20, healed=healed, aftershock=healed + 15, ended=healed + 30,
                  answers=[Answer(at, at, "n1") for at in times
                           if not any(start < at < end for start, end in gaps)],
                  duties=[Duty(0, None, ""), *(Duty(at, why, "") for at, why in duties)])


def rules(line, seen, measured):
    return [finding.rule for finding in judge(seen, budget_for(parse(line), seen, measured))]


def test_a_gap_is_more_than_half_a_second_without_an_answer():
    assert find_gaps([0.5, 2, 2.5, 4, 4.25, 9], Span(1, 6)) == [(1, 2), (2.5, 4), (4.25, 6)]
    assert find_gaps([], Span(1, 6)) == [(1, 6)]


@pytest.mark.parametrize("gap, found", [(11, []), (11.25, ["served/budget"])])
def test_the_budget_is_twice_the_measured_time_plus_five_seconds(gap, found):
    assert rules("nginx: power-cut owner", record([(10, 10 + gap)]), 3) == found


@pytest.mark.parametrize("measured", [catalog.figures()[parse("nginx: power-cut owner")], None])
def test_a_failover_of_48_seconds_fails(measured):
    assert rules("nginx: power-cut owner", record([(10, 58)]), measured) == ["served/budget"]


def test_neither_an_event_nor_a_single_answer_renews_the_budget():
    line = "nginx: power-cut owner; crash owner"
    assert rules(line, record([(10, 18), (18, 26)]), 4) == ["served/budget"]
    assert rules(line, record([(10, 26)], [(18, None)]), 4) == ["served/budget"]


def test_the_time_in_which_no_service_is_possible_costs_nothing():
    outage = [(10, Exemption.NO_QUORUM), (80, None)]
    assert rules("nginx: switch-away", record([(10, 86)], outage), 1) == []
    assert rules("nginx: switch-away", record([(10, 88)], outage), 1) == ["served/budget"]


# Real trials: the line, its gaps, and the second of the healing. The times are rounded to quarter
# seconds, and shifted so that the first event is at second 10.
RECORDED = [
    ("haproxy: drain owner", [(10, 10.75), (35.75, 36.5)], 23),
    ("nginx: roll", [(80.75, 81.25), (105.5, 106.5), (128.5, 129.75)], 129),
    ("nginx: closed-tcp owner; kill-daemon owner; crash owner",
     [(23.75, 24.5), (35, 36), (59.25, 60.25)], 47),
    ("nginx: apply; dead-port same; systemctl-restart others", [(22, 24.5), (63.25, 64.5)], 51),
    ("disk-db: apply; closed-udp same; lost-path owner for 5s", [(34, 38), (63.75, 65.25)], 52),
]


@pytest.mark.parametrize("line, gaps, healed", RECORDED, ids=[line for line, _, _ in RECORDED])
def test_a_record_fails_without_its_answers_between_first_event_and_healing(line, gaps, healed):
    seen = record(gaps, [(at, None) for at in range(FIRST_EVENT, healed, 12)], healed)
    emptied = dataclasses.replace(seen, answers=[
        answer for answer in seen.answers if not FIRST_EVENT < answer.answered < healed])
    measured = catalog.figures()[parse(line)]
    assert rules(line, seen, measured) == rules(line, seen, None) == []
    assert "served/budget" in rules(line, emptied, measured)


def test_an_estimate_grows_with_each_loss_of_quorum():
    trial = parse("nginx: power-cut all for 5s")
    outage = [(10, Exemption.NO_QUORUM), (11, Exemption.NO_QUORUM), (15, None)]
    assert budget_for(trial, record([]), None) == Budget(5, False)
    assert budget_for(trial, record([], outage), None) == Budget(10, False)


def test_a_service_that_has_failed_everywhere_may_wait_for_its_retry():
    assert [retry_delay(seconds) for seconds in (0, 9, 10, 25, 90, 900)] == [5, 5, 10, 20, 80, 300]
    seen = record([], [(10, Exemption.NO_FIT_NODE), (55, None)])
    assert budget_for(parse("nginx: crash-loop all"), seen, None).retry_seconds == 40
    assert budget_for(parse("nginx: crash-loop all"), seen, 1).seconds == 17
    assert budget_for(parse("nginx: drain all"), seen, None).retry_seconds == 0


def test_each_fixed_trial_has_a_figure_that_its_estimated_budget_would_allow():
    """The estimates are for the other trials, but only the fixed ones can test them."""
    listed = [entry for entry in catalog.entries() if "served/budget?" in entry.rules]
    figures = catalog.figures()
    assert [str(trial) for trial in figures if figures[trial] is None] == [], \
        "measure them with `tests/tools/trials --store 'LINE'`"
    assert [str(trial) for trial, seconds in figures.items()
            if seconds > Budget(estimate(trial, 0), False).seconds
            and not any(entry.matches(str(trial)) for entry in listed)] == []
