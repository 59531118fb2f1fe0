# SPDX-License-Identifier: BSD-3-Clause
"""The rules for takeovers: a group with a quorum has one owner at a time, and a planned handover loses nothing."""
import dataclasses
import math

from cluster import Process
from faults import Disturbance
from workload import expires_soon


def calm_s(cluster):
    """Return how long the cluster must be undisturbed for a handover to count as planned: a lease, a retry, and a margin."""
    return max(cluster.lease_ms / 1000, 1) + 1.5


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


def find_lost_keys(old, new, since):
    """Yield the keys that the old term wrote after a time, and for which the new one begins with something else."""
    for key, value in {write.key: write.value for write in old.writes if write.time > since}.items():
        if (actual := new.base.get(key)) != value and not (actual is None and expires_soon(value)):
            yield f"{key}={actual} instead of {value}"


def is_planned(disturbances, old, new, old_lease, new_lease):
    """Return whether only a move or the owner's leave caused a takeover, by a candidate that was in step."""
    recent = [each for each in disturbances if each.start < new_lease.start and each.end > old_lease.end - calm_s(old.process.cluster)]
    return (all(each.is_leave and each.names == old.process.name for each in recent) and
            any(mark.time > new.process.start and mark.version <= old.acknowledged[new.process.name] for mark in old.marks))


def check_takeovers(cluster, workload, disturbances, report):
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
        if is_planned(disturbances, old, new, leases[i - 1], lease):
            report.totals["planned handovers"] += 1
            for text in find_lost_keys(old, new, leases[i - 1].end - calm_s(cluster)):
                report.violate("handover-loss", f"{new.process.label} took over from {old.process.label} with {text}", lease.start)
