"""Selects the tests that the changes since the last whole pass can affect. Usage: changes.py LOGS [TREE]

Explains the selection on standard error. Prints it as Bash arrays for bootstrap/test: `stages`, `only_modules`,
`only_suites`, and `only_files` for the linters. The last two are empty if they restrict nothing.
"""

import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import pass_record
from change_table import ALL, TABLE, TREE_LINT, Row
from swift_graph import SwiftGraph

# bootstrap/test adds `unit`, `simulations` and `processes` for the selected modules.
STAGES: frozenset[str] = frozenset({"lint", "extension", TREE_LINT, "client", "build", "dashboard", "package"})
# A change to one of these can change the verdict on any file.
LINT_SETTINGS: tuple[str, ...] = (".ci/", ".swift-format", ".gitignore", "bootstrap/lint")
SHOWN_PATHS: int = 8


@dataclass(frozen=True)
class Selection:
    stages: frozenset[str] = frozenset()
    modules: frozenset[str] = frozenset()
    suites: frozenset[str] = frozenset()

    def __or__(self, other: "Selection") -> "Selection":
        return Selection(self.stages | other.stages, self.modules | other.modules, self.suites | other.suites)

    def __sub__(self, other: "Selection") -> "Selection":
        return Selection(self.stages - other.stages, self.modules - other.modules, self.suites - other.suites)


def row_of(path: str) -> Row | None:
    matches = {prefix: row for row in TABLE for prefix in row.prefixes if path.startswith(prefix)}
    return matches[max(matches, key=len)] if matches else None


class Project:
    def __init__(self, root: Path) -> None:
        self.graph: SwiftGraph = SwiftGraph(root)
        declared = re.findall(r'\bSuite\(\s*"([^"]+)",\s*\.?(\w*)', (root / "Tests/RealGame/Suite.swift").read_text())
        self.suites: frozenset[str] = frozenset(name for name, _ in declared)
        quick = frozenset(name for name, tier in declared if tier not in ("full", "benchmark"))
        # What a default run contains.
        self.everything: Selection = Selection(STAGES, frozenset(self.graph.tests), quick)

    def unknown_names(self, table: list[Row]) -> list[str]:
        stages = {name for row in table for name in row.stages.split()} - STAGES
        modules = {name for row in table for name in row.modules.split()} - self.graph.tests
        suites = {name for row in table for name in row.suites.split()} - self.suites
        return sorted((stages | modules | suites) - {ALL})

    def select(self, path: str) -> Selection | None:
        """`None` for a path that the table does not know."""
        module = self.graph.module_of(path)
        row = Row(path, "") if module in self.graph.tests else row_of(path)
        if row is None:
            return None

        def expand(names: str, every: frozenset[str]) -> frozenset[str]:
            return every if names == ALL else every & set(names.split())

        every = self.everything
        modules = expand(row.modules, every.modules) | (self.graph.tests_of(module) if module else set())
        stages, suites = expand(row.stages, every.stages) | {"lint"}, expand(row.suites, every.suites)
        needs_build = module or modules or suites or stages & {"dashboard", "package"}
        return Selection(stages | ({"build"} if needs_build else set()), modules, suites)


def changed_paths(commit: str) -> list[str]:
    """Compares with the working tree. A rename counts as a deletion and an addition."""
    commands = [["diff", "-z", "--name-only", "--no-renames", commit, "--"], ["ls-files", "-z", "-o", "--exclude-standard"]]
    output = b"".join(subprocess.run(["git", *words], check=True, stdout=subprocess.PIPE).stdout for words in commands)
    return sorted(set(output.decode(errors="surrogateescape").split("\0")) - {""})


def say(text: str, indent: str = "") -> None:
    lines = textwrap.fill(text, 120, initial_indent=indent, subsequent_indent=indent + "    ", break_on_hyphens=False)
    print(lines, file=sys.stderr)


def describe(selection: Selection, every: Selection) -> None:
    for title, names, whole in [
        ("stages", selection.stages, every.stages),
        ("test modules", selection.modules, every.modules),
        ("suites", selection.suites, every.suites),
    ]:
        if names:
            say(f"{title}: {'all' if names == whole else ' '.join(sorted(names))}", "    ")


def explain(project: Project, paths: list[str]) -> Selection:
    groups: dict[Selection | None, list[str]] = {}
    for path in paths:
        groups.setdefault(project.select(path), []).append(path)
    total = Selection()
    for selection, causes in groups.items():
        rest = [f"and {len(causes) - SHOWN_PATHS} more"] if len(causes) > SHOWN_PATHS else []
        heading = "because of" if selection else "because .ci/change_table.py does not know"
        say(f"{heading} {' '.join(causes[:SHOWN_PATHS] + rest)}:", "  ")
        describe(selection or project.everything, project.everything)
        total |= selection or project.everything
    for title, part in [("selected", total), ("left out", project.everything - total)]:
        say(f"{title}:{' nothing' if part == Selection() else ''}")
        describe(part, project.everything)
    return total


def print_array(name: str, words: Iterable[str]) -> None:
    sys.stdout.buffer.write(f"{name}=({shlex.join(sorted(words))})\n".encode(errors="surrogateescape"))


def main(logs: Path, tree: Path | None) -> None:
    project = Project(Path())
    every = project.everything
    if unknown := project.unknown_names(TABLE):
        sys.exit(f"error: .ci/change_table.py names what does not exist: {' '.join(unknown)}")
    try:
        commit = pass_record.passed_commit(logs, tree)
    except pass_record.Unusable as reason:
        say(f"== selecting everything, because no whole pass is known: {reason}")
        paths, selection = [], every
    else:
        paths = changed_paths(commit)
        say(f"== {'changes' if paths else 'nothing has changed'} since the whole pass of {commit[:8]}")
        selection = explain(project, paths) if paths else Selection()
    lints_all = selection == every or any(path.startswith(LINT_SETTINGS) for path in paths)
    print_array("stages", selection.stages | ({"real-game"} if selection.suites else set()))
    print_array("only_modules", selection.modules)
    print_array("only_suites", [] if selection.suites == every.suites else selection.suites)
    print_array("only_files", [] if lints_all else paths)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]) if len(sys.argv) > 2 else None)
