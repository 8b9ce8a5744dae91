"""Checks the extension's includes against the table of folders in its documentation. Needs no rAthena."""

import os
import re
import unittest
from pathlib import Path

ROOT: Path = Path(__file__).resolve().parent.parent
SOURCES: Path = ROOT / "extension/mesh"
PAGE: Path = ROOT / "docs/internals/extension-code.md"


def violations(folders: list[str], files: dict[str, str]) -> list[str]:
    """A file may include from its own folder and from earlier ones. Only those in `rathena` may include rAthena."""
    found: list[str] = []
    for name, text in files.items():
        folder = os.path.dirname(name)
        allowed = folders[: folders.index(folder) + 1]
        for mark, target in re.findall(r'(?m)^\s*#\s*include\s*(["<])(.+?)[">]', text):
            if mark == '"':
                path = os.path.normpath(os.path.join(folder, target))
                is_allowed = path in files and os.path.dirname(path) in allowed
            else:
                is_allowed = not target.endswith(".hpp") or ("rathena" in folder.split("/") and not target.startswith("custom/"))
            if not is_allowed:
                found.append(f"{name} may not include {target}")
    return found


class Layers(unittest.TestCase):
    def test_the_extension_follows_its_table(self) -> None:
        rows = re.findall(r"(?m)^\|[^|]*\| `([\w/]+)/` \|", PAGE.read_text())
        folders = [row if row.startswith("mesh") else f"mesh/rathena/{row}" for row in rows]
        sources = [file for file in SOURCES.rglob("*") if file.suffix in (".hpp", ".inc")]
        files = {str(file.relative_to(SOURCES.parent)): file.read_text() for file in sources}
        self.assertCountEqual(folders, {os.path.dirname(name) for name in files}, f"one row per folder in {PAGE}")
        self.assertEqual(violations(folders, files), [], f"see {PAGE}")

    def test_wrong_includes_are_found(self) -> None:
        for name, target, count in [
            ("rathena/b.hpp", '"../low/a.hpp"', 0),
            ("rathena/b.hpp", "<map/pc.hpp>", 0),
            ("rathena/b.hpp", '"absent.hpp"', 1),
            ("rathena/b.hpp", "<custom/mesh/low/a.hpp>", 1),
            ("low/a.hpp", '"../rathena/b.hpp"', 1),
            ("low/a.hpp", "<map/pc.hpp>", 1),
        ]:
            files = {"low/a.hpp": "", "rathena/b.hpp": "", name: f"#include {target}\n"}
            self.assertEqual(len(violations(["low", "rathena"], files)), count, target)
