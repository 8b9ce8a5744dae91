"""The table of the latest result of each suite. bootstrap/test runs this in the source folder.

results.py check                  fails if the table is malformed
results.py state                  prints the commit, with "+" after it if the checkout has other changes than the table's
results.py due VARIANT [MINUTES]  reads lists as from `mesh-real-game list`, and prints the suites to run
results.py record VARIANT STATE   copies output as from `mesh-real-game run`, and writes each result into the table
"""

import functools
import math
import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

TABLE: Path = Path("Tests/RealGame/results.tsv")
EXCEPT_TABLE: tuple[str, ...] = ("--", ".", f":!{TABLE}")
# The pattern of each column, and its description.
COLUMNS: dict[str, tuple[str, str]] = {
    "suite": (r"[\w:-]+", "the name of a suite"),
    "variant": ("quick|full", "quick or full"),
    "tree": (r"[\w-]+", "a kind of tree"),
    "commit": ("[0-9a-f]{7,64}", "a commit id"),
    "seconds": ("[0-9]{1,9}", "a whole number"),
    "result": ("passed|failed", "passed or failed"),
    "notes": ("-|uncommitted|over-limit|uncommitted,over-limit", "-, uncommitted, over-limit or both with a comma"),
}

# Suite, variant and kind of tree, which is "none" for a suite without rAthena.
Key = tuple[str, str, str]


class Run(NamedTuple):
    commit: str
    seconds: int
    result: str
    notes: str


class Problem(Exception):
    """Its text is the error message."""


def read() -> dict[Key, Run]:
    lines = TABLE.read_text(encoding="utf-8-sig", errors="replace").rstrip().split("\n")
    if lines[0].split() != list(COLUMNS):
        raise Problem(f"{TABLE}:1: expected the header: {' '.join(COLUMNS)}")
    table: dict[Key, Run] = {}
    for number, line in enumerate(lines[1:], start=2):
        fields = line.split()
        if len(fields) != len(COLUMNS):
            raise Problem(f"{TABLE}:{number}: expected {len(COLUMNS)} columns, but found {len(fields)}")
        for field, (column, (pattern, description)) in zip(fields, COLUMNS.items()):
            if not re.fullmatch(pattern, field):
                raise Problem(f"{TABLE}:{number}: the column {column} must be {description}, not '{field}'")
        suite, variant, tree, commit, seconds, result, notes = fields
        if (suite, variant, tree) in table:
            raise Problem(f"{TABLE}:{number}: a second line for {suite} {variant} {tree}")
        table[suite, variant, tree] = Run(commit, int(seconds), result, notes)
    return table


def write(table: dict[Key, Run]) -> None:
    rows = [tuple(COLUMNS), *(key + run for key, run in sorted(table.items()))]
    # An interruption must not leave half a table.
    draft = TABLE.with_suffix(".new")
    draft.write_text("".join("\t".join(map(str, row)) + "\n" for row in rows), encoding="utf-8")
    draft.replace(TABLE)


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def has_changes() -> bool:
    return bool(git("status", "--porcelain", *EXCEPT_TABLE))


@functools.cache
def commit_time(commit: str) -> int:
    """0 for a commit that this clone does not have."""
    return int(git("log", "-1", "--format=%ct", "--ignore-missing", commit, "--") or 0)


@functools.cache
def is_present(commit: str) -> bool:
    """Whether the checkout differs from the commit in nothing but the table."""
    return commit_time(commit) > 0 and not has_changes() and not git("diff", "--name-only", commit, *EXCEPT_TABLE)


def read_limits(listing: str) -> dict[tuple[str, str], int]:
    """The time limit of each suite and kind of tree. A line that names a tree applies to the suites below it."""
    limits: dict[tuple[str, str], int] = {}
    _, *parts = re.split(r"^tree: (\S+)$", listing, flags=re.MULTILINE)
    for tree, text in zip(parts[::2], parts[1::2]):
        found = re.findall(r"^suite: (\S+) (\d+) s$", text, re.MULTILINE)
        if not found:
            raise Problem(f"mesh-real-game has not listed the suites for the tree {tree}")
        limits |= {(suite, tree): int(limit) for suite, limit in found}
    if not limits:
        raise Problem("mesh-real-game has not listed the kind of tree and the suites")
    return limits


def due(listing: str, variant: str, minutes: float) -> list[str]:
    """Failed suites first, then those without a result, and then the stalest."""
    limits = read_limits(listing)
    table = read()
    waiting: list[tuple[tuple[int, int], str, int]] = []
    for (suite, tree), limit in limits.items():
        run = table.get((suite, variant, tree))
        if run is None:
            waiting.append(((1, 0), suite, limit))
        elif run.result == "failed":
            waiting.append(((0, commit_time(run.commit)), suite, run.seconds))
        elif "uncommitted" in run.notes or not is_present(run.commit):
            waiting.append(((2, commit_time(run.commit)), suite, run.seconds))
    chosen: list[str] = []
    left = minutes * 60
    for _, suite, seconds in sorted(waiting, key=lambda entry: entry[0]):
        if seconds <= left:
            chosen.append(suite)
            left -= seconds
        else:
            print(f"due, but its {seconds} s do not fit: {suite}", file=sys.stderr)
    if waiting and not chosen:
        raise Problem(f"none of the {len(waiting)} suites that are due fits into {minutes:g} minutes")
    print(f"due: {len(waiting)} of {len(limits)} suites; {len(chosen)} run now", file=sys.stderr)
    return chosen


def record(lines: Iterable[str], variant: str, state: str) -> None:
    """`state` is from before the build. If the checkout has changed since then, the programs may be of neither state."""
    commit = state.removesuffix("+")
    is_uncommitted = state != commit or not is_present(commit)
    tree = ""
    for line in lines:
        if found := re.fullmatch(r"tree: (\S+)\n", line):
            tree = found[1]
        elif found := re.fullmatch(r"result: (\S+) (passed|failed) in (\d+) s of (\d+) s\n", line):
            suite, result, seconds, limit = found[1], found[2], int(found[3]), int(found[4])
            if not tree:
                raise Problem(f"mesh-real-game has not named the kind of tree before the result of {suite}")
            notes = ["uncommitted"] * is_uncommitted + ["over-limit"] * (seconds > limit)
            write(read() | {(suite, variant, tree): Run(commit, seconds, result, ",".join(notes) or "-")})
        print(line, end="", flush=True)


def main(arguments: list[str]) -> None:
    match arguments:
        case ["check"]:
            read()
        case ["state"]:
            print(git("rev-parse", "--short=12", "HEAD") + "+" * has_changes())
        case ["due", "quick" | "full" as variant, *minutes] if len(minutes) <= 1:
            for suite in due(sys.stdin.read(), variant, int(minutes[0]) if minutes else math.inf):
                print(suite)
        case ["record", "quick" | "full" as variant, state]:
            record((line.decode(errors="replace") for line in sys.stdin.buffer), variant, state)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except (Problem, OSError, subprocess.CalledProcessError) as problem:
        sys.exit(f"error: {problem}")
