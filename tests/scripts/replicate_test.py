#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Smoke tests of `starling-bench replicate` and its scripts. Usage: replicate_test.py BUILD_DIRECTORY"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
sys.dont_write_bytecode = True
sys.path.insert(0, str(SCRIPTS))
from lib.bench_cluster import Namespace  # noqa: E402

BUILD = Path(sys.argv.pop(1)).resolve()
REPLICATE = [BUILD / "starling-bench", "replicate", "--no-huge", "--json", "--keys=1000", "--trial-time=100ms", "--repetitions=1"]
requires_root = unittest.skipUnless(os.geteuid() == 0, "namespaces require root")


class Replicate(unittest.TestCase):
    def measure(self, *flags, prefix=()):
        started_ns = time.monotonic_ns()
        loads = json.loads(subprocess.check_output([*prefix, *REPLICATE, *flags]))["loads"]
        elapsed_ns = time.monotonic_ns() - started_ns
        for load in loads:
            self.assertTrue(0 < load["delivered"] <= load["accepted"], load)
            self.assertGreater(load["wire_bytes"], 32)
            for ns in (load["writer_cpu_ns"], load["reader_cpu_ns"], load["latency_ns"]["max"]):
                self.assertTrue(0 < ns < elapsed_ns, load)
        return loads

    def test_percentage_is_relative_to_the_delivered_peak(self):
        peak, half = self.measure("--overwrite", "--port=udp", "--loads=peak,50%")
        self.assertAlmostEqual(half["rate"] / peak["delivered_per_s"], 0.5, delta=0.01)

    def test_each_queued_creation_and_deletion_counts_once_over_memif(self):
        load, = self.measure("--write-queue", "--loads=510")
        self.assertEqual((load["delivered"], load["rejected"]), (load["accepted"], 0))

    def test_restarted_standby_gets_all_live_sessions(self):
        for port in ("memif", "udp"):
            run = json.loads(subprocess.check_output([*REPLICATE, f"--port={port}", "--keys=200000", "--loads=peak,510"]))
            self.assertEqual(run["compared_keys"], 200000)
            self.assertGreater(run["refill_s"], 0)
            for metric in ("resident_bytes", "reserved_bytes"):
                self.assertTrue(16 + 32 < run[metric] < 400, run)

    def test_rejected_writes_are_repeated(self):
        flags = ["--port=udp", "--default-limits", "--window=1000000", "--loads=peak", "--trial-time=2s"]
        run = json.loads(subprocess.check_output([*REPLICATE, *flags]))
        self.assertEqual((run["compared_keys"], run["loads"][0]["delivered"]), (1000, run["loads"][0]["accepted"]))

    def test_writers_share_the_load_and_all_nodes_end_with_all_keys(self):
        flags = ["--overwrite", "--port=udp", "--nodes=5", "--writers=3", "--window=128", "--loads=peak,1000", "--default-limits"]
        run = json.loads(subprocess.check_output([*REPLICATE, *flags]))
        self.assertEqual((run["compared_keys"], run["loads"][1]["accepted"]), (1000, 100))

    def test_each_signed_update_carries_a_signature(self):
        load, = self.measure("--overwrite", "--port=udp", "--sign", "--loads=peak")
        self.assertGreater(load["wire_bytes"], 16 + 32 + 64)

    def test_updates_of_a_signed_table_carry_no_signature(self):
        load, = self.measure("--port=udp", "--sign", "--loads=peak")
        self.assertLess(load["wire_bytes"], 16 + 32 + 64)

    @requires_root
    def test_latency_excludes_the_offset_of_the_writers_clock(self):
        if not Path("/proc/self/ns/time").exists():
            self.skipTest("the kernel has no time namespaces")
        hosts = Namespace(self.enterContext(ExitStack()), BUILD)
        flags = ["--port=udp", f"--key-file={hosts.key_file()}"]
        hosts.start("writer", *hosts.enter, "unshare", "--time", "--monotonic=86400", "--kill-child", *REPLICATE, *flags,
                     "--role=writer", "--address=127.0.0.2", "--peer=127.0.0.1")
        load, = self.measure(*flags, "--role=reader", "--address=127.0.0.1", "--loads=peak", prefix=hosts.enter)
        self.assertGreater(load["clock_error_ns"], 0)

    def test_invalid_options_are_usage_errors(self):
        for flags in ("--loads=50%", "--loads=peak,", "--port=ring", "--port=udp --write-queue", "--role=reader --port=udp",
                      "--overwrite --nodes=3", "--port=udp --nodes=3", "--port=udp --writers=2"):
            self.assertEqual(subprocess.run([*REPLICATE, *flags.split()], capture_output=True, check=False).returncode, 2, flags)

    @requires_root
    @unittest.skipUnless(shutil.which("redis-server"), "Redis is missing; scripts/install-deps --optional installs it")
    def test_comparison_with_redis_is_rendered_for_the_performance_page(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([SCRIPTS / "bench/replicate", f"--build={BUILD}", f"--json={directory}/replicate.json", "--trials=1",
                        "--trial-time=100ms", "--sessions=20000", "--loads=peak", "--cases", "udp", "redis", "overwrite-redis"],
                       check=True)
        subprocess.run([SCRIPTS / "bench/performance-page", f"--results={directory}", "--steps=render"], check=True)
        self.assertRegex((directory / "tables.md").read_text(), r"(?s)Refill.*Sessions, Redis, unencrypted \| \d.*UDP over Redis \| \d")

    @unittest.skipUnless(shutil.which("gnuplot"), "gnuplot is missing")
    def test_rate_and_latency_are_plotted_against_cluster_size(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([SCRIPTS / "bench/cluster-size", f"--build={BUILD}", f"--out={directory}", "--trial-time=100ms",
                        "--deadline=20ms", "--sizes=3", "simulated"], check=True)
        for metric in ("rate", "latency"):
            self.assertIn("all write", (directory / f"simulated-{metric}.svg").read_text())


if __name__ == "__main__":
    unittest.main()
