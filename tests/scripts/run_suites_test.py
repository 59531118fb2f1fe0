#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests run_suites.py with a fake Meson whose tests are shell scripts that imitate GoogleTest binaries."""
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
        self.log = self.directory / "log"

    def command(self, name, script):
        (self.directory / name).write_text(f"#!/bin/bash\n{script}\n")
        (self.directory / name).chmod(0o755)

    def describe(self, script, name="some", suite="unit", **more):
        self.command(name, script)
        return {"name": name, "suite": [suite], "cmd": [str(self.directory / name)], "env": {}, "workdir": None,
                "timeout": 30, "protocol": "gtest", "priority": 0, "depends": [name], **more}

    def start(self, script, ninja=":"):
        return self.start_tests([self.describe(script)], ninja=ninja)

    def start_tests(self, tests, *options, ninja='[ $3 = build.ninja ] || { shift 3; echo ninja "$@" >>"$LOG"; }'):
        """Each test is built from a generated unit, whose source declares the case NAME.Works."""
        targets = []
        for test in tests:
            name, program = test["name"], test["cmd"][0]
            Path(f"{program}_test.cc").write_text(f"TEST_P({name}, Works)")
            targets += [{"id": name, "filename": [program], "target_sources": [{"generated_sources": [f"{program}.cc"]}]},
                        {"id": f"{name}.cc", "filename": [f"{program}.cc"], "target_sources": [{"sources": [f"{program}_test.cc"]}]}]
        (self.directory / "--tests").write_text(json.dumps(tests))
        (self.directory / "--targets").write_text(json.dumps(targets))
        self.command("meson", f"cat '{self.directory}'/$2")
        self.command("ninja", ninja)
        return subprocess.Popen([sys.executable, RUN_SUITES, self.directory, self.results, *options], stdout=subprocess.DEVNULL,
                                env={**os.environ, "PATH": f"{self.directory}:{os.environ['PATH']}", "LOG": str(self.log)})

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

    def test_all_compilers_finish_before_other_tests_start(self):
        tests = [self.describe('echo nodes >>"$LOG"', "nodes", "lab", protocol="exitcode", priority=1),
                 self.describe('echo example >>"$LOG"', "example", "compiles", protocol="exitcode")]
        self.assertEqual(self.start_tests(tests).wait(), 0)
        self.assertEqual(self.log.read_text().splitlines(), ["ninja example nodes all", "example", "nodes"])

    def test_pattern_builds_and_runs_only_matching_cases(self):
        tests = [self.describe(f'echo "{name} $GTEST_FILTER" >>"$LOG"; {CASES}', name) for name in ("One", "Two")]
        for pattern in "Two.W", "T*Works", "V4/Two.Works/0":
            self.assertEqual(self.start_tests(tests, "--match", pattern).wait(), 0)
            self.assertEqual(set(self.log.read_text().splitlines()), {"ninja Two", f"Two *{pattern}*"})
            self.log.unlink()

    def test_pattern_without_match_fails_and_builds_nothing(self):
        self.assertNotEqual(self.start_tests([self.describe(CASES)], "--match", "Other").wait(), 0)
        self.assertFalse(self.log.exists())

    def test_quick_run_lists_omitted_and_skipped_tests(self):
        (self.directory / "quick.ini").write_text("[some]\nexcept = Part.Slow")
        listing = """[ $1 != --gtest_list_tests ] || { echo Part.; echo '  0'; [[ $2 = *-Part.Slow ]] || echo '  Slow  # 1'; exit; }; """
        tests = [self.describe(listing + CASES), self.describe("", "tool", "tools"), self.describe("", "nodes", "lab")]
        self.assertEqual(self.start_tests(tests, "--quick", self.directory / "quick.ini", "--skip-lab", "no root").wait(), 0)
        self.assertCountEqual([line for line in self.lines() if line[0] != "passed"],
                              [["omitted", "Part.Slow"], ["omitted", "tool"], ["skipped", "nodes"]])
        self.assertEqual(self.log.read_text(), "ninja some\n")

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
