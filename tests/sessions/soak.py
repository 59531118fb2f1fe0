#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Opens and closes sessions in the table of a pair, through a crash, a move, and a restart. See README.md."""
import argparse
import json
import os
import re
import select
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from lib.launcher import TIMEOUT_S, Launcher, wait_for  # noqa: E402
from lib.reserved_port import reserve_port  # noqa: E402

PEERS = {"a": "b", "b": "a"}
UNLIMITED_STEPS = 2**63
# Closed sessions keep their memory for an RCU grace period, and a sweep briefly holds some that are closed already.
GROWTH_FACTOR, GROWTH_MB = 1.05, 16
# The lowest speed of a fill or a sweep that is not considered a hang.
SESSIONS_PER_S_MIN = 20000


class Failure(Exception):
    pass


class Gateway:
    """One candidate, across its restarts. `status` is its latest one, and `cpu_ns` covers all of its runs."""

    def __init__(self, launcher, name, environment):
        self.launcher, self.name, self.environment = launcher, name, environment
        self.runs = self.cpu_ns = 0
        self.start()

    def start(self):
        self.runs += 1
        self.status = {"cpu_ns": 0}
        self.process = self.launcher.start(f"{self.name}.{self.runs}", self.launcher.build / "tests/sessions/sessions-gateway",
                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=self.environment)

    def ask(self, command):
        if self.process.poll() is None:
            print(command, file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], TIMEOUT_S)[0] or not (line := self.process.stdout.readline()):
            raise Failure(f"{self.name} did not answer '{command}'")
        return json.loads(line)

    def refresh(self):
        status = self.ask("status")
        self.cpu_ns += status["cpu_ns"] - self.status["cpu_ns"]
        self.status = status

    def resident_mb(self):
        """Omit the ledger and the libraries, which are files."""
        return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1]) * 1024 / 1e6

    def crash(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.stdin.close()
        if self.process.wait(TIMEOUT_S) != 0:
            raise Failure(f"{self.name} exited with {self.process.returncode}")


class Interval:
    """The measurements for one line of the report."""

    HEADER = f"{'s':>6} {'ops/s':>9} {'write gap ms':>12} {'ack gap ms':>10}  {'a: MB':>6} {'ns/op':>6}  {'b: MB':>6} {'ns/op':>6}  alarms"

    def __init__(self, gateways):
        self.gateways, self.start = gateways, time.monotonic()
        self.first_step, self.first_cpu_ns = gateways[-1].status["steps"], [gateway.cpu_ns for gateway in gateways]
        self.gaps_ns, self.alarms = {"write_gap_ns": 0, "acknowledgment_gap_ns": 0}, set()

    def record(self):
        for gateway in self.gateways:
            self.gaps_ns = {name: max(ns, gateway.status[name]) for name, ns in self.gaps_ns.items()}
            self.alarms |= {f"{gateway.name}:{alarm}" for alarm in gateway.status["alarms"].split()}

    def format(self):
        operations = 2 * (self.gateways[-1].status["steps"] - self.first_step)
        costs = "".join(f"  {gateway.resident_mb():6.0f} " + (f"{(gateway.cpu_ns - first_ns) / operations:6.0f}" if operations else "     -")
                        for gateway, first_ns in zip(self.gateways, self.first_cpu_ns))
        return (f"{operations / (time.monotonic() - self.start):9,.0f} {self.gaps_ns['write_gap_ns'] / 1e6:12,.0f} "
                f"{self.gaps_ns['acknowledgment_gap_ns'] / 1e6:10,.0f}{costs}  {' '.join(sorted(self.alarms))}")


class Soak:
    def __init__(self, launcher, options):
        self.options, self.start = options, time.monotonic()
        self.interval = self.resident_mb_max = None  # until the fill has ended
        ledger = os.memfd_create("ledger")
        addresses = {name: f"127.0.0.1:{reserve_port()}" for name in PEERS}
        shared = {**os.environ, "SESSIONS": str(options.sessions), "RATE": str(options.rate), "KEY_FILE": str(launcher.key_file()),
                  "LEDGER": f"/proc/{os.getpid()}/fd/{ledger}", "SETTING": f"state_bandwidth_limit={options.bandwidth_limit}"}
        self.gateways = [Gateway(launcher, name, {**shared, "NAME": name, "LISTEN": addresses[name], "PEER": addresses[peer]})
                         for name, peer in PEERS.items()]

    def say(self, text):
        print(f"{time.monotonic() - self.start:6.1f} {text}", flush=True)

    def observe(self):
        for gateway in self.gateways:
            gateway.refresh()
            if self.resident_mb_max and gateway.resident_mb() > self.resident_mb_max:
                raise Failure(f"{gateway.name} has grown to {gateway.resident_mb():.0f} MB: expected at most {self.resident_mb_max:.0f}")
        if self.interval:
            self.interval.record()
            if time.monotonic() >= self.interval.start + self.options.interval:
                self.say(self.interval.format())
                self.interval = Interval(self.gateways)

    def wait_for(self, what, condition):
        start = time.monotonic()
        wait_for(what, lambda: self.observe() or condition(), TIMEOUT_S + self.options.sessions / SESSIONS_PER_S_MIN)
        self.say(f"{what} after {time.monotonic() - start:.1f} s")

    def churn_until(self, share):
        while time.monotonic() < self.start + share * self.options.seconds:
            time.sleep(0.05)
            self.observe()

    def await_standby(self):
        """Wait until the standby is verified, and has acknowledged all steps so far. Return the owner and the standby."""
        self.observe()
        steps = self.gateways[-1].status["steps"]

        def find_roles():
            return [(owner, standby) for owner, standby in (self.gateways, self.gateways[::-1])
                    if owner.status["term"] and not standby.status["term"] and owner.status["safe_steps"] >= steps
                    and owner.status["copies"][standby.name] == standby.status["copies"][standby.name] == "verified"]
        self.wait_for("the standby is verified", find_roles)
        return find_roles()[0]

    def fill(self):
        owner, _ = self.await_standby()
        owner.ask(f"limit {self.options.sessions}")
        self.wait_for(f"{self.options.sessions:,} sessions are acknowledged", lambda: owner.status["safe_steps"] == self.options.sessions)
        self.say(f"{owner.name} has {owner.resident_mb():.0f} MB; the churn begins")
        self.resident_mb_max = owner.resident_mb() * GROWTH_FACTOR + GROWTH_MB
        owner.ask(f"limit {UNLIMITED_STEPS}")
        print(Interval.HEADER)
        self.start, self.interval = time.monotonic(), Interval(self.gateways)

    def crash_owner(self):
        owner, _ = self.await_standby()
        self.say(f"killing the owner, {owner.name}, and starting it again")
        owner.crash()
        owner.start()
        self.wait_for("the group has an owner", lambda: any(gateway.status["term"] for gateway in self.gateways))
        self.await_standby()

    def move_group(self):
        owner, standby = self.await_standby()
        self.say(f"moving the group to {standby.name}")

        def has_moved():
            """Repeat the request, because the owner refuses or abandons it if the host has stalled the standby."""
            if owner.status["term"]:
                owner.ask(f"move {standby.name}")
            return standby.status["term"]
        self.wait_for(f"{standby.name} is the owner", has_moved)

    def restart_standby(self):
        _, standby = self.await_standby()
        self.say(f"restarting the standby, {standby.name}")
        standby.stop()
        standby.start()
        self.await_standby()

    def verify(self):
        owner, _ = self.await_standby()
        steps = owner.ask("limit 0")
        self.interval = None
        self.await_standby()
        for gateway in self.gateways:
            if (keys := gateway.ask("verify")) != self.options.sessions:
                raise Failure(f"{gateway.name} has {keys:,} keys: expected {self.options.sessions:,}, so closed sessions have returned")
        self.say(f"passed: {steps:,} sessions were opened, none was lost, and both copies have exactly the open ones")

    def run(self):
        self.fill()
        for share, step in ((0.2, self.crash_owner), (0.5, self.move_group), (0.6, self.restart_standby), (1, self.verify)):
            self.churn_until(share)
            step()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("build", type=Path, help="build directory")
    parser.add_argument("--sessions", type=int, default=10000000, help="live sessions")
    parser.add_argument("--seconds", type=float, default=300, help="duration of the churn")
    parser.add_argument("--rate", type=int, default=500000, help="new sessions per second, if the host can keep up")
    parser.add_argument("--bandwidth-limit", default="none", help="the nodes' state_bandwidth_limit")
    parser.add_argument("--interval", type=float, default=30, help="seconds per line of the report")
    parser.add_argument("--logs", action="store_true", help="print the nodes' logs even if the test passes")
    options = parser.parse_args()
    with Launcher(options.build, signal.SIGKILL) as launcher:
        failure = None
        try:
            Soak(launcher, options).run()
        except (Failure, OSError, subprocess.TimeoutExpired) as error:
            failure = f"failed: {error}"
        for name in launcher.processes if failure or options.logs else []:
            print(f"--- the log of {name} ends with:\n{launcher.read_log(name)[-8000:]}", flush=True)
    sys.exit(failure)


if __name__ == "__main__":
    main()
