#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests how `scripts/test --long` selects parts and reports their results, with fake tools."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class LongParts(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts", self.root / "scripts", ignore=shutil.ignore_patterns("__pycache__"))
        for name in ("install-deps", "dev/try-release", "dev/cross-build"):
            self.fake(name, "true")
        self.fake("version", "echo 1.2.0")

    def fake(self, name, command):
        (self.root / "scripts" / name).write_text(f"#!/bin/sh\n{command}\n")

    def run_parts(self, status, *arguments):
        done = subprocess.run([self.root / "scripts/test", "--long", *arguments], capture_output=True, text=True, check=False)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout

    def test_early_failure_fails_its_part_and_later_parts_still_run(self):
        self.fake("install-deps", "false")
        output = self.run_parts(1, "release", "aarch64")
        for text in (output, (self.root / "build/long/results.txt").read_text()):
            self.assertRegex(text, r"release +failed +\d+ s  \S+\naarch64 +passed +\d+ s  \S+\n$")

    def test_skipped_part_is_not_reported_as_passed(self):
        self.fake("dev/cross-build", "exit 77")
        self.run_parts(77, "aarch64")
        self.assertRegex(self.run_parts(0, "aarch64", "release"), "aarch64 +skipped")

    def test_unknown_part_is_rejected_before_any_part_runs(self):
        self.assertEqual("", self.run_parts(1, "release", "unknown"))

    def test_workflow_runs_every_part_except_kubernetes(self):
        parts = set(re.findall(r"^  (\w+)", self.run_parts(0, "--help"), re.M))
        scheduled = re.search(r"part: \[(.*)\]", (ROOT / ".github/workflows/long.yml").read_text())[1]
        self.assertEqual(parts - {"kubernetes"}, set(scheduled.split(", ")))


unittest.main()
