#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""configure() of scripts/lib/common.sh, for a project without code, in folders as interruptions leave them."""
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

LIB = pathlib.Path(__file__).resolve().parents[2] / "scripts/lib/common.sh"


class Configure(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="with blank ")
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.build = self.root / "build"
        (self.root / "scripts/lib").mkdir(parents=True)
        shutil.copy(LIB, self.root / "scripts/lib")
        (self.root / "meson.build").write_text("project('empty')\n")
        (self.root / "meson_options.txt").write_text("option('color', type: 'string', value: 'none')\n")
        self.configure("red")

    def configure(self, color):
        script = f"set -euo pipefail; . scripts/lib/common.sh; configure build gcc g++ -Dcolor={color}"
        done = subprocess.run(["bash", "-c", script], cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout

    def assert_usable(self, color):
        subprocess.run(["ninja", "-C", self.build], check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["meson", "introspect", "--tests", self.build], check=True, stdout=subprocess.DEVNULL)
        options = json.loads(subprocess.check_output(["meson", "introspect", "--buildoptions", self.build]))
        self.assertIn(color, [option["value"] for option in options if option["name"] == "color"])

    def remove(self, *names):
        for name in names:
            (self.build / name).unlink()

    def test_a_folder_that_is_complete_stays_as_it_is(self):
        self.assertEqual("", self.configure("blue"))
        self.assert_usable("red")

    def test_the_first_configuration_was_interrupted_before_ninja_had_its_file(self):
        self.remove("build.ninja", "meson-private/cmd_line.txt", "meson-info/meson-info.json")
        self.configure("blue")
        self.assert_usable("blue")

    def test_the_first_configuration_was_interrupted_after_ninja_had_its_file(self):
        self.remove("meson-private/cmd_line.txt", "meson-info/intro-tests.json", "meson-info/meson-info.json")
        self.configure("blue")
        self.assert_usable("blue")

    def test_a_later_one_was_interrupted_and_ninja_removed_its_file(self):
        self.remove("build.ninja")
        self.configure("blue")
        self.assert_usable("red")


unittest.main()
