#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""vip_figures.py JSON PLOT FILE...: summarizes the output of vip_faults.py as a table and a plot.

JSON is yes or no. PLOT is the name of an SVG file, or empty.
"""
import json
import math
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from lib.plot_colors import color_of


def percentile(values, share):
    return sorted(values)[math.ceil(share * len(values)) - 1]


def summarize_faults(faults):
    gaps = [fault["gap_ms"] for fault in faults]
    return {"contender": faults[0]["contender"], "kind": faults[0]["kind"], "faults": len(faults),
            "moved": sum(fault["moved"] for fault in faults),
            "gap_p50_ms": percentile(gaps, 0.5), "gap_p99_ms": percentile(gaps, 0.99), "gap_max_ms": max(gaps),
            "lost": sum(fault["lost"] for fault in faults), "with_two": sum(fault["two_s"] > 0 for fault in faults),
            "two_s": round(sum(fault["two_s"] for fault in faults), 3), "none_s": round(sum(fault["none_s"] for fault in faults), 3)}


def print_table(rows):
    print(f"{'':16} {'':8} {'':>6} {'':>5} {'gap, ms':>23} {'pings':>7} {'two owners':>16} {'none':>8}")
    print(f"{'':16} {'fault':8} {'faults':>6} {'moved':>5} {'p50':>7} {'p99':>7} {'max':>7} {'lost':>7} {'faults':>7} {'s':>8} {'s':>8}")
    for row in rows:
        print("{contender:16} {kind:8} {faults:6} {moved:5} {gap_p50_ms:7.1f} {gap_p99_ms:7.1f} {gap_max_ms:7.1f} {lost:7} {with_two:7} "
              "{two_s:8.3f} {none_s:8.3f}".format(**row))


def draw_bar_chart(rows, path):
    """Plots one bar per fault and contender, labeled with its value so that zeros are visible."""
    contenders, kinds = (list(dict.fromkeys(row[key] for row in rows)) for key in ("contender", "kind"))
    width = 0.84 / len(contenders)
    panels = {"the client's longest gap, median (s)": lambda row: row["gap_p50_ms"] / 1000,
              "two owners, mean for one fault (s)": lambda row: row["two_s"] / row["faults"],
              "no owner, mean for one fault (s)": lambda row: row["none_s"] / row["faults"]}
    tics = ", ".join(f"'{kind}' {i}" for i, kind in enumerate(kinds))
    script = ["set terminal svg size 900,780 font 'sans,12' background 'white'", "set multiplot layout 3,1",
              f"set boxwidth {width * 0.9}", f"set xtics ({tics}) scale 0", f"set xrange [-0.5:{len(kinds) - 0.5}]", "set grid ytics",
              "set key outside right top"]
    for title, value in panels.items():
        script += [f'set title "{title}"', f"set yrange [0:{max(0.01, 1.2 * max(map(value, rows)))}]"]
        plots = []
        for i, contender in enumerate(contenders):
            offset = (i - (len(contenders) - 1) / 2) * width
            points = (f"{kinds.index(row['kind']) + offset} {value(row)}" for row in rows if row["contender"] == contender)
            script += [f"$bars{i} << END", *points, "END"]
            color = color_of(contender)
            density = 0.5 ** sum(color_of(earlier) == color for earlier in contenders[:i])
            plots += [f"$bars{i} with boxes linecolor '{color}' fillstyle solid {density} title '{contender}'",
                      f"$bars{i} using 1:2:(sprintf('%.2f', $2)) with labels offset 0,0.6 font ',10' notitle"]
        script.append("plot " + ", ".join(plots))
    with open(path, "wb") as picture:
        subprocess.run(["gnuplot"], input="\n".join([*script, "unset multiplot", ""]).encode(), stdout=picture, check=True)


def main(wants_json, plot, *files):
    faults = {}
    for line in (line for name in files for line in Path(name).read_text(encoding="utf-8").splitlines()):
        fault = json.loads(line)
        faults.setdefault((fault["contender"], fault["kind"]), []).append(fault)
    rows = [summarize_faults(some) for some in faults.values()]
    if wants_json == "yes":
        print(json.dumps(rows))
    else:
        print_table(rows)
    if plot and rows:
        draw_bar_chart(rows, plot)


if __name__ == "__main__":
    main(*sys.argv[1:])
