# SPDX-License-Identifier: BSD-3-Clause
"""Implements demo-kubernetes. The tests reuse its Cluster class. Usage: kube.py BUILD_DIRECTORY"""
import concurrent.futures
import contextlib
import ctypes
import functools
import itertools
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lib import launcher
from lib.plot_colors import color_of

SCRIPTS = pathlib.Path(__file__).resolve().parents[1]
SERVICE, PODS = ("10.96.0.8", 80), 6  # as in lib/kube/web.yaml
SLICES = "/apis/discovery.k8s.io/v1/endpointslices?watch=1&resourceVersion=0&labelSelector=kubernetes.io/service-name=web"
LAB = os.environ["LAB"] = f"sl{os.getpid()}-"
wait_for = functools.partial(launcher.wait_for, timeout_s=300, interval_s=0.5)
# Never reuse a source port: conntrack would send it to the same dead pod, even in the next measurement.
source_ports = itertools.count(11000)


def lab(*words, **options):
    return subprocess.run([SCRIPTS / "kube-lab", *words], **{"check": True, "stdout": subprocess.PIPE, "text": True, **options}).stdout


class Cluster(contextlib.ExitStack):
    """Context manager for a three-Node cluster with the Service `web` and the image of a build."""

    def __init__(self, build):
        super().__init__()
        self.build = pathlib.Path(build).resolve()
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        (self.directory / "scripts").symlink_to(SCRIPTS)
        self.history = [(0, [])]  # one (time, Node of each ready endpoint) entry per change

    def start(self):
        for number in signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, signal.default_int_handler)
        self.callback(lab, "down")
        image = self.directory / "starling.oci"
        with subprocess.Popen([SCRIPTS / "image", f"--from={self.build}", f"--to={image}"], stdout=subprocess.DEVNULL):
            lab("up")
            self.shell("kubectl apply -f scripts/lib/kube/web.yaml")
        lab("load", image)
        watch = subprocess.Popen([SCRIPTS / "kube-lab", "run", "kubectl", "get", "--raw", SLICES], stdout=subprocess.PIPE)
        self.callback(watch.kill)
        threading.Thread(target=self.record_endpoints, args=(watch.stdout,), daemon=True).start()
        self.await_endpoints()

    def record_endpoints(self, lines):
        slices = {}
        for change in map(json.loads, lines):
            slices[change["object"]["metadata"]["name"]] = change["type"] != "DELETED" and change["object"]["endpoints"] or []
            ready = [one["nodeName"] for endpoints in slices.values() for one in endpoints if one["conditions"]["ready"]]
            self.history.append((time.monotonic(), ready))

    def await_endpoints(self, count=PODS):
        wait_for(f"the Service has {count} endpoints", lambda: len(self.history[-1][1]) == count)

    def shell(self, commands, **options):
        return lab("run", "bash", "-eo", "pipefail", "-c", f'PATH="$0:$PATH"; {commands}', self.build, cwd=self.directory, **options)

    def run_doc_commands(self, heading):
        """Runs the first block of commands below a heading of docs/kubernetes.md."""
        page = (SCRIPTS.parent / "docs/kubernetes.md").read_text(encoding="utf-8")
        return self.shell(re.search(rf"## {heading}\n.*?```console\n(.*?)```", page, re.S)[1])

    def await_members(self):
        count = "kubectl -n starling exec {} -- starling members --status alive --names | wc -l"
        command = f"kubectl -n starling get pods -l app.kubernetes.io/name=starling -o name | xargs -I{{}} {count}"
        wait_for("all three nodes see each other", lambda: self.shell(command, check=False, stderr=subprocess.DEVNULL) == "9\n")

    def power_off_node(self):
        """Powers off Node 3. Returns the time of the power loss and the seconds until its pods left the Service."""
        started = time.monotonic()
        lab("off", "3")
        times = wait_for("its pods have left", lambda: [when for when, ready in self.history if when > started and "n3" not in ready])
        return started, times[0] - started

    def restore_power(self):
        lab("on", "3")
        self.await_endpoints()


def connect():
    """Connects from Node 1, timing out before the first SYN retransmission. Returns the start time on failure."""
    with open(f"/run/netns/{LAB}n1", "rb") as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
    started = time.monotonic()
    try:
        return socket.create_connection(SERVICE, 0.9, ("", next(source_ports))).close()
    except OSError:
        return started


def measure(cluster, title):
    """Prints a row of the table. Returns the title, and the seconds after the power loss at which connections failed."""
    def fault():
        result = cluster.power_off_node()
        time.sleep(5)  # keep connecting, to show that the failures have stopped
        return result

    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        outcome, attempts = pool.submit(fault), []
        while not outcome.done():
            attempts.append(pool.submit(connect))
            time.sleep(0.05)
    started, seconds = outcome.result()
    failures = [attempt.result() - started for attempt in attempts if attempt.result()]
    print(f"{title:18}{seconds:22.1f} s{len(failures):21}{max(failures, default=0):13.1f} s", flush=True)
    return title, failures


def plot(rows, path):
    end = max(max(failures, default=0) for _, failures in rows) + 5
    lines = ["set terminal svg size 720,300 font 'sans,13' background 'white'", "set key left top Left reverse", "set grid",
             "set xlabel 'seconds after the power loss'", "set ylabel 'failed connections'", f"set xrange [0:{end}]",
             "plot " + ", ".join(f"'-' with steps linewidth 3 linecolor '{color_of(title)}' title '{title}: {len(failures)}'"
                                 for title, failures in rows)]
    for _, failures in rows:
        lines += [f"{when} {count}" for count, when in enumerate([0, *failures])] + [f"{end} {len(failures)}", "e"]
    path.write_bytes(subprocess.check_output("gnuplot", input="\n".join(lines).encode()))
    print(f"The plot is in {path}")


def main():
    print("Powering off one of three Nodes while a client connects to a Service 20 times per second.", flush=True)
    with Cluster(sys.argv[1]) as cluster:
        cluster.start()
        print(f"{'':18}{'pods leave the Service':>24}{'failed connections':>21}{'the last one':>15}", flush=True)
        baseline = measure(cluster, "Kubernetes alone")
        cluster.restore_power()
        cluster.run_doc_commands("Install")
        cluster.await_members()
        plot([baseline, measure(cluster, "with Starling")], cluster.build / "kubernetes.svg")


if __name__ == "__main__":
    main()
