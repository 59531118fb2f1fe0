#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Observes a running cluster for the demos, through the CLI and the event files.

  observe.py formed STARLING COUNT SOCKET...       wait until every node sees COUNT members ALIVE
  observe.py incarnation STARLING NAME SOCKET      print NAME's incarnation as seen by that node
  observe.py times NAME SINCE_NS TYPES FILE...     wait until every file has the last of TYPES (comma-separated)
                                                   about NAME; print a JSON list of milliseconds since SINCE_NS
  observe.py table TYPES                           print such a list, read from stdin, as a table
  observe.py spread TYPES                          the same list as one JSON object of minimum, median, maximum
  observe.py slowest TYPES                         read one such list per line, and print the slowest node's
                                                   times as one JSON object of minimum, median, maximum
  observe.py bench                                 print the benchmark's JSON object, read from stdin, as text
  observe.py replication                           the same for `starling-bench replicate`
  observe.py conditions                            compare that run's host with the one of the published results
  observe.py ports COUNT                           print COUNT ports, and reserve them until the pipe is closed
"""
import json
import os
import re
import select
import signal
import statistics
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
import launcher
from reserved_port import reserve_port

WAIT_SECONDS = 20
POLL_SECONDS = 0.03
RESULTS = Path(__file__).resolve().parents[2] / "bench/RESULTS.md"


def wait_until(what, condition):
    return launcher.wait_until(condition, WAIT_SECONDS, POLL_SECONDS) or sys.exit(f"demo: timed out after {WAIT_SECONDS} s waiting until {what}")


def members(starling, socket):
    listing = subprocess.run([starling, "--socket", socket, "members", "--json"], capture_output=True, check=False)
    return json.loads(listing.stdout)["members"] if listing.returncode == 0 else []


def formed(starling, count, *sockets):
    def alive(socket):
        return sum(member["status"].upper() == "ALIVE" for member in members(starling, socket))
    for socket in sockets:
        wait_until(f"{socket} sees {count} members ALIVE", lambda: alive(socket) == int(count))


def ports(count):
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the nodes keep their ports while they shut down
    for _ in range(int(count)):
        print(reserve_port(), flush=True)
    reader = select.poll()
    reader.register(sys.stdout, select.POLLERR)
    reader.poll()


def incarnation(starling, name, socket):
    print(next(member["incarnation"] for member in members(starling, socket) if member["name"] == name))


def events(path):
    with open(path, encoding="utf-8") as file:
        # A last line without a newline is still being written.
        return [json.loads(line) for line in file.read().splitlines(keepends=True) if line.endswith("\n")]


def first_event_ms(path, name, since_ns, kind):
    for event in events(path):
        if event.get("name") == name and event["type"] == kind and event["time_ns"] >= since_ns:
            return round((event["time_ns"] - since_ns) / 1e6, 1)
    return None


def times(name, since_ns, types, *paths):
    kinds = types.split(",")
    rows = []
    for path in paths:
        node = os.path.basename(path).split(".")[0]
        wait_until(f"{node} reports {name} {kinds[-1]}", lambda: first_event_ms(path, name, int(since_ns), kinds[-1]) is not None)
        rows.append({"node": node, **{kind: first_event_ms(path, name, int(since_ns), kind) for kind in kinds}})
    print(json.dumps(rows))


def summarize(rows, kind):
    values = [row[kind] for row in rows if row[kind] is not None]
    return {"min": min(values), "median": statistics.median(values), "max": max(values)} if values else {}


def table(types):
    rows, kinds = json.load(sys.stdin), types.split(",")
    show = lambda value: "-" if value is None else f"{value:.1f}"
    line = lambda label, values: print(f"    {label:10}" + "".join(f"{value:>12}" for value in values))
    line("", [kind.upper() + " ms" for kind in kinds])
    for row in rows:
        line(row["node"], [show(row[kind]) for kind in kinds])
    for which in "min", "median", "max":
        line(which, [show(summarize(rows, kind).get(which)) for kind in kinds])


def spread(types):
    rows = json.load(sys.stdin)
    print(json.dumps({kind + "_ms": summarize(rows, kind) for kind in types.split(",")})[1:-1])


def slowest(types):
    kills = [json.loads(line) for line in sys.stdin]
    worst = [{kind: max(row[kind] or 0 for row in rows) for kind in types.split(",")} for rows in kills]
    print(json.dumps({kind + "_ms": summarize(worst, kind) for kind in types.split(",")}))


def published(pattern):
    match = re.search(pattern, RESULTS.read_text(encoding="utf-8"), re.S)
    return match[1] if match else "-"


def bench():
    run = json.load(sys.stdin)
    latency = ", ".join(f"{name} {value:.0f}" for name, value in run["latency_ns"].items())
    print(f"    encrypted: {run['mpps']:.2f} Mpps, {run['cycles_per_packet']:.0f} cycles/packet; "
          f"cipher only: {run['baseline_mpps']:.2f}; unencrypted: {run['clear_mpps']:.2f}")
    print(f"    latency at half that rate, in ns: {latency}")
    print("    published, encrypted:", published(r"table core -->.*?\| Starling \| (\S+)"), "Mpps")


def replication():
    run = json.load(sys.stdin)
    limits = "default limits" if run["default_limits"] else "no limits"
    for load in run["loads"]:
        latency = ", ".join(f"{name} {load['latency_ns'][name] / 1e3:,.0f} us" for name in ("p50", "p99"))
        print(f"    {limits}, {load['load']} load: {load['delivered_per_s']:,.0f} updates/s delivered; {latency}")
    print(f"    {limits}: {run['reserved_bytes']:.0f} bytes reserved per session; a restarted standby was refilled in {run['refill_s']:.2f} s")
    setup, row = ("default limits, over UDP", "UDP, default limits, signing") if run["default_limits"] else ("no limits", "memif")
    print(f"    published, {setup}, a million sessions:", published(rf"\| Sessions, {row} \| (\S+)"), "updates/s")


def conditions():
    run = json.load(sys.stdin)
    hosts = [("this run", re.search(r"ran on ([^;]+)", run["machine"])[1], run["hugepages"]),
             ("published", published(r"ran on ([^;]+)"), published(r"Hugepages: in (\d+)") != "0")]
    for name, machine, has_hugepages in hosts:
        print(f"    {name}: {machine}; {'with' if has_hugepages else 'without'} hugepages")


{"formed": formed, "incarnation": incarnation, "times": times, "table": table, "spread": spread,
 "slowest": slowest, "bench": bench, "replication": replication, "conditions": conditions,
 "ports": ports}[sys.argv[1]](*sys.argv[2:])
