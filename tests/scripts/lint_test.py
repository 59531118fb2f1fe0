#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests the checks that scripts/lint applies to new files, in a small repository. Argument: the build directory."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
CHECKS = ("tidy", "ruff", "mypy", "oxlint")
# For each file: the check that rejects it, its finding, and its text.
FAULTS = {
    "lib/null.c": ("tidy", "NullDereference", "int get(void) { int *p = nullptr; return *p; }\n"),
    "lib/twice.h": ("tidy", "macro-parentheses", "#define SL_TWICE(x) x * 2\n"),
    "tests/same_test.cc": ("tidy", "redundant-expression", "bool is_less(int &a) { return a < a; }\n"),
    "tests/unused_test.py": ("ruff", "F401", "import os\n"),
    "scripts/untyped": ("mypy", "no-untyped-def", "#!/usr/bin/env python3\ndef get(x):\n    return x\n"),
    "tests/keys_test.mjs": ("oxlint", "no-dupe-keys", "export const a = { b: 1, b: 2 };\n"),
}


class NewFiles(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("scripts/lib/common.sh", ".clang-tidy", "tests/.clang-tidy"):
            self.write(name, (ROOT / name).read_text())
        (self.root / "scripts/dev").mkdir()
        (self.root / "scripts/dev/linters").symlink_to(ROOT / "scripts/dev/linters")
        for name, (_, _, text) in FAULTS.items():
            self.write(name, text)
        self.git("init")
        self.commit()
        baseline = f"last_unlinted={self.git('rev-parse', 'HEAD').strip()}"
        self.write("scripts/lint", re.sub(r"last_unlinted=\w+", baseline, (ROOT / "scripts/lint").read_text()))

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@example.com", *arguments], cwd=self.root,
                              check=True, capture_output=True, text=True).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "test")

    def lint(self, *checks):
        return subprocess.run(["bash", self.root / "scripts/lint", *checks], check=False, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env=os.environ | {"STARLING_BUILD": str(BUILD), "SKIPS": str(self.root / "skips")})

    def test_each_check_rejects_a_new_file_before_and_after_its_commit(self):
        for name, (_, _, text) in FAULTS.items():
            self.write(name.replace("/", "/new_"), text)
        for is_committed in False, True:
            if is_committed:
                self.commit()
            done = self.lint(*CHECKS)
            self.assertEqual(done.returncode, 1)
            for check, finding, _ in FAULTS.values():
                self.assertIn(f"{check}: failed", done.stdout)
                self.assertIn(finding, done.stdout)

    def test_old_and_moved_files_are_not_checked_and_tests_need_no_types(self):
        for name in list(FAULTS)[1:]:
            self.git("mv", name, name.replace("/", "/moved_"))
        self.write("lib/null.c", "int get(int *p) { return p ? 0 : *p; }\n")
        self.write("tests/untyped_test.py", "def put(y):\n    print(y)\n")
        self.assertEqual(self.lint(*CHECKS).stdout, "".join(f"lint: {check}: good\n" for check in CHECKS))

    def test_checks_are_reported_as_skipped_without_the_history(self):
        self.commit()
        self.git("clone", "--depth=1", self.root.as_uri(), "shallow")
        shutil.rmtree(self.root / ".git")
        for root in self.root, self.root / "shallow":
            self.root = root
            self.assertEqual(self.lint(*CHECKS).returncode, 0)
            self.assertEqual((root / "skips").read_text().count("whole history"), len(CHECKS))


if not all(map(shutil.which, ("clang-tidy-22", "mypy", "git", f"{ROOT}/scripts/dev/linters/node_modules/.bin/oxlint"))):
    print("needs the linters; run scripts/install-deps --test-all")
    sys.exit(77)
unittest.main()
