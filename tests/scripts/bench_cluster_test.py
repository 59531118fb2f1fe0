#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Smoke tests of scripts/bench/gossip and scripts/bench/detection. Usage: bench_cluster_test.py BUILD_DIRECTORY"""
import json
import os
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts/bench"
BUILD = Path(sys.argv.pop(1))
PEERS = ["memberlist-tuned"] if (BUILD / "bench/cluster/memberlist-node").exists() else []
GOSSIP = runpy.run_path(str(SCRIPTS / "gossip"))


class Search(unittest.TestCase):
    def search(self, capacity):
        return GOSSIP["search"](lambda rate: {"rate": rate, "passed": rate <= capacity}, 1000, 1.1)

    def test_finds_a_capacity_above_or_below_the_start_rate(self):
        for capacity in (30, 999, 1000, 77000):
            self.assertTrue(0.85 * capacity <= self.search(capacity)["rate"] <= capacity, capacity)

    def test_reports_zero_if_no_rate_passes(self):
        self.assertEqual(GOSSIP["summarize"]([self.search(0)], [])["per_s"]["max"], 0)


@unittest.skipUnless(os.geteuid() == 0, "network namespaces require root")
class RealNodes(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_script(self, name, system, *flags):
        path = self.directory / f"{name}.json"
        subprocess.run([SCRIPTS / name, f"--build={BUILD}", f"--json={path}", "--warm-up=0s", "--trials=1", *flags,
                        "--systems", system, *PEERS], check=True)
        results = json.loads(path.read_text())["results"]
        self.assertEqual(list(results), [system, *PEERS])
        return results

    def test_gossip_delivers_updates_and_messages_and_can_be_plotted(self):
        results = self.run_script("gossip", "starling-unlimited", "--trial-time=0.2s", "--rate=100", "--deadline=5s",
                                  "--scenarios", "updates", "messages", "socket")
        for result in results.values():
            for trial in result["updates"]["trials"] + result["messages"]["trials"]:
                self.assertEqual(trial["offered"], 20)
                self.assertTrue(0 < trial["delivered"] <= 20, trial)
                self.assertGreater(trial["receiver_cpu_ns"], 0)
        self.assertGreater(results["starling-unlimited"]["socket"]["writes_over_reads"]["min"], 0)
        subprocess.run([SCRIPTS / "performance-page", f"--results={self.directory}", "--steps=render"], check=True)
        self.assertIn("| Updates per second |", (self.directory / "tables.md").read_text())
        self.assertIn("starling-unlimited at", (self.directory / "gossip.svg").read_text())

    def test_detection_reports_usage_and_a_crash_from_every_survivor(self):
        results = self.run_script("detection", "starling", "--nodes=4", "--trial-time=0.5s", "--settle=0s", "--crashes=1", "--stalls=1",
                                  "--stall-time=50ms")
        for result in results.values():
            for failure in ("crash", "host", "hang"):
                self.assertEqual([len(reports) for reports in result[failure]["trials"]], [3], failure)
            for metric in ("bytes_per_s", "cpu_percent", "memory_mb"):
                self.assertGreater(sum(result[scenario][metric]["min"] for scenario in ("idle", "loss20", "loss40")), 0)

    def test_detection_reports_killed_embedded_members(self):
        results = self.run_script("detection", "embedded-signed", "--nodes=4", "--settle=0.3s", "--crashes=1", "--scenarios", "crash", "writer")
        self.assertEqual([results["embedded-signed"][failure]["missing"] for failure in ("crash", "writer")], [0, 0])
        subprocess.run([SCRIPTS / "performance-page", f"--results={self.directory}", "--steps=render"], check=True)
        self.assertIn("| Process killed while writing at full rate:", (self.directory / "tables.md").read_text())


if __name__ == "__main__":
    unittest.main()
