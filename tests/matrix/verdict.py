# SPDX-License-Identifier: BSD-3-Clause
"""Compares what the clients of the two programs saw."""
import itertools
import statistics
from typing import NamedTuple

WATCH_S = 10
FINAL_S = 4
RECURRENCE_S = 6  # more than the longest period of a timer in either program, plus an interruption
LONG_WATCH_S = 60
LATE_S = 20


class Result(NamedTuple):
    """One row, in order of importance."""
    final_down_s: float  # in the last FINAL_S of WATCH_S, by when both programs should have recovered
    late_interruptions: float  # in the last LATE_S of LONG_WATCH_S
    down_s: float
    broken: float  # connections
    two_owners_s: float

    def __str__(self):
        return (f"down {self.down_s:4.1f} s ({self.final_down_s:.1f} s at the end), late interruptions {self.late_interruptions:g}, "
                f"broken {self.broken:g}, two owners {self.two_owners_s:4.1f} s")


# Smaller differences depend on the phase of the timers and on scheduling.
MARGINS = Result(final_down_s=1.5, late_interruptions=2, down_s=2.5, broken=2, two_owners_s=4)


def interruptions(samples):
    """Return when each interruption began, in seconds since the first sample."""
    return [now.at - samples[0].at for before, now in itertools.pairwise(samples) if before.server and not now.server]


def may_recur(samples):
    """Return True if the service has come back from an interruption near the end of WATCH_S."""
    last_served = max((sample.at - samples[0].at for sample in samples if sample.server), default=0)
    return any(WATCH_S - RECURRENCE_S < at < last_served for at in interruptions(samples))


def summarize(samples, can_serve):
    """Nothing is down or broken if the fault leaves no node that a client could use."""
    def seconds(selected):
        return round(sum(sample.seconds for sample in selected), 1)

    start = samples[0].at
    early = [sample for sample in samples if sample.at < start + WATCH_S]
    down = [sample for sample in samples if can_serve and not sample.server]
    return Result(final_down_s=seconds(sample for sample in down if WATCH_S - FINAL_S < sample.at - start < WATCH_S),
                  late_interruptions=sum(at > LONG_WATCH_S - LATE_S for at in interruptions(samples)),
                  down_s=seconds(down),
                  broken=sum(can_serve and sample.broke_connection for sample in samples),
                  two_owners_s=seconds(sample for sample in early if sample.has_two_owners))


def median(results):
    return Result(*map(statistics.median, zip(*results)))


def compare(ours, control):
    """Return "worse", "better" or "alike", according to the most important measure that differs."""
    for our_value, control_value, margin in zip(ours, control, MARGINS):
        if round(abs(our_value - control_value), 1) >= margin:
            return "worse" if our_value > control_value else "better"
    return "alike"
