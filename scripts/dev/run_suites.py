#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Builds and runs the Meson tests of a build directory, and appends one line per test case to a results file.

Each line has four tab-separated fields: result, build, case, and reason. A GoogleTest binary reports its cases as XML,
and a crash, hang, or bad exit status counts as an extra failure. Any other test is a single case that passes with
status 0 and is skipped with 77.

GoogleTest binaries are sharded across the CPUs. Tests with a priority in meson.build mostly wait for real nodes, so
they are built first and run with more parallelism while the rest compiles. A test with priority 2 would starve other
tests' nodes, so later tests wait for it to finish.
"""
import argparse
import collections
import contextlib
import json
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
import xml.etree.ElementTree as xml
from concurrent.futures import ThreadPoolExecutor, wait

SHOWN_BYTES = 20_000  # how much of the end of a failed command's output to print
TIME_SCALE = 5  # timeout multiplier that allows for parallel tests and sanitizers
PROCESSORS = len(os.sched_getaffinity(0))
WAITING_PER_PROCESSOR = 4  # concurrent shards of tests that mostly wait
LONG_SECONDS = 300  # a test with this time limit or more counts as long
PROGRESS_SECONDS = 20  # interval between progress lines

processes = set()  # running child processes
cpu_seconds = collections.defaultdict(list)  # CPU time of each finished shard, by test name
starting = threading.Lock()  # held until a new process is in `processes`


def kill_all(number, _frame):
    """Kills all children and exits. They run in separate sessions, so the signal does not reach them."""
    starting.acquire()
    for process in list(processes):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    os._exit(128 + number)


@contextlib.contextmanager
def running(command, stdout=subprocess.PIPE, **options):
    """Runs a process in a new session, so that its descendants can be killed with it."""
    with starting:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.STDOUT,
                                   start_new_session=True, **options)
        processes.add(process)
    try:
        yield process
    finally:
        processes.remove(process)


def install(command, path):
    """Runs the command that installs test dependencies, and prints its output only on failure."""
    with running(["bash", "-c", command]) as process:
        output, _ = process.communicate()
    if process.returncode:
        sys.stdout.write(output[-SHOWN_BYTES:].decode(errors="replace"))
        with open(path, "ab", buffering=0) as results:
            results.write("\t".join(["failed", "packages", command, describe_exit(process.returncode) + "\n"]).encode())


def await_result(shard):
    """Waits for a future. It wakes every second because Python can miss a signal that arrives just before a wait."""
    while True:
        with contextlib.suppress(TimeoutError):
            return shard.result(timeout=1)


class Progress:
    """Periodically prints the build progress and the remaining and running tests."""

    def __init__(self, label):
        self.label, self.left, self.compiled = label, 0, ""
        self.runs = collections.Counter()  # number of running shards per test
        threading.Thread(target=self.print_loop, daemon=True).start()

    def print_loop(self):
        while True:
            time.sleep(PROGRESS_SECONDS)
            names = ", ".join(sorted(name for name, shards in self.runs.items() if shards))
            status = [f"compiled {self.compiled}"] if self.compiled else []
            status += [f"{self.left} tests left"] if self.left else []
            status += [f"running {names}"] if names else []
            print(f"{self.label}: {'; '.join(status) or 'installing packages'}", flush=True)

    @contextlib.contextmanager
    def track(self, test):
        self.runs[test["name"]] += 1
        try:
            yield
        finally:
            self.runs[test["name"]] -= 1


def introspect(build, what):
    return json.loads(subprocess.run(["meson", "introspect", what, build], check=True, capture_output=True).stdout)


def select_tests(build, suites, without):
    """Yields the selected tests, ordered by descending priority and then by descending timeout."""
    for test in sorted(introspect(build, "--tests"), key=lambda test: (-test["priority"], -test["timeout"])):
        own = {suite.split(":")[-1] for suite in test["suite"]}
        if (not suites or own & suites) and not own & without:
            # Like meson: paths in a test's arguments may be relative to the build directory.
            test["workdir"] = test["workdir"] or build
            yield test


def required_targets(build, tests):
    """Returns the targets that ninja must build for these tests."""
    files = {target["id"]: target["filename"] for target in introspect(build, "--targets")}
    return sorted({os.path.relpath(file, build) for test in tests for target in test["depends"] for file in files[target]})


def compile_targets(build, targets, progress):
    """Builds the targets, or all if none is named, at a low priority. Returns the compiler's output if it failed."""
    output = collections.deque(maxlen=200)
    # One job more than CPUs, because compilers also wait for the disk.
    with running(["nice", "ninja", "-C", build, f"-j{PROCESSORS + 1}", *targets], text=True, errors="replace") as process:
        for line in process.stdout:
            output.append(line)
            if step := re.match(r"\[(\d+)/(\d+)\]", line):
                progress.compiled = f"{step[1]} of {step[2]} files"
    progress.compiled = ""
    return "".join(output) if process.wait() else None


