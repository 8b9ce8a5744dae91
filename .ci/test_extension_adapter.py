"""Checks the extension's adapter and its optional features. Needs no rAthena."""

import re
import unittest
from pathlib import Path

import extension_adapter

ROOT: Path = Path(__file__).resolve().parent.parent


class Adapter(unittest.TestCase):
    def test_no_call_bypasses_the_adapter(self) -> None:
        self.assertEqual(extension_adapter.check(ROOT / "extension", None), [])

    def test_bypasses_are_found(self) -> None:
        for outside, inside, expected in [
            ("", 'known(a.other(), b->other(), std::other(), "other()");  // other()', []),
            ("", "known(other());", ["a: add other to the adapter"]),
            ("", "::known();", ["a: call known without ::"]),
            ("void hidden();", "known();", ["a: hidden is outside namespace mesh and the adapter"]),
            ("", "", ["remove known from the adapter"]),
        ]:
            files = {"a": f"{outside}\nnamespace mesh {{\n{inside}\n}}  // namespace mesh\n"}
            self.assertEqual(extension_adapter.bypasses({"known"}, "int known();\nchar *other();", files), expected)

    def test_optional_features_stand_alone_and_are_documented(self) -> None:
        folder = ROOT / "extension/mesh/rathena"
        table = (folder / "optional.hpp").read_text()
        modules = "".join(file.read_text() for file in folder.glob("units/*.hpp"))
        sources = "".join(file.read_text() for file in folder.rglob("*.hpp"))
        included = re.findall(r'#include "(?:.*/)?(.*)"', sources)
        features = re.findall(r'// .+\n#ifndef MESH_WITHOUT_(\w+)\n#include "(.*)"\n#endif', table)
        self.assertEqual(len(features), table.count("#if"))
        self.assertEqual(len(features), modules.count("add_optional<"))
        for name, header in features:
            self.assertEqual(included.count(Path(header).name), 1, header)
            (kind,) = re.findall(r"class (\w+) : public Module", (folder / header).read_text())
            self.assertIn(f'add_optional<class {kind}>("{name}"', modules)
