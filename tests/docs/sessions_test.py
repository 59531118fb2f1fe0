#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the documented commands on four simulated hosts, and compares their output with the documentation.

usage: sessions_test.py BUILD [PAGE...]. README.md in this directory says how a page is written.
"""
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from session import END_OF_SETUP, SERVERS, match, steps_of

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TIMEOUT_S = 60
PAGES_AT_ONCE = 4
SKIPPED = 77

# Sets up a host's name, address, and private directories. The host runs until its stdin is closed.
BOOT = """
echo $name >/proc/sys/kernel/hostname
ip link set lo up
ip address add 192.0.2.$number/24 dev eth0
mkdir etc work home
mount -t overlay -o lowerdir=/etc,upperdir=$PWD/etc,workdir=$PWD/work etc /etc
mkdir -p /etc/starling
for directory in /run /var/lib /etc/starling /usr/local/sbin; do mount -t tmpfs -o mode=755 own $directory; done
mkdir -m 700 /var/lib/starling
grep -q ^starling: /etc/passwd || echo starling:x:64123:64123::/:/bin/false >>/etc/passwd
ln -s /proc/$$/root root
echo up
exec cat
"""

# Every other page starts from the cluster that this page creates.
FIRST_PAGE = ROOT / "docs/quickstart.md"


class Site:
    """The servers and the host `admin`, on one switch."""

    def __init__(self, build, directory):
        self.directory, self.machines, self.ids = directory, {}, {}
        self.environment = {"PATH": f"{HERE}/bin:{build}:/usr/sbin:/usr/bin:/sbin:/bin", "SITE": str(directory), "LC_ALL": "C.UTF-8"}
        subprocess.run([ROOT / "scripts/lab", "--prefix", directory.name, "up", "4"], check=True, stdout=subprocess.DEVNULL)
        for number, name in enumerate((*SERVERS, "admin"), 1):
            (directory / name).mkdir(parents=True)
            self.machines[name] = subprocess.Popen(
                ["ip", "netns", "exec", f"{directory.name}{number}", "unshare", "--mount", "--uts", "sh", "-ec", BOOT], cwd=directory / name,
                env={**self.environment, "name": name, "number": str(number)}, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            assert self.machines[name].stdout.readline() == b"up\n", f"the machine {name} did not start"

    def run(self, machine, command):
        command = re.sub(r"\w+", lambda word: self.ids.get(word[0], word[0]), command)
        if machine == "switch":
            words = [ROOT / "scripts/lab", "--prefix", self.directory.name, *command.split()]
        else:
            words = ["nsenter", f"--target={self.machines[machine].pid}", "--mount", "--uts", "--net",
                     "bash", "-c", f"cd $SITE/{machine}/home\n{command}"]
        return subprocess.run(words, env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=TIMEOUT_S, check=False)

    def run_step(self, page, step, machine):
        """Retries a command until its output matches the page, because updates take time to propagate."""
        end = time.monotonic() + TIMEOUT_S
        first = last = self.run(machine, step.command)
        while (ids := match(step.shown, last.stdout)) is None or last.returncode != step.status:
            # The summary of all tests keeps only the first line.
            assert time.monotonic() < end, (f"FAIL: {page}:{step.line}: {machine}# {step.command!r}: {last.stdout[-400:]!r}\n"
                                            f"The page shows:\n{step.shown}\n"
                                            f"It printed at first:\n{first.stdout}\nAt last, with exit code {last.returncode}:\n{last.stdout}")
            time.sleep(0.2)
            last = self.run(machine, step.command)
        self.ids.update(ids)

    def follow(self, page, stop=None):
        """Creates the quickstart's cluster, and runs a page to its end or to the text `stop`."""
        if page != FIRST_PAGE:
            self.follow(FIRST_PAGE, END_OF_SETUP)
        text = page.read_text(encoding="utf-8")
        for step in steps_of(text[:text.index(stop)] if stop else text):
            for machine in step.machines:
                self.run_step(page, step, machine)

    def power_off(self):
        for name, machine in self.machines.items():
            self.run(name, "systemctl kill starlingd; systemctl kill starling-web")
            machine.communicate()


def check_page(build, work, page):
    """Runs a page and returns its first error, or an empty string."""
    site = Site(build, work / page.stem)
    try:
        site.follow(page)
        return ""
    except AssertionError as error:
        return f"{error}\n"
    finally:
        site.power_off()


def pages_with_sessions():
    return [page for page in sorted(ROOT.glob("docs/**/*.md"), reverse=True) if steps_of(page.read_text(encoding="utf-8"))]


def run_isolated(function):
    """Restarts this program in its own namespaces, calls the function there, and returns the exit status."""
    if os.geteuid() != 0:
        print("the machines are namespaces, which need root")
        return SKIPPED
    if "PAGES_WORK" not in os.environ:
        # All processes, mounts and network namespaces end with this child, also after a failure.
        with tempfile.TemporaryDirectory() as work:
            return subprocess.call(["unshare", "--mount-proc", "--net", "--pid", "--fork", "--kill-child", "sh", "-ec",
                                    'mount -t tmpfs run /run; mount -t tmpfs work "$PAGES_WORK"; "$@"; exit', "-", sys.executable, *sys.argv],
                                   env={**os.environ, "PAGES_WORK": work})
    return function()


def main():
    build, *named = (Path(word).resolve() for word in sys.argv[1:])
    pages = named or pages_with_sessions()
    assert pages, "no page has a session"
    with ThreadPoolExecutor(PAGES_AT_ONCE) as pool:
        return "".join(pool.map(lambda page: check_page(build, Path(os.environ["PAGES_WORK"]), page), pages)) or 0


if __name__ == "__main__":
    sys.exit(run_isolated(main))
