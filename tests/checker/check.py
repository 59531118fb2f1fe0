#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the replication of keys and tables from the outside, under random faults. See README.md."""
import argparse
import collections
import contextlib
import functools
import multiprocessing
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from time import monotonic, sleep

from cluster import MODES, TIMEOUT_S, Cluster, Crash, wait_until
from faults import FAULTS, Faults
from key_rules import check_member_changes, check_table_changes, find_unsettled
from table_rules import TableOracle
from takeover_rules import calm_s, check_takeovers
from workload import Workload

EXIT_SKIPPED = 77
STEP_S = 0.04
SHOWN_PER_RULE = 20


class Report:
    def __init__(self):
        self.notes, self.violations, self.totals = [], collections.defaultdict(list), collections.Counter()

    def note(self, text):
        self.notes.append((monotonic(), text))

    def violate(self, rule, text, time=None):
        self.violations[rule].append((time or monotonic(), f"VIOLATION {rule}: {text}"))

    def save(self, cluster, seed):
        """Keep the logs, histories, and schedule, and return their directory."""
        directory = Path(tempfile.mkdtemp(prefix=f"starling-checker-{seed}-"))
        shutil.copytree(cluster.directory, directory, dirs_exist_ok=True)
        entries = self.notes + [entry for entries in self.violations.values() for entry in sorted(entries)[:SHOWN_PER_RULE]]
        (directory / "schedule").write_text("".join(f"{time:.3f} {text}\n" for time, text in sorted(entries)))
        return directory


def play_round(workload, faults, options):
    """Write during a planned handover, and then under faults. The writes stop first, so that only repair makes the copies converge."""
    random, start = workload.random, monotonic()
    planned = [fault for fault in ("move", "leave") if fault in options.faults]
    mean_interval_s, next_fault = random.choice([0.5, 1.2]), start + calm_s(workload.cluster)
    while (now := monotonic()) < start + options.seconds:
        workload.step()
        if now > next_fault and planned:
            faults.inject(random.choice(planned), targets_owner=True)
            planned, next_fault = [], now + 1
        elif now > next_fault:
            faults.inject(random.choice(options.faults), targets_owner=random.random() < 0.3)
            next_fault = now + random.expovariate(1 / mean_interval_s)
        faults.run_due()
        sleep(STEP_S)
    while faults.pending:
        workload.owners()
        faults.run_due()
        sleep(STEP_S)


def settle(cluster, workload, report, timeout_s):
    report.note("no fault is active")
    if not wait_until(lambda: not any(find_unsettled(cluster, workload)), timeout_s, 0.5):
        for rule, text in find_unsettled(cluster, workload):
            report.violate(rule, text)


def play(cluster, report, options):
    for name in cluster.names:
        cluster.start_member(name)
    workload = Workload(cluster, report)
    faults = Faults(cluster, workload, report)
    oracle = TableOracle(cluster, workload, report)
    settle(cluster, workload, report, options.timeout)
    if cluster.mode == "large":
        workload.fill_table()
        settle(cluster, workload, report, options.timeout)
    for _ in range(options.rounds):
        if not report.violations:
            play_round(workload, faults, options)
            settle(cluster, workload, report, options.timeout)
        if not report.violations:
            oracle.check()
    check_member_changes(cluster, report)
    check_table_changes(cluster, workload, report)
    check_takeovers(cluster, workload, faults.disturbances, report)


def run_seed(options, seed):
    """Print the result, and return whether the seed passed."""
    report = Report()
    with Cluster(options.build, seed, options.mode) as cluster:
        try:
            play(cluster, report, options)
        except Crash as crash:
            report.violate("crash", crash)
        totals = ", ".join(f"{count} {what}" for what, count in sorted(report.totals.items()))
        lines = [f"seed {seed} ({cluster}) {'FAILED' if report.violations else 'passed'}: {totals}"]
        lines += [f"    {min(entries)[1]} ({len(entries)} in all)" for entries in report.violations.values()]
        if report.violations:
            lines.append(f"    schedule, logs, and histories: {report.save(cluster, seed)}")
    print("\n".join(lines), flush=True)
    return not report.violations


def can_create_namespaces():
    with contextlib.suppress(FileNotFoundError):
        return subprocess.run(["unshare", "--net", "nft", "list", "ruleset"], capture_output=True).returncode == 0
    return False


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("build", help="the build directory")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="the number of seeds")
    parser.add_argument("--jobs", type=int, default=3, help="the number of seeds that run at once")
    parser.add_argument("--rounds", type=int, default=2, help="the number of rounds per seed")
    parser.add_argument("--seconds", type=float, default=15, help="how long each round writes")
    parser.add_argument("--timeout", type=float, default=TIMEOUT_S, help="seconds to converge after a round")
    parser.add_argument("--mode", choices=MODES, help="overrides the seed's mode")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS, metavar="FAULT", help="the faults to choose from")
    options = parser.parse_args()
    if not can_create_namespaces():
        print("the checker needs nftables, and root with permission to create namespaces")
        return EXIT_SKIPPED
    with multiprocessing.Pool(options.jobs, maxtasksperchild=1) as pool:
        results = pool.map(functools.partial(run_seed, options), range(options.seed, options.seed + options.seeds), chunksize=1)
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
