#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests `starling-demo` and `starlingd --check` as an unprivileged user. Arguments: the programs."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from lib.reserved_port import reserve_port

PROGRAMS = sys.argv[1:]
EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging/starlingd.conf.example"
PAGE = EXAMPLE.parents[2] / "docs/quickstart.md"
POLLED = "--port.device=af_packet:no-such-card --port.address=192.0.2.9/24"
OWNER = "[node]\nname = a\n[failover]\nvoters = a, b, c\n[group vip]\ncandidates = a, b\n"
UID = 60000 + os.getpid() % 5000  # a concurrent run must not count this one's files as its leftovers
LONE_NODE = ("RUNTIME_DIRECTORY=$PWD STATE_DIRECTORY=$PWD exec ./starlingd -c /dev/null --cluster.name=c --node.name=n "
             "--port.address=127.0.0.1/8 --encryption=off --control.socket=$PWD/control")
AS_USER = {"user": UID, "group": UID, "extra_groups": []} if os.geteuid() == 0 else {}


def processes_with(text):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            found += [path.parent.name] if text.encode() in path.read_bytes() else []
        except OSError:
            pass
    return found


def wording(text):
    """Returns the demo's instructions without the directory name, ports, and PIDs."""
    return re.sub(r"starling-demo\.\w+|\d+", "", text[text.index("Three nodes are running"):])


