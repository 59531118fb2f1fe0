# SPDX-License-Identifier: BSD-3-Clause
"""Compares what the clients of the two programs saw."""
import statistics
from typing import NamedTuple

FINAL_S = 4


class Result(NamedTuple):
    """One row, in order of importance."""
    final_down_s: float  # in the last FINAL_S, by when both programs should have recovered
    down_s: float
    broken: float  # connections
    two_owners_s: float

    def __str__(self):
        return f"down {self.down_s:4.1f} s ({self.final_down_s:.1f} s at the end), broken {self.broken:g}, two owners {self.two_owners_s:4.1f} s"


# Smaller differences depend on the phase of the timers and on scheduling.
MARGINS = Result(final_down_s=1.5, down_s=2.5, broken=2, two_owners_s=4)

# A node that heard its peer after it lost its tracked address may serve, as it must if only the router is silent. A deaf
# owner with a working cable looks the same, so it takes the VIP back when the cable fails too.
GATEWAY_EXCEPTION = "ipv4/lan/track/owner-in-frames+hb-cut"


def median(results):
    return Result(*map(statistics.median, zip(*results)))


def compare(ours, control):
    """Return "worse", "better" or "alike", according to the most important measure that differs."""
    for our_value, control_value, margin in zip(ours, control, MARGINS):
        if round(abs(our_value - control_value), 1) >= margin:
            return "worse" if our_value > control_value else "better"
    return "alike"


def is_failure(row, ours, control):
    """The exception excuses an interruption, but not a lasting outage."""
    if row == GATEWAY_EXCEPTION:
        ours = ours._replace(down_s=control.down_s)
    return compare(ours, control) == "worse"
