#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Model-checks the lease protocol with Spin: it is safe as a whole, and unsafe if any rule is removed."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

MODEL = pathlib.Path(__file__).resolve().parents[2] / "lib/failover/lease/rule.pml"


@unittest.skipUnless(shutil.which("spin"), "spin is not installed")
class LeaseModel(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(directory.cleanup)
        cls.directory = directory.name
        subprocess.run(["spin", "-a", MODEL], cwd=cls.directory, check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["gcc", "-w", "-DSAFETY", "-DNOREDUCE", "-DBFS", "-o", "pan", "pan.c"], cwd=cls.directory, check=True)

    def search(self, fault):
        return subprocess.run(["./pan", "-w20"], cwd=self.directory, env=dict(os.environ, FAULT=fault), text=True,
                              stdout=subprocess.PIPE).stdout

    def test_no_interleaving_yields_two_owners(self):
        result = self.search("0")
        self.assertIn("errors: 0", result)
        self.assertNotRegex(result, "not completed|too small")
        self.assertGreater(int(re.search(r"(\d+) states, stored", result)[1]), 10000)

    def test_removing_any_rule_yields_two_owners(self):
        faults = re.findall(r"^#define (\w+) +(\d+) /\*", MODEL.read_text(), re.MULTILINE)
        self.assertEqual(len(faults), 9)
        for name, number in faults:
            with self.subTest(name):
                self.assertIn("assertion violated (valid==0)", self.search(number))


if __name__ == "__main__":
    unittest.main()
