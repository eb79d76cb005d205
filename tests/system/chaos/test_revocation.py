"""The check of revocations, on changes made up for it."""

from chaos.revocation import Ban, Change, forbidden


def test_only_changes_of_the_user_within_its_ban_are_forbidden():
    bans = [Ban("a", 10, 20), Ban("a", 30, None)]
    allowed = [Change("a", 9), Change("a", 21), Change("a", 29), Change("b", 15), Change("b", 31)]
    assert not list(forbidden(allowed, bans))
    for position in (11, 19, 31, 1000):
        said, = forbidden([*allowed, Change("a", position)], bans)
        assert f"as command {position}," in said
