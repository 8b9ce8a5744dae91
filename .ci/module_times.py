"""Runs a Swift build, and adds the CPU time of each module to a file. Usage: module_times.py FILE COMMAND...

It samples the build's processes, because a compiler flag that measures would recompile everything.
Linkers, and what a compiler uses after its last sample, count as "(other)".
"""

import os
import resource
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

# In seconds.
PERIOD: float = 0.25


def children(process: int) -> list[int]:
    """Linux lists them for each thread."""
    found: list[int] = []
    for thread in os.listdir(f"/proc/{process}/task"):
        try:
            found += map(int, Path(f"/proc/{process}/task/{thread}/children").read_text().split())
        except (FileNotFoundError, ProcessLookupError):
            continue  # The thread has ended.
    return found


def sample(process: int, seen: dict[tuple[int, str], tuple[str, float]]) -> None:
    """Notes the module and the CPU time of a process and its descendants, by process id and start time."""
    try:
        words = Path(f"/proc/{process}/cmdline").read_text(errors="replace").split("\0")
        if "-module-name" in words[:-1]:
            status = Path(f"/proc/{process}/stat").read_text(errors="replace").rpartition(")")[2].split()
            seconds = (int(status[11]) + int(status[12])) / os.sysconf("SC_CLK_TCK")
            seen[process, status[19]] = (words[words.index("-module-name") + 1], seconds)
        descendants = children(process)
    except (FileNotFoundError, ProcessLookupError):
        return  # The process has ended.
    for child in descendants:
        sample(child, seen)


def main(file: Path, command: list[str]) -> int:
    if not Path("/proc/thread-self/children").exists():
        print("warning: no CPU time per module, because this kernel does not list child processes", file=sys.stderr)
    seen: dict[tuple[int, str], tuple[str, float]] = {}
    with subprocess.Popen(command) as build:
        while build.returncode is None:
            try:
                build.wait(PERIOD)
            except subprocess.TimeoutExpired:
                sample(build.pid, seen)
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    other = usage.ru_utime + usage.ru_stime - sum(seconds for _, seconds in seen.values())
    earlier = [line.split() for line in file.read_text().splitlines()] if file.exists() else []
    totals: dict[str, float] = defaultdict(float)
    for module, seconds in [*seen.values(), ("(other)", max(0, other)), *((row[2], float(row[0])) for row in earlier)]:
        totals[module] += seconds
    rows = sorted(totals.items(), key=lambda row: -row[1])
    file.write_text("".join(f"{seconds:8.1f} s  {module}\n" for module, seconds in rows))
    return build.returncode if build.returncode >= 0 else 128 - build.returncode


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), sys.argv[2:]))
