"""Tests extension_lint.py with g++, on a tree and an extension of a few lines."""

import os
import tempfile
import unittest
from pathlib import Path

import extension_lint

HEADER: str = "extension/mesh/rathena/a.hpp"
CLEAN: str = "inline int from_extension() { return FROM_BUILD + from_tree(0); }\n"
FILES: dict[str, str] = {
    "tree/src/map/Makefile": "obj/%.o: %.cpp\n\t@g++ -Werror -DFROM_BUILD=1 -I../../library -c -o $@ $<\n",
    "tree/library/library.hpp": "inline int from_tree(int unused) { return 0; }\n",
    "tree/src/map/atcommand.cpp": '#include <library.hpp>\n#include "../custom/atcommand.inc"\nint use = own();\n',
    "tree/src/map/script.cpp": "",
    "tree/src/custom/atcommand.inc": "// athena-mesh extension: begin\n#error old\n// athena-mesh extension: end\n"
    "static int own() { int unused; return 0; }\n",
    "tree/src/custom/mesh/rathena/a.hpp": "#error old\n",
    "extension/hooks/atcommand.inc": "#include <custom/mesh/rathena/a.hpp>\n",
    HEADER: CLEAN,
}


class ExtensionLint(unittest.TestCase):
    def setUp(self) -> None:
        self.root: Path = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for name, text in FILES.items():
            self.write(name, text)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def problems(self) -> str:
        """Ends before clang-tidy, which is installed only when a tree is named."""
        checks = extension_lint.run_checks(self.root / "tree", self.root / "extension", self.root / "scratch")
        return "\n".join(problem for _, (_, found) in zip(range(4), checks) for problem in found)

    def test_only_the_extension_must_be_free_of_warnings(self) -> None:
        self.assertEqual(self.problems(), "")
        self.write(HEADER, CLEAN + "inline void planted(int unused) {}\n")
        self.assertRegex(self.problems(), rf"^\S*{HEADER}:2: warning: unused parameter.*$")
        self.write(HEADER, CLEAN)
        self.write("extension/mesh/rathena/b.hpp", "")
        self.assertEqual(self.problems(), "mesh/rathena/b.hpp is not included")
        self.write("extension/mesh/rathena/units/c.hpp", '#include "../b.hpp"\n')
        self.assertEqual(self.problems(), "")
        self.write("tree/library/library.hpp", "")
        self.assertIn("error: 'from_tree' was not declared", self.problems())
        tree = {str(file.relative_to(self.root)): file for file in self.root.glob("tree/**/*") if file.is_file()}
        expected = {name: text for name, text in FILES.items() if name.startswith("tree/")}
        expected["tree/library/library.hpp"] = ""
        self.assertEqual({name: file.read_text() for name, file in tree.items()}, expected)

    def test_the_newest_build_decides(self) -> None:
        tree, view, target = self.root / "tree", self.root / "view", extension_lint.CMAKE_TARGET
        self.write("tree/build/CMakeCache.txt", "")
        for name, text, define in [
            (f"{target}/flags.make", f"CXX_DEFINES = -DA\nCXX_INCLUDES = -I{tree}/src\nCXX_FLAGS = -O2\n", "A"),
            ("build.ninja", f"build {target}/atcommand.cpp.o: CXX\n  FLAGS = -DB -I../src\n\n  FLAGS = -DC", "B"),
        ]:
            for file in tree.rglob("*"):
                os.utime(file, (0, 0))
            self.write(f"tree/build/{name}", text)
            options = extension_lint.options_in_view(extension_lint.read_build(tree), tree, view)
            self.assertEqual(options, ["-D", define, "-I", f"{view}/src"])
        with self.assertRaisesRegex(extension_lint.Unusable, "is not configured"):
            extension_lint.read_build(self.root / "extension")
