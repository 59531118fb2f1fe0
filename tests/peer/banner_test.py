#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Adds the example module of docs/architecture.md to a copy of the sources, builds that, and runs two nodes."""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import join_test
from join_test import Nodes, run, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Banner(unittest.TestCase):
    def test_example_module_adds_record_command_and_metric(self):
        copy = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT, copy, dirs_exist_ok=True, ignore=shutil.ignore_patterns(".git", "build", "build-*", "tests"))
        for command in (["scripts/examples/module/add"], [sys.executable, "scripts/dev/layering.py"],
                        ["meson", "setup", "build", "--buildtype=plain", "-Dtests=false"],
                        ["ninja", "-C", "build", "-j2", "starlingd", "starling"]):
            subprocess.run(command, cwd=copy, check=True)
        join_test.BUILD = copy / "build"
        nodes = self.enterContext(Nodes("AES-128-GCM", signs=False))

        def starling(name, *words):
            return run(copy / "build/starling", "--socket", nodes.socket(name), *words)

        starling("n1", "banner", "closed today")
        wait_for("n2 has the banner", lambda: starling("n2", "banner") == "closed today\n")
        self.assertRegex(starling("n2", "stats"), "banners received")


if __name__ == "__main__":
    unittest.main()