def run(test, arguments=(), variables=None):
    """Returns the exit code (None on timeout) and the tail of the output. Output goes to a file because a leaked
    process would keep a pipe open."""
    with tempfile.TemporaryFile() as output, \
            running([*test["cmd"], *arguments], output, env={**os.environ, **test["env"], **(variables or {})},
                    cwd=test["workdir"]) as process:
        ended = await_exit(process, test["timeout"] * TIME_SCALE or None)
        os.killpg(process.pid, signal.SIGKILL)
        _, status, usage = os.wait4(process.pid, 0)
        code = process.returncode = os.waitstatus_to_exitcode(status)
        cpu_seconds[test["name"]].append(usage.ru_utime + usage.ru_stime)
        output.seek(max(0, output.seek(0, os.SEEK_END) - SHOWN_BYTES))
        return code if ended else None, output.read()


def await_exit(process, seconds):
    """Returns whether the process exited in time. It is not reaped, so its PID remains valid for killpg()."""
    end = os.pidfd_open(process.pid)
    try:
        return bool(select.select([end], [], [], seconds)[0])
    finally:
        os.close(end)


def googletest_cases(path):
    """Yields (result, name, reason) from an XML report, if one was written. Messages may contain invalid UTF-8."""
    try:
        with open(path, encoding="utf-8", errors="replace") as report:
            root = xml.fromstring(report.read())
    except (OSError, xml.ParseError):
        return
    for case in root.iter("testcase"):
        name = case.get("classname") + "." + case.get("name")
        skipped = case.find("skipped")
        if case.find("failure") is not None:
            yield "failed", name, ""
        elif case.get("status") == "notrun":
            yield "skipped", name, "disabled in the source"
        elif skipped is not None:
            message = (skipped.get("message") or skipped.text or "no reason given").strip()
            yield "skipped", name, message.splitlines()[-1]
        else:
            yield "passed", name, ""


def describe_exit(code):
    if code is None:
        return "did not end in time"
    return f"killed by {signal.Signals(-code).name}" if code < 0 else f"exited with {code}"


def run_program(test):
    """Returns (cases, output) of a test that is one case."""
    code, output = run(test)
    result = {0: "passed", 77: "skipped"}.get(code, "failed")
    lines = output.decode(errors="replace").strip().splitlines()
    reason = ""
    if result == "skipped":
        reason = lines[-1] if lines else describe_exit(code)
    elif result == "failed":
        # Include the unittest verdicts, because CI systems often keep only the final summary.
        reason = "; ".join([describe_exit(code), *(line for line in lines if line.startswith(("FAIL:", "ERROR:")))])
    return [(result, test["name"], reason)], output


def run_shard(test, shard, shards):
    """Runs one shard of a GoogleTest binary and returns (cases, output). The shard may be empty."""
    with tempfile.TemporaryDirectory() as directory:
        report = os.path.join(directory, "report.xml")
        code, output = run(test, [f"--gtest_output=xml:{report}"],
                           {"GTEST_TOTAL_SHARDS": str(shards), "GTEST_SHARD_INDEX": str(shard)})
        cases = list(googletest_cases(report))
        complete = os.path.exists(report)  # even an empty shard writes a report
    if (code != 0 or not complete) and not any(case[0] == "failed" for case in cases):
        cases.append(("failed", test["name"], describe_exit(code) + ("" if complete else " before its report")))
    return cases, output


