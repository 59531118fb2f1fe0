# SPDX-License-Identifier: BSD-3-Clause
"""Each system's color in all plots. Configurations of one system differ in their line or fill style."""

# bench/rate/report.c has the same values for Starling and the baseline.
COLORS = {"starling": "#0b62a4", "baseline": "#8a8a8a", "memberlist": "#d55e00", "keepalived": "#009e73"}


def color_of(name):
    """Returns the color of the system in a name such as "memberlist-tuned" or "with Starling", or else the baseline's."""
    return next((color for system, color in COLORS.items() if system in name.lower()), COLORS["baseline"])
