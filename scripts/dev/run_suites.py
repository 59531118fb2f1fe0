#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compiles and runs a build folder's tests, and appends one line per case to a results file.

It runs the tests that meson knows. A googletest binary reports its cases itself, as XML; any other test is one
case, passed when it exits with 0 and skipped when with 77 (meson's rule). A binary that crashes, hangs or
exits badly after its last case is one more failure. The lines: result, build, case and reason, tab-separated.

Googletest binaries are divided into parts, case by case, and as many parts run at once as there are processors. Tests with a
priority in meson.build mostly wait, for real nodes: they are compiled first, run while the rest is compiled, and more at once.
One with priority 2 would starve the nodes of other tests, so those start after it has ended.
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

SHOWN_BYTES = 20_000  # the end of a failed command's output that is shown
TIME_SCALE = 5  # a test's limit is for an idle machine; here it runs beside others, perhaps with a sanitizer
PROCESSORS = len(os.sched_getaffinity(0))
WAITING_PER_PROCESSOR = 4  # parts of tests that mostly wait
LONG_SECONDS = 300  # a test with this time limit or more counts as long
NEWS_SECONDS = 20  # between two lines of progress

processes = set()  # those that run now
starting = threading.Lock()  # held until a new process is in `processes`


def end_all(number, _frame):
    """Kills all running processes. They have sessions of their own, so nobody else ends them."""
    starting.acquire()
    for process in list(processes):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    os._exit(128 + number)


@contextlib.contextmanager
def running(command, stdout=subprocess.PIPE, **options):
    """A process with a session of its own, so that the processes that it has started can be ended, too."""
    with starting:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.STDOUT,
                                   start_new_session=True, **options)
        processes.add(process)
    try:
        yield process
    finally:
        processes.remove(process)


def install(command, path):
    """Runs a command that gets what the tests need; what it says is shown only if it fails."""
    with running(["bash", "-c", command]) as process:
        output, _ = process.communicate()
    if process.returncode:
        sys.stdout.write(output[-SHOWN_BYTES:].decode(errors="replace"))
        with open(path, "ab", buffering=0) as results:
            results.write("\t".join(["failed", "packages", command, ending(process.returncode) + "\n"]).encode())


def result_of(part):
    """Wakes once a second, because Python sees a signal late if it came just before the main thread began to wait."""
    while True:
        with contextlib.suppress(TimeoutError):
            return part.result(timeout=1)


class Progress:
    """Says what was compiled, how many tests are left, and which of them run."""

    def __init__(self, label):
        self.label, self.left, self.compiled = label, 0, ""
        self.runs = collections.Counter()  # parts of each test
        threading.Thread(target=self.speak, daemon=True).start()

    def speak(self):
        while True:
            time.sleep(NEWS_SECONDS)
            names = ", ".join(sorted(name for name, parts in self.runs.items() if parts))
            news = [f"compiled {self.compiled}"] if self.compiled else []
            news += [f"{self.left} tests left"] if self.left else []
            news += [f"running {names}"] if names else []
            print(f"{self.label}: {'; '.join(news) or 'installing packages'}", flush=True)

    @contextlib.contextmanager
    def during(self, test):
        self.runs[test["name"]] += 1
        try:
            yield
        finally:
            self.runs[test["name"]] -= 1


def introspect(build, what):
    return json.loads(subprocess.run(["meson", "introspect", what, build], check=True, capture_output=True).stdout)


def tests_of(build, suites, without):
    """Yields the chosen tests, the longest first."""
    for test in sorted(introspect(build, "--tests"), key=lambda test: (-test["priority"], -test["timeout"])):
        own = {suite.split(":")[-1] for suite in test["suite"]}
        if (not suites or own & suites) and not own & without:
            # Like meson: paths in a test's arguments may be relative to the build folder.
            test["workdir"] = test["workdir"] or build
            yield test


def targets_of(build, tests):
    """Returns the targets that ninja must build for these tests."""
    files = {target["id"]: target["filename"] for target in introspect(build, "--targets")}
    return sorted({os.path.relpath(file, build) for test in tests for target in test["depends"] for file in files[target]})


def compile_targets(build, targets, progress):
    """Builds the targets, or all if none is named, at a low priority. Returns the compiler's output if it failed."""
    output = collections.deque(maxlen=200)
    # One job more than processors, because compilers also wait for the disk.
    with running(["nice", "ninja", "-C", build, f"-j{PROCESSORS + 1}", *targets], text=True, errors="replace") as process:
        for line in process.stdout:
            output.append(line)
            if step := re.match(r"\[(\d+)/(\d+)\]", line):
                progress.compiled = f"{step[1]} of {step[2]} files"
    progress.compiled = ""
    return "".join(output) if process.wait() else None


def run(test, arguments=(), variables=None):
    """Returns (exit code or None after a timeout, the end of its output). The output goes to a file, because a pipe would stay open
    for as long as any process that the test has left behind."""
    with tempfile.TemporaryFile() as output, \
            running([*test["cmd"], *arguments], output, env={**os.environ, **test["env"], **(variables or {})},
                    cwd=test["workdir"]) as process:
        ended = await_end(process, test["timeout"] * TIME_SCALE or None)
        os.killpg(process.pid, signal.SIGKILL)
        code = process.wait()
        output.seek(max(0, output.seek(0, os.SEEK_END) - SHOWN_BYTES))
        return code if ended else None, output.read()


