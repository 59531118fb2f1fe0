#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the two large-cluster models against the simulator at 1,000 members, and tests a real node among emulated
members. Argument: the build directory."""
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
ROOT = pathlib.Path(__file__).resolve().parents[2]
Crowd = runpy.run_path(str(ROOT / "scripts/bench/crowd-figures"))["Crowd"]


def run_scale(*flags):
    text = subprocess.check_output([f"{BUILD}/bench/scale/starling-scale", "--members=1000", *flags], text=True)
    return dict(re.findall(r"(.*): (\S+)", text))


def simulator_meets_expectations(*lines):
    with tempfile.NamedTemporaryFile("w", suffix=".scenario") as file:
        print("nodes 1000", "rtt 1ms", "profile lan", "loss 1%", *lines, sep="\n", file=file, flush=True)
        done = subprocess.run([f"{BUILD}/starling-sim", "run", file.name], capture_output=True, text=True)
    assert done.returncode in (0, 1), done.stderr
    return done.returncode == 0


class Engines(unittest.TestCase):
    def test_shared_and_private_memory_give_same_results(self):
        self.assertEqual(run_scale("--crash=3"), run_scale("--crash=3", "--fold=1000"))

    def expect_detection_matches_simulator(self, percent, *flags):
        took_ms = 1000 * float(run_scale(f"--crash={10 * percent}", *flags)["99 % of all deaths known"])
        for factor, is_met in ((0.7, False), (1.4, True)):
            self.assertEqual(is_met, simulator_meets_expectations("start formed", f"run {took_ms * factor + 200:.0f}ms", f"at 100ms crash {percent}%",
                                                     f"expect dead crashed at 99% within {took_ms * factor:.0f}ms"))

    def test_full_model_matches_simulator_for_a_few_crashes(self):
        self.expect_detection_matches_simulator(1)

    def test_folded_model_matches_simulator_for_mass_failure(self):
        self.expect_detection_matches_simulator(10, "--fold=100")


class NodeInEmulatedCluster(unittest.TestCase):
    def test_join_traffic_matches_simulator(self):
        with Crowd(BUILD, 999) as run:
            run.logged("joined")
            bulk = next(row for row in json.loads(run.starling("stats", "--json"))["classes"] if row["class"] == "bulk")
        real = bulk["rx_bytes"] + bulk["tx_bytes"]  # emulated members have longer ALIVE records
        # The joiner is the busiest node, and finishes within a second.
        self.assertTrue(simulator_meets_expectations("start formed n1-n999", "run 2s", "at 100ms join n1000",
                                                     f"expect bytes_per_node_1s <= {real}B",
                                                     f"expect bytes_per_node_1s >= {real * 2 // 3}B"), real)

    def test_a_node_gets_racks_and_tags_and_follows_crashes(self):
        with Crowd(BUILD, 10000, ["--zones=1200", "--tag-bytes=32"]) as run:
            run.wait(lambda: run.logged("joined") and run.info()["members"]["alive"] == 10001)
            self.assertEqual(len(run.starling("members", "--names", "--zone=rack-1199", "--tag=role=*9").split()), 8)
            self.assertLess(run.resident_mb(), int(run.logged(r"at most (\d+) MB")[1]))
            run.order("crash 100")
            run.wait(lambda: run.info()["members"]["dead"] == 100)

    def test_join_log_message_counts_all_members(self):
        for _ in range(8):  # repeat, because only some joins finish between two census passes
            with Crowd(BUILD, 30000) as run:
                run.logged("is up")
                run.wait(lambda: run.info()["phase"] == "member")
                self.assertEqual(run.logged(r"joined .*: (\d+) members")[1], "30001")

    def test_joined_event_survives_event_buffer_overflow(self):
        with Crowd(BUILD, 50000) as run:
            run.wait(lambda: run.logged("joined") and run.info()["sequence"] > 2 * 50000)
            types = [event.get("type") for event in query(run, "events", after=run.info()["sequence"] - 100)[0]]
            self.assertIn("joined", types)
            self.assertNotIn("up", types[types.index("joined"):])

    def test_slow_join_reports_progress_without_errors(self):
        name = f"starling-test-{os.getpid()}"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, unittest.mock.patch.dict(os.environ, NOTIFY_SOCKET="@" + name):
            systemd.bind("\0" + name)
            with Crowd(BUILD, 10000, node_flags=["--join_bandwidth_limit=50KB"]) as run:
                progress = r"fetched \d+ of 1000\d members"
                run.wait(lambda: re.search("STATUS=.*joining; " + progress, systemd.recv(999).decode()))
                run.logged(rf"(?s)(joining: {progress}.*){{6}}")
                run.wait(lambda: re.search(progress, run.starling("info")))
                self.assertNotRegex(run.read_log("real"), "seed|bandwidth-limited")


def query(run, request, **fields):
    """Sends a control request and returns the response's items and final line."""
    with socket.socket(socket.AF_UNIX) as node, node.makefile() as lines:
        node.connect(run.socket("real"))
        node.sendall(json.dumps({"request": request, **fields}).encode() + b"\n")
        items = []
        while "ok" not in (line := json.loads(next(lines))):
            items.append(line)
        return items, line


