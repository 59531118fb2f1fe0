# SPDX-License-Identifier: BSD-3-Clause
"""The cluster, the client and the plot of demo-kubernetes; tests use the cluster, too. Argument: a build folder."""
import concurrent.futures
import contextlib
import ctypes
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

SCRIPTS = pathlib.Path(__file__).resolve().parents[1]
SERVICE, PODS = ("10.96.0.8", 80), 6  # as in lib/kube/web.yaml
SLICES = "/apis/discovery.k8s.io/v1/endpointslices?watch=1&resourceVersion=0&labelSelector=kubernetes.io/service-name=web"
LAB = os.environ["LAB"] = f"sl{os.getpid()}-"
PATIENCE_S = 300
# Connection tracking would send a port that is used again to the same dead pod, also in the next measurement.
source_ports = itertools.count(11000)


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not (found := condition()):
        assert time.monotonic() < end, f"after {PATIENCE_S} s still not so: {what}"
        time.sleep(0.5)
    return found


def lab(*words, **options):
    return subprocess.run([SCRIPTS / "kube-lab", *words], **{"check": True, "stdout": subprocess.PIPE, "text": True, **options}).stdout


class Cluster(contextlib.ExitStack):
    """Three machines with the Service `web`, and the image of a build. It is removed at the end of a `with`."""

    def __init__(self, build):
        super().__init__()
        self.build = pathlib.Path(build).resolve()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        (self.folder / "scripts").symlink_to(SCRIPTS)
        self.history = [(0, [])]  # for each change: its time, and the machine of each ready endpoint

    def start(self):
        for number in signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, signal.default_int_handler)
        self.callback(lab, "down")
        image = self.folder / "starling.oci"
        with subprocess.Popen([SCRIPTS / "image", f"--from={self.build}", f"--to={image}"], stdout=subprocess.DEVNULL):
            lab("up")
            self.shell("kubectl apply -f scripts/lib/kube/web.yaml")
        lab("load", image)
        watch = subprocess.Popen([SCRIPTS / "kube-lab", "run", "kubectl", "get", "--raw", SLICES], stdout=subprocess.PIPE)
        self.callback(watch.kill)
        threading.Thread(target=self.note_endpoints, args=(watch.stdout,), daemon=True).start()
        self.await_endpoints()

    def note_endpoints(self, lines):
        slices = {}
        for change in map(json.loads, lines):
            slices[change["object"]["metadata"]["name"]] = change["type"] != "DELETED" and change["object"]["endpoints"] or []
            ready = [one["nodeName"] for endpoints in slices.values() for one in endpoints if one["conditions"]["ready"]]
            self.history.append((time.monotonic(), ready))

    def await_endpoints(self, count=PODS):
        wait_for(f"the Service has {count} endpoints", lambda: len(self.history[-1][1]) == count)

    def shell(self, commands, **options):
        return lab("run", "bash", "-eo", "pipefail", "-c", f'PATH="$0:$PATH"; {commands}', self.build, cwd=self.folder, **options)

    def follow_page(self, heading):
        """Runs the first block of commands below a heading of docs/kubernetes.md."""
        page = (SCRIPTS.parent / "docs/kubernetes.md").read_text(encoding="utf-8")
        return self.shell(re.search(rf"## {heading}\n.*?```console\n(.*?)```", page, re.S)[1])

    def await_members(self):
        count = "kubectl -n starling exec {} -- starling members --status alive --names | wc -l"
        command = f"kubectl -n starling get pods -l app.kubernetes.io/name=starling -o name | xargs -I{{}} {count}"
        wait_for("each of three nodes knows all", lambda: self.shell(command, check=False, stderr=subprocess.DEVNULL) == "9\n")

    def cut_power(self):
        """Returns when machine 3 lost its power, and the seconds until its pods had left the Service."""
        began = time.monotonic()
        lab("off", "3")
        times = wait_for("its pods have left", lambda: [when for when, ready in self.history if when > began and "n3" not in ready])
        return began, times[0] - began

    def restore_power(self):
        lab("on", "3")
        self.await_endpoints()


def connect():
    """Connects from machine 1, and gives up before TCP would try again. Returns the time if it fails."""
    with open(f"/run/netns/{LAB}n1", "rb") as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
    began = time.monotonic()
    try:
        return socket.create_connection(SERVICE, 0.9, ("", next(source_ports))).close()
    except OSError:
        return began


def measure(cluster, title):
    """Prints a row of the table. Returns the title, and the seconds after the power loss at which connections failed."""
    def fault():
        result = cluster.cut_power()
        time.sleep(5)  # shows that the failures have ended
        return result

    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        outcome, attempts = pool.submit(fault), []
        while not outcome.done():
            attempts.append(pool.submit(connect))
            time.sleep(0.05)
    began, seconds = outcome.result()
    failures = [attempt.result() - began for attempt in attempts if attempt.result()]
    print(f"{title:18}{seconds:22.1f} s{len(failures):21}{max(failures, default=0):13.1f} s", flush=True)
    return title, failures


def plot(rows, path):
    end = max(max(failures, default=0) for _, failures in rows) + 5
    lines = ["set terminal svg size 720,300 font 'sans,13' background 'white'", "set key left top Left reverse", "set grid",
             "set xlabel 'seconds after the power loss'", "set ylabel 'failed connections'", f"set xrange [0:{end}]",
             "plot " + ", ".join(f"'-' with steps linewidth 3 title '{title}: {len(failures)}'" for title, failures in rows)]
    for _, failures in rows:
        lines += [f"{when} {count}" for count, when in enumerate([0, *failures])] + [f"{end} {len(failures)}", "e"]
    path.write_bytes(subprocess.check_output("gnuplot", input="\n".join(lines).encode()))
    print(f"The plot is in {path}")


def main():
    print("One of three machines will lose its power, while a client connects to a Service 20 times a second.", flush=True)
    with Cluster(sys.argv[1]) as cluster:
        cluster.start()
        print(f"{'':18}{'pods leave the Service':>24}{'failed connections':>21}{'the last one':>15}", flush=True)
        alone = measure(cluster, "Kubernetes alone")
        cluster.restore_power()
        cluster.follow_page("Install")
        cluster.await_members()
        plot([alone, measure(cluster, "with Starling")], cluster.build / "kubernetes.svg")


if __name__ == "__main__":
    main()
