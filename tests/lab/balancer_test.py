#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests the load balancer of docs/session-replication.md between kernel TCP endpoints.

    balancer_test.py BALANCER [unittest's arguments]
"""
import contextlib
import os
import pathlib
import resource
import select
import signal
import socket
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from web_cluster import CLONE_NEWNET, TIMEOUT_S, Launcher, libc, run, skip, wait_for  # noqa: E402

BALANCER = pathlib.Path(sys.argv.pop(1)).resolve()
CONNECTIONS = 1000
CHURN_CONNECTIONS = 500
FAILOVERS = int(os.environ.get("FAILOVERS", 2))
VIP = "10.77.0.100"
INSTANCES = {"primary": ["10.77.0.1", "10.77.0.2"], "backup": ["10.77.0.2", "10.77.0.1"]}
BACKENDS = ["10.77.0.3", "10.77.0.4"]
CLIENT = "10.77.0.5"
CPUS = ",".join(map(str, os.sched_getaffinity(0)))


class Balancer(unittest.TestCase):
    def setUp(self):
        self.launcher = self.enterContext(Launcher(BALANCER.parent, signal.SIGKILL))
        self.path, self.processes = self.launcher.directory, self.launcher.processes
        (self.path / "keys").write_text(f"AES-128-GCM {os.urandom(32).hex()}\n")
        self.namespaces, self.listeners, self.connections = {}, [], []
        self.create_namespace("switch")
        run("ip", "link", "add", "br0", "up", "type", "bridge")
        for host in [*INSTANCES, *BACKENDS, CLIENT]:
            self.create_host(host)
        for host in BACKENDS:
            self.enter(host)
            self.listeners.append(self.enterContext(socket.create_server((host, 80), backlog=CONNECTIONS)))

    def create_namespace(self, name):
        """The namespace is anonymous, so it disappears with the test."""
        self.assertEqual(libc.unshare(CLONE_NEWNET), 0)
        self.namespaces[name] = self.enterContext(open("/proc/self/ns/net", "rb")).fileno()

    def enter(self, name):
        self.assertEqual(libc.setns(self.namespaces[name], CLONE_NEWNET), 0)

    def create_host(self, name):
        self.create_namespace(name)
        run("ip", "link", "add", "eth0", "up", "type", "veth", "peer", "name", name,
            "netns", f"/proc/{os.getpid()}/fd/{self.namespaces['switch']}")
        run("ethtool", "-K", "eth0", "tx", "off")
        if name not in INSTANCES:
            run("ip", "address", "add", f"{name}/24", "dev", "eth0")
        self.enter("switch")
        run("ip", "link", "set", "dev", name, "master", "br0", "up")

    def start(self, name, *options):
        """The priority stands in for dedicated cores: other processes must not cost an instance its lease."""
        self.enter(name)
        self.launcher.start(
            name, "nice", "-n", "-39", BALANCER, "--no-huge", "--no-pci", "--no-shconf", "--no-telemetry", "-m", "256",
            f"--lcores=(0,1)@({CPUS})", "--log-level=error", "--vdev=net_af_packet0,iface=eth0,qpairs=2,framecnt=4096",
            "--", *options, name, *INSTANCES[name], VIP, self.path / "keys", *BACKENDS)

    def kill(self, name):
        self.processes[name].kill()
        self.processes[name].wait()

    def log(self, name):
        return self.launcher.read_log(name).splitlines()

    @contextlib.contextmanager
    def logs_on_failure(self):
        try:
            yield
        except (AssertionError, OSError):
            print(*(f"{name}: {line}" for name in INSTANCES for line in self.log(name)), sep="\n", file=sys.stderr)
            raise

    def await_line(self, name, line):
        with self.logs_on_failure():
            wait_for(f"{name} prints '{line}'", lambda: line in self.log(name) or self.processes[name].poll() is not None)
            self.assertIn(line, self.log(name))

    def await_replication(self):
        """Waits until the backup has acknowledged the primary's changes, because a crash can lose the others."""
        count = self.log("primary").count("replicated")
        self.processes["primary"].send_signal(signal.SIGUSR1)
        with self.logs_on_failure():
            wait_for("the backup has all flows", lambda: self.log("primary").count("replicated") > count)

    def start_and_connect(self, *options):
        for name in INSTANCES:
            self.start(name, *options)
        self.await_line("backup", "ready")
        self.await_line("primary", "active")
        self.connect(CONNECTIONS)
        self.await_replication()

    def connect(self, count):
        """Opens connections through the VIP."""
        self.enter(CLIENT)
        clients = [self.enterContext(socket.socket()) for _ in range(count)]
        with self.logs_on_failure():
            for client in clients:
                client.setblocking(False)
                client.connect_ex((VIP, 80))
                client.settimeout(TIMEOUT_S)
            for number, client in enumerate(clients):
                client.sendall(b"%d" % number)
            for _ in clients:
                ready = select.select(self.listeners, [], [], TIMEOUT_S)[0]
                self.assertTrue(ready, "a connection reached no backend")
                server = self.enterContext(ready[0].accept()[0])
                self.connections.append((clients[int(server.recv(16))], server))

    def assert_connections_work(self, when):
        """The backends send first, so an instance cannot have learned a flow from its client."""
        with self.logs_on_failure():
            for sender, receiver in ((1, 0), (0, 1)):
                for number, ends in enumerate(self.connections):
                    ends[sender].sendall(b"%d" % number)
                for number, ends in enumerate(self.connections):
                    self.assertEqual(ends[receiver].recv(16), b"%d" % number)
        print(f"{when}: all {len(self.connections)} connections work")

    def test_connections_survive_failover_and_failback(self):
        self.start_and_connect()
        self.kill("primary")
        self.assert_connections_work("after the failover")
        self.assertEqual({server.getsockname()[0] for _, server in self.connections}, set(BACKENDS))

        self.connect(100)
        self.start("primary")
        self.await_line("primary", "active")
        self.processes["backup"].terminate()
        self.assertEqual(self.processes["backup"].wait(TIMEOUT_S), 0, self.log("backup"))
        self.connect(100)  # must not get the ports of the recovered flows
        self.assert_connections_work("after the failback")

    def test_connections_survive_restart_before_failure_is_detected(self):
        self.start_and_connect()
        # Pausing the backup makes the restart faster than failure detection on any machine.
        self.processes["backup"].send_signal(signal.SIGSTOP)
        self.kill("primary")
        self.start("primary")
        self.await_line("primary", "joining")
        self.processes["backup"].send_signal(signal.SIGCONT)
        self.await_line("primary", "ready")
        self.kill("backup")
        self.await_line("primary", "active")
        self.assert_connections_work("after the restart")

    def churn(self):
        """Opens and closes connections, as a batch so that a few thousand close per second."""
        kept, self.connections = self.connections, []
        self.connect(CHURN_CONNECTIONS)
        ends = [end for connection in self.connections for end in connection]
        with self.logs_on_failure():
            for end in ends:
                end.shutdown(socket.SHUT_WR)
            for end in ends:
                self.assertEqual(end.recv(1), b"")
                end.close()
        self.connections = kept

    def await_flow_count(self, name, count):
        def last_report():
            return [line for line in self.log(name) if line.endswith(" flows")][-1:]
        with self.logs_on_failure():
            wait_for(f"{name} has {count} flows", lambda: last_report() == [f"{count} flows"])

    def test_closed_flows_stay_closed_through_repeated_failovers(self):
        self.start_and_connect()
        for _ in range(FAILOVERS):
            self.churn()
            self.await_replication()
            self.kill("primary")
            self.churn()
            self.start("primary")
            while "active" not in self.log("primary"):
                self.churn()
            self.churn()
        for name in INSTANCES:
            self.await_flow_count(name, CONNECTIONS)
        self.assert_connections_work(f"after {FAILOVERS} failovers and failbacks under churn")

    def test_failover_without_replication_breaks_connections(self):
        self.start_and_connect("--no-replication")
        self.assert_connections_work("without replication, before the failover")
        self.kill("primary")
        self.await_line("backup", "active")
        old, self.connections = self.connections, []
        self.connect(len(BACKENDS))  # proves that the backup forwards
        for client, _ in old:
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 500)
            client.sendall(b"?")
        for client, _ in old:
            self.assertRaisesRegex(TimeoutError, "Connection timed out", client.recv, 1)
        print(f"without replication, after the failover: all {len(old)} connections are broken")


def run_cases_concurrently():
    """The cases spend most of their time waiting for leases."""
    cases = [subprocess.Popen([sys.executable, __file__, BALANCER, f"Balancer.{name}"], stdout=subprocess.PIPE, text=True)
             for name in unittest.defaultTestLoader.getTestCaseNames(Balancer)]
    print("".join(case.communicate()[0] for case in cases), end="")
    return any(case.returncode for case in cases)


if __name__ == "__main__":
    if os.geteuid() != 0 or libc.unshare(CLONE_NEWNET) != 0:
        skip("needs root and network namespaces")
    if len(sys.argv) == 1:
        sys.exit(run_cases_concurrently())
    resource.setrlimit(resource.RLIMIT_NOFILE, (4 * CONNECTIONS, 4 * CONNECTIONS))
    socket.setdefaulttimeout(TIMEOUT_S)
    unittest.main()
