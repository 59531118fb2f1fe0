#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a pair and keepalived through generated network faults, and fails if a client fares worse with the pair. See README.md."""
import argparse
import collections
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pairs import KEEPALIVED_COMPARISON, POLL_MODE_COMPARISON
from lab import UNSHARE, missing_prerequisite
from rows import all_trials
from verdict import Result, compare, median

EXIT_HARNESS_ERROR = 2
EXIT_SKIPPED = 77
JOBS_PER_CPU = 12  # a lab mostly waits, but an overloaded machine produces false losses
START_INTERVAL_S = 0.25  # starting a lab takes most of its CPU time
NICENESS = -10
REPEATS = [2, 2]  # further runs of a trial, for as long as the medians of one of its rows lose

QUICK_TRIALS = [
    "ipv4/one/plain/owner-both-ip+heal",  # ARP is no proof of service
    "ipv4/one/track/owner-in-frames+heal",  # a deaf owner stops
    "ipv4/one/plain/both-both-icmp+heal",  # two owners keep quiet
    "ipv4/one/track/standby-off+gateway-silent",  # a lone survivor keeps serving
    "ipv6/one/plain/owner-both-acl+heal",
    "ipv6/one/track/both-both-hb+owner-off",
]


class Matrix:
    def __init__(self, build, directory, jobs, programs):
        self.programs = programs
        self.build = build
        self.directory = directory
        self.jobs = jobs
        self.starting = threading.Lock()
        self.runs = collections.defaultdict(list)  # the results of each row and program

    def run_lab(self, trial, program):
        with self.starting:
            time.sleep(START_INTERVAL_S)
        parent = self.directory / str(trial).replace("/", "_")
        parent.mkdir(exist_ok=True)
        logs = Path(tempfile.mkdtemp(prefix=f"{program}-", dir=parent))
        command = ["setpriv", "--pdeathsig=KILL", *UNSHARE, sys.executable, "-B", Path(__file__).with_name("trial.py")]
        with open(logs / "client.log", "w") as log:
            process = subprocess.run([*command, self.build, program, str(trial), logs], stdout=subprocess.PIPE, stderr=log)
        if process.returncode != 0:
            raise RuntimeError(f"the lab in {logs} failed:\n{(logs / 'client.log').read_text()}")
        for row, values in zip(trial.rows, json.loads(process.stdout), strict=True):
            self.runs[row, program].append(Result(*values))
            with open(self.directory / "results.tsv", "a") as file:
                print(row, program, *values, logs.name, sep="\t", file=file)

    def run(self, trials):
        with ThreadPoolExecutor(self.jobs) as pool:
            list(pool.map(lambda job: self.run_lab(*job), [(trial, program) for trial in trials for program in self.programs]))

    def medians(self, row):
        return [median(self.runs[row, program]) for program in self.programs]

    def failed_rows(self, trial):
        return [row for row in trial.rows if compare(*self.medians(row)) == "worse"]

    def run_and_repeat(self, trials):
        self.run(trials)
        for count in REPEATS:
            trials = [trial for trial in trials if self.failed_rows(trial)]
            for trial in trials:
                print(f"repeating {', '.join(self.failed_rows(trial))}", flush=True)
            self.run(trials * count)

    def report(self, title, rows):
        verdicts = {row: compare(*self.medians(row)) for row in rows}
        for row in rows:
            if verdicts[row] == "worse":
                print(f"worse: {row}")
                for program, result in zip(self.programs, self.medians(row), strict=True):
                    print(f"  {program + ':':11} {result}")
        counts = collections.Counter(verdicts.values())
        print(f"{title}: {len(rows)} rows, {counts['worse']} worse than {self.programs[1]}, {counts['better']} better")
        for program in self.programs:
            totals = Result(*map(sum, zip(*(median(self.runs[row, program]) for row in rows))))
            print(f"  {program + ':':11} {totals}")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("--rows", metavar="REGEX", help="run the rows that match; '.' selects all (default: a few)")
    parser.add_argument("--poll-mode", action="store_true", help="compare a poll-mode pair with a kernel pair, under link faults")
    parser.add_argument("--list", action="store_true", help="print the rows instead of running them")
    parser.add_argument("--jobs", type=int, default=JOBS_PER_CPU * len(os.sched_getaffinity(0)),
                        help=f"how many labs run at once (default: {JOBS_PER_CPU} per CPU)")
    parser.add_argument("--out", type=Path, help="where to keep the results and logs (default: keep them only on failure)")
    args = parser.parse_args()
    if args.rows is None:
        trials = {str(trial): trial for trial in all_trials()}
        args.trials = [trials[name] for name in QUICK_TRIALS]
    else:
        args.trials = [trial for trial in all_trials() if any(re.search(args.rows, row) for row in trial.rows)]
    if args.poll_mode:
        args.trials = [trial for trial in args.trials if trial.is_link_fault]
    if not args.trials:
        parser.error(f"no row matches '{args.rows}': see --rows . --list")
    return args


def main():
    args = parse_arguments()
    rows = [row for trial in args.trials for row in trial.rows]
    if args.list:
        print(*rows, sep="\n")
        return 0
    if missing := missing_prerequisite(["ping"] if args.poll_mode else ["keepalived", "ping"]):
        print(f"the matrix needs {missing}")
        return EXIT_SKIPPED
    os.umask(0o022)
    with contextlib.suppress(PermissionError):
        os.nice(NICENESS)
    directory = (args.out or Path(tempfile.mkdtemp(prefix="starling-matrix-"))).resolve()
    directory.mkdir(parents=True, exist_ok=True)
    print(f"results and logs: {directory}", flush=True)
    matrix = Matrix(args.build.resolve(), directory, args.jobs, POLL_MODE_COMPARISON if args.poll_mode else KEEPALIVED_COMPARISON)
    try:
        matrix.run_and_repeat(args.trials)
    except RuntimeError as error:
        print(error)
        return EXIT_HARNESS_ERROR
    for family in sorted({trial.setup.family for trial in args.trials}):
        matrix.report(family, [row for row in rows if row.startswith(family)])
    failures = [row for trial in args.trials for row in matrix.failed_rows(trial)]
    if failures:
        print("failed:", *failures)
    elif not args.out:
        shutil.rmtree(directory)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
