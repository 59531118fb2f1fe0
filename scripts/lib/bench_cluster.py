# SPDX-License-Identifier: BSD-3-Clause
"""Clusters of real Starling or memberlist processes, and the reporting that the benchmarks share."""
import argparse
import contextlib
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

from .launcher import TIMEOUT_S, Launcher, wait_until

ROOT = Path(__file__).resolve().parents[2]
MEMBERLIST = "bench/cluster/memberlist-node"
EMBEDDED = "bench/cluster/embedded-node"
SEEDS = 3
POLL_S = 0.5  # polling more often would take CPU time from the nodes


def program_of(system):
    return {"starling": "starlingd", "embedded": EMBEDDED, "memberlist": MEMBERLIST}[system.split("-")[0]]


class Namespace(Launcher):
    """A launcher with a private network namespace. Closing `stack` kills the processes."""

    def __init__(self, stack, build):
        super().__init__(build, signal.SIGKILL)
        stack.push(self)
        self.holder = self.start("holder", "unshare", "--net", "sh", "-c", "echo; exec sleep infinity", stdout=subprocess.PIPE)
        if not self.holder.stdout.readline():
            sys.exit("cannot create a network namespace; run as root")
        self.enter = ["nsenter", f"--target={self.holder.pid}", "--net"]
        self.run("ip", "link", "set", "lo", "mtu", "1500", "up")

    def run(self, *command, stdin=""):
        subprocess.run([*self.enter, *command], input=stdin, text=True, check=True, stdout=subprocess.DEVNULL)


class Cluster(Namespace):
    """Encrypted nodes n0, n1, ... on the loopback interface of a private network namespace."""

    def __init__(self, stack, build, name, size, tuning):
        """`tuning` lists configuration file lines for starlingd, or command-line flags for memberlist. An embedded node knows "signed"."""
        super().__init__(stack, build)
        self.name, self.size, self.tuning = name, size, tuning
        self.program = program_of(name)
        self.is_starling = self.program != MEMBERLIST
        self.failed = set()  # indexes of the nodes that cannot reply
        self.cursors = [0] * size
        self.addresses = [f"10.77.{i // 250}.{i % 250 + 1}" for i in range(size)]
        self.run("ip", "-batch", "-", stdin="".join(f"address add {a}/32 dev lo\n" for a in self.addresses))
        (self.directory / "node.conf").write_text("".join(line + "\n" for line in tuning))
        self.nodes = [self.start_node(i, tuning) for i in range(size)]
        if not self.wait_converged(TIMEOUT_S):
            sys.exit(f"{name}: the cluster did not form in {TIMEOUT_S} s; try fewer --nodes")
        self.formed_at = time.monotonic()

    def start_node(self, i, tuning):
        seeds = self.addresses[:SEEDS]
        # With autogroup scheduling, a session per node gives each the CPU share of a separate service.
        if self.program == "starlingd":
            return self.start_daemon(i, f"--config={self.directory}/node.conf", "--cluster.name=bench", f"--node.name=n{i}",
                                     f"--port.address={self.addresses[i]}/32", "--join.seeds=" + ",".join(seeds),
                                     wrapper=self.enter, start_new_session=True)
        if self.program == EMBEDDED:
            signing = ["env", f"NODE_KEY={self.node_key(i)}"] if "signed" in tuning else []
            command = [*signing, self.build / EMBEDDED, f"n{i}", f"{self.addresses[i]}:7947", self.key_file(), self.socket(i), *seeds]
        else:
            command = [self.build / MEMBERLIST, f"-name=n{i}", f"-address={self.addresses[i]}", f"-nodes={self.size}",
                       f"-socket={self.socket(i)}", *tuning, *seeds]
        return self.start(i, *self.enter, *command, start_new_session=True)

    def node_key(self, i):
        if not (path := self.directory / f"{i}.key").exists():
            self.run(self.build / "starling", "cert", "keygen", path)
        return path.read_text()

    def kill(self, i):
        self.failed.add(i)
        self.nodes[i].kill()
        self.nodes[i].wait()

    def hang(self, i):
        self.failed.add(i)
        self.nodes[i].send_signal(signal.SIGSTOP)

    def power_off(self, i):
        """Silence the node and its address, so that the kernel does not reply for it either."""
        self.hang(i)
        self.set_filter("off", "".join(f"ip daddr {self.addresses[k]} drop;" for k in self.failed))

    def restart_failed(self):
        for i in list(self.failed):
            self.kill(i)
        self.set_filter("off", "")
        while self.failed:
            i = self.failed.pop()
            Path(self.socket(i)).unlink(missing_ok=True)
            self.nodes[i], self.cursors[i] = self.start_node(i, self.tuning), 0

    def sees_all(self, i):
        if self.nodes[i].poll() is not None:
            sys.exit(f"{self.name}: node n{i} exited:\n" + self.read_log(i)[-2000:])
        with contextlib.suppress(OSError):  # the node is still starting
            return len(self.ask(i, "members", up=True)) == self.size
        return False

    def wait_converged(self, timeout_s):
        return wait_until(lambda: all(map(self.sees_all, range(self.size))), timeout_s, POLL_S)

    def warm_up(self, seconds):
        time.sleep(max(0, self.formed_at + seconds - time.monotonic()))

    def new_events(self):
        """Return the events of all running nodes since the previous call. "observer" is the node's index."""
        events = []
        for i in {i for i, node in enumerate(self.nodes) if node.returncode is None} - self.failed:
            for event in self.ask(i, "events", after=self.cursors[i]):
                self.cursors[i] = event["sequence"]
                events.append({**event, "observer": i})
        return events

    def set_loss(self, percent):
        """Drop this share of all packets, UDP and TCP alike."""
        self.set_filter("loss", f"numgen random mod 100 < {percent} drop;" if percent else "")

    def set_filter(self, table, rules):
        self.run("nft", "-f", "-", stdin=f"add table ip {table}\ndelete table ip {table}\n"
                 f"table ip {table} {{ chain input {{ type filter hook input priority 0; {rules} }}; }}\n")

    def sum_proc(self, files, pattern):
        """Add up a number in the /proc files of all nodes and their child processes."""
        sessions = {node.pid for node in self.nodes}
        total = 0
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # the process has exited
                if os.getsid(int(process.name)) in sessions:
                    total += sum(int(re.search(pattern, file.read_text())[1]) for file in process.glob(files))
        return total

    def usage(self):
        """Return the time, the CPU seconds of all nodes, and the IP bytes that they sent."""
        cpu_ns = self.sum_proc("task/*/schedstat", r"(\d+)")
        sent = re.search(r"lo: *(\d+)", Path(f"/proc/{self.holder.pid}/net/dev").read_text())[1]
        return time.monotonic(), cpu_ns / 1e9, int(sent)


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"expected a positive number, not {text}")
    return int(text)


