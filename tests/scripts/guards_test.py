#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests the checks that isolate modules: the include list in scripts/dev/layering.py, and unique record type
numbers."""
import runpy
import shutil
import subprocess
import sys
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CC = sys.argv.pop(1)
LAYERING = "scripts/dev/layering.py"


def run(*command):
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def compile_with_type(number):
    return run(CC, "-std=gnu23", "-D_GNU_SOURCE", "-fsyntax-only", "-I.", "-Ilib", "-DSL_LATER_MEMBER_RECORDS(X)=",
               f"-DSL_LATER_TRANSITIVE_TYPES(X)=X({number}, TRIAL, take)", "lib/wire/record.c")


class Guards(unittest.TestCase):
    def test_lint_rejects_unlisted_module_include_and_stale_entry(self):
        listed = min(runpy.run_path(str(ROOT / LAYERING))["MODULE_USERS"])
        with tempfile.TemporaryDirectory() as copy:
            for directory in ("lib", "ports", "dataplane", "bench/sim", "scripts/dev"):
                shutil.copytree(ROOT / directory, Path(copy, directory))
            Path(copy, "ports/os/new.c").write_text('#include "lib/modules/bfd/session.h"\n', encoding="utf-8")
            Path(copy, listed).write_text("", encoding="utf-8")
            Path(copy, "lib/wire/new.c").write_text('#include "lib/host/engine.h"\nvoid *step = sl_engine_step;\n', encoding="utf-8")
            lint = run(sys.executable, Path(copy, LAYERING))
        self.assertEqual(lint.returncode, 1)
        self.assertIn("ports/os/new.c:1: includes lib/modules/bfd/session.h", lint.stdout)
        self.assertIn("lib/wire/new.c: calls sl_engine_step() of engine/engine.c", lint.stdout)
        self.assertIn(f"{listed}: no longer includes a module header", lint.stdout)

    def test_duplicate_record_type_does_not_compile(self):
        self.assertEqual(compile_with_type(255).returncode, 0)
        for number in (1, 128, 192):
            self.assertIn("duplicate case", compile_with_type(number).stderr)


if __name__ == "__main__":
    unittest.main()
