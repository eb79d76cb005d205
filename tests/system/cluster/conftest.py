"""Fixtures that several files of this directory use."""

import pytest
from c_programs import compile_program


@pytest.fixture(scope="module")
def listener(tmp_path_factory):
    """The C program that subscribers.subscriber() runs."""
    return compile_program("subscriber", tmp_path_factory.mktemp("subscriber"))
