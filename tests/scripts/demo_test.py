#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs scripts/demo, mostly without namespaces, and the commands that it suggests. Usage: demo_test.py BUILD"""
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
AS_USER = {"user": 61235, "group": 61235, "extra_groups": []} if os.geteuid() == 0 else {}
STUBS = {
    "meson": "echo build output && cp prebuilt/starling-demo build",
    # Provide only the requested targets, so that a suggestion fails if it needs any other.
    "ninja": 'shift 4; for target; do cp "prebuilt/$target" build; done',
    "ip": "echo Operation not permitted >&2; exit 1",
    "dpkg-query": "exit 1",
    "apt-get": "exit 1",
    "dpkg": "exit 1",
}


class Demo(unittest.TestCase):
    def setUp(self):
        self.clone = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.clone)
        for directory in ("scripts", "ports/bindings/python"):
            shutil.copytree(ROOT / directory, self.clone / directory)
        for directory in ("bench", "prebuilt", "stubs"):
            (self.clone / directory).mkdir()
        shutil.copy(ROOT / "bench/RESULTS.md", self.clone / "bench")
        for program in ("starlingd", "starling", "starling-web", "starling-bench", "starling-demo"):
            shutil.copy(BUILD / program, self.clone / "prebuilt")
        for name, script in STUBS.items():
            (self.clone / "stubs" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.clone / "stubs" / name).chmod(0o755)
        if AS_USER:
            os.chown(self.clone, AS_USER["user"], AS_USER["group"])

    def start(self, command, user):
        return subprocess.Popen(["bash", "-c", command], cwd=self.clone, env={"PATH": f"{self.clone}/stubs:/usr/bin:/bin"},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **user)

    def output_of(self, command, user, status=0):
        with self.start(command, user) as process:
            output = process.communicate()[0]
        self.assertEqual(process.returncode, status, output)
        return output

    def test_unprivileged_user_gets_loopback_demo_and_working_suggestions(self):
        output = self.output_of("scripts/demo", AS_USER)
        self.assertRegex(output, r"(?s)requires root.*loopback UDP.*profile = fast.*SIGKILL.*rejoined.*gracefully.*Mpps.*updates/s")
        self.assertRegex(output, r"(?s)default limits.*published, default limits.*this run: .*published: .*hugepages.*with 1000 of 1000 sessions")
        self.assertNotIn("build output", output)
        self.assertEqual(len(re.findall(r"^NAME +STATUS", output, re.M)), 1, output)
        interactive, *others = output.partition("Try next:\n")[2].splitlines()
        with self.start(f"exec {interactive}", AS_USER) as demo:
            try:
                self.assertTrue(any("Ctrl-C" in line for line in demo.stdout), interactive)
            finally:
                demo.terminate()
        for command in others:
            self.output_of(f"rm -r build; {command}", AS_USER)

    @unittest.skipUnless(AS_USER, "requires root")
    def test_root_without_namespaces_falls_back_to_loopback(self):
        self.assertRegex(self.output_of("scripts/demo --nodes 3 --crashes 1", {}), "not permitted.*loopback UDP")

    @unittest.skipUnless(AS_USER and shutil.which("etcd"), "requires root and etcd")
    def test_authority_demo_runs_to_the_end(self):
        if subprocess.run(["unshare", "--net", "true"], check=False).returncode != 0:
            self.skipTest("requires network namespaces")
        environment = f"PATH=/usr/sbin:/usr/bin STARLING_BUILD={BUILD}"
        output = self.output_of(f"{environment} scripts/demo --authority --nodes 3 --port udp", {})
        self.assertIn("nothing is left behind", output)

    def test_failed_build_shows_end_of_its_log(self):
        (self.clone / "stubs/ninja").write_text("#!/bin/sh\nseq 1000; exit 1\n")
        output = self.output_of("TMPDIR=$PWD scripts/demo", AS_USER, status=1)
        self.assertIn("\n1000\n", output)
        self.assertNotIn("\n500\n", output)
        self.assertIn("\n500\n", Path(re.search(r"see (\S+)", output)[1]).read_text())

    def test_explicit_poll_mode_port_does_not_fall_back(self):
        self.assertIn("requires root", self.output_of("scripts/demo --port af_xdp", AS_USER, status=1))


unittest.main()
