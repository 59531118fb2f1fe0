# SPDX-License-Identifier: BSD-3-Clause
"""The properties that a history must have. Each rule yields a description of each violation."""
import itertools
from typing import Callable, NamedTuple

from availability import DRAINS, FAILOVER_S, Period, affects
from model import GRACE_S, key_of, serial_of, subject_of
from topology import BFD_NODE, DAEMONS, NODES, ROUTER, TOPOLOGY, VIPS

DETECT_S = 7  # deadline for failure detection
JOIN_S = 12  # deadline for a member to come up; join_retry_max is 10 s
HANDOVER_S = 0.5
TTL_TOLERANCE_S = 0.25
MAX_BYTES_PER_S = 150_000
MAX_RSS_GROWTH_KB = 8192
MAX_FD_GROWTH = 10
# Allowed growth from the second to the last third of a soak run. In a run of an hour, these are 20 minutes apart.
# malloc() extends the heap by about 132 KiB at a time, so the memory limit allows for one such step.
MAX_LATE_GROWTH = {"data_kb": 256, "fds": 1}

# No fault gives a reason for these alarms.
FALSE_ALARMS = set("""name-conflict member-limit address-conflict planes-swapped config-mismatch state-full
    signing-incomplete auth-failed key-file-invalid cert-expiring store-inconsistent duplicate-vip
    failover-mismatch fence-failed pmtu-reduced state-throttled kernel-address-conflict""".split())
if not TOPOLOGY.require_quorum:
    FALSE_ALARMS.remove("duplicate-vip")
SLOW_ALARMS = {"key-unknown", "clock-skew"}  # these last for up to a minute, so only the final check waits for them
HOST_FINDINGS = {"overload", "clock-sync", "clock-source", "kernel-drops", "arp-table", "cpu-contention", "governor"}


class Rule(NamedTuple):
    check: Callable
    kind: str  # the record kind that the rule checks
    timing: bool  # whether a starved machine can violate it


RULES = {}


def rule(kind, timing=False):
    """Register check(model, record). The model does not include the record yet."""
    def register(check):
        RULES[check.__name__] = Rule(check, kind, timing)
        return check
    return register


def convergence_rule(nodes, timing=False):
    """Register check(model, node, state, snapshot), which returns what is still wrong on a node after a round."""
    def register(check):
        def check_all(model, snapshot):
            for node in nodes:
                if problem := check(model, node, snapshot["nodes"][node], snapshot):
                    yield f"{node}: {problem}"
        RULES[check.__name__] = Rule(check_all, "snapshot", timing)
        return check
    return register


# Safety: these hold at all times, under any load.

@rule("exit")
def no_crash(_model, record):
    if record["status"] != record["expected"]:
        yield f"{record['node']} exited with status {record['status']}, expected {record['expected']}"


@rule("timeout")
def no_hang(_model, record):
    yield f"{record['node']}: '{record['action']}' did not complete"


@rule("vip")
def one_owner(_model, record):
    if len(record["owners"]) > 1 and TOPOLOGY.require_quorum:
        yield f"{record['owners']} all replied for {record['vip']}"


@rule("event")
def events_consecutive(model, event):
    previous = model.processes[event["node"]].sequence
    if event["sequence"] != previous + 1:
        yield f"{event['node']} reported event {event['sequence']} after {previous}"


@rule("event")
def up_down_alternate(model, event):
    is_up = subject_of(event) in model.processes[event["node"]].up_since
    if event["type"] == ("up" if is_up else "down"):
        yield f"{event['node']} reported {subject_of(event)} {event['type']} twice"


@rule("event")
def delivered_once(model, event):
    if event["type"] in ("user", "message") and event["payload"] in model.processes[event["node"]].received:
        yield f"{event['node']} received {event['payload']} twice"


