#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What keeps modules and the core apart: the list in scripts/dev/arrows.py, and one number for each type of record."""
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ARROWS = "scripts/dev/arrows.py"


def run(*command):
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def compile_with_type(number):
    return run("gcc", "-std=gnu11", "-D_GNU_SOURCE", "-fsyntax-only", "-I.", "-Ilib", "-DSL_LATER_MEMBER_RECORDS(X)=",
               f"-DSL_LATER_PARCEL_RECORDS(X)=X({number}, TRIAL, take)", "lib/wire/record.c")


class Guards(unittest.TestCase):
    def test_lint_refuses_a_new_include_of_a_module_and_a_needless_entry(self):
        listed = min(runpy.run_path(str(ROOT / ARROWS))["KNOW_MODULES"])
        with tempfile.TemporaryDirectory() as copy:
            for folder in ("lib", "ports", "dataplane", "bench/sim", "scripts/dev"):
                shutil.copytree(ROOT / folder, Path(copy, folder))
            Path(copy, "ports/os/new.c").write_text('#include "lib/modules/bfd/session.h"\n', encoding="utf-8")
            Path(copy, listed).write_text("", encoding="utf-8")
            lint = run(sys.executable, Path(copy, ARROWS))
        self.assertEqual(lint.returncode, 1)
        self.assertIn("ports/os/new.c:1: includes lib/modules/bfd/session.h", lint.stdout)
        self.assertIn(f"{listed}: includes no header of a module", lint.stdout)

    def test_a_record_whose_number_is_taken_does_not_compile(self):
        self.assertEqual(compile_with_type(255).returncode, 0)
        for number in (1, 128, 192):
            self.assertIn("duplicate case", compile_with_type(number).stderr)


if __name__ == "__main__":
    unittest.main()
