"""Fills in the console's forms by their visible labels, in Chromium or Firefox."""

import os
import pathlib
import shutil
import tempfile
from typing import Any

from selenium import webdriver
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.firefox.service import Service

from browser import DIALOG, PHONE, Browser, Look, program

CONTROL = """const [text, legend, dialog] = arguments;
    const says = e => e.innerText.replace(/\\s*(\\(required\\)|#\\d+)$/, '').trim();
    const find = (within, tag, wanted) => [...within?.querySelectorAll(tag) ?? []]
        .find(e => e.checkVisibility() && says(e) === wanted);
    const top = document.querySelector(dialog) ?? document;
    const found = find(legend ? find(top, 'legend', legend)?.parentNode : top, 'label', text);
    found?.scrollIntoView({block: 'center'});
    return found?.control;"""
OPTION = "return [...arguments[0].options].find(option => option.text.includes(arguments[1]))"
ERROR = "return arguments[0].closest('.field').querySelector('[role=alert]')?.innerText"


class FormBrowser(Browser):
    def control(self, label: str, legend: str = "") -> Any:
        return self.wait(lambda: self.run(CONTROL, label, legend, DIALOG), f"the field {label}")

    def fill(self, label: str, text: str) -> None:
        field = self.control(label)
        field.send_keys(Keys.CONTROL, "a")
        field.send_keys(Keys.BACKSPACE, text)

    def value(self, label: str) -> str:
        return self.control(label).get_property("value")

    def choose(self, label: str, text: str) -> None:
        self.run(OPTION, self.control(label), text).click()

    def tick(self, label: str, legend: str = "") -> None:
        self.control(label, legend).click()

    def error_at(self, label: str) -> str:
        return self.wait(lambda: self.run(ERROR, self.control(label)), f"an error at {label}")

    def preview(self, *texts: str) -> str:
        self.press("Preview")
        return self.wait_text("Effect on services", *texts, within=DIALOG)

    def confirm(self, label: str) -> str:
        self.press(label)
        self.wait(lambda: f"{label}?" not in self.text("dialog h2"), "the end of the preview")
        return self.wait_text(f"{label} Done", within="#outcomes")

    def look_at(self, name: str) -> None:
        """Checks the page. If HOLDFAST_TEST_PICTURES names a directory, saves pictures of it, also
        as on a phone."""
        if directory := os.environ.get("HOLDFAST_TEST_PICTURES"):
            for look in dict.fromkeys([PHONE, worn := self.look]):
                self.wear(look)
                file = pathlib.Path(directory) / f"{self.driver.name}-{look}-{name}.png"
                self.driver.save_screenshot(str(file))
            self.wear(worn)
        self.check()


class Firefox(FormBrowser):
    """Its colour scheme is fixed at the start, and its window is at least 500 pixels wide."""

    def __enter__(self) -> "Firefox":
        options = webdriver.FirefoxOptions()
        options.binary_location = program("firefox-esr")
        options.accept_insecure_certs = True
        options.add_argument("--headless")
        options.set_preference("network.proxy.type", 0)
        options.set_preference("layout.css.prefers-color-scheme.content-override",
                               int(self.look.scheme == "light"))
        self.dir = tempfile.mkdtemp(prefix="holdfast-page-")
        try:
            service = Service(program("geckodriver"), log_path=f"{self.dir}/log",
                              env={**os.environ, "HOME": self.dir, "TMPDIR": self.dir})
            self.driver = webdriver.Firefox(service=service, options=options)
        except BaseException:
            shutil.rmtree(self.dir, ignore_errors=True)
            raise
        return self

    def wear(self, look: Look) -> None:
        self.driver.set_window_size(look.width, look.height)

    def open(self, web: Any, fragment: str = "") -> None:
        super().open(web, fragment)
        self.run("""window.thrown = [];
            for (const kind of ['error', 'unhandledrejection'])
                addEventListener(kind, e => window.thrown.push(String(e.message ?? e.reason)));""")

    def errors(self) -> list[str]:
        return self.run("return window.thrown?.splice(0) ?? []")

    def nameless(self) -> list[Any]:
        return self.run(
            """return [...document.querySelectorAll('input, select, textarea')]
                .filter(e => !e.labels.length && !e.ariaLabel).map(e => e.outerHTML)""")
