#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""run_suites.py, with a meson that knows one test: a shell script in place of a googletest binary."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

RUN_SUITES = Path(__file__).resolve().parents[2] / "scripts/dev/run_suites.py"
# Each part has one case, named after it.
CASES = """echo "<t><testcase classname='Part' name='$GTEST_SHARD_INDEX'/></t>" >${1#*xml:}"""


class RunSuites(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.results = self.folder / "results"

    def command(self, name, script):
        (self.folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / name).chmod(0o755)

    def start(self, script, ninja=":"):
        test = {"name": "some", "suite": ["unit"], "cmd": ["bash", "-c", script, "bash"], "env": {}, "workdir": None,
                "timeout": 30, "protocol": "gtest", "priority": 0, "depends": []}
        (self.folder / "tests.json").write_text(json.dumps([test]))
        self.command("meson", f"[ $2 = --targets ] && echo '[]' || cat '{self.folder}/tests.json'")
        self.command("ninja", ninja)
        return subprocess.Popen([sys.executable, RUN_SUITES, self.folder, self.results], stdout=subprocess.DEVNULL,
                                env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"})

    def lines(self):
        return [line.split("\t")[::2] for line in self.results.read_text().splitlines()]

    def test_the_cases_of_all_parts_are_added_up(self):
        self.assertEqual(self.start(CASES).wait(), 0)
        parts = range(len(os.sched_getaffinity(0)))
        self.assertCountEqual(self.lines(), [["passed", f"Part.{part}"] for part in parts])

    def test_a_part_that_crashes_is_a_failure(self):
        self.assertEqual(self.start(CASES + "; [ $GTEST_SHARD_INDEX != 0 ] || kill -SEGV $$").wait(), 0)
        self.assertIn(["failed", "some"], self.lines())

    def test_a_part_that_ends_before_its_report_is_a_failure_even_if_it_says_that_all_is_well(self):
        self.assertEqual(self.start("[ $GTEST_SHARD_INDEX != 0 ] || exit 0; " + CASES).wait(), 0)
        self.assertIn(["failed", "some"], self.lines())

    def test_a_report_with_bytes_that_are_no_text_still_counts(self):
        failure = r"""printf '<t><testcase classname="Odd" name="one"><failure>\377</failure></testcase></t>' >${1#*xml:}; exit 1"""
        self.assertEqual(self.start(failure).wait(), 0)
        self.assertEqual(self.lines(), [["failed", "Odd.one"]] * len(os.sched_getaffinity(0)))

    def test_nobody_waits_for_processes_that_a_test_leaves_behind(self):
        for name in ("own", "stranger"):
            os.mkfifo(self.folder / name)
        process = self.start(f"exec 3>'{self.folder}/own' 4<'{self.folder}/stranger'; sleep 1000 & setsid cat <&4 3>&- & " + CASES)
        with open(self.folder / "own", encoding="utf-8") as own, open(self.folder / "stranger", "w", encoding="utf-8"):
            self.assertEqual(process.wait(), 0)
            own.read()  # until those that kept the test's session have ended
        self.assertEqual({result for result, _ in self.lines()}, {"passed"})

    def test_what_does_not_compile_is_a_failure_and_is_not_run(self):
        self.assertEqual(self.start(CASES, ninja="[ $3 = build.ninja ]").wait(), 0)
        self.assertEqual(self.lines(), [["failed", "compile"]])

    def test_a_signal_ends_what_it_runs(self):
        os.mkfifo(self.folder / "alive")
        process = self.start(f"exec 3>'{self.folder}/alive'; echo >&3; sleep 1000")
        with open(self.folder / "alive", encoding="utf-8") as alive:
            alive.readline()
            process.terminate()
            self.assertNotEqual(process.wait(), 0)
            alive.read()  # until nobody has it open any more


if __name__ == "__main__":
    unittest.main()
