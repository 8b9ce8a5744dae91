"""Tests `bootstrap/test --changed`: its table against this checkout, and the script in a checkout with fake programs."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import changes
import swift_graph
from change_table import TABLE, TREE_LINT, Row

ROOT: Path = Path(__file__).resolve().parent.parent
PROJECT: changes.Project = changes.Project(ROOT)


def select(path: str) -> changes.Selection:
    return PROJECT.select(path) or PROJECT.everything


class Table(unittest.TestCase):
    files: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        listed = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], cwd=ROOT, text=True)
        cls.files = [name for name in listed.split("\0") if (ROOT / name).is_file()]

    def test_each_prefix_exists_and_has_one_row(self) -> None:
        prefixes = [prefix for row in TABLE for prefix in row.prefixes]
        names = "\n" + "\n".join(self.files)
        self.assertEqual([prefix for prefix in prefixes if "\n" + prefix not in names], [])
        self.assertEqual([prefix for prefix in prefixes if prefixes.count(prefix) > 1], [])

    def test_each_name_exists(self) -> None:
        self.assertEqual(PROJECT.unknown_names(TABLE), [])
        self.assertEqual(PROJECT.unknown_names([Row("", "", "a races", "b lint", "c WireTests")]), ["a", "b", "c"])

    def test_the_graph_has_every_target(self) -> None:
        manifest = (ROOT / "Package.swift").read_text()
        declared = set(re.findall(r'(?:\b(?:room|shell|program|tests)\(|[tT]arget\(\s*name:)\s*"([\w-]+)"', manifest))
        self.assertIn("RathenaBridge", declared)
        self.assertEqual(declared - PROJECT.graph.folders.keys(), set())

    def test_a_file_selects_the_tests_that_name_it(self) -> None:
        pairs = [
            (module, path)
            for module in PROJECT.graph.tests
            for source in (ROOT / "Tests" / module).glob("*.swift")
            for path in re.findall(r'"(?:\.\./)*((?:docs|extension|bootstrap)/[\w./-]+)"', source.read_text())
        ]
        self.assertIn(("RathenaProtocolTests", "extension/mesh/topics.inc"), pairs)
        self.assertEqual([(module, path) for module, path in pairs if module not in select(path).modules], [])

    def test_a_scene_selects_the_suites_that_name_it(self) -> None:
        files = {
            name: file
            for file in self.files
            if file.startswith("Tests/RealGame/")
            for name in re.findall(r"(?m)^(?:final )?(?:struct|class|enum) (\w+)", (ROOT / file).read_text())
        }
        # A suite's text ends at the next suite or with its list.
        text = (ROOT / "Tests/RealGame/Suite.swift").read_text()
        suites = re.findall(r'(?s)\bSuite\(\s*"([^"]+)"(.*?)(?=\bSuite\(|\n    \])', text)
        pairs = {(suite, files[word]) for suite, body in suites for word in re.findall(r"\w+", body) if word in files}
        pairs = {(suite, file) for suite, file in pairs if suite in PROJECT.everything.suites}
        self.assertEqual({suite for suite, _ in pairs}, PROJECT.everything.suites)
        self.assertEqual([(suite, file) for suite, file in pairs if suite not in select(file).suites], [])

    def test_a_module_selects_its_users_and_no_others(self) -> None:
        for folder, suite, modules in [
            ("Rathena/Bridge", "volunteers", {"RathenaBridgeTests", "MeshSimTests", "NodeTests"}),
            ("Rathena/Door", "doors", {"RathenaDoorTests", "MeshSimTests", "NodeTests"}),
            ("Operator/GameSQL", "database", {"GameSQLTests", "FuzzTests", "ArchitectureTests"}),
            ("Operator/GameFiles", "quickstart", {"GameFilesTests", "ControlTests"}),
            # GameSQLTests launches it. NodeTests launches mesh-node, whose MeshNode launches it.
            ("Programs/mesh-sql", "database", {"GameSQLTests", "NodeTests"}),
        ]:
            selection = select(f"Sources/{folder}/New.swift")
            self.assertIn(suite, selection.suites, folder)
            self.assertNotIn("crawl", selection.suites, folder)
            self.assertEqual(selection.modules & (modules | {"GossipTests"}), modules, folder)

    def test_an_extension_header_selects_little(self) -> None:
        saves = select("extension/mesh/rathena/players/character_saves.hpp")
        self.assertEqual(saves.stages, {"lint", "extension", TREE_LINT, "build"})
        self.assertEqual(saves.suites, {"bench", "races", "random-play", "database"})
        self.assertEqual(saves.modules, set())

    def test_imports(self) -> None:
        text = "import A\n  @testable import B\npackage import struct C.D\n@_spi(X) public import E\n// import F\n"
        self.assertEqual(swift_graph.IMPORT.findall(text), ["A", "B", "C", "E"])


# Notes its call. It fails if $FAIL is its name, leaves a new file if $EDIT is, and kills the run if $STOP is.
FAKE: str = """#!/bin/bash
name=${0#"$PWD"/}
echo "$name $*" >>"$CALLS"
[ "$name" != "${EDIT:-}" ] || touch edited
[ "$name" != "${STOP:-}" ] || kill -KILL 0
case $name in
  *.xctest) printf '{"payload": {"kind": "%s", "id": "t", "testID": "t"}}\\n' function testEnded >"$6" ;;
  */mesh-real-game) printf '%s\\n' "${KIND-tree: renewal}" 'skipped: a' 'skipped: b' 'expected: c' 'time: races 12 s' ;;
  bootstrap/package) tar -czf .build-test/release.tar.gz Tests && echo .build-test/release.tar.gz ;;
