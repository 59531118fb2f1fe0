# SPDX-License-Identifier: BSD-3-Clause
"""Test fixture: two real nodes, and starling-web attached to the first, in a private network namespace."""
import ctypes
import http.client
import json
import os
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from lib.launcher import TIMEOUT_S, Launcher, wait_for  # noqa: E402

WEB = "127.0.0.1:7980"
CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)


def skip(reason):
    """77 is meson's code for a skipped test."""
    print(reason)
    sys.exit(77)


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, capture_output=True, text=True, **options).stdout


def enter_namespace():
    """Enters a new namespace with the veth pair eth1 and eth2. Their ifindexes are far apart because DPDK derives the
    fanout group ID from the ifindex and PID, and two nodes must not share a group."""
    if os.geteuid() != 0 or libc.unshare(CLONE_NEWNET) != 0:
        skip("needs root and network namespaces")
    run("sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "eth1", "index", "100", "type", "veth", "peer", "name", "eth2", "index", "16484")
    for interface in ("eth1", "eth2"):
        run("ethtool", "-K", interface, "tx", "off", "gso", "off", "gro", "off")
        run("ip", "link", "set", interface, "up")


class Cluster(Launcher):
    profile = "fast"

    def __enter__(self):
        enter_namespace()
        try:
            self.form()
        except BaseException:
            self.close()
            raise
        return self

    def form(self):
        key = self.directory / "authority"
        run(self.build / "starling", "cert", "init-authority", key)
        (self.directory / "groups.conf").write_text(
            "[failover]\nvoters = n1\n[group vip]\ncandidates = n1, n2\nrequire_quorum = no\ntable = sessions\ntable_max_keys = 100\n")
        self.start_node(1, f"--security.authority_key_file={key}.pub", f"--authority.store=file:{self.directory}/facts.json",
                        "--neighbors.members=n2", "--bfd.peers=10.77.0.9", f"--config={self.directory}/groups.conf")
        self.start_node(2, f"--security.authority_key_file={key}.pub", "--join.seeds=10.77.0.1",
                        f"--config={self.directory}/groups.conf")
        self.start("web", self.build / "starling-web", "--socket", self.socket("n1"), "--allowed-host", "node.example")
        wait_for("both nodes are members", lambda: self.status_of("n2") == "alive")

    def __exit__(self, *error):
        for name in self.processes:
            print(f"{name}: {self.read_log(name)[-2000:]}")
        return super().__exit__(*error)

    def start_node(self, number, *options):
        self.start_daemon(f"n{number}", f"--node.name=n{number}", "--cluster.name=web", f"--cluster.profile={self.profile}",
                          f"--port.device=af_packet:eth{number}", f"--port.address=10.77.0.{number}/24", "--eal.memory=64MiB",
                          f"--authority.cache_file={self.directory}/n{number}.facts", "--protocol.max_pause=200ms", *options)

    def starling(self, *words):
        return self.run_cli("n1", *words)

    def status_of(self, member):
        status, _, body = get("/v1/members")
        members = json.loads(body)["members"] if status == 200 else []
        return {one["name"]: one["status"] for one in members}.get(member)


def get(path, at=WEB, **fields):
    """Returns the response's status, headers, and body."""
    connection = http.client.HTTPConnection(at, timeout=TIMEOUT_S)
    try:
        connection.request("GET", path, headers={name.replace("_", "-"): value for name, value in fields.items()})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()
    except ConnectionRefusedError:
        return 0, {}, ""
    finally:
        connection.close()
