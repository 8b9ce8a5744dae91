"""Checks that the modules of mesh-sandbox, each a header with its source, form no circle."""

import graphlib
import re
import unittest
from pathlib import Path

SOURCES: Path = Path(__file__).resolve().parent.parent / "Sources/Programs/mesh-sandbox"


class Layers(unittest.TestCase):
    def test_includes_form_no_circle(self) -> None:
        modules: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
        for file in SOURCES.glob("*.[ch]"):
            modules.add(file.stem, *(set(re.findall(r'(?m)^#include "(\w+)\.h"', file.read_text())) - {file.stem}))
        self.assertEqual(list(modules.static_order())[-1], "launcher")

    def test_a_header_declares_only_the_functions_of_its_source(self) -> None:
        """Otherwise a module could call one above it without an include that shows it."""
        for header in SOURCES.glob("*.h"):
            source = header.with_suffix(".c")
            defined = re.findall(r"(?m)^(?!static)\w[\w *]*?(\w+)\([^;{]*\{", source.read_text()) if source.exists() else []
            self.assertCountEqual(re.findall(r"(?m)^\w[\w *]*?(\w+)\(", header.read_text()), defined, header.name)
