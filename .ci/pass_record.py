"""The record of the last whole pass, real-game.passed. Usage, to write it: pass_record.py LOGS COMMIT TREE

Its first line is the commit id. Each further line is "KEY: VALUE".
"""

import hashlib
import re
import subprocess
import sys
from pathlib import Path

NAME: str = "real-game.passed"


class Unusable(Exception):
    """The record says nothing about this checkout and tree."""


def checksum(tree: Path) -> str:
    with (tree / "map-server").open("rb") as program:
        return hashlib.file_digest(program, "sha256").hexdigest()


def write(logs: Path, commit: str, tree: Path) -> None:
    lines = (logs / "real-game.log").read_text(errors="replace").splitlines()
    kinds = {line for line in lines if line.startswith("tree: ")}
    if len(kinds) != 1:
        sys.exit(f"error: {NAME} is not written, because real-game.log does not name one kind of tree")
    counts = [f"{key}: {sum(line.startswith(key + ': ') for line in lines)}" for key in ("skipped", "expected")]
    (logs / NAME).write_text("\n".join([commit, *kinds, *counts, f"map-server: {checksum(tree)}", ""]))


def passed_commit(logs: Path, tree: Path | None) -> str:
    """Only mesh-real-game knows a tree's kind, so the tree must have the very map-server that has passed."""
    if not (logs / NAME).exists():
        raise Unusable(f"{logs / NAME} is missing")
    commit, *lines = (logs / NAME).read_text(errors="replace").split("\n")
    fields = dict(line.split(": ", 1) for line in lines if ": " in line)
    if not re.fullmatch("[0-9a-f]{40,64}", commit) or not {"tree", "map-server"} <= fields.keys():
        raise Unusable(f"{logs / NAME} does not name a commit and a tree")
    if subprocess.run(["git", "cat-file", "-e", commit + "^{commit}"], capture_output=True, check=False).returncode:
        raise Unusable(f"this clone does not have commit {commit[:8]}")
    if tree and checksum(tree) != fields["map-server"]:
        raise Unusable(f"{tree} has another map-server than the {fields['tree']} tree that passed")
    return commit


if __name__ == "__main__":
    write(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3]))