esac
[ "$name" != "${FAIL:-}" ]
"""
FAKE_REQUIREMENTS: str = """build_packages='' browser_packages='' client_test_packages='' whole_module=()
requirements() { :; }
swift_build() { echo swift >>"$CALLS"; }
note_commit() { :; }
build_progress() { cat; }
make() { :; }
cp() { :; }
"""
GAME: str = ".build-test/release/mesh-real-game"
RUNNER: str = ".build-test/release/athena-meshPackageTests.xctest"
HEADER: str = "extension/mesh/rathena/maps/wars.hpp"


class Script(unittest.TestCase):
    def setUp(self) -> None:
        self.folder: Path = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root: Path = self.folder / "checkout"
        self.record: Path = self.root / ".build-logs/real-game.passed"
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        suites = "".join(f'Suite("{name}", .quick)\n' for name in PROJECT.everything.suites)
        suites += "".join(f'Suite("{name}", .full)\n' for name in PROJECT.suites - PROJECT.everything.suites)
        fakes = ["bootstrap/lint", "bootstrap/package", "extension/tests/run", "client/test", "Tests/Dashboard/run"]
        files = dict.fromkeys([*fakes, "Tests/Package/run", GAME, RUNNER, "../tree/map-server"], FAKE)
        files |= dict.fromkeys([HEADER, "Package.swift", "Sources/Gossip/A.swift", "docs/internals/testing.md"], "// text\n")
        files |= {f"Tests/{module}/A.swift": "" for module in PROJECT.graph.tests}
        files |= {
            ".gitignore": ".build*\n",
            ".ci/extension_lint.py": "print('passed: lint')",
            "bootstrap/test": (ROOT / "bootstrap/test").read_text(),
            "bootstrap/requirements": FAKE_REQUIREMENTS,
            "packaging/layout.sh": 'link_programs() { echo "$1"; }\n',
            "Tests/GossipTests/A.swift": "import Gossip\n",
            "Tests/RealGame/Suite.swift": suites,
        }
        for name, text in files.items():
            self.write(name, text).chmod(0o755)
        self.git("init", "-q")
        self.commit()

    def write(self, name: str, text: str) -> Path:
        path = (self.root / name).resolve()
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def git(self, *words: str) -> str:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder)}
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *words]
        return subprocess.check_output(command, cwd=self.root, env=environment, text=True).strip()

    def commit(self) -> None:
        self.git("add", "-A")
        self.git("commit", "-qm", "Change")

    def play(self, *options: str, status: int = 0, **variables: str) -> str:
        """Runs bootstrap/test with the tree, and returns its output."""
        calls = self.write("../calls", "")
        result = subprocess.run(
            ["bootstrap/test", "--rathena", "../tree", *options],
            cwd=self.root,
            env={"PATH": os.environ["PATH"], "CALLS": str(calls), **variables},
            capture_output=True,
            text=True,
            check=False,
            start_new_session=True,
        )
        self.assertEqual(result.returncode, status, result.stderr + result.stdout)
        return result.stderr + result.stdout

    def calls(self, program: str) -> list[str]:
        lines = (self.folder / "calls").read_text().splitlines()
        return [line.removeprefix(program).strip() for line in lines if line.startswith(program)]

    def steps(self) -> set[str]:
        return {line.split()[0] for line in (self.root / ".build-logs/steps").read_text().splitlines()}

    def test_only_a_whole_pass_is_recorded(self) -> None:
        self.play("--stage", "real-game")
        self.play("--only", "races")
        self.play("--changed")
        self.play(MESH_CRAWL_ONLY="a")
        self.play(status=1, FAIL="client/test")
        self.assertIn("does not name one kind of tree", self.play(status=1, KIND=""))
        self.assertIn("is not written", self.play(EDIT=GAME))
        self.assertFalse(self.record.exists())
        self.commit()
        output = self.play()
        self.assertRegex(output, r"\nreal-game +ok .*\n  races +12 s\n(.*\n){3}4 passed, 0 failed, 3 skipped\n$")
        lines = self.record.read_text().splitlines()
        self.assertEqual(lines[:4], [self.git("rev-parse", "HEAD"), "tree: renewal", "skipped: 2", "expected: 1"])

    def test_an_unusable_record_selects_everything(self) -> None:
        self.play()
        whole, record = self.steps(), self.record.read_text()
        self.assertIn("nothing has changed", self.play("--changed"))
        self.assertEqual(self.calls(""), [])

        def expect_everything(reason: str) -> None:
            self.assertIn(reason, " ".join(self.play("--changed").split()))
            self.assertEqual(self.steps(), whole)
            self.assertNotIn("--only", self.calls(GAME)[0])
            self.assertEqual(self.calls("bootstrap/lint"), ["--"])

        self.write("new", "")
        expect_everything("does not know new")
        self.record.write_text("0" * 40 + record[40:])
        expect_everything("does not have commit")
        self.record.write_text(record[:41])
        expect_everything("does not name a commit and a tree")
        self.record.write_text(record)
        self.write("../tree/map-server", "another")
        expect_everything("has another map-server")
        self.record.unlink()
        expect_everything("is missing")

    def test_changes_select_their_tests(self) -> None:
        self.play()
        record = self.record.read_text()
        self.write(HEADER, "// edited\n")
        self.commit()
        self.assertRegex(self.play("--changed"), rf"because of {HEADER}:(?s:.*)left out:\n +stages: client dashboard")
        self.assertEqual(self.steps(), {"lint", "extension", TREE_LINT, "build", "build-connect", "real-game"})
        self.assertEqual(re.findall(r"--only (\S+)", self.calls(GAME)[0]), ["bench", "map-state", "wars"])
        self.assertEqual(self.calls("bootstrap/lint"), [f"-- {HEADER}"])
        self.assertEqual(self.record.read_text(), record)

        self.git("reset", "-q", "--hard", "HEAD~")
        self.git("mv", "Sources/Gossip/A.swift", "docs/it's $(moved).md")
        self.write("Tests/NodeTests/New.swift", "")
        self.play("--changed")
        filters = {re.findall(r"(\w+)\.events --filter (\S+)", call)[0] for call in self.calls(RUNNER)}
        unit = ("unit", r"^ArchitectureTests\.|^ControlTests\.")
        self.assertEqual(filters, {unit, ("simulations", r"^GossipTests\."), ("processes", r"^NodeTests\.")})
        self.assertIn("docs/it's $(moved).md", self.calls("bootstrap/lint")[0])

    def test_a_resumed_run_keeps_its_results(self) -> None:
        self.assertIn("finds no run", self.play("--resume", status=64))
        self.play(status=-9, STOP=GAME, FAIL="client/test")
        self.assertIn("FAILED client exited", self.play("--resume", status=1))
        self.assertFalse(self.record.exists())

        self.play(status=-9, STOP=GAME)
        self.assertIn("> MESH_FULL=1", self.play("--resume", "--full", status=64))
        self.assertIn("of the interrupted run", self.play("--resume", "--seed", "2", status=64))
        self.assertIn("4 passed, 0 failed", self.play("--resume"))
        self.assertEqual(self.calls("swift") + self.calls("client/test"), [])
        self.assertIn("--resume", self.calls(GAME)[0])
        self.assertTrue(self.record.exists())

        self.write(HEADER, "// edited\n")
        self.assertIn("without changes", self.play("--resume", status=64))
        self.commit()
        self.assertIn("> commit: ", self.play("--resume", status=64))

    def test_options(self) -> None:
        for options in (["--full"], ["--stage", "lint"], ["--only", "races"], ["Gossip"]):
            self.assertIn("cannot be combined", self.play("--changed", *options, status=64))
        self.assertIn("is not run, because", self.play("--fail-fast", status=1, FAIL="bootstrap/lint"))
        self.assertEqual(self.calls(GAME), [])
