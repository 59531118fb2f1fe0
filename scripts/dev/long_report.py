# SPDX-License-Identifier: BSD-3-Clause
"""Aggregates the per-seed results of run_long.py into a Markdown report."""
import operator
import os
import platform
import re
import time


COMPARES = {"<=": operator.le, "<": operator.lt, "==": operator.eq, ">=": operator.ge}


def percentile(values, percent):
    """Returns the nearest-rank percentile. None means that the event never happened, and sorts last."""
    values = sorted(values, key=lambda value: float("inf") if value is None else value)
    return values[max((len(values) * percent + 99) // 100, 1) - 1] if values else None


def aggregate(expectations, seed_share=1):
    """Aggregates one expectation over all seeds. Returns (measured, ok, latency count or None).

    If only a share of the scenario's seeds ran, they must reach that share of a minimum total.
    """
    first = expectations[0]
    if "latencies_ns" in first:
        values = [value for expectation in expectations for value in expectation["latencies_ns"]]
        measured = 0 if not values and first["none_holds"] else percentile(values, first["percentile"])
        return measured, measured is not None and measured <= first["within_ns"], len(values)
    if first.get("added"):
        total = sum(expectation["measured"] for expectation in expectations)
        expected = first["value"] * (seed_share if first["compare"].startswith(">") else 1)
        return total, COMPARES[first["compare"]](total, expected), None
    failed = [expectation for expectation in expectations if not expectation["ok"]]
    worst = (min if first["wants_much"] else max)((expectation["measured"] for expectation in failed or expectations),
                                    key=lambda value: float("inf") if value is None else value)
    return worst, not failed, None


def format_value(text, measured):
    """Formats a measured value in the unit of its expectation."""
    expected = re.sub(r" at \w+$", "", text).split()[-1]
    if measured is None:
        return "never"
    if re.fullmatch(r"\d+(us|ms|s|m|h)", expected) or expected == "rounds":
        return f"{measured / 1e6:.0f} ms" if measured < 1e9 else f"{measured / 1e9:.3f} s"
    if re.fullmatch(r"\d+(B|KB|MB|KiB|MiB)", expected):
        return f"{measured / 1e3:.1f} KB"
    return f"{measured:,}"


def table_rows(runs, seed_share):
    """Yields a row for each expectation, aggregated over all seeds, and then the rows for the invariants.

    A row is (description, result text, whether it passed, number of latency samples or None).
    """
    for at, expectation in enumerate(runs[0]["expectations"]):
        measured, ok, events = aggregate([run["expectations"][at] for run in runs], seed_share)
        yield expectation["text"].removeprefix("expect "), format_value(expectation["text"], measured), ok, events
    broken = {}
    for run in runs:
        for rule in run["broken"]:
            times, seed, first = broken.get(rule["rule"], (0, run["seed"], rule["first"]))
            broken[rule["rule"]] = (times + rule["times"], seed, first)
    for rule, (times, seed, first) in broken.items():
        yield rule, f"broken {times:,} times, first with seed {seed} {first}", False, None
    if not broken:
        yield "all invariants", "held", True, None


# ---- the report

def pluralize(number, noun):
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def escape_cell(text):
    return str(text).replace("|", "\\|")


class Section:
    def __init__(self, scenario, results, out, program, root):
        seed_results = [result for work, result in results.items() if work.scenario is scenario and work.seed is not None]
        runs = sorted((result["run"] for result in seed_results if not result["error"]), key=lambda run: run["seed"])
        errors = sorted({result["error"] for result in seed_results if result["error"]})
        command = f"{program} run {os.path.relpath(scenario.path, root)} --seed 1"
        self.scenario, self.good = scenario, not errors
        self.seeds, self.events = len(runs), sum(run["metrics"]["events"] for run in runs)
        self.lines = [f"## {scenario.name}", "", scenario.title, "", f"    {command}", ""]
        self.lines += [f"- **did not run**: {error}" for error in errors]
        if runs:
            self.add_runs(runs)
        for work, result in results.items():
            if work.scenario is scenario and work.seed is None and not result["error"]:
                self.lines += [""] + [f"![{name}]({name})" for name in result["files"] if (out / name).exists()]
        self.lines.append("")

    def add_runs(self, runs):
        self.lines += ["| expected | measured | ok | samples |", "|---|---|---|---|"]
        for expected, measured, ok, latencies in table_rows(runs, len(runs) / self.scenario.seeds):
            of = pluralize(len(runs), "seed") + (f", {latencies:,} latencies" if latencies is not None else "")
            self.lines.append(f"| {escape_cell(expected)} | {escape_cell(measured)} | {'yes' if ok else '**no**'} | {of} |")
            self.good &= ok
        seconds = [run["wall_ms"] / 1000 for run in runs]
        self.lines += ["", f"{self.events:,} events; a run took {percentile(seconds, 50):.1f} s (max "
                           f"{max(seconds):.1f} s) and {max(run['resident_mb'] for run in runs):,} MB."]

    def row(self):
        name = self.scenario.name
        return (f"| [{name}](#{name}) | {escape_cell(self.scenario.title)} | {'yes' if self.good else '**no**'} | {self.seeds} "
                f"| {self.events:,} |")


def write_report(scenarios, results, out, program, state, root):
    """Writes report.md and returns the names of the failed scenarios."""
    sections = [Section(scenario, results, out, program, root) for scenario in scenarios]
    bad = [section.scenario.name for section in sections if not section.good]
    lines = ["# Starling in simulation", "",
             f"Commit {state}, {time.strftime('%Y-%m-%d %H:%M')}, {platform.machine()}, {os.cpu_count()} processors. "
             + (f"**{len(bad)} of {len(scenarios)} scenarios did not hold.**" if bad else "All held."), "",
             "Percentiles cover the latencies of all seeds, and event counts are summed. Other values are from the "
             "worst seed.", "",
             "| scenario | | held | seeds | events |", "|---|---|---|---|---|"]
    lines += [section.row() for section in sections] + [""]
    lines += [line for section in sections for line in section.lines]
    (out / "report.md").write_text("\n".join(lines), encoding="utf-8")
    return bad
