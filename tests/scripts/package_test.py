#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The files that scripts/package gives to Debian's tools, which are fakes here."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = {"dpkg-query": "", "lintian": "", "dpkg-buildpackage": 'find . -type f >"$OUT/files"; cat debian/changelog >"$OUT/changelog"; touch ../starling.deb ../starling.changes'}


class Package(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="with blank ")
        self.addCleanup(folder.cleanup)
        self.out = pathlib.Path(folder.name)
        self.root = self.out / "project"
        shutil.copytree(ROOT / "scripts", self.root / "scripts", ignore=shutil.ignore_patterns("__pycache__"))
        for name in ("meson.build", "CHANGELOG.md"):
            shutil.copy(ROOT / name, self.root)
        for name in ("build/starlingd", "ports/web/page/node_modules/uplot/uplot.js", "ports/web/page/node_modules/other/other.js"):
            (self.root / name).parent.mkdir(parents=True)
            (self.root / name).touch()
        (self.out / "bin").mkdir()
        for name, script in TOOLS.items():
            (self.out / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.out / "bin" / name).chmod(0o755)

    def package(self):
        """The names of the files in the package's source."""
        done = subprocess.run([self.root / "scripts/package"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                              env={**os.environ, "OUT": str(self.out), "PATH": f"{self.out}/bin:{os.environ['PATH']}"})
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertRegex((self.out / "changelog").read_text(), r"\n -- .+ <.+>  \w{3}, \d+ \w{3} \d{4} \d\d:\d\d:\d\d [+-]\d{4}\n")
        return (self.out / "files").read_text().splitlines()

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.org", *words], cwd=self.root, check=True, stdout=subprocess.DEVNULL)

    def test_what_is_committed_is_packaged(self):
        self.git("init", "-q")
        self.git("add", "scripts", "meson.build")
        self.git("commit", "-qm", "all")
        files = self.package()
        self.assertIn("./debian/rules", files)
        self.assertIn("./ports/web/page/node_modules/uplot/uplot.js", files)
        self.assertNotIn("./CHANGELOG.md", files)

    def test_a_release_without_git_is_packaged_without_what_was_built_there(self):
        files = self.package()
        self.assertIn("./debian/rules", files)
        self.assertIn("./CHANGELOG.md", files)
        self.assertIn("./ports/web/page/node_modules/uplot/uplot.js", files)
        for other in ("build/", "packages/", "other.js"):
            self.assertFalse([file for file in files if other in file])


unittest.main()