@rule("event")
def delivered_as_addressed(_model, event):
    if event["type"] in ("user", "message"):
        recipient = "all" if event["type"] == "user" else event["node"]
        if event["payload"].split(":")[1:3] != [subject_of(event), recipient]:
            yield f"{event['node']} received {event['payload']} from {subject_of(event)}"


@rule("watch")
def values_monotonic(model, record):
    serial = serial_of(record.get("value"))
    newest = model.processes[record["node"]].newest_serial.get(key_of(record), 0)
    if record["change"] == "set" and serial is not None and serial < newest:
        yield f"'{key_of(record)}' went from {newest} back to {serial} on {record['node']}"


@rule("watch")
def deleted_stays_deleted(model, record):
    process, key = model.processes[record["node"]], key_of(record)
    serial = serial_of(record.get("value"))
    if record["change"] == "set" and key in process.deleted and serial and serial == process.newest_serial.get(key):
        yield f"the deleted key '{key}' returned on {record['node']}"


@rule("usage")
def no_leak(model, usage):
    first = next(iter(model.processes[usage["node"]].usage), usage)
    for resource, limit in ("rss_kb", MAX_RSS_GROWTH_KB), ("fds", MAX_FD_GROWTH):
        if usage[resource] > first[resource] + limit:
            yield f"{resource} of {usage['node']} grew from {first[resource]} to {usage[resource]}"


@rule("soak")
def never_restarted(model, record):
    if record["node"] in model.ever_stopped:
        yield f"{record['node']} was restarted, which would hide a leak"


@rule("soak")
def usage_levels_off(model, record):
    """Check allocated rather than resident memory, which grows until each preallocated ring has wrapped around."""
    for resource, limit in MAX_LATE_GROWTH.items():
        medians = model.processes[record["node"]].usage_by_third(resource)
        if not medians:
            yield f"{record['node']} has too few samples of {resource}; increase --seconds"
        elif medians[2] > medians[1] + limit:
            yield f"{resource} of {record['node']} is still growing: {medians}"


# Timing: these hold at all times, provided that every process gets the CPU when it needs it.

@rule("event", timing=True)
def healthy_stays_up(model, event):
    if event["type"] == "down" and model.connected(event["node"], subject_of(event)):
        yield f"{event['node']} reported {subject_of(event)} down, with status {event.get('status')}"


@rule("tick", timing=True)
def healthy_comes_up(model, _tick):
    for node, process in model.processes.items():
        for member in NODES:
            if member not in process.up_since and model.connected(node, member, JOIN_S):
                yield f"{member} is not up on {node}"


@rule("tick", timing=True)
def excluded_is_down(model, _tick):
    faults = model.recent_faults(DETECT_S)
    is_partitioned = not all(model.linked(*pair, DETECT_S) for pair in itertools.combinations(NODES, 2))
    if is_partitioned or "pause" in model.recent_fault_names(DETECT_S):
        return
    for (member, reason), since in model.excluded.items():
        if reason == "revoked" and any(fault["links"] or fault["name"] == "kill_etcd" for fault in faults):
            continue
        for node, process in model.processes.items():
            if member not in process.up_since or not model.connected(node, node):
                continue
            if reason == "drained" and model.now - process.up_since[member] < 1:
                continue  # the event can precede the record of the request that ended the drain
            if model.now - max(since, process.isolated_until) > DETECT_S:
                yield f"{member} is {reason}, but up on {node}"


@rule("watch", timing=True)
def ttl_honored(model, record):
    value = model.processes[record["node"]].watched.get(key_of(record))
    remaining_s = model.expiry.get(value, 0) - model.now
    if record.get("expired") and remaining_s > TTL_TOLERANCE_S:
        yield f"'{key_of(record)}' expired {remaining_s:.1f} s early on {record['node']}"


@rule("operation", timing=True)
def writes_accepted(model, record):
    if record["request"] == "set" and not record["ok"] and model.connected(record["node"], record["node"]):
        yield f"{record['node']} refused a write: {record['error']}"


def outages(model, longer_than_s):
    return [outage for outage in model.outages if min(outage.end, model.now) - outage.start > longer_than_s]


