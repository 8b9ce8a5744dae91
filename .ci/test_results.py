"""Tests the table of results and the choice of the suites that are due, in a scratch repository."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import results

SCRIPT: Path = Path(results.__file__).resolve()
HEADER: str = "\t".join(results.COLUMNS) + "\n"


class Results(unittest.TestCase):
    def setUp(self) -> None:
        self.root: Path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table: Path = self.root / results.TABLE
        self.table.parent.mkdir(parents=True)
        self.table.write_text(HEADER)
        self.clock: int = 1_700_000_000
        self.git("init", "--quiet")
        self.change()

    def git(self, *arguments: str) -> None:
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false"]
        environment = os.environ | {"GIT_COMMITTER_DATE": f"{self.clock} +0000"}
        subprocess.run(["git", *identity, *arguments], cwd=self.root, env=environment, check=True, capture_output=True)

    def commit(self) -> None:
        self.clock += 60
        self.git("add", ".")
        self.git("commit", "--quiet", "--message", "A change")

    def change(self) -> None:
        (self.root / "source").write_text(str(self.clock))
        self.commit()

    def call(self, *arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-B", str(SCRIPT), *arguments]
        return subprocess.run(command, cwd=self.root, input=text, capture_output=True, text=True, check=False)

    def state(self) -> str:
        return self.call("state").stdout.strip()

    def record(self, suite: str, result: str = "passed", seconds: int = 60, state: str = "") -> None:
        text = f"tree: renewal\npassed: {suite}/test\nresult: {suite} {result} in {seconds} s of 600 s\n"
        self.assertEqual(self.call("record", "quick", state or self.state(), text=text).stdout, text)

    def due(self, suites: str, *minutes: str, variant: str = "quick", tree: str = "renewal") -> str:
        listing = f"tree: {tree}\n" + "".join(f"suite: {suite} 600 s\n" for suite in suites.split())
        outcome = self.call("due", variant, *minutes, text=listing)
        return " ".join(outcome.stdout.split()) if outcome.returncode == 0 else outcome.stderr.splitlines()[-1]

    def rows(self) -> list[list[str]]:
        return [line.split("\t") for line in self.table.read_text().splitlines()[1:]]

    def test_the_committed_table_is_valid(self) -> None:
        self.table.write_bytes((SCRIPT.parent.parent / results.TABLE).read_bytes())
        outcome = self.call("check")
        self.assertEqual((outcome.returncode, outcome.stderr), (0, ""))

    def test_the_latest_run_replaces_its_line(self) -> None:
        self.record("b:part")
        self.record("a", seconds=600)
        self.record("b:part", "failed", 601)
        common = ["quick", "renewal", self.state()]
        expected = [["a", *common, "600", "passed", "-"], ["b:part", *common, "601", "failed", "over-limit"]]
        self.assertEqual(self.rows(), expected)

    def test_a_result_survives_an_interruption(self) -> None:
        command = [sys.executable, "-B", str(SCRIPT), "record", "quick", self.state()]
        with subprocess.Popen(command, cwd=self.root, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as recorder:
            assert recorder.stdin and recorder.stdout
            for line in [b"tree: renewal\n", b"time: a 5 s\n", b"result: b passed in 5 s of 600 s\n"]:
                recorder.stdin.write(line)
                recorder.stdin.flush()
                self.assertEqual(recorder.stdout.readline(), line)
            recorder.kill()
        self.assertEqual(self.due("a b"), "a")

    def test_order(self) -> None:
        for suite in ["oldest", "old"]:
            self.record(suite)
            self.change()
        self.record("unknown", state="0123456789ab")
        self.record("fresh")
        self.record("broken", "failed")
        self.assertEqual(self.due("fresh old oldest unknown new broken"), "broken new unknown oldest old")

    def test_minutes(self) -> None:
        for suite, seconds in [("a", 100), ("b", 100), ("c", 80)]:
            self.record(suite, "failed", seconds)
        self.assertEqual(self.due("a b c new", "3"), "a c")
        self.assertEqual(self.due("a b c new", "14"), "a b c")
        self.assertEqual(self.due("a b c new", "15"), "a b c new")
        self.assertEqual(self.due("a b", "1"), "error: none of the 2 suites that are due fits into 1 minutes")

    def test_a_pass_counts_for_its_code_variant_and_tree(self) -> None:
        self.record("a")
        self.assertEqual(self.due("a"), "")
        self.commit()
        self.assertEqual(self.due("a"), "")
        self.assertEqual(self.due("a", variant="full"), "a")
        self.assertEqual(self.due("a", tree="pre-renewal"), "a")
        self.change()
        self.assertEqual(self.due("a"), "a")

    def test_suites_without_a_tree_share_the_order_and_the_minutes(self) -> None:
        local = "tree: none\nresult: soaks failed in 100 s of 600 s\nresult: client passed in 9 s of 600 s\n"
        self.call("record", "quick", self.state(), text=local)
        listing = "tree: none\nsuite: fuzz 600 s\nsuite: client 600 s\nsuite: soaks 600 s\ntree: renewal\nsuite: a 60 s\n"
        self.assertEqual(self.call("due", "quick", text=listing).stdout.split(), ["soaks", "fuzz", "a"])
        self.assertEqual(self.call("due", "quick", "3", text=listing).stdout.split(), ["soaks", "a"])

    def test_uncommitted_changes(self) -> None:
        self.record("before")
        clean = self.state()
        (self.root / "new").touch()
        self.record("during-build", state=clean)
        self.record("edited")
        self.assertEqual([row[-1] for row in self.rows()], ["-", "uncommitted", "uncommitted"])
        self.assertEqual(self.due("before"), "before")
        (self.root / "new").unlink()
        self.assertEqual(self.due("before during-build edited"), "during-build edited")

    def test_text_from_other_editors(self) -> None:
        self.record("a")
        self.table.write_bytes(b"\xef\xbb\xbf" + self.table.read_bytes().replace(b"\n", b"\r\n") + b"\r\n \r\n")
        self.assertEqual(self.due("a b"), "b")

    def test_malformed_tables(self) -> None:
        line = "a\tquick\trenewal\t0123456789ab\t60\tpassed\t-\n"
        for text, message in [
            ("", ":1: expected the header"),
            (line, ":1: expected the header"),
            (HEADER + "<<<<<<< HEAD\n", ":2: expected 7 columns, but found 2"),
            (HEADER + line.replace("60", "-60"), ":2: the column seconds must be a whole number, not '-60'"),
            (HEADER + line.replace("passed", "ok"), ":2: the column result must be passed or failed"),
            (HEADER + line.replace("0123456789ab", "--all"), ":2: the column commit must be a commit id"),
            (HEADER + line + line, ":3: a second line for a quick renewal"),
        ]:
            self.table.write_text(text)
            outcome = self.call("check")
            self.assertEqual(outcome.returncode, 1, text)
            self.assertIn(f"error: {results.TABLE}{message}", outcome.stderr)

    def test_an_empty_listing_is_an_error(self) -> None:
        self.assertIn("has not listed", self.due(""))


if __name__ == "__main__":
    unittest.main()
