"""Tests that the link check and the test report fail when they should."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import baseline
import report


def run(script, arguments, files):
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder, "repository")
        for name, text in files.items():
            path = (root / name).resolve()
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        command = [sys.executable, Path(__file__).resolve().with_name(script), *arguments]
        result = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
        return result.returncode, (result.stdout + result.stderr).strip().split("\n")[-1]


class Baseline(unittest.TestCase):
    def test_a_moved_file_stays_old(self):
        renames = ["R100", "a", "b", "R100", "new", "a", "R090", "b", "c"]
        self.assertEqual(baseline.follow(["a", "kept"], renames), {"c", "kept"})

    def test_only_warnings_in_new_files_count(self):
        files = ["Sources/New.swift", "Sources/Old.swift", ".build/checkouts/Other.swift"]
        log = "".join(f"{Path(file).resolve()}:3:5: warning: unused\n" for file in files * 2)
        self.assertEqual(report.new_warnings(log, lambda: {files[1]}), [f"{files[0]}:3: warning: unused"])


class Links(unittest.TestCase):
    page = str(Path("docs", "a.md"))

    def check(self, name, text):
        return run("links.py", [name], {name: text, self.page: "# Use `a-b`!\n# Again\n# Again\n```\n# code\n```\n"})

    def test_valid(self):
        text = f"# Top\n[a]({self.page}#use-a-b) [b]({self.page}#again-1) [c](#top) `[d](code)` [e](https://x.invalid)"
        self.assertEqual(self.check("b.md", text), (0, ""))

    def test_broken(self):
        for text in ["[a](gone.md)", "[a](#gone)", f"[a]({self.page}#code)", "![a](gone.png)", "[a]\n\n[a]: gone"]:
            status, message = self.check("b.md", text)
            self.assertEqual(status, 1, text)
            self.assertIn("no such", message)

    def test_sources(self):
        self.assertEqual(self.check("a.swift", f'"see {self.page}."'), (0, ""))
        self.assertIn("no such heading", self.check("a.swift", f'"see {self.page}#gone"')[1])


class Report(unittest.TestCase):
    def report(self, events, status=0, log="", files=None):
        payloads = [{"kind": "function", "id": "t"}] + [{"testID": "t", **event} for event in events]
        stream = "".join(json.dumps({"payload": payload}) + "\n" for payload in payloads)
        logs = {"steps": f"unit {status} 1 1\n", "unit.events": stream, "unit.log": log}
        return run("report.py", [".", "1"], logs | (files or {}))

    def test_counts(self):
        ended = {"kind": "testEnded"}
        issue = {"kind": "issueRecorded", "issue": {"isKnown": False}, "messages": [{"text": "cause"}]}
        self.assertEqual(self.report([ended]), (0, "1 passed, 0 failed, 0 skipped"))
        self.assertEqual(self.report([issue, issue, ended], 1), (1, "0 passed, 1 failed, 0 skipped"))
        self.assertEqual(self.report([ended], 139), (1, "1 passed, 1 failed, 0 skipped"))
        self.assertEqual(self.report([]), (1, "0 passed, 1 failed, 0 skipped"))

    def test_skips(self):
        reason = "skipped: ../shared/data is not there"
        skip = {"kind": "testSkipped", "messages": [{"text": reason}]}
        data = {"../shared/data/file": ""}
        failure = (1, "0 passed, 1 failed, 0 skipped")
        self.assertEqual(self.report([skip]), (0, "0 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.report([skip], files=data), failure)
        self.assertEqual(self.report([{"kind": "testEnded"}], log=reason, files=data), failure)
        self.assertEqual(self.report([{"kind": "testSkipped", "messages": []}]), failure)

    def test_a_suite_passes_only_if_all_its_steps_do(self) -> None:
        logs = {
            "steps": "fuzz 0 1 1\nfuzz-client 0 1 1\nupgrade-build 0 1 1\nupgrade 0 1 1\nsanitizers-build 0 1 1\n",
            "fuzz-client.log": "failed: a target\n",
            "upgrade.events": "",
            "upgrade.log": "",
        }
        for suite, status in [("fuzz", 1), ("upgrade", 1), ("client", 1), ("sanitizers", 0)]:
            self.assertEqual(run("report.py", [".", "--of", suite], logs), (status, ""), suite)


class ModuleTimes(unittest.TestCase):
    def test_adds_a_descendant_to_the_earlier_times(self) -> None:
        work = "import time\nwhile time.process_time() < 0.3: pass\ntime.sleep(1)"
        script = Path(__file__).resolve().with_name("module_times.py")
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "times")
            file.write_text("100.1 s  Gossip\n100.0 s  Wire\n")
            build = ["sh", "-c", '"$1" -c "$2" -module-name Wire; exit 3', "sh", sys.executable, work]
            status = subprocess.run([sys.executable, script, file, *build], check=False).returncode
            self.assertEqual((status, file.read_text().split()[2::3]), (3, ["Wire", "Gossip", "(other)"]))


if __name__ == "__main__":
    unittest.main()