class Consumers(unittest.TestCase):
    def test_slice_changes_keep_replica_in_sync(self):
        def by_id(members):
            return {one["id"]: {**one, "rtt_ns": None} for one in members}  # a new RTT marks no slice as changed

        def fetch_all_members():
            return by_id(query(run, "members")[0])

        def sync_replica_and_compare():
            nonlocal copy, last
            items, last = query(run, "members", since=last["revision"])
            self.assertLess(len(items), 500)
            copy = {id_: one for id_, one in copy.items() if int(id_, 16) >> 54 not in last["slices"]}
            copy.update(by_id(items))
            return copy == fetch_all_members()

        with Crowd(BUILD, 2000) as run:
            run.wait(lambda: run.logged("joined") and run.info()["members"]["up"] == 2001)
            last, copy = query(run, "members", since=0)[1], fetch_all_members()
            run.order("restart 10")
            run.wait(lambda: copy != fetch_all_members())
            run.order("crash 10")
            run.wait(lambda: run.info()["members"]["dead"] == 10)
            run.wait(sync_replica_and_compare)
            dead = query(run, "members", status="dead")[0]
            self.assertEqual(dead, query(run, "members", status="dead", unresponsive=True)[0])
            self.assertEqual([bool(one["accuser_name"]) for one in dead], [True] * 10)
            self.assertEqual(query(run, "members", name=dead[0]["name"])[0], dead[:1])
            self.assertEqual(query(run, "members", name="nobody")[0], [])
            for command in ("remove", dead[0]["name"]), ("tags", "replace", "role=new"), ("drain",):
                run.starling(*command)
                run.wait(sync_replica_and_compare)

    def install_hook(self, number):
        """Returns a directory with hook script `number` from docs/hooks.md, adapted to write there and log its runs."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        text = re.findall(r"(?s)#!/bin/sh\n(.*?)```", (ROOT / "docs/hooks.md").read_text())[number]
        (directory / "hook").write_text(f"#!/bin/sh\necho $STARLING_EVENT >>{directory}/runs\n" + text.replace("/run/", f"{directory}/"))
        (directory / "hook").chmod(0o755)
        return directory

    def test_the_simple_hook_keeps_its_file_while_the_node_joins(self):
        directory = self.install_hook(0)
        (directory / "backends").write_text("old\n")
        with Crowd(BUILD, 10000, node_flags=["--join_bandwidth_limit=50KB"]) as run:
            run.logged("joining: fetched")
            with unittest.mock.patch.dict(os.environ, PATH=f"{BUILD}:{os.defpath}", STARLING_SOCKET=run.socket("real")):
                self.assertIn("not joined", subprocess.run(directory / "hook", capture_output=True, text=True).stderr)
        self.assertEqual((directory / "backends").read_text(), "old\n")

    def test_the_hook_for_large_clusters_skips_the_join_and_follows_changes(self):
        directory = self.install_hook(1)
        journal = directory / "backends.journal"

        def up_count():
            return list(dict(line.split()[::-1] for line in journal.read_text().splitlines()).values()).count("up")

        with Crowd(BUILD, 10000) as run:
            run.wait(lambda: run.logged("joined") and run.info()["sequence"] > 20000)
            self.assertLess(len(run.starling("events", "--recent").splitlines()), 5000)
            run.start("follower", run.build / "starling", "--socket", run.socket("real"), "events", "--follow", "--members", "--exec", directory / "hook")
            run.wait(lambda: journal.exists() and up_count() == 10001)
            run.order("crash 5")
            run.wait(lambda: up_count() == 9996)
            run.wait(lambda: journal.read_text().count("down ") >= 5)
            runs = (directory / "runs").read_text().split()
            self.assertLess(len(runs), 500)
            self.assertIn("joined", runs, "events about the node itself are never skipped")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
