"""Drives headless Chromium through its DevTools pipe."""

import base64
import json
import os
import select
import subprocess
from pathlib import Path
from typing import Any

from harness import PATIENCE, Process, wait_for

DESKTOP: tuple[int, int] = (1280, 900)
PHONE: tuple[int, int] = (360, 740)


class Browser:
    def __init__(self, folder: Path) -> None:
        # Uncaught exceptions and violations of the content security policy.
        self.errors: list[str] = []
        self.requests: list[str] = []
        self._unread = b""
        self._last_id = 0
        self._session: dict[str, str] = {}
        its_input, self._output = os.pipe()
        self._input, its_output = os.pipe()
        # Chromium expects the pipe as descriptors 3 and 4. Its sandbox does not start as root or in most containers.
        self._process = Process(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 >&2', "-", "chromium-headless-shell", "--no-sandbox", "--disable-gpu",
             "--remote-debugging-pipe", "--no-proxy-server", "--disable-background-networking", "--hide-scrollbars",
             f"--user-data-dir={folder}/chromium", "about:blank"],
            folder / "chromium.log", stdin=its_input, stdout=its_output)
        os.close(its_input)
        os.close(its_output)
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self._session = self.call("Target.attachToTarget", targetId=target, flatten=True)
        for domain in ("Runtime", "Log", "Network", "Page", "Performance"):
            self.call(f"{domain}.enable")
        self.resize(DESKTOP)

    def close(self) -> None:
        os.close(self._output)
        try:
            self._process.child.wait(10)
        except subprocess.TimeoutExpired:
            self._process.stop()
        os.close(self._input)

    def call(self, method: str, **params: Any) -> Any:
        self._last_id += 1
        request = {"id": self._last_id, "method": method, "params": params, **self._session}
        os.write(self._output, json.dumps(request).encode() + b"\0")
        while (message := self._receive()).get("id") != self._last_id:
            self._note(message.get("method"), message.get("params"))
        assert "error" not in message, f"{method}: {message['error']}"
        return message["result"]

    def _receive(self) -> Any:
        while b"\0" not in self._unread:
            assert select.select([self._input], [], [], PATIENCE)[0], "Chromium does not answer"
            part = os.read(self._input, 1 << 20)
            assert part, f"Chromium has ended: {self._process.output[-500:]}"
            self._unread += part
        message, self._unread = self._unread.split(b"\0", 1)
        return json.loads(message)

    def _note(self, event: str | None, details: Any) -> None:
        if event == "Runtime.exceptionThrown":
            self.errors.append(json.dumps(details["exceptionDetails"])[:600])
        elif event == "Log.entryAdded" and details["entry"]["level"] == "error" and details["entry"]["source"] != "network":
            self.errors.append(details["entry"]["text"])
        elif event == "Network.requestWillBeSent":
            self.requests.append(details["request"]["url"])

    def open(self, url: str) -> None:
        self.call("Page.navigate", url="about:blank")
        self.errors, self.requests = [], []
        self.call("Page.navigate", url=url)
        wait_for("the page loads", lambda: self.run("location.protocol == 'http:' && document.readyState == 'complete'"))

    def run(self, script: str) -> Any:
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, answer["exceptionDetails"]
        return answer["result"].get("value")

    def text(self, selector: str) -> str:
        """The visible text of the matching elements."""
        return str(self.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                            ".filter(e => e.checkVisibility()).map(e => e.innerText).join('\\n')"))

    def expect(self, selector: str, words: str) -> None:
        wait_for(lambda: f"{words!r} in {selector}, not {self.text(selector)[:300]!r}; errors: {self.errors}",
                 lambda: words in self.text(selector))

    def type(self, selector: str, text: str) -> None:
        self.run(f"document.querySelector({json.dumps(selector)}).select()")
        self.run(f"document.querySelector({json.dumps(selector)}).focus()")
        self.call("Input.insertText", text=text)

    def click(self, selector: str) -> None:
        self.run(f"document.querySelector({json.dumps(selector)}).click()")

    def resize(self, size: tuple[int, int], scheme: str = "light") -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1], deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def screenshot(self, path: Path) -> None:
        width, height = self.run("[innerWidth, document.documentElement.scrollHeight]")
        clip = {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)["data"]))

    def unnamed_controls(self) -> list[str]:
        nodes = [node for node in self.call("Accessibility.getFullAXTree")["nodes"] if not node["ignored"]]
        roles = [node["role"]["value"] for node in nodes if not node.get("name", {}).get("value")]
        return [role for role in roles if role in ("button", "link", "image", "textbox", "searchbox")]
