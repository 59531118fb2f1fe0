# SPDX-License-Identifier: BSD-3-Clause
"""Starts, stops and queries the processes under test, and records what they report."""
import contextlib
import json
import os
import queue
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from config import daemon_config, hook_script
from lab import RUN, TIMEOUT_S, Client, shell, start_thread, wait_until
from topology import CLUSTER, SEEDS, SOAK_NODE, address, host_number

STREAM_FIELDS = ["type", "name", "sequence", "payload", "status", "accuser_name", "group", "cause", "plane",
                 "member", "key", "value", "change", "expired"]
LARGE_MAPPING_KB = 128


def large_mappings(smaps):
    """Return the total and resident size of each large writable mapping, by its address and name."""
    found = re.findall(r"^(\w+)-\w+ rw(?:\S+ +){4}(.*)\nSize: +(\d+)(?s:.*?)\nRss: +(\d+)", smaps, re.M)
    return {f"{start} {name}".strip(): [int(size), int(rss)] for start, name, size, rss in found
            if int(size) >= LARGE_MAPPING_KB}


class Node:
    """One member, across restarts. Subclasses implement spawn(), terminate(), exchange() and start_readers()."""

    def __init__(self, name, lab, history):
        self.name = name
        self.lab = lab
        self.history = history
        self.directory = RUN / name
        self.zone = f"z{host_number(name) % 2}"
        self.process = None
        self.readers = []
        self.accepts_requests = False
        # Held during a request, so that no fault leaves the outcome of an operation unknown.
        self.request_lock = threading.RLock()
        shell(f"mkdir -p {self.directory}/state; cd {self.directory}; cp -p ../keys .; "
              "mount -t tmpfs -o size=4m,mode=700 none state")
        public_key = re.search("[0-9a-f]{64}", lab.cli(f"cert keygen {self.directory}/node.key").stdout)[0]
        lab.cli(f"cert sign {self.directory}/node.cert --authority {RUN}/ca.key --cluster {CLUSTER} "
                f"--name {name} --zone {self.zone} --key {public_key}")

    def record(self, kind, **fields):
        self.history.record(kind, node=self.name, **fields)

    def record_stream(self, kind, line):
        self.record(kind, **{field: line[field] for field in STREAM_FIELDS if line.get(field) is not None})

    def has_exited(self):
        return self.process.poll() is not None

    def start(self, **options):
        self.record("start")
        self.process = self.spawn(**options)
        self.readers = self.start_readers()
        if not wait_until(lambda: self.has_exited() or self.exchange("hello")):
            self.record("timeout", action="start")
        self.accepts_requests = True

    def block_requests(self):
        with self.request_lock:
            self.accepts_requests = False

    def stop(self, graceful):
        self.block_requests()
        self.record("stop")
        expected = None
        if not self.has_exited():
            expected = 0 if graceful else -signal.SIGKILL
            if graceful:
                self.terminate()
                wait_until(self.has_exited, interval_s=0.02)
            self.process.kill()
        self.record("exit", status=self.process.wait(), expected=expected)
        for reader in self.readers:
            reader.join()

    def pause(self, seconds):
        self.block_requests()
        self.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.process.send_signal(signal.SIGCONT)
        self.accepts_requests = True

    def request(self, request, **fields):
        """Return the items of the reply and its final line. Both are empty if the node does not reply."""
        with self.request_lock:
            lines = self.exchange(request, **fields) if self.accepts_requests else []
        return (lines[:-1], lines[-1]) if lines else ([], {})

    def items(self, request):
        return self.request(request)[0]

    def execute(self, request, **fields):
        """Record a request that changes something, and return whether it succeeded."""
        with self.request_lock:
            if not self.accepts_requests:
                return False
            began = self.history.now()
            _, result = self.request(request, **fields)
            self.record("operation", request=request, began=began, ok=result.get("ok"), error=result.get("error"), **fields)
        return bool(result.get("ok"))

    def record_usage(self):
        proc = Path(f"/proc/{self.process.pid}")
        with contextlib.suppress(OSError):
            if sizes := dict(re.findall(r"(RssAnon|VmData):\s*(\d+)", (proc / "status").read_text())):
                self.record("usage", rss_kb=int(sizes["RssAnon"]), data_kb=int(sizes["VmData"]),
                            fds=len(os.listdir(proc / "fd")))
            if self.name == SOAK_NODE:
                self.record("mappings", size_and_rss_kb=large_mappings((proc / "smaps").read_text()))

    def snapshot(self):
        members = self.items("members")
        return {
            "up": [member["name"] for member in members if member["up"]],
            "incarnations": {member["name"]: member.get("incarnation") for member in members},
            "paths_down": [member["name"] for member in members if "down" in json.dumps(member.get("paths"))],
            "keys": {f"{item['member']} {item['key']}": item.get("value") for item in self.items("list")},
        }


