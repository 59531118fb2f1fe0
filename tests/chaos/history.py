# SPDX-License-Identifier: BSD-3-Clause
"""The totally ordered log of a run, which is the checker's only input."""
import json
import threading
import time


class History:
    def __init__(self, path, checker):
        self.file = open(path, "w", buffering=1)
        self.checker = checker
        self.lock = threading.Lock()
        self.origin = time.monotonic()

    def now(self):
        return round(time.monotonic() - self.origin, 3)

    def record(self, kind, **fields):
        with self.lock:
            if self.file.closed:
                return
            line = json.dumps({"t": self.now(), "kind": kind, **fields})
            self.file.write(line + "\n")
            self.checker.feed(json.loads(line))  # exactly what a later replay sees

    def close(self):
        with self.lock:
            self.file.close()
