#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Builds and runs the Meson tests of a build directory, and appends one line per test case to a results file.

Each line has four tab-separated fields: result, build, case, and reason. A GoogleTest binary reports its cases as XML,
and a crash, hang, or bad exit status counts as an extra failure. Any other test is a single case that passes with
status 0 and is skipped with 77. Tests that --quick leaves out have the result `omitted`.

Compilers can starve real nodes, so the build comes first, and then the suite `compiles`. Only a build with
--prebuild may run beside other tests. GoogleTest binaries are sharded across the CPUs. Tests with a priority in meson.build mostly wait for
real nodes, so they run with more parallelism. A test with priority 2 would starve other tests' nodes, so later tests
wait for it to finish.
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

from selection import match_tests, read_filters, suites_of

SHOWN_BYTES = 20_000  # how much of the end of a failed command's output to print
TIME_SCALE = 5  # timeout multiplier that allows for parallel tests and sanitizers
PROCESSORS = len(os.sched_getaffinity(0))
WAITING_PER_PROCESSOR = 4  # concurrent shards of tests that mostly wait
LONG_SECONDS = 300  # a test with this time limit or more counts as long
# Runs a command only on idle CPUs. Linux shares the CPUs among sessions first, so the session must yield too.
WHEN_IDLE = ["sh", "-c", '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"', "sh"]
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
    """Runs the command that installs test dependencies."""
    with running(["bash", "-c", command], text=True, errors="replace") as process:
        for line in process.stdout:
            print(line, end="", flush=True)
    if process.wait():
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
            print(f"{self.label}: {'; '.join(status) or 'preparing'}", flush=True)

    @contextlib.contextmanager
    def phase(self, name):
        began, before = time.monotonic(), os.times()
        yield
        after = os.times()
        cpu = after.children_user + after.children_system - before.children_user - before.children_system
        print(f"{self.label}: {name} took {time.monotonic() - began:.0f} s ({cpu:.0f} s of CPU)", flush=True)

    @contextlib.contextmanager
    def track(self, test):
        self.runs[test["name"]] += 1
        try:
            yield
        finally:
            self.runs[test["name"]] -= 1


def introspect(build, what):
    return json.loads(subprocess.run(["meson", "introspect", what, build], check=True, capture_output=True).stdout)


def select_tests(options):
    """Returns the selected tests, ordered by descending priority and then by descending timeout."""
    # New packages or changed Meson files may enable more tests.
    regenerated = subprocess.run(["ninja", "-C", options.build, "build.ninja"], check=False, stdout=subprocess.PIPE, text=True)
    if regenerated.returncode:
        sys.exit(regenerated.stdout[-SHOWN_BYTES:])
    # Like meson: paths in a test's arguments may be relative to the build directory.
    tests = [{**test, "workdir": test["workdir"] or options.build} for test in introspect(options.build, "--tests")
             if not options.suites or suites_of(test) & set(options.suites.split(","))]
    if options.match:
        tests = match_tests(tests, introspect(options.build, "--targets"), options.match)
        if not tests:
            sys.exit(f"no test matches '{options.match}': expected part of SUITE.CASE, or a name from `meson test -C {options.build} --list`")
    return sorted(tests, key=lambda test: (-test["priority"], -test["timeout"]))


def exclusion(test, options):
    """Returns the result of a test that must not run, or None."""
    if options.quick and suites_of(test) & {"tools", "slow"}:
        return "omitted", test["name"], ""
    if options.skip_lab and "lab" in suites_of(test):
        return "skipped", test["name"], options.skip_lab
    return None


def list_cases(test, gtest_filter):
    """Yields the names of a GoogleTest binary's cases that pass the filter."""
    listing = subprocess.check_output([*test["cmd"], "--gtest_list_tests", f"--gtest_filter={gtest_filter}"], cwd=test["workdir"],
                                      env={**os.environ, **test["env"]}, text=True, errors="replace")
    for suite, cases in re.findall(r"^(\S+\.)(?: .*)?\n((?:  .*\n)+)", listing, re.M):
        yield from (suite + case for case in re.findall(r"^  (\S+)", cases, re.M))


def required_targets(build, tests):
    """Returns the targets that ninja must build for these tests."""
    files = {target["id"]: target["filename"] for target in introspect(build, "--targets")}
    return sorted({os.path.relpath(file, build) for test in tests for target in test["depends"] for file in files[target]})


def compile_targets(build, targets, progress, launcher):
    """Builds the targets at a low priority. Returns the compiler's output if it failed."""
    output = collections.deque(maxlen=200)
    # One job more than CPUs, because compilers also wait for the disk.
    with running([*launcher, "ninja", "-C", build, f"-j{PROCESSORS + 1}", *targets], text=True, errors="replace") as process:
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

    def apply_filters(self, tests, filters):
        """Limits tests to the cases that pass their filter, and records the others."""
        for test in tests:
            if gtest_filter := filters.get(test["name"]):
                test["env"]["GTEST_FILTER"] = gtest_filter
                omitted = set(list_cases(test, "*")) - set(list_cases(test, gtest_filter))
                self.write([("omitted", name, "") for name in sorted(omitted)], "")

    def compile(self, options):
        """Builds what the selected tests need. Returns the compiler's output if it failed."""
        targets = required_targets(self.build, [test for test in select_tests(options) if not exclusion(test, options)])
        if not (options.suites or options.match or options.quick):
            targets.append("all")
        launcher = WHEN_IDLE if options.prebuild else ["nice"]
        return compile_targets(self.build, targets, self.progress, launcher) if targets else None

    def run_phase(self, name, tests):
        if tests:
            with self.progress.phase(name):
                for shard in [shard for test in tests for shard in self.start(test)]:
                    await_result(shard)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("results")
    parser.add_argument("--suites", help="comma-separated suites (default: run all, and build all default targets)")
    parser.add_argument("--match", metavar="PATTERN", help="run only the matching tests or cases")
    parser.add_argument("--quick", metavar="FILE", help="omit the suites `tools` and `slow`, and the cases that FILE leaves out")
    parser.add_argument("--skip-lab", metavar="REASON", help="report the suite `lab` as skipped, unless REASON is empty")
    parser.add_argument("--install", help="command to run during the build; tests start after it finishes")
    parser.add_argument("--prebuild", action="store_true", help="only build, on idle CPUs, and leave errors to a later run")
    return parser.parse_args()


def main():
    options = parse_options()
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, kill_all)
    runner = Runner(options.build, options.results)
    with runner.progress.phase("compiling"):
        if options.install:
            installed = ThreadPoolExecutor(1).submit(install, options.install, options.results)
            runner.compile(options)  # the second pass reports any errors, and builds what the new packages enable
            await_result(installed)
        errors = runner.compile(options)
    if options.prebuild:
        return
    if errors is not None:
        runner.write([("failed", "compile", "")], errors)
        return
    selected = select_tests(options)
    runner.write([result for test in selected if (result := exclusion(test, options))], "")
    tests = [test for test in selected if not exclusion(test, options)]
    if options.quick:
        runner.apply_filters(tests, read_filters(options.quick))
    runner.progress.left = len(tests)
    runner.run_phase("testing with compilers", [test for test in tests if "compiles" in suites_of(test)])
    runner.run_phase("testing", [test for test in tests if "compiles" not in suites_of(test)])


main()
