"""Processes and HTTP peers for the dashboard's tests and benchmark. Everything stays on loopback."""

import http.client
import http.server
import json
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

ROOT: Path = Path(__file__).resolve().parents[2]
# For every wait. It is reached only when a test fails.
PATIENCE: float = 120
# A proxy must not receive the tests' webhooks.
ENVIRONMENT: dict[str, str] = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}

# Of the dashboards that have started, by address.
TOKENS: dict[str, str] = {}

Value = TypeVar("Value")


def wait_for(what: str | Callable[[], str], probe: Callable[[], Value | None]) -> Value:
    deadline = time.monotonic() + PATIENCE
    while not (value := probe()):
        assert time.monotonic() < deadline, f"waited in vain for: {what() if callable(what) else what}"
        time.sleep(0.1)
    return value


class Process:
    def __init__(self, words: list[Any], log: Path, stdin: int = subprocess.DEVNULL, stdout: int | None = None) -> None:
        self._log = log
        with log.open("w") as file:
            # setpriv ends the process if the test is killed.
            self.child = subprocess.Popen(["setpriv", "--pdeathsig", "TERM", *map(str, words)], stdin=stdin,
                                          stdout=file if stdout is None else stdout, stderr=file, env=ENVIRONMENT)

    @property
    def output(self) -> str:
        return self._log.read_text(errors="replace")

    def find(self, pattern: str) -> str:
        """Waits for output that matches, and returns the pattern's group."""
        wait_for(lambda: f"{pattern} in {self.output[-800:]}",
                 lambda: re.search(pattern, self.output) or self.child.poll() is not None)
        found = re.search(pattern, self.output)
        assert found, f"the process has ended: {self.output[-800:]}"
        return found[1]

    def stop(self) -> int:
        self.child.terminate()
        return self.child.wait(PATIENCE)

    def __enter__(self) -> Any:
        return self

    def __exit__(self, failure: object, *details: object) -> None:
        if failure:
            print(f"end of {self._log.name}:\n{self.output[-1500:]}")
        self.stop()


class Dashboard(Process):
    def __init__(self, programs: Path, folder: Path, *options: Any) -> None:
        super().__init__([programs / "mesh-ctl", "dashboard", "--listen", "127.0.0.1:0", "--data", folder / "data", *options],
                         folder / "dashboard.log")
        self.url = self.find(r"dashboard: (\S+)\n")
        TOKENS[urlsplit(self.url).netloc] = token = (folder / "data/token").read_text().strip()
        self.link = f"{self.url}#token={token}"


class Demo(Process):
    """`mesh-ctl lab run`, as bootstrap/run starts it."""

    def __init__(self, programs: Path, folder: Path, nodes: int) -> None:
        super().__init__([programs / "mesh-ctl", "lab", "run", "--nodes", nodes], folder / "lab.log")
        self.link = self.find(r"browser: (\S+)\n")
        self.url, TOKENS[urlsplit(self.link).netloc] = self.link.split("#token=")
        self.node = self.find(r"MESH_DIR=(\S+)\n")
        self.victim = self.find(r"the shards of (\S+) find")

    def kill_victim(self) -> None:
        os.kill(int(self.find(r"kill -9 (\d+)")), signal.SIGKILL)


def request(url: str, method: str = "GET", **headers: str) -> http.client.HTTPResponse:
    parts = urlsplit(url)
    if parts.netloc in TOKENS:
        headers.setdefault("Authorization", "Bearer " + TOKENS[parts.netloc])
    connection = http.client.HTTPConnection(parts.netloc, timeout=PATIENCE)
    connection.request(method, parts.path + (parts.query and "?" + parts.query),
                       headers={name.replace("_", "-"): value for name, value in headers.items()})
    return connection.getresponse()


def get_json(url: str, **headers: str) -> Any:
    response = request(url, "GET", **headers)
    assert response.status == 200, f"{url}: {response.status} {response.read()!r}"
    return json.load(response)


def run(*words: Any, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(list(map(str, words)), input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env=ENVIRONMENT, timeout=PATIENCE)


def write_private(path: Path, text: str, mode: int = 0o600) -> Path:
    path.write_text(text)
    path.chmod(mode)
    return path


class Webhook(http.server.HTTPServer):
    """Collects posted JSON by path. A path with "broken" always fails, one with "flaky" fails once."""

    def __init__(self) -> None:
        self.received: dict[str, list[Any]] = {}
        received = self.received

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                fails = "broken" in self.path or ("flaky" in self.path and self.path not in received)
                received.setdefault(self.path, []).extend([] if fails else [body])
                self.send_response(500 if fails else 204)
                self.end_headers()

            def log_message(self, *words: Any) -> None:
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()
