#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Applies the rules to a history, during a run or afterward: checker.py DIRECTORY/history.jsonl"""
import collections
import json
import re
import sys
from typing import NamedTuple

from model import Model
from rules import MAX_LATE_GROWTH, RULES
from topology import select_topology

STALL_EFFECT_S = 10  # how long a stall of the machine excuses violations of timing rules
STALL_RECORD_DELAY_S = 1  # the effect of a stall can be recorded before the stall itself
PERSISTENT_SNAPSHOTS = 20
MAX_EXCUSED_SHARE = 0.2  # with more, a run says too little about the timing rules
EXIT_INCONCLUSIVE = 3


class Violation(NamedTuple):
    time: float
    rule: str
    text: str


class Checker:
    def __init__(self, output=sys.stdout):
        self.output = output
        self.model = Model()
        self.strict = True
        self.counts = collections.Counter()
        self.violations = []
        self.excused = []  # (start, end) of the time around each stall
        self.reported = set()
        self.unconverged = collections.deque(maxlen=PERSISTENT_SNAPSHOTS)  # the violations in each recent snapshot

    def log(self, text):
        without_padding = re.sub("__+", "", text)
        print(f"{self.model.now:8.2f} {without_padding:.400}", file=self.output, flush=True)

    def feed(self, record):
        self.model.now = record["t"]
        self.counts[record["kind"]] += 1
        found = [Violation(record["t"], name, text) for name, rule in RULES.items()
                 if rule.kind == record["kind"] and (self.strict or not rule.timing)
                 for text in rule.check(self.model, record)]
        self.model.apply(record)
        match record["kind"]:
            case "setup":
                self.strict = record["strict"]
            case "stall":
                self.excused.append((record["t"] - record["seconds"] - STALL_RECORD_DELAY_S, record["t"] + STALL_EFFECT_S))
            case "round":
                self.reported.clear()
                self.log(f"round: {record['plan']}")
            case "snapshot":
                self.unconverged.append(found)
            case "verdict":
                self.add(self.convergence_failures())
                self.unconverged.clear()
            case "soak":
                for resource in "rss_kb", *MAX_LATE_GROWTH:
                    medians = self.model.processes[record["node"]].usage_by_third(resource)
                    self.log(f"median {resource} of {record['node']} in each third of the run: {medians}")
                self.add(found)
            case _:
                self.add(found)

    def has_converged(self):
        return not self.unconverged[-1]

    def convergence_failures(self):
        """On a starved machine something may be wrong in every snapshot, but not always the same thing."""
        persistent = set.intersection(*({violation.rule for violation in found} for found in self.unconverged))
        return [violation for violation in self.unconverged[-1] if self.strict or violation.rule in persistent]

    def add(self, violations):
        self.violations += violations
        for _, rule, text in violations:
            if (rule, text) not in self.reported:
                self.reported.add((rule, text))
                self.log(f"  violation of {rule}: {text}")

    def is_exempt(self, violation):
        rule = RULES[violation.rule]
        return rule.timing and rule.kind != "snapshot" and any(start <= violation.time <= end for start, end in self.excused)

    def excused_share(self):
        total = covered = 0
        for start, end in sorted(self.excused):
            end = max(covered, min(end, self.model.now))
            total += end - max(start, covered)
            covered = end
        return total / self.model.now if total else 0

    def failed_rules(self):
        return {violation.rule for violation in self.violations if not self.is_exempt(violation)}

    def report(self):
        """Print a summary, and return the exit status."""
        self.log(", ".join(f"{self.counts[kind]} {kind}s" for kind in ("round", "fault", "start", "operation", "stall")))
        if exempt := {violation.rule for violation in self.violations if self.is_exempt(violation)}:
            self.log(f"excused by stalls of the machine: {', '.join(sorted(exempt))}")
        self.log(f"stalls excused {self.excused_share():.0%} of the time")
        if failed := self.failed_rules():
            self.log(f"FAILED: {', '.join(sorted(failed))}")
            return 1
        if self.strict and self.excused_share() > MAX_EXCUSED_SHARE:
            self.log(f"INCONCLUSIVE: the limit is {MAX_EXCUSED_SHARE:.0%}; repeat the run on a quieter machine")
            return EXIT_INCONCLUSIVE
        self.log("passed")
        return 0


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    checker = Checker()
    with open(sys.argv[1]) as history:
        for record in map(json.loads, history):
            if record["kind"] == "setup":
                select_topology(record["topology"])
            checker.feed(record)
    return checker.report()


if __name__ == "__main__":
    sys.exit(main())
