# SPDX-License-Identifier: BSD-3-Clause
"""Test fixture: two real nodes, and starling-web attached to the first, in a private network namespace."""
import ctypes
import http.client
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

WEB = "127.0.0.1:7980"
CLONE_NEWNET = 0x40000000
PR_SET_PDEATHSIG = 1
AWAIT_SECONDS = 60  # generous, because nothing here checks speed
libc = ctypes.CDLL(None, use_errno=True)


def skip(reason):
    """77 is meson's code for a skipped test."""
    print(reason)
    sys.exit(77)


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, capture_output=True, text=True, **options).stdout


def wait_for(what, condition):
    end = time.monotonic() + AWAIT_SECONDS
    while not (found := condition()):
        assert time.monotonic() < end, f"after {AWAIT_SECONDS} s still waiting until: {what}"
        time.sleep(0.05)
    return found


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


class Cluster:
    profile = "fast"

    def __init__(self, starlingd, starling, web):
        self.programs = {"starlingd": starlingd, "starling": starling, "starling-web": web}
        self.directory = tempfile.TemporaryDirectory(prefix="starling-web-")
        self.path = pathlib.Path(self.directory.name)
        self.processes = {}

    def __enter__(self):
        enter_namespace()
        try:
            self.form()
        except BaseException:
            self.__exit__()
            raise
        return self

    def form(self):
        key = self.path / "authority"
        run(self.programs["starling"], "keygen", self.path / "keys")
        run(self.programs["starling"], "cert", "init-authority", key)
        (self.path / "groups.conf").write_text("[failover]\nvoters = n1\n[vip vip]\ncandidates = n1\nrequire_quorum = no\n")
        self.start_node(1, f"--security.authority_key_file={key}.pub", f"--authority.store=file:{self.path}/facts.json",
                        "--fast_probe.members=n2", "--bfd.peers=10.77.0.9", f"--config={self.path}/groups.conf")
        self.start_node(2, f"--security.authority_key_file={key}.pub", "--join.seeds=10.77.0.1")
        self.start("starling-web", "--socket", self.path / "n1.sock", "--allowed-host", "node.example")
        wait_for("both nodes are members", lambda: self.status_of("n2") == "alive")

    def __exit__(self, *error):
        for name, process in reversed(self.processes.items()):
            process.terminate()
            process.wait()
            print(f"{name}: {(self.path / name).with_suffix('.log').read_text(encoding='utf-8')[-2000:]}")
        self.directory.cleanup()

    def start(self, program, *arguments, name=None):
        """Starts a child process that is killed when this process exits."""
        command = [str(word) for word in (self.programs.get(program, program), *arguments)]
        with open(self.path / f"{name or program}.log", "wb") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log,
                                       preexec_fn=lambda: libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM))
        self.processes[name or program] = process

    def start_node(self, number, *options):
        keys = self.path / f"n{number}.keys"
        keys.write_bytes((self.path / "keys").read_bytes())
        keys.chmod(0o600)
        self.start("starlingd", f"--node.name=n{number}", "--cluster.name=web", f"--cluster.profile={self.profile}",
                   f"--port.device=af_packet:eth{number}", f"--port.address=10.77.0.{number}/24", f"--security.key_file={keys}",
                   f"--control.socket={self.path}/n{number}.sock", "--eal.hugepages=no", "--eal.memory=64MiB",
                   f"--authority.cache_file={self.path}/n{number}.facts", "--protocol.max_pause=200ms", *options, name=f"n{number}")

    def starling(self, *words):
        return run(self.programs["starling"], "--socket", self.path / "n1.sock", *words)

    def status_of(self, member):
        status, _, body = get("/v1/members")
        members = json.loads(body)["members"] if status == 200 else []
        return {one["name"]: one["status"] for one in members}.get(member)


def get(path, at=WEB, **fields):
    """Returns the response's status, headers, and body."""
    connection = http.client.HTTPConnection(at, timeout=AWAIT_SECONDS)
    try:
        connection.request("GET", path, headers={name.replace("_", "-"): value for name, value in fields.items()})
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()
    except ConnectionRefusedError:
        return 0, {}, ""
    finally:
        connection.close()
