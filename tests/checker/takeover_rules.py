# SPDX-License-Identifier: BSD-3-Clause
"""The rules for what a new owner of the table must have; see "What a failure can lose" in docs/session-replication.md."""
import dataclasses
import math

from cluster import Process
from faults import Disturbance
from workload import expires_soon

# How long two candidates must have been undisturbed to count as in reach: a lease, a retry, and a margin.
CALM_S = 2.5


@dataclasses.dataclass
class Lease:
    """A period in which a process was allowed to serve without interruption."""
    process: Process
    start: float
    end: float


def collect_leases(cluster):
    leases = []
    for process in cluster.runs:
        killed = process.end if process.end and not process.has_left else math.inf
        for record in (record for record in process.history() if record.kind == "lease"):
            end = max(record.time, min(float(record.value), killed))
            if leases and leases[-1].process is process and record.time < leases[-1].end:
                leases[-1].end = end
            elif end > record.time:
                leases.append(Lease(process, record.time, end))
    return sorted(leases, key=lambda lease: lease.start)


def collect_stalls(cluster):
    """A slow machine disturbs members like a pause does."""
    return [Disturbance(process.name, float(record.value), record.time)
            for process in cluster.runs for record in process.history() if record.kind == "stall"]


def find_lost_keys(old, count, new):
    """Yield the keys for which a new term shows the effect of neither the first `count` writes of the old one, nor a later write."""
    allowed = {key: {value} for key, value in old.base.items()}
    for i, write in enumerate(old.writes):
        allowed[write.key] = {write.value} | (set() if i < count else allowed.get(write.key, {None}))
    for key in allowed.keys() | new.base.keys():
        values, actual = allowed.get(key, {None}), new.base.get(key)
        may_have_expired = any(map(expires_soon, values))
        if actual not in values and not (actual is None and may_have_expired):
            yield f"{key}={actual} instead of one of {len(values)} values, such as {next(iter(values))}"


def count_held_writes(term, holder):
    """Return how many of the term's writes this run of a candidate has acknowledged, or None if it is not known to have a copy."""
    counts = [mark.count for mark in term.marks if mark.time > holder.start and mark.version <= term.acknowledged[holder.name]]
    return max(counts, default=None)


def find_guarantee(cluster, disturbances, old, new, old_lease, new_lease):
    """Return the rule that applies to a takeover and the number of writes that it protects, or None."""
    recent = [each for each in disturbances if each.start < new_lease.start and each.end > old_lease.end - CALM_S]
    is_planned = all(each.is_leave and each.names == old.process.name for each in recent)
    if is_planned and count_held_writes(old, new.process) is not None:
        return "handover-loss", len(old.writes)

    disturbed = {name for each in recent if each.end > new_lease.start - CALM_S for name in each.names}
    holders = [new.process]
    if new.process.name not in disturbed:
        holders += [run for run in cluster.runs if run.name not in disturbed and run.start < new_lease.start < (run.end or math.inf)]
    counts = [count for holder in holders if (count := count_held_writes(old, holder)) is not None]
    return ("acknowledged-loss", max(counts)) if counts else None


def check_takeovers(cluster, workload, disturbances, report):
    """A takeover is checked only if no other lease overlapped either side of it, because two owners may lose the writes of one."""
    leases, disturbances = collect_leases(cluster), disturbances + collect_stalls(cluster)
    terms = [[term for term in workload.terms.values() if term.process is lease.process and lease.start < term.time < lease.end]
             for lease in leases]
    is_exclusive = [all(earlier.end <= lease.start for earlier in leases[:i]) for i, lease in enumerate(leases)]
    for i, lease in enumerate(leases):
        if cluster.has_quorum and not is_exclusive[i]:
            report.violate("two-owners", f"{lease.process.label} began to serve during another lease", lease.start)
        if i == 0 or not (terms[i - 1] and terms[i] and is_exclusive[i - 1] and is_exclusive[i]):
            continue
        old, new = terms[i - 1][-1], terms[i][0]
        if guarantee := find_guarantee(cluster, disturbances, old, new, leases[i - 1], lease):
            rule, count = guarantee
            report.totals[f"checks of {rule}"] += 1
            for text in find_lost_keys(old, count, new):
                report.violate(rule, f"{new.process.label} took over from {old.process.label} with {text}", lease.start)
