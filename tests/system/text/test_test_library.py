"""The tests share code through modules, which pytest.ini makes importable."""

import collections
import re

from paths import TOP

SOURCES = {path: path.read_text() for path in (TOP / "tests").rglob("*.py")
           if path != TOP / "tests/lib/paths.py"}


def files_with(pattern):
    return {path for path, text in SOURCES.items() if re.search(pattern, text, re.M)}


def test_no_file_imports_a_test_file_or_a_conftest():
    assert not files_with(r"^\s*(from|import) (test_\w+|conftest)\b")


def test_only_programs_change_the_module_path():
    programs = {path for path in files_with(r"^if __name__") if not path.match("test_*")}
    assert not files_with(r"^\s*sys\.path\b") - programs


def test_only_the_module_paths_locates_the_tree_and_the_build():
    assert not files_with(r"^(TOP|BIN|MODE) =")


def test_no_two_top_level_modules_have_one_name():
    """The module that is imported first would hide the other."""
    names = collections.Counter(path.name for path in SOURCES
                                if not path.with_name("__init__.py").exists())
    assert [name for name, count in names.items() if count > 1] == ["conftest.py"]


def test_no_test_asserts_only_time_limits():
    """Without HOLDFAST_TEST_QUIET a limit always holds, so CI could not see the test fail."""
    def has_only_limits(test, limits):
        checks = re.findall(r"\b(?:cr_)?(?:assert|expect|pytest\.raises).*", test)
        return checks and all(re.search(limits, check) for check in checks)

    found = [test.partition("\n")[0] for path in TOP.glob("tests/unit/*/*.c")
             for test in re.findall(r"(?ms)^Test\(.*?^}", path.read_text())
             if has_only_limits(test, r"\b(in_time|machine_may_be_busy)\(")]
    found += [test.partition("\n")[0] for text in SOURCES.values()
              for test in re.findall(r"(?m)^(?<!long\n)def test_.*\n(?:(?: .*)?\n)*", text)
              if has_only_limits(test, r"\bbound\(|\bnot QUIET\b")]
    assert not found


def test_no_unit_test_is_disabled():
    """Criterion reports such a test like one that a filter has left out, so CI would not see it."""
    assert not [path for path in TOP.glob("tests/unit/*/*.c")
                if re.search(r"(?m)^Test(Suite)?\([^{]*\.disabled", path.read_text())]
