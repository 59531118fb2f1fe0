#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Follows every guide, and then leaves all of their clusters running for longer than the default timers.

Every node must stay up, with no alarm.
"""
import argparse
import json
import os
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from session import SERVERS
from sessions_test import PAGES_AT_ONCE, Site, pages_with_sessions, run_isolated

# Twice the ten minutes for which a node remembers events and counts as recently started.
DURATION_S = 1200
# Long enough for the alarms that a guide provokes to expire.
SETTLE_S = 180
POLL_S = 30
# High latency raises no alarm, leaves the neighbor up, and depends only on the load of this host.
WARNING = re.compile(r"\S+ (warning|error) (?!.* has high latency;)")

# Headings before which a reader may stop with a complete configuration.
STOPS = {"signing": ["## Revoke a member"]}

# Commands that undo the faults that a guide demonstrates. Stopped daemons are always started.
REPAIRS = {
    "dual-plane": [("switch", "plane a 2 forwarding")],
    "health-checks": [("node3", "rm /run/db-down"),
                      ("node2", "sed 's/8080/6379/; s/web.pid/cache.pid/' /etc/web.conf >/etc/cache.conf && nginx -c /etc/cache.conf")],
}


def find_problems(site):
    for server in SERVERS:
        info = site.run(server, "starling --json info")
        if info.returncode != 0:
            yield f"{server}: {info.stdout.strip()}"
            continue
        yield from (f"{server}: alarm: {alarm['text']}" for alarm in json.loads(info.stdout)["alarms"])
        up = site.run(server, "starling members --up --names").stdout.split()
        if sorted(up) != list(SERVERS):
            yield f"{server}: the members that are up are {up}"


def set_up(build, page, stop):
    name = page.stem + (f"-part{STOPS[page.stem].index(stop) + 1}-" if stop else "")
    site = Site(build, Path(os.environ["PAGES_WORK"]) / name)
    site.follow(page, stop)
    for machine, command in REPAIRS.get(page.stem, []) + [(server, "systemctl start starlingd") for server in SERVERS]:
        result = site.run(machine, command)
        assert result.returncode == 0, f"{page.name}: {machine}# {command}\n{result.stdout}"
    return site


def watch(site, duration_s):
    """Returns True if the cluster stays healthy. The logs reveal what happens between two polls."""
    deadline = time.monotonic() + SETTLE_S
    while (problems := list(find_problems(site))) and time.monotonic() < deadline:
        time.sleep(2)
    logs = {server: site.directory / server / "root/run/starlingd.log" for server in SERVERS}
    offsets = {server: log.stat().st_size for server, log in logs.items()}
    started = time.monotonic()
    while not problems and time.monotonic() < started + duration_s:
        time.sleep(POLL_S)
        problems = list(find_problems(site))
        for server, log in logs.items():
            lines = log.read_bytes()[offsets[server]:].decode().splitlines()
            problems += [f"{server}: {line}" for line in lines if WARNING.match(line)]
    verdict = f"{site.directory.name.rstrip('-')}: {'failed' if problems else 'passed'} after {time.monotonic() - started:.0f} s"
    print("\n  ".join([verdict, *problems]), flush=True)
    return not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("pages", type=Path, nargs="*")
    parser.add_argument("--seconds", type=int, default=DURATION_S)
    args = parser.parse_args()
    pages = [page.resolve() for page in args.pages] or pages_with_sessions()
    guides = [(page, stop) for page in pages for stop in (*STOPS.get(page.stem, []), None)]
    with ThreadPoolExecutor(PAGES_AT_ONCE) as pool:
        sites = list(pool.map(lambda guide: set_up(args.build.resolve(), *guide), guides))
    print(f"watching {len(sites)} clusters for {args.seconds} s", flush=True)
    with ThreadPoolExecutor(len(sites)) as pool:
        return 0 if all(list(pool.map(lambda site: watch(site, args.seconds), sites))) else 1


if __name__ == "__main__":
    sys.exit(run_isolated(main))