class GettingStarted(unittest.TestCase):
    def setUp(self):
        self.home = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.home)
        for program in PROGRAMS:
            shutil.copy(program, self.home)
        if AS_USER:
            os.chown(self.home, UID, UID)

    def sh(self, command):
        return subprocess.run(["bash", "-c", command], cwd=self.home, capture_output=True, text=True, **AS_USER)

    def eventually(self, holds):
        end = time.monotonic() + 30
        while not holds():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.05)

    def read_until(self, demo, pattern):
        text = ""
        while not re.search(pattern, text):
            line = demo.stdout.readline()
            self.assertTrue(line, text)
            text += line
        return text

    def test_suggested_commands_work_and_ctrl_c_cleans_up(self):
        with subprocess.Popen(["env", "--default-signal", "./starling-demo"], cwd=self.home, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, umask=0o777, text=True, start_new_session=True, **AS_USER) as demo:
            try:
                text = self.read_until(demo, "Ctrl-C")
                directory = re.search(r"/tmp/starling-demo\.\w+", text)[0]
                for line in wording(PAGE.read_text(encoding="utf-8")).partition("```")[0].splitlines():
                    self.assertIn(line, wording(text.replace(self.home + "/", "")))
                steps = dict(re.findall(r"^  (\w.*?)  +(.*)$", text, re.M))
                self.assertEqual(self.sh(steps["list the members"] + " --names").stdout, "node1\nnode2\nnode3\n")
                self.assertEqual(self.sh(steps["share a value"]).returncode, 0)
                self.eventually(lambda: self.sh(steps["read it elsewhere"]).stdout.strip() == "blue")
                browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                with browser.open(steps["open the web UI"] + "v1/info") as response:
                    self.assertNotIn("loopback", json.dumps(json.load(response)))
                self.sh(steps["crash node3"])
                self.read_until(demo, r"dead +node3")
                self.sh("kill -9 " + " ".join(processes_with(f"{directory}/node1.conf")))
                self.read_until(demo, "node1 restarted")
                self.eventually(lambda: "node3" in self.sh(steps["list the members"] + " --up --names").stdout)
                self.eventually(lambda: processes_with(f"{directory}/node1.sock\0events"))
            finally:
                os.killpg(demo.pid, signal.SIGINT)
            self.assertEqual(demo.wait(), 0)
            self.assertEqual(demo.stderr.read(), "")
        self.eventually(lambda: not processes_with(directory))
        self.assertFalse(os.path.exists(directory))
        if AS_USER:
            self.assertEqual(self.sh(f"find /tmp /run /dev/shm -maxdepth 2 -uid {UID} -newer {self.home}").stdout, "")

    def check(self, more="", flags=""):
        text = EXAMPLE.read_text().replace("/var/lib/starling", self.home)
        pathlib.Path(self.home, "conf").write_text(text + more)
        done = self.sh(f"./starlingd --check --config conf {flags}")
        return done.returncode, done.stdout + done.stderr

    def test_check_accepts_the_example_once_its_key_is_there(self):
        status, output = self.check()
        self.assertEqual(status, 2)
        self.assertIn("starling keygen", output)
        self.sh("./starling keygen keys")
        status, output = self.check()
        self.assertEqual(status, 0)
        self.assertIn("conf: the configuration is valid", output)

    def test_check_reports_startup_errors(self):
        self.sh("./starling keygen keys")
        for more, flags, cause in (("origin = owner\n", "", "starlingd --list-options"),
                                   ("user = no-such-user\n", "", "no-such-user"),
                                   ("signing = on\nnode_key_file = /no/such/key\n", "", "/no/such/key"),
                                   ("", "--port.device=af_packet:eth0 --port.address=127.0.0.1/8", "loopback"),
                                   ("", "--print-config --all", "unknown flag --all")):
            status, output = self.check(more, flags)
            self.assertEqual(status, 2, output)
            self.assertIn(cause, output)

    def test_check_reads_the_files_users_and_groups_of_every_section(self):
        self.sh("./starling keygen keys; ./starling cert init-authority ca; touch unread; chmod 0 unread")
        self.sh("echo text | iconv -t utf-16 > wide")
        store = "--security.authority_key_file=./ca.pub --authority.store=https://127.0.0.1:1"
        for more, flags, cause in (
                ("", "--security.authority_key_file=/no/such/file", "/no/such/file"),
                ("", "--security.key_file=./unread", "run as root"),
                ("", f"{store} --authority.ca_file=/no/such/file", "/no/such/file"),
                ("", f"{store} --authority.ca_file=./wide", "UTF-8"),
                ("", "--security.authority_key_file=/proc/self/mem", "/proc/self/mem"),
                (f"[check c]\nhttp = https://a\nca_file = {self.home}/wide\n", "", "UTF-8"),
                ("[bfd]\npeers = 192.0.2.2\nauth = sha1\npassword_file = /no/such/file\n", POLLED, "/no/such/file"),
                (OWNER + "[check c]\ncommand = true\nuser = no-such-user\n", "", "no user 'no-such-user'"),
                ("", "--control.group=no-such-group", "no group"),
                ("", "--control.admin_group=no-such-group", "no group"),
                ("", "--control.socket=/no/such/socket", "cannot create its directory"),
                ("", f"--control.socket={self.home}/conf", "not a socket"),
                ("", "--max_members=1000000 --memory=64MiB", "is not enough")):
            with self.subTest(more + flags):
                status, output = self.check(more, flags)
                self.assertEqual(status, 2, output)
                self.assertIn(cause, output)

    def test_check_reports_host_problems_and_fails_only_on_fatal_ones(self):
        self.sh("./starling keygen keys")
        for more, flags, expected, cause in (
                ("", POLLED, 1, "no interface no-such-card"),
                ("", "--workers.cpus=1023", 1, "CPU 1023"),
                ("", "--port.device=udp:no-such-card", 1, "an interface 'no-such-card'"),
                ("", "--port.address=203.0.113.77/24", 0, "would wait"),
                ("", "--port.address=127.0.0.1/8 --port.b.device=udp:no-such-card", 0, "no-such-card"),
                (OWNER + "address = 192.0.2.100/24\ninterface = no-such-card\n", "", 0, "no-such-card"),
                ("", "--security.key_file=credential", 0, "not checked")):
            with self.subTest(more + flags):
                status, output = self.check(more, flags)
                self.assertEqual(status, expected, output)
                self.assertIn(cause, output)
                self.assertIn("the configuration is valid", output)

    def test_udp_port_in_use_exits_with_4(self):
        with socket.socket(type=socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.1", 0))
            done = self.sh(f"{LONE_NODE} --udp_port={other.getsockname()[1]}")
        self.assertEqual(done.returncode, 4, done.stderr)
        self.assertIn("in use by another process", done.stderr)

    def test_udp_node_logs_no_dpdk_details(self):
        log = self.sh(f"{LONE_NODE} --udp_port={reserve_port()} & "
                      "while kill -0 $! && ! ./starling --socket control leave; do sleep 0.1; done; wait").stderr
        self.assertIn("is up on udp\n", log)
        self.assertNotIn("hugepages are free", log)

    def test_print_config_has_each_section_once(self):
        sections = re.findall(r"^\[.*", self.sh("./starlingd --print-config").stdout, re.M)
        self.assertEqual(sorted(sections), sorted(set(sections) | {"[security]"}))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
