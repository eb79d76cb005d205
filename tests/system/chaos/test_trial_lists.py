"""The lines of trials, and the lists in tests/trials/."""

import re
import subprocess

import pytest
from chaos_runner.trials import catalog
from chaos_runner.trials.catalog import Entry, compare
from chaos_runner.trials.exemptions import BASES, Exemption
from chaos_runner.trials.judges import Finding
from chaos_runner.trials.line import KINDS, WORKLOADS, Event, parse, why_not
from paths import TOP

ALL = catalog.all_trials()
FIXED = [*catalog.listed("ci.txt"), *catalog.listed("gate.txt")]


def test_a_line_has_steps_of_events():
    trial = parse("haproxy:  dead-port owner for 0.5s+move ; drain other")
    assert trial.steps == ((Event("dead-port", "owner", 0.5), Event("move")),
                           (Event("drain", "other"),))
    assert str(trial) == "haproxy: dead-port owner for 0.5s + move; drain other"


def test_each_trial_is_replayed_by_its_line():
    assert [parse(str(trial)) for trial in ALL] == ALL


@pytest.mark.parametrize("line, words", [
    ("apache: move", "'apache' is no workload"), ("nginx: burn owner", "'burn' is no kind"),
    ("nginx:", "is no event"), ("nginx: crash", "needs a target"), ("nginx: move all", "no target"),
    ("nginx: crash owner for 5s", "cannot be undone"), ("nginx: hang same", "first event"),
    ("nginx: lag other", "no copies"),
    ("nginx: lost-path owner", "no shared disk"), ("nginx: hang owner for ever", "is no event")])
def test_a_bad_line_is_refused(line, words):
    with pytest.raises(ValueError, match=words):
        parse(line)


def test_each_workload_meets_each_event_alone():
    assert {(trial.workload, *trial.kinds()) for trial in ALL} >= {
        (workload, kind) for workload in WORKLOADS for kind in KINDS if not why_not(workload, kind)}


def test_each_ordered_pair_of_events_is_played():
    assert not catalog.missing_pairs(ALL), "append `tests/tools/trials --propose` to pairs.txt"


def test_the_proposed_trials_play_the_missing_pairs():
    some = [trial for trial in ALL if "roll" not in trial.kinds()]
    assert catalog.missing_pairs(some)
    assert not catalog.missing_pairs([*some, *catalog.propose(some)])


def test_the_fixed_lists_have_each_workload_and_each_event_and_no_trial_twice():
    assert {trial.workload for trial in FIXED} == set(WORKLOADS)
    assert {kind for trial in FIXED for kind in trial.kinds()} == set(KINDS)
    assert len(set(FIXED)) == len(FIXED)
    assert parse("nginx: power-cut owner") in catalog.listed("ci.txt")


@pytest.mark.skipif(not (TOP / ".git").exists(), reason="the former failures are in git's history")
def test_the_fixed_lists_have_each_former_failure():
    history = subprocess.run(["git", "log", "--patch", "--format=", "tests/trials/failing.txt"],
                             cwd=TOP, capture_output=True, text=True, check=True).stdout
    former = {parse(line) for line in re.findall(r"^\+(\w[^|*\n]*)\|", history, re.MULTILINE)}
    assert sorted(map(str, former - set(FIXED))) == [], "add them to tests/trials/gate.txt"


def test_the_search_has_all_other_trials_in_the_order_of_its_seed():
    assert sorted(map(str, [*catalog.searched(1), *FIXED])) == sorted(map(str, ALL))
    assert catalog.searched(1) == catalog.searched(1) != catalog.searched(2)


def test_each_expected_failure_names_a_trial():
    lines = [str(trial) for trial in ALL]
    assert [entry for entry in catalog.entries() if not any(map(entry.matches, lines))] == []


@pytest.mark.parametrize("exemption", Exemption, ids=lambda exemption: exemption.value)
def test_each_exemption_quotes_the_manual(exemption):
    page, quotation = BASES[exemption]
    text = re.sub(r"\[([^]]*)]\([^)]*\)", r"\1", (TOP / "docs" / page).read_text())
    assert not page.startswith("internals/")
    assert quotation in " ".join(text.replace("*", "").split())


def test_each_exemption_is_granted_by_a_judge_or_a_list():
    sources = "".join(path.read_text() for path in TOP.glob("tests/lib/chaos_runner/trials/*.py")
                      if path.name != "exemptions.py")
    granted = {Exemption[name] for name in re.findall(r"\bExemption\.([A-Z_]+)", sources)}
    assert granted.union(*(entry.exemptions for entry in catalog.entries())) == set(Exemption)


@pytest.mark.parametrize("pattern, listed, found, known, new, gone", [
    ("nginx: move", "served", "served", 1, 0, []),
    ("nginx: move", "served", "served no-loss", 1, 1, []),
    ("nginx: move", "served truthful", "served", 1, 0, ["truthful"]),
    ("nginx: move", "served?", "", 0, 0, []),
    ("nginx: *", "served", "", 0, 0, []),
    ("guest: *", "served", "served", 0, 1, []),
])
def test_a_listed_failure_is_expected_and_hides_no_other(pattern, listed, found, known, new, gone):
    outcome = compare("nginx: move", [Finding(rule, "") for rule in found.split()],
                      [Entry(pattern, listed.split(), "A cause.")])
    assert (len(outcome.known), len(outcome.new), outcome.gone) == (known, new, gone)
