#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests run_suites.py with a fake Meson whose only test is a shell script that imitates a GoogleTest binary."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

RUN_SUITES = Path(__file__).resolve().parents[2] / "scripts/dev/run_suites.py"
# Each shard reports one case, named after its index.
CASES = """echo "<t><testcase classname='Part' name='$GTEST_SHARD_INDEX'/></t>" >${1#*xml:}"""


class RunSuites(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        self.results = self.directory / "results"

    def command(self, name, script):
        (self.directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.directory / name).chmod(0o755)

    def start(self, script, ninja=":"):
        test = {"name": "some", "suite": ["unit"], "cmd": ["bash", "-c", script, "bash"], "env": {}, "workdir": None,
                "timeout": 30, "protocol": "gtest", "priority": 0, "depends": []}
        (self.directory / "tests.json").write_text(json.dumps([test]))
        self.command("meson", f"[ $2 = --targets ] && echo '[]' || cat '{self.directory}/tests.json'")
        self.command("ninja", ninja)
        return subprocess.Popen([sys.executable, RUN_SUITES, self.directory, self.results], stdout=subprocess.DEVNULL,
                                env={**os.environ, "PATH": f"{self.directory}:{os.environ['PATH']}"})

    def lines(self):
        return [line.split("\t")[::2] for line in self.results.read_text().splitlines()]

    def test_cases_of_all_shards_are_collected(self):
        self.assertEqual(self.start(CASES).wait(), 0)
        parts = range(len(os.sched_getaffinity(0)))
        self.assertCountEqual(self.lines(), [["passed", f"Part.{part}"] for part in parts])

    def test_crashed_shard_is_a_failure(self):
        self.assertEqual(self.start(CASES + "; [ $GTEST_SHARD_INDEX != 0 ] || kill -SEGV $$").wait(), 0)
        self.assertIn(["failed", "some"], self.lines())

    def test_missing_report_is_a_failure_despite_exit_status_0(self):
        self.assertEqual(self.start("[ $GTEST_SHARD_INDEX != 0 ] || exit 0; " + CASES).wait(), 0)
        self.assertIn(["failed", "some"], self.lines())

    def test_report_with_invalid_utf8_is_parsed(self):
        failure = r"""printf '<t><testcase classname="Odd" name="one"><failure>\377</failure></testcase></t>' >${1#*xml:}; exit 1"""
        self.assertEqual(self.start(failure).wait(), 0)
        self.assertEqual(self.lines(), [["failed", "Odd.one"]] * len(os.sched_getaffinity(0)))

    def test_leaked_processes_do_not_block_the_run(self):
        for name in ("own", "stranger"):
            os.mkfifo(self.directory / name)
        process = self.start(f"exec 3>'{self.directory}/own' 4<'{self.directory}/stranger'; sleep 1000 & setsid cat <&4 3>&- & " + CASES)
        with open(self.directory / "own", encoding="utf-8") as own, open(self.directory / "stranger", "w", encoding="utf-8"):
            self.assertEqual(process.wait(), 0)
            own.read()  # blocks until all processes in the test's session have exited
        self.assertEqual({result for result, _ in self.lines()}, {"passed"})

    def test_compile_error_is_a_failure_and_skips_the_test(self):
        self.assertEqual(self.start(CASES, ninja="[ $3 = build.ninja ]").wait(), 0)
        self.assertEqual(self.lines(), [["failed", "compile"]])

    def test_signal_kills_running_tests(self):
        os.mkfifo(self.directory / "alive")
        process = self.start(f"exec 3>'{self.directory}/alive'; echo >&3; sleep 1000")
        with open(self.directory / "alive", encoding="utf-8") as alive:
            alive.readline()
            process.terminate()
            self.assertNotEqual(process.wait(), 0)
            alive.read()  # blocks until all writers have exited


if __name__ == "__main__":
    unittest.main()
