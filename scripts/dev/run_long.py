#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs every scenario with multiple seeds and writes a report with plots.

A comment such as `# seeds 50` in a scenario selects seeds 1 to 50 (default: 1). Each result is cached under the hash of
the simulator, so an interrupted run resumes. Percentiles cover all seeds, event counts are summed, and other values are
from the worst seed.
"""
import argparse
import concurrent.futures
import hashlib
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from long_report import write_report

ROOT = Path(__file__).resolve().parents[2]
PLOTTED_NODE_SECONDS = 10_000_000  # larger scenarios are not worth the extra run for a plot
SECONDS = {"us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}


# ---- scenarios

class Scenario:
    def __init__(self, path):
        text = path.read_text(encoding="utf-8")
        self.path, self.name = path, path.stem
        self.hash = hashlib.sha256(text.encode()).hexdigest()[:8]
        first = text.lstrip().splitlines()[0] if text.strip() else ""
        self.title = first.lstrip("# ").strip() if first.startswith("#") else path.stem
        seeds = re.search(r"^#\s*seeds\s+(\d+)\s*$", text, re.MULTILINE)
        self.seeds = int(seeds.group(1)) if seeds else 1
        self.nodes = count_nodes(text)
        self.size = node_seconds(text)
        self.is_plotted = self.size <= PLOTTED_NODE_SECONDS

    def seeds_and_plots(self):
        return [*range(1, self.seeds + 1), *([None] if self.is_plotted else [])]


def count_nodes(text):
    return sum(int(count) for count in re.findall(r"^(?:nodes|zone\s+\S+)\s+(\d+)", text, re.MULTILINE))


def node_seconds(text):
    """Returns nodes times simulated seconds, which is used to estimate the run time."""
    run = re.search(r"^run\s+(\d+)(us|ms|s|m|h)\b", text, re.MULTILINE)
    return max(count_nodes(text), 1) * (int(run.group(1)) * SECONDS[run.group(2)] if run else 60)


def find_scenarios(directory, only):
    paths = [path for part in (directory, directory / "found", directory / "long") for path in sorted(part.glob("*.scenario"))]
    scenarios = [Scenario(path) for path in paths]
    unknown = set(only) - {scenario.name for scenario in scenarios}
    if unknown:
        names = " ".join(scenario.name for scenario in scenarios)
        sys.exit(f"--only: no scenario {', '.join(sorted(unknown))}; there are: {names}")
    return [scenario for scenario in scenarios if not only or scenario.name in only]


def hash_program(program):
    """Hashes the simulator, so that cached results survive commits that do not change it."""
    return hashlib.sha256(Path(program).read_bytes()).hexdigest()[:12]


def current_commit():
    git = lambda *words: subprocess.run(["git", "-C", ROOT, *words], capture_output=True, text=True).stdout.strip()
    changed = " with changes" if git("status", "--porcelain", "--untracked-files=no") else ""
    return (git("rev-parse", "--short=12", "HEAD") or "unknown") + changed


# ---- running

class Work:
    """One seed of a scenario, or its plots (seed None)."""

    def __init__(self, scenario, seed, state, out):
        self.scenario, self.seed = scenario, seed
        name = "plots" if seed is None else f"seed-{seed}"
        self.file = out / "results" / scenario.name / f"{state}-{scenario.hash}" / f"{name}.json"

    def load_result(self):
        try:
            return json.loads(self.file.read_text(encoding="utf-8"))
        except (OSError, ValueError):
            return None

    def save_result(self, result):
        self.file.parent.mkdir(parents=True, exist_ok=True)
        unfinished = self.file.with_suffix(".part")
        unfinished.write_text(json.dumps(result), encoding="utf-8")
        unfinished.replace(self.file)


class Runner:
    def __init__(self, program, out):
        self.program, self.out = program, out
        self.children, self.lock, self.stopping = set(), threading.Lock(), False

    def command(self, work):
        if work.seed is None:
            return [self.program, "plot", work.scenario.path, "--out", self.out]
        return [self.program, "run", work.scenario.path, "--seed", str(work.seed), "--json"]

    def execute(self, work):
        """Runs one job and returns its result, including any error. Returns None after stop()."""
        with self.lock:
            if self.stopping:
                return None
            child = subprocess.Popen([str(word) for word in self.command(work)], stdin=subprocess.DEVNULL,
                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                     start_new_session=True)
            self.children.add(child)
        started = time.monotonic()
        output, errors = child.communicate()
        with self.lock:
            self.children.discard(child)
            if self.stopping:
                return None
        reason = (errors.strip().splitlines() or [f"exited with {child.returncode}"])[-1]
        if work.seed is None:
            files = [os.path.basename(line) for line in output.splitlines()]
            return {"seconds": time.monotonic() - started, "files": files, "error": reason if child.returncode else None}
        try:
            run = json.loads(output)
        except ValueError:
            return {"error": reason}
        return {"seconds": time.monotonic() - started, "error": None, "run": run}

    def stop(self):
        with self.lock:
            self.stopping = True
            for child in self.children:
                os.killpg(child.pid, signal.SIGKILL)


class Progress:
    def __init__(self, works, jobs):
        self.left, self.all, self.jobs = list(works), len(works), jobs
        self.seconds, self.size = 0.0, 0.0  # totals of the runs that were timed
        self.own = {}  # scenario: (seconds, runs)

    def record(self, work, seconds, was_executed):
        if work in self.left:
            self.left.remove(work)
        own = self.own.setdefault(work.scenario.name, [0.0, 0])
        own[0] += seconds
        own[1] += 1
        self.seconds += seconds
        self.size += work.scenario.size
        if was_executed:
            name = work.scenario.name + (": plots" if work.seed is None else f": seed {work.seed} of {work.scenario.seeds}")
            print(f"long: {name}, {seconds:.1f} s; {self.all - len(self.left)} of {self.all}, {self.remaining()} left",
                  flush=True)

    def remaining(self):
        rate = self.seconds / self.size if self.size else 0
        total = 0.0
        for work in self.left:
            own = self.own.get(work.scenario.name)
            total += own[0] / own[1] if own else rate * work.scenario.size
        return format_duration(total / self.jobs)


def format_duration(seconds):
    if seconds < 100:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} min" if seconds < 6000 else f"{seconds / 3600:.1f} h"


def execute_all(works, runner, jobs):
    """Returns {work: result}, or None if interrupted."""
    results = {}
    progress = Progress(works, jobs)
    todo = []
    for work in works:
        result = work.load_result()
        if result is None:
            todo.append(work)
        else:
            results[work] = result
            progress.record(work, result["seconds"], False)
    if results:
        print(f"long: {len(results)} of {len(works)} are there already", flush=True)
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        futures = {pool.submit(runner.execute, work): work for work in todo}
        try:
            for future in concurrent.futures.as_completed(futures):
                work, result = futures[future], future.result()
                results[work] = result
                if result["error"]:
                    print(f"long: {work.scenario.name}, seed {work.seed}: {result['error']}", flush=True)
                else:
                    work.save_result(result)
                progress.record(work, result.get("seconds", 0.0), True)
        except KeyboardInterrupt:
            runner.stop()
            for future in futures:
                future.cancel()
            return None
    return results


def main():
    parser = argparse.ArgumentParser(prog="scripts/test --long scenarios", description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=1, help="parallel runs (default: 1); a run with 10,000 nodes needs up to 20 GB")
    parser.add_argument("--only", nargs="+", default=[], metavar="NAME", help="scenarios to run (default: all)")
    parser.add_argument("--max-nodes", type=int, default=sys.maxsize, metavar="N", help="leave out scenarios with more nodes")
    parser.add_argument("--once", action="store_true", help="run each scenario only with seed 1, and make no plots")
    parser.add_argument("--out", type=Path, default=ROOT / "build" / "long", help="output directory (default: build/long)")
    parser.add_argument("--scenarios", type=Path, default=ROOT / "bench" / "sim" / "scenarios", help=argparse.SUPPRESS)
    parser.add_argument("--program", default=str(ROOT / "build" / "starling-sim"), help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs: at least 1")
    scenarios = [scenario for scenario in find_scenarios(options.scenarios, options.only) if scenario.nodes <= options.max_nodes]
    state = hash_program(options.program)
    options.out.mkdir(parents=True, exist_ok=True)
    works = [Work(scenario, seed, state, options.out)
             for scenario in scenarios for seed in ([1] if options.once else scenario.seeds_and_plots())]
    results = execute_all(works, Runner(options.program, options.out), options.jobs)
    if results is None:
        print("long: interrupted; the same command continues from here", flush=True)
        return 130
    bad = write_report(scenarios, results, options.out, os.path.relpath(options.program, ROOT),
                       f"{current_commit()} (program {state})", ROOT)
    print(f"long: {options.out / 'report.md'}: {len(scenarios) - len(bad)} scenarios held, {len(bad)} did not"
          + "".join(f"\n  {name}" for name in bad), flush=True)
    return 1 if bad else 0


if __name__ == "__main__":
    # Restore the SIGINT handler, because a shell starts background commands with that signal ignored.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT))
    sys.exit(main())
