"""The page in Debian's Chromium, used as a person would: by what its buttons say.

    with Browser(PHONE_DARK) as page:
        page.open(web)
        page.press("Why?", within="#care")
        page.wait_text("has failed", within=DIALOG)
"""

import os
import shutil
import tempfile
from typing import NamedTuple

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from harness import SLOW, wait_for


class Look(NamedTuple):
    width: int
    height: int
    scheme: str

    def __str__(self):
        return f"{self.width}x{self.height}-{self.scheme}"


DESK, DESK_DARK = Look(1400, 900, "light"), Look(1400, 900, "dark")
PHONE, PHONE_DARK = Look(390, 844, "light"), Look(390, 844, "dark")

DIALOG = "dialog:last-of-type"
PATIENCE_S = 90
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
         "--host-resolver-rules=MAP n1.test 127.0.0.1, MAP n2.test 127.0.0.2"]

# The page changes while it is used, so an element may be gone or covered a moment after it was
# found.
PASSING = (exceptions.StaleElementReferenceException, exceptions.ElementClickInterceptedException,
           exceptions.ElementNotInteractableException)

TEXT = """return [...document.querySelectorAll(arguments[0])]
    .map(e => e.innerText).join(' ').replace(/\\s+/g, ' ').trim()"""
BUTTON = """const [label, within] = arguments;
    const says = e => (e.querySelector('.name') ?? e).innerText.replace(/\\s+/g, ' ') || e.title;
    const all = [...document.querySelectorAll(`:is(${within}) :is(button:enabled, summary)`)];
    const found = all.find(e => says(e) === label) ?? all.find(e => says(e).startsWith(label));
    found?.scrollIntoView({block: 'center'});
    // If the page shifts under the pointer, the click must not reach what has come in its place.
    window.aim = found;
    window.guard ??= event => {
        if (window.aim?.contains(event.target))
            window.aim = null;
        else if (window.aim)
            event.preventDefault(), event.stopPropagation();
    };
    addEventListener('click', window.guard, true);
    return found;"""
HIT = "const hit = !window.aim; window.aim = null; return hit"
OVERFLOWING = """return [document.documentElement, ...document.querySelectorAll(
        'dialog, dialog .body, .card:not(.node)')]
    .filter(e => e.scrollWidth > e.clientWidth + 1).map(e => e.outerHTML.slice(0, 200))"""
CONTROLS = ("button", "textbox", "searchbox", "checkbox", "combobox", "slider", "dialog", "image")


def program(name):
    found = shutil.which(name)
    assert found, f"{name} is not installed; make deps FOR=test-all does it"
    return found


class Browser:
    def __init__(self, look=DESK):
        self.look = look

    def __enter__(self):
        self.dir = tempfile.mkdtemp(prefix="holdfast-page-")
        options = webdriver.ChromeOptions()
        options.binary_location = program("chromium")
        options.accept_insecure_certs = True
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        for flag in [*FLAGS, f"--user-data-dir={self.dir}/profile",
                     *(["--no-sandbox"] if os.geteuid() == 0 else [])]:
            options.add_argument(flag)
        try:
            service = Service(program("chromedriver"),
                              env={**os.environ, "HOME": self.dir, "TMPDIR": self.dir})
            self.driver = webdriver.Chrome(service=service, options=options)
        except BaseException:
            shutil.rmtree(self.dir, ignore_errors=True)
            raise
        self.driver.set_script_timeout(PATIENCE_S * SLOW)
        return self

    def __exit__(self, kind, value, trace):
        try:
            if kind is not None:
                print("---- the page:", self.text("body"), *self.errors(), sep="\n")
        finally:
            self.driver.quit()
            shutil.rmtree(self.dir, ignore_errors=True)

    def wear(self, look):
        self.look = look
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": look.width, "height": look.height, "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": look.scheme}]})

    def open(self, web, fragment=""):
        self.wear(self.look)
        self.driver.get(f"{web.url}/{fragment}")

    def run(self, script, *args):
        """A promise that the script returns is waited for."""
        return self.driver.execute_script(script, *args)

    def run_first(self, script):
        """Has the script run in each page that is opened from now on, before the page's own."""
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": script})

    def text(self, within="body"):
        return self.run(TEXT, within)

    def count(self, selector):
        return self.run("return document.querySelectorAll(arguments[0]).length", selector)

    def wait(self, condition, what):
        return wait_for(condition, PATIENCE_S, lambda: f"waited for {what}")

    def wait_text(self, *texts, within="body"):
        def shown():
            text = self.text(within)
            return all(wanted in text for wanted in texts) and text
        return self.wait(shown, f"{texts} in {within}")

    def wait_count(self, selector, count):
        self.wait(lambda: self.count(selector) == count, f"{count} of {selector}")

    def press(self, label, within=DIALOG):
        """Clicks the button that says `label`, or else the first that begins with it."""
        def clicked():
            try:
                found = self.run(BUTTON, label, within)
                return found is not None and found.click() is None and self.run(HIT)
            except PASSING:
                return False
        self.wait(clicked, f"the button {label!r} in {within}")

    def element(self, selector):
        return self.wait(lambda: self.driver.find_elements(By.CSS_SELECTOR, selector), selector)[0]

    def keys(self, *keys):
        webdriver.ActionChains(self.driver, duration=0).send_keys(*keys).perform()

    def focused(self):
        """What the element with the focus is called."""
        return self.run("""const e = document.activeElement;
                           return e.dataset.focus ?? e.ariaLabel ?? e.innerText""")

    def errors(self):
        """What the browser's console has got since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser")
                if entry["level"] in ("SEVERE", "WARNING")]

    def nameless(self):
        """The controls for which a screen reader would have no name."""
        tree = self.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        return [node for node in tree if not node["ignored"] and node["role"]["value"] in CONTROLS
                and not node["name"]["value"].strip()]

    def check(self):
        """Asserts what must hold of the page at any time."""
        assert (errors := self.errors()) == [], errors
        assert self.run(OVERFLOWING) == []
        assert self.nameless() == []
        assert not {"undefined", "null", "NaN", "[object"} & set(self.text().split())
