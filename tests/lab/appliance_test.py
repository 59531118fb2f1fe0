#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A real node among the things that an appliance has: isolated CPUs, memif peers, a collector of telemetry.

    appliance_test.py BUILD_FOLDER [unittest's arguments]
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
from web_cluster import AWAIT_SECONDS, enter_namespace, run, wait_for  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
CPUS = sorted(os.sched_getaffinity(0))


class Appliance(unittest.TestCase):
    def setUp(self):
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="starling-appliance-")))
        run(BUILD / "starling", "keygen", self.path / "keys")

    def begin(self, number, port, *options, cpus=CPUS):
        with open(self.path / f"{number}.log", "wb") as log:
            node = subprocess.Popen(
                [BUILD / "starlingd", "--cluster.name=lab", f"--node.name=n{number}", f"--port.spec={port}",
                 f"--port.address=10.77.0.{number}/24", f"--security.keys={self.path}/keys", "--eal.huge=no",
                 f"--control.socket={self.path}/{number}.sock", "--eal.memory_mb=128", *options],
                stderr=log, env={**os.environ, "RUNTIME_DIRECTORY": str(self.path)},
                preexec_fn=lambda: os.sched_setaffinity(0, cpus))
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        return node

    def start(self, number, *arguments, **options):
        node = self.begin(number, *arguments, **options)
        wait_for("the node answers", lambda: node.poll() is not None or self.ask(number, "info"))
        self.assertIsNone(node.poll(), self.log(number))
        return node

    def stop(self, node):
        node.terminate()
        self.assertEqual(node.wait(AWAIT_SECONDS), 0)

    def log(self, number):
        return (self.path / f"{number}.log").read_text()

    def ask(self, number, *words):
        done = subprocess.run([BUILD / "starling", "--socket", self.path / f"{number}.sock", "--json", *words],
                              capture_output=True, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    @unittest.skipIf(len(CPUS) < 2, "needs two CPUs")
    def test_only_the_worker_runs_on_a_cpu_that_the_inherited_affinity_lacks(self):
        node = self.start(1, "af_packet:eth1", f"--workers.cpus={CPUS[1]}", cpus=CPUS[:1])
        places = [os.sched_getaffinity(int(thread)) for thread in os.listdir(f"/proc/{node.pid}/task")]
        self.assertEqual([place for place in places if place != {CPUS[0]}], [{CPUS[1]}])

    def test_a_cpu_that_the_kernel_refuses_is_named(self):
        self.assertEqual(self.begin(1, "af_packet:eth1", "--workers.cpus=1023").wait(AWAIT_SECONDS), 1)
        self.assertIn("may not use CPU 1023", self.log(1))


if __name__ == "__main__":
    enter_namespace()
    unittest.main()
