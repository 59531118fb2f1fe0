#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Brings real clusters into the states of states.py, and checks what a real Prometheus makes of them.

usage: faults.py BUILD [STATE...]

All clusters run at once, on the loopback interface of a private network namespace. They share one Prometheus, so a rule
or a tile that mixes them up fails too. This takes 11 minutes, or 4 without the state `healthy`.
"""
import concurrent.futures
import contextlib
import errno
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import time
import urllib.parse

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lab"))
from states import PANELS, SHIPPED, STATES, TILES, color_of, describe_alert, query_of  # noqa: E402
from web_cluster import Launcher, enter_namespace, get, run, skip, wait_for  # noqa: E402

PROMETHEUS = "127.0.0.1:9090"
SCRAPE_S = 5
HEALTHY_S = 600
# Longer than any rule that concerns these faults waits, so that a wrong alert has time to fire.
FAULT_S = 150
CONFIG = """
[cluster]
name = {cluster}
[join]
seeds = {n1}, {n2}
[failover]
voters = {voters}
[group gateway]
candidates = n1, n2
require_quorum = {quorum}
table = sessions
table_max_keys = 100
"""


def query(expression):
    status, _, body = get("/api/v1/query?" + urllib.parse.urlencode({"query": expression}), at=PROMETHEUS)
    if status not in (0, 200, 503):
        raise AssertionError(f"{expression}: {body}")
    return json.loads(body)["data"]["result"] if status == 200 else []


class Cluster(Launcher):
    """The method with the name of a state brings the cluster into it."""

    def __init__(self, build, name):
        super().__init__(build, signal.SIGKILL)
        self.name, self.state = name, STATES[name]
        self.nodes = ("n1", "n2") if self.state.is_pair else ("n1", "n2", "n3")
        self.addresses = {node: f"127.0.{list(STATES).index(name) + 1}.{node[1]}" for node in self.nodes}

    def start_node(self, node):
        self.start_daemon(node, f"--config={self.directory}/node.conf", f"--node.name={node}", f"--port.address={self.addresses[node]}")

    def form(self):
        (self.directory / "node.conf").write_text(CONFIG.format(
            cluster=self.name, voters=", ".join(self.nodes), quorum="no" if self.state.is_pair else "yes", **self.addresses))
        for node, address in self.addresses.items():
            run("ip", "address", "add", f"{address}/8", "dev", "lo")
            self.start_node(node)
            self.start(f"web-{node}", self.build / "starling-web", "--socket", self.socket(node), "--listen", f"{address}:7980")
        if self.wait_for_owner() != "n1":
            self.run_cli("n2", "group", "move", "gateway", "n1")
        self.wait_for("n1", "n1 is the owner", lambda: self.wait_for_owner() == "n1")
        for key in range(10):
            self.write(key)

    def wait_for_owner(self):
        """Returns the owner, once it has a verified standby."""
        def find():
            tables = {node: self.ask(node, "tables")[0] for node in ("n1", "n2")}
            return next((node for node, table in tables.items() if table["owner"] == node and table["standbys"][0]["state"] == "verified"), None)
        return self.wait_for("n1", "the owner has a standby", find, interval_s=0.5)

    def write(self, key):
        self.ask("n1", "set", table="sessions", key=f"k{key}", value=str(time.time()))

    def kill(self, *names):
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes[name].wait()

    def cut_off(self, node):
        rules = "".join(f"ip {end} {self.addresses[node]} meta l4proto udp drop; " for end in ("saddr", "daddr"))
        run("nft", f"table ip {self.name} {{ chain input {{ type filter hook input priority 0; {rules}}}; }}")

    def wait_for_command(self, node, *words):
        command = [self.build / "starling", "--socket", self.socket(node), *words]
        self.wait_for(node, " ".join(words), lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0, interval_s=0.5)

    def healthy(self):
        for second in range(HEALTHY_S - FAULT_S):
            self.write(second % 10)
            time.sleep(1)

    def rolling_restart(self):
        """Follows docs/upgrades.md. SIGUSR2 is what `systemctl restart` sends."""
        for node in self.nodes:
            self.wait_for_command(node, "maintenance", "--check")
            self.processes[node].send_signal(signal.SIGUSR2)
            self.processes[node].wait()
            self.start_node(node)
            self.wait_for_command(node, "health", "--check")

    def standby_killed(self):
        self.kill("n2")

    standby_of_pair_killed = standby_killed

    def standby_cut_off(self):
        self.cut_off("n2")

    split_brain = standby_cut_off

    def table_full(self):
        for key in range(100):
            self.write(key)

    def crash_loop(self):
        for _ in range(7):
            owner = self.wait_for_owner()
            self.kill(owner)
            time.sleep(2)
            self.start_node(owner)
            time.sleep(12)

    def candidates_killed(self):
        self.kill("n1", "n2")

    def owner_not_scraped(self):
        self.kill("web-n1")

    def all_killed(self):
        self.kill(*self.nodes)

    def hold_state(self):
        for second in range(FAULT_S):
            time.sleep(1)
            if self.name == "table_full":
                try:
                    self.write(100 + second)
                except OSError as error:
                    assert error.errno == errno.EDQUOT, error

    def firing(self, pattern="{}"):
        selector = f'ALERTS{{alertstate="firing", cluster=~"{self.name}|"}}'
        return {describe_alert(one["metric"]) for one in query(pattern.format(selector))}

    def compare_tiles(self, expected):
        for title, shown in expected.items():
            for value in [float(one["value"][1]) for one in query(query_of(TILES[title], self.name))] or [None]:
                if not shown.matches(color := color_of(TILES[title], value), value):
                    yield f"the tile '{title}' shows {value} in {color}; expected {shown}"

    def check(self):
        """Injects the fault, and returns the differences from what is expected."""
        getattr(self, self.name)()
        self.hold_state()
        problems = list(self.compare_tiles(self.state.all_tiles()))
        for when, alerts in (("now", self.firing()), ("at some time", self.firing("max_over_time({}[1h])"))):
            if alerts != self.state.alerts:
                problems.append(f"firing {when}: {sorted(alerts)}; expected {sorted(self.state.alerts)}")
        for panel in PANELS:  # an invalid query raises an exception
            for target in range(len(panel["targets"])):
                query(query_of(panel, self.name, target))
        alarms = [f"{one['metric']['instance']} {one['metric']['kind']}" for one in
                  query(f'starling_alarms > 0 and on (instance) starling:node_up{{cluster="{self.name}"}}')]
        print(f"{'FAILED' if problems else 'passed'} {self.name}: {', '.join(sorted(self.firing())) or 'no alert'}",
              *problems, *(alarms if problems else ()), sep="\n    ", flush=True)
        return problems


def start_prometheus(launcher, clusters):
    targets = [f"{address}:7980" for cluster in clusters for address in cluster.addresses.values()]
    (config := launcher.directory / "prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": f"{SCRAPE_S}s", "evaluation_interval": f"{SCRAPE_S}s"},
        "rule_files": [str(SHIPPED / "alerts.yml")],
        "scrape_configs": [{"job_name": "starling", "static_configs": [{"targets": targets}]}]}))
    launcher.start("prometheus", "prometheus", f"--config.file={config}", f"--storage.tsdb.path={launcher.directory}/data",
                   f"--web.listen-address={PROMETHEUS}")
    wait_for("every node is scraped", lambda: len(query("starling:node_up == 1")) == len(targets), interval_s=1)


def main(build, *names):
    if shutil.which("prometheus") is None or shutil.which("nft") is None:
        skip("needs prometheus and nft")
    enter_namespace()
    with contextlib.ExitStack() as stack:
        # The kernel kills a process when the thread that started it ends, so the threads outlive the clusters.
        threads = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(STATES)))
        clusters = [stack.enter_context(Cluster(build, name)) for name in names or STATES]
        list(threads.map(Cluster.form, clusters))
        start_prometheus(stack.enter_context(Launcher(build)), clusters)
        return 1 if any(list(threads.map(Cluster.check, clusters))) else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 1 else __doc__)