@rule("tick", timing=True)
def vip_stays_up(model, _tick):
    """Planned operations, refused commands, and faults of other nodes that leave the quorum intact interrupt nothing."""
    for outage in outages(model, HANDOVER_S):
        period = Period(model, outage.vip, outage.start - FAILOVER_S)
        # If the client's server yields after a split brain, the winner must attract the client.
        has_yielded = not period.faults_of(outage.owner) and model.linked(
            outage.owner, ROUTER, model.now - outage.start, [VIPS[outage.vip].plane])
        for owner in {outage.owner, *(outage.rivals if has_yielded else [])} - {None}:
            if not period.excuses_interruption(owner):
                yield f"{outage.vip} went down at {outage.start}, although {owner} could serve it or hand it over"


@rule("tick", timing=True)
def vip_fails_over(model, _tick):
    for outage in outages(model, FAILOVER_S):
        end = min(outage.end, model.now)
        since = end - Period(model, outage.vip, end).failover_deadline_s()
        period = Period(model, outage.vip, since)
        if outage.start < since and (able := list(filter(period.can_serve, period.candidates))):
            yield f"{outage.vip} is down since {outage.start}, although {able} can serve it"


@rule("tick", timing=True)
def ineligible_owner_releases(model, _tick):
    for fault in model.recent_faults(0):
        if fault["name"] in DRAINS | {"crash_service", "fail_check"} and model.now - fault["t"] > DETECT_S:
            for name, record in model.vips.items():
                if model.now - record["t"] > DETECT_S:
                    yield from (f"{node} keeps {name} despite {fault['name']}"
                                for node in record["owners"] if affects(fault, node, name))


@rule("tick", timing=True)
def split_brain_ends(model, _tick):
    """Even without a quorum, candidates that can reach each other do not both serve."""
    for name, record in model.vips.items():
        if any(model.connected(*pair, FAILOVER_S) for pair in itertools.combinations(record["owners"], 2)):
            yield f"{record['owners']} can reach each other, but all serve {name}"


@rule("tick", timing=True)
def arp_prevents_split_brain(model, _tick):
    """Candidates that can ping each other do not both serve, whatever has happened to gossip."""
    for name, record in model.vips.items():
        if model.now - record["t"] > HANDOVER_S and any(model.hear_each_other(*pair, GRACE_S)
                                                        for pair in itertools.combinations(record["owners"], 2)):
            yield f"{record['owners']} share a working network, but all serve {name} since {record['t']}"


@rule("event", timing=True)
def bfd_stays_up(model, event):
    if event["type"] == "bfd-down" and model.connected(event["node"], ROUTER, planes=["a"]):
        yield f"the BFD session of {event['node']} went down"


@rule("alarms", timing=True)
def no_false_alarm(_model, record):
    for alarm in sorted(FALSE_ALARMS & record["alarms"].keys()):
        yield f"{record['node']} raised {alarm}: {record['alarms'][alarm]}"


@rule("traffic", timing=True)
def no_storm(model, record):
    is_joining = any(model.now - process.started < JOIN_S for process in model.processes.values())
    for node, rate in record["bytes_per_s"].items():
        if rate > MAX_BYTES_PER_S and not is_joining:
            yield f"{node} sent {rate} bytes/s"


@rule("doctor", timing=True)
def doctor_clean(_model, record):
    for line in record["output"].splitlines():
        if line.startswith(("error: ", "warning: ", "notice: ")) and line.split(": ")[1] not in HOST_FINDINGS:
            yield f"{record['node']}: {line}"


# Convergence: these hold eventually, once all faults have healed and the workload has stopped.

def differences(actual, expected):
    """Compare two mappings, except for Starling's internal keys, which change continuously."""
    return {key: (actual.get(key), expected.get(key)) for key in sorted({*actual, *expected})
            if actual.get(key) != expected.get(key) and "starling/" not in key}


