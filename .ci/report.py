"""Summarises the logs of bootstrap/test and decides its exit status.

report.py LOGS SECONDS    prints the summary of all steps
report.py LOGS --of NAME  prints nothing, and fails unless the steps NAME and NAME-* have run and passed
"""

import json
import os
import re
import resource
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import baseline

# Skips caused by the kernel or by missing privileges, which bootstrap/test cannot install.
MACHINE_LIMITS: str = (
    "no IPv6|no network namespaces|no file system can be mounted|only root can|forbids core dumps|no /dev/full"
    "|no Landlock|for another processor"
)
# The steps that build the present Swift sources.
BUILDS: tuple[str, ...] = ("build-harness", "build-games", "build")


@dataclass
class Results:
    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)


def may_skip(reason: str, step: str) -> bool:
    """A test may be skipped only for a known reason, and never when its data is present."""
    if folder := re.search(r"\bshared/\w+", reason):
        return not Path("..", folder[0]).exists()
    if variable := re.search(r"MESH_RATHENA|MESH_MYSQL", reason):
        return variable[0] not in os.environ
    if "sanitizer" in reason:
        return "sanitizer" in step
    return re.search(MACHINE_LIMITS, reason) is not None


def read_events(path: Path) -> Results:
    """Counts test functions in the event stream of Swift Testing."""
    functions: set[str] = set()
    ended: set[str] = set()
    failed: dict[str, str] = {}
    skipped: list[str] = []
    # After a crash the last line is incomplete.
    for line in path.read_text(errors="replace").split("\n")[:-1]:
        payload = json.loads(line)["payload"]
        kind, test = payload["kind"], payload.get("testID", "")
        if kind == "function":
            functions.add(payload["id"])
        elif kind == "testEnded":
            ended.add(test)
        elif kind == "issueRecorded" and not payload["issue"]["isKnown"]:
            # An issue recorded on a test's own thread has a source location but no test.
            place = payload["issue"].get("sourceLocation", {})
            cause = " ".join(message["text"] for message in payload["messages"])
            failed.setdefault(test or f"{place.get('fileID')}:{place.get('line')}", cause[:600])
        elif kind == "testSkipped" and test in functions:
            skipped.append(" ".join(message["text"] for message in payload["messages"]))
    failures = [f"{test}: {cause}" for test, cause in sorted(failed.items())]
    return Results(len((ended & functions) - failed.keys()), failures, skipped)


def new_warnings(log: str, old_files: Callable[[], set[str]]) -> list[str]:
    """The compiler's warnings about the project's files, except those of the baseline."""
    found = set(re.findall(r"^(/.+?):(\d+):\d+: warning: (?!.* to type-check)(.*)", log, re.MULTILINE))
    rows = [(os.path.relpath(path), line, text) for path, line, text in sorted(found)]
    old = old_files() if rows else set()
    own = ("Sources/", "Tests/")
    return [f"{path}:{line}: warning: {text}" for path, line, text in rows if path.startswith(own) and path not in old]


def read_step(logs: Path, step: str, status: int) -> Results:
    results = Results()
    events = logs / f"{step}.events"
    if events.exists():
        results = read_events(events)
        # A test that finds out only while running prints "skipped: REASON" and returns.
        late = re.findall(r"^skipped: .*", (logs / f"{step}.log").read_text(errors="replace"), re.MULTILINE)
        results.skipped += late
        results.passed = max(0, results.passed - len(set(late)))
        if results == Results():
            results.failed.append(f"{step}: no test ran")
        results.failed += [f"unjustified skip: {skip}" for skip in results.skipped if not may_skip(skip, step)]
        results.skipped = [skip for skip in results.skipped if may_skip(skip, step)]
    elif step in ("extension", "extension-rathena", "client", "fuzz-client", "dashboard", "package", "real-game"):
        lines = (logs / f"{step}.log").read_text(errors="replace").splitlines()
        results.passed = sum(line.startswith("passed: ") for line in lines)
        results.failed = [line.removeprefix("failed: ") for line in lines if line.startswith("failed: ")]
        # An expected failure is a known difference, and so no pass.
        if step in ("package", "real-game"):
            results.skipped = [line for line in lines if line.startswith(("skipped: ", "expected: "))]
    elif step in BUILDS:
        results.failed = new_warnings((logs / f"{step}.log").read_text(errors="replace"), baseline.old_files)
    if status != 0 and not results.failed:
        results.failed.append(f"{step} exited with status {status}; see {logs}/{step}.log")
    return results


def print_compile_times(log: Path) -> None:
    found = set(re.findall(r"^(/\S+): warning: (.*) took (\d+)ms", log.read_text(errors="replace"), re.MULTILINE))
    for place, function, milliseconds in sorted(found, key=lambda row: -int(row[2]))[:20]:
        print(f"{milliseconds:>7} ms  {os.path.relpath(place)}  {function}")


def print_suite_times(log: Path) -> None:
    text = log.read_text(errors="replace")
    limits = dict(re.findall(r"^result: (\S+) .* of (\d+) s$", text, re.MULTILINE))
    for suite, seconds in re.findall(r"^time: (\S+) (\d+) s$", text, re.MULTILINE):
        is_over = suite in limits and int(seconds) > int(limits[suite])
        print(f"  {suite:<25} {seconds:>5} s" + (f"  OVER ITS LIMIT of {limits[suite]} s" if is_over else ""))


def read_steps(logs: Path) -> list[list[str]]:
    """Name, exit status, elapsed seconds and CPU seconds of each step."""
    return [line.split() for line in (logs / "steps").read_text().splitlines()]


def has_passed(logs: Path, suite: str) -> bool:
    steps = [(step, int(status)) for step, status, _, _ in read_steps(logs) if step.partition("-")[0] == suite]
    return bool(steps) and not any(read_step(logs, step, status).failed for step, status in steps)


def main(logs: Path, seconds: str) -> int:
    total = Results()
    for build in BUILDS:
        if (logs / f"{build}.log").exists():
            print_compile_times(logs / f"{build}.log")
    if (times := logs / "module-times.log").exists():
        print(f"CPU time by module (all are in {times}):", *times.read_text().splitlines()[:12], sep="\n")
    # bootstrap/test runs this with exec, so its children are those of this process.
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"== summary after {seconds} s, with {usage.ru_utime + usage.ru_stime:.0f} s of CPU time (user + system)")
    for step, status, elapsed, cpu in read_steps(logs):
        results = read_step(logs, step, int(status))
        print(f"{step:<20} {'FAILED' if results.failed else 'ok':<6} {elapsed:>5} s  ({cpu} s user CPU)")
        if step == "real-game":
            print_suite_times(logs / "real-game.log")
        total.passed += results.passed
        total.failed += results.failed
        total.skipped += results.skipped
    for line in total.skipped + [f"FAILED {failure}" for failure in total.failed]:
        print(line)
    print(f"{total.passed} passed, {len(total.failed)} failed, {len(total.skipped)} skipped")
    return 1 if total.failed else 0


if __name__ == "__main__":
    if sys.argv[2] == "--of":
        sys.exit(0 if has_passed(Path(sys.argv[1]), sys.argv[3]) else 1)
    sys.exit(main(Path(sys.argv[1]), sys.argv[2]))
