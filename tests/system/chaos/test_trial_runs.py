"""What `tests/tools/trials` plays, repeats, stores and reports. In place of machines, a player that
writes a prepared record stands behind each trial."""

import shutil
import subprocess

import pytest
from chaos_runner.trials import catalog, images, results, run, runner
from chaos_runner.trials.exemptions import Exemption
from chaos_runner.trials.line import parse
from chaos_runner.trials.record import Answer, Duty, Record

CUT, DRAIN, GUEST = "nginx: power-cut owner", "haproxy: drain owner", "guest: move"


def record(gap=3, **fields):
    times = [quarter / 4 for quarter in range(400) if not 10 < quarter / 4 < 10 + gap]
    return Record("", [], 20, ended=100, answers=[Answer(at, at, "n1") for at in times],
                  duties=[Duty(0, None, "")], **fields)


class Stage:
    def __init__(self, lists, capsys):
        self.lists, self.capsys = lists, capsys
        self.prepared = {}  # For each line, its next records. None is a trial that breaks off.
        self.lacks = {}
        self.played = []

    def start_player(self, trial):
        self.played.append(str(trial))
        if seen := (self.prepared.get(str(trial)) or [record()]).pop(0):
            seen.save(results.folder_of(trial) / "record.json")
        return subprocess.Popen(["true" if seen else "false"], stdout=subprocess.PIPE)

    def run(self, *arguments):
        self.played.clear()
        return run.main(["--jobs", "1", *arguments]), self.capsys.readouterr().out


@pytest.fixture(name="stage")
def stage_fixture(tmp_path, monkeypatch, capsys):
    stage = Stage(shutil.copytree(catalog.LISTS, tmp_path / "lists"), capsys)
    (stage.lists / "ci.txt").write_text(f"# The head.\n{CUT} | 3.0\n")
    (stage.lists / "gate.txt").write_text(f"{DRAIN} | 1.0\n{GUEST}\n")
    monkeypatch.setattr(catalog, "LISTS", stage.lists)
    monkeypatch.setattr(results, "RESULTS", tmp_path / "trials")
    for module in (results, runner):
        monkeypatch.setattr(module, "TOP", tmp_path)
    monkeypatch.setattr(images, "provide", lambda workloads: dict.fromkeys(workloads, tmp_path))
    monkeypatch.setattr(run, "why_not", lambda workload: stage.lacks.get(workload, ""))
    monkeypatch.setattr(runner.Runner, "start_player", lambda _, trial: stage.start_player(trial))
    return stage


@pytest.mark.parametrize("option, lines", [("--ci", [CUT]), ("--gate", [DRAIN, GUEST])])
def test_a_fixed_list_is_played_whole_in_each_run(stage, option, lines):
    for _ in range(2):
        assert stage.run(option)[0] == 0 and stage.played == lines


def test_a_run_of_all_trials_goes_on_where_it_has_stopped(stage):
    assert stage.run("--only", CUT)[0] == 0 and stage.played == [CUT]
    assert stage.run("--only", CUT)[0] == 0 and stage.played == []


def test_a_skipped_trial_fails_a_fixed_list_and_is_named(stage):
    stage.lacks = {"guest": "libvirt is missing", "nginx": "machines need root"}
    status, said = stage.run("--gate")
    assert (status, stage.played) == (1, [DRAIN])
    assert "The trials of guest are SKIPPED: libvirt is missing." in said
    assert f"SKIPPED tests/tools/trials '{GUEST}'" in said and said.endswith(" 1 skipped\n")
    assert stage.run("--ci")[0] == 1
    assert stage.run(GUEST)[0] == 77


@pytest.mark.parametrize("first, second, status, plays", [
    (record(48), record(), 0, 2), (None, record(), 0, 2), (record(48), record(48), 1, 2),
    (record(losses=["A commit is gone."]), record(), 1, 1)])
def test_a_failure_is_repeated_once_unless_it_is_unsafe(stage, first, second, status, plays):
    stage.prepared[DRAIN] = [first, second]
    got, said = stage.run("--gate")
    assert (got, stage.played.count(DRAIN)) == (status, plays)
    assert (f"FLAKY {DRAIN}" in said) == (status == 0)


def test_a_verdict_has_the_sum_the_budget_the_gaps_and_the_exemptions(stage):
    stage.prepared[CUT] = [record(48, waived=[Exemption.DRY_RUN])]
    status, said = stage.run(CUT)
    assert status == 1 and "Exemptions used: dry-run 1." in said
    assert ("served/budget: 48.0 s without service, of a budget of 11.0 s (3.0 s measured): "
            "48.0 s at second 10") in said


def test_the_search_prints_a_line_that_replays_each_find(stage):
    only = ["--only", "job: pause owner*"]
    order = stage.run("--from", "7", "--list", *only)[1].splitlines()
    stage.prepared[order[0]] = [record(55), record()]
    status, said = stage.run("--from", "7", "--seconds", "600", *only)
    assert (status, stage.played) == (1, order)
    assert [line for line in said.splitlines() if line.startswith("replay:")] == [
        f"replay: tests/tools/trials '{order[0]}'"]
    assert stage.run("--from", "7", *only)[0] == 0 and stage.played == order


def test_the_search_begins_nothing_after_its_time(stage):
    assert stage.run("--from", "7", "--seconds", "0")[0] == 0 and stage.played == []


@pytest.mark.parametrize("arguments", [["--ci", "--gate"], ["--gate", "--seconds", "5"],
                                       ["--from", "1", CUT], ["--jobs", "0"]])
def test_options_that_contradict_each_other_are_refused(stage, arguments):
    with pytest.raises(SystemExit, match="2"):
        stage.run(*arguments)


def test_a_figure_is_stored_unless_the_trial_broke_another_rule(stage):
    stage.prepared = {CUT: [record(20)], DRAIN: [record(4, has_recovered=False)]}
    stage.run("--store", CUT, DRAIN, GUEST, "nginx: move")
    assert (stage.lists / "ci.txt").read_text() == f"# The head.\n{CUT} | 20.0\n"
    assert (stage.lists / "gate.txt").read_text() == f"{DRAIN} | 1.0\n{GUEST} | 3.0\n"
    assert catalog.budget_of(parse(CUT), record()).seconds == 45
