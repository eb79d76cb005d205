"""What the page shows of odd names, of times, and of a node that was just lost."""

import shlex

from browser import DIALOG, Browser
from console import WebCluster

NAME = "-it's  `odd`"
PROSE = """return import('./parts.js').then(({ prose }) =>
    prose(arguments[0]).map(part => part.children ?? part))"""


def test_the_page_misleads_no_newcomer():
    with WebCluster() as cluster, Browser() as page:
        web = cluster.web("n1")
        assert web.post("/api/v1/groups", {"name": NAME, "preferred": ["n2", "n1"]}).status == 201
        cluster.script("kill", "n3")
        page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Asia/Kolkata"})
        page.open(web)
        page.wait_text("Permanently lost…", within="#care")
        page.wait(lambda: page.run("return document.querySelector('#care .final')"
                                   "?.previousSibling.textContent") == "Why?", "eviction last")
        page.wait_count("[data-node=n3][data-away] .head [data-mark=warning]", 1)

        command = "holdfast why -- '-it'\\''s  `odd`'"
        assert page.run(PROSE, f"{NAME} failed: `{command}`.") == [f"{NAME} failed: ", [command],
                                                                   "."]
        page.run("location.hash = 'why=group:' + encodeURIComponent(arguments[0])", NAME)
        page.wait_text("Preferred nodes: n2, n1.", "UTC+05:30", within=DIALOG)
        copied = page.run("return document.querySelector('dialog .command code').innerText")
        assert shlex.split(copied) == ["holdfast", "why", "--", NAME]
