"""The failover benchmark derives the right figures from the lines of its service."""

import runpy
import types

from paths import TOP

journal = types.SimpleNamespace(**runpy.run_path(TOP / "tests/bench/failover/journal.py"))


def process(node, *times):
    return [journal.Line(at, "start" if at == times[0] else "beat", node, "r", 2) for at in times]


def test_a_restart_counts_although_the_process_id_is_the_same():
    lines = process("n1", 0, 2, 4) + process("n1", 504, 506)
    assert journal.processes(lines) == [(0, 4), (504, 506)]
    assert (journal.longest_gap(lines), journal.longest_overlap(lines, 0)) == (500, 0)


def test_a_suspension_is_a_gap_of_one_process():
    lines = process("n1", 0, 2, 3002)
    assert (journal.processes(lines), journal.longest_gap(lines)) == ([(0, 3002)], 3000)


def test_a_process_that_resumes_beside_its_successor_overlaps():
    lines = process("n1", 0, 2, 3005) + process("n2", 2000, 4000)
    assert journal.longest_overlap(lines, 0) == 1005
    assert journal.longest_overlap(lines, 3000) == 5


def test_half_a_line_is_read_once_it_is_whole(tmp_path):
    file = tmp_path / "journal"
    reader = journal.Journal([file])
    file.write_text("1000000 start n1 r 2 -\n3000")
    assert reader.news() == process("n1", 1)
    file.write_text(file.read_text() + "000 beat n1 r 2 -\n")
    reader.news()
    assert reader.lines == process("n1", 1, 3)
