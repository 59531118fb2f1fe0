#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests a real node in an appliance setting: isolated CPUs, EAL arguments, memif and vhost-user peers, and a telemetry collector.

    appliance_test.py BUILD_DIRECTORY [unittest's arguments]
"""
import fcntl
import json
import os
import pathlib
import signal
import signal
import socket
import struct
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from web_cluster import TIMEOUT_S, Launcher, enter_namespace, run, wait_for  # noqa: E402

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
STARLINGD = os.environ.get("STARLINGD", BUILD / "starlingd")
CPUS = sorted(os.sched_getaffinity(0))


def run_memif_client(path, messages, meanwhile=lambda: True, queue=0):
    """Runs a one-queue memif client that disconnects after `messages` of the five handshake messages. Returns whether
    it connected."""
    init, add_region, add_ring, connect, connected = range(3, 8)
    cookie, ring_bytes = 0x3E31F20, 4096
    with open(os.memfd_create("rings"), "wb") as memory, open(os.eventfd(0, os.EFD_NONBLOCK), "wb") as bell, \
            socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as link:
        os.write(memory.fileno(), 2 * struct.pack("<IH", cookie, 1).ljust(ring_bytes, b"\0"))
        handshake = [(struct.pack("<HH", init, 0x200), []),
                     (struct.pack("<HHQ", add_region, 0, 2 * ring_bytes), [memory.fileno()]),
                     *((struct.pack("<HHHHIB", add_ring, direction, queue, 0, direction * ring_bytes, 6), [bell.fileno()]) for direction in (0, 1)),
                     (struct.pack("<H", connect), [])]
        link.connect(str(path))
        link.settimeout(TIMEOUT_S)
        try:
            for message, descriptors in handshake[:messages]:
                link.recv(128)
                socket.send_fds(link, [message.ljust(128, b"\0")], descriptors)
            return messages == len(handshake) and link.recv(128)[:1] == bytes([connected]) and meanwhile()
        except ConnectionError:  # the server has not yet noticed that the previous client left
            return False


class Appliance(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Launcher(BUILD, signal.SIGKILL))
        self.path = self.nodes.directory

    def spawn(self, number, port, *options, cpus=CPUS, wrapper=(), subnet="10.77.0"):
        return self.nodes.start_daemon(
            number, "--cluster.name=lab", f"--node.name=n{number}", f"--port.device={port}", f"--port.address={subnet}.{number}/24",
            "--eal.memory=128MiB", *options, wrapper=wrapper, program=STARLINGD, stdout=subprocess.DEVNULL,
            env={**os.environ, "RUNTIME_DIRECTORY": str(self.path)}, preexec_fn=lambda: os.sched_setaffinity(0, cpus))

    def start(self, number, *arguments, **options):
        node = self.spawn(number, *arguments, **options)
        self.nodes.wait_for(number, "it answers", lambda: self.query(number, "info"))
        return node

    def stop(self, node):
        node.terminate()
        self.assertEqual(node.wait(TIMEOUT_S), 0)

    def log(self, number):
        return self.nodes.read_log(number)

    def query(self, number, *words):
        done = subprocess.run([BUILD / "starling", "--socket", self.path / f"{number}.sock", "--json", *words],
                              capture_output=True, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def stats(self, number):
        return self.query(number, "stats", "--interval", "1ms")

    @unittest.skipIf(len(CPUS) < 2, "needs two CPUs")
    def test_only_worker_runs_outside_inherited_affinity(self):
        node = self.start(1, "af_packet:eth1", f"--workers.cpus={CPUS[1]}", cpus=CPUS[:1])
        affinities = [os.sched_getaffinity(int(thread)) for thread in os.listdir(f"/proc/{node.pid}/task")]
        self.assertEqual([affinity for affinity in affinities if affinity != {CPUS[0]}], [{CPUS[1]}])

    def test_worker_count_includes_worker_0(self):
        self.start(1, "ring", "--workers.count=2")
        self.assertEqual(self.query(1, "info")["workers"], 2)
        self.assertEqual(len(self.stats(1)["workers"]), 2)

    def test_node_starts_without_sys_module(self):
        hide = ('cd "$0" && for name in bus class devices kernel; do mount --mkdir --bind /sys/$name sys/$name; done && '
                'mount --rbind sys /sys && exec "$@"')
        self.stop(self.start(1, "udp", subnet="127.0.0", wrapper=("unshare", "--mount", "sh", "-c", hide, self.path)))

    def test_unavailable_cpu_is_reported(self):
        self.assertEqual(self.spawn(1, "af_packet:eth1", "--workers.cpus=1023").wait(TIMEOUT_S), 1)
        self.assertIn("may not use CPU 1023", self.log(1))

    def refusal(self, port, *options):
        self.assertGreater(self.spawn(1, port, *options).wait(TIMEOUT_S), 0)
        return self.log(1)

    def test_eal_arguments_override_those_of_the_daemon(self):
        self.start(1, "ring", "--eal.telemetry=yes", "--eal.args=--file-prefix  other --log-level=lib.eal:debug")
        self.assertTrue((self.path / "dpdk/other/dpdk_telemetry.v2").exists())
        self.assertIn("Detected lcore 0", self.log(1))

    def test_invalid_eal_arguments_are_reported(self):
        for arguments, advice in (("-n 4 -l0-1", "set workers.cpus"), ("--lcores=0", "set workers.cpus"), ("--nonsense", "eal.args = --nonsense"),
                                  ("--allo eth1", "invalid device 'eth1'"), ("-va eth1", "invalid device 'eth1'"),
                                  ("-a ff:1f.7 --allow=eth1", "invalid device 'eth1'")):
            self.assertIn(advice, self.refusal("ring", f"--eal.args={arguments}"))

    def test_vdev_cannot_bypass_the_checks_of_a_port_kind(self):
        self.assertIn("use af_xdp:DEVICE", self.refusal("vdev:net_af_xdp0,iface=eth1"))
        log = self.refusal("ring", "--eal.args=--vdev net_memif0,secret=hush")
        self.assertIn("memif:DEVICE", log)
        self.assertNotIn("hush", log)

    def test_host_guard_covers_nics_in_eal_arguments(self):
        run("ip", "address", "add", "10.78.0.1/24", "dev", "eth2")
        self.addCleanup(run, "ip", "address", "flush", "dev", "eth2")
        fake_nic = 'mount -t tmpfs none /sys/bus && mkdir -p /sys/bus/pci/devices/0000:3b:00.1/net/eth2 && exec "$0" "$@"'
        for option in "-a ", "-a", "--allow=", "--allow ":
            node = self.spawn(1, "vdev:net_bonding0,mode=1", f"--eal.args={option}3b:00.0 {option}3b:00.1,key=value",
                              wrapper=("unshare", "--mount", "sh", "-c", fake_nic))
            self.assertGreater(node.wait(TIMEOUT_S), 0)
            self.assertIn("the kernel has 10.78.0.1", self.log(1))

    def test_root_rejects_eal_arguments_and_vdevs_in_a_file_that_others_can_change(self):
        for text in "[eal]\nargs = -d /tmp/x.so\n", "[port.b]\ndevice = vdev:net_null0\n":
            (self.path / "conf").write_text(text)
            (self.path / "conf").chmod(0o666)
            self.assertIn("another user can change", self.refusal("ring", f"--config={self.path}/conf"))

    def test_nodes_join_over_vhost_user_and_can_be_restarted(self):
        self.addCleanup(os.umask, os.umask(0))
        for order in 1, -1:
            nodes = [self.start(1, f"vdev:net_vhost0,iface={self.path}/vhost,queues=2", "--workers.count=2"),
                     self.start(2, f"vdev:net_virtio_user0,path={self.path}/vhost,queues=2", "--workers.count=2", "--join.seeds=10.77.0.1")]
            self.assertEqual((self.path / "vhost").stat().st_mode & 0o777, 0o700)
            for number in 1, 2:
                wait_for("the other node probes", lambda: self.stats(number)["records"]["pings_answered"] > 2)
                wait_for("the xstats are sampled", lambda: "xstats" in self.stats(number))
                names = [stat["xstat"] for stat in self.stats(number)["xstats"]]
                self.assertIn("rx_q1_good_packets", names)
                self.assertCountEqual(names, set(names))
            for node in nodes[::order]:
                self.stop(node)

    def test_driver_errors_use_the_log_format_and_are_not_repeated(self):
        server = self.start(1, f"vdev:net_vhost0,iface={self.path}/vhost")
        client = self.start(2, f"vdev:net_virtio_user0,path={self.path}/vhost", "--log.format=json")
        self.stop(server)
        wait_for("the driver reports the disconnection", lambda: "virtio-user port 0 is down" in self.log(2))
        self.stop(client)
        texts = [json.loads(line)["text"] for line in self.log(2).splitlines()]
        errors = [text for text in texts if text.startswith("DPDK: ")]
        self.assertCountEqual(errors, set(errors))

    def test_driver_messages_do_not_hang_a_node_whose_stderr_is_blocked(self):
        os.mkfifo(self.path / "pipe")
        pipe = self.enterContext(open(self.path / "pipe", "r+b", buffering=0))
        pipe.write(bytes(fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)))
        self.stop(self.start(1, f"vdev:net_vhost0,iface={self.path}/vhost", "--eal.args=--log-level=lib.vhost.config:info",
                             wrapper=("sh", "-c", 'exec "$@" 2>"$0"', self.path / "pipe")))

    def test_packets_and_drops_are_counted_on_their_queue(self):
        self.start(1, "udp", "--workers.count=2", subnet="127.0.0")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            for port in 3 * [7947] + 5 * [7948]:
                sender.sendto(bytes(100), ("127.0.0.1", port))
        wait_for("the counts match", lambda: [(queue["rx_packets"], queue["drops"]) for queue in self.stats(1)["queues"]] == [(3, 3), (5, 5)])
        self.assertRegex(run(BUILD / "starling", "--socket", self.path / "1.sock", "stats", "--interval", "1ms"), r"QUEUE .*\n +0 +3 .*\n +1 +5 ")

    def test_xstats_of_both_planes_add_up_to_the_queue_counter(self):
        self.start(1, "af_packet:eth1", "--port.b.device=af_packet:eth2", "--port.b.address=10.79.0.1/24")

        def counts_match():
            stats = self.stats(1)
            sent = [stat["count"] for stat in stats["xstats"] if stat["xstat"] in ("tx_good_packets", "b.tx_good_packets")]
            return len(sent) == 2 and min(sent) > 0 and sum(sent) == stats["queues"][0]["tx_packets"]
        wait_for("the ARP probes are counted", counts_match)

    def test_memif_client_can_disconnect_while_workers_poll(self):
        node = self.start(1, f"memif:{self.path}/memif,role=server", "--workers.idle=busy", "--workers.count=2", cpus=CPUS[:1])
        for _ in range(100):  # on one CPU, the driver's thread interrupts the workers
            wait_for("the client is connected", lambda: run_memif_client(self.path / "memif", 5, lambda: self.query(1, "info")))
        wait_for("the link is down", lambda: self.query(1, "info")["link"] == "down")
        self.assertIsNone(node.poll())

    def test_memif_client_can_disconnect_at_each_handshake_step(self):
        node = self.start(1, f"memif:{self.path}/memif,role=server")
        node.send_signal(signal.SIGSTOP)
        os.waitpid(node.pid, os.WUNTRACED)
        run_memif_client(self.path / "memif", 0)
        node.send_signal(signal.SIGCONT)
        for _ in range(10):  # a new client would reuse the closed descriptor and mask a bug
            self.assertIsNotNone(self.query(1, "info"), self.log(1))
        for messages in range(1, 5):
            run_memif_client(self.path / "memif", messages)
            wait_for("the next client is connected", lambda: run_memif_client(self.path / "memif", 5))

    def test_failed_memif_handshake_leaks_no_descriptor(self):
        node = self.start(1, f"memif:{self.path}/memif,role=server")
        before = len(os.listdir(f"/proc/{node.pid}/fd"))
        for messages in 5 * [2, 3, 4]:
            run_memif_client(self.path / "memif", messages)
            self.assertFalse(run_memif_client(self.path / "memif", 5, queue=1))
            wait_for("the next client is connected", lambda: run_memif_client(self.path / "memif", 5))
        wait_for("the descriptors are closed", lambda: len(os.listdir(f"/proc/{node.pid}/fd")) <= before)

    def test_memif_client_can_reconnect_with_fewer_queues(self):
        server = self.start(1, f"memif:{self.path}/memif,role=server", "--workers.count=4")
        for number, workers in (2, 4), (3, 1):
            client = self.start(number, f"memif:{self.path}/memif", f"--workers.count={workers}", "--join.seeds=10.77.0.1",
                                "--security.user=root")
            wait_for("the server probes", lambda: self.query(number, "stats", "--interval", "1ms")["records"]["pings_answered"] > 2)
            self.stop(client)
        drops = self.query(1, "stats", "--interval", "1ms")["drops"]
        self.assertLess(sum(drop["count"] for drop in drops if drop["reason"] != "TX_FULL"), 50, drops)
        self.stop(server)

    def test_both_ends_of_a_memif_may_stop_at_once(self):
        for _ in range(15):
            nodes = [self.start(1, f"memif:{self.path}/memif,role=server"), self.start(2, f"memif:{self.path}/memif", "--security.user=root")]
            for node in nodes:
                node.terminate()
            self.assertEqual([node.wait(TIMEOUT_S) for node in nodes], [0, 0])

    def test_rejected_memif_client_logs_possible_causes(self):
        self.start(1, f"memif:{self.path}/memif,role=server")
        self.spawn(2, f"memif:{self.path}/memif,id=3")
        wait_for("the causes are named", lambda: "the same id and secret, at least as many queues" in self.log(2))
        self.assertNotIn("server was recreated", self.log(2))

    def test_memif_client_reports_missing_server(self):
        self.assertEqual(self.spawn(1, f"memif:{self.path}/memif").wait(TIMEOUT_S), 1)
        self.assertIn("cannot reach a server", self.log(1))

    def test_a_memif_server_refuses_an_abstract_socket(self):
        node = self.spawn(1, f"memif:{self.path}/memif,role=server,socket-abstract=yes")
        wait_for("the node ends or answers", lambda: node.poll() is not None or self.query(1, "info"))
        self.assertIn("use socket-abstract=no", self.log(1))

    def test_only_the_administrator_can_use_dpdk_sockets(self):
        self.addCleanup(os.umask, os.umask(0))
        self.start(1, f"memif:{self.path}/memif,role=server", "--eal.telemetry=yes")
        for name in "memif", "dpdk/starling/dpdk_telemetry.v2":
            self.assertEqual((self.path / name).stat().st_mode & 0o777, 0o700, name)

    def test_the_telemetry_socket_keeps_its_path_after_a_crash(self):
        path = self.path / "dpdk/starling/dpdk_telemetry.v2"
        for _ in range(2):
            node = self.start(1, "af_packet:eth1", "--eal.telemetry=yes")
            self.assertEqual(list(self.path.rglob("dpdk_telemetry*")), [path])
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as collector:
                collector.connect(str(path))
                self.assertEqual(json.loads(collector.recv(1024))["pid"], node.pid)
            node.kill()
            node.wait()


if __name__ == "__main__":
    enter_namespace()
    unittest.main()
