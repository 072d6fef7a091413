"""Opens a page of the manual in Chromium, types words into its search, and prints the addresses of the first results.

usage: browser.py URL WORDS [SCREENSHOT.png]

The exit status is 1 if the page asks another server, misses a file or throws an exception. With empty WORDS, nothing is typed.
With "copy:TEXT" as WORDS, it presses the copy button of the first block that has TEXT, and prints what is copied.
"""
import base64
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator
from typing import IO, Any

RESULTS_MAX = 5
WAIT_SECONDS = 60
# Chromium reads commands of the DevTools protocol from descriptor 3, and answers on 4.
CHROMIUM = ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", "--remote-debugging-pipe",
            "--headless", "--disable-gpu", "--disable-dev-shm-usage", "--disable-quic", "--no-first-run", "--window-size=1400,1000",
            "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server"]
STATUS = "document.querySelector('.md-search-result__meta')?.textContent.trim()"
# The best section of each page.
RESULTS = """[...document.querySelectorAll('.md-search-result__item')].map(
    item => [...item.querySelectorAll(':scope > a')].pop().href)"""


class Browser:
    def __init__(self, commands: IO[bytes], answers: IO[bytes]) -> None:
        self.commands, self.answers = commands, answers
        self.events: list[dict[str, Any]] = []
        self.unread = b""
        self.session: dict[str, str] = {}
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", **target, flatten=True)

    def call(self, method: str, **params: object) -> Any:
        self.commands.write(json.dumps({"id": 1, "method": method, "params": params, **self.session}).encode() + b"\0")
        while True:
            while b"\0" not in self.unread:
                more = self.answers.read(1 << 16)
                if not more:
                    sys.exit("Chromium has ended")
                self.unread += more
            text, self.unread = self.unread.split(b"\0", 1)
            message = json.loads(text)
            if "id" in message:
                return message["result"]
            self.events.append(message)

    def wait_for(self, expression: str) -> Any:
        """Returns the first true value of some JavaScript."""
        end = time.monotonic() + WAIT_SECONDS
        while not (value := self.call("Runtime.evaluate", expression=expression, returnByValue=True)["result"].get("value")):
            if time.monotonic() > end:
                sys.exit(f"this did not become true: {expression}")
            time.sleep(0.1)
        return value

    def search(self, words: str) -> list[str]:
        self.wait_for("document.querySelector('.md-search__input').focus() || true")
        self.wait_for(f"{STATUS} == 'Type to start searching'")
        self.call("Input.insertText", text=words)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=words[-1])
        status: str = self.wait_for(f"/matching/.test({STATUS}) && {STATUS}")
        return [status] if status.startswith("No ") else list(self.wait_for(RESULTS))[:RESULTS_MAX]

    def copy(self, text: str) -> str:
        block = f"[...document.querySelectorAll('pre')].find(pre => pre.textContent.includes({json.dumps(text)}))"
        self.wait_for("addEventListener('copy', event => window.copied = event.target.value) || true")
        # The theme adds the button once the whole block is visible. At the window's edge, a part of a pixel may be hidden.
        self.wait_for(f"{block}.scrollIntoView({{block: 'center'}}), {block}.querySelector('button') != null")
        self.call("Runtime.evaluate", expression=f"{block}.querySelector('button').click()", userGesture=True)
        return str(self.wait_for("window.copied"))

    def faults(self, server: str) -> Iterator[str]:
        for event in self.events:
            method, params = event["method"], event["params"]
            if method == "Network.requestWillBeSent" and not params["request"]["url"].startswith((server, "data:")):
                yield f"the page asks for {params['request']['url']}"
            elif method == "Network.responseReceived" and params["response"]["status"] >= 400:
                yield f"the server lacks {params['response']['url']}"
            elif method == "Runtime.exceptionThrown":
                yield f"a script fails: {params['exceptionDetails']}"


def visit(browser: Browser, url: str, words: str, screenshot: str = "") -> int:
    server = urllib.parse.urljoin(url, "/")
    browser.call("Network.enable")
    browser.call("Runtime.enable")
    browser.call("Page.navigate", url=url)
    browser.wait_for("document.readyState == 'complete' && document.documentElement.classList.contains('js')")
    if words.startswith("copy:"):
        print(browser.copy(words.removeprefix("copy:")))
    elif words:
        for result in browser.search(words):
            print(result.removeprefix(server))
    if screenshot:
        time.sleep(1)  # the theme's animations
        pathlib.Path(screenshot).write_bytes(base64.b64decode(browser.call("Page.captureScreenshot")["data"]))
    faults = list(browser.faults(server))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


def main() -> int:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        # Chromium refuses to start as root with its sandbox. It ends when its pipe is closed.
        command = [*CHROMIUM, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as chromium:
            assert chromium.stdin and chromium.stdout
            return visit(Browser(chromium.stdin, chromium.stdout), *sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
