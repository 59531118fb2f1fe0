#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests the argument validation of scripts/bench/bench-figures."""
import subprocess
import unittest
from pathlib import Path

BENCH_FIGURES = Path(__file__).resolve().parents[2] / "scripts/bench/bench-figures"


def refusal(*arguments):
    run = subprocess.run([BENCH_FIGURES, *arguments], capture_output=True, text=True, check=False)
    assert run.returncode == 2 and run.stdout == "", run
    return run.stderr


class BenchFigures(unittest.TestCase):
    def test_unknown_row_name_lists_valid_rows(self):
        self.assertIn("PINGs, IPv6", refusal("a name of no row"))

    def test_missing_baseline_program_is_reported(self):
        self.assertIn("--against /nonexistent", refusal("--against", "/nonexistent", "ipv6"))


if __name__ == "__main__":
    unittest.main()
