#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`starling-bench generate` against real nodes, and the latency that these record. Nothing here checks speed.

    rate_test.py BUILD_DIRECTORY [unittest's arguments]
"""
import json
import os
import pathlib
import signal
import socket
import struct
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
from web_cluster import Launcher, enter_namespace, run, wait_for  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
NODE = "10.77.0.1"
# Few PINGs, so that none is lost if a process has to wait for a CPU.
SLOW = ("--members", 100, "--pps", 200, "--trial-time", "500ms", "--repetitions", 1)


def read_log(path):
    if not (ROOT / "tests/hdr/node_modules").is_dir():
        raise unittest.SkipTest("HdrHistogram's library is missing; scripts/install-deps --test-all installs it")
    return json.loads(run("node", ROOT / "tests/hdr/read.mjs", path))


class Rate(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Launcher(BUILD))
        self.path = self.nodes.directory
        self.nodes.key_file()

    def start(self, name="dut", port=f"device = af_packet:eth1\naddress = {NODE}/24", more="", keys=None):
        keys = keys or f"key_file = {self.path}/keys"
        (self.path / f"{name}.conf").write_text(
            f"[cluster]\nname = lab\n[node]\nname = {name}\n[port]\n{port}\n[security]\n{keys}\n"
            f"[control]\nsocket = {self.path}/{name}.sock\n[eal]\nhugepages = no\nmemory = 96MiB\n{more}\n")
        self.node = self.nodes.start(name, BUILD / "starlingd", "--config", self.path / f"{name}.conf")
        self.nodes.wait_for(name, "it answers", lambda: self.nodes.ask(name, "hello") == [])

    def query(self, *words):
        return json.loads(self.nodes.run_cli("dut", "--json", *words))

    def stats(self):
        return self.query("stats", "--interval", "1ms")

    def statuses(self):
        return [member["status"] for member in self.query("members")["members"]]

    def spawn_generator(self, *options, port="af_packet:eth2"):
        words = (BUILD / "starling-bench", "generate", "--port", port, "--no-huge", "--json", "--config",
                 self.path / "dut.conf", *options)
        generator = subprocess.Popen([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(generator.kill)
        return generator

    def generate(self, *options, port="af_packet:eth2", status=0):
        """Returns the generator's result and stores its messages in self.stderr."""
        generator = self.spawn_generator(*options, port=port)
        shown, self.stderr = generator.communicate(timeout=200)
        self.assertEqual(generator.returncode, status, self.stderr)
        return json.loads(shown) if shown else None

    def assert_replies(self, result):
        """A PING counts as lost after 2 s, which a busy host may take."""
        self.assertLess(result["loss"], 0.5, result)
        self.assertGreater(result["answered_per_s"], 0, result)

    def test_default_node_replies_on_fast_path_in_repeated_runs(self):
        self.start()
        for _ in range(2):
            before = self.stats()["records"]
            result = self.generate(*SLOW)
            self.assert_replies(result)
            self.assertEqual((result["node"], result["sealed"], result["records"]), ("dut", True, 4))
            self.assertGreater(self.stats()["records"]["stale"] - before["stale"], 4 * 50)
        self.assertGreater(self.stats()["records"]["pings_fastpath"], 50)
        self.assertEqual(sorted(self.statuses()), ["alive"] + 99 * ["left"])

    def test_unencrypted_ipv6_node_replies(self):
        self.start(port="device = af_packet:eth1\naddress6 = fd77::1/64\nudp_port = 7000\nvlan = 7", keys="encryption = off")
        result = self.generate(*SLOW)
        self.assert_replies(result)
        self.assertFalse(result["sealed"])

    def test_udp_socket_node_replies(self):
        run("ip", "address", "add", f"{NODE}/24", "dev", "eth1")
        self.addCleanup(run, "ip", "address", "flush", "dev", "eth1")
        self.start(port=f"address = {NODE}/24")
        self.assert_replies(self.generate(*SLOW))
        run("ip", "neighbor", "flush", "dev", "eth1")
        mac = json.loads(run("ip", "-j", "link", "show", "eth1"))[0]["address"]
        self.assert_replies(self.generate(*SLOW, "--mac", mac))

    def test_target_address_can_include_udp_port(self):
        self.start(port=f"device = af_packet:eth1\naddress = {NODE}/24\nudp_port = 7000")
        (self.path / "dut.conf").write_text(f"[cluster]\nname = lab\n[security]\nkey_file = {self.path}/keys\n")
        self.assert_replies(self.generate(*SLOW, "--to", f"{NODE}:7000"))

    def test_node_exit_during_run_yields_no_result(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        generator = self.spawn_generator("--records", 0, "--members", 100, "--pps", 200, "--repetitions", 2)
        wait_for("the load runs", lambda: self.stats()["records"]["pings_answered"] > 20)
        self.node.kill()
        shown, stderr = generator.communicate(timeout=60)
        self.assertEqual((generator.returncode, shown), (1, ""))
        self.assertIn("It has stopped", stderr)
        self.assertNotIn("bandwidth_limit", stderr)

    def test_a_signal_during_a_trial_restores_the_interface(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        for number, port in ((signal.SIGINT, "af_packet:eth2"), (signal.SIGTERM, "af_xdp:eth2")):
            acked_before = self.stats()["records"]["pings_answered"]
            generator = self.spawn_generator("--records", 0, "--members", 100, "--pps", 200, "--repetitions", 30, port=port)
            wait_for("the load runs", lambda: self.stats()["records"]["pings_answered"] > acked_before + 20)
            generator.send_signal(number)
            generator.communicate(timeout=60)
            self.assertEqual(generator.returncode, -number)
            self.assertNotRegex(run("ip", "-d", "link", "show", "eth2"), "prog/xdp|promiscuity [1-9]")

    def test_signal_leaves_no_synthetic_member_alive(self):
        for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
            self.start()
            generator = self.spawn_generator("--members", 16000)
            wait_for("the first members have left", lambda: "left" in self.statuses())
            generator.send_signal(number)
            generator.communicate(timeout=60)
            self.assertIn(generator.returncode, (1, -number))
            self.assertEqual(set(self.statuses()) - {"left"}, {"alive"})
            self.assertEqual(self.statuses().count("alive"), 1)
            self.doCleanups()
            self.setUp()

    def test_options_that_would_measure_nothing_are_refused(self):
        self.start()
        self.generate("--pcap", self.path / "a.pcap", "--hdr", self.path / "a.hlog", status=2)

    @unittest.skipIf(len(os.sched_getaffinity(0)) < 2, "each queue needs a CPU")
    def test_pre_encrypted_batches_reach_two_workers_over_two_queues(self):
        self.start(port=f"device = memif:{self.path}/memif,role=server\naddress = {NODE}/24",
                   more="[workers]\ncount = 2\n[protocol]\nbandwidth_limit = none")
        result = self.generate("--members", 1000, "--queues", 2, "--ahead", 65536, "--trial-time", "500ms", "--repetitions", 1,
                               port=f"memif:{self.path}/memif")
        self.assert_replies(result)
        self.assertEqual(sorted(self.statuses()), ["alive"] + 999 * ["left"])
        self.assertEqual([drop for drop in self.stats()["drops"] if drop["count"] > 0 and drop["reason"] in ("REPLAYED", "TOO_LATE")], [])

    def test_memif_secret_is_enforced_and_not_printed(self):
        port = f"memif:{self.path}/memif"
        self.start(port=f"device = {port},role=server,secret=hush\naddress = {NODE}/24")
        self.generate(*SLOW, port=port, status=1)
        self.assertIn("the same id and secret", self.stderr)
        self.assertEqual(self.generate(*SLOW, port=f"{port},secret=hush")["port"], port)

    def test_bandwidth_limit_is_reported_only_when_reached(self):
        options = ("--members", 100, "--records", 0, "--trial-time", "300ms", "--repetitions", 1)
        # A busy host cannot reach the default limit that applies during a node's first minute.
        self.start(more="[protocol]\njoin_bandwidth_limit = 250000")
        self.assertTrue(self.generate(*options)["capped"])
        self.assertIn("protocol.bandwidth_limit = none", self.stderr)
        self.assertTrue(self.generate(*options, "--pps", 50, "--trial-time", "40ms", "--search")["capped"])
        self.doCleanups()
        self.setUp()
        self.start(more="[protocol]\nbandwidth_limit = none")
        self.assertFalse(self.generate(*options)["capped"])
        self.assertGreater(self.stats()["bandwidth"]["charged_bytes"], 250000)

    def drop_at_node(self, rule):
        """Drops packets that match an nftables rule. This affects only a node that uses a UDP socket."""
        run("ip", "address", "add", f"{NODE}/24", "dev", "eth1")
        self.addCleanup(run, "ip", "address", "flush", "dev", "eth1")
        self.start(port=f"address = {NODE}/24", more="[protocol]\nbandwidth_limit = none")
        run("nft", f"add table ip t; add chain ip t c {{ type filter hook input priority 0; }}; add rule ip t c {rule} drop")
        self.addCleanup(run, "nft", "delete table ip t")

    def test_loss_in_one_trial_is_counted_without_guessing_a_cause(self):
        self.drop_at_node("ip length 282 numgen inc mod 100000 30-36")  # after the warm-up's PINGs
        result = self.generate(*SLOW, "--records", 0, "--frame-bytes", 300, "--repetitions", 5)
        self.assertGreaterEqual(result["lost"], 7)
        self.assertEqual(result["offered"], result["answered"] + result["lost"] + result["generator"]["missed"])
        self.assertAlmostEqual(result["offered"] + result["generator"]["unsent"], 500, delta=10)
        self.assertAlmostEqual(result["loss"], result["lost"] / result["offered"], places=4)
        self.assertEqual([result[key] for key in ("loop", "pps", "trial_ms", "frame_bytes", "capped")], ["open", 200, 500, 300, False])
        self.assertIn(result["version"], result["machine"])

    def test_run_without_replies_fails_without_blaming_bandwidth_limit(self):
        self.drop_at_node("ip length 282")
        self.assertIsNone(self.generate(*SLOW, "--records", 0, "--frame-bytes", 300, status=1))
        self.assertIn("there is no result", self.stderr)
        self.assertNotRegex(self.stderr, "cap|keys")

    def test_unsent_pings_do_not_count_as_loss(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        result = self.generate(*SLOW, "--records", 0, "--pps", 1000000000, "--ahead", 65536)
        self.assertGreater(result["generator"]["unsent"], 10 * result["offered"])
        self.assertGreater(result["generator"]["late"], 0)

    def test_oversized_packet_and_host_interface_are_rejected(self):
        self.start()
        run("ip", "link", "set", "eth2", "mtu", 1400)
        self.addCleanup(run, "ip", "link", "set", "eth2", "mtu", 1500)
        self.generate(*SLOW, "--frame-bytes", 1419, status=1)
        self.assertIn("its MTU of 1400 allows Ethernet frames of 1418 bytes", self.stderr)
        run("ip", "address", "add", "10.78.0.1/24", "dev", "eth2")
        self.addCleanup(run, "ip", "address", "flush", "dev", "eth2")
        self.generate(*SLOW, port="af_xdp:eth2", status=2)
        self.assertIn("the kernel has 10.78.0.1", self.stderr)

    def test_buffering_does_not_inflate_rate_above_link_rate(self):
        run("ip", "address", "add", f"{NODE}/24", "dev", "eth1")
        self.addCleanup(run, "ip", "address", "flush", "dev", "eth1")
        self.start(port=f"address = {NODE}/24", more="[protocol]\nbandwidth_limit = none")
        reply_bytes = 138
        run("tc", "qdisc", "add", "dev", "eth1", "root", "tbf", "rate", 1000 * reply_bytes * 8, "burst", 1400, "limit", 100000)
        self.addCleanup(run, "tc", "qdisc", "del", "dev", "eth1", "root")
        result = self.generate("--members", 100, "--records", 0, "--ahead", 65536, "--window", 128, "--trial-time", "200ms")
        self.assertLess(result["answered_max"], 1100)

    def test_a_log_has_an_interval_for_each_second_of_each_trial(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        result = self.generate(*SLOW, "--trial-time", "1200ms", "--repetitions", 2, "--hdr", self.path / "far.hlog")
        intervals = read_log(self.path / "far.hlog")["NO TAG"]["intervals"]
        self.assertEqual(len({interval["start_ms"] for interval in intervals}), 4)
        self.assertEqual(sum(interval["count"] for interval in intervals), result["answered"])

    def test_wrong_key_is_reported(self):
        self.start()
        run(BUILD / "starling", "keygen", self.path / "other")
        self.generate(*SLOW, "--keys", self.path / "other", status=1)
        self.assertRegex(self.stderr, "does not reply to packets for cluster 'lab' that are encrypted with key [0-9a-f]{4}")

    def test_active_cluster_gets_no_synthetic_members_and_keeps_its_addresses(self):
        self.start()
        self.start("other", port="device = af_packet:eth2\naddress = 10.77.0.2/24", more=f"[join]\nseeds = {NODE}")
        wait_for("two members", lambda: self.statuses() == ["alive", "alive"])
        self.generate(*SLOW, port="af_packet:eth1", status=1)
        self.assertIn("specify a free one with --from", self.stderr)
        self.generate(*SLOW, "--from", "10.77.0.9", "--records", 4, status=1)
        self.assertIn("dut has other members; use --records 0", self.stderr)
        result = self.generate(*SLOW, "--from", "10.77.0.9", "--members", 10000)
        self.assertIn("dut has other members", self.stderr)
        self.assert_replies(result)
        self.assertEqual((result["records"], result["members"], self.statuses()), (0, 256, ["alive", "alive"]))

    def test_joining_node_gets_no_synthetic_members(self):
        self.start(more="[join]\nseeds = 10.77.0.77")
        self.generate(*SLOW, "--records", 4, status=1)
        self.assertEqual(self.statuses(), ["alive"])

    def test_search_gets_replies_and_probes_above_initial_rate(self):
        """The rate that it finds depends on the host, so the RateSearch test checks that with a modeled link."""
        self.start(more="[protocol]\nbandwidth_limit = none")
        result = self.generate(*SLOW, "--search", "--trial-time", "100ms", "--records", 0)
        offered, replied = zip(*result["search"]["load"])
        self.assertGreater(max(offered), result["answered_per_s"])
        self.assertGreater(max(replied), 0)

    def test_full_member_table_is_reported_and_synthetic_members_are_cleaned_up(self):
        self.start(more="[protocol]\nmax_members = 64")
        self.generate(*SLOW, "--members", 1000, status=1)
        self.assertIn("protocol.max_members is too low", self.stderr)
        self.assertEqual(self.statuses().count("alive"), 1)

    def test_each_frame_of_a_capture_is_valid_once(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        self.generate("--members", 20, "--ahead", 50, "--pcap", self.path / "load.pcap")
        self.assertEqual(run("tcpdump", "-nr", self.path / "load.pcap", f"udp dst port 7947 and dst {NODE}").count("\n"), 50)
        data, frames = (self.path / "load.pcap").read_bytes()[24:], []
        while data:
            end = 16 + struct.unpack_from("I", data, 8)[0]
            data, frames = data[end:], frames + [data[16:end]]
        wire = self.enterContext(socket.socket(socket.AF_PACKET, socket.SOCK_RAW))
        wire.bind(("eth2", 0))
        def counts():
            stats = self.stats()
            return stats["classes"][0]["rx_packets"], sum(d["count"] for d in stats["drops"] if d["reason"] == "REPLAYED")
        received, timed = counts()[0], self.stats()["packet_latency_ns"]["count"]
        for replayed in (0, 50):
            for frame in frames:
                wire.send(frame)
            wait_for("the frames are counted", lambda: counts() == (received + 50, replayed))
        self.assertLessEqual(self.stats()["packet_latency_ns"]["count"], timed + 51, "refused frames have no latency")

    def test_hdrhistogram_reads_the_latency_that_node_and_generator_show(self):
        self.start(more="[protocol]\nbandwidth_limit = none")
        result = self.generate("--members", 100, "--trial-time", "200ms", "--repetitions", 1, "--hdr", self.path / "far.hlog")
        far = read_log(self.path / "far.hlog")["NO TAG"]
        self.assertEqual(far["count"], result["answered"])
        for name, ns in result["latency_ns"].items():
            self.assertAlmostEqual(far[name] / ns, 1, places=3)
        shown = self.stats()
        run(BUILD / "starling", "--socket", self.path / "dut.sock", "stats", "--hdr", self.path / "node.hlog")
        logged = read_log(self.path / "node.hlog")
        self.assertEqual(list(logged), ["NO TAG", "probe_rtt", "convergence_lag", "state_age"])
        for name in ("count", "p50", "p99", "max"):
            self.assertEqual(logged["NO TAG"][name], shown["packet_latency_ns"][name], name)
        self.assertGreaterEqual(shown["packet_latency_ns"]["count"], shown["records"]["pings_answered"])
        self.assertGreater(shown["packet_latency_ns"]["p50"], 100, "sealing alone takes longer")
        self.assertAlmostEqual(logged["probe_rtt"]["end_ms"] / 1000, time.time(), delta=60)


def script(*words):
    done = subprocess.run([ROOT / "scripts" / words[0], *words[1:], "--json"], capture_output=True, text=True, check=False,
                          env={**os.environ, "STARLING_BUILD": str(BUILD)}, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout.splitlines()[-1])


class Scripts(unittest.TestCase):
    def test_demo_runs_on_poll_mode_ports_and_reports_encrypted_rate(self):
        shown = script("demo")
        self.assertEqual((shown["port"], shown["bench"]["suite"], shown["bench"]["drops"]), ("af_packet", "AES-128-GCM", 0))

    def test_flood_reports_the_cost_of_a_reply_on_a_udp_socket(self):
        result = script("bench/flood", "--port", "udp", "--trials", "1", "--trial-time", "500ms")
        self.assertGreater(result["ports"]["udp"]["busy_ns_per_reply"], 0)

    def test_bench_veth_compares_node_with_testpmd(self):
        for port in ("af_xdp", "memif"):
            self.assertGreater(script("bench-veth", "--port", port, "--trials", "1")["ratio"], 0)


if __name__ == "__main__":
    enter_namespace()
    unittest.main()
