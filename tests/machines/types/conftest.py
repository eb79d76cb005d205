"""The tests of one file share their machines, so they run in one process."""
import pathlib

import pytest
from hosts import why_not


@pytest.hookimpl(tryfirst=True)  # Before xdist reads the marks.
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if item.path.parent == pathlib.Path(__file__).parent:
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
            if why_not():
                item.add_marker(pytest.mark.skip(reason=why_not()))