def duration(text):
    """Parse a duration such as 500ms or 3s, and return it in seconds."""
    if not (match := re.fullmatch(r"([0-9.]+)(ms|s|m)", text)):
        raise argparse.ArgumentTypeError(f"expected a duration such as 500ms or 3s, not {text}")
    return float(match[1]) * {"ms": 0.001, "s": 1, "m": 60}[match[2]]


def make_parser(description, systems, scenarios, nodes, seconds):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--build", type=Path, default=ROOT / "build", help="build directory")
    parser.add_argument("--json", type=Path, help="write the results, with every trial, to this file")
    parser.add_argument("--systems", nargs="+", choices=systems, default=list(systems), help="systems to measure")
    parser.add_argument("--scenarios", nargs="+", choices=scenarios, default=list(scenarios), help="scenarios to run")
    parser.add_argument("--nodes", type=positive, default=nodes, help="cluster size")
    parser.add_argument("--trials", type=positive, default=3, help="repetitions of each measurement")
    parser.add_argument("--trial-time", type=duration, default=f"{seconds}s", help="duration of a trial")
    parser.add_argument("--warm-up", type=duration, default="62s", help="time to wait; a node has higher limits in its first minute")
    return parser


@contextlib.contextmanager
def start_clusters(options, systems):
    """Start one cluster for each selected system, so that they all warm up at the same time."""
    if options.nodes < SEEDS:
        sys.exit(f"invalid --nodes {options.nodes}: expected at least {SEEDS}")
    for program in map(program_of, options.systems):
        if not (options.build / program).exists():
            sys.exit(f"{options.build / program} does not exist; run scripts/install-deps --optional, and build again")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with contextlib.ExitStack() as stack:
        clusters = [Cluster(stack, options.build.resolve(), name, options.nodes, systems[name]) for name in options.systems]
        progress(f"warming up for {options.warm_up:g} s")
        clusters[-1].warm_up(options.warm_up)
        yield clusters


def progress(text):
    print(time.strftime("%T"), text, file=sys.stderr, flush=True)


def spread(values):
    values = list(values)
    return {"median": statistics.median(values), "min": min(values), "max": max(values)} if values else None


def format_cell(value):
    if value is None:
        return "-"
    if isinstance(value, dict):
        return "{median} ({min} to {max})".format(**{key: format_cell(number) for key, number in value.items()})
    if isinstance(value, str):
        return value
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def format_table(header, rows):
    return "\n".join("| " + " | ".join(map(format_cell, row)) + " |" for row in [header, ["---"] * len(header), *rows])


def results_table(results, labels):
    """Format {system: {scenario: {metric: value}}}. `labels` maps (scenario, metric) to the title of a row."""
    rows = [[label, *(result.get(scenario, {}).get(metric) for result in results.values())]
            for (scenario, metric), label in labels.items()]
    return format_table(["Median (range)", *results], [row for row in rows if any(cell is not None for cell in row[1:])])


def report(options, systems, results, labels):
    table = results_table(results, labels)
    print(table)
    if options.json:
        settings = {key: value for key, value in vars(options).items() if not isinstance(value, Path)}
        options.json.write_text(json.dumps({"settings": settings, "tuning": {name: systems[name] for name in results},
                                            "load_average": os.getloadavg(), "results": results, "table": table}) + "\n")