class Daemon(Node):
    """A starlingd process, driven through its control socket (ports/management/control/PROTOCOL.md)."""

    def __init__(self, name, lab, history, voters):
        super().__init__(name, lab, history)
        self.voters = voters
        self.program = lab.build / "starlingd"
        self.stop_signal = signal.SIGTERM
        self.hook_style = "up-set" if host_number(name) % 2 else "members"
        (self.directory / "hook").write_text(hook_script(self))
        (self.directory / "hook").chmod(0o755)
        (self.directory / "hook.out").touch()
        (self.directory / "clock").write_bytes(bytes(8))
        self.write_config()
        self.start_service()

    def start_service(self):
        """Start the web server, which the health checks watch."""
        command = [sys.executable, "-BS", Path(__file__).with_name("http_service.py"), self.name]
        self.service = self.lab.spawn(self.name, "http", command, stdout=subprocess.PIPE)
        with self.service.stdout as output:
            if not output.readline():
                raise RuntimeError(f"the web server of {self.name} did not start: see http.log")
        (self.directory / "service.pid").write_text(str(self.service.pid))

    def set_clock_offset(self, seconds):
        if not self.lab.clock_library.exists():
            raise RuntimeError(f"{self.lab.clock_library} is missing: build tests/chaos/chaos-agent")
        with open(self.directory / "clock", "r+b") as file:
            file.write(seconds.to_bytes(8, sys.byteorder, signed=True))

    def write_config(self):
        with self.request_lock:
            (self.directory / "conf.new").write_text(daemon_config(self))
            (self.directory / "conf.new").rename(self.directory / "conf")

    def spawn(self):
        env = {**os.environ, "STATE_DIRECTORY": str(self.directory / "state")}
        if self.lab.clock_library.exists():  # the upgrade test also runs older builds
            env.update(LD_PRELOAD=str(self.lab.clock_library), CLOCK_STEP=str(self.directory / "clock"),
                       ASAN_OPTIONS=env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        return self.lab.spawn(self.name, self.name, [self.program, "--config", self.directory / "conf"], env=env)

    def terminate(self):
        self.process.send_signal(self.stop_signal)

    def reply_lines(self, request, timeout_s, **fields):
        """Yield the lines of a reply until it is complete or the connection fails."""
        with contextlib.suppress(OSError), Client(str(self.directory / "sock"), timeout_s) as client:
            yield from client.exchange(request, **fields)

    def exchange(self, request, **fields):
        lines = list(self.reply_lines(request, TIMEOUT_S, **fields))
        return lines if lines and "ok" in lines[-1] else []

    def start_readers(self):
        return [start_thread(self.read_events), start_thread(self.read_watch)]

    def read_events(self):
        sequence = 0
        while not self.has_exited():
            for line in self.reply_lines("events", None, follow=True, after=sequence):
                if "type" in line:
                    sequence = line["sequence"]
                    self.record_stream("event", line)
            time.sleep(0.05)

    def read_watch(self):
        while not self.has_exited():
            for line in self.reply_lines("watch", None):
                if "change" in line:
                    self.record_stream("watch", line)
            time.sleep(0.05)

    def cli(self, arguments):
        return self.lab.cli(f"--socket {self.directory}/sock {arguments}", self.name, check=False)

    def alarms(self):
        _, info = self.request("info")
        return {alarm["kind"]: alarm["text"] for alarm in info.get("alarms", [])}

    def snapshot(self):
        hook_states = dict(re.findall(r"(\w+) (up|down)\n", (self.directory / "hook.out").read_text()))
        return {
            **super().snapshot(),
            "alarms": self.alarms(),
            "policy": {item["key"]: [item.get("value"), item["operation"], item["revision"]] for item in self.items("policy")},
            "freshness": self.request("authority")[1].get("freshness"),
            "owners": {item["group"]: item["owner"] for item in self.items("group")},
            "bfd": [item["state"] for item in self.items("bfd")],
            "hook_up": [name for name, state in hook_states.items() if state == "up"],
        }


class Agent(Node):
    """The program in agent.c, which serves part of the control protocol on its standard input and output."""

    def spawn(self, advertise=None):
        self.replies = queue.Queue()
        process = self.lab.spawn(self.name, self.name, [self.lab.build / "tests/chaos/chaos-agent"],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        options = {
            "cluster": CLUSTER, "name": self.name, "zone": self.zone, "advertise": advertise,
            "seeds": [address(seed, "a") for seed in SEEDS],
            "key_file": str(self.directory / "keys"),
            "authority": (RUN / "ca.key.pub").read_text(),
        }
        if self.lab.signing:
            options["node_key"] = (self.directory / "node.key").read_text()
            options["certificate"] = (self.directory / "node.cert").read_text()
        print(json.dumps(options), file=process.stdin, flush=True)
        return process

    def terminate(self):
        self.process.stdin.close()

    def exchange(self, request, **fields):
        try:
            print(json.dumps({"request": request, **fields}), file=self.process.stdin, flush=True)
            return self.replies.get(timeout=TIMEOUT_S)
        except (OSError, queue.Empty):
            return []

    def start_readers(self):
        return [start_thread(self.read_output)]

    def read_output(self):
        reply = []
        for line in (json.loads(text) for text in self.process.stdout if text.endswith("\n")):
            if "type" in line:
                self.record_stream("event", line)
                continue
            reply.append(line)
            if "ok" in line:
                self.replies.put(reply)
                reply = []
        self.replies.put([])
