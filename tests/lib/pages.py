"""The commands that the pages of docs/types show, for tests to run them."""
import re

from paths import TOP


def commands(page: str, heading: str = "") -> str:
    """The first indented block after `heading`, with the test site's network for 10.0.0.0/24."""
    text = (TOP / "docs/types" / page).read_text()
    block = re.search(r"\n\n((?:    .*\n)+)", text[text.index(heading):])
    assert block is not None
    return block[1].replace("10.0.0.", "10.99.0.")
