"""The demonstration of `make run`, in this checkout."""
import pytest
from demo_output import assert_shows_the_guest, output_of
from guests import why_no_guests
from machines import why_not
from paths import TOP

pytestmark = [pytest.mark.skipif(why_not() != "", reason=why_not()),
              pytest.mark.skipif(why_no_guests() != "", reason=why_no_guests())]


def test_the_demo_saves_resumes_and_locks_a_guest() -> None:
    assert_shows_the_guest(output_of(TOP / "scripts/demo"))
