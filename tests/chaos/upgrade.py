#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Upgrades the six daemons of the chaos test one at a time under load, and then rolls them back. See README.md."""
import argparse
import contextlib
import itertools
import json
import os
import shutil
import signal
import sys
import time
from pathlib import Path

from chaos import STRICT_CONVERGENCE_S, Run, prepare_process
from lab import shell, wait_until
from topology import DAEMONS, ROUTER, VIPS

MAX_VIP_GAP_S = 0.1
LOAD_S = 2  # how long the workload runs before and after each restart
UNREADABLE = ("WIRE_", "RECORD_MALFORMED")  # prefixes of the drop reasons for packets that a node cannot parse


class Upgrade:
    def __init__(self, run, directory):
        self.run = run
        self.directory = directory
        self.failures = []

    def expect(self, condition, text):
        print(f"{'ok' if condition else 'FAILED'}: {text}", flush=True)
        if not condition:
            self.failures.append(text)

    def replace(self, node, program):
        """Follow docs/upgrades.md for one node, and return whether the cluster converges."""
        self.run.history.record("round", plan=f"restart {node.name} as {program}")
        with self.run.workload.running():
            time.sleep(LOAD_S)
            self.check_drops(node)
            node.stop_signal = signal.SIGUSR2  # a planned restart, as in a package upgrade
            with self.run.injector.stopped("stop", node.name, graceful=True):
                node.program, node.stop_signal = program, signal.SIGTERM
            self.run.injector.retry(node.name, "health --check", lambda: node.cli("health --check").returncode == 0)
            time.sleep(LOAD_S)
        return self.run.converge(STRICT_CONVERGENCE_S)

    def check_drops(self, node):
        drops = [item["value"] for item in node.items("stats")
                 if item["name"] == "drops.count" and item["item"].startswith(UNREADABLE)]
        self.expect(drops and not any(drops), f"{node.name} received {sum(drops)} packets that it could not parse")

    def check_extensions(self, node):
        """Confirm that the synthetic version uses its extensions. Real versions reject this request."""
        if node.request("later")[1].get("error") != "EBADRQC":
            self.expect(wait_until(lambda: all(node.request("later")[1][counter] for counter in ("notes", "echoes"))),
                        f"{node.name} uses the new record, claim field, and request")

    @contextlib.contextmanager
    def vip_client(self, name):
        """Ping as an ordinary client, so that the gap includes the time to update its ARP cache."""
        log = self.directory / f"{name}.log"
        log.write_text("")
        client = self.run.lab.spawn(ROUTER, name, [sys.executable, "-B", Path(__file__).with_name("vip_client.py"),
                                                   VIPS[name].address])
        if not wait_until(log.read_text):
            raise RuntimeError(f"{name} does not reply to pings")
        yield
        ended = time.monotonic()
        client.kill()
        client.wait()
        times = map(float, log.read_text().split())
        gap_s = max(after - before for before, after in itertools.pairwise([*times, ended]))
        self.expect(gap_s <= MAX_VIP_GAP_S, f"the longest gap between replies from {name} was {1000 * gap_s:.0f} ms")

    @contextlib.contextmanager
    def bfd_peer(self):
        """Ask the router, because a node cannot see its session fail while it restarts."""
        def count_downs():
            return json.loads(shell("vtysh -d bfdd -c 'show bfd peers counters json'").stdout)[0]["session-down"]

        before = count_downs()
        yield
        downs = count_downs() - before
        self.expect(downs == 0, f"the router's BFD session went down {downs} times")

    def roll(self, new_program):
        daemons = [self.run.nodes[name] for name in DAEMONS]
        for program in new_program, daemons[0].program:
            if not all(self.replace(node, program) for node in daemons):
                return
            for node in daemons:
                self.check_extensions(node)
        for node in daemons:
            self.check_drops(node)

    def play(self, new_program):
        if self.run.start():
            with self.vip_client("vipa"), self.vip_client("vipb"), self.bfd_peer():
                self.roll(new_program)
        self.run.stop()
        with open(self.directory / "history.jsonl") as history:
            events = [record["type"] for record in map(json.loads, history) if record["kind"] == "event"]
        self.expect("dead" not in events,
                    ", ".join(f"{events.count(kind)} {kind} events" for kind in ("dead", "suspect", "group-acquired")))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory of the older version")
    parser.add_argument("daemon", type=Path, help="the starlingd program of the newer version")
    parser.add_argument("--unsigned", action="store_true", help="run without signing")
    parser.add_argument("--out", type=Path, help="where to keep the history and logs (default: keep them only on failure)")
    args = parser.parse_args()
    directory = prepare_process(args.out, strict=True)
    # The synthetic daemon has no `starling` in its own directory, and needs one to run hooks.
    os.environ["PATH"] = f"{args.build.resolve()}:{os.environ['PATH']}"
    run = Run(args.build.resolve(), directory, seed=0, strict=True, signing=not args.unsigned)
    upgrade = Upgrade(run, directory)
    upgrade.play(args.daemon.resolve())
    upgrade.expect(run.checker.report() == 0, f"the rules of the chaos test, at a load average of {os.getloadavg()[0]:.1f}")
    if upgrade.failures:
        return "FAILED: " + "; ".join(upgrade.failures)
    if not args.out:
        shutil.rmtree(directory)
    return 0


if __name__ == "__main__":
    sys.exit(main())
