# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/dev/sim-compare with fake simulators."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

PROGRAM = Path(__file__).resolve().parents[2] / "scripts/dev/sim-compare"


class SimCompare(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)

    def simulator(self, name, status=0, **figures):
        path = self.directory / name
        path.write_text(f"#!/bin/sh\necho '{json.dumps(figures)}'\nexit {status}\n", encoding="utf-8")
        path.chmod(0o755)
        return path

    def compare(self, one, other):
        done = subprocess.run([PROGRAM, one, other, "some.scenario"], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def test_host_dependent_values_are_ignored(self):
        status, output = self.compare(self.simulator("a", trace_hash="1", wall_ms=5), self.simulator("b", trace_hash="1", wall_ms=9))
        self.assertEqual((status, output), (0, "some: equal\n1 of 1 scenarios equal\n"))

    def test_differing_value_is_reported(self):
        status, output = self.compare(self.simulator("a", metrics={"probes": 7}), self.simulator("b", metrics={"probes": 8}))
        self.assertEqual(status, 1)
        self.assertIn("metrics probes: 7, 8", output)

    def test_missing_value_is_a_difference(self):
        self.assertEqual(self.compare(self.simulator("a", probes=None), self.simulator("b"))[0], 1)

    def test_rejected_scenario_is_a_failure(self):
        refuses = self.simulator("a", status=2)
        status, output = self.compare(refuses, refuses)
        self.assertEqual(status, 1)
        self.assertIn("exit status 2", output)


if __name__ == "__main__":
    unittest.main()
