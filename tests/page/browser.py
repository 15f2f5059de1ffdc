"""Chromium, and checks of a page's layout. Set QUORATE_PICTURES=FOLDER to save screenshots."""

import os
import shutil
from typing import Any

import pytest
from plant import PATIENCE, until

webdriver = pytest.importorskip("selenium.webdriver")
CHROMIUM, DRIVER = shutil.which("chromium"), shutil.which("chromedriver")
if not CHROMIUM or not DRIVER:
    pytest.skip("needs chromium and chromium-driver", allow_module_level=True)

SCREENS = {"phone": (360, 740), "desk": (1366, 768), "wall": (3840, 2160)}

# A script that returns the elements whose text has a contrast ratio below 4.5 (WCAG 2, level AA).
FAINT_TEXTS = """
    const light = (colour) => colour.match(/[\\d.]+/g).slice(0, 3).map((part) => part / 255)
        .map((part) => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4)
        .reduce((sum, part, i) => sum + part * [0.2126, 0.7152, 0.0722][i], 0.05);
    const ground = (at) => getComputedStyle(at).backgroundColor === "rgba(0, 0, 0, 0)"
        ? ground(at.parentElement) : getComputedStyle(at).backgroundColor;
    return [...document.querySelectorAll("body *")]
        .filter((at) => [...at.childNodes].some((node) => node.data?.trim()))
        .filter((at) => Math.abs(Math.log(light(getComputedStyle(at).color) / light(ground(at)))) < Math.log(4.5))
        .map((at) => at.outerHTML);"""

# A script that returns the texts that are wider than their box, or that leave the viewport.
CUT_OFF = """
    return [...document.querySelectorAll(".name, .value, .where, .clock, .timeline li > *, #switchovers bdi")]
        .filter((at) => at.offsetParent)
        .filter((at) => at.scrollWidth > at.clientWidth + 1 || at.getBoundingClientRect().right > innerWidth)
        .map((at) => at.textContent);"""

# A script that returns the words and numbers of up to 20 characters that are spread over several lines.
BROKEN_WORDS = """
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), broken = [];
    while (texts.nextNode()) {
        if (texts.currentNode.parentNode.closest(".unseen, #registry .data")) continue;
        for (const word of texts.currentNode.data.matchAll(/[\\w.:]+/g)) {
            const range = new Range();
            range.setStart(texts.currentNode, word.index);
            range.setEnd(texts.currentNode, word.index + word[0].length);
            const lines = new Set([...range.getClientRects()].map((box) => box.top));
            if (word[0].length <= 20 && lines.size > 1) broken.push(word[0]);
        }
    }
    return broken;"""


class Browser:
    def __init__(self, profile: str) -> None:
        options = webdriver.ChromeOptions()
        options.binary_location = CHROMIUM
        for option in ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
                       "--disable-background-networking", "--disable-component-update", f"--user-data-dir={profile}",
                       "--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                       "--disable-dev-shm-usage"):
            options.add_argument(option)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")
        options.accept_insecure_certs = True  # the tests' own certificates
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=webdriver.chrome.service.Service(DRIVER), options=options)
        self.driver.set_page_load_timeout(3 * PATIENCE)

    def run(self, script: str, *arguments: Any) -> Any:
        return self.driver.execute_script(script, *arguments)

    def text(self, selector: str) -> str:
        return str(self.run("return document.querySelector(arguments[0])?.textContent ?? ''", selector))

    def shows(self, selector: str, words: str) -> None:
        until(lambda: self.text(selector), lambda text: words in text)

    def resize(self, width: int, height: int) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def press(self, *keys: str) -> None:
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()

    def texts(self, selector: str) -> list[str]:
        return list(self.run("return [...document.querySelectorAll(arguments[0])].map((at) => at.textContent)",
                             selector))

    def save_picture(self, name: str) -> None:
        if folder := os.environ.get("QUORATE_PICTURES"):
            self.driver.save_screenshot(f"{folder}/{name}.png")

    def check_layout(self, picture: str, **screens: tuple[int, int]) -> None:
        """Checks that all text is legible and whole, by default on a phone and on a desktop monitor."""
        assert self.run(FAINT_TEXTS) == [], picture
        for screen, (width, height) in (screens or {each: SCREENS[each] for each in ("phone", "desk")}).items():
            self.resize(width, height)
            if "QUORATE_PICTURES" in os.environ:
                self.resize(width, max(height, self.run("return document.documentElement.scrollHeight")))
                self.save_picture(f"{picture}-{screen}")
            assert (cut := self.run(CUT_OFF)) == [], (picture, screen, cut)
            assert (broken := self.run(BROKEN_WORDS)) == [], (picture, screen, broken)
            assert self.run("return document.documentElement.scrollWidth") <= width, (picture, screen)
