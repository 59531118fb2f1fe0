#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests starling-kube against a fake API server. Arguments: starling-kube, starling-web."""
import contextlib
import ctypes
import http.client
import http.server
import json
import os
import pathlib
import queue
import re
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest

CLONE_NEWNET = 0x40000000
KUBE, WEB = sys.argv.pop(1), sys.argv.pop(1)
ALERTS = pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging/prometheus/alerts.yml"
REFUSES, IS_SILENT, HAS_NO_ROUTE = "127.0.0.1", "192.0.2.3", "198.51.100.1"


def ip(command):
    subprocess.run(["ip", *command.split()], check=True)


def get(path):
    """Returns the status and body of a response from the controller."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 7981)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def reply_network_unreachable():
    """Acts as a router without a route for the packets that leave through eth0."""
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    out = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
    wire.bind(("far", 0x800))
    while quoted := wire.recv(40):
        checksum = -(0x300 + sum(struct.unpack("!20H", quoted))) % 0xffff
        time.sleep(0.01)  # Linux ignores an ICMP error that arrives before connect() returns.
        out.sendto(struct.pack("!BBHI", 3, 0, checksum, 0) + quoted, ("192.0.2.1", 0))


class Servers(http.server.BaseHTTPRequestHandler):
    """Both the API server and starling-web. n3 is dead, and has one pod that is ready and one that is not."""
    protocol_version = "HTTP/1.1"

    @property
    def test(self):
        return self.server.test

    def reply(self, value, status=200):
        body = value if isinstance(value, bytes) else json.dumps(value).encode()
        self.wfile.write(f"HTTP/1.1 {status} -\r\nRetry-After: 2\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)

    def do_GET(self):
        dead = [{"name": name, "status": self.test.status} for name in ("n3", "../secrets")]
        if self.path == "/v1/members/unresponsive":
            self.test.rounds.release()
            self.reply(self.test.raw_reply or {"members": dead if self.test.status == "dead" else []}, self.test.raw_status)
        elif self.path == "/v1/members/left":
            self.reply({"members": dead if self.test.status == "left" else []})
        elif self.path == "/v1/members":
            self.reply({"members": dead + [{"name": name, "status": "alive"} for name in ("n1", "n2")]})
        elif self.path == "/api/v1/namespaces/own/services/starling-local":
            self.reply({"spec": {"clusterIP": self.test.service_address, "ports": [{"port": 80}]}})
        elif self.path.startswith("/api/v1/nodes/status-"):
            self.reply({}, int(self.path[-3:]))
        elif self.path.startswith("/api/v1/nodes/"):
            address = self.test.n3 if self.path.endswith("n3") else next(self.test.third_machines, REFUSES)
            self.reply({"status": {"addresses": [{"type": "InternalIP", "address": address}],
                                   "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}})
        else:
            self.reply({"items": [{"metadata": {"namespace": "shop", "name": name, "resourceVersion": "7"},
                                   "status": {"conditions": [{"type": "Ready", "status": status}]}}
                                  for name, status in (("ready", "True"), ("unready", "False"))]})

    def do_PATCH(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.test.writes.put({"path": self.path, "body": body, "token": self.headers["Authorization"], "time": time.monotonic()})
        (account / "token").write_text("renewed\n")
        self.reply({}, self.test.statuses.pop(0) if self.test.statuses else 200)

    do_POST = do_PATCH


class Kube(unittest.TestCase):
    service_address = "127.0.0.1"
    raw_reply, raw_status = None, 200

    def setUp(self):
        """Starts servers that finish with the test, so that a request in flight cannot affect the next one."""
        for port in 443, 80:
            server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", port), Servers))
            server.test, server.daemon_threads = self, False
            if port == 443:
                server.socket = tls.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}).start()
            self.addCleanup(server.shutdown)

    def start(self, *options, dry_run=True, n3=IS_SILENT, status="dead", statuses=(), third_machines=(), token="first", prefix=()):
        options += ("--dry-run",) if dry_run else ()
        self.status = status
        self.third_machines, self.rounds = iter(third_machines), threading.Semaphore(0)
        self.n3, self.statuses, self.writes = n3, list(statuses), queue.Queue()
        (account / "token").write_text(token)
        environment = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "443", "POD_NAMESPACE": "own"}
        process = self.enterContext(subprocess.Popen([*prefix, KUBE, "--node=n1", f"--service-account-dir={account}", *options], env=environment,
                                                     stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def await_rounds(self, count):
        for _ in range(count):
            self.assertTrue(self.rounds.acquire(timeout=60))

    def test_pods_of_a_left_member_are_marked_once_its_kubelet_falls_silent(self):
        ip("address add 192.0.2.4/32 dev lo")
        self.start(dry_run=False, n3="192.0.2.4", status="left")
        self.await_rounds(6)
        self.assertTrue(self.writes.empty())
        ip("address del 192.0.2.4/32 dev lo")
        self.assertIn("/pods/ready/", self.writes.get(timeout=60)["path"])
        self.assertIn("/events", self.writes.get(timeout=60)["path"])

    def test_icmp_network_unreachable_counts_as_silence(self):
        ip("neighbor add 192.0.2.5 lladdr 02:00:00:00:00:05 dev eth0")
        threading.Thread(target=reply_network_unreachable, daemon=True).start()
        self.start(n3="192.0.2.5")
        self.writes.get(timeout=60)

    def test_a_local_routing_error_does_not_count_as_silence(self):
        ip("route add unreachable 203.0.113.1")
        self.start(n3="203.0.113.1")
        self.await_rounds(8)
        self.assertTrue(self.writes.empty())

    def test_it_reports_a_lost_service_and_recovers_at_the_new_address(self):
        self.service_address = "127.0.0.2"
        next(line for line in self.start(status="alive").stderr if "127.0.0.2" in line)
        self.assertEqual((get("/live")[0], get("/ready")[0]), (200, 503))
        self.assertIn("starling_kube_operational 0", get("/metrics")[1])
        self.rounds, self.service_address = threading.Semaphore(0), "127.0.0.1"
        self.await_rounds(2)
        self.assertEqual(get("/ready")[0], 200)
        self.assertIn("starling_kube_operational 1", get("/metrics")[1])

    def test_it_exports_the_metrics_that_the_alerts_use(self):
        self.start(status="alive").stderr.readline()
        for name in re.findall(r"starling_kube_\w+|\br\d_\w+", ALERTS.read_text(encoding="utf-8")):
            self.assertIn(name, get("/metrics")[1])

    def prune(self, name):
        """Emulates a daemon with one dead member for one scan. Returns the names that the sidecar removes."""
        path = f"{self.enterContext(tempfile.TemporaryDirectory())}/socket"
        server = self.enterContext(socket.create_server(path, family=socket.AF_UNIX))
        server.settimeout(60)
        self.start("--prune", f"--socket={path}")
        removed = []
        with server.accept()[0] as client, client.makefile() as lines:
            for request in map(json.loads, lines):
                if request["request"] == "members":
                    self.assertEqual(request["status"], "dead")
                    client.sendall(json.dumps({"name": name}).encode() + b"\n")
                elif request["request"] == "remove":
                    removed.append(request["name"])
                client.sendall(b'{"ok": true, "members": {"alive": 2, "dead": 1}}\n')
        return removed

    def test_a_dead_member_is_pruned_only_if_its_node_is_not_found(self):
        for name in "status-200", "status-403", "status-500", "status-/404":
            self.assertEqual(self.prune(name), [])
        self.assertEqual(self.prune("status-404"), ["status-404"])

    def test_retries_with_renewed_token_after_http_429(self):
        self.start(dry_run=False, statuses=[429])
        refused, repeated, event = (self.writes.get(timeout=60) for _ in range(3))
        self.assertEqual((refused["token"], repeated["token"]), ("Bearer first", "Bearer renewed"))
        self.assertGreaterEqual(repeated["time"] - refused["time"], 2)
        self.assertEqual(repeated["path"], "/api/v1/namespaces/shop/pods/ready/status")
        self.assertEqual(repeated["body"]["metadata"], {"resourceVersion": "7"})
        self.assertEqual(event["body"]["involvedObject"]["name"], "n3")

    def test_a_response_that_is_not_json_is_logged_once(self):
        self.raw_reply = b"<html>"
        process = self.start()
        self.await_rounds(3)
        process.kill()
        self.assertEqual(process.stderr.read().count("the response is not JSON"), 1)

    def test_the_reason_for_a_refusal_is_logged(self):
        self.raw_reply, self.raw_status = b"denied by\r\nthe proxy\n", 403
        self.assertIn("HTTP status 403: denied by the proxy;", next(line for line in self.start().stderr if "403" in line))

    def test_a_token_saved_on_windows_is_the_same_token(self):
        self.start(token="\ufefffirst\r\n")
        self.assertEqual(self.writes.get(timeout=60)["token"], "Bearer first")

    def test_a_long_token_is_sent_whole(self):
        self.start(token="t" * 20000)
        self.assertEqual(len(self.writes.get(timeout=60)["token"]), len("Bearer ") + 20000)

    def test_only_the_current_ca_of_the_service_account_is_trusted(self):
        other = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(f"openssl req -x509 -newkey ed25519 -nodes -keyout key -out ca.crt -subj /CN=other && openssl rehash {account}",
                       shell=True, cwd=other, check=True, capture_output=True)
        pathlib.Path(other, "token").write_text("first")
        trusting = ("unshare", "--mount", "sh", "-c", f'mount --bind {account} /etc/ssl/certs && exec "$0" "$@"')
        log = self.start(f"--service-account-dir={other}", prefix=trusting).stderr
        self.assertIn("SSL certificate", next(line for line in log if "started" not in line))
        pathlib.Path(other, "ca.crt").write_bytes((account / "ca.crt").read_bytes())
        self.await_rounds(1)

    def test_dry_run_writes_only_an_event(self):
        self.start()
        self.assertIn("would be marked", self.writes.get(timeout=60)["body"]["message"])

    def test_connection_refused_counts_as_alive(self):
        log = self.start(dry_run=False, n3=REFUSES).stderr
        self.assertIn("the host is up", next(line for line in log if "notice: n3:" in line))
        self.assertTrue(self.writes.empty())

    def test_idle_connections_do_not_block_another_client(self):
        self.start(n3=REFUSES)
        self.assertTrue(self.rounds.acquire(timeout=60))
        for source in "127.0.0.2", "127.0.0.1":  # another pod, and the kubelet's own address
            for _ in range(400):
                self.enterContext(socket.create_connection(("127.0.0.1", 7981), 60, (source, 0)))
            with socket.create_connection(("127.0.0.1", 7981), 60) as probe:
                probe.sendall(b"GET /live HTTP/1.0\r\n\r\n")
                self.assertIn(b" 200 ", probe.recv(100))

    def test_two_unresponsive_reference_nodes_are_skipped(self):
        self.start(third_machines=[IS_SILENT] * 2)
        self.writes.get(timeout=60)

    def test_unroutable_reference_nodes_are_skipped(self):
        self.start(third_machines=[HAS_NO_ROUTE])
        self.writes.get(timeout=60)

    def test_isolated_replica_limits_its_search_for_a_reference_node(self):
        self.start(dry_run=False, third_machines=[IS_SILENT] * 3)
        self.await_rounds(12)
        self.assertTrue(self.writes.empty())

    def test_a_node_without_an_address_is_named_in_the_log(self):
        log = self.start(dry_run=False, n3=None).stderr
        self.assertIn("InternalIP", next(line for line in log if " n3:" in line))

    def test_a_node_without_a_label_is_in_the_default_zone(self):
        self.start(f"--write-config={account}/conf")
        while not (account / "conf").exists() or not (text := (account / "conf").read_text()):
            time.sleep(0.05)
        self.assertIn("name = n1\nzone = default\n", text)

    def test_the_web_server_exits_on_sigterm_as_pid_1(self):
        parent = subprocess.Popen(["unshare", "--pid", "--kill-child", WEB, f"--listen={account}/web"])
        self.addCleanup(parent.kill)
        while not (account / "web").exists():
            self.assertIsNone(parent.poll())
            time.sleep(0.05)
        os.kill(int(subprocess.check_output(["pgrep", "-P", str(parent.pid)])), signal.SIGTERM)
        self.assertEqual(parent.wait(60), 0)


if os.geteuid() != 0 or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
    print("needs root and network namespaces")
    sys.exit(77)
subprocess.run(["ip", "-batch", "-"], check=True, text=True,
               input="link set lo up\nlink add eth0 up type veth peer name far\nlink set far up\naddress add 192.0.2.1/24 dev eth0\n")
with tempfile.TemporaryDirectory() as temporary:
    account = pathlib.Path(temporary)
    subprocess.run("openssl req -x509 -newkey ed25519 -nodes -keyout key -out ca.crt -subj /CN=api -addext subjectAltName=IP:127.0.0.1".split(),
                   cwd=account, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(account / "ca.crt", account / "key")
    unittest.main()
