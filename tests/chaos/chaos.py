#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a real cluster with all features enabled, injects faults, and checks the recorded history. See README.md."""
import argparse
import contextlib
import itertools
import os
import shutil
import sys
import tempfile
import threading
import time
import traceback
from pathlib import Path

from checker import Checker
from faults import SABOTAGE_VIOLATIONS, Injector
from history import History
from lab import PROGRAMS, TIMEOUT_S, Lab, enter_namespaces, missing_prerequisite, run_parallel, wait_until
from nodes import Agent, Daemon
from observers import start_observers
from plan import FIXED_PLAN, Step, format_round, parse_plan, random_plan, soak_plan
from topology import AGENT, DAEMONS, NODES, SEEDS, SOAK_NODE, TOPOLOGIES, TOPOLOGY, TOPOLOGY_NAME, VOTER_SETS, select_topology
from workload import Workload

EXIT_HARNESS_ERROR = 2
EXIT_SKIPPED = 77
STRICT_CONVERGENCE_S = 45
DOCTOR_WINDOW_S = 30  # doctor reports recent packet loss, so it runs this long after the last fault
STRICT_NICENESS = -10


class Run:
    def __init__(self, build, directory, seed, strict, signing=TOPOLOGY.signing):
        self.strict = strict
        self.checker = Checker()
        self.history = History(directory / "history.jsonl", self.checker)
        voters = VOTER_SETS[seed % len(VOTER_SETS)]
        self.history.record("setup", topology=TOPOLOGY_NAME, seed=seed, strict=strict, voters=voters, unix_time=time.time())
        self.lab = lab = Lab(build, directory, signing)
        self.nodes = {name: Daemon(name, lab, self.history, voters) for name in DAEMONS}
        if AGENT in NODES:
            self.nodes[AGENT] = Agent(AGENT, lab, self.history)
        self.injector = Injector(lab, self.nodes, self.history)
        self.workload = Workload(lab, self.nodes, self.history, seed)

    def start(self):
        with self.injector.declared("startup", NODES):
            # The seeds start first, as in production, so each becomes the other's first saved member.
            for names in SEEDS, set(NODES) - set(SEEDS):
                run_parallel(lambda name: self.nodes[name].start(), names)
            start_observers(self.history, self.nodes)
            return self.converge(TIMEOUT_S)

    def converge(self, timeout_s, final=False):
        """Wait until the convergence rules hold, and return whether they do."""
        def check_snapshot():
            self.history.record("snapshot", final=final, nodes={name: node.snapshot() for name, node in self.nodes.items()})
            return self.checker.has_converged()

        wait_until(check_snapshot, timeout_s, interval_s=1)
        failures = self.checker.convergence_failures()
        self.history.record("verdict")
        for node in self.nodes.values():
            node.record_usage()
        return not failures

    def play_round(self, steps):
        self.history.record("round", plan=format_round(steps))
        with self.workload.running():
            run_parallel(self.injector.inject, steps)
            time.sleep(1)  # also write to nodes that have just recovered
        return self.converge(STRICT_CONVERGENCE_S if self.strict else TIMEOUT_S)

    def check_diagnostics(self):
        time.sleep(DOCTOR_WINDOW_S)
        self.converge(TIMEOUT_S, final=True)
        for name in DAEMONS:
            self.nodes[name].record("doctor", output=self.nodes[name].cli("doctor").stdout)

    def play(self, rounds, soak=False):
        """Stop at the first round from which the cluster does not recover, because later ones would only repeat that."""
        recovered = self.start() and all(self.play_round(steps) for steps in rounds)
        if recovered and soak:
            self.nodes[SOAK_NODE].record("soak")
        if recovered and self.strict:
            self.check_diagnostics()
        self.stop()

    def stop(self):
        with self.injector.declared("shutdown", NODES):
            run_parallel(lambda node: node.stop(graceful=True), self.nodes.values())
        self.history.close()


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("--seed", type=int, help="run random faults instead of the fixed plan, and enforce the timing rules")
    parser.add_argument("--topology", choices=TOPOLOGIES, default="full", help="the cluster to run (default: full)")
    parser.add_argument("--seconds", type=int, default=300, help="how long to start new random rounds (default: 300)")
    parser.add_argument("--max-faults", type=int, default=4, help="maximum number of faults per random round (default: 4)")
    parser.add_argument("--soak", action="store_true",
                        help=f"with --seed: never restart {SOAK_NODE}, and check that its memory and descriptors level off")
    parser.add_argument("--plan", help="run these rounds: 'START SECONDS FAULT ARGUMENT...; ... / ...'")
    parser.add_argument("--sabotage", action="store_true", help="damage the cluster, and pass only if the checker notices")
    parser.add_argument("--out", type=Path,
                        help="where to keep the history and logs (default: keep them only on failure or with --soak)")
    args = parser.parse_args()
    select_topology(args.topology)
    if args.topology != "full" and (args.seed is None or args.soak or args.sabotage):
        parser.error(f"--topology {args.topology} requires --seed, and does not support --soak or --sabotage")
    if args.soak and args.seed is None:
        parser.error("--soak requires --seed")
    try:
        args.rounds = parse_plan(args.plan or FIXED_PLAN) if args.plan or args.seed is None else None
    except ValueError as error:
        parser.error(str(error))
    return args


def select_rounds(args):
    if args.sabotage:
        return [[Step(0, 5, "sabotage", [])]]
    if args.rounds:
        return args.rounds
    deadline = time.monotonic() + args.seconds
    plan = soak_plan if args.soak else random_plan
    return itertools.takewhile(lambda _: time.monotonic() < deadline, plan(args.seed, args.max_faults))


def abort(error):
    """End the run on an exception in any thread, because a dead observer would make it pass unchecked."""
    traceback.print_exception(error)
    os._exit(EXIT_HARNESS_ERROR)


def prepare_process(out, strict):
    """Enter private namespaces, and return the directory for the history and logs."""
    if missing := missing_prerequisite(PROGRAMS):
        print(f"the chaos test needs {missing}")
        sys.exit(EXIT_SKIPPED)
    enter_namespaces()
    os.umask(0o022)
    threading.excepthook = lambda failure: abort(failure.exc_value)
    sys.excepthook = lambda _type, error, _traceback: abort(error)
    directory = out or Path(tempfile.mkdtemp(prefix="starling-chaos-"))
    directory.mkdir(parents=True, exist_ok=True)
    print(f"history and logs: {directory}", flush=True)
    if strict:
        with contextlib.suppress(PermissionError):
            os.nice(STRICT_NICENESS)
    return directory


def main():
    args = parse_arguments()
    strict = args.seed is not None or args.sabotage
    directory = prepare_process(args.out, strict)
    run = Run(args.build.resolve(), directory, args.seed or 0, strict)
    run.play(select_rounds(args), args.soak)
    status = run.checker.report()
    if args.sabotage:
        missed = SABOTAGE_VIOLATIONS - run.checker.failed_rules()
        print(f"the checker missed the sabotage: {sorted(missed)}" if missed else "the checker detected the sabotage")
        status = 1 if missed else 0
    if status == 0 and not args.out and not args.soak:
        shutil.rmtree(directory)
    return status


if __name__ == "__main__":
    sys.exit(main())
