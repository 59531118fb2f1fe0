# SPDX-License-Identifier: BSD-3-Clause
"""The rules for the final state, and for the changes that subscribers saw."""
import bisect
import collections

from cluster import CHURN_MEMBER_KEYS
from workload import Write, expires_soon

TTL_ROUNDING_S = 0.02

# A write in the history of a member's key, or the end of a run, which has no key.
Step = collections.namedtuple("Step", [*Write._fields, "run"])


def describe_difference(actual, expected):
    return f"{len(actual)} keys instead of {len(expected)}, differing in {sorted(actual.items() ^ expected.items())[:4]}"


def build_mirror(process, table_id):
    """Return the keys of each writer, as an application builds them from its two subscriptions."""
    mirror, stale = collections.defaultdict(dict), collections.defaultdict(set)
    for _, kind, writer_id, key, value in process.history():
        is_table = writer_id == table_id
        if kind == "set":
            mirror[writer_id][key] = value
            stale[is_table].discard((writer_id, key))
        elif kind in ("delete", "drop"):
            mirror[writer_id].pop(key, None)
        elif kind == "begin":
            stale[is_table] = {(writer, key) for writer, keys in mirror.items() for key in keys if (writer == table_id) == is_table}
        elif kind in ("end", "term"):  # a term can end the first snapshot
            for writer_id, key in stale.pop(is_table, ()):
                mirror[writer_id].pop(key, None)
    return mirror


def find_unsettled(cluster, workload):
    """Yield a rule and a description for each way in which the cluster has not yet reached its final state."""
    if len(owners := workload.owners()) != 1:
        yield "table-owner", f"the table has {len(owners)} owners"
        return
    for reader in cluster.members.values():
        expected = {member.id: (member.label, member.writer.lasting_keys() if member.writer else {})
                    for member in cluster.members.values()}
        if reader.name in cluster.candidates:
            table = owners[0].process.dump(workload.table_id)
            expected[workload.table_id] = "the table", {key: value for key, value in table.items() if not expires_soon(value)}
        for writer_id, (label, keys) in expected.items():
            if (actual := reader.dump(writer_id)) != keys:
                rule = "table-convergence" if writer_id == workload.table_id else "convergence"
                yield rule, f"{reader.label}'s copy of {label} has {describe_difference(actual, keys)}"
        if not reader.status().is_synchronized:
            yield "synchronized", f"{reader.label} is not synchronized"
    if (status := owners[0].process.status()).acknowledged < status.version:
        yield "table-acknowledgment", f"{owners[0].process.label} awaits an acknowledgment: {status}"
    for reader in cluster.members.values():
        mirror = build_mirror(reader, str(workload.table_id))
        for writer_id in [workload.table_id, *(member.id for member in cluster.members.values())]:
            if (actual := mirror[str(writer_id)]) != (keys := reader.dump(writer_id)):
                rule = "table-mirror" if writer_id == workload.table_id else "mirror"
                yield rule, f"{reader.label}'s mirror of {writer_id} has {describe_difference(actual, keys)}"


def collect_steps(runs):
    """Return the steps of each key of one member, in order."""
    writes = [Step(*write, run.number) for run in runs if run.writer for write in run.writer.writes]
    ends = [Step(run.end, None, None, 0, run.number) for run in runs if run.end]
    steps = collections.defaultdict(lambda: list(ends))
    for step in writes:
        steps[step.key].append(step)
    for key_steps in steps.values():
        key_steps.sort(key=lambda step: step.time)
    return steps


def find_position(steps, position, change):
    """Return the first position from this one that explains a change, or None. Position 2i is step i, and 2i + 1 its expiry."""
    for i in range(position // 2, bisect.bisect_right(steps, change.time, key=lambda step: step.time)):
        step = steps[i]
        if change.kind == "set":
            if step.value == change.value and 2 * i >= position:
                return 2 * i
        elif step.value is None:
            if step.key or change.kind == "drop":
                return 2 * i
        elif step.ttl_ms and change.time > step.time + step.ttl_ms / 1000 - TTL_ROUNDING_S:
            return 2 * i + 1
    return None


def name_violation(steps, position, change):
    if change.kind != "set":
        return "live-key-removed"
    if not any(step.value == change.value for step in steps):
        return "invented-value"
    return "older-value" if position % 2 == 0 and steps[position // 2].value else "resurrection"


def is_displaced(cluster, change, held_keys):
    """A copy that has missed deletions can reach the quota. Expired keys count toward that, too, but are not in `held_keys`."""
    return change.kind == "drop" and cluster.mode == "churn" and len(held_keys) >= 0.9 * CHURN_MEMBER_KEYS


def check_member_changes(cluster, report):
    """A subscriber sees a subsequence of the steps of each key, and never returns to an earlier run of the writer."""
    for member in cluster.members.values():
        steps_by_key = collect_steps([run for run in cluster.runs if run.name == member.name])
        for reader in cluster.runs:
            positions, latest_run, held_keys = collections.Counter(), 0, set()
            for change in reader.history():
                if change.kind == "begin" and change.writer_id == "0":
                    held_keys.clear()
                if change.writer_id != str(member.id):
                    continue
                report.totals["changes"] += 1
                (held_keys.add if change.kind == "set" else held_keys.discard)(change.key)
                if is_displaced(cluster, change, held_keys):
                    continue
                steps = steps_by_key[change.key]
                text = f"{reader.label} saw {change.kind} {change.key}={change.value} of {member.name}"
                if (position := find_position(steps, positions[change.key], change)) is None:
                    report.violate(name_violation(steps, positions[change.key], change), text, change.time)
                    continue
                positions[change.key] = position
                if change.kind == "set":
                    if (run := steps[position // 2].run) < latest_run:
                        report.violate("older-run", f"{text}, from run {run} after run {latest_run}", change.time)
                    latest_run = run


def check_table_changes(cluster, workload, report):
    """A takeover can undo writes, so the order of a table's changes is not checked."""
    written = {(write.key, write.value) for term in workload.terms.values() for write in term.writes}
    for reader in cluster.runs:
        for change in (record for record in reader.history() if record.writer_id == str(workload.table_id) and record.key):
            text = f"{reader.label} saw {change.kind} {change.key}={change.value}"
            if change.kind == "drop":
                report.violate("table-drop", text, change.time)
            elif change.kind != "delete" and (change.key, change.value) not in written:
                report.violate("table-invented-value", text, change.time)