def await_end(process, seconds):
    """Returns whether it ended in time. The process is not reaped, so its id can still be used to end its session."""
    end = os.pidfd_open(process.pid)
    try:
        return bool(select.select([end], [], [], seconds)[0])
    finally:
        os.close(end)


def googletest_cases(path):
    """Yields (result, name, reason); nothing if the binary ended before it wrote its report. Messages may have bytes that are no text."""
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


def ending(code):
    if code is None:
        return "did not end in time"
    return f"killed by {signal.Signals(-code).name}" if code < 0 else f"exited with {code}"


def program_cases(test):
    """Returns (cases, output) of a test that is one case."""
    code, output = run(test)
    result = {0: "passed", 77: "skipped"}.get(code, "failed")
    reason = output.decode(errors="replace").strip().splitlines()[-1:] if result == "skipped" else []
    return [(result, test["name"], "".join(reason) or ("" if result == "passed" else ending(code)))], output


def part_cases(test, part, parts):
    """Returns (cases, output) of one of a googletest binary's parts; there may be none in it."""
    with tempfile.TemporaryDirectory() as folder:
        report = os.path.join(folder, "report.xml")
        code, output = run(test, [f"--gtest_output=xml:{report}"],
                           {"GTEST_TOTAL_SHARDS": str(parts), "GTEST_SHARD_INDEX": str(part)})
        cases = list(googletest_cases(report))
        complete = os.path.exists(report)  # also if no case is in this part
    if (code != 0 or not complete) and not any(case[0] == "failed" for case in cases):
        cases.append(("failed", test["name"], ending(code) + ("" if complete else " before its report")))
    return cases, output


class Runner:
    """Compiles and runs tests, and writes down their results."""

    def __init__(self, build, path):
        self.build, self.path = build, path
        self.label = os.path.basename(os.path.normpath(build))
        self.progress = Progress(self.label)
        self.busy = ThreadPoolExecutor(PROCESSORS + 2)  # two more, because some cases wait
        self.waiting = ThreadPoolExecutor(PROCESSORS * WAITING_PER_PROCESSOR)
        self.reporting = threading.Lock()
        self.alone = []  # the futures of the last test with priority 2

    def start(self, test):
        """Returns the futures of its parts; the last part that ends reports the test."""
        waits = test["priority"] > 0
        pool = self.waiting if waits else self.busy
        # A long test has more parts than there are processors, so that its slowest part does not run alone at the end.
        parts = PROCESSORS * (WAITING_PER_PROCESSOR if waits or test["timeout"] >= LONG_SECONDS else 1)
        calls = [(program_cases,)] if test["protocol"] != "gtest" else [(part_cases, part, parts) for part in range(parts)]
        ended, before = [], self.alone

        def call(function, *arguments):
            wait(before)
            with self.progress.during(test):
                part = function(test, *arguments)
            with self.reporting:
                ended.append(part)
                if len(ended) == len(calls):
                    self.report(test, ended)
        futures = [pool.submit(call, *one) for one in calls]
        if test["priority"] > 1:
            self.alone = futures
        return futures

    def report(self, test, parts):
        cases = [case for part, _ in parts for case in part] or [("failed", test["name"], "ran no test case")]
        failed = [case for case in cases if case[0] == "failed"]
        shown = [f"{self.label}: {test['name']}: {len(cases)} cases, {len(failed)} failed\n"]
        shown += [output[-SHOWN_BYTES:].decode(errors="replace") for part, output in parts
                  if any(case[0] == "failed" for case in part)]
        self.progress.left -= 1
        self.write(cases, "".join(shown))

    def write(self, cases, shown):
        sys.stdout.write(shown)
        sys.stdout.flush()
        lines = ["\t".join([result, self.label, name, reason.replace("\t", " ")]) + "\n" for result, name, reason in cases]
        # In one piece, because another run may write to the same file.
        with open(self.path, "ab", buffering=0) as results:
            results.write("".join(lines).encode())

    def compile(self, targets):
        """Returns whether all of them are there now."""
        said = compile_targets(self.build, targets, self.progress)
        if said is not None:
            self.write([("failed", "compile", "")], said)
        return said is None


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build")
    parser.add_argument("results")
    parser.add_argument("--suites", default="", help="comma-separated; all when left out, and all else that is built by default")
    parser.add_argument("--without", default="", help="suites to leave out; then only what the other tests need is built")
    parser.add_argument("--install", default="", help="a command that must end before tests run; it runs while they are compiled")
    options = parser.parse_args()
    suites, without = (set(filter(None, names.split(","))) for names in (options.suites, options.without))
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, end_all)
    runner = Runner(options.build, options.results)
    if options.install:
        installed = ThreadPoolExecutor(1).submit(install, options.install, options.results)
        first = [test for test in tests_of(options.build, suites, without) if test["priority"] > 0]
        for targets in targets_of(options.build, first), targets_of(options.build, tests_of(options.build, suites, without)):
            if not installed.done():
                compile_targets(options.build, targets, runner.progress)
        result_of(installed)
    # What was installed, or a change of meson's files, may bring further tests.
    subprocess.run(["ninja", "-C", options.build, "build.ninja"], check=True, stdout=subprocess.DEVNULL)
    tests = list(tests_of(options.build, suites, without))
    runner.progress.left = len(tests)
    parts = []
    for waits in True, False:
        some = [test for test in tests if (test["priority"] > 0) == waits]
        everything = not waits and not suites and not without
        if (some or everything) and runner.compile([] if everything else targets_of(options.build, some)):
            parts += [part for test in some for part in runner.start(test)]
    for part in parts:
        result_of(part)


main()
