"""Where tests/tools/chaos finds its programs not built it says what to build, and does nothing."""
from chaos_runner import run


def test_programs_that_are_not_built_are_named_with_what_builds_them(tmp_path, monkeypatch, capsys):
    built = tmp_path / "build" / "release" / "tests"
    built.mkdir(parents=True)
    (built / "faults-shim.so").touch()
    monkeypatch.setattr(run, "TOP", tmp_path)
    assert run.main(["--seed", "1", "--minutes", "0.01", "--backend", "loopback"]) == 2
    told = capsys.readouterr()
    assert told.out == ""
    assert len(told.err.splitlines()) == 1
    assert "tests/chaos-service, " in told.err
    assert "faults-shim.so" not in told.err
    assert "make MODE=release build faults-build chaos-build" in told.err