@convergence_rule(NODES)
def all_up(_model, _node, state, _snapshot):
    return set(NODES) - set(state["up"])


@convergence_rule(NODES)
def events_match_members(model, node, state, _snapshot):
    return set(state["up"]) ^ set(model.processes[node].up_since)


@convergence_rule(DAEMONS)
def hook_matches_members(_model, _node, state, _snapshot):
    return set(state["up"]) ^ set(state["hook_up"])


@convergence_rule(DAEMONS)
def views_agree(_model, _node, state, snapshot):
    return differences(state["incarnations"], snapshot["nodes"]["n1"]["incarnations"])


@convergence_rule(DAEMONS)
def paths_up(_model, _node, state, _snapshot):
    return state["paths_down"]


@convergence_rule(NODES)
def keys_agree(_model, _node, state, snapshot):
    originals = {key: value for member in NODES for key, value in snapshot["nodes"][member]["keys"].items()
                 if key.startswith(member)}
    return differences(state["keys"], originals)


@convergence_rule(NODES)
def keys_as_written(model, node, state, _snapshot):
    written = model.processes[node].written
    own = {key.split()[1]: value for key, value in state["keys"].items() if key.startswith(node)}
    return {key: own.get(key) for key in sorted({*own, *written})
            if key.startswith(("data/", "tag/load")) and own.get(key) not in written.get(key, [])}


@convergence_rule(NODES)
def keys_expire(model, _node, state, _snapshot):
    return [key for key, value in state["keys"].items() if model.expiry.get(value, model.now) < model.now - GRACE_S]


@convergence_rule(DAEMONS)
def watch_matches_keys(model, node, state, _snapshot):
    return differences(model.processes[node].watched, state["keys"])


@convergence_rule(NODES, timing=True)  # events are retained for a limited time
def user_events_arrive(model, node, _state, _snapshot):
    receiver = model.processes[node]
    return [payload for sender in model.processes.values() for payload, sent in sender.sent_events.items()
            if sent > receiver.joined and payload not in receiver.received]


@rule("snapshot", timing=True)
def messages_arrive(model, _snapshot):
    """Messages are not retransmitted, so a few may be lost."""
    lost = model.messages.keys() - model.delivered
    if 2 * len(lost) > len(model.messages):
        yield f"{len(lost)} of {len(model.messages)} messages between healthy nodes were lost"


@convergence_rule(DAEMONS)
def policy_agrees(_model, _node, state, snapshot):
    return differences(state["policy"], snapshot["nodes"]["n1"]["policy"])


@convergence_rule(DAEMONS)
def policy_as_written(model, _node, state, _snapshot):
    return set(model.policy.values()) - {value for value, *_ in state["policy"].values()}


@convergence_rule(DAEMONS if TOPOLOGY.has_integrations else [])
def policy_fresh(_model, _node, state, _snapshot):
    return {state["freshness"]} - {"fresh"}


@rule("snapshot")
def vips_served(model, _snapshot):
    for name in VIPS:
        if not model.is_served(name):
            yield f"{name} has no owner, or does not answer its client"


@convergence_rule(DAEMONS)
def owners_known(model, node, state, _snapshot):
    """Voters know the owner. Other nodes need not, but must not name a wrong one."""
    return {name: owner for name, owner in state["owners"].items()
            if [owner] != model.vips.get(name, {}).get("owners") and (owner or node in model.voters)}


@convergence_rule([BFD_NODE] if TOPOLOGY.has_integrations else [])
def bfd_up(_model, _node, state, _snapshot):
    return None if state["bfd"] == ["up"] else f"session states are {state['bfd']}"


@convergence_rule(DAEMONS, timing=True)
def alarms_clear(_model, _node, state, snapshot):
    ignored = HOST_FINDINGS if snapshot["final"] else HOST_FINDINGS | SLOW_ALARMS
    return {alarm: text for alarm, text in state["alarms"].items() if alarm not in ignored}
