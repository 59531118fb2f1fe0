#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests that another Meson project can use Starling as a subproject, and that libstarling needs no DPDK."""
import json
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """
project('host', 'c')
executable('member', 'member.c', dependencies: dependency('starling', fallback: 'starling'))
executable('forwarder', 'forwarder.c', dependencies: [dependency('starling-dpdk', fallback: 'starling'), dependency('libdpdk')])
"""


class Subproject(unittest.TestCase):
    def run_there(self, *command):
        done = subprocess.run(command, cwd=self.host, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout

    def setUp(self):
        self.host = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_library_is_configured_without_dpdk(self):
        self.run_there("meson", "setup", "build", ROOT, "-Ddpdk=disabled")
        dependencies = json.loads(self.run_there("meson", "introspect", "build", "--dependencies"))
        self.assertEqual({"threads", "libsodium", "jansson", "libacl", "nettle"}, {one["name"] for one in dependencies})
        commands = self.run_there("ninja", "-C", "build", "-t", "commands", "libraries")
        self.assertIn("libstarling.so", commands)
        self.assertNotRegex(commands, "include/dpdk|librte|-lrte")

    def test_parent_project_compiles_with_lto(self):
        (self.host / "meson.build").write_text(PROJECT)
        (self.host / "subprojects").mkdir()
        (self.host / "subprojects/starling").symlink_to(ROOT)
        for name in ("member.c", "forwarder.c"):
            (self.host / name).symlink_to(ROOT / "scripts/examples/embed" / name)
        self.run_there("meson", "setup", "build", "-Db_lto=true")
        # New warnings from a newer compiler must not break the parent's build.
        commands = json.loads((self.host / "build/compile_commands.json").read_text())
        pool = next(command["command"] for command in commands if command["file"].endswith("libstarling/pool.c"))
        self.assertGreater(pool.rfind(" -Wno-error "), pool.rfind(" -Werror "))
        # Linking would compile the whole library once more.
        pool = "subprojects/starling/lib/libsl_embed.a.p/libstarling_pool.c.o"
        self.run_there("ninja", "-C", "build", "member.p/member.c.o", "forwarder.p/forwarder.c.o", pool)
        # The static libraries are prelinked with `ld -r`, which needs machine code instead of LTO bytecode.
        self.assertIn("sl_pool_create", self.run_there("objdump", "--syms", f"build/{pool}"))
        needed = self.run_there("ninja", "-C", "build", "-t", "query", "member")
        self.assertIn("subprojects/starling/lib/starling/libstarling.so", needed)
        self.assertNotIn("starlingd", self.run_there("ninja", "-C", "build", "-t", "query", "all"))
        self.run_there("meson", "configure", "build", "-Dstarling:default_library=static")
        self.run_there("ninja", "-C", "build", "build.ninja")
        for program, library in (("member", "libstarling"), ("forwarder", "libstarling-dpdk")):
            needed = self.run_there("ninja", "-C", "build", "-t", "query", program)
            self.assertIn(f"/{library}.a", needed)
            self.assertNotIn(f"/{library}.so", needed)


unittest.main()
