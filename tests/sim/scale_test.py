#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The two stand-ins for a large cluster agree with the plain simulator at 1,000 members, and a real node works among the crowd.
The argument is the build folder."""
import json
import os
import pathlib
import re
import runpy
import socket
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

BUILD = sys.argv[1]
Crowd = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[2] / "scripts/bench/crowd-figures"))["Crowd"]


def scale(*flags):
    text = subprocess.check_output([f"{BUILD}/bench/scale/starling-scale", "--members=1000", *flags], text=True)
    return dict(re.findall(r"(.*): (\S+)", text))


def simulator_meets(*lines):
    with tempfile.NamedTemporaryFile("w", suffix=".scenario") as file:
        print("nodes 1000", "rtt 1ms", "profile lan", "loss 1%", *lines, sep="\n", file=file, flush=True)
        done = subprocess.run([f"{BUILD}/starling-sim", "run", file.name], capture_output=True, text=True)
    assert done.returncode in (0, 1), done.stderr
    return done.returncode == 0


class Engines(unittest.TestCase):
    def test_shared_memory_changes_no_frame(self):
        self.assertEqual(scale("--crash=3"), scale("--crash=3", "--fold=1000"))

    def expect_like_simulator(self, percent, *flags):
        took_ms = 1000 * float(scale(f"--crash={10 * percent}", *flags)["99 % of all deaths known"])
        for factor, is_met in ((0.7, False), (1.4, True)):
            self.assertEqual(is_met, simulator_meets("start formed", f"run {took_ms * factor + 200:.0f}ms", f"at 100ms crash {percent}%",
                                                     f"expect dead crashed at 99% within {took_ms * factor:.0f}ms"))

    def test_whole_a_few_crashes_take_as_long_as_in_the_simulator(self):
        self.expect_like_simulator(1)

    def test_folded_a_mass_failure_takes_as_long_as_in_the_simulator(self):
        self.expect_like_simulator(10, "--fold=100")


class AmongTheCrowd(unittest.TestCase):
    def test_a_join_takes_about_the_bytes_that_it_takes_in_the_simulator(self):
        with Crowd(BUILD, 999) as run:
            run.logged("joined")
            bulk = next(row for row in json.loads(run.starling("stats", "--json"))["classes"] if row["class"] == "bulk")
        real = bulk["rx_bytes"] + bulk["tx_bytes"]  # the crowd's claims are longer
        self.assertTrue(simulator_meets("start formed n1-n999", "run 2s", "at 100ms join n1000",
                                        f"expect sync_bytes <= {real}B", f"expect sync_bytes >= {real * 2 // 3}B"), real)

    def test_a_node_gets_racks_and_tags_and_follows_crashes(self):
        with Crowd(BUILD, 10000, ["--zones=1200", "--tag-bytes=32"]) as run:
            run.wait(lambda: run.logged("joined") and run.info()["members"]["alive"] == 10001)
            self.assertEqual(len(run.starling("members", "--names", "--zone=rack-1199", "--tag=role=*9").split()), 8)
            self.assertLess(run.resident_mb(), int(run.logged(r"at most (\d+) MB")[1]))
            run.order("crash 100")
            run.wait(lambda: run.info()["members"]["dead"] == 100)

    def test_a_slow_join_shows_its_progress_and_blames_nobody(self):
        name = f"starling-test-{os.getpid()}"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, unittest.mock.patch.dict(os.environ, NOTIFY_SOCKET="@" + name):
            systemd.bind("\0" + name)
            with Crowd(BUILD, 10000, node_flags=["--byte_cap_joining=50KB"]) as run:
                progress = r"it has fetched \d+ of 1000\d members"
                run.wait(lambda: re.search("STATUS=.*joining; " + progress, systemd.recv(999).decode()))
                run.logged(rf"(?s)(joining: {progress}.*){{6}}")
                run.wait(lambda: re.search(progress, run.starling("info")))
                self.assertNotRegex(run.log.read_text(), "seed|byte-cap")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
