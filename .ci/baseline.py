"""Prints the files of commit 7882977 under their present names, each ended by a zero byte. Linters leave them alone."""

import subprocess
import sys
from collections.abc import Iterable

BASELINE: str = "7882977"


def git(*arguments: str) -> list[str]:
    output = subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout
    return [field.strip("\n") for field in output.split("\0") if field.strip("\n")]


def follow(files: Iterable[str], renames: list[str]) -> set[str]:
    """`renames` has three fields per rename, oldest first: status, old name and new name."""
    present = set(files)
    for old, new in zip(renames[1::3], renames[2::3]):
        if old in present:
            present.remove(old)
            present.add(new)
    return present


def old_files() -> set[str]:
    options = ["-z", "--name-status", "--find-renames", "-l0", "--diff-filter=R"]
    committed = git("log", "--reverse", "--format=", *options, f"{BASELINE}..HEAD")
    return follow(git("ls-tree", "-r", "-z", "--name-only", BASELINE), committed + git("diff", *options, "HEAD"))


if __name__ == "__main__":
    sys.stdout.write("".join(name + "\0" for name in sorted(old_files())))
