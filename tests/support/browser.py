# SPDX-License-Identifier: Apache-2.0
"""Headless Chromium, driven over the WebDriver protocol. Elements are named by CSS selectors, and every action waits
for its element. The browser resolves no host names, so it reaches only servers on 127.0.0.1."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import urllib.error
import urllib.request

from cairn_process import free_port
from needs import need_clients
from waiting import WAIT_SECONDS, TimedOut, wait_for_records, wait_until

CHROMIUM = pathlib.Path(shutil.which("chromium") or "/usr/bin/chromium")
CHROMEDRIVER = pathlib.Path(shutil.which("chromedriver") or "/usr/bin/chromedriver")
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--window-size=1440,1000"]
TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"
# The page changed between the search for an element and the action on it.
TRANSIENT_ERRORS = ("stale element reference", "element click intercepted", "element not interactable")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Browser:
    def __init__(self, port, folder):
        self.address = f"http://127.0.0.1:{port}"
        self.downloads = folder / "downloads"
        as_root = ["--no-sandbox"] if os.geteuid() == 0 else []  # Chromium's sandbox does not start as root
        options = {"binary": str(CHROMIUM), "args": [*FLAGS, *as_root, f"--user-data-dir={folder / 'profile'}"],
                   "prefs": {"download.default_directory": str(self.downloads), "credentials_enable_service": False,
                             "profile.password_manager_leak_detection": False,
                             "profile.default_content_setting_values.automatic_downloads": 1}}
        wanted = {"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
        self.address += "/session/" + self.call("/session", capabilities={"alwaysMatch": wanted})["sessionId"]

    def call(self, path, **body):
        request = urllib.request.Request(self.address + path, json.dumps(body).encode(), {"Content-Type": "application/json"})
        try:
            with DIRECT.open(request, timeout=2 * WAIT_SECONDS) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"WebDriver {path}: {json.load(error)['value']['message']}") from None

    def devtools(self, command, **parameters):
        return self.call("/goog/cdp/execute", cmd=command, params=parameters)

    def open(self, url):
        self.call("/url", url=url)

    def evaluate(self, expression, *arguments):
        return self.call("/execute/sync", script=f"return {expression}", args=arguments)

    def texts(self, selector):
        return self.evaluate("[...document.querySelectorAll(arguments[0])].map(one => one.textContent)", selector)

    def wait(self, condition, what, wait=wait_until):
        try:
            return wait(condition, what)
        except AssertionError as failure:
            kind = TimedOut if isinstance(failure, TimedOut) else AssertionError
            raise kind(f"{failure}; the page shows: {self.evaluate('document.body.innerText')[:2000]}") from None

    def find(self, selector, text="", wait=wait_until):
        """Waits for a visible element that contains the text."""
        search = """[...document.querySelectorAll(arguments[0])]
                    .find(one => one.checkVisibility() && one.textContent.includes(arguments[1]))"""
        return self.wait(lambda: self.evaluate(search, selector, text), f"{selector} with {text!r}", wait)

    def find_data(self, selector, text=""):
        """Like find(), for an element that shows records or offsets."""
        return self.find(selector, text, wait_for_records)

    def wait_for_none(self, selector):
        self.wait(lambda: not self.texts(selector), f"the removal of {selector}")

    def click(self, selector, text=""):
        def attempt():
            (element,) = self.find(selector, text).values()
            try:
                self.call(f"/element/{element}/click")
            except AssertionError as failure:
                if not any(error in str(failure) for error in TRANSIENT_ERRORS):
                    raise
                return False
            return True
        self.wait(attempt, f"a click on {selector} with {text!r}")

    def fill(self, selector, text):
        (element,) = self.find(selector).values()
        self.call(f"/element/{element}/clear")
        self.call(f"/element/{element}/value", text=text)

    def press(self, keys):
        """Types into the element that has the focus."""
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])

    @contextlib.contextmanager
    def holding_requests(self, pattern):
        """Requests whose URL matches the pattern stay pending until the block ends."""
        self.devtools("Fetch.enable", patterns=[{"urlPattern": pattern}])
        try:
            yield
        finally:
            self.devtools("Fetch.disable")

    def has_focus(self, selector):
        return self.evaluate("document.activeElement.matches(arguments[0])", selector)

    def downloaded(self, name):
        """Chromium may create an empty file before it moves the content there."""
        path = self.downloads / name
        return wait_until(lambda: path.exists() and path.read_text(), f"the download of {name}")

    def take_log(self):
        """Errors and warnings since the last call, as (source, message). Policy violations are among them."""
        entries = self.call("/se/log", type="browser")
        return [(entry.get("source"), entry["message"]) for entry in entries if entry["level"] in ("SEVERE", "WARNING")]

    def take_requests(self):
        """The URLs that web pages have requested since the last call."""
        events = (json.loads(entry["message"])["message"] for entry in self.call("/se/log", type="performance"))
        return [event["params"]["request"]["url"] for event in events
                if event["method"] == "Network.requestWillBeSent" and event["params"]["documentURL"].startswith("http")]


def need_browser():
    need_clients(CHROMIUM, CHROMEDRIVER)


@contextlib.contextmanager
def chromium():
    """A browser with an empty profile. It ends with the driver, because they share a process group."""
    port = free_port()

    def is_ready():
        with contextlib.suppress(OSError), DIRECT.open(f"http://127.0.0.1:{port}/status", timeout=5):
            return True
        return False

    with tempfile.TemporaryDirectory(prefix="cairn-test-", ignore_cleanup_errors=True) as folder:
        driver = subprocess.Popen([CHROMEDRIVER, f"--port={port}"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                  process_group=0, env={**os.environ, "TMPDIR": folder})
        try:
            wait_until(is_ready, "the start of chromedriver")
            yield Browser(port, pathlib.Path(folder))
        finally:
            os.killpg(driver.pid, signal.SIGKILL)
            driver.wait()