class Runner:
    """Builds and runs tests, and records their results."""

    def __init__(self, build, path):
        self.build, self.path = build, path
        self.label = os.path.basename(os.path.normpath(build))
        self.progress = Progress(self.label)
        self.busy = ThreadPoolExecutor(PROCESSORS + 2)  # two extra threads, because some cases sleep
        self.waiting = ThreadPoolExecutor(PROCESSORS * WAITING_PER_PROCESSOR)
        self.reporting = threading.Lock()
        self.exclusive = []  # futures of the latest priority 2 test, which later tests wait for

    def start(self, test):
        """Returns one future per shard. The last shard to finish reports the test."""
        waits = test["priority"] > 0
        pool = self.waiting if waits else self.busy
        # Split long tests into more shards than CPUs, so that one slow shard does not dominate the run time.
        shards = PROCESSORS * (WAITING_PER_PROCESSOR if waits or test["timeout"] >= LONG_SECONDS else 1)
        calls = [(run_program,)] if test["protocol"] != "gtest" else [(run_shard, shard, shards) for shard in range(shards)]
        started, ended, before = [], [], self.exclusive

        def call(function, *arguments):
            wait(before)
            started.append(time.monotonic())
            with self.progress.track(test):
                shard = function(test, *arguments)
            with self.reporting:
                ended.append(shard)
                if len(ended) == len(calls):
                    self.report(test, ended, time.monotonic() - started[0])
        futures = [pool.submit(call, *one) for one in calls]
        if test["priority"] > 1:
            self.exclusive = futures
        return futures

    def report(self, test, shards, seconds):
        cases = [case for shard, _ in shards for case in shard] or [("failed", test["name"], "ran no test case")]
        failed = [case for case in cases if case[0] == "failed"]
        shown = [f"{self.label}: {test['name']}: {len(cases)} cases, {len(failed)} failed "
                 f"({seconds:.0f} s, {sum(cpu_seconds[test['name']]):.0f} s of CPU)\n"]
        shown += [output[-SHOWN_BYTES:].decode(errors="replace") for shard, output in shards
                  if any(case[0] == "failed" for case in shard)]
        self.progress.left -= 1
        self.write(cases, "".join(shown))

    def write(self, cases, shown):
        sys.stdout.write(shown)
        sys.stdout.flush()
        lines = ["\t".join([result, self.label, name, reason.replace("\t", " ")]) + "\n" for result, name, reason in cases]
        # Use a single write, because another run may be appending to the same file.
        with open(self.path, "ab", buffering=0) as results:
            results.write("".join(lines).encode())

    def compile(self, targets):
        """Builds the targets and returns whether that succeeded."""
        errors = compile_targets(self.build, targets, self.progress)
        if errors is not None:
            self.write([("failed", "compile", "")], errors)
        return errors is None


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("results")
    parser.add_argument("--suites", default="", help="comma-separated suites (default: run all, and build all default targets)")
    parser.add_argument("--without", default="", help="suites to skip; only the remaining tests' dependencies are built")
    parser.add_argument("--install", default="", help="command to run during the build; tests start after it finishes")
    options = parser.parse_args()
    suites, without = (set(filter(None, names.split(","))) for names in (options.suites, options.without))
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, kill_all)
    runner = Runner(options.build, options.results)
    if options.install:
        installed = ThreadPoolExecutor(1).submit(install, options.install, options.results)
        first = [test for test in select_tests(options.build, suites, without) if test["priority"] > 0]
        for targets in required_targets(options.build, first), required_targets(options.build, select_tests(options.build, suites, without)):
            if not installed.done():
                compile_targets(options.build, targets, runner.progress)
        await_result(installed)
    # New packages or changed Meson files may enable more tests.
    subprocess.run(["ninja", "-C", options.build, "build.ninja"], check=True, stdout=subprocess.DEVNULL)
    tests = list(select_tests(options.build, suites, without))
    runner.progress.left = len(tests)
    shards = []
    for waits in True, False:
        some = [test for test in tests if (test["priority"] > 0) == waits]
        everything = not waits and not suites and not without
        if (some or everything) and runner.compile([] if everything else required_targets(options.build, some)):
            shards += [shard for test in some for shard in runner.start(test)]
    for shard in shards:
        await_result(shard)


main()
