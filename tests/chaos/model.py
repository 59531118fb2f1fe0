# SPDX-License-Identifier: BSD-3-Clause
"""The state that follows from a history: what was done to the cluster, and what each process has reported."""
import math
import re
import statistics
from dataclasses import dataclass, field

from topology import AGENT, NODES, PLANES

GRACE_S = 5  # how long the effects of a fault may outlast it
ISOLATION_HOLD_S = 15  # an isolated node postpones declaring its peers dead (docs/partitions.md)


def serial_of(value):
    """Return the serial number of a value that the workload wrote, or None for any other value."""
    match = re.match(r"(\d+):", str(value))
    return int(match[1]) if match else None


def key_of(record):
    return f"{record.get('member')} {record.get('key')}"


@dataclass
class Process:
    """One run of a node."""
    started: float = 0
    joined: float = math.inf
    isolated_until: float = 0
    sequence: int = 0
    up_since: dict = field(default_factory=dict)  # by member, according to the events
    received: set = field(default_factory=set)  # payloads
    sent_events: dict = field(default_factory=dict)  # payload -> time, for the current round
    written: dict = field(default_factory=dict)  # key -> possible values, with None for a deleted key
    watched: dict = field(default_factory=dict)
    newest_serial: dict = field(default_factory=dict)
    deleted: set = field(default_factory=set)  # watched keys whose writer has deleted the newest value
    usage: list = field(default_factory=list)  # one record after startup, and one after each round

    def usage_by_third(self, resource):
        """Return the median of each third of the samples, or nothing if there are too few."""
        values = [record[resource] for record in self.usage]
        count = len(values)
        if count < 3:
            return []
        return [statistics.median_low(values[third * count // 3:(third + 1) * count // 3]) for third in range(3)]


@dataclass
class Outage:
    """A period in which a VIP had no owner, or its client's requests failed."""
    vip: str
    owner: str | None  # the last node that served the VIP
    rivals: set  # other nodes that had the VIP at the start
    start: float
    end: float = math.inf


class Model:
    def __init__(self):
        self.now = 0
        self.voters = []
        self.processes = {node: Process() for node in NODES}
        self.ever_stopped = set()
        self.faults = {}
        self.excluded = {}  # (node, reason) -> since when it must not get traffic
        self.vips = {}  # name -> the latest record
        self.servers = {}  # VIP -> the node that answered the client's latest request, or None
        self.last_owners = {}
        self.outages = []  # those that had not ended at the previous tick
        self.messages = {}  # payload -> time, for this round's messages that no fault can have dropped
        self.delivered = set()
        self.policy = {}
        self.expiry = {}  # value -> earliest time at which it may expire

    def recent_faults(self, window_s):
        return [fault for fault in self.faults.values() if fault["end"] >= self.now - window_s]

    def recent_fault_names(self, window_s):
        return {fault["name"] for fault in self.recent_faults(window_s)}

    def connected(self, host, peer, window_s=GRACE_S, planes=PLANES):
        """Return whether both hosts were healthy, with a lossless plane between them, throughout the window."""
        if any(host in fault["nodes"] or peer in fault["nodes"] for fault in self.recent_faults(window_s)):
            return False
        return self.linked(host, peer, window_s, planes)

    def linked(self, host, peer, window_s, planes=PLANES):
        usable = {"a"} if AGENT in (host, peer) else set(planes)
        for fault in self.recent_faults(window_s):
            usable -= {plane for plane, *ends in fault["links"] if set(ends) == {host, peer}}
        return bool(usable)

    def hear_each_other(self, host, peer, window_s):
        """Return whether ARP worked between the hosts throughout the window, even if gossip did not."""
        return not any(set(ends) == {host, peer} for fault in self.recent_faults(window_s) if not fault.get("spares_arp")
                       for _plane, *ends in fault["links"])

    def is_served(self, vip):
        return bool(self.vips.get(vip, {}).get("owners") and self.servers.get(vip, True))

    def apply(self, record):
        if handler := getattr(self, "on_" + record["kind"], None):
            handler(record)

    def on_setup(self, record):
        self.voters = record["voters"]

    def on_round(self, _record):
        self.messages.clear()
        self.delivered.clear()
        for process in self.processes.values():
            process.sent_events.clear()

    def on_fault(self, record):
        self.faults[record["id"]] = {**record, "end": math.inf}
        self.messages = {payload: sent for payload, sent in self.messages.items() if sent < self.now - 1}

    def on_heal(self, record):
        self.faults[record["id"]]["end"] = self.now

    def on_start(self, record):
        node = record["node"]
        self.processes[node] = Process(started=self.now)
        self.excluded.pop((node, "stopped"), None)
        self.excluded.pop((node, "unreachable"), None)
        if node == AGENT:  # only the daemon saves its service state
            self.excluded.pop((node, "drained"), None)

    def on_stop(self, record):
        self.ever_stopped.add(record["node"])
        self.excluded[record["node"], "stopped"] = self.now

    def on_exclude(self, record):
        self.excluded[record["node"], record["reason"]] = self.now

    def on_include(self, record):
        self.excluded.pop((record["node"], record["reason"]), None)

    def on_vip(self, record):
        self.vips[record["vip"]] = record
        self.track_outage(record["vip"])

    def on_http(self, record):
        self.servers[record["vip"]] = record["server"]
        self.track_outage(record["vip"])

    def track_outage(self, vip):
        current = next((outage for outage in self.outages if outage.vip == vip and outage.end == math.inf), None)
        if self.is_served(vip):
            self.last_owners[vip] = self.servers.get(vip) or self.vips[vip]["owners"][0]
            if current:
                current.end = self.now
        elif not current:
            owner = self.last_owners.get(vip)
            self.outages.append(Outage(vip, owner, set(self.vips.get(vip, {}).get("owners", [])) - {owner}, self.now))

    def on_tick(self, _record):
        self.outages = [outage for outage in self.outages if outage.end == math.inf]

    def on_policy(self, record):
        if record["ok"]:
            self.policy[record["key"]] = record["value"]
        else:  # etcd may or may not have committed it
            self.policy.pop(record["key"], None)

    def on_usage(self, record):
        self.processes[record["node"]].usage.append(record)

    def on_operation(self, record):
        node, request = record["node"], record["request"]
        process = self.processes[node]
        if not record["ok"]:
            if record["ok"] is None and request in ("set", "delete"):  # no reply, so the outcome is unknown
                process.written.setdefault(record["key"], [None]).append(record.get("value"))
        elif "ttl_ns" in record:
            self.expiry[record["value"]] = record["began"] + record["ttl_ns"] / 1e9
        elif request in ("set", "delete"):
            process.written[record["key"]] = [record.get("value")]
        elif request == "send" and all(self.connected(node, record["member"], planes=[plane]) for plane in PLANES):
            self.messages[record["payload"]] = self.now
        elif request == "send-event":
            process.sent_events[record["payload"]] = record["began"]
        elif request == "set-service" and record["service"] == "serving":
            self.excluded.pop((node, "drained"), None)
        elif request == "set-service":
            self.excluded.setdefault((node, "drained"), self.now)

    def on_watch(self, record):
        process, key = self.processes[record["node"]], key_of(record)
        if record["change"] == "snapshot-begin":
            process.watched.clear()
        elif record["change"] == "set":
            process.watched[key] = record.get("value")
            process.newest_serial[key] = serial_of(record.get("value")) or 0
            process.deleted.discard(key)
        else:
            process.watched.pop(key, None)
            # The keys of a member that is removed or revoked also disappear, and return with it.
            if record["change"] == "delete" and not record.get("expired") and self.connected(record["node"], record["member"]):
                process.deleted.add(key)

    def on_event(self, record):
        process = self.processes[record["node"]]
        process.sequence = record["sequence"]
        match record["type"]:
            case "up":
                process.up_since[subject_of(record)] = self.now
            case "down":
                process.up_since.pop(subject_of(record), None)
            case "user" | "message":
                process.received.add(record["payload"])
                self.delivered.add(record["payload"])
            case "joined":
                process.joined = self.now
            case "isolated":
                process.isolated_until = self.now + ISOLATION_HOLD_S
            case "reconnected":
                process.isolated_until = self.now


def subject_of(event):
    """Return the member that an event is about. A node omits its own name."""
    return event.get("name") or event["node"]
