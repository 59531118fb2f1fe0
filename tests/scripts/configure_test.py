#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests that configure() in scripts/lib/common.sh recovers from an interrupted Meson setup."""
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

LIB = pathlib.Path(__file__).resolve().parents[2] / "scripts/lib/common.sh"


class Configure(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="with blank ")
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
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

    def test_configured_directory_is_unchanged(self):
        self.assertEqual("", self.configure("blue"))
        self.assert_usable("red")

    def test_recovers_from_interruption_before_build_ninja_exists(self):
        self.remove("build.ninja", "meson-private/cmd_line.txt", "meson-info/meson-info.json")
        self.configure("blue")
        self.assert_usable("blue")

    def test_recovers_from_interruption_after_build_ninja_exists(self):
        self.remove("meson-private/cmd_line.txt", "meson-info/intro-tests.json", "meson-info/meson-info.json")
        self.configure("blue")
        self.assert_usable("blue")

    def build_shared(self, cxx):
        script = f"set -euo pipefail; . scripts/lib/common.sh; CXX={cxx} configure_shared; compile build"
        return subprocess.check_output(["bash", "-c", script], cwd=self.root, text=True)

    def test_shared_build_keeps_options_of_manual_setup(self):
        self.build_shared("g++")
        self.assert_usable("red")

    def test_shared_build_keeps_c_objects_when_cxx_changes(self):
        shutil.rmtree(self.build)
        (self.root / "meson.build").write_text("project('both', 'c', 'cpp')\nstatic_library('both', 'one.c', 'two.cc')\n")
        (self.root / "meson_options.txt").write_text("option('tests', type: 'boolean')\noption('precompile', type: 'boolean')\n")
        for name in ("one.c", "two.cc"):
            (self.root / name).touch()
        self.assertIn("one.c", self.build_shared(shutil.which("c++")))
        output = self.build_shared(shutil.which("g++"))
        self.assertIn("two.cc", output)
        self.assertNotIn("one.c", output)

    def test_recovers_from_interrupted_reconfiguration(self):
        self.remove("build.ninja")
        self.configure("blue")
        self.assert_usable("red")


unittest.main()
