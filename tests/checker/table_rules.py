# SPDX-License-Identifier: BSD-3-Clause
"""The promise of docs/guarantees.md, checked once the faults have ended and all copies are equal."""
import collections

from cluster import wait_until
from workload import expires_soon

# Two owners that write within this time may do so in either order, even with the same clock.
CLOCK_ERROR_S = 0.01


def collect_held_values(cluster, table_id):
    """Return when each process first had each value, according to its subscription."""
    held = {process: {} for process in cluster.runs}
    for process in cluster.runs:
        for record in process.history():
            if record.kind == "set" and record.writer_id == str(table_id):
                held[process].setdefault(record.value, record.time)
    return held


def find_valid_values(cluster, held, writes, index):
    """Return what a key may have after the set at `index` of its writes: that, a later write, or a set that the clocks deem later."""
    writer, write = writes[index]
    values = {later.value for _, later in writes[index:]}
    for other, earlier in writes[:index]:
        is_unseen = other is not writer and earlier.value and held[writer].get(earlier.value, write.time) >= write.time
        if is_unseen and (cluster.has_stepped_clocks or write.time - earlier.time < CLOCK_ERROR_S):
            values.add(earlier.value)
    return values | ({None} if any(map(expires_soon, values)) else set())


class TableOracle:
    def __init__(self, cluster, workload, report):
        self.cluster, self.workload, self.report = cluster, workload, report
        self.checked_count = 0  # of the writes; a set that was lost for a valid reason does not return
        self.kept_values = set()
        self.dropped_keys = 0

    def find_lost_sets(self, table):
        held = collect_held_values(self.cluster, self.workload.table_id)
        running = [process for process in self.cluster.members.values() if process.name in self.cluster.candidates]
        due = self.kept_values | {write.value for _, write in self.workload.table_writes[self.checked_count:]}
        writes_by_key = collections.defaultdict(list)
        for process, write in self.workload.table_writes:
            writes_by_key[write.key].append((process, write))
        for key, writes in writes_by_key.items():
            witnessed = [i for i, (writer, write) in enumerate(writes) if write.value and write.value in due and
                         any(process is writer or write.value in held[process] for process in running)]
            if not witnessed:
                continue
            self.report.totals["checked keys"] += 1
            index = witnessed[-1]
            # After a deletion or an expiry, an older value may return.
            is_deleted_later = any(write.value is None or expires_soon(write.value) for _, write in writes[index:])
            if not is_deleted_later and table.get(key) not in find_valid_values(self.cluster, held, writes, index):
                yield f"{key}={table.get(key)}, but a running candidate has had {writes[index][1].value}"

    def count_revived_keys(self, table):
        """The promise allows these, if an owner has missed the deletion."""
        last_values = {write.key: write.value for _, write in self.workload.table_writes[self.checked_count:]}
        self.report.totals["revived keys"] += sum(value is None and key in table for key, value in last_values.items())

    def check(self):
        """This holds for every set that a running process has had, so it does not depend on which ones were acknowledged."""
        owner = wait_until(self.workload.owners)[0].process  # a short lease can lapse at any time
        table = owner.dump(self.workload.table_id)
        self.count_revived_keys(table)
        lost, dropped_keys = list(self.find_lost_sets(table)), self.workload.dropped_keys.total()
        if len(lost) > dropped_keys - self.dropped_keys:
            for text in lost:
                self.report.violate("table-loss", text)
        self.checked_count, self.kept_values, self.dropped_keys = len(self.workload.table_writes), set(table.values()), dropped_keys
