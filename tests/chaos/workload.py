# SPDX-License-Identifier: BSD-3-Clause
"""What applications do during the faults: write keys, send events and messages, and change policy.

A value is SERIAL:PADDING and a payload is SERIAL:SENDER:RECIPIENT:PADDING. Serial numbers only grow, so the checkers can
recognize stale, duplicate and misdelivered data.
"""
import contextlib
import random
import threading

from lab import serial_numbers, start_thread
from topology import NODES, TOPOLOGY

OPERATION_INTERVAL_S = 0.1
POLICY_INTERVAL_S = 3
TTL_S = 6  # outlasts some pauses and expires during others


class Workload:
    def __init__(self, lab, nodes, history, seed):
        self.lab = lab
        self.nodes = nodes
        self.history = history
        self.rng = random.Random(seed)
        self.stopping = threading.Event()

    @contextlib.contextmanager
    def running(self):
        self.stopping.clear()
        threads = [start_thread(self.run_operations), start_thread(self.run_policy_changes)]
        yield
        self.stopping.set()
        for thread in threads:
            thread.join()

    def run_operations(self):
        while not self.stopping.wait(OPERATION_INTERVAL_S):
            node, peer = self.rng.sample(NODES, 2)
            serial = next(serial_numbers)
            slot = self.rng.randrange(12)
            padding = "_" * self.rng.choice([0, 0, 20, 400])
            operations = [
                (40, "set", {"key": f"data/{slot}", "value": f"{serial}:{padding}"}),
                (20, "set", {"key": f"ttl/{slot}", "value": f"{serial}:", "ttl_ns": TTL_S * 10**9}),
                (2, "set", {"key": "tag/load", "value": f"{serial}:"}),
                (15, "delete", {"key": f"data/{slot}"}),
                (8, "send-event", {"name": "test", "payload": f"{serial}:{node}:all:{padding}"}),
                (15, "send", {"member": peer, "payload": f"{serial}:{node}:{peer}:{padding}"}),
            ]
            _, request, fields = self.rng.choices(operations, [weight for weight, _, _ in operations])[0]
            self.nodes[node].execute(request, **fields)

    def run_policy_changes(self):
        while TOPOLOGY.has_integrations and not self.stopping.wait(POLICY_INTERVAL_S):
            serial = next(serial_numbers)
            key = f"setting{serial % 20}"
            self.history.record("policy", key=key, value=str(serial), ok=self.lab.commit_policy(f"policy set {key} {serial}"))
