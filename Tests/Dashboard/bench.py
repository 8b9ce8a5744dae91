"""Measures how soon the page shows a failure, and how fluid it is with 500 hosts. Usage: bench.py PROGRAMS [KILLS]"""

import os
import random
import statistics
import sys
import tempfile
import time
from contextlib import closing
from datetime import datetime
from pathlib import Path

from browser import Browser
from fake_node import FakeNode, write_history
from harness import Dashboard, Demo, get_json, request, wait_for

HOSTS: int = 500
SECONDS: int = 30

# Resolves with the time of the first frame after the words are in the element.
WATCH: str = """window.shown = new Promise(resolve => {
  const element = document.querySelector(%r);
  const observer = new MutationObserver(() => {
    if (!element.textContent.includes(%r)) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(Date.now() / 1000)));
  });
  observer.observe(element, {subtree: true, childList: true, characterData: true});
}); 0"""

# Scrolls without pause, and resolves with the milliseconds between frames.
SCROLL: str = """new Promise(resolve => {
  const times = [];
  const frame = time => {
    times.push(time);
    scrollTo(0, 700 + 700 * Math.sin(time / 1000));
    if (time - times[0] < %d) requestAnimationFrame(frame);
    else resolve(times.slice(1).map((end, index) => end - times[index]));
  };
  requestAnimationFrame(frame);
})"""


def report(name: str, delays: list[float]) -> None:
    print(f"{name}: median {statistics.median(delays):.2f} s, worst {max(delays):.2f} s of {len(delays)}", flush=True)


def real_delay(programs: Path, folder: Path, browser: Browser) -> float:
    """From the node's own event to the frame that shows the host as dead."""
    with Demo(programs, folder, nodes=5) as demo:
        browser.open(demo.link)
        browser.expect("#tiles", "5 of 5")
        browser.run(WATCH % ("#hosts", "dead"))
        demo.kill_victim()
        shown = browser.run("shown")
        events = get_json(demo.url + "api/v1/events")["events"]
        declared = next(event["at"] for event in events if event["name"] == "member.dead")
        return float(shown - datetime.fromisoformat(declared).timestamp())


def cpu_seconds(process: int) -> float:
    fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def large_mesh(programs: Path, folder: Path, browser: Browser) -> list[float]:
    write_history(folder / "data/load-history", HOSTS, weeks=8)
    with FakeNode(folder, HOSTS) as node, Dashboard(programs, folder, "--socket", node.path) as dashboard:
        start = time.monotonic()
        wait_for("the forecast", lambda: request(dashboard.url + "api/v1/forecast").status == 200)
        print(f"forecast from eight weeks of {HOSTS} hosts: {time.monotonic() - start:.1f} s")
        browser.open(dashboard.link)
        browser.expect("#hosts", f"of {HOSTS}")

        cpu = cpu_seconds(dashboard.child.pid)
        gaps = sorted(browser.run(SCROLL % (SECONDS * 1000)))
        cpu = cpu_seconds(dashboard.child.pid) - cpu
        print(f"scrolling with {HOSTS} hosts: {len(gaps) / SECONDS:.0f} frames/s, 99th percentile "
              f"{gaps[len(gaps) * 99 // 100]:.0f} ms, longest {gaps[-1]:.0f} ms between frames")
        memory = int(Path(f"/proc/{dashboard.child.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")
        print(f"dashboard process: {cpu / SECONDS:.0%} of a core, {memory / 1e6:.0f} MB")

        chance, delays = random.Random(1), []
        for number in range(1, 31):
            browser.run(WATCH % ("#hosts tbody tr:first-child", f"host{HOSTS - number}"))
            time.sleep(chance.uniform(0.1, 0.7))
            failed = time.time()
            node.dead.add(HOSTS - number)
            delays.append(browser.run("shown") - failed)
        return delays


def main(programs: Path, kills: int) -> int:
    with tempfile.TemporaryDirectory() as scratch, closing(Browser(Path(scratch))) as browser:
        real = [real_delay(programs, Path(scratch), browser) for _ in range(kills)]
        report("failure on the page, 5 real nodes", real)
        large = large_mesh(programs, Path(scratch), browser)
        report(f"failure on the page, {HOSTS} hosts", large)
    return 0 if max(real + large) < 1 else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 5))
