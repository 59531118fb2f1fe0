# SPDX-License-Identifier: BSD-3-Clause
"""The members as processes, their credentials, and their network: the loopback interface of a private namespace."""
import collections
import ctypes
import os
import random
import re
import select
import signal
import subprocess
import sys
from pathlib import Path
from time import monotonic

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from lib.launcher import TIMEOUT_S, Launcher, wait_until  # noqa: E402, F401 (the other modules import these from here)

CLONE_NEWNET = 0x40000000
DAY_S = 86400
CHURN_MEMBER_KEYS = 400
TABLE_KEYS = {"churn": 256, "large": 20000}  # by mode; the others have the default quota
LEASES_MS = [1000, 300, 4000, 100, 2000]
MODES = {
    "default": [],
    "churn": ["max_kv_keys=2048", f"max_kv_member_keys={CHURN_MEMBER_KEYS}"],
    "backlog": ["max_kv_keys=8192", "state_bandwidth_limit=100KB"],
    "gossip": ["max_kv_keys=8192", "state_bandwidth_limit=shared", "gossip_fanout=2", "bandwidth_limit=1MB"],
    "large": ["max_kv_keys=8192", "state_bandwidth_limit=500KB"],
}

Status = collections.namedtuple("Status", "id is_synchronized table_id term version acknowledged dropped_keys copies")
Record = collections.namedtuple("Record", "time kind writer_id key value")


class Crash(Exception):
    pass


def address(name):
    return f"127.0.1.{ord(name) - ord('a') + 1}"


def drop_packets(matches):
    """Replace all faults of the network with a list of nftables matches."""
    rules = "".join(f"{match} drop\n" for match in matches)
    script = f"flush ruleset\ntable ip checker {{\nchain faults {{\ntype filter hook input priority 0\n{rules}}}\n}}\n"
    subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True)


class Process:
    """One run of a member. `writer` is for the workload, and `end` is when it was killed or asked to leave."""

    def __init__(self, cluster, name, number):
        self.cluster, self.name, self.number, self.label = cluster, name, number, f"{name}.{number}"
        self.start, self.end, self.is_paused, self.has_left, self.writer = monotonic(), None, False, False, None
        self.history_path, self.records, self.parsed_bytes = cluster.directory / f"{self.label}.history", [], 0
        self.popen = cluster.start(self.label, cluster.build / "tests/checker/checker-agent", "max_members=256", *MODES[cluster.mode],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                   env={**cluster.environments[name], "HISTORY": self.history_path})
        self.id = self.status().id

    def crash(self, what):
        return Crash(f"{self.label} {what}; its log ends with:\n{self.cluster.read_log(self.label)[-500:]}")

    def call(self, *words):
        try:
            os.write(self.popen.stdin.fileno(), f"{' '.join(map(str, words))}\n".encode())
        except BrokenPipeError:
            pass  # the reply is then empty
        if not select.select([self.popen.stdout], [], [], TIMEOUT_S)[0]:
            raise self.crash(f"did not answer '{words[0]}'")
        if not (reply := self.popen.stdout.readline()):
            raise self.crash(f"exited with {self.popen.wait()}")
        return reply.split()

    def status(self):
        fields = list(map(int, self.call("status")))
        return Status(*fields[:7], dict(zip(self.cluster.candidates, fields[7:])))

    def dump(self, writer_id):
        return dict(pair.split("=") for pair in self.call("dump", writer_id))

    def history(self):
        """Return the complete records so far: the subscription's changes, the lease's deadlines, and stalls."""
        with open(self.history_path, "rb") as file:
            file.seek(self.parsed_bytes)
            *lines, _ = file.read().decode().split("\n")
        for line in lines:
            self.parsed_bytes += len(line) + 1
            time, *fields = line.split(" ")
            self.records.append(Record(float(time), *fields))
        return self.records


class Cluster(Launcher):
    """Moves this process into a new network namespace. The seed selects the configuration, and consecutive seeds differ most."""

    def __init__(self, build, seed, mode=None):
        super().__init__(build, signal.SIGKILL)
        self.random = random.Random(seed)
        self.mode = mode or list(MODES)[seed // 2 % len(MODES)]
        self.is_signed, self.has_quorum = seed % 2 == 1, seed % 3 != 0
        self.lease_ms = LEASES_MS[seed // 7 % len(LEASES_MS)]
        self.names = "abcde"[:self.random.randint(3, 5)]
        self.candidates = self.names[:self.random.randint(2, 3)]
        self.runs = []  # every Process, in the order of their starts
        self.has_stepped_clocks = False
        self.members = {}  # the latest Process of each name
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            raise OSError("cannot create a network namespace")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        if self.is_signed:
            self.run_cert("init-authority", "ca.key")
        self.environments = {name: self.create_environment(name) for name in self.names}

    def __str__(self):
        return (f"{self.mode}, {'signed' if self.is_signed else 'unsigned'}, {len(self.names)} members, "
                f"{len(self.candidates)} candidates, {'quorum' if self.has_quorum else 'no quorum'}, lease {self.lease_ms} ms")

    def set_clock(self, name, offset_s):
        """Return the environment of a process that has this clock."""
        (path := self.directory / f"{name}.clock").touch()
        with open(path, "r+b") as file:
            file.write(offset_s.to_bytes(8, sys.byteorder, signed=True))
        return {**os.environ, "LD_PRELOAD": self.build / "tests/chaos/libclock_step.so", "CLOCK_STEP": path}

    def run_cert(self, *words):
        """Certificates are backdated, so that they are valid for a member whose clock is set back."""
        return subprocess.check_output([self.build / "starling", "cert", *words], cwd=self.directory, text=True,
                                       env=self.set_clock("authority", -DAY_S))

    def create_environment(self, name):
        environment = {
            **self.set_clock(name, 0), "NAME": name, "LISTEN": f"{address(name)}:7947", "KEY_FILE": self.key_file(),
            "SEEDS": " ".join(map(address, self.names)), "CANDIDATES": self.candidates, "QUORUM": str(int(self.has_quorum)),
            "VOTERS": self.names[:3] if self.has_quorum else self.candidates,
            "TABLE_KEYS": str(TABLE_KEYS.get(self.mode, 0)), "LEASE_MS": str(self.lease_ms),
        }
        if self.is_signed:
            public_key = re.search("[0-9a-f]{64}", self.run_cert("keygen", f"{name}.key"))[0]
            self.run_cert("sign", f"{name}.cert", "--authority", "ca.key", "--cluster", "checker", "--name", name, "--key", public_key)
            for variable, file in ("NODE_KEY", f"{name}.key"), ("CERTIFICATE", f"{name}.cert"), ("AUTHORITY_KEY", "ca.key.pub"):
                environment[variable] = (self.directory / file).read_text()
        return environment

    def start_member(self, name):
        self.members[name] = Process(self, name, sum(run.name == name for run in self.runs) + 1)
        self.runs.append(self.members[name])

    def available(self):
        return [member for member in self.members.values() if member.end is None and not member.is_paused]
