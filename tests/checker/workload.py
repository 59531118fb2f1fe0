# SPDX-License-Identifier: BSD-3-Clause
"""Writes each member's own keys and the table, and records what was written and acknowledged."""
import collections
import errno
import itertools
from time import monotonic

from cluster import TABLE_KEYS, wait_until

LASTING_NAMES = 150  # keys that are overwritten and deleted again and again
SESSIONS = 140  # keys that are written once, and deleted oldest first
BURST = 600
# Clocks can be two hours apart, and a node drops a signed key that seems older than twice its TTL.
LONG_TTL_MS = 2 * 3600000

# The value None deletes the key. Every other value is unique. The time is just before the write.
Write = collections.namedtuple("Write", "time key value ttl_ms")
# A term's first `count` writes are included in `version`. They were all applied after `time`.
Mark = collections.namedtuple("Mark", "time version count")


def expires_soon(value):
    return value is not None and value.startswith("t")


class Writer:
    """One run of a member, or one term of the table. `base` has the keys with which it began."""

    def __init__(self, process, term=0, base=()):
        self.process, self.term, self.time = process, term, monotonic()
        self.base, self.keys, self.writes = dict(base), dict(base), []
        self.marks = []
        self.acknowledged = collections.Counter()  # the version that each candidate is known to have

    def lasting_keys(self):
        return {key: value for key, value in self.keys.items() if not expires_soon(value)}

    def apply(self, write):
        self.writes.append(write)
        self.keys.pop(write.key, None)
        if write.value is not None:
            self.keys[write.key] = write.value


class Workload:
    def __init__(self, cluster, report):
        self.cluster, self.report, self.random = cluster, report, cluster.random
        self.serials = itertools.count(1)
        self.terms = {}  # by process and term, in the order in which they were seen
        self.table_writes = []  # pairs of a process and its write, in their order
        self.dropped_keys = collections.Counter()  # that each process has reported as not fitting in a merge
        self.table_id = cluster.members[cluster.candidates[0]].status().table_id

    def generate(self, writer, count):
        time, sessions = monotonic(), collections.deque(key for key in writer.keys if key.startswith("s"))
        for serial in itertools.islice(self.serials, count):
            value = str(serial).ljust(300 if self.random.random() < 0.02 else 0, "x")
            if self.random.random() < 0.5:
                sessions.append(f"s{serial}")
                yield Write(time, sessions[-1], value, 0)
                if len(sessions) > SESSIONS:
                    yield Write(time, sessions.popleft(), None, 0)
            else:
                key = f"k{int(LASTING_NAMES * self.random.random() ** 2)}"
                yield self.random.choices([Write(time, key, value, 0), Write(time, key, None, 0), Write(time, key, value, LONG_TTL_MS),
                                           Write(time, key, f"t{value}", self.random.randint(200, 2500))], [9, 5, 3, 3])[0]

    def write(self, writer, count):
        self.submit(writer, list(self.generate(writer, count)))

    def fill_table(self):
        """Add keys that never change, and leave a little less space than the others need."""
        def add_batch():
            for term in self.owners():
                count = min(BURST, TABLE_KEYS["large"] - LASTING_NAMES - len(term.keys))
                if count <= 0:
                    return True
                self.submit(term, [Write(monotonic(), f"f{serial}", str(serial), 0) for serial in itertools.islice(self.serials, count)])
            return False
        if not wait_until(add_batch):
            self.report.violate("rejected", "the table cannot be filled")

    def submit(self, writer, writes):
        errors = writer.process.call("write", writer.term, *(f"{write.key} {write.value or '-'} {write.ttl_ms}" for write in writes))
        for write, error in zip(writes, map(int, errors), strict=True):
            if error == 0:
                writer.apply(write)
                self.table_writes += [(writer.process, write)] if writer.term else []
                self.report.totals["table writes" if writer.term else "writes"] += 1
            elif error != errno.EAGAIN and not (writer.term and error in (errno.ESTALE, errno.EDQUOT)):
                self.report.violate("rejected", f"{writer.process.label} cannot write {write.key}: {errno.errorcode[error]}")
        if writer.term and (status := writer.process.status()).term == writer.term:
            writer.marks.append(Mark(writes[0].time, status.version, len(writer.writes)))

    def poll_term(self, process):
        """Return the Writer of the term that the process is in, or None."""
        status = process.status()
        self.dropped_keys[process] = status.dropped_keys
        if status.term and (process, status.term) not in self.terms:
            base = process.dump(self.table_id)
            if process.status().term != status.term:
                return None
            self.terms[process, status.term] = Writer(process, status.term, base)
            self.report.note(f"{process.label} owns the table, with {len(base)} keys")
        if term := self.terms.get((process, status.term)):
            for name, version in status.copies.items():
                term.acknowledged[name] = max(term.acknowledged[name], min(version, status.acknowledged))
        return term

    def owners(self):
        candidates = [process for process in self.cluster.available() if process.name in self.cluster.candidates]
        return [term for process in candidates if (term := self.poll_term(process))]

    def step(self):
        """With churn, each writer begins with a burst, so that tombstones soon fill its quota."""
        has_churn = self.cluster.mode == "churn"
        for process in self.cluster.available():
            process.writer = process.writer or Writer(process)
        for writer in self.owners() + [process.writer for process in self.cluster.available()]:
            if self.random.random() < 0.005 or (has_churn and not writer.writes):
                self.write(writer, BURST)
            elif has_churn or writer.term or self.random.random() < 0.5:
                self.write(writer, self.random.randint(1, 12))
